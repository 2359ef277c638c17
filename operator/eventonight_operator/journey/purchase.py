"""The steps of the journey.

An older operator runs these steps against newer releases. A release that changes one of the
requests or fields used here needs a new minimumChartVersion (docs/synthetic-journey.md).
"""

import base64
import hashlib
import hmac
import json
import string
import struct
import time
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, urlsplit

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from eventonight_operator.journey.outcome import StepError
from eventonight_operator.journey.sandbox import Sandbox, bearer

TITLE = "Synthetic Journey"
# Soon enough for the door to be open, and late enough for the sale to be.
STARTS_IN = timedelta(minutes=50)
PRICE = 12.5
CURRENCY = "EUR"
TICKETS = 2
TOTAL_CENTS = round(100 * PRICE * TICKETS)
RETURN_URL = "https://journey.invalid/"
# See docs/ticket-codes.md.
CODE_VERSION = "2"
FROM_CODE = str.maketrans("0123456789ABCDEFGHIJKLNOPRSTUVWX", string.ascii_uppercase + "234567")
CODE_PAYLOAD = struct.Struct(">H16sB64s")


class User(NamedTuple):
    """A signed-in account of the journey."""

    id: str
    headers: dict[str, str]


class Step(NamedTuple):
    """A step, and the service that is responsible for a malformed response in it."""

    name: str
    service: str
    run: Callable[[], Awaitable[None]]


