"""Adds ``otp`` to the ``amr`` claim (RFC 8176) of users who signed in with a one-time code.

Keycloak records the executions that a sign-in completed. Its AMR mapper then lists the
*authenticator reference* that is configured for each of them.
"""

from collections.abc import Iterator
from typing import Final
from urllib.parse import quote

from eventonight_operator.engine.plan import Action, Fields, Key, Objects, diff
from eventonight_operator.spec.identity import MAX_SESSION_SECONDS
from eventonight_operator.systems.keycloak.api import NAME, Admin

KIND: Final = "authenticator-reference"
FLOW: Final = "direct grant"
OTP_EXECUTION: Final = "direct-grant-validate-otp"
VALUE: Final = "default.reference.value"
# Refreshed tokens lose the reference after its maximum age, which defaults to 0 seconds.
OTP_REFERENCE: Final = {VALUE: "otp", "default.reference.maxAge": str(MAX_SESSION_SECONDS)}
MASK: Final = "**********"
CLAIM: Final = {"protocolMapper": "oidc-amr-mapper", "access.token.claim": "true"}


async def observe(admin: Admin) -> dict[Key, Fields]:
    """Return the configuration of each execution in the password grant that has one.

    Keycloak 26.7 masks the values (keycloak/keycloak#52792), so they are assumed to be those of
    `OTP_REFERENCE`. Any masked reference on another execution is therefore removed. A changed value
    on the one-time code's execution is not detected, but it can only deny access.
    """
    objects: dict[Key, Fields] = {}
    for execution in await admin.a_get_authentication_flow_executions(quote(FLOW)):
        if config_id := execution.get("authenticationConfig"):
            path = f"authentication/config/{config_id}"
            config = (await admin.read(path)).get("config") or {}
            config |= {
                key: value for key, value in OTP_REFERENCE.items() if config.get(key) == MASK
            }
            name = execution.get("providerId") or execution["displayName"]
            objects[KIND, name] = {**config, "path": path}
    return objects


def plan(observed: Objects) -> Iterator[Action]:
    """Yield the actions that give the ``otp`` reference to the one-time code's execution only."""
    yield from diff(NAME, {(KIND, OTP_EXECUTION): OTP_REFERENCE}, observed)
    for (kind, name), fields in observed.items():
        if kind == KIND and name != OTP_EXECUTION and fields.get(VALUE) == OTP_REFERENCE[VALUE]:
            yield Action(NAME, "delete", kind, name, (), fields, revokes=True)


async def put_reference(admin: Admin, action: Action) -> None:
    """Create or replace the configuration of an execution."""
    body = {"alias": "eventonight-otp", "config": action.fields}
    for execution in await admin.a_get_authentication_flow_executions(quote(FLOW)):
        if execution.get("providerId") != action.name:
            continue
        if config_id := execution.get("authenticationConfig"):
            await admin.call("PUT", f"authentication/config/{config_id}", {**body, "id": config_id})
        else:
            await admin.call("POST", f"authentication/executions/{execution['id']}/config", body)
