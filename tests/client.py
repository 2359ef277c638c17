"""An HTTP client for tests, with shortcuts for common steps such as registering and buying."""

import asyncio
import io
import json
import re
import uuid
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from http.cookiejar import CookieJar, DefaultCookiePolicy
from typing import Any, Self
from urllib.parse import urlsplit

import httpx
from PIL import Image, ImageChops, ImageStat

from machine_speed import Deadline
from servers import Servers
from services.contracts.messages import Message, encode
from services.contracts.security import STEP_UP_HEADER
from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.messaging.broker import Broker
from services.kit.runtime.clock import instant_text, utc_now

PASSWORD = "correct-horse-7!"


@dataclass
class Person:
    """A registered user with access and refresh tokens."""

    id: str
    username: str
    email: str
    role: str
    access: str
    refresh: str

    @property
    def auth(self) -> dict[str, str]:
        return {"Authorization": f"Bearer {self.access}"}


def random_ip_header() -> dict[str, str]:
    """Return an X-Forwarded-For header with a random IP address, to avoid per-IP rate limits."""
    third, fourth = uuid.uuid4().bytes[:2]
    return {"X-Forwarded-For": f"198.18.{third}.{fourth}"}


class StepUpAuth(httpx.Auth):
    """Responds to `step-up-required` with the test password and retries, as the web app does.

    Args:
        users_url: Returns the base URL of the users service.
        needs_token: Selects the requests to the old contract that get a token in advance.
    """

    def __init__(
        self,
        users_url: Callable[[], str],
        needs_token: Callable[[httpx.Request], bool] = lambda _: False,
    ) -> None:
        self._users_url = users_url
        self._needs_token = needs_token

    async def async_auth_flow(
        self, request: httpx.Request
    ) -> AsyncGenerator[httpx.Request, httpx.Response]:
        authorization = request.headers.get("Authorization", "")
        if STEP_UP_HEADER in request.headers or not authorization or not authorization.isascii():
            yield request
            return
        if not self._needs_token(request):
            response = yield request
            if response.status_code != httpx.codes.FORBIDDEN:
                return
            if b'"step-up-required"' not in await response.aread():
                return
        confirmation = yield httpx.Request(
            "POST",
            f"{self._users_url()}/step-up",
            json={"password": PASSWORD},
            headers={"Authorization": authorization, **random_ip_header()},
            extensions=request.extensions,
        )
        if confirmation.is_success:
            await confirmation.aread()
            request.headers[STEP_UP_HEADER] = confirmation.json()["stepUpToken"]
        yield request


