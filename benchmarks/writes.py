"""Events posted, checked and stored with their outbox rows, beside the transaction alone.

The services that hear of the events are held meanwhile: they would work on the same two cores, and
the more there are, the less the figure would say of a post.
"""

import json
import uuid
from collections.abc import Sequence
from datetime import UTC, datetime
from functools import partial

import msgspec

from benchmarks.data.corpus import Corpus
from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.http_client import WrongAnswerError
from benchmarks.measuring.processes import Program
from benchmarks.measuring.results import Figure, Ratio
from client import local_date
from services.events.application import outgoing_messages
from services.events.domain.event import Event
from services.events.storage import documents
from services.events.storage.events import INDEXES
from services.kit import database_context
from services.kit.messaging.outbox import Outbox
from services.kit.storage.mongo import Mongo

COMMITS = 300
LINES = (16, 1)
LISTENERS = ("interactions", "chat", "notifications", "ticketing")

Measured = tuple[float, float]


async def measure(env: Environment) -> list[Figure]:
    """Return commits per second of both, and their ratio."""
    auth = await env.sign_in()
    asked = _forms(env.organizer.id, auth)
    made = json.loads(await http_client.once(env.port("events"), asked[0], 201))
    url = await _copy(env, made["eventId"])
    processes.pin(env.pid("events"), processes.SERVER_CORE)
    async with (
        processes.program("benchmarks.floors.bare_writer", {"MONGO_URL": url}) as bare,
        env.without_consumers(*LISTENERS),
    ):
        return [one for lines in LINES for one in await _compare(env, asked, bare, lines)]


async def _compare(
    env: Environment, asked: Sequence[bytes], bare: Program, lines: int
) -> list[Figure]:
    """Return the figures of so many requests at a time."""
    found = await interleave.interleaved(
        {
            "product": partial(_product, env, asked, lines),
            "driver": partial(_driver, bare, lines),
        }
    )
    speeds = {name: [COMMITS / seconds for seconds, _ in one] for name, one in found.items()}
    costs = {name: [cpu / COMMITS * 1e6 for _, cpu in one] for name, one in found.items()}
    ratios = results.ratios(speeds["product"], speeds["driver"])
    what = f"POST event, concurrency {lines}"
    key = f"concurrency-{lines}"
    return [
        Ratio(f"{what}, throughput, product / driver", ratios, key=key, higher_is_better=True),
        *(Figure(f"{what}, throughput, {name}", one, "per s") for name, one in speeds.items()),
        *(Figure(f"{what}, CPU time, {name}", one, "µs") for name, one in costs.items()),
    ]


def _forms(creator_id: str, auth: dict[str, str]) -> list[bytes]:
    """Return the requests for drafts of made-up nights, as a browser's forms."""
    nights = Corpus(datetime.now(UTC).replace(tzinfo=None)).nights(COMMITS)
    return [_form(night.event, creator_id, auth) for night in nights]


def _form(night: Event, creator_id: str, auth: dict[str, str]) -> bytes:
    event = {
        "creatorId": creator_id,
        "status": "DRAFT",
        "title": night.title,
        "description": night.description,
        "date": local_date(days=10),
        "location": msgspec.to_builtins(night.location),
        "tags": night.tags,
    }
    border = uuid.uuid4().hex
    part = 'Content-Disposition: form-data; name="event"'
    body = f"--{border}\r\n{part}\r\n\r\n{json.dumps(event)}\r\n--{border}--\r\n"
    kind = {"Content-Type": f"multipart/form-data; boundary={border}"}
    return http_client.request("POST", "/", {**auth, **kind}, body.encode())


async def _copy(env: Environment, event_id: str) -> str:
    """Store an event and its news once more, in a database of their own with all indexes."""
    url = f"{await env.servers.mongodb()}/bare?authSource=admin&replicaSet=rs0"
    source = Mongo(env.url("events", "MONGO_URL"), service="b")
    target = Mongo(url, service="b")
    try:
        await target.ensure_indexes({**database_context.INDEXES, **INDEXES})
        row = await source["events"].find_one({"_id": event_id})
        news = await source["outbox"].count_documents({"key": event_id})
        if row is None or news != 1:
            raise WrongAnswerError("the event or its outbox message was not stored")
        await target["events"].insert_one(row)
        created = outgoing_messages.created(documents.event(row))
        await Outbox(target).append(created, key=event_id, version=1)
    finally:
        await source.close()
        await target.close()
    return url


async def _product(env: Environment, asked: Sequence[bytes], count: int) -> Measured:
    pid = env.pid("events")
    async with http_client.connections(env.port("events"), count) as lines:
        before = processes.cpu_seconds(pid)
        seconds = await http_client.as_fast_as_it_goes(lines, asked, 201)
        return seconds, processes.cpu_seconds(pid) - before


async def _driver(bare: Program, lines: int) -> Measured:
    before = processes.cpu_seconds(bare.pid)
    seconds = float(await bare.ask(f"{COMMITS} {lines}"))
    return seconds, processes.cpu_seconds(bare.pid) - before
