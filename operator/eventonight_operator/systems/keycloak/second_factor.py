"""Lists the second factor with which a user signed in, in the ``amr`` claim (RFC 8176).

Keycloak records the executions that a sign-in completed. Its AMR mapper then lists the
*authenticator reference* that is configured for each of them.
"""

from collections.abc import AsyncIterator, Iterator, Mapping
from typing import Any, Final
from urllib.parse import quote

from eventonight_operator.engine.plan import Action, Fields, Key, Objects, diff
from eventonight_operator.spec.identity import MAX_SESSION_SECONDS
from eventonight_operator.systems.keycloak.api import NAME, Admin

KIND: Final = "authenticator-reference"
FLOWS: Final = ("direct grant", "browser")
VALUE: Final = "default.reference.value"
MAX_AGE: Final = "default.reference.maxAge"
# The method of each execution that checks a second factor. `pop` is proof of possession of a key.
METHODS: Final[Mapping[str, str]] = {
    "direct-grant-validate-otp": "otp",
    "auth-otp-form": "otp",
    "auth-recovery-authn-code-form": "otp",
    "webauthn-authenticator": "pop",
}
MASK: Final = "**********"
CLAIM: Final = {"protocolMapper": "oidc-amr-mapper", "access.token.claim": "true"}


def _reference(execution: str) -> Fields:
    # Refreshed tokens lose the reference after its maximum age, which defaults to 0 seconds.
    return {VALUE: METHODS.get(execution, "otp"), MAX_AGE: str(MAX_SESSION_SECONDS)}


async def _executions(admin: Admin) -> AsyncIterator[dict[str, Any]]:
    for flow in FLOWS:
        for execution in await admin.a_get_authentication_flow_executions(quote(flow)):
            yield execution


async def observe(admin: Admin) -> dict[Key, Fields]:
    """Return the configuration of each execution in the sign-in flows that has one.

    Keycloak 26.7 masks the values (keycloak/keycloak#52792), so they are assumed to be those of a
    second factor. Any masked reference on another execution is therefore removed. A changed value
    on a second factor's execution is not detected, but it can only deny access.
    """
    objects: dict[Key, Fields] = {}
    async for execution in _executions(admin):
        if config_id := execution.get("authenticationConfig"):
            name = execution.get("providerId") or execution["displayName"]
            path = f"authentication/config/{config_id}"
            config = (await admin.read(path)).get("config") or {}
            config |= {
                key: value for key, value in _reference(name).items() if config.get(key) == MASK
            }
            objects[KIND, name] = {**config, "path": path}
    return objects


def plan(observed: Objects) -> Iterator[Action]:
    """Yield the actions that give a second factor's reference to its executions only."""
    yield from diff(NAME, {(KIND, name): _reference(name) for name in METHODS}, observed)
    for (kind, name), fields in observed.items():
        if kind == KIND and name not in METHODS and fields.get(VALUE) in METHODS.values():
            yield Action(NAME, "delete", kind, name, (), fields, revokes=True)


async def put_reference(admin: Admin, action: Action) -> None:
    """Create or replace the configuration of an execution."""
    body = {"alias": f"eventonight-{action.name}", "config": action.fields}
    async for execution in _executions(admin):
        if execution.get("providerId") != action.name:
            continue
        if config_id := execution.get("authenticationConfig"):
            await admin.call("PUT", f"authentication/config/{config_id}", {**body, "id": config_id})
        else:
            await admin.call("POST", f"authentication/executions/{execution['id']}/config", body)
