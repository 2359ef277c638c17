"""Security-relevant realm settings that are pinned, most of them to Keycloak's defaults.

The spec does not expose these settings. This module also defines the user profile attributes and
their permissions.
"""

from collections.abc import Mapping
from typing import Any, Final

SIGN_IN: Final[Mapping[str, Any]] = {
    "sslRequired": "external",
    "registrationEmailAsUsername": False,
    "userManagedAccessAllowed": False,
    "editUsernameAllowed": False,
    "rememberMe": False,
    "browserFlow": "browser",
    "registrationFlow": "registration",
    "directGrantFlow": "direct grant",
    "resetCredentialsFlow": "reset credentials",
    "clientAuthenticationFlow": "clients",
    "firstBrokerLoginFlow": "first broker login",
    # Client policies are cleared, because they could reject any request from the services.
    "clientPolicies": {"policies": []},
    "permanentLockout": False,
    # frontendUrl would override the token issuer and the links in pages and emails.
    "attributes.frontendUrl": "",
}
TOKENS: Final[Mapping[str, Any]] = {
    # The services accept only RS256, which prevents algorithm downgrade attacks.
    "defaultSignatureAlgorithm": "RS256",
    "notBefore": 0,
    "revokeRefreshToken": False,
    "refreshTokenMaxReuse": 0,
    "accessTokenLifespanForImplicitFlow": 900,
    "accessCodeLifespan": 60,
    "accessCodeLifespanLogin": 1_800,
    "accessCodeLifespanUserAction": 300,
    "actionTokenGeneratedByAdminLifespan": 43_200,
    "actionTokenGeneratedByUserLifespan": 300,
    "clientSessionIdleTimeout": 0,
    "clientSessionMaxLifespan": 0,
    "clientOfflineSessionIdleTimeout": 0,
    "clientOfflineSessionMaxLifespan": 0,
    "offlineSessionIdleTimeout": 2_592_000,
    "offlineSessionMaxLifespanEnabled": False,
    "ssoSessionIdleTimeoutRememberMe": 0,
    "ssoSessionMaxLifespanRememberMe": 0,
}
# Set every OTP field. Keycloak sets omitted ones to 0, which makes all codes invalid.
ONE_TIME_PASSWORDS: Final[Mapping[str, Any]] = {
    "otpPolicyType": "totp",
    "otpPolicyAlgorithm": "HmacSHA1",
    "otpPolicyDigits": 6,
    "otpPolicyPeriod": 30,
    "otpPolicyInitialCounter": 0,
    "otpPolicyLookAheadWindow": 1,
    "otpPolicyCodeReusable": False,
}
PASSKEYS: Final[Mapping[str, Any]] = {
    # Keycloak resets the whole policy unless a request names the algorithms.
    "webAuthnPolicySignatureAlgorithms": ["ES256", "RS256"],
    "webAuthnPolicyRpId": "",
    "webAuthnPolicyExtraOrigins": [],
}
# The users service reads these events to notify an account and to end its other sessions.
EVENTS: Final[Mapping[str, Any]] = {
    "eventsEnabled": True,
    "enabledEventTypes": ["UPDATE_CREDENTIAL"],
    "eventsExpiration": 259_200,
}
# Older Keycloak versions reject these settings, so they are sent only if the realm has them.
NEWER: Final[Mapping[str, Any]] = {
    "adminPermissionsEnabled": False,
    "organizationsEnabled": False,
    "scimApiEnabled": False,
    "verifiableCredentialsEnabled": False,
    "maxTemporaryLockouts": 0,
    "maxSecondaryAuthFailures": 0,
}
DEFAULTS: Final[Mapping[str, Any]] = {
    **SIGN_IN,
    **TOKENS,
    **ONE_TIME_PASSWORDS,
    **PASSKEYS,
    **EVENTS,
    **NEWER,
}


ADMIN_ONLY = {"view": ["admin"], "edit": ["admin"]}
# Users edit their data in the application, not on Keycloak's pages.
READ_ONLY = {"view": ["admin", "user"], "edit": ["admin"]}

# Controls undeclared user attributes. Keycloak omits the setting when they are disabled.
UNMANAGED = "unmanagedAttributePolicy"
DISABLED = "DISABLED"


def user_profile() -> dict[str, Any]:
    """Return the permissions and validations of each user profile attribute."""
    max_length = {"length": {"max": 255}}
    return {
        "username": {"permissions": READ_ONLY, "validations": max_length},
        "email": {"permissions": READ_ONLY, "validations": {"email": {}, **max_length}},
        "firstName": {"permissions": READ_ONLY, "validations": max_length},
        "lastName": {"permissions": READ_ONLY, "validations": max_length},
        "locale": {"permissions": READ_ONLY, "validations": max_length},
        "custom_user_id": {"permissions": ADMIN_ONLY, "validations": max_length},
        "registered_username": {"permissions": ADMIN_ONLY, "validations": max_length},
        "registered_role": {"permissions": ADMIN_ONLY, "validations": max_length},
    }
