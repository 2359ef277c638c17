"""What the resource declares, as the realm's objects, in the order of creation."""

import hmac
from collections.abc import Mapping
from typing import Any

import msgspec

from eventonight_operator.engine.errors import ObjectRefusedError, SystemFaultError
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.plan import Fields, Key, Objects
from eventonight_operator.engine.secretstore import UNUSABLE, SecretStore, credentials
from eventonight_operator.spec import Client, Identity, Mail, Realm
from eventonight_operator.systems.keycloak import built_in, clients, executions, mappers
from eventonight_operator.systems.keycloak.realm_defaults import (
    DEFAULTS,
    DISABLED,
    NEWER,
    UNMANAGED,
    user_profile,
)
from eventonight_operator.systems.keycloak.texts import DEFAULT_LOCALE, LOCALES, texts

NAME = "keycloak"
SCOPE = "eventonight"
# Every setting of outgoing mail: of those that a resource cannot say, each changes where mail goes,
# who reads it on its way or whom answers reach.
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
# Without these, Keycloak's pages can be shown inside those of others, who read along.
HEADERS = {
    "contentSecurityPolicy": "frame-src 'self'; frame-ancestors 'self'; object-src 'none';",
    "xFrameOptions": "SAMEORIGIN",
}
ATTRIBUTES = "attributes"
# Tells which login at the mail server the realm was given: see `MailLogin`.
MAIL_LOGIN = "eventonight.io/mail-login"
MAIL_USER = "smtpServer.user"
MAIL_PASSWORD = "smtpServer.password"  # noqa: S105 - the name of a key
MAIL_DIGEST = f"{ATTRIBUTES}.{MAIL_LOGIN}"
NESTED = {
    "smtpServer": SMTP,
    "browserSecurityHeaders": tuple(HEADERS),
    ATTRIBUTES: ("frontendUrl", MAIL_LOGIN),
}
# Of a mapper's fields.
NOT_SETTINGS = ("protocolMapper", "path")
# They would change an address or end an account where no service hears of it.
BYPASSING_ACTIONS = ("UPDATE_EMAIL", "delete_account")
AS_IN_SECRET = "as in its Secret"  # noqa: S105 - a word for people


def desired(wanted: Identity) -> Objects:
    """Return the realm's objects that the resource declares, in the order of creation."""
    objects: dict[Key, Fields] = {("realm", wanted.realm.name): _realm_fields(wanted.realm)}
    objects |= {("role", role): {} for role in wanted.roles}
    objects["scope", SCOPE] = {"protocol": "openid-connect"}
    objects["claim", "user_id"] = _user_id_claim()
    objects["claim", "audience"] = _audience_claim(wanted.audience)
    for client in wanted.clients:
        objects |= _client_objects(client, wanted.realm)
    objects["profile", "attributes"] = user_profile()
    objects["profile", UNMANAGED] = {"policy": DISABLED}
    objects["required-action", "CONFIGURE_TOTP"] = {
        "enabled": True,
        "defaultAction": wanted.realm.otp_required,
    }
    for alias, enabled in (
        ("UPDATE_PASSWORD", True),
        ("VERIFY_EMAIL", True),
        ("VERIFY_PROFILE", False),
    ):
        objects["required-action", alias] = {"enabled": enabled, "defaultAction": False}
    application_url = wanted.realm.application_url
    return objects | {("texts", locale): texts(locale, application_url) for locale in LOCALES}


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


def _realm_fields(realm: Realm) -> dict[str, Any]:
    themes = {"loginTheme": realm.login_theme, "accountTheme": realm.account_theme}
    return {
        **{name: theme for name, theme in themes.items() if theme},
        "enabled": True,
        "displayName": "EvenToNight",
        # The heading of every page; on the one to sign in it is the only way back.
        "displayNameHtml": f'<a href="{realm.application_url}">EvenToNight</a>'
        if realm.application_url
        else "EvenToNight",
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
        "supportedLocales": list(LOCALES),
        "defaultLocale": DEFAULT_LOCALE,
        **DEFAULTS,
        **{f"browserSecurityHeaders.{key}": value for key, value in HEADERS.items()},
        **_mail_fields(realm.mail),
    }


def _mail_fields(mail: Mail | None) -> dict[str, str]:
    smtp = dict.fromkeys(SMTP, "")
    given = ""
    if mail is not None:
        smtp |= {"host": mail.host, "port": str(mail.port)}
        smtp |= {"from": mail.sender, "fromDisplayName": mail.sender_name}
        flag = {"StartTLS": "starttls", "TLS": "ssl"}.get(mail.encryption)
        smtp |= {flag: "true"} if flag else {}
    if mail is not None and mail.secret_ref is not None:
        smtp |= {"auth": "true", "authType": "basic", "user": AS_IN_SECRET}
        given = AS_IN_SECRET
    fields = {f"smtpServer.{key}": value for key, value in smtp.items()}
    return {**fields, MAIL_DIGEST: given}


