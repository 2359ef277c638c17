"""The realm's settings that no resource asks for, as Keycloak has them in new realms.

Each decides who gets in, for how long, or whether anybody can. Below them: which attributes an
account has, and who may see and edit them.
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
    # An administrator's rules for clients can refuse any request.
    "clientPolicies": {"policies": []},
    "permanentLockout": False,
    # Where pages and links of mails lead, and whom tokens name as issuer.
    "attributes.frontendUrl": "",
}
TOKENS: Final[Mapping[str, Any]] = {
    # Services take no other, so that nobody could choose a weaker one for them.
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
# All of them: a realm that is made with some has 0 for the others, and then no code is right.
ONE_TIME_PASSWORDS: Final[Mapping[str, Any]] = {
    "otpPolicyType": "totp",
    "otpPolicyAlgorithm": "HmacSHA1",
    "otpPolicyDigits": 6,
    "otpPolicyPeriod": 30,
    "otpPolicyInitialCounter": 0,
    "otpPolicyLookAheadWindow": 1,
    "otpPolicyCodeReusable": False,
}
# Older servers refuse a realm that has one of these, so that they are set where one shows them.
NEWER: Final[Mapping[str, Any]] = {
    "adminPermissionsEnabled": False,
    "organizationsEnabled": False,
    "scimApiEnabled": False,
    "verifiableCredentialsEnabled": False,
    "maxTemporaryLockouts": 0,
    "maxSecondaryAuthFailures": 0,
}
DEFAULTS: Final[Mapping[str, Any]] = {**SIGN_IN, **TOKENS, **ONE_TIME_PASSWORDS, **NEWER}


ADMIN_ONLY = {"view": ["admin"], "edit": ["admin"]}
# They change in one place: not on the account's page.
READ_ONLY = {"view": ["admin", "user"], "edit": ["admin"]}

# Whether accounts may have attributes of any other name; Keycloak says nothing where they may not.
UNMANAGED = "unmanagedAttributePolicy"
DISABLED = "DISABLED"


def user_profile() -> dict[str, Any]:
    """Return each attribute's permissions and validations."""
    free = {"length": {"max": 255}}
    return {
        "username": {"permissions": READ_ONLY, "validations": free},
        "email": {"permissions": READ_ONLY, "validations": {"email": {}, **free}},
        "firstName": {"permissions": READ_ONLY, "validations": free},
        "lastName": {"permissions": READ_ONLY, "validations": free},
        "locale": {"permissions": READ_ONLY, "validations": free},
        "custom_user_id": {"permissions": ADMIN_ONLY, "validations": free},
        "registered_username": {"permissions": ADMIN_ONLY, "validations": free},
        "registered_role": {"permissions": ADMIN_ONLY, "validations": free},
    }
