"""Loads the demo data through the API. Existing data is left unchanged, so reruns are safe."""

import asyncio
import json
import sys
import time
from collections.abc import Collection
from datetime import UTC, datetime
from typing import Any
from zoneinfo import ZoneInfo

import httpx
import msgspec

from services.kit.runtime.time_zones import zone_at
from services.seed import demo_accounts, posters, sales
from services.seed.conversations import CONVERSATIONS, Conversation
from services.seed.demo_accounts import ALL_ACCOUNTS, PASSWORD, DemoAccount
from services.seed.events import COMPLETE_SECONDS, STARTED_STATUSES, DemoEvent, demo_events
from services.seed.reviews import REVIEWS, Review

CALL_SECONDS = 30.0
MAX_ATTEMPTS = 4
MAX_CONCURRENT_REQUESTS = 4
PAGE_SIZE = 20
MAX_PAGES = 50
# Maximum wait for a change to reach another service. The longest wait is for an event to start.
SYNC_SECONDS = COMPLETE_SECONDS + 30.0
# How many organizations a member follows, and how many events of each they like.
FOLLOWED = 3
LIKED = 2
SERVICES = ("users", "events", "media", "interactions", "chat", "ticketing", "notifications")


class SeedError(Exception):
    """The API is unreachable or returned an unexpected response."""


class Session(msgspec.Struct, frozen=True):
    """A signed-in user's ID and Authorization header."""

    id: str
    headers: dict[str, str]


def accounts() -> list[dict[str, str]]:
    """Return the names, credentials and roles of the demo accounts."""
    return [
        {
            "name": account.name,
            "username": account.username,
            "email": account.email,
            "password": PASSWORD,
            "role": account.role,
        }
        for account in ALL_ACCOUNTS
    ]


