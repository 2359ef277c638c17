"""Desired and observed settings of the Keycloak clients declared in the spec."""

from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import urlsplit

from eventonight_operator.engine.plan import Fields, Key
from eventonight_operator.spec import Client
from eventonight_operator.systems.keycloak.mappers import NEEDED

Row = Mapping[str, Any]

# Client settings that the spec does not expose are pinned to Keycloak's defaults.
DEFAULTS: Mapping[str, Any] = {
    "adminUrl": "",
    "attributes": {},
    "authenticationFlowBindingOverrides": {},
    "authorizationServicesEnabled": False,
    "baseUrl": "",
    "bearerOnly": False,
    "clientAuthenticatorType": "client-secret",
    "consentRequired": False,
    "fullScopeAllowed": True,
    "implicitFlowEnabled": False,
    "notBefore": 0,
    "rootUrl": "",
    "surrogateAuthRequired": False,
}
# Prefixes of the client attributes that Keycloak manages itself.
KEYCLOAK_ATTRIBUTES = (
    "backchannel.logout.revoke.",
    "backchannel.logout.session.",
    "client.secret.",
    "realm_client",
)
LOGOUT_URL = "backchannel.logout.url"
# Makes Keycloak include the session ID in back-channel logout tokens.
LOGOUT_SESSION = "backchannel.logout.session.required"
# A client attribute with one of these values is equivalent to an unset one.
UNSET_VALUES = {"", "false"}
# The only client attribute for which "false" is harmful: it disables refresh tokens.
REFRESH = "use.refresh.tokens"
BUILT_IN_SCOPES = frozenset(
    {
        "acr",
        "address",
        "basic",
        "email",
        "microprofile-jwt",
        "offline_access",
        "organization",
        "phone",
        "profile",
        "roles",
        "service_account",
        "web-origins",
    }
)
DEFAULT = {"assigned": "default"}


def desired_fields(client: Client, application_url: str | None) -> Fields:
    """Return the desired Keycloak settings of a client, excluding its secret."""
    logout_url = client.backchannel_logout_url
    return {
        **DEFAULTS,
        "attributes": {LOGOUT_URL: logout_url} if logout_url else {},
        "baseUrl": application_url or "",
        # Keycloak resolves relative redirect URIs against the root URL.
        "rootUrl": (application_url or "").rstrip("/") if client.redirect_uris else "",
        "enabled": True,
        "publicClient": False,
        "protocol": "openid-connect",
        "serviceAccountsEnabled": True,
        "standardFlowEnabled": bool(client.redirect_uris),
        "directAccessGrantsEnabled": client.direct_access_grants,
        "redirectUris": client.redirect_uris,
        "webOrigins": origins(client.redirect_uris),
    }


def observed_fields(present: Row) -> Fields:
    """Normalize a Keycloak client for comparison, filling in defaults for omitted fields."""
    filled = {key: present.get(key) or value for key, value in DEFAULTS.items() if not value}
    return {**present, **filled, "attributes": custom_attributes(present)}


def origins(uris: Iterable[str]) -> list[str]:
    """Return the web origins of redirect URIs, as Keycloak derives them for a new client."""
    urls = [urlsplit(uri) for uri in uris if uri.startswith(("http://", "https://"))]
    return sorted({f"{url.scheme}://{url.netloc}" for url in urls if url.netloc})


def custom_attributes(present: Row) -> dict[str, str]:
    """Return the client attributes that have an effect and are not managed by Keycloak."""
    return {
        key: value
        for key, value in (present.get("attributes") or {}).items()
        if not key.startswith(KEYCLOAK_ATTRIBUTES) and (value not in UNSET_VALUES or key == REFRESH)
    }


def body(fields: Fields, present: Row) -> dict[str, Any]:
    """Build the request body for a client. Empty values remove unwanted map entries."""
    overrides = present.get("authenticationFlowBindingOverrides") or {}
    attributes = dict.fromkeys(custom_attributes(present), "") | fields["attributes"]
    return {
        **fields,
        "attributes": attributes | {LOGOUT_SESSION: "true"},
        "authenticationFlowBindingOverrides": dict.fromkeys(overrides, ""),
    }


def has_audience(present: Row, audience: str, scope: str) -> bool:
    """Return whether a client can obtain tokens for the given audience."""
    scopes = {
        *(present.get("defaultClientScopes") or ()),
        *(present.get("optionalClientScopes") or ()),
    }
    settings = [mapper.get("config") or {} for mapper in present.get("protocolMappers") or ()]
    return scope in scopes or any(audience in config.values() for config in settings)


def scopes_of(present: Row) -> dict[Key, Fields]:
    """Return the default and optional scopes assigned to a client."""
    name = present["clientId"]
    return {
        ("client-scope", f"{name}/{scope}"): {
            "assigned": assignment,
            "usual": scope in BUILT_IN_SCOPES,
        }
        for assignment in ("default", "optional")
        for scope in present.get(f"{assignment}ClientScopes") or ()
    }


def needed_scopes(client: Client, scopes: Iterable[str]) -> dict[Key, Fields]:
    """Return the built-in scopes (``roles``, ``basic``) to assign to a client by default.

    Only scopes listed in ``scopes`` are included.
    """
    return {
        ("client-scope", f"{client.client_id}/{scope}"): DEFAULT
        for scope in scopes
        if scope in NEEDED
    }
