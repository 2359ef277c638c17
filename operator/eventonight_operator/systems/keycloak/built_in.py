"""Restores the secure defaults of the objects that Keycloak creates in every realm.

This covers the built-in clients, whose redirect URIs receive authorization codes, and the policy
that blocks anonymous client registration.
"""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.spec.reserved import CLIENTS
from eventonight_operator.systems.keycloak import mappers
from eventonight_operator.systems.keycloak.api import Admin

CLIENT: Final = "built-in-client"
MAPPER: Final = "built-in-mapper"
POLICY: Final = ("registration-policy", "trusted-hosts")
POLICY_PROVIDER: Final = "org.keycloak.services.clientregistration.policy.ClientRegistrationPolicy"
# Trusting no host disables anonymous client registration.
NO_HOST: Final[Fields] = {
    "trusted-hosts": [],
    "host-sending-registration-request-must-match": ["true"],
    "client-uris-must-match": ["true"],
}
# Settings of a built-in client that has no UI and therefore no redirect URIs.
NO_REDIRECTS: Final[Fields] = {
    "rootUrl": "",
    "baseUrl": "",
    "redirectUris": [],
    "webOrigins": [],
    "implicitFlowEnabled": False,
    "directAccessGrantsEnabled": False,
    "serviceAccountsEnabled": False,
}
BUILT_IN_MAPPERS: Final = frozenset(
    {"account-console/audience resolve", "security-admin-console/locale"}
)


def needed(realm: str, observed: Objects) -> dict[Key, Fields]:
    """Return the desired settings of the client registration policy and the built-in clients."""
    pages = {
        "account": _with_pages("${authBaseUrl}", f"/realms/{realm}/account/"),
        "account-console": _with_pages("${authBaseUrl}", f"/realms/{realm}/account/"),
        "security-admin-console": {
            **_with_pages("${authAdminUrl}", f"/admin/{realm}/console/"),
            "webOrigins": ["+"],
        },
    }
    existing = [name for kind, name in observed if kind == CLIENT]
    return {POLICY: NO_HOST, **{(CLIENT, name): pages.get(name, NO_REDIRECTS) for name in existing}}


def _with_pages(root: str, path: str) -> Fields:
    return {**NO_REDIRECTS, "rootUrl": root, "baseUrl": path, "redirectUris": [f"{path}*"]}


def observed_clients(clients: Mapping[str, Mapping[str, Any]]) -> Iterator[tuple[Key, Fields]]:
    """Yield Keycloak's built-in clients and any protocol mappers that were added to them."""
    for name in CLIENTS:
        if name in clients:
            present = clients[name]
            yield (
                (CLIENT, name),
                {key: present.get(key) or value for key, value in NO_REDIRECTS.items()},
            )
            client_mappers = mappers.undeclared(
                name, f"clients/{present['id']}", present.get("protocolMappers") or ()
            )
            yield from (
                ((MAPPER, mapper_name), fields)
                for (_, mapper_name), fields in client_mappers.items()
                if mapper_name not in BUILT_IN_MAPPERS
            )


async def observed_policy(admin: Admin) -> dict[Key, Fields]:
    """Read the trusted-hosts policy for anonymous client registration, if it exists."""
    rows = await admin.a_get_components({"type": POLICY_PROVIDER})
    kinds = [(row["providerId"], row.get("subType")) for row in rows]
    if (POLICY[1], "anonymous") not in kinds:
        return {}
    present = rows[kinds.index((POLICY[1], "anonymous"))]
    unset: Fields = {key: [] for key in NO_HOST}
    return {POLICY: {**unset, **present.get("config", {}), "id": present["id"]}}


async def put_client(admin: Admin, action: Action) -> None:
    """Restore the desired settings of a built-in Keycloak client."""
    present = await admin.client(action.name)
    if present is not None:
        await admin.a_update_client(present["id"], {**present, **action.fields})


async def put_policy(admin: Admin, action: Action) -> None:
    """Restore the policy that blocks anonymous client registration from all hosts."""
    present = (await observed_policy(admin)).get(POLICY)
    realm = await admin.read("")
    body = {
        "name": "Trusted Hosts",
        "providerId": POLICY[1],
        "providerType": POLICY_PROVIDER,
        "subType": "anonymous",
        "parentId": realm["id"],
        "config": action.fields,
    }
    if present is None:
        await admin.a_create_component(body)
    else:
        await admin.a_update_component(present["id"], {**body, "id": present["id"]})