class Client:
    """Sends requests to the services, either directly or through the gateway.

    The client confirms the password when a route requires step-up, and before it cancels an event.
    To test these guards, pass `auth=None` to a request or use `without_step_up`.
    """

    def __init__(self, servers: Servers) -> None:
        self.servers = servers
        # Discard cookies, so that a cookie from one test cannot affect a later test.
        no_cookies = CookieJar(DefaultCookiePolicy(allowed_domains=[]))
        step_up = StepUpAuth(lambda: servers.url("users"), self._can_refund_everyone)
        self.http = httpx.AsyncClient(timeout=30, cookies=no_cookies, auth=step_up)

    def _can_refund_everyone(self, request: httpx.Request) -> bool:
        """Return whether a request cancels an event or withdraws ticket types."""
        path = request.url.path
        if request.method == "DELETE" and re.search(r"/ticket-types(/[^/]+)?$", path):
            return True
        is_cancellation = request.method == "DELETE" or (
            request.method == "PUT"
            and isinstance(request.stream, httpx.ByteStream)
            and b'"CANCELLED"' in request.content
        )
        if not is_cancellation or not re.fullmatch(r"(/api/events)?/[0-9a-f-]{36}", path):
            return False
        return (
            path.startswith("/api/")
            or request.headers["Host"].startswith("events.")
            or str(request.url).startswith(self.servers.url("events"))
        )

    @contextmanager
    def without_step_up(self) -> Iterator[None]:
        """Return `step-up-required` errors to the test, like a client that has only a token."""
        step_up = self.http.auth or httpx.Auth()
        self.http.auth = httpx.Auth()
        try:
            yield
        finally:
            self.http.auth = step_up

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.http.aclose()

    async def users(self, method: str, path: str, **options: Any) -> httpx.Response:
        return await self.http.request(method, self.servers.url("users") + path, **options)

    async def events(self, method: str, path: str, **options: Any) -> httpx.Response:
        return await self.http.request(method, self.servers.url("events") + path, **options)

    async def media(self, method: str, path: str, **options: Any) -> httpx.Response:
        return await self.http.request(method, self.servers.url("media") + path, **options)

    async def interactions(self, method: str, path: str, **options: Any) -> httpx.Response:
        return await self.http.request(method, self.servers.url("interactions") + path, **options)

    async def ticketing(self, method: str, path: str, **options: Any) -> httpx.Response:
        return await self.http.request(method, self.servers.url("ticketing") + path, **options)

    async def sell(self, organizer: Person, event_id: str, **terms: Any) -> str:
        """Create a ticket type (by default 100 tickets at 15 USD) and return its ID."""
        body = {"type": "STANDARD", "price": 15, "quantity": 100, **terms}
        path = f"/events/{event_id}/ticket-types"
        response = await self.ticketing("POST", path, json=body, headers=organizer.auth)
        assert response.status_code == 201, response.text
        return str(response.json()["id"])

    async def checkout(
        self, buyer: Person, type_id: str, *, count: int = 1, key: str = "", **fields: Any
    ) -> httpx.Response:
        """Start a checkout for `count` tickets. `key` is the idempotency key."""
        item = {"ticketTypeId": type_id, "attendeeName": buyer.username}
        base_url = f"http://{self.servers.setup.paths.host}"
        urls = {"successUrl": f"{base_url}/event", "cancelUrl": f"{base_url}/event/purchase"}
        headers = {**buyer.auth, **({"Idempotency-Key": key} if key else {})}
        body = {"userId": buyer.id, "items": [item] * count, **urls, **fields}
        return await self.ticketing("POST", "/checkout-sessions", json=body, headers=headers)

    async def submit_payment(self, page: str, choice: str) -> httpx.Response:
        """Submit the simulated payment page with a button's value, such as "pay"."""
        return await self.payment_page("POST", page, data={"do": choice})

    async def payment_page(self, method: str, url: str, **options: Any) -> httpx.Response:
        """Send a request to the payment page that a checkout redirected to."""
        return await self.gateway(method, urlsplit(url).path, host="payments", **options)

    async def publish(self, key: str, *messages: Message, version: int = 1) -> None:
        """Publish messages as another service would, each with a new message ID."""
        broker = self._open_broker()
        for message in messages:
            message_id = uuid.uuid4().hex
            now = instant_text(utc_now())
            body = encode(message, occurred_at=now, id=message_id, key=key, version=version)
            await broker.publish(message.routing_key, body, message_id=message_id, key=key)
        await broker.close()

    def _open_broker(self) -> Broker:
        return Broker(self.servers.environment("events")["AMQP_URL"], service="test")

    async def order(self, buyer: Person, order_id: str, status: str) -> dict[str, Any]:
        """Wait until an order has the given status, and return the order."""

        async def order_with_status() -> dict[str, Any]:
            response = await self.ticketing("GET", f"/orders/{order_id}", headers=buyer.auth)
            order: dict[str, Any] = response.json()
            return order if order["status"]["value"] == status else {}

        order: dict[str, Any] = await eventually(order_with_status)
        return order

    async def buy(self, buyer: Person, type_id: str, count: int = 1) -> dict[str, Any]:
        """Buy tickets through the simulated payment page, and return the completed order."""
        checkout = await self.checkout(buyer, type_id, count=count)
        assert checkout.status_code == 201, checkout.text
        paid = await self.submit_payment(checkout.json()["redirectUrl"], "pay")
        assert paid.status_code == 303, paid.text
        return await self.order(buyer, checkout.json()["orderId"], "COMPLETED")

    async def buy_and_dispute(self, buyer: Person, type_id: str, organizer: Person) -> Any:
        """Buy a ticket, open a chargeback, and return the organizer's view of the dispute."""
        checkout = (await self.checkout(buyer, type_id)).json()
        await self.submit_payment(checkout["redirectUrl"], "pay")
        await self.receipts(buyer, checkout["orderId"])
        await self.submit_payment(checkout["redirectUrl"], "dispute")

        async def disputed_order() -> Any:
            path = f"/orders/{checkout['orderId']}/disputes"
            order = (await self.ticketing("GET", path, headers=organizer.auth)).json()
            return order if order["disputes"] else None

        return await eventually(disputed_order)

    async def receipts(self, buyer: Person, order_id: str, count: int = 1) -> list[dict[str, str]]:
        """Wait until an order has `count` receipts and credit notes, and return them."""

        async def issued_receipts() -> Any:
            response = await self.ticketing("GET", f"/orders/{order_id}", headers=buyer.auth)
            receipts = response.json()["receipts"]
            return receipts if len(receipts) >= count else None

        receipts: list[dict[str, str]] = await eventually(issued_receipts)
        return receipts

    async def set_seller(self, organizer: Person, **details: str) -> httpx.Response:
        """Send an organization's seller details. Missing fields get valid values."""
        body = {**seller_details(organizer), **details}
        path = f"/organizations/{organizer.id}/seller"
        return await self.ticketing("PUT", path, json=body, headers=organizer.auth)

    async def set_refund_policy(self, organizer: Person, event_id: str, percent: int) -> None:
        """Let new buyers return their tickets for a percentage, until the event starts."""
        body = {"tiers": [{"hoursBefore": 0, "percent": percent}]}
        path = f"/events/{event_id}/refund-policy"
        response = await self.ticketing("PUT", path, json=body, headers=organizer.auth)
        assert response.status_code == 204, response.text

    async def wait_for_cancellation(self, event_id: str, organizer: Person) -> None:
        """Wait until the ticketing service reports the event as cancelled."""

        async def is_cancelled() -> bool:
            response = await self.ticketing("GET", f"/events/{event_id}", headers=organizer.auth)
            return bool(response.json()["status"] == "CANCELLED")

        await eventually(is_cancelled)

    async def chat(self, method: str, path: str, **options: Any) -> httpx.Response:
        return await self.http.request(method, self.servers.url("chat") + path, **options)

    async def notifications(self, method: str, path: str, **options: Any) -> httpx.Response:
        return await self.http.request(method, self.servers.url("notifications") + path, **options)

    async def service(self) -> dict[str, str]:
        """Return an Authorization header with the events service's access token."""
        environment = self.servers.environment("events")
        realm = f"{environment['KEYCLOAK_URL']}/realms/{environment['KEYCLOAK_REALM']}"
        login = ConfidentialClient(environment["CLIENT_ID"], environment["CLIENT_SECRET"])
        return {"Authorization": f"Bearer {await ServiceTokens(realm, login, self.http).get()}"}

    async def wait_for_users(self, *users: "Person") -> None:
        """Wait until the users have been replicated to the interactions service."""

        async def is_replicated() -> bool:
            paths = [f"/users/{user.id}" for user in users]
            return all([(await self.interactions("GET", path)).is_success for path in paths])

        await eventually(is_replicated)

    async def allow_chat(self, sender: "Person", recipient: "Person") -> None:
        """Wait until chat lets the sender write to the recipient.

        A recipient who is a member is first made to follow the sender.
        """
        if recipient.role == "member":
            await self.follow(recipient, sender)
        path = f"/users/{sender.id}/conversations/search"
        query = {"recipientId": recipient.id}

        async def is_replicated() -> bool:
            response = await self.chat("GET", path, params=query, headers=sender.auth)
            return bool(response.json()["items"])

        await eventually(is_replicated)

    async def start_conversation(self, sender: "Person", recipient: "Person") -> str:
        """Send a first chat message, and return the ID of the new conversation."""
        await self.allow_chat(sender, recipient)
        body = {"recipientId": recipient.id, "content": "Ciao"}
        path = f"/users/{sender.id}/conversations"
        response = await self.chat("POST", path, json=body, headers=sender.auth)
        return str(response.raise_for_status().json()["conversationId"])

    async def gateway(
        self, method: str, path: str, *, host: str = "", **options: Any
    ) -> httpx.Response:
        paths = self.servers.setup.paths
        headers = {"Host": f"{host}.{paths.host}" if host else paths.host}
        headers |= options.pop("headers", {})
        url = f"http://127.0.0.1:{paths.ports['gateway']}{path}"
        return await self.http.request(method, url, headers=headers, **options)

    async def mails(self, to: str) -> list[dict[str, str]]:
        """Return the emails that the mail catcher received for a recipient, newest first."""
        url = f"{self.servers.url('portal')}/mail/api"
        emails: list[dict[str, str]] = (await self.http.get(url, params={"to": to})).json()
        return emails

    async def register(self, role: str = "member", username: str | None = None) -> Person:
        name = username or f"u-{uuid.uuid4().hex[:10]}"
        email = f"{uuid.uuid4().hex[:10]}@example.com"
        body = {"username": name, "email": email, "password": PASSWORD, "role": role}
        response = await self.users("POST", "/register", json=body, headers=random_ip_header())
        assert response.status_code == 201, response.text
        user = response.json()
        return Person(user["id"], name, email, role, user["accessToken"], user["refreshToken"])

    async def stepped_up(self, person: Person) -> dict[str, str]:
        """Return a user's Authorization header together with a new step-up token."""
        headers = person.auth | random_ip_header()
        response = await self.users(
            "POST", "/step-up", json={"password": PASSWORD}, headers=headers
        )
        assert response.status_code == 200, response.text
        return person.auth | {STEP_UP_HEADER: response.json()["stepUpToken"]}

    async def delete_account(self, person: Person) -> httpx.Response:
        """Delete an account immediately. Without step-up, the deletion would wait for a week."""
        headers = await self.stepped_up(person)
        return (await self.users("DELETE", f"/{person.id}", headers=headers)).raise_for_status()

    async def create_event(
        self, organizer: Person, *, poster: bytes | None = None, **fields: Any
    ) -> str:
        response = await self.post_event(organizer, poster=poster, **fields)
        assert response.status_code == 201, response.text
        return str(response.json()["eventId"])

    async def accept_invitation(self, invitee: Person, event_id: str) -> None:
        response = await self.events("PUT", f"/{event_id}/collaboration", headers=invitee.auth)
        assert response.status_code == 204, response.text

    async def set_buyer_limit(self, organizer: Person, event_id: str, limit: int) -> None:
        path = f"/events/{event_id}/buyer-limit"
        response = await self.ticketing(
            "PUT", path, json={"buyerLimit": limit}, headers=organizer.auth
        )
        assert response.status_code == 204, response.text

    async def follow(self, follower: Person, followed: Person) -> None:
        await self.wait_for_users(follower, followed)
        path = f"/users/{follower.id}/following"
        response = await self.interactions(
            "POST", path, json={"followedId": followed.id}, headers=follower.auth
        )
        assert response.status_code in {201, 409}, response.text

    async def set_block(self, blocker: Person, blocked: Person, *, active: bool = True) -> None:
        path = f"/users/{blocker.id}/blocks/{blocked.id}"
        response = await self.interactions(
            "PUT" if active else "DELETE", path, headers=blocker.auth
        )
        assert response.status_code == 200, response.text

    async def post_event(
        self, organizer: Person, *, poster: bytes | None = None, key: str = "", **fields: Any
    ) -> httpx.Response:
        event = {
            "creatorId": organizer.id,
            "status": "PUBLISHED",
            "title": "Mezzanotte in Piazza",
            "date": local_date(days=10),
            "location": {"name": "Teatro Brina", "city": "Cesena", "lat": 44.14, "lon": 12.24},
            "tags": ["Party", "Club"],
            **fields,
        }
        event = {name: value for name, value in event.items() if value is not None}
        files: dict[str, Any] = {"event": (None, json.dumps(event))}
        if event.get("status") == "PUBLISHED" or poster is not None:
            files["poster"] = ("poster.jpg", poster or picture(), "image/jpeg")
        headers = organizer.auth | ({"Idempotency-Key": key} if key else {})
        return await self.events("POST", "/", files=files, headers=headers)


