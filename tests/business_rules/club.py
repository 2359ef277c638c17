"""A test helper with an organizer, a guest and one event."""

from dataclasses import dataclass
from typing import Any

import httpx

from client import Person, eventually
from in_process.backend import Backend


def error(response: httpx.Response) -> tuple[int, str | None]:
    return response.status_code, response.json().get("code")


@dataclass
class Club:
    backend: Backend
    organizer: Person
    guest: Person
    event_id: str = ""

    async def publish(self, **fields: Any) -> None:
        self.event_id = await self.backend.create_event(self.organizer, **fields)

    async def sell(self, **terms: Any) -> str:
        if not self.event_id:
            await self.publish()
        return await self.backend.sell(self.organizer, self.event_id, **terms)

    async def call(self, route: str, caller: Person | None = None, **body: Any) -> httpx.Response:
        """Call a route such as ``events GET /{event}``, as a caller or anonymously."""
        service, method, template = route.split(maxsplit=2)
        path = template.format(
            event=self.event_id, organizer=self.organizer.id, guest=self.guest.id
        )
        url = self.backend.servers.url(service) + path
        headers = caller.auth if caller else {}
        return await self.backend.http.request(method, url, json=body or None, headers=headers)

    async def json(self, route: str, caller: Person | None = None, **body: Any) -> Any:
        """Call a route that must succeed, and return its response body."""
        response = await self.call(route, caller, **body)
        assert response.is_success, response.text
        return response.json() if response.content else None

    async def edit(self, **fields: Any) -> httpx.Response:
        event = await self.json("events GET /{event}", self.organizer)
        body = {"status": event["status"], "date": event["date"], **fields}
        return await self.call("events PUT /{event}", self.organizer, **body)

    async def wait_for(self, route: str, field: str, value: object) -> None:
        async def has_value() -> bool:
            return bool((await self.json(route, self.organizer)).get(field) == value)

        await eventually(has_value)

    async def is_listed(self, query: str = "") -> bool:
        page = await self.json("events GET /search?organizationId={organizer}&" + query)
        return self.event_id in [event["eventId"] for event in page["items"]]

    async def notifications(self, user: Person) -> dict[str, Any]:
        """Return the metadata of a user's notifications by kind."""
        await self.backend.drain()
        page = await self.json("notifications GET /v2/notifications", user)
        return {item["type"]: item["metadata"] for item in page["items"]}