class Purchase:
    """An organizer publishes an event, and a member buys tickets and is checked in.

    Args:
        sandboxes: The open sandboxes, by service.
        run_id: The ID of the run, which is also the sandbox's webhook secret.
        client_secret: The secret from which the accounts' names and passwords are derived.
    """

    def __init__(self, sandboxes: Mapping[str, Sandbox], run_id: str, client_secret: str) -> None:
        self._sandboxes = sandboxes
        self._users = sandboxes["users"]
        self._events = sandboxes["events"]
        self._ticketing = sandboxes["ticketing"]
        self._run_id = run_id
        self._client_secret = client_secret
        self._refresh_tokens: list[str] = []
        self._organizer = User("", {})
        self._buyer = User("", {})
        self._event_id = ""
        self._type_id = ""
        self._cart_token = ""
        self._order_id = ""
        self._session: dict[str, str] = {}
        self._ticket_ids: list[str] = []

    @property
    def steps(self) -> list[Step]:
        """The steps in order. Each one needs the results of the earlier ones."""
        return [
            Step("sign-in", "users", self._sign_in),
            Step("publish", "events", self._publish),
            Step("sell", "ticketing", self._sell),
            Step("find", "events", self._find),
            Step("hold", "ticketing", self._hold),
            Step("checkout", "ticketing", self._check_out),
            Step("payment", "ticketing", self._pay),
            Step("notification", "notifications", self._receive_notification),
            Step("check-in", "ticketing", self._check_in),
            Step("messages", "interactions", self._check_messages),
        ]

    async def sign_out(self) -> None:
        """End the Keycloak sessions if possible. They also expire."""
        with suppress(StepError):
            for token in self._refresh_tokens:
                await self._users.request("POST", "/logout", json={"refreshToken": token})

    async def _sign_in(self) -> None:
        self._organizer = await self._sign_in_as("organization")
        self._buyer = await self._sign_in_as("member")

    async def _sign_in_as(self, role: str) -> User:
        """Sign in. The account is re-created if it is missing or blocked, or after a rotation."""
        digest = _hmac(self._client_secret, role)
        login = {"username": f"journey-{digest[:24]}", "password": f"Aa1!{digest[24:]}"}
        response = await self._users.request("POST", "/login", json=login)
        if response.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
            await self._users.call("POST", "", json={"role": role, **login})
            response = await self._users.request("POST", "/login", json=login)
        self._users.check(response.status == HTTPStatus.OK, str(response))
        user = json.loads(response.body)
        self._refresh_tokens.append(user["refreshToken"])
        return User(user["id"], bearer(user["accessToken"]))

    async def _publish(self) -> None:
        event = {
            "creatorId": self._organizer.id,
            "status": "DRAFT",
            "title": TITLE,
            "date": f"{datetime.now(UTC) + STARTS_IN:%Y-%m-%dT%H:%M:%S}",
            "timeZone": "UTC",
            "location": {"name": "Teatro Brina", "city": "Cesena", "lat": 44.14, "lon": 12.24},
        }
        headers = self._organizer.headers
        form = {"event": (None, json.dumps(event))}
        created = await self._events.call("POST", "/", files=form, headers=headers)
        self._event_id = created["eventId"]
        published = {**event, "status": "PUBLISHED"}
        await self._events.call("PUT", f"/{self._event_id}", json=published, headers=headers)

    async def _sell(self) -> None:
        path = f"/events/{self._event_id}"
        headers = self._organizer.headers
        await self._ticketing.wait_for(
            path,
            lambda event: event["status"] == "PUBLISHED",
            "the published event did not arrive",
            headers=headers,
        )
        terms = {
            "type": "STANDARD",
            "price": PRICE,
            "currency": CURRENCY,
            "quantity": 100,
            "passesFee": False,
        }
        created = await self._ticketing.call(
            "POST", f"{path}/ticket-types", json=terms, headers=headers
        )
        self._type_id = created["id"]

    async def _find(self) -> None:
        await self._events.wait_for(
            "/search",
            lambda page: [item["eventId"] for item in page["items"]] == [self._event_id],
            "the search does not find the event",
            params={"query": TITLE},
        )
        await self._events.wait_for(
            f"/{self._event_id}",
            lambda event: (event.get("priceFrom") or {}).get("amount") == PRICE,
            "the event does not show its price",
        )
        await self._ticketing.wait_for(
            f"/events/{self._event_id}/ticket-types",
            lambda types: (
                [(item["id"], item["price"]) for item in types] == [(self._type_id, PRICE)]
            ),
            "the event does not offer its tickets",
        )

    async def _hold(self) -> None:
        body = {"ticketTypeIds": [self._type_id] * TICKETS}
        self._cart_token = (await self._ticketing.call("POST", "/carts", json=body))["cartToken"]

    async def _check_out(self) -> None:
        purchase = {
            "userId": self._buyer.id,
            "cartToken": self._cart_token,
            "items": [{"ticketTypeId": self._type_id, "attendeeName": "Ada Rossi"}] * TICKETS,
            "successUrl": RETURN_URL,
            "cancelUrl": RETURN_URL,
            "expectedTotal": PRICE * TICKETS,
            "expectedCurrency": CURRENCY,
        }
        checkout = await self._ticketing.call(
            "POST",
            "/checkout-sessions",
            retry_on={HTTPStatus.NOT_FOUND},  # The buyer's profile may not have arrived.
            json=purchase,
            headers=self._buyer.headers,
        )
        self._order_id = checkout["orderId"]
        self._session = dict(parse_qsl(urlsplit(checkout["redirectUrl"]).query))
        charges = _charges(self._session)
        expected = {CURRENCY.lower(): TOTAL_CENTS}
        self._ticketing.check(charges == expected, f"Stripe would charge {charges}, not {expected}")

    async def _pay(self) -> None:
        body = json.dumps(_paid_event(self._session))
        sent_at = int(time.time())
        signature = f"t={sent_at},v1={_hmac(self._run_id, f'{sent_at}.{body}')}"
        forged = {"Stripe-Signature": f"t={sent_at},v1={_hmac('', body)}"}
        path = "/webhooks/stripe"
        response = await self._ticketing.request("POST", path, content=body, headers=forged)
        self._ticketing.check(response.status == HTTPStatus.BAD_REQUEST, f"forged {response}")
        await self._ticketing.call(
            "POST", path, content=body, headers={"Stripe-Signature": signature}
        )
        order = await self._wait_for_order(
            lambda order: order["status"]["value"] == "COMPLETED",
            "the webhook did not complete the order",
        )
        self._ticket_ids = order["ticketIds"]
        count = len(self._ticket_ids)
        self._ticketing.check(count == TICKETS, f"the order has {count} of {TICKETS} tickets")
        await self._wait_for_order(lambda order: order["receipts"], "the order has no receipt")

    async def _wait_for_order(self, is_ready: Callable[[Any], object], detail: str) -> Any:
        path = f"/orders/{self._order_id}"
        return await self._ticketing.wait_for(path, is_ready, detail, headers=self._buyer.headers)

    async def _receive_notification(self) -> None:
        await self._sandboxes["notifications"].wait_for(
            "/v2/notifications",
            lambda page: any(
                item["type"] == "order-confirmed" and item["metadata"]["orderId"] == self._order_id
                for item in page["items"]
            ),
            "the buyer was not notified",
            headers=self._buyer.headers,
        )

    async def _check_in(self) -> None:
        path = f"/tickets/{self._ticket_ids[0]}"
        ticket = await self._ticketing.call("GET", path, headers=self._buyer.headers)
        self._ticketing.check(ticket.get("code"), "the ticket has no code")
        keys = await self._ticketing.call("GET", "/ticket-keys")
        self._ticketing.check(
            _verifies_offline(ticket, keys["keys"]), "an offline scanner rejects the ticket's code"
        )
        scan = {"code": ticket["code"], "eventId": self._event_id}
        for expected in (None, "used"):
            result = await self._ticketing.call(
                "POST", "/admission", json=scan, headers=self._organizer.headers
            )
            reason = result.get("rejectionReason")
            self._ticketing.check(
                (result["admitted"], reason) == (expected is None, expected),
                f"the door's verdict is {reason or 'admitted'}, not {expected or 'admitted'}",
            )

    async def _check_messages(self) -> None:
        await self._sandboxes["interactions"].wait_for(
            f"/users/{self._buyer.id}/participations/{self._event_id}",
            lambda participation: participation["hasParticipated"],
            "the buyer is not among the participants",
            headers=self._buyer.headers,
        )
        for sandbox in self._sandboxes.values():
            await sandbox.wait_for("", _handles_messages, "messages are not being handled")


