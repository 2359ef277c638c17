"""Whether services get tokens that are good for anything, whatever may keep them from it."""

import base64
from collections.abc import Mapping, Sequence
from typing import Any, Final

import msgspec

from eventonight_operator.engine.plan import Fields, Key
from eventonight_operator.spec import Client
from eventonight_operator.systems.keycloak.api import REFUSALS, Admin, words_of
from eventonight_operator.systems.keycloak.role_holders import MANAGEMENT

KIND: Final = "service-token"


class _Roles(msgspec.Struct):
    roles: list[str] = []


class _Claims(msgspec.Struct):
    sub: str
    aud: str | list[str]
    realm_access: _Roles = msgspec.field(default_factory=_Roles)
    resource_access: dict[str, _Roles] = {}


async def observed(
    admin: Admin,
    declared: Sequence[Client],
    clients: Mapping[str, Mapping[str, Any]],
    audience: str,
) -> dict[Key, Fields]:
    """Return why clients get no token, or one that is refused somewhere; nothing of the others."""
    found: dict[Key, Fields] = {}
    for client in declared:
        if client.client_id in clients:
            secret = clients[client.client_id].get("secret", "")
            try:
                words = _problem(await admin.token_of(client.client_id, secret), client, audience)
            except REFUSALS as error:
                words = words_of(error.response_body or b"") or f"status {error.response_code}"
            if words:
                found[KIND, client.client_id] = {"problem": words}
    return found


def _problem(token: str, client: Client, audience: str) -> str:
    payload = token.split(".")[1]
    padded = payload + "=" * (-len(payload) % 4)
    try:
        claims = msgspec.json.decode(base64.urlsafe_b64decode(padded), type=_Claims)
    except msgspec.ValidationError as error:
        return f"its claims: {error}"
    known = [claims.aud] if isinstance(claims.aud, str) else claims.aud
    management = claims.resource_access.get(MANAGEMENT, _Roles())
    missing = [
        *(() if audience in known else (f"audience {audience}",)),
        *sorted({*client.service_account_roles} - {*claims.realm_access.roles}),
        *sorted({*client.realm_management_roles} - {*management.roles}),
    ]
    return f"it is without {', '.join(missing)}" if missing else ""
