"""Six kinds of callers, what they call about, and how each route is called.

`tests/<context>/requests.py` says how the routes of a context are called. What calls every route
(the contract, the table of rights, the fuzzer) finds the requests here.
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
    """Six callers, and what they call about: all of it is the owner's."""

    def __init__(self, client: Client, people: dict[str, Person], service: dict[str, str]) -> None:
        self.client = client
        self.people = people
        self.auths = {name: person.auth for name, person in people.items()}
        self.auths |= {"guest": {}, "service": service}
        self.secret_title = f"Bozza {uuid.uuid4().hex}"
        # Collaborators edit an event, but its date is the creator's.
        self.date = local_date(days=9)
        self.kept: dict[str, str] = {}
        self._events: dict[str, str] = {}

    @classmethod
    async def of(cls, client: Client) -> Self:
        """Return a scene whose people all services know."""
        people = {
            name: await client.register("member" if name == "member" else "organization")
            for name in ("member", "organization", "collaborator", "owner")
        }
        scene = cls(client, people, await client.service())

        async def known() -> bool:
            helpers = [people["collaborator"].id]
            answer = await client.post_event(scene.owner, status="DRAFT", collaboratorIds=helpers)
            return answer.status_code == 201

        await eventually(known)
        await client.known(*people.values())
        return scene

    @property
    def owner(self) -> Person:
        return self.people["owner"]

    async def event(self, case: str, *, fresh: bool = False) -> str:
        """Return an event that is a draft or published; a fresh one may be changed."""
        if fresh:
            return await self._new_event(case, "Notte")
        if case not in self._events:
            title = self.secret_title if case == "draft" else "Notte"
            self._events[case] = await self._new_event(case, title)
        return self._events[case]

    async def _new_event(self, case: str, title: str) -> str:
        collaborator = self.people["collaborator"]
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


class Asked(NamedTuple):
    """Which route is called, by whom, for what of the owner's, and whether they are let in."""

    path: str
    caller: str
    case: str
    allowed: bool


class Call(NamedTuple):
    """A request; ``caller`` only where it is not the one of the scene.

    ``headers`` come besides the caller's.
    """

    path: str
    options: dict[str, Any] = {}  # noqa: RUF012 - never changed
    caller: Person | None = None
    headers: dict[str, str] = {}  # noqa: RUF012 - never changed


Maker = Callable[[Scene, Asked], Awaitable[Call]]
_makers: dict[str, Maker] = {}


def request(route: str) -> Callable[[Maker], Maker]:
    """Register how a route is called, ``events PUT /{event_id}``, say."""

    def register(maker: Maker) -> Maker:
        assert route not in _makers, f"{route} has two requests"
        _makers[route] = maker
        return maker

    return register


def json_request(route: str, **body: Any) -> None:
    """Register a route that is always sent the same JSON, about the owner if about anybody."""

    @request(route)
    async def _(scene: Scene, asked: Asked) -> Call:
        return Call(asked.path.format(user_id=scene.owner.id), {"json": body})


async def request_of(route: str, scene: Scene, asked: Asked) -> Call:
    """Return the request of a route, made by its context's `requests.py`."""
    for name in catalogue.CONTEXTS:
        importlib.import_module(f"{name}.requests")
    return await _makers.get(route, _plain)(scene, asked)


async def _plain(scene: Scene, asked: Asked) -> Call:
    """Call a route that needs nothing but an address, of the owner's if of anybody's."""
    values = {"user_id": scene.owner.id, "name": "docs.js"}
    if "{event_id}" in asked.path:
        values["event_id"] = await scene.event(asked.case)
    names = [name for _, name, _, _ in Formatter().parse(asked.path) if name]
    return Call(asked.path.format(**dict.fromkeys(names, "x") | values))
