"""Brings the demo in: accounts, profiles, nights; what is there already is left alone."""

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
from services.seed import people, posters, sales
from services.seed.events import BEGUN, COMPLETE_SECONDS, DemoEvent, demo_events
from services.seed.people import EVERYBODY, PASSWORD, Person
from services.seed.reviews import REVIEWS, Review
from services.seed.talks import TALKS, Talk

CALL_SECONDS = 30.0
TRIES = 4
AT_ONCE = 4
PAGE = 20
PAGES = 50
# For a service to hear of something: of a night's beginning, at the latest.
SYNC_SECONDS = COMPLETE_SECONDS + 30.0
# How many organizations a member follows, and how many events of each they like.
FOLLOWED = 3
LIKED = 2
SERVICES = ("users", "events", "media", "interactions", "chat", "ticketing", "notifications")


class SeedError(Exception):
    """The API does not answer, or not as it should."""


class Session(msgspec.Struct, frozen=True):
    """Somebody signed in."""

    id: str
    headers: dict[str, str]


def accounts() -> list[dict[str, str]]:
    """Return the demo accounts for people to read."""
    return [
        {
            "name": one.name,
            "username": one.username,
            "email": one.email,
            "password": PASSWORD,
            "role": one.role,
        }
        for one in EVERYBODY
    ]