def _handles_messages(status: Mapping[str, Any]) -> bool:
    has_problem = status["hasUnhandledMessages"] or status["stoppedJobs"]
    return bool(status["handledMessages"]) and not has_problem


def _hmac(key: str, message: str) -> str:
    return hmac.new(key.encode(), message.encode(), hashlib.sha256).hexdigest()


def _charges(session: Mapping[str, str]) -> dict[str, int]:
    """Return the total of a Checkout Session's form parameters, in minor units by currency."""
    charges: dict[str, int] = {}
    for name, quantity in session.items():
        if name.startswith("line_items[") and name.endswith("[quantity]"):
            price = f"{name.removesuffix('[quantity]')}[price_data]"
            currency = session[f"{price}[currency]"]
            amount = int(quantity) * int(session[f"{price}[unit_amount]"])
            charges[currency] = charges.get(currency, 0) + amount
    return charges


def _paid_event(session: Mapping[str, str]) -> dict[str, Any]:
    """Return the webhook event that Stripe sends when the buyer has paid a Checkout Session."""
    metadata = {
        name.removeprefix("metadata[").removesuffix("]"): value
        for name, value in session.items()
        if name.startswith("metadata[")
    }
    paid_session = {
        "id": session["id"],
        "object": "checkout.session",
        "mode": "payment",
        "status": "complete",
        "payment_status": "paid",
        "payment_intent": "pi_journey",
        "amount_total": TOTAL_CENTS,
        "currency": CURRENCY.lower(),
        "client_reference_id": session.get("client_reference_id"),
        "cancel_url": session.get("cancel_url"),
        "metadata": metadata,
    }
    return {
        "id": "evt_journey",
        "object": "event",
        "type": "checkout.session.completed",
        "api_version": session["api_version"],
        "created": int(time.time()),
        "livemode": False,
        "data": {"object": paid_session},
    }


def _verifies_offline(ticket: Mapping[str, Any], keys: list[dict[str, str]]) -> bool:
    """Verify a code by its specification, which the tickets that buyers already have also follow.

    A release that changed both the signing and the verification would pass its own check.
    """
    code = ticket["code"].rpartition("/")[2]
    if not code.startswith(CODE_VERSION):  # Only the door can check a later format.
        return True
    try:
        payload = base64.b32decode(code[1:].translate(FROM_CODE) + "===")
        key_id, _, generation, signature = CODE_PAYLOAD.unpack(payload)
        fields = (key_id, ticket["id"], ticket["eventId"], ticket["ticketTypeId"], generation)
        message = "\n".join(map(str, ("eventonight-ticket", CODE_VERSION, *fields)))
        (key,) = (key["x"] for key in keys if key["kid"] == str(key_id))
        public_key = Ed25519PublicKey.from_public_bytes(base64.urlsafe_b64decode(key + "="))
        public_key.verify(signature, message.encode())
    except (InvalidSignature, ValueError, struct.error):
        return False
    return True
