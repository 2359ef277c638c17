"""Health check that each declared Keycloak client can obtain a valid service token."""

import base64
from collections.abc import Mapping, Sequence
from typing import Any, Final

import msgspec

from eventonight_operator.engine.plan import Fields, Key
from eventonight_operator.spec import Client
from eventonight_operator.systems.keycloak.api import REQUEST_ERRORS, Admin, error_message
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
    """Request a token for each declared client and return the failures."""
    failures: dict[Key, Fields] = {}
    for client in declared:
        if client.client_id in clients:
            secret = clients[client.client_id].get("secret", "")
            try:
                message = _problem(await admin.token_of(client.client_id, secret), client, audience)
            except REQUEST_ERRORS as error:
                message = (
                    error_message(error.response_body or b"") or f"status {error.response_code}"
                )
            if message:
                failures[KIND, client.client_id] = {"problem": message}
    return failures


def _problem(token: str, client: Client, audience: str) -> str:
    payload = token.split(".")[1]
    padded = payload + "=" * (-len(payload) % 4)
    try:
        claims = msgspec.json.decode(base64.urlsafe_b64decode(padded), type=_Claims)
    except msgspec.ValidationError as error:
        return f"invalid claims: {error}"
    audiences = [claims.aud] if isinstance(claims.aud, str) else claims.aud
    management = claims.resource_access.get(MANAGEMENT, _Roles())
    missing = [
        *(() if audience in audiences else (f"audience {audience}",)),
        *sorted({*client.service_account_roles} - {*claims.realm_access.roles}),
        *sorted({*client.realm_management_roles} - {*management.roles}),
    ]
    return f"the token lacks {', '.join(missing)}" if missing else ""