class Seed:
    """One run against a gateway.

    Args:
        gateway: address of the main host.
        client: HTTP client.
    """

    def __init__(self, gateway: str, client: httpx.AsyncClient) -> None:
        self._gateway = gateway.rstrip("/")
        self._base = f"{self._gateway}/api"
        self._client = client
        self._gate = asyncio.Semaphore(AT_ONCE)
        self._event_ids: dict[int, str] = {}
        self.made = {"accounts": 0, "events": 0, "tickets": 0}

    async def run(self) -> None:
        """Bring in what is missing.

        Raises:
            SeedError: the API refuses or does not answer.
        """
        found = await asyncio.gather(*(self._account(one) for one in EVERYBODY))
        sessions = {one.username: session for one, session in zip(EVERYBODY, found, strict=True)}
        _say(f"{len(sessions)} accounts, {self.made['accounts']} of them new")
        wanted = demo_events(datetime.now(UTC).replace(tzinfo=None))
        known = await asyncio.gather(
            *(self._events_by_title(sessions[one.username]) for one in people.ORGANIZATIONS)
        )
        stored = {one.username: own for one, own in zip(people.ORGANIZATIONS, known, strict=True)}
        for statuses in (BEGUN, {"published"}, {"cancelled"}, {"draft"}):
            await asyncio.gather(
                *(
                    self._night(one, number, sessions, stored[one.organizer].get(one.title))
                    for number, one in enumerate(wanted)
                    if one.final_status in statuses
                )
            )
        _say(f"{len(wanted)} events, {self.made['events']} of them new")
        _say(f"{self.made['tickets']} tickets sold")
        await self._interact(sessions, wanted)

    async def _interact(self, sessions: dict[str, Session], nights: list[DemoEvent]) -> None:
        """Have the members follow, like, write and review."""
        organizations = [sessions[one.username] for one in people.ORGANIZATIONS]
        liked = await asyncio.gather(
            *(
                self._taste(sessions[one.username], organizations, start)
                for start, one in enumerate(people.MEMBERS)
            )
        )
        _say(f"{sum(liked)} likes, and whom the members follow")
        await asyncio.gather(*(self._talk(one, sessions) for one in TALKS))
        _say(f"{sum(len(one.lines) for one in TALKS)} messages in {len(TALKS)} conversations")
        reviewed = [
            await self._review(
                review, self._event_ids[number], sessions[name], sessions[nights[number].organizer]
            )
            for (number, name), review in REVIEWS.items()
        ]
        _say(f"{sum(reviewed)} reviews")

    async def _account(self, person: Person) -> Session:
        login = {"username": person.username, "password": PASSWORD}
        answer = await self._call("POST", "users/login", json=login, expected={200, 401})
        new = answer.status_code == httpx.codes.UNAUTHORIZED
        if new:
            body = {**login, "email": person.email, "role": person.role}
            answer = await self._call("POST", "users/register", json=body, expected={201, 400})
            if answer.status_code == httpx.codes.BAD_REQUEST:
                # An earlier try made it, though its response did not arrive.
                answer = await self._call("POST", "users/login", json=login, expected={200})
        fields = answer.json()
        session = Session(fields["id"], {"Authorization": f"Bearer {fields['accessToken']}"})
        # Not only where it is new: an earlier run may have been cut off here.
        if "/default." in fields["profile"]["avatar"] and not fields["profile"].get("bio"):
            await self._profile(person, session)
        self.made["accounts"] += new
        return session

    async def _profile(self, person: Person, session: Session) -> None:
        birth = f"{person.birth_year}-06-15T00:00:00.000Z" if person.birth_year else None
        body = {
            "accountDTO": {
                "darkMode": True,
                "language": person.language,
                "birthDate": birth,
                "interests": list(person.interests),
            },
            "profileDTO": {
                "name": person.name,
                "bio": person.bio,
                "contacts": [person.link] if person.link else [],
            },
        }
        path = f"users/{session.id}"
        await self._call("PUT", path, json=body, headers=session.headers, expected={204})
        picture = await asyncio.to_thread(posters.avatar, person.name)
        files = {"avatar": ("image.jpg", picture, "image/jpeg")}
        await self._call(
            "POST", f"{path}/avatar", files=files, headers=session.headers, expected={200}
        )

    async def _events_by_title(self, session: Session) -> dict[str, Any]:
        found: dict[str, Any] = {}
        for page in range(PAGES):
            query = {"organizationId": session.id, "limit": PAGE, "offset": page * PAGE}
            answer = await self._call(
                "GET", "events/search", params=query, headers=session.headers, expected={200}
            )
            body = answer.json()
            found |= {one.get("title", ""): one for one in body["items"]}
            if not body["hasMore"]:
                break
        return found

    async def _night(
        self, night: DemoEvent, number: int, sessions: dict[str, Session], stored: Any
    ) -> None:
        """Make a night, or go on with a `stored` one at which an earlier run was cut off."""
        event_id = stored["eventId"] if stored else await self._create(night, sessions)
        self._event_ids[number] = event_id
        if night.final_status == "draft" or (stored and stored["status"] != "PUBLISHED"):
            return
        # Invitations to drafts stay pending. A user of the demo may have declined this one.
        for name in night.collaborators:
            path = f"events/{event_id}/collaboration"
            await self._call("PUT", path, headers=sessions[name].headers, expected={204, 404})
        path = f"events/{event_id}"
        headers = sessions[night.organizer].headers
        types = stored and await self._call(
            "GET", f"ticketing/{path}/ticket-types", headers=headers, expected={200}
        )
        if not (types and types.json()):
            await self._sell(event_id, night, number, sessions)
        if night.final_status == "cancelled":
            await self._call("DELETE", path, headers=headers, expected={200})

    async def _create(self, night: DemoEvent, sessions: dict[str, Session]) -> str:
        organizer = sessions[night.organizer]
        others = [sessions[one].id for one in night.collaborators]
        zone = ZoneInfo(zone_at(night.place.lat, night.place.lon) or "UTC")
        when = night.date.replace(tzinfo=UTC).astimezone(zone).strftime("%d.%m. %H:%M")
        files = {
            "event": (None, json.dumps(_event(night, organizer.id, others))),
            "poster": (
                "image.jpg",
                await asyncio.to_thread(posters.poster, night.title, night.place.name, when),
                "image/jpeg",
            ),
        }
        answer = await self._until_known(files, organizer)
        self.made["events"] += 1
        return str(answer.json()["eventId"])

    async def _sell(
        self, event_id: str, night: DemoEvent, number: int, sessions: dict[str, Session]
    ) -> None:
        """Sell tickets for a night, and have some members buy one."""
        organizer = sessions[night.organizer]
        type_ids = []
        for sale in sales.sales(night, number):
            made = await self._call(
                "POST",
                f"ticketing/events/{event_id}/ticket-types",
                json=sale._asdict(),
                headers=organizer.headers,
                expected={201},
            )
            type_ids.append(made.json()["id"])
        for place, name in enumerate(sales.buyers(number)):
            await self._buy(type_ids[place % len(type_ids)], name, sessions[name])

    async def _buy(self, type_id: str, name: str, member: Session) -> None:
        """Have a member buy a ticket; the simulated payment page is reached as browsers do."""
        body = {
            "userId": member.id,
            "items": [{"ticketTypeId": type_id, "attendeeName": name}],
            "successUrl": f"{self._gateway}/",
            "cancelUrl": f"{self._gateway}/",
        }
        headers = member.headers | {"Idempotency-Key": f"demo {type_id}"}
        begun = await self._call(
            "POST", "ticketing/checkout-sessions", json=body, headers=headers, expected={201}
        )
        page = httpx.URL(begun.json()["redirectUrl"])
        if page.host.startswith("payments."):
            host = {"Host": page.netloc.decode()}
            url = f"{self._gateway}{page.path}"
            await self._client.post(url, data={"do": "pay"}, headers=host, timeout=CALL_SECONDS)
        self.made["tickets"] += 1

    async def _taste(self, member: Session, organizations: list[Session], start: int) -> int:
        """Have a member follow some organizations and like their next events; return how many."""
        liked = 0
        for step in range(FOLLOWED):
            followed = organizations[(start + step * step) % len(organizations)]
            path = f"interactions/users/{member.id}/following"
            body = {"followedId": followed.id}
            await self._once_known(path, member, json=body)
            query = {"organizationId": followed.id, "limit": LIKED}
            found = await self._call("GET", "events/search", params=query, expected={200})
            for event in found.json()["items"]:
                await self._once_known(f"interactions/events/{event['eventId']}/likes", member)
                liked += 1
        if self.made["accounts"]:  # A later run must not undo a change of these settings.
            privacy = {"hidesLikes": False, "hidesAttendance": False, "showsFutureAttendance": True}
            path = f"interactions/users/{member.id}/privacy"
            await self._call("PUT", path, json=privacy, headers=member.headers, expected={200})
        return liked

    async def _talk(self, talk: Talk, sessions: dict[str, Session]) -> None:
        """Have two write to each other; by its key, each line is stored once."""
        writers = sessions[talk.member], sessions[talk.organization]
        path = f"chat/users/{writers[0].id}/conversations"
        body = {"recipientId": writers[1].id}
        for number, line in enumerate(talk.lines):
            writer = writers[number % 2]
            key = {"Idempotency-Key": f"demo {talk.member} {talk.organization} {number}"}
            answer = await self._once_known(
                path,
                Session(writer.id, writer.headers | key),
                unknown={400},
                json={**body, "content": line},
            )
            message = answer.json()
            body = {}
            other = writers[(number + 1) % 2]
            path = f"chat/users/{other.id}/conversations/{message['conversationId']}/messages"
            if number + 1 < len(talk.lines):  # Whoever answers has read this one.
                query = {"limit": 1, "before": message["number"] + 1}
                await self._call("GET", path, headers=other.headers, params=query, expected={200})

    async def _review(
        self, review: Review, event_id: str, member: Session, organizer: Session
    ) -> bool:
        """Have a night reviewed once it has begun; ``False`` where no ticket was paid for."""
        path = f"ticketing/users/{member.id}/tickets?eventId={event_id}"
        tickets = await self._call("GET", path, headers=member.headers, expected={200})
        if not any(one["status"]["value"] in {"ACTIVE", "USED"} for one in tickets.json()["items"]):
            return False
        path = f"interactions/events/{event_id}/reviews"
        body = review._asdict()
        answer = body.pop("answer")
        own = f"interactions/users/{member.id}/reviews/{event_id}"
        stored = await self._call("GET", own, expected={200, 404})
        if not stored.is_success:
            body["userId"] = member.id
            await self._once_known(path, member, unknown={400, 404}, json=body)
        if answer and not stored.json().get("answer"):
            path = f"{path}/{member.id}/answer"
            headers = organizer.headers
            await self._call("PUT", path, json={"text": answer}, headers=headers, expected={200})
        return True

    async def _once_known(
        self, path: str, member: Session, *, unknown: Collection[int] = (404,), **options: Any
    ) -> httpx.Response:
        """Post once a service knows whom or what it is about; what was done before is fine."""
        deadline = time.monotonic() + SYNC_SECONDS
        expected = {201, 409, *unknown}
        while True:
            answer = await self._call(
                "POST", path, headers=member.headers, expected=expected, **options
            )
            if answer.status_code not in unknown:
                return answer
            if time.monotonic() > deadline:
                raise SeedError(f"POST {path}: {answer.text[:200]}")
            await asyncio.sleep(0.5)

    async def _until_known(self, files: Any, organizer: Session) -> httpx.Response:
        """Create an event once its collaborators, who have just registered, are known there."""
        deadline = time.monotonic() + SYNC_SECONDS
        while True:
            answer = await self._call(
                "POST", "events/", files=files, headers=organizer.headers, expected={201, 400}
            )
            if answer.status_code == httpx.codes.CREATED:
                return answer
            if "collaboratorIds" not in answer.text or time.monotonic() > deadline:
                raise SeedError(f"an event was refused: {answer.text[:200]}")
            await asyncio.sleep(0.5)

    async def _call(
        self, method: str, path: str, *, expected: set[int], **options: Any
    ) -> httpx.Response:
        said = ""
        for attempt in range(TRIES):
            if attempt:
                await asyncio.sleep(0.5 * 2**attempt)
            try:
                async with self._gate:
                    answer = await self._client.request(
                        method, f"{self._base}/{path}", timeout=CALL_SECONDS, **options
                    )
            except httpx.HTTPError as error:
                said = repr(error)
                continue
            if answer.status_code in expected:
                return answer
            said = f"{answer.status_code} {answer.text[:200]}"
            if answer.status_code not in {429, 502, 503, 504}:
                break
        raise SeedError(f"{method} {path}: {said}")