class Seed:
    """One seeding run against a gateway.

    Args:
        gateway: base URL of the gateway.
        client: HTTP client.
    """

    def __init__(self, gateway: str, client: httpx.AsyncClient) -> None:
        self._gateway = gateway.rstrip("/")
        self._base = f"{self._gateway}/api"
        self._client = client
        self._semaphore = asyncio.Semaphore(MAX_CONCURRENT_REQUESTS)
        self._event_ids: dict[int, str] = {}
        self.created = {"accounts": 0, "events": 0, "tickets": 0}

    async def run(self) -> None:
        """Create the demo data that does not exist yet.

        Raises:
            SeedError: the API is unreachable or rejects a request.
        """
        session_list = await asyncio.gather(
            *(self._seed_account(account) for account in ALL_ACCOUNTS)
        )
        sessions = {
            account.username: session
            for account, session in zip(ALL_ACCOUNTS, session_list, strict=True)
        }
        _print_progress(f"{len(sessions)} accounts, {self.created['accounts']} of them new")
        events = demo_events(datetime.now(UTC).replace(tzinfo=None))
        existing = await asyncio.gather(
            *(
                self._events_by_title(sessions[account.username])
                for account in demo_accounts.ORGANIZATIONS
            )
        )
        stored = {
            account.username: by_title
            for account, by_title in zip(demo_accounts.ORGANIZATIONS, existing, strict=True)
        }
        for statuses in (STARTED_STATUSES, {"published"}, {"cancelled"}, {"draft"}):
            await asyncio.gather(
                *(
                    self._seed_event(
                        event, number, sessions, stored[event.organizer].get(event.title)
                    )
                    for number, event in enumerate(events)
                    if event.final_status in statuses
                )
            )
        _print_progress(f"{len(events)} events, {self.created['events']} of them new")
        _print_progress(f"{self.created['tickets']} tickets sold")
        await self._interact(sessions, events)

    async def _interact(self, sessions: dict[str, Session], events: list[DemoEvent]) -> None:
        """Create the members' follows, likes, chat messages and reviews."""
        organizations = [sessions[account.username] for account in demo_accounts.ORGANIZATIONS]
        liked = await asyncio.gather(
            *(
                self._follow_and_like(sessions[account.username], organizations, start)
                for start, account in enumerate(demo_accounts.MEMBERS)
            )
        )
        _print_progress(f"{sum(liked)} likes of events by followed organizations")
        await asyncio.gather(
            *(self._seed_conversation(conversation, sessions) for conversation in CONVERSATIONS)
        )
        message_count = sum(len(conversation.lines) for conversation in CONVERSATIONS)
        _print_progress(f"{message_count} messages in {len(CONVERSATIONS)} conversations")
        reviewed = [
            await self._review(
                review, self._event_ids[number], sessions[name], sessions[events[number].organizer]
            )
            for (number, name), review in REVIEWS.items()
        ]
        _print_progress(f"{sum(reviewed)} reviews")

    async def _seed_account(self, account: DemoAccount) -> Session:
        login = {"username": account.username, "password": PASSWORD}
        response = await self._call("POST", "users/login", json=login, expected={200, 401})
        new = response.status_code == httpx.codes.UNAUTHORIZED
        if new:
            body = {**login, "email": account.email, "role": account.role}
            response = await self._call("POST", "users/register", json=body, expected={201, 400})
            if response.status_code == httpx.codes.BAD_REQUEST:
                # An earlier attempt created the account, but its response was lost.
                response = await self._call("POST", "users/login", json=login, expected={200})
        fields = response.json()
        session = Session(fields["id"], {"Authorization": f"Bearer {fields['accessToken']}"})
        # Check existing accounts too, because an earlier run may have been interrupted here.
        if "/default." in fields["profile"]["avatar"] and not fields["profile"].get("bio"):
            await self._seed_profile(account, session)
        self.created["accounts"] += new
        return session

    async def _seed_profile(self, account: DemoAccount, session: Session) -> None:
        birth = f"{account.birth_year}-06-15T00:00:00.000Z" if account.birth_year else None
        body = {
            "accountDTO": {
                "darkMode": True,
                "language": account.language,
                "birthDate": birth,
                "interests": list(account.interests),
            },
            "profileDTO": {
                "name": account.name,
                "bio": account.bio,
                "contacts": [account.link] if account.link else [],
            },
        }
        path = f"users/{session.id}"
        await self._call("PUT", path, json=body, headers=session.headers, expected={204})
        picture = await asyncio.to_thread(posters.avatar, account.name)
        files = {"avatar": ("image.jpg", picture, "image/jpeg")}
        await self._call(
            "POST", f"{path}/avatar", files=files, headers=session.headers, expected={200}
        )

    async def _events_by_title(self, session: Session) -> dict[str, Any]:
        events: dict[str, Any] = {}
        for page in range(MAX_PAGES):
            query = {"organizationId": session.id, "limit": PAGE_SIZE, "offset": page * PAGE_SIZE}
            response = await self._call(
                "GET", "events/search", params=query, headers=session.headers, expected={200}
            )
            body = response.json()
            events |= {event.get("title", ""): event for event in body["items"]}
            if not body["hasMore"]:
                break
        return events

    async def _seed_event(
        self, event: DemoEvent, number: int, sessions: dict[str, Session], stored: Any
    ) -> None:
        """Create an event, or finish a `stored` event that an interrupted run left incomplete."""
        event_id = stored["eventId"] if stored else await self._create(event, sessions)
        self._event_ids[number] = event_id
        if event.final_status == "draft" or (stored and stored["status"] != "PUBLISHED"):
            return
        # Accept collaboration invitations. A 404 means that a demo user has declined.
        for name in event.collaborators:
            path = f"events/{event_id}/collaboration"
            await self._call("PUT", path, headers=sessions[name].headers, expected={204, 404})
        path = f"events/{event_id}"
        headers = sessions[event.organizer].headers
        types = stored and await self._call(
            "GET", f"ticketing/{path}/ticket-types", headers=headers, expected={200}
        )
        if not (types and types.json()):
            await self._sell(event_id, event, number, sessions)
        if event.final_status == "cancelled":
            await self._call("DELETE", path, headers=headers, expected={200})

    async def _create(self, event: DemoEvent, sessions: dict[str, Session]) -> str:
        organizer = sessions[event.organizer]
        collaborator_ids = [sessions[username].id for username in event.collaborators]
        zone = ZoneInfo(zone_at(event.place.lat, event.place.lon) or "UTC")
        when = event.date.replace(tzinfo=UTC).astimezone(zone).strftime("%d.%m. %H:%M")
        files = {
            "event": (None, json.dumps(_event_payload(event, organizer.id, collaborator_ids))),
            "poster": (
                "image.jpg",
                await asyncio.to_thread(posters.poster, event.title, event.place.name, when),
                "image/jpeg",
            ),
        }
        response = await self._post_event(files, organizer)
        self.created["events"] += 1
        return str(response.json()["eventId"])

    async def _sell(
        self, event_id: str, event: DemoEvent, number: int, sessions: dict[str, Session]
    ) -> None:
        """Create an event's ticket types and buy tickets for some members."""
        organizer = sessions[event.organizer]
        type_ids = []
        for ticket_type in sales.ticket_types(event, number):
            response = await self._call(
                "POST",
                f"ticketing/events/{event_id}/ticket-types",
                json=ticket_type._asdict(),
                headers=organizer.headers,
                expected={201},
            )
            type_ids.append(response.json()["id"])
        for index, name in enumerate(sales.buyers(number)):
            await self._buy(type_ids[index % len(type_ids)], name, sessions[name])

    async def _buy(self, type_id: str, name: str, member: Session) -> None:
        """Buy a ticket for a member and pay on the payment simulator's checkout page."""
        body = {
            "userId": member.id,
            "items": [{"ticketTypeId": type_id, "attendeeName": name}],
            "successUrl": f"{self._gateway}/",
            "cancelUrl": f"{self._gateway}/",
        }
        headers = member.headers | {"Idempotency-Key": f"demo {type_id}"}
        checkout = await self._call(
            "POST", "ticketing/checkout-sessions", json=body, headers=headers, expected={201}
        )
        page = httpx.URL(checkout.json()["redirectUrl"])
        if page.host.startswith("payments."):
            host = {"Host": page.netloc.decode()}
            url = f"{self._gateway}{page.path}"
            await self._client.post(url, data={"do": "pay"}, headers=host, timeout=CALL_SECONDS)
        self.created["tickets"] += 1

    async def _follow_and_like(
        self, member: Session, organizations: list[Session], start: int
    ) -> int:
        """Follow some organizations and like their next events. Return the number of likes."""
        liked = 0
        for step in range(FOLLOWED):
            followed = organizations[(start + step * step) % len(organizations)]
            path = f"interactions/users/{member.id}/following"
            body = {"followedId": followed.id}
            await self._post_when_replicated(path, member, json=body)
            query = {"organizationId": followed.id, "limit": LIKED}
            results = await self._call("GET", "events/search", params=query, expected={200})
            for event in results.json()["items"]:
                await self._post_when_replicated(
                    f"interactions/events/{event['eventId']}/likes", member
                )
                liked += 1
        if self.created["accounts"]:  # A later run must not undo a change of these settings.
            privacy = {"hidesLikes": False, "hidesAttendance": False, "showsFutureAttendance": True}
            path = f"interactions/users/{member.id}/privacy"
            await self._call("PUT", path, json=privacy, headers=member.headers, expected={200})
        return liked

    async def _seed_conversation(
        self, conversation: Conversation, sessions: dict[str, Session]
    ) -> None:
        """Send a conversation's messages, with idempotency keys to prevent duplicates."""
        writers = sessions[conversation.member], sessions[conversation.organization]
        path = f"chat/users/{writers[0].id}/conversations"
        body = {"recipientId": writers[1].id}
        for number, line in enumerate(conversation.lines):
            writer = writers[number % 2]
            key = f"demo {conversation.member} {conversation.organization} {number}"
            response = await self._post_when_replicated(
                path,
                Session(writer.id, writer.headers | {"Idempotency-Key": key}),
                retry_on={400},
                json={**body, "content": line},
            )
            message = response.json()
            body = {}
            other = writers[(number + 1) % 2]
            path = f"chat/users/{other.id}/conversations/{message['conversationId']}/messages"
            if number + 1 < len(conversation.lines):  # Mark the message as read before replying.
                query = {"limit": 1, "before": message["number"] + 1}
                await self._call("GET", path, headers=other.headers, params=query, expected={200})

    async def _review(
        self, review: Review, event_id: str, member: Session, organizer: Session
    ) -> bool:
        """Post a review once the event has started. Return False if the member has no ticket."""
        path = f"ticketing/users/{member.id}/tickets?eventId={event_id}"
        tickets = await self._call("GET", path, headers=member.headers, expected={200})
        if not any(
            ticket["status"]["value"] in {"ACTIVE", "USED"} for ticket in tickets.json()["items"]
        ):
            return False
        path = f"interactions/events/{event_id}/reviews"
        body = review._asdict()
        reply = body.pop("answer")
        review_path = f"interactions/users/{member.id}/reviews/{event_id}"
        stored = await self._call("GET", review_path, expected={200, 404})
        if not stored.is_success:
            body["userId"] = member.id
            await self._post_when_replicated(path, member, retry_on={400, 404}, json=body)
        if reply and not stored.json().get("answer"):
            path = f"{path}/{member.id}/answer"
            headers = organizer.headers
            await self._call("PUT", path, json={"text": reply}, headers=headers, expected={200})
        return True

    async def _post_when_replicated(
        self, path: str, member: Session, *, retry_on: Collection[int] = (404,), **options: Any
    ) -> httpx.Response:
        """POST, retrying while the service has not yet learned of the new user or event.

        A 409 counts as success, since an earlier run has already created the resource.
        """
        deadline = time.monotonic() + SYNC_SECONDS
        expected = {201, 409, *retry_on}
        while True:
            response = await self._call(
                "POST", path, headers=member.headers, expected=expected, **options
            )
            if response.status_code not in retry_on:
                return response
            if time.monotonic() > deadline:
                raise SeedError(f"POST {path}: {response.text[:200]}")
            await asyncio.sleep(0.5)

    async def _post_event(self, files: Any, organizer: Session) -> httpx.Response:
        """Create an event, retrying until the events service has replicated its collaborators."""
        deadline = time.monotonic() + SYNC_SECONDS
        while True:
            response = await self._call(
                "POST", "events/", files=files, headers=organizer.headers, expected={201, 400}
            )
            if response.status_code == httpx.codes.CREATED:
                return response
            if "collaboratorIds" not in response.text or time.monotonic() > deadline:
                raise SeedError(f"event creation failed: {response.text[:200]}")
            await asyncio.sleep(0.5)

    async def _call(
        self, method: str, path: str, *, expected: set[int], **options: Any
    ) -> httpx.Response:
        last_error = ""
        for attempt in range(MAX_ATTEMPTS):
            if attempt:
                await asyncio.sleep(0.5 * 2**attempt)
            try:
                async with self._semaphore:
                    response = await self._client.request(
                        method, f"{self._base}/{path}", timeout=CALL_SECONDS, **options
                    )
            except httpx.HTTPError as error:
                last_error = repr(error)
                continue
            if response.status_code in expected:
                return response
            last_error = f"{response.status_code} {response.text[:200]}"
            if response.status_code not in {429, 502, 503, 504}:
                break
        raise SeedError(f"{method} {path}: {last_error}")