def with_needed(wanted: Identity, desired: Objects, observed: Objects) -> Objects:
    """Return the desired objects with what is needed of Keycloak's own, where the realm has it."""
    there = [name for kind, name in observed if kind in {"realm-scope", "lost-scope"}]
    needed = dict(desired)
    key = ("realm", wanted.realm.name)
    fields = desired[key]
    known = observed.get(key, {})
    needed[key] = {one: fields[one] for one in fields if one in known or one not in NEWER}
    if key in observed:
        needed |= built_in.needed(wanted.realm.name, observed) | executions.needed(observed)
    for kind, name in observed:
        if kind == "client-account":
            # Mappers make claims of attributes: one of them says whom a token speaks for.
            needed[kind, name] = {"enabled": True, "attributes": {}}
        elif kind == "lost-scope":
            needed["realm-scope", name] = {"protocol": "openid-connect"}
        elif kind == "required-action" and name in BYPASSING_ACTIONS:
            needed[kind, name] = {"enabled": False, "defaultAction": False}
        elif kind == "required-action" and (kind, name) not in desired:
            # Whoever registers would have a step before them that nobody asked for.
            needed[kind, name] = {"defaultAction": False}
    profile = "profile", "attributes"
    needed[profile] = {**without_required(observed.get(profile, {})), **desired[profile]}
    for client in wanted.clients:
        needed |= clients.needed_scopes(client, there)
    for scope in there:
        for name, fields in mappers.NEEDED.get(scope, {}).items():
            needed["scope-mapper", f"{scope}/{name}"] = fields
    return needed


def flat_realm(realm: Mapping[str, Any], now: float) -> dict[str, Any]:
    """Return a realm whose nested settings that count are fields of their own, to be compared.

    Args:
        realm: as Keycloak lists it.
        now: epoch seconds. Whoever signs everybody out sets ``notBefore`` to now, which is fine
            later on; only a moment still to come keeps everybody out.
    """
    flat = {key: value for key, value in realm.items() if key not in NESTED or key == ATTRIBUTES}
    for group, keys in NESTED.items():
        present = realm.get(group) or {}
        flat |= {f"{group}.{key}": _said(present.get(key)) for key in keys}
    not_before = realm.get("notBefore", 0)
    return flat | {"notBefore": not_before if not_before > now else 0}


def _said(value: object) -> str:
    """Return a nested setting; ``false`` says what its absence does."""
    return "" if value in {None, "false"} else str(value)


def nested_realm(fields: Fields) -> dict[str, Any]:
    """Return a flat realm as Keycloak wants it; nested settings without a value are left out."""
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
    """Return a claim as Keycloak wants it."""
    config = {key: value for key, value in fields.items() if key not in NOT_SETTINGS}
    kind = fields["protocolMapper"]
    return {"name": name, "protocol": "openid-connect", "protocolMapper": kind, "config": config}


def profile_attribute(attribute: Mapping[str, Any]) -> dict[str, Any]:
    """Return what the resource says of a profile's attribute."""
    fields = {key: attribute.get(key, {}) for key in ("permissions", "validations")}
    return fields | {"required": attribute["required"]} if "required" in attribute else fields


def without_required(attributes: Fields) -> Fields:
    """Return the profile's attributes that must be filled in, as ones that may be.

    Whoever registers through the application is asked for none of them.
    """
    return {
        name: {key: value for key, value in fields.items() if key != "required"}
        for name, fields in attributes.items()
        if "required" in fields
    }


async def client_secret(secrets: SecretStore, client: Client) -> tuple[str, str]:
    """Return a client's id and secret, as in its Secret."""
    name, secret = await credentials(secrets, client.secret_ref.name, "clientId", "clientSecret")
    return name, secret


class MailLogin:
    """The realm's login at its mail server: put into its fields, and compared with them.

    Keycloak shows no password that it has. So a digest of the login that it was given stays beside
    it, in an attribute of the realm, and tells when the Secret says something else. Its key is the
    administrator's password: whoever reads the realm cannot try passwords on it. A password that
    somebody changes at Keycloak is not seen.

    Args:
        wanted: the resource's identity part.
        secrets: where credentials live.
    """

    def __init__(self, wanted: Identity, secrets: SecretStore) -> None:
        mail = wanted.realm.mail
        self._secret = mail.secret_ref.name if mail and mail.secret_ref else ""
        self._administrator = wanted.keycloak.admin_secret_ref.name
        self._secrets = secrets

    async def fields(self) -> Fields:
        """Return the fields with which the realm logs in, none where it does not.

        Raises:
            ObjectRefusedError: the Secret is missing, or cannot be used.
        """
        if not self._secret:
            return {}
        try:
            login = await credentials(self._secrets, self._secret, "username", "password")
        except SystemFaultError as error:
            if error.reason not in UNUSABLE:
                raise
            raise ObjectRefusedError(error.reason, error.message) from error
        (key,) = await credentials(self._secrets, self._administrator, "password")
        digest = hmac.digest(key.encode(), msgspec.json.encode(login), "sha256").hex()
        return {MAIL_USER: login[0], MAIL_PASSWORD: login[1], MAIL_DIGEST: digest}

    async def compared(self, realm: Fields) -> Fields:
        """Return an observed realm that says of its login only whether it is as in the Secret."""
        if not self._secret:
            return realm
        try:
            login = await self.fields()
        except ObjectRefusedError:
            login = {}  # The step that this leads to is refused, and says why.
        masked = {
            name: AS_IN_SECRET if realm[name] == login.get(name) else "other"
            for name in (MAIL_USER, MAIL_DIGEST)
        }
        return {**realm, **masked}


def declared_entries(wanted: Identity) -> frozenset[str]:
    """Return the inventory's entries of what is declared."""
    found: list[Key] = [("realm", wanted.realm.name)]
    found += [("role", one) for one in wanted.roles]
    found += [("client", one.client_id) for one in wanted.clients]
    return frozenset(entry(NAME, *one) for one in found)
