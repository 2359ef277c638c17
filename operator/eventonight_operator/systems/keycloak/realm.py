"""Translates ``spec.identity`` into the desired Keycloak objects."""

import hmac
import html
from collections.abc import Mapping
from typing import Any

import msgspec

from eventonight_operator.engine.errors import ObjectRejectedError, SystemFaultError
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.plan import Fields, Key, Objects
from eventonight_operator.engine.secretstore import UNUSABLE, SecretStore, credentials
from eventonight_operator.spec import Branding, Client, Identity, Mail, Realm
from eventonight_operator.systems.keycloak import (
    built_in,
    clients,
    executions,
    mappers,
    second_factor,
    themes,
)
from eventonight_operator.systems.keycloak.realm_defaults import (
    DEFAULTS,
    DISABLED,
    NEWER,
    UNMANAGED,
    user_profile,
)
from eventonight_operator.systems.keycloak.texts import LOCALES, texts

NAME = "keycloak"
SCOPE = "eventonight"
# The web app serves the logo here.
LOGO_PATH = "/icon-192.png"
# All SMTP settings are managed, even those missing from the spec, because each of them could
# redirect or expose emails and replies.
SMTP = (
    "host",
    "port",
    "from",
    "fromDisplayName",
    "replyTo",
    "replyToDisplayName",
    "envelopeFrom",
    "auth",
    "authType",
    "user",
    "ssl",
    "starttls",
)
# These headers prevent clickjacking by forbidding other sites to frame Keycloak's pages.
HEADERS = {
    "contentSecurityPolicy": "frame-src 'self'; frame-ancestors 'self'; object-src 'none';",
    "xFrameOptions": "SAMEORIGIN",
}
ATTRIBUTES = "attributes"
# Realm attribute that stores a digest of the SMTP credentials (see `MailLogin`).
MAIL_LOGIN = "eventonight.io/mail-login"
MAIL_USER = "smtpServer.user"
MAIL_PASSWORD = "smtpServer.password"  # noqa: S105 - the name of a key
MAIL_DIGEST = f"{ATTRIBUTES}.{MAIL_LOGIN}"
NESTED = {
    "smtpServer": SMTP,
    "browserSecurityHeaders": tuple(HEADERS),
    ATTRIBUTES: ("frontendUrl", MAIL_LOGIN),
}
# Mapper fields that do not belong in its `config` object.
NOT_SETTINGS = ("protocolMapper", "path")
# A user can request any enabled action. These would change an account without notifying services.
BYPASSING_ACTIONS = (
    "UPDATE_EMAIL",
    "delete_account",
    "delete_credential",
    "webauthn-register-passwordless",
)
AS_IN_SECRET = "as in its Secret"  # noqa: S105 - A placeholder, not a password.


def desired(spec: Identity, branding: Branding) -> Objects:
    """Return the desired Keycloak objects in creation order."""
    objects: dict[Key, Fields] = {("realm", spec.realm.name): _realm_fields(spec.realm, branding)}
    objects |= {
        (executions.KIND, name): {"requirement": requirement}
        for name, requirement in executions.CHANGED.items()
    }
    objects |= {("role", role): {} for role in spec.roles}
    objects["scope", SCOPE] = {"protocol": "openid-connect"}
    objects["claim", "user_id"] = _user_id_claim()
    objects["claim", "audience"] = _audience_claim(spec.audience)
    objects["claim", "amr"] = second_factor.CLAIM
    for client in spec.clients:
        objects |= _client_objects(client, spec.realm)
    objects["profile", "attributes"] = user_profile()
    objects["profile", UNMANAGED] = {"policy": DISABLED}
    objects["required-action", "CONFIGURE_TOTP"] = {
        "enabled": True,
        "defaultAction": spec.realm.otp_required,
    }
    objects |= {
        ("required-action", alias): {"enabled": False, "defaultAction": False}
        for alias in BYPASSING_ACTIONS
    }
    for alias, enabled in (
        ("UPDATE_PASSWORD", True),
        ("CONFIGURE_RECOVERY_AUTHN_CODES", True),
        ("webauthn-register", True),
        ("VERIFY_EMAIL", True),
        ("VERIFY_PROFILE", False),
    ):
        objects["required-action", alias] = {"enabled": enabled, "defaultAction": False}
    application_url = spec.realm.application_url
    return objects | {
        ("texts", locale): texts(locale, application_url, branding) for locale in LOCALES
    }


def _client_objects(client: Client, realm: Realm) -> dict[Key, Fields]:
    name = client.client_id
    fields = clients.desired_fields(client, realm.application_url)
    objects: dict[Key, Fields] = {
        ("client", name): {**fields, "secret": AS_IN_SECRET},
        ("client-scope", f"{name}/{SCOPE}"): clients.DEFAULT,
    }
    objects |= {("client-role", f"{name}/{role}"): {} for role in client.service_account_roles}
    return objects | {
        ("client-role", f"{name}/realm-management:{role}"): {}
        for role in client.realm_management_roles
    }


