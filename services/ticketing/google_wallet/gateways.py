"""The client of the Google Wallet API, where an event is a class and a pass is an object.

Google cannot delete objects, so they contain no name.
See https://developers.google.com/wallet/reference/rest/v1/eventticketobject.
"""

import asyncio
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from typing import Any, Final, Literal
from zoneinfo import ZoneInfo

import httpx
import msgspec
from joserfc import jwt
from joserfc.errors import JoseError
from joserfc.jwk import RSAKey

from services.contracts.branding import active_branding, language_or_default
from services.contracts.errors import UnavailableError
from services.contracts.languages import DEFAULT_LANGUAGE, LANGUAGES
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.runtime.settings import SettingsError
from services.ticketing.core.domain.events import Event, end_time, start_time
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.ticket_codes import EntryCodes
from services.ticketing.google_wallet.domain import ContentRejectedError, SavedPass
from services.ticketing.tickets.domain import EntryRules
from services.ticketing.tickets.gateways.text import LABELS, entry_rule, type_and_add_ons

API_URL: Final = "https://walletobjects.googleapis.com/walletobjects/v1"
TOKEN_URL: Final = "https://oauth2.googleapis.com/token"  # noqa: S105 - a URL
SAVE_URL: Final = "https://pay.google.com/gp/v/save"
SCOPE: Final = "https://www.googleapis.com/auth/wallet_object.issuer"
# Covers all requests of one write.
TIMEOUT_SECONDS = 8.0
# Google's access tokens are valid for an hour.
TOKEN_REUSE = timedelta(minutes=45)
ASSERTION_SECONDS = 3_600

Kind = Literal["eventTicketClass", "eventTicketObject"]
Resource = dict[str, Any]

WRITES = Counter(
    "eventonight_google_wallet_writes_total",
    "Writes of events and passes to Google Wallet: written, rejected, failed.",
    ["outcome"],
)
log = logs.get(__name__)


class _ServiceAccount(msgspec.Struct, frozen=True):
    client_email: str
    private_key: str


class _Token(msgspec.Struct, frozen=True):
    access_token: str


