"""Which protocol mappers put rights into tokens, and which of Keycloak's own do so by design."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from eventonight_operator.engine.plan import Fields, Key

Mapper = Mapping[str, Any]

# What services, or whoever verifies a token, decide by.
RIGHTS_CLAIMS = frozenset(
    {
        "aud",
        "azp",
        "client_id",
        "exp",
        "groups",
        "iss",
        "realm_access",
        "resource_access",
        "roles",
        "scope",
        "sub",
        "typ",
        "user_id",
    }
)
RIGHTS_KINDS = ("audience", "hardcoded-role", "role-name", "script", "realm-role", "client-role")
REALM_ROLES = {
    "protocolMapper": "oidc-usermodel-realm-role-mapper",
    "claim.name": "realm_access.roles",
    "multivalued": "true",
    "access.token.claim": "true",
}
# By these users administers accounts.
CLIENT_ROLES = {
    "protocolMapper": "oidc-usermodel-client-role-mapper",
    "claim.name": "resource_access.${client_id}.roles",
    "multivalued": "true",
    "access.token.claim": "true",
}
SUBJECT = {"protocolMapper": "oidc-sub-mapper", "access.token.claim": "true"}
# What services need of Keycloak's own scopes, wherever the realm has them.
NEEDED: Mapping[str, Mapping[str, Fields]] = {
    "roles": {"realm roles": REALM_ROLES, "client roles": CLIENT_ROLES},
    "basic": {"sub": SUBJECT},
}
# Kind and claim of the other mappers that Keycloak makes by itself.
OWN = frozenset(
    {
        ("roles", "oidc-audience-resolve-mapper", ""),
        ("microprofile-jwt", "oidc-usermodel-realm-role-mapper", "groups"),
        ("organization", "oidc-organization-membership-mapper", "organization"),
        ("service_account", "oidc-usersessionmodel-note-mapper", "client_id"),
    }
)
# Keycloak before 25 gives each client with a service account mappers of its own.
OF_SERVICE_ACCOUNTS = frozenset({"clientId", "client_id", "clientHost", "clientAddress"})


def fields_of(mapper: Mapper) -> Fields:
    """Return a mapper's kind and settings."""
    return {"protocolMapper": mapper["protocolMapper"], **(mapper.get("config") or {})}


def undeclared(owner: str, path: str, mappers: Iterable[Mapper]) -> dict[Key, Fields]:
    """Return the mappers of a client of ours, none of which is declared.

    Args:
        owner: the client's id.
        path: of the client.
        mappers: its own.
    """
    return {
        ("client-mapper", f"{owner}/{one['name']}"): _removable(path, one)
        for one in mappers
        if not _of_service_account(one)
    }


def of_scope(scope: str, path: str, mappers: Iterable[Mapper]) -> Iterator[tuple[Key, Fields]]:
    """Yield the mappers of one of Keycloak's scopes that services need, or that give rights."""
    for one in mappers:
        needed = one["name"] in NEEDED.get(scope, {})
        if needed or _gives_rights(scope, one):
            yield ("scope-mapper", f"{scope}/{one['name']}"), _removable(path, one)


def of_own_scope(path: str, mappers: Iterable[Mapper]) -> dict[Key, Fields]:
    """Return the mappers of our own scope."""
    return {("claim", one["name"]): _removable(path, one) for one in mappers}


def _removable(path: str, mapper: Mapper) -> Fields:
    return {**fields_of(mapper), "path": f"{path}/protocol-mappers/models/{mapper['id']}"}


def _gives_rights(scope: str, mapper: Mapper) -> bool:
    claim = _claim(mapper)
    kind = mapper["protocolMapper"]
    rights = claim.partition(".")[0] in RIGHTS_CLAIMS or any(one in kind for one in RIGHTS_KINDS)
    return rights and (scope, kind, claim) not in OWN


def _of_service_account(mapper: Mapper) -> bool:
    config = mapper.get("config") or {}
    return (
        mapper["protocolMapper"] == "oidc-usersessionmodel-note-mapper"
        and config.get("claim.name") in OF_SERVICE_ACCOUNTS
        and config.get("user.session.note") in OF_SERVICE_ACCOUNTS
    )


def _claim(mapper: Mapper) -> str:
    """Return the claim that a mapper writes; dots that are part of a name are escaped there."""
    return str((mapper.get("config") or {}).get("claim.name", "")).replace("\\.", ".")
