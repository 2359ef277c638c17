"""Sets the requirements of the executions (steps) in Keycloak's built-in login flows.

A realm administrator cannot remove an execution from a built-in flow but can disable it. Executions
are named ``flow/subflow/execution``.
"""

from collections.abc import AsyncIterator, Mapping
from typing import Any, Final
from urllib.parse import quote

from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.systems.keycloak.api import Admin

KIND: Final = "execution"
FORM: Final = "registration/registration form"
SECOND_FACTOR: Final = "browser/Browser - Conditional 2FA"
SECOND_FACTOR_OF_GRANT: Final = "direct grant/Direct Grant - Conditional OTP"
# The requirements that differ from Keycloak's defaults (docs/adr/0093-second-factors.md).
CHANGED: Final[Mapping[str, str]] = {
    # Without single sign-on, a browser that is left open cannot add a second factor.
    "browser/auth-cookie": "DISABLED",
    f"{SECOND_FACTOR}/webauthn-authenticator": "ALTERNATIVE",
    f"{SECOND_FACTOR}/auth-recovery-authn-code-form": "ALTERNATIVE",
}
# The requirement of each authentication step.
REQUIREMENTS: Final[Mapping[str, str]] = {
    **CHANGED,
    "browser/forms": "ALTERNATIVE",
    "browser/forms/auth-username-password-form": "REQUIRED",
    "browser/forms/Browser - Conditional 2FA": "CONDITIONAL",
    f"{SECOND_FACTOR}/conditional-user-configured": "REQUIRED",
    f"{SECOND_FACTOR}/conditional-credential": "REQUIRED",
    f"{SECOND_FACTOR}/auth-otp-form": "ALTERNATIVE",
    "direct grant/direct-grant-validate-username": "REQUIRED",
    "direct grant/direct-grant-validate-password": "REQUIRED",
    SECOND_FACTOR_OF_GRANT: "CONDITIONAL",
    f"{SECOND_FACTOR_OF_GRANT}/conditional-user-configured": "REQUIRED",
    f"{SECOND_FACTOR_OF_GRANT}/direct-grant-validate-otp": "REQUIRED",
    "registration/registration-page-form": "REQUIRED",
    f"{FORM}/registration-user-creation": "REQUIRED",
    f"{FORM}/registration-password-action": "REQUIRED",
    "reset credentials/reset-credentials-choose-user": "REQUIRED",
    "reset credentials/reset-credential-email": "REQUIRED",
    "reset credentials/reset-password": "REQUIRED",
    "reset credentials/Reset - Conditional OTP": "CONDITIONAL",
    "reset credentials/Reset - Conditional OTP/conditional-user-configured": "REQUIRED",
    "reset credentials/Reset - Conditional OTP/reset-otp": "REQUIRED",
    "clients/client-secret": "ALTERNATIVE",
}
# Optional steps that administrators may enable or disable. They are reset to these defaults only if
# set to REQUIRED, which would block the other login methods.
OPTIONAL_STEPS: Final[Mapping[str, str]] = {
    "browser/auth-spnego": "DISABLED",
    "browser/identity-provider-redirector": "ALTERNATIVE",
    f"{FORM}/registration-recaptcha-action": "DISABLED",
    f"{FORM}/registration-terms-and-conditions": "DISABLED",
    "clients/client-jwt": "ALTERNATIVE",
    "clients/client-secret-jwt": "ALTERNATIVE",
    "clients/client-x509": "ALTERNATIVE",
    "clients/federated-jwt": "ALTERNATIVE",
}
FLOWS: Final = tuple(dict.fromkeys(name.partition("/")[0] for name in REQUIREMENTS))


async def observed_executions(admin: Admin) -> dict[Key, Fields]:
    """Read the requirement of each managed authentication step."""
    return {
        (KIND, name): {"requirement": step["requirement"]}
        for flow in FLOWS
        async for name, step in _steps(admin, flow)
        if name in REQUIREMENTS or (name in OPTIONAL_STEPS and step["requirement"] == "REQUIRED")
    }


def needed(observed: Objects) -> dict[Key, Fields]:
    """Return the desired requirement of each observed authentication step."""
    return {
        (kind, name): {"requirement": {**REQUIREMENTS, **OPTIONAL_STEPS}[name]}
        for kind, name in observed
        if kind == KIND
    }


async def restore_requirement(admin: Admin, action: Action) -> None:
    """Set the requirement of an authentication step."""
    flow = action.name.partition("/")[0]
    async for name, step in _steps(admin, flow):
        if name == action.name:
            await admin.a_update_authentication_flow_executions(
                {**step, **action.fields}, quote(flow)
            )


async def _steps(admin: Admin, flow: str) -> AsyncIterator[tuple[str, dict[str, Any]]]:
    """Yield the name and data of each step in an authentication flow, parents first."""
    parents: list[str] = []
    for step in await admin.a_get_authentication_flow_executions(quote(flow)):
        del parents[step["level"] :]
        step_name = step.get("providerId") or step["displayName"]
        yield "/".join([flow, *parents[-1:], step_name]), step
        parents.append(step["displayName"])