class GoogleWallet:
    """Writes classes and objects, and signs save links.

    Args:
        issuer_id: the issuer ID from the Google Pay & Wallet Console.
        key_file: the JSON key of a service account that may act for the issuer.
        app_url: the public URL of the web app.

    Raises:
        SettingsError: the key is invalid.
    """

    def __init__(
        self,
        issuer_id: str,
        key_file: str,
        *,
        app_url: str,
        client: httpx.AsyncClient,
        clock: Clock = utc_now,
    ) -> None:
        try:
            account = msgspec.json.decode(key_file, type=_ServiceAccount)
            self._key = RSAKey.import_key(account.private_key)
        except (ValueError, msgspec.DecodeError, JoseError):
            message = "GOOGLE_WALLET_KEY: expected the JSON key of a service account"
            raise SettingsError(message) from None
        self._email = account.client_email
        self._issuer_id = issuer_id
        self._app_url = app_url
        self._client = client
        self._clock = clock
        self._token: tuple[str, datetime] | None = None

    def event_class(self, event_id: str, event: Event, rules: EntryRules) -> Resource:
        """Return what all passes of an event show."""
        branding = active_branding()
        resource: Resource = {
            "id": self._id(event_id),
            "issuerName": branding.name,
            # Google approves the class immediately, and requires this value on every update.
            "reviewStatus": "UNDER_REVIEW",
            # A save link does not expire, so it must work for only one Google account.
            "multipleDevicesAndHoldersAllowedStatus": "ONE_USER_ALL_DEVICES",
            "hexBackgroundColor": "#171329",
            "confirmationCodeLabel": "ORDER_NUMBER",
            "eventName": _localized(event.title or branding.name),
            "finePrint": _localized(entry_rule(event, rules, DEFAULT_LANGUAGE))
            | {
                "translatedValues": [
                    {"language": language, "value": entry_rule(event, rules, language)}
                    for language in LANGUAGES
                    if language != DEFAULT_LANGUAGE
                ]
            },
        }
        if branding.logo:
            logo_url = f"{self._app_url}/icon-512.png?v={branding.version}"
            resource["logo"] = {"sourceUri": {"uri": logo_url}}
        # Google requires both parts of a venue.
        if venue := event.location_name or event.location_address:
            address = event.location_address or venue
            resource["venue"] = {"name": _localized(venue), "address": _localized(address)}
        if (start := start_time(event)) and (end := end_time(event)):
            zone = ZoneInfo(event.time_zone or "UTC")
            resource["dateTime"] = {
                "start": start.replace(tzinfo=UTC).astimezone(zone).isoformat(),
                "end": end.astimezone(zone).isoformat(),
            }
        return resource

    def active_object(self, saved: SavedPass, order: Order, codes: EntryCodes) -> Resource:
        """Return a pass that shows a ticket's code."""
        language = language_or_default(saved.language)
        name = type_and_add_ons(order.ticket(saved.ticket_id), language)
        notices = [{"body": LABELS[language]["simulated"]}] if order.is_test else []
        return self._object(saved, "ACTIVE", notices) | {
            "barcode": {
                "type": "QR_CODE",
                "value": codes.qr_url,
                "alternateText": codes.short_code,
            },
            "ticketType": _localized(name, language),
            "reservationInfo": {"confirmationCode": order.number},
        }

    def inactive_object(self, saved: SavedPass) -> Resource:
        """Return a pass without a code, which Google moves to the expired passes."""
        labels = LABELS[language_or_default(saved.language)]
        return self._object(saved, "INACTIVE", [{"body": labels["void"]}])

    def _object(self, saved: SavedPass, state: str, notices: list[Resource]) -> Resource:
        ids = {"id": self._id(saved.id), "classId": self._id(saved.event_id)}
        return {**ids, "state": state, "textModulesData": notices}

    def save_url(self, saved: SavedPass) -> str:
        """Return the link that adds a written pass to a wallet. The link contains no code."""
        claims = {
            "aud": "google",
            "typ": "savetowallet",
            "origins": [self._app_url],
            "payload": {"eventTicketObjects": [{"id": self._id(saved.id)}]},
        }
        return f"{SAVE_URL}/{self._sign(claims)}"

    async def write(self, kind: Kind, resource: Resource) -> None:
        """Replace a class or an object, or create it.

        Raises:
            ContentRejectedError: Google does not accept the content.
            UnavailableError: Google is unavailable, or does not accept the credentials.
        """
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS):
                response = await self._upsert(f"{API_URL}/{kind}", resource)
            if response.status_code != HTTPStatus.BAD_REQUEST:
                response.raise_for_status()
        except (httpx.HTTPError, TimeoutError, msgspec.DecodeError) as error:
            self._token = None
            WRITES.labels("failed").inc()
            log.warning("google wallet write failed", kind=kind, error=repr(error))
            raise UnavailableError("Google Wallet is unavailable") from error
        if response.status_code == HTTPStatus.BAD_REQUEST:
            WRITES.labels("rejected").inc()
            # The response can repeat the ticket's code, so it is not logged.
            log.error("google wallet rejected a write", kind=kind, resource_id=resource["id"])
            raise ContentRejectedError("Google Wallet has rejected the pass: download the PDF")
        WRITES.labels("written").inc()

    async def _upsert(self, url: str, resource: Resource) -> httpx.Response:
        headers = {"Authorization": f"Bearer {await self._access_token()}"}
        own_url = f"{url}/{resource['id']}"
        response = await self._client.put(own_url, json=resource, headers=headers)
        if response.status_code == HTTPStatus.NOT_FOUND:
            response = await self._client.post(url, json=resource, headers=headers)
        if response.status_code == HTTPStatus.CONFLICT:  # Another request has just created it.
            response = await self._client.put(own_url, json=resource, headers=headers)
        return response

    async def _access_token(self) -> str:
        """Return a token from the JWT bearer grant (RFC 7523)."""
        now = self._clock()
        if self._token is None or self._token[1] <= now:
            expiry = int(now.timestamp()) + ASSERTION_SECONDS
            form = {
                "grant_type": "urn:ietf:params:oauth:grant-type:jwt-bearer",
                "assertion": self._sign({"aud": TOKEN_URL, "scope": SCOPE, "exp": expiry}, now),
            }
            response = (await self._client.post(TOKEN_URL, data=form)).raise_for_status()
            token = msgspec.json.decode(response.content, type=_Token)
            self._token = (token.access_token, now + TOKEN_REUSE)
        return self._token[0]

    def _sign(self, claims: Resource, now: datetime | None = None) -> str:
        issued = {"iss": self._email, "iat": int((now or self._clock()).timestamp())}
        return jwt.encode({"alg": "RS256"}, issued | claims, self._key)

    def _id(self, suffix: str) -> str:
        return f"{self._issuer_id}.{suffix}"


def _localized(value: str, language: str = DEFAULT_LANGUAGE) -> Resource:
    return {"defaultValue": {"language": language, "value": value}}