def seller_details(organizer: Person) -> dict[str, str]:
    """Return a valid request body for an organization's seller details."""
    return {
        "legalName": "Notte Srl",
        "address": "Via Roma 1, 47521 Cesena",
        "country": "IT",
        "email": organizer.email,
    }


def picture(kind: str = "JPEG", size: tuple[int, int] = (60, 80)) -> bytes:
    """Return a small single-colour image, encoded in the given format."""
    content = io.BytesIO()
    Image.new("RGB", size, (120, 40, 160)).save(content, kind)
    return content.getvalue()


def same_picture(stored: bytes, uploaded: bytes) -> bool:
    """Return whether two image files look the same. The media service re-encodes uploads."""
    actual = Image.open(io.BytesIO(stored))
    expected = Image.open(io.BytesIO(uploaded))
    if (actual.format, actual.size) != (expected.format, expected.size):
        return False
    difference = ImageChops.difference(actual.convert("RGB"), expected.convert("RGB"))
    return max(ImageStat.Stat(difference).mean) < 2


def local_date(**ahead: float) -> str:
    """Return the current UTC time plus an offset, in ISO 8601 format without a time zone."""
    moment = datetime.now(UTC) + timedelta(**ahead)
    return moment.replace(tzinfo=None, microsecond=0).isoformat()


async def eventually(
    check: Callable[[], Awaitable[Any]], *, seconds: float = 20.0, every: float = 0.1
) -> Any:
    """Poll `check` and return its first truthy result.

    Fails after `seconds`. The timeout is extended on a slow machine.
    """
    deadline = Deadline(seconds)
    while True:
        result = await check()
        if result:
            return result
        assert not deadline.is_over(), f"not true within {seconds} s: {check}"
        await asyncio.sleep(every)