def _event(night: DemoEvent, organizer: str, others: list[str]) -> dict[str, object]:
    place = night.place
    return {
        "creatorId": organizer,
        "status": "DRAFT" if night.final_status == "draft" else "PUBLISHED",
        "title": night.title,
        "description": night.description,
        "tags": list(night.tags),
        "date": night.date.isoformat(),
        "endDate": night.end and night.end.isoformat(),
        "collaboratorIds": others,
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
    """Wait for the API, then bring the demo in.

    Args:
        gateway: address that is connected to.
        wait: seconds the API may take to be ready.
        host: main host, where the address has another one.
        source: IP address that is connected from; ``None`` for any.

    Raises:
        SeedError: the API is not reachable in time, or refuses.
    """
    transport = httpx.AsyncHTTPTransport(local_address=source)
    headers = {"Host": host} if host else {}
    async with httpx.AsyncClient(headers=headers, transport=transport) as client:
        await _reachable(client, gateway, wait)
        await Seed(gateway, client).run()


async def _reachable(client: httpx.AsyncClient, gateway: str, wait: float) -> None:
    deadline = time.monotonic() + wait
    while True:
        try:
            # By HEAD, which the gateway's service level does not count.
            answers = [
                await client.head(f"{gateway.rstrip('/')}/api/{name}/health/ready", timeout=5)
                for name in SERVICES
            ]
        except httpx.HTTPError as error:
            trouble = repr(error)
        else:
            if all(one.is_success for one in answers):
                return
            trouble = ", ".join(str(one.status_code) for one in answers)
        if time.monotonic() > deadline:
            raise SeedError(f"{gateway} is not ready within {wait:g} s: {trouble}")
        await asyncio.sleep(0.5)


def _say(words: str) -> None:
    sys.stdout.write(f"  {words}\n")
    sys.stdout.flush()
