"""Identifies the Keycloak protocol mappers that affect authorization claims in tokens."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from eventonight_operator.engine.plan import Fields, Key

Mapper = Mapping[str, Any]

# Token claims that authentication and authorization decisions depend on.
AUTHORIZATION_CLAIMS = frozenset(
    {
        "amr",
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
AUTHORIZATION_MAPPER_TYPES = (
    "audience",
    "hardcoded-role",
    "role-name",
    "script",
    "realm-role",
    "client-role",
)
REALM_ROLES = {
    "protocolMapper": "oidc-usermodel-realm-role-mapper",
    "claim.name": "realm_access.roles",
    "multivalued": "true",
    "access.token.claim": "true",
}
# The users service needs client roles in its token to call the Keycloak admin API.
CLIENT_ROLES = {
    "protocolMapper": "oidc-usermodel-client-role-mapper",
    "claim.name": "resource_access.${client_id}.roles",
    "multivalued": "true",
    "access.token.claim": "true",
}
SUBJECT = {"protocolMapper": "oidc-sub-mapper", "access.token.claim": "true"}
# Mappers that the services require in Keycloak's built-in client scopes.
NEEDED: Mapping[str, Mapping[str, Fields]] = {
    "roles": {"realm roles": REALM_ROLES, "client roles": CLIENT_ROLES},
    "basic": {"sub": SUBJECT},
}
# Scope, type and claim of the other built-in mappers, which are left unchanged.
BUILT_IN = frozenset(
    {
        ("roles", "oidc-audience-resolve-mapper", ""),
        ("microprofile-jwt", "oidc-usermodel-realm-role-mapper", "groups"),
        ("organization", "oidc-organization-membership-mapper", "organization"),
        ("service_account", "oidc-usersessionmodel-note-mapper", "client_id"),
    }
)
# Keycloak before version 25 adds mappers for these claims to clients with a service account.
SERVICE_ACCOUNT_CLAIMS = frozenset({"clientId", "client_id", "clientHost", "clientAddress"})


def fields_of(mapper: Mapper) -> Fields:
    """Return a protocol mapper's type and configuration as one dictionary."""
    return {"protocolMapper": mapper["protocolMapper"], **(mapper.get("config") or {})}


def undeclared(owner: str, path: str, mappers: Iterable[Mapper]) -> dict[Key, Fields]:
    """Return a client's protocol mappers, except Keycloak's service account mappers.

    Args:
        owner: The client ID.
        path: Admin API path of the client.
        mappers: The client's protocol mappers.
    """
    return {
        ("client-mapper", f"{owner}/{mapper['name']}"): _removable(path, mapper)
        for mapper in mappers
        if not _is_service_account_mapper(mapper)
    }


def relevant_scope_mappers(
    scope: str, path: str, mappers: Iterable[Mapper]
) -> Iterator[tuple[Key, Fields]]:
    """Yield the mappers of a client scope that services require or that grant privileges."""
    for mapper in mappers:
        needed = mapper["name"] in NEEDED.get(scope, {})
        if needed or _grants_privileges(scope, mapper):
            yield ("scope-mapper", f"{scope}/{mapper['name']}"), _removable(path, mapper)


def operator_scope_mappers(path: str, mappers: Iterable[Mapper]) -> dict[Key, Fields]:
    """Return the protocol mappers of the client scope that the operator creates."""
    return {("claim", mapper["name"]): _removable(path, mapper) for mapper in mappers}


def _removable(path: str, mapper: Mapper) -> Fields:
    return {**fields_of(mapper), "path": f"{path}/protocol-mappers/models/{mapper['id']}"}


def _grants_privileges(scope: str, mapper: Mapper) -> bool:
    claim = _claim(mapper)
    kind = mapper["protocolMapper"]
    is_sensitive = claim.partition(".")[0] in AUTHORIZATION_CLAIMS or any(
        fragment in kind for fragment in AUTHORIZATION_MAPPER_TYPES
    )
    return is_sensitive and (scope, kind, claim) not in BUILT_IN


def _is_service_account_mapper(mapper: Mapper) -> bool:
    config = mapper.get("config") or {}
    return (
        mapper["protocolMapper"] == "oidc-usersessionmodel-note-mapper"
        and config.get("claim.name") in SERVICE_ACCOUNT_CLAIMS
        and config.get("user.session.note") in SERVICE_ACCOUNT_CLAIMS
    )


def _claim(mapper: Mapper) -> str:
    """Return the name of the claim that a mapper writes, with escaped dots unescaped."""
    return str((mapper.get("config") or {}).get("claim.name", "")).replace("\\.", ".")
