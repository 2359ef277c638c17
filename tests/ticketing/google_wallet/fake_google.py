"""Google's token endpoint and Wallet API, as strict as their reference (revision 20261111)."""

import json
import re
from datetime import datetime
from typing import Annotated, Any, Literal
from urllib.parse import parse_qsl

import httpx
import msgspec
from joserfc import jwt
from joserfc.jwk import RSAKey

ISSUER_ID = "3388000000012345678"
EMAIL = "wallet@example.iam.gserviceaccount.com"
TOKEN_URL = "https://oauth2.googleapis.com/token"
API = re.compile(r"https://walletobjects\.googleapis\.com/walletobjects/v1/(\w+)(?:/(.+))?")
# Browsers can truncate a longer save link.
MAX_JWT_LENGTH = 1_800

Id = Annotated[str, msgspec.Meta(pattern=rf"^{ISSUER_ID}\.[A-Za-z0-9._-]+$")]
Text = Annotated[str, msgspec.Meta(min_length=1)]
Instant = Annotated[datetime, msgspec.Meta(tz=True)]


class Strict(msgspec.Struct, forbid_unknown_fields=True, rename="camel"):
    pass


class Translated(Strict):
    language: Text
    value: Text


class Localized(Strict):
    default_value: Translated
    translated_values: tuple[Translated, ...] = ()


class Venue(Strict):
    name: Localized
    address: Localized


class Times(Strict):
    start: Instant
    end: Instant


class TicketClass(Strict):
    id: Id
    issuer_name: Text
    event_name: Localized
    review_status: Literal["UNDER_REVIEW"]
    multiple_devices_and_holders_allowed_status: Literal["ONE_USER_ALL_DEVICES"]
    hex_background_color: Annotated[str, msgspec.Meta(pattern="^#[0-9a-f]{6}$")] = "#000000"
    confirmation_code_label: Literal["ORDER_NUMBER", "CONFIRMATION_CODE"] = "CONFIRMATION_CODE"
    fine_print: Localized | None = None
    venue: Venue | None = None
    date_time: Times | None = None


class Barcode(Strict):
    type: Literal["QR_CODE"]
    value: Text
    alternate_text: str = ""


class TicketObject(Strict):
    id: Id
    class_id: Id
    state: Literal["ACTIVE", "COMPLETED", "EXPIRED", "INACTIVE"]
    barcode: Barcode | None = None
    ticket_type: Localized | None = None
    reservation_info: dict[Literal["confirmationCode"], Text] | None = None
    text_modules_data: tuple[dict[Literal["id", "header", "body"], Text], ...] = ()


KINDS: dict[str, type[Strict]] = {
    "eventTicketClass": TicketClass,
    "eventTicketObject": TicketObject,
}


class FakeGoogle:
    """Stores classes and objects. While `failure` is set, the API responds with that status."""

    def __init__(self, key: RSAKey) -> None:
        self.key = key
        self.resources: dict[str, dict[str, Any]] = {kind: {} for kind in KINDS}
        self.failure: int | None = None
        self.request_count = 0

    @property
    def key_file(self) -> str:
        pem = self.key.as_pem(private=True).decode()
        return json.dumps({"type": "service_account", "client_email": EMAIL, "private_key": pem})

    def saved(self, url: str) -> dict[str, Any]:
        """Return what a wallet shows after its user has opened a save link."""
        token = url.removeprefix("https://pay.google.com/gp/v/save/")
        assert len(token) <= MAX_JWT_LENGTH
        claims = self._claims(token, "google")
        assert (claims["typ"], bool(claims["origins"])) == ("savetowallet", True)
        (reference,) = claims["payload"]["eventTicketObjects"]
        saved = self.resources["eventTicketObject"][reference["id"]]
        return dict(self.resources["eventTicketClass"][saved["classId"]] | saved)

    def _claims(self, token: str, audience: str) -> dict[str, Any]:
        claims = jwt.decode(token, self.key, algorithms=["RS256"]).claims
        assert (claims["iss"], claims["aud"], type(claims["iat"])) == (EMAIL, audience, int)
        return claims

    def respond(self, request: httpx.Request) -> httpx.Response:
        if request.url == TOKEN_URL:
            form = dict(parse_qsl(request.content.decode()))
            assert form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer"
            claims = self._claims(form["assertion"], TOKEN_URL)
            assert claims["scope"] == "https://www.googleapis.com/auth/wallet_object.issuer"
            assert 0 < claims["exp"] - claims["iat"] <= 3_600
            return httpx.Response(200, json={"access_token": "token", "expires_in": 3_599})
        self.request_count += 1
        if request.headers["Authorization"] != "Bearer token":
            return httpx.Response(401)
        return httpx.Response(self.failure or self._write(request))

    def _write(self, request: httpx.Request) -> int:
        match = API.fullmatch(str(request.url))
        assert match
        kind, path_id = match.groups()
        msgspec.json.decode(request.content, type=KINDS[kind])
        resource = json.loads(request.content)
        assert (request.method, path_id) in {("POST", None), ("PUT", resource["id"])}
        exists = resource["id"] in self.resources[kind]
        if request.method == "POST" and exists:
            return 409
        if request.method == "PUT" and not exists:
            return 404
        if "classId" in resource and resource["classId"] not in self.resources["eventTicketClass"]:
            return 404
        self.resources[kind][resource["id"]] = resource
        return 200
