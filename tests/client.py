"""A client as an independent party would write it: plain HTTP, the contract's words."""

import asyncio
import io
import json
import uuid
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from http.cookiejar import CookieJar, DefaultCookiePolicy
from typing import Any, Self
from urllib.parse import urlsplit

import httpx
from PIL import Image

from machine_speed import Deadline
from servers import Servers
from services.contracts.messages import Message, encode
from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.messaging.broker import Broker
from services.kit.runtime.clock import instant_text, utc_now

PASSWORD = "correct-horse-7!"


@dataclass
class Person:
    """Somebody signed in."""

    id: str
    username: str
    email: str
    role: str
    access: str
    refresh: str

    @property
    def auth(self) -> dict[str, str]:
        return {"Authorization": f"Bearer {self.access}"}


def from_elsewhere() -> dict[str, str]:
    """Return the header of a visitor whom no limit per address has seen before."""
    third, fourth = uuid.uuid4().bytes[:2]
    return {"X-Forwarded-For": f"198.18.{third}.{fourth}"}


class Client:
    """Talks to the services directly and to the gateway by host."""

    def __init__(self, servers: Servers) -> None:
        self.servers = servers
        # Cookies are not kept: one that an earlier test was given would change a later answer.
        no_cookies = CookieJar(DefaultCookiePolicy(allowed_domains=[]))
        self.http = httpx.AsyncClient(timeout=30, cookies=no_cookies)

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
        """Return the id of a new ticket type, of 100 tickets for 15 USD each."""
        body = {"type": "STANDARD", "price": 15, "quantity": 100, **terms}
        path = f"/events/{event_id}/ticket-types"
        answer = await self.ticketing("POST", path, json=body, headers=organizer.auth)
        assert answer.status_code == 201, answer.text
        return str(answer.json()["id"])

    async def checkout(
        self, buyer: Person, type_id: str, *, count: int = 1, key: str = "", **fields: Any
    ) -> httpx.Response:
        """Begin a purchase."""
        item = {"ticketTypeId": type_id, "attendeeName": buyer.username}
        back = f"http://{self.servers.setup.site.host}"
        urls = {"successUrl": f"{back}/event", "cancelUrl": f"{back}/event/purchase"}
        headers = {**buyer.auth, **({"Idempotency-Key": key} if key else {})}
        body = {"userId": buyer.id, "items": [item] * count, **urls, **fields}
        return await self.ticketing("POST", "/checkout-sessions", json=body, headers=headers)

    async def choose(self, page: str, choice: str) -> httpx.Response:
        """Do something on a payment page, as its buttons do."""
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
        """Return an order once it has a status."""

        async def there() -> dict[str, Any]:
            answer = await self.ticketing("GET", f"/orders/{order_id}", headers=buyer.auth)
            found: dict[str, Any] = answer.json()
            return found if found["status"]["value"] == status else {}

        found: dict[str, Any] = await eventually(there)
        return found

    async def buy(self, buyer: Person, type_id: str, count: int = 1) -> dict[str, Any]:
        """Return an order that was paid on the simulated page."""
        begun = await self.checkout(buyer, type_id, count=count)
        assert begun.status_code == 201, begun.text
        paid = await self.choose(begun.json()["redirectUrl"], "pay")
        assert paid.status_code == 303, paid.text
        return await self.order(buyer, begun.json()["orderId"], "COMPLETED")

    async def sale_ended(self, event_id: str, organizer: Person) -> None:
        """Wait until ticketing knows that an event is cancelled."""

        async def told() -> bool:
            answer = await self.ticketing("GET", f"/events/{event_id}", headers=organizer.auth)
            return bool(answer.json()["status"] == "CANCELLED")

        await eventually(told)

    async def chat(self, method: str, path: str, **options: Any) -> httpx.Response:
        return await self.http.request(method, self.servers.url("chat") + path, **options)

    async def notifications(self, method: str, path: str, **options: Any) -> httpx.Response:
        return await self.http.request(method, self.servers.url("notifications") + path, **options)

    async def service(self) -> dict[str, str]:
        """Return the headers of a service."""
        told = self.servers.environment("events")
        realm = f"{told['KEYCLOAK_URL']}/realms/{told['KEYCLOAK_REALM']}"
        login = ConfidentialClient(told["CLIENT_ID"], told["CLIENT_SECRET"])
        return {"Authorization": f"Bearer {await ServiceTokens(realm, login, self.http).get()}"}

    async def known(self, *people: "Person") -> None:
        """Wait until interactions know these people."""

        async def told() -> bool:
            paths = [f"/users/{one.id}" for one in people]
            return all([(await self.interactions("GET", path)).is_success for path in paths])

        await eventually(told)

    async def reachable(self, one: "Person", other: "Person") -> None:
        """Wait until chat knows two people, so that one may write to the other."""
        if other.role == "member":
            await self.follow(other, one)
        path = f"/users/{one.id}/conversations/search"
        query = {"recipientId": other.id}

        async def told() -> bool:
            answer = await self.chat("GET", path, params=query, headers=one.auth)
            return bool(answer.json()["items"])

        await eventually(told)

    async def converse(self, one: "Person", other: "Person") -> str:
        """Have somebody write to another for the first time, and return their conversation's id."""
        await self.reachable(one, other)
        body = {"recipientId": other.id, "content": "Ciao"}
        path = f"/users/{one.id}/conversations"
        answer = await self.chat("POST", path, json=body, headers=one.auth)
        return str(answer.raise_for_status().json()["conversationId"])

    async def gateway(
        self, method: str, path: str, *, host: str = "", **options: Any
    ) -> httpx.Response:
        site = self.servers.setup.site
        headers = {"Host": f"{host}.{site.host}" if host else site.host}
        headers |= options.pop("headers", {})
        url = f"http://127.0.0.1:{site.ports['gateway']}{path}"
        return await self.http.request(method, url, headers=headers, **options)

    async def mails(self, to: str) -> list[dict[str, str]]:
        """Return the caught mails to an address, newest first."""
        url = f"{self.servers.url('portal')}/mail/api"
        found: list[dict[str, str]] = (await self.http.get(url, params={"to": to})).json()
        return found

    async def register(self, role: str = "member", username: str | None = None) -> Person:
        name = username or f"u-{uuid.uuid4().hex[:10]}"
        email = f"{uuid.uuid4().hex[:10]}@example.com"
        body = {"username": name, "email": email, "password": PASSWORD, "role": role}
        answer = await self.users("POST", "/register", json=body, headers=from_elsewhere())
        assert answer.status_code == 201, answer.text
        found = answer.json()
        return Person(found["id"], name, email, role, found["accessToken"], found["refreshToken"])

    async def create_event(
        self, organizer: Person, *, poster: bytes | None = None, **fields: Any
    ) -> str:
        answer = await self.post_event(organizer, poster=poster, **fields)
        assert answer.status_code == 201, answer.text
        return str(answer.json()["eventId"])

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
        await self.known(follower, followed)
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
            "location": {"name": "Teatro Verdi", "city": "Cesena", "lat": 44.14, "lon": 12.24},
            "tags": ["Party", "Club"],
            **fields,
        }
        event = {name: value for name, value in event.items() if value is not None}
        files: dict[str, Any] = {"event": (None, json.dumps(event))}
        if event.get("status") == "PUBLISHED" or poster is not None:
            files["poster"] = ("poster.jpg", poster or picture(), "image/jpeg")
        headers = organizer.auth | ({"Idempotency-Key": key} if key else {})
        return await self.events("POST", "/", files=files, headers=headers)


def picture(kind: str = "JPEG", size: tuple[int, int] = (60, 80)) -> bytes:
    """Return the bytes of a small picture."""
    content = io.BytesIO()
    Image.new("RGB", size, (120, 40, 160)).save(content, kind)
    return content.getvalue()


def local_date(**ahead: float) -> str:
    """Return a date-time without zone, so far from now."""
    moment = datetime.now(UTC) + timedelta(**ahead)
    return moment.replace(tzinfo=None, microsecond=0).isoformat()


async def eventually(
    check: Callable[[], Awaitable[Any]], *, seconds: float = 20.0, every: float = 0.1
) -> Any:
    """Return the first true answer of a check; fail after a deadline, later on a slow machine."""
    deadline = Deadline(seconds)
    while True:
        found = await check()
        if found:
            return found
        assert not deadline.is_over(), f"not true within {seconds} s: {check}"
        await asyncio.sleep(every)
