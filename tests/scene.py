"""Test data and a registry of valid requests, for tests that call every route.

Each `tests/<service>/requests.py` registers request builders for its service. The contract,
authorization and fuzz tests get their requests from `build_request`.
"""

import importlib
import uuid
from collections.abc import Awaitable, Callable
from string import Formatter
from typing import Any, NamedTuple, Self

from client import Client, Person, eventually, local_date, picture
from services import catalogue

CALLERS = ("guest", "member", "organization", "collaborator", "owner", "service")


class Scene:
    """Credentials for each kind of caller in `CALLERS`, and events that belong to the owner."""

    def __init__(self, client: Client, users: dict[str, Person], service: dict[str, str]) -> None:
        self.client = client
        self.users = users
        self.auths = {name: person.auth for name, person in users.items()}
        self.auths |= {"guest": {}, "service": service}
        self.secret_title = f"Bozza {uuid.uuid4().hex}"
        # Updates reuse this date, because collaborators may not change an event's date.
        self.date = local_date(days=9)
        self.cached_ids: dict[str, str] = {}
        self._events: dict[str, str] = {}

    @classmethod
    async def of(cls, client: Client) -> Self:
        """Register the users, and wait until they are replicated to events and interactions."""
        users = {
            name: await client.register("member" if name == "member" else "organization")
            for name in ("member", "organization", "collaborator", "owner")
        }
        scene = cls(client, users, await client.service())

        async def is_replicated() -> bool:
            collaborator_ids = [users["collaborator"].id]
            response = await client.post_event(
                scene.owner, status="DRAFT", collaboratorIds=collaborator_ids
            )
            return response.status_code == 201

        await eventually(is_replicated)
        await client.wait_for_users(*users.values())
        return scene

    @property
    def owner(self) -> Person:
        return self.users["owner"]

    async def event(self, case: str, *, fresh: bool = False) -> str:
        """Return the ID of a draft or published event. Pass `fresh` to get one to modify."""
        if fresh:
            return await self._new_event(case, "Notte")
        if case not in self._events:
            title = self.secret_title if case == "draft" else "Notte"
            self._events[case] = await self._new_event(case, title)
        return self._events[case]

    async def _new_event(self, case: str, title: str) -> str:
        collaborator = self.users["collaborator"]
        event_id = await self.client.create_event(
            self.owner,
            title=title,
            poster=picture(),
            date=self.date,
            status="DRAFT" if case == "draft" else "PUBLISHED",
            collaboratorIds=[collaborator.id],
        )
        await self.client.accept_invitation(collaborator, event_id)

        async def is_replicated() -> bool:
            path = f"/events/{event_id}/attendees"
            return (await self.client.ticketing("GET", path, headers=collaborator.auth)).is_success

        await eventually(is_replicated, every=0.02)
        return event_id


class RouteCase(NamedTuple):
    """A route's path, a kind of caller, a case from rights.tsv, and whether access is allowed."""

    path: str
    caller: str
    case: str
    allowed: bool


class Call(NamedTuple):
    """A prepared request for a route.

    ``caller`` overrides the scene's user. ``headers`` are added to the Authorization header.
    """

    path: str
    options: dict[str, Any] = {}  # noqa: RUF012 - never changed
    caller: Person | None = None
    headers: dict[str, str] = {}  # noqa: RUF012 - never changed


RequestBuilder = Callable[[Scene, RouteCase], Awaitable[Call]]
_builders: dict[str, RequestBuilder] = {}


def request(route: str) -> Callable[[RequestBuilder], RequestBuilder]:
    """Register the request builder for a route, such as ``events PUT /{event_id}``."""

    def register(builder: RequestBuilder) -> RequestBuilder:
        assert route not in _builders, f"{route} has two requests"
        _builders[route] = builder
        return builder

    return register


def json_request(route: str, **body: Any) -> None:
    """Register a fixed JSON body for a route. `{user_id}` in the path is the owner's ID."""

    @request(route)
    async def _(scene: Scene, route_case: RouteCase) -> Call:
        return Call(route_case.path.format(user_id=scene.owner.id), {"json": body})


async def build_request(route: str, scene: Scene, route_case: RouteCase) -> Call:
    """Build a valid request for a route, using the builder in its service's `requests.py`."""
    for name in catalogue.CONTEXTS:
        importlib.import_module(f"{name}.requests")
    return await _builders.get(route, _default_request)(scene, route_case)


async def _default_request(scene: Scene, route_case: RouteCase) -> Call:
    """Build a request without a body, using the owner's IDs as path parameters."""
    values = {"user_id": scene.owner.id, "name": "docs.js"}
    if "{event_id}" in route_case.path:
        values["event_id"] = await scene.event(route_case.case)
    names = [name for _, name, _, _ in Formatter().parse(route_case.path) if name]
    return Call(route_case.path.format(**dict.fromkeys(names, "x") | values))