def _realm_fields(realm: Realm, branding: Branding) -> dict[str, Any]:
    return {
        **themes.declared(realm),
        "enabled": True,
        "displayName": branding.name,
        "displayNameHtml": _heading(realm.application_url, branding),
        "webAuthnPolicyRpEntityName": branding.name,
        "registrationAllowed": realm.registration_allowed,
        "resetPasswordAllowed": realm.reset_password_allowed,
        "loginWithEmailAllowed": True,
        "duplicateEmailsAllowed": False,
        "verifyEmail": realm.verify_email,
        "bruteForceProtected": realm.brute_force_protected,
        "failureFactor": 10,
        # Otherwise two failures within a second lock an account for a minute.
        "quickLoginCheckMilliSeconds": 0,
        "waitIncrementSeconds": 30,
        "maxFailureWaitSeconds": 300,
        "passwordPolicy": realm.password_policy,
        "accessTokenLifespan": realm.tokens.access_token_lifespan,
        "ssoSessionIdleTimeout": realm.tokens.session_idle_timeout,
        "ssoSessionMaxLifespan": realm.tokens.session_max_lifespan,
        "internationalizationEnabled": True,
        "supportedLocales": branding.offered_languages,
        "defaultLocale": branding.fallback_language,
        **DEFAULTS,
        **{f"browserSecurityHeaders.{key}": value for key, value in HEADERS.items()},
        **_mail_fields(realm.mail, branding),
    }


def _heading(application_url: str | None, branding: Branding) -> str:
    """Return the HTML above Keycloak's pages, which is their only link back to the web app."""
    name = html.escape(branding.name)
    if application_url is None:
        return name
    logo_url = application_url.rstrip("/") + LOGO_PATH
    logo = f'<img src="{logo_url}" alt="">' if branding.logo else ""
    return f'<a href="{application_url}">{logo}{name}</a>'


def _mail_fields(mail: Mail | None, branding: Branding) -> dict[str, str]:
    smtp = dict.fromkeys(SMTP, "")
    digest = ""
    if mail is not None:
        smtp |= {"host": mail.host, "port": str(mail.port)}
        smtp |= {"from": mail.sender, "fromDisplayName": mail.display_name(branding)}
        flag = {"StartTLS": "starttls", "TLS": "ssl"}.get(mail.encryption)
        smtp |= {flag: "true"} if flag else {}
    if mail is not None and mail.secret_ref is not None:
        smtp |= {"auth": "true", "authType": "basic", "user": AS_IN_SECRET}
        digest = AS_IN_SECRET
    fields = {f"smtpServer.{key}": value for key, value in smtp.items()}
    return {**fields, MAIL_DIGEST: digest}


def with_needed(spec: Identity, desired: Objects, observed: Objects) -> Objects:
    """Extend the desired objects with the required settings of the realm's built-in objects."""
    scopes = [name for kind, name in observed if kind in {"realm-scope", "lost-scope"}]
    needed = dict(desired)
    key = ("realm", spec.realm.name)
    fields = desired[key]
    known = observed.get(key, {})
    needed[key] = {field: fields[field] for field in fields if field in known or field not in NEWER}
    if key in observed:
        needed |= built_in.needed(spec.realm.name, observed) | executions.needed(observed)
    for kind, name in observed:
        if kind == "client-account":
            # Service accounts get no attributes: custom_user_id would let them impersonate a user.
            needed[kind, name] = {"enabled": True, "attributes": {}}
        elif kind == "lost-scope":
            needed["realm-scope", name] = {"protocol": "openid-connect"}
        elif kind == "required-action" and (kind, name) not in desired:
            # A default required action would add an undeclared step for every new user.
            needed[kind, name] = {"defaultAction": False}
    profile = "profile", "attributes"
    needed[profile] = {**without_required(observed.get(profile, {})), **desired[profile]}
    for client in spec.clients:
        needed |= clients.needed_scopes(client, scopes)
    for scope in scopes:
        for name, fields in mappers.NEEDED.get(scope, {}).items():
            needed["scope-mapper", f"{scope}/{name}"] = fields
    return needed


def flat_realm(realm: Mapping[str, Any], now: float) -> dict[str, Any]:
    """Flatten a realm's managed nested settings into dotted keys for comparison.

    Args:
        realm: Keycloak's representation of the realm.
        now: Unix time. A past ``notBefore`` results from signing out all users and is ignored. A
            future one blocks all logins and counts as drift.
    """
    flat = {key: value for key, value in realm.items() if key not in NESTED or key == ATTRIBUTES}
    for group, keys in NESTED.items():
        present = realm.get(group) or {}
        flat |= {f"{group}.{key}": _normalized(present.get(key)) for key in keys}
    not_before = realm.get("notBefore", 0)
    return flat | {"notBefore": not_before if not_before > now else 0}