def _event_payload(
    event: DemoEvent, organizer: str, collaborator_ids: list[str]
) -> dict[str, object]:
    place = event.place
    return {
        "creatorId": organizer,
        "status": "DRAFT" if event.final_status == "draft" else "PUBLISHED",
        "title": event.title,
        "description": event.description,
        "tags": list(event.tags),
        "date": event.date.isoformat(),
        "endDate": event.end and event.end.isoformat(),
        "collaboratorIds": collaborator_ids,
        "location": {
            "name": place.name,
            "city": place.city,
            "country": place.country,
            "country_code": place.code,
            "lat": place.lat,
            "lon": place.lon,
        },
    }


async def seed(gateway: str, wait: float, host: str = "", source: str | None = None) -> None:
    """Wait for the API to become ready, then load the demo data.

    Args:
        gateway: URL to connect to.
        wait: seconds to wait for readiness.
        host: Host header to send, if it differs from the host in `gateway`.
        source: local IP address to connect from, or ``None`` for any.

    Raises:
        SeedError: the API is not ready in time, or rejects a request.
    """
    transport = httpx.AsyncHTTPTransport(local_address=source)
    headers = {"Host": host} if host else {}
    async with httpx.AsyncClient(headers=headers, transport=transport) as client:
        await _wait_until_ready(client, gateway, wait)
        await Seed(gateway, client).run()


async def _wait_until_ready(client: httpx.AsyncClient, gateway: str, wait: float) -> None:
    deadline = time.monotonic() + wait
    while True:
        try:
            # Use HEAD, so that failures during startup do not count against the gateway's SLO.
            responses = [
                await client.head(f"{gateway.rstrip('/')}/api/{name}/health/ready", timeout=5)
                for name in SERVICES
            ]
        except httpx.HTTPError as error:
            last_error = repr(error)
        else:
            if all(response.is_success for response in responses):
                return
            last_error = ", ".join(str(response.status_code) for response in responses)
        if time.monotonic() > deadline:
            raise SeedError(f"{gateway} is not ready within {wait:g} s: {last_error}")
        await asyncio.sleep(0.5)


def _print_progress(message: str) -> None:
    sys.stdout.write(f"  {message}\n")
    sys.stdout.flush()
