"""Simulated clients that retry failed requests until they succeed."""

import asyncio
import io
import itertools
import json
import time
import uuid
from collections.abc import Awaitable, Callable
from typing import Any

import httpx
from PIL import Image

from client import PASSWORD, Person, StepUpAuth, local_date, random_ip_header
from faults.harness.ledger import ExpectedEvent, Ledger
from faults.harness.stack import FaultStack
from services.contracts.security import STEP_UP_HEADER

TIMEOUT_SECONDS = 150.0
INITIAL_BACKOFF = 0.2
MAX_BACKOFF = 2.0

Step = Callable[[], Awaitable[Any]]
Colour = tuple[int, int, int]


class LoadClients:
    """Sends requests to the stack and records the acknowledged writes.

    Args:
        stack: the stack whose replicas receive the requests, round-robin.
        ledger: the record of acknowledged writes.
    """

    def __init__(self, stack: FaultStack, ledger: Ledger) -> None:
        self.stack = stack
        self.ledger = ledger
        step_up = StepUpAuth(lambda: self._next_address("users"))
        self.http = httpx.AsyncClient(timeout=30, auth=step_up)
        self._request_numbers = itertools.count()
        self._numbers = itertools.count()
        self._step_up_tokens: dict[str, str] = {}
        self._organizer: Person | None = None

    async def request(self, service: str, method: str, path: str, **options: Any) -> httpx.Response:
        """Send one request to the service's next replica.

        Raises:
            httpx.HTTPError: the outcome of the request is unknown.
        """
        return await self.http.request(method, self._next_address(service) + path, **options)

    def _next_address(self, service: str) -> str:
        replicas = self.stack.replicas[service]
        return self.stack.address(replicas[next(self._request_numbers) % len(replicas)])

    async def retry(self, step: Step) -> Any:
        """Retry `step` with exponential backoff until it succeeds, and return its result.

        A step fails by raising `httpx.HTTPError`, or by returning None or the response.
        """
        deadline = time.monotonic() + TIMEOUT_SECONDS
        pause = INITIAL_BACKOFF
        last_failure: object = None
        result: Any
        while time.monotonic() < deadline:
            try:
                result = await step()
            except httpx.HTTPError as error:
                result = None
                last_failure = repr(error)
            if isinstance(result, httpx.Response):
                last_failure = f"{result.status_code} {result.text[:200]}"
                result = None
            if result is not None:
                return result
            self.ledger.retries += 1
            await asyncio.sleep(pause)
            pause = min(pause * 2, MAX_BACKOFF)
        raise AssertionError(f"no success within {TIMEOUT_SECONDS} s, last failure: {last_failure}")

    async def register(self, role: str, name: str | None = None) -> Person:
        """Register a user with retries. Sign in if an earlier attempt created the account."""
        body = registration_body(role, name or new_name())

        async def step() -> Any:
            headers = random_ip_header()
            response = await self.request("users", "POST", "/register", json=body, headers=headers)
            if response.status_code == 201:
                return response.json()
            if response.status_code == 400:
                return await self._signed_in(body["username"])
            return response

        session = await self.retry(step)
        self.ledger.users[session["id"]] = role
        return Person(
            session["id"],
            body["username"],
            body["email"],
            role,
            session["accessToken"],
            session["refreshToken"],
        )

    async def sign_in(self, person: Person) -> Person:
        """Sign the user in again and update their tokens."""
        session = await self.retry(lambda: self._signed_in(person.username))
        person.access = session["accessToken"]
        person.refresh = session["refreshToken"]
        return person

    async def _signed_in(self, username: str) -> Any:
        body = {"username": username, "password": PASSWORD}
        response = await self.request("users", "POST", "/login", json=body)
        return response.json() if response.status_code == 200 else response

    def plan(self, organizer: Person) -> ExpectedEvent:
        """Return a new title and poster colour for an event that is about to be published."""
        number = next(self._numbers)
        colour = [number // step % 8 * 32 + 16 for step in (1, 8, 64)]
        return ExpectedEvent(new_name(), organizer.id, (colour[0], colour[1], colour[2]))

    async def publish(self, organizer: Person, planned: ExpectedEvent | None = None) -> str:
        """Publish an event with a poster. Before each retry, check whether the event exists."""
        expected = planned or self.plan(organizer)
        attempted = planned is not None

        async def step() -> Any:
            nonlocal attempted
            existing = await self._find_event_id(organizer, expected.title) if attempted else None
            attempted = True
            return await self.create(organizer, expected) if existing is None else existing

        event_id = str(await self.retry(step))
        self.ledger.events[event_id] = expected
        return event_id

    async def _find_event_id(self, organizer: Person, title: str) -> Any:
        """Look up an event by title. Return its ID, None if absent, or the error response."""
        query = {"organizationId": organizer.id, "title": title}
        response = await self.request(
            "events", "GET", "/search", params=query, headers=organizer.auth
        )
        if response.status_code != 200:
            return response
        return next((item["eventId"] for item in response.json()["items"]), None)

    async def create(self, organizer: Person, expected: ExpectedEvent) -> Any:
        """Try once to create an event with a poster. Return its ID or the error response."""
        event = {
            "creatorId": organizer.id,
            "status": "PUBLISHED",
            "title": expected.title,
            "date": local_date(days=10),
            "location": {"name": "Teatro Brina", "city": "Cesena"},
            "tags": ["Party"],
        }
        files: dict[str, Any] = {
            "event": (None, json.dumps(event)),
            "poster": ("poster.png", solid_image(expected.colour), "image/png"),
        }
        response = await self.request("events", "POST", "/", files=files, headers=organizer.auth)
        if response.status_code == 401:
            await self.sign_in(organizer)
        if response.status_code == 207:
            event_id = response.json()["eventId"]
            await self.set_poster(organizer, event_id, expected.colour)
            return event_id
        return response.json()["eventId"] if response.status_code == 201 else response

    async def send_poster(self, organizer: Person, event_id: str, colour: Colour) -> httpx.Response:
        """Try once to replace an event's poster."""
        files = {"poster": ("poster.png", solid_image(colour), "image/png")}
        path = f"/{event_id}/poster"
        return await self.request("events", "POST", path, files=files, headers=organizer.auth)

    async def set_poster(self, organizer: Person, event_id: str, colour: Colour) -> None:
        """Replace an event's poster, retrying until the upload succeeds."""
        await self._retry_until_status(lambda: self.send_poster(organizer, event_id, colour), {200})

    async def send_avatar(self, person: Person, colour: Colour) -> httpx.Response:
        """Try once to replace a user's avatar."""
        files = {"avatar": ("avatar.png", solid_image(colour), "image/png")}
        path = f"/{person.id}/avatar"
        return await self.request("users", "POST", path, files=files, headers=person.auth)

    async def set_avatar(self, person: Person, colour: Colour) -> None:
        """Replace a user's avatar, retrying until the upload succeeds."""
        await self._retry_until_status(lambda: self.send_avatar(person, colour), {200})

    async def drop_avatar(self, person: Person) -> httpx.Response:
        """Try once to delete a user's avatar."""
        return await self.request("users", "DELETE", f"/{person.id}/avatar", headers=person.auth)

    async def remove_avatar(self, person: Person) -> None:
        """Delete a user's avatar, retrying until the request succeeds."""
        await self._retry_until_status(lambda: self.drop_avatar(person), {204})

    async def stepped_up(self, person: Person) -> dict[str, str]:
        """Return a user's headers with a step-up token, which is requested once, with retries."""

        async def step() -> Any:
            headers = person.auth | random_ip_header()
            body = {"password": PASSWORD}
            response = await self.request("users", "POST", "/step-up", json=body, headers=headers)
            return response.json()["stepUpToken"] if response.is_success else response

        if person.id not in self._step_up_tokens:
            self._step_up_tokens[person.id] = await self.retry(step)
        return person.auth | {STEP_UP_HEADER: self._step_up_tokens[person.id]}

    async def send_deletion(self, person: Person) -> httpx.Response:
        """Try once to delete a user's account immediately."""
        headers = await self.stepped_up(person)
        return await self.request("users", "DELETE", f"/{person.id}", headers=headers)

    async def delete(self, person: Person) -> None:
        """Delete a user's account with retries. A 404 response counts as success."""
        await self._retry_until_status(lambda: self.send_deletion(person), {204, 404})
        self.ledger.users.pop(person.id, None)
        self.ledger.deleted_users.add(person.id)

    async def picture(self, path: str) -> Colour:
        """Download an image from the media service and return its colour."""
        colour: Colour | None = None

        async def step() -> Any:
            nonlocal colour
            response = await self.request("media", "GET", path)
            colour = colour_of(response.content) if response.status_code == 200 else None
            return colour or response

        await self.retry(step)
        assert colour is not None
        return colour

    async def organizer(self) -> Person:
        """Return an organization that is signed in."""
        if self._organizer is None:
            self._organizer = await self.register("organization")
        return await self.sign_in(self._organizer)

    async def _retry_until_status(
        self, request: Callable[[], Awaitable[httpx.Response]], statuses: set[int]
    ) -> None:
        async def step() -> Any:
            response = await request()
            return True if response.status_code in statuses else response

        await self.retry(step)

    async def rename(self, person: Person, name: str) -> None:
        """Change a user's display name, retrying until the request succeeds."""

        async def step() -> Any:
            body = {
                "accountDTO": {"darkMode": False, "language": "it"},
                "profileDTO": {"name": name},
            }
            response = await self.request(
                "users", "PUT", f"/{person.id}", json=body, headers=person.auth
            )
            if response.status_code == 401:
                await self.sign_in(person)
            return True if response.status_code == 204 else response

        await self.retry(step)


def new_name() -> str:
    return f"f-{uuid.uuid4().hex[:12]}"


def registration_body(role: str, name: str) -> dict[str, str]:
    """Return the body of a registration."""
    return {
        "username": name,
        "email": f"{name}@example.com",
        "role": role,
        "password": PASSWORD,
    }


def solid_image(colour: Colour) -> bytes:
    """Return a small PNG image of one colour."""
    content = io.BytesIO()
    Image.new("RGB", (40, 60), colour).save(content, "PNG")
    return content.getvalue()


def colour_of(content: bytes) -> Colour:
    """Return the RGB colour of an image's centre pixel."""
    with Image.open(io.BytesIO(content)) as image:
        rgb = image.convert("RGB")
        pixel: Any = rgb.getpixel((rgb.width // 2, rgb.height // 2))
    return pixel[0], pixel[1], pixel[2]