def _normalized(value: object) -> str:
    """Normalize a nested realm setting, treating ``false`` and unset as an empty string."""
    return "" if value in {None, "false"} else str(value)


def nested_realm(fields: Fields) -> dict[str, Any]:
    """Convert dotted realm settings to a Keycloak request body, omitting empty nested values."""
    body: dict[str, Any] = {group: {} for group in NESTED}
    for name, value in fields.items():
        group, _, key = name.partition(".")
        if group not in NESTED:
            body[name] = value
        elif value:
            body[group][key] = value
    return body


def _user_id_claim() -> dict[str, Any]:
    return {
        "protocolMapper": "oidc-usermodel-attribute-mapper",
        "user.attribute": "custom_user_id",
        "claim.name": "user_id",
        "jsonType.label": "String",
        "id.token.claim": "true",
        "access.token.claim": "true",
        "userinfo.token.claim": "true",
    }


def _audience_claim(audience: str) -> dict[str, Any]:
    return {
        "protocolMapper": "oidc-audience-mapper",
        "included.custom.audience": audience,
        "id.token.claim": "false",
        "access.token.claim": "true",
    }


def mapper_body(name: str, fields: Fields) -> dict[str, Any]:
    """Build the Keycloak request body for a protocol mapper."""
    config = {key: value for key, value in fields.items() if key not in NOT_SETTINGS}
    kind = fields["protocolMapper"]
    return {"name": name, "protocol": "openid-connect", "protocolMapper": kind, "config": config}


def profile_attribute(attribute: Mapping[str, Any]) -> dict[str, Any]:
    """Return the managed fields of a user profile attribute."""
    fields = {key: attribute.get(key, {}) for key in ("permissions", "validations")}
    return fields | {"required": attribute["required"]} if "required" in attribute else fields


def without_required(attributes: Fields) -> Fields:
    """Return optional copies of the user profile's required attributes.

    The application's registration form does not collect these attributes.
    """
    return {
        name: {key: value for key, value in fields.items() if key != "required"}
        for name, fields in attributes.items()
        if "required" in fields
    }


async def client_secret(secrets: SecretStore, client: Client) -> tuple[str, str]:
    """Read a client's ID and secret from its Kubernetes Secret."""
    name, secret = await credentials(secrets, client.secret_ref.name, "clientId", "clientSecret")
    return name, secret


class MailLogin:
    """Provides the realm's SMTP credentials and detects when their Secret changes.

    Keycloak never returns the SMTP password, so an HMAC of the credentials is stored in a realm
    attribute for comparison. The HMAC key is the administrator's password, which prevents offline
    guessing by users who can read the realm. A password changed directly in Keycloak is not
    detected.
    """

    def __init__(self, spec: Identity, secrets: SecretStore) -> None:
        mail = spec.realm.mail
        self._secret = mail.secret_ref.name if mail and mail.secret_ref else ""
        self._administrator = spec.keycloak.admin_secret_ref.name
        self._secrets = secrets

    async def fields(self) -> Fields:
        """Return the realm's SMTP credential fields, which are empty if no Secret is set.

        Raises:
            ObjectRejectedError: The Secret is missing or invalid.
            SystemFaultError: The administrator's Secret or the secret store is unusable.
        """
        if not self._secret:
            return {}
        try:
            login = await credentials(self._secrets, self._secret, "username", "password")
        except SystemFaultError as error:
            if error.reason not in UNUSABLE:
                raise
            raise ObjectRejectedError(error.reason, error.message) from error
        (key,) = await credentials(self._secrets, self._administrator, "password")
        digest = hmac.digest(key.encode(), msgspec.json.encode(login), "sha256").hex()
        return {MAIL_USER: login[0], MAIL_PASSWORD: login[1], MAIL_DIGEST: digest}

    async def compared(self, realm: Fields) -> Fields:
        """Return the realm's fields with the SMTP credentials replaced by placeholders.

        The username and the credentials' HMAC each become `AS_IN_SECRET` if they match the
        Kubernetes Secret, and ``other`` if not. A diff can then show a mismatch without the values.
        """
        if not self._secret:
            return realm
        try:
            login = await self.fields()
        except ObjectRejectedError:
            login = {}  # The resulting realm update fails and reports the invalid Secret.
        masked = {
            name: AS_IN_SECRET if realm[name] == login.get(name) else "other"
            for name in (MAIL_USER, MAIL_DIGEST)
        }
        return {**realm, **masked}


def declared_entries(spec: Identity) -> frozenset[str]:
    """Return the inventory entries of the declared realm, roles and clients."""
    keys: list[Key] = [("realm", spec.realm.name)]
    keys += [("role", role) for role in spec.roles]
    keys += [("client", client.client_id) for client in spec.clients]
    return frozenset(entry(NAME, *key) for key in keys)
