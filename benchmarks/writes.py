"""Throughput of creating events over HTTP, relative to the raw driver's transaction.

The services that consume event messages are suspended, because they would compete for the two CPU
cores.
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
from benchmarks.measuring.http_client import UnexpectedResultError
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
CONCURRENCY_LEVELS = (16, 1)
CONSUMERS = ("interactions", "chat", "notifications", "ticketing")

WallAndCpuSeconds = tuple[float, float]


async def measure(env: Environment) -> list[Figure]:
    """Measure event creation throughput for the events service and for the driver baseline."""
    auth = env.organizer.auth
    requests = draft_requests(env.organizer.id, auth, COMMITS)
    created = json.loads(await http_client.once(env.port("events"), requests[0], 201))
    url = await _prepare_baseline(env, created["eventId"])
    processes.pin(env.pid("events"), processes.SERVER_CORE)
    async with (
        processes.program("benchmarks.baselines.event_writer", {"MONGO_URL": url}) as baseline,
        env.without_consumers(*CONSUMERS),
    ):
        return [
            figure
            for concurrency in CONCURRENCY_LEVELS
            for figure in await _compare(env, requests, baseline, concurrency)
        ]


async def _compare(
    env: Environment, requests: Sequence[bytes], baseline: Program, concurrency: int
) -> list[Figure]:
    """Compare the events service with the driver baseline at one concurrency level."""
    timings = await interleave.interleaved(
        {
            "product": partial(_product, env, requests, concurrency),
            "driver": partial(_driver, baseline, concurrency),
        }
    )
    rates = {name: [COMMITS / seconds for seconds, _ in values] for name, values in timings.items()}
    costs = {name: [cpu / COMMITS * 1e6 for _, cpu in values] for name, values in timings.items()}
    ratios = results.ratios(rates["product"], rates["driver"])
    label = f"POST event, concurrency {concurrency}"
    key = f"concurrency-{concurrency}"
    return [
        Ratio(f"{label}, throughput, product / driver", ratios, key=key, higher_is_better=True),
        *(
            Figure(f"{label}, throughput, {name}", values, "per s")
            for name, values in rates.items()
        ),
        *(Figure(f"{label}, CPU time, {name}", values, "µs") for name, values in costs.items()),
    ]


def draft_requests(creator_id: str, auth: dict[str, str], count: int) -> list[bytes]:
    """Build multipart requests that create generated events as drafts."""
    events = Corpus(datetime.now(UTC).replace(tzinfo=None)).events(count)
    return [_form(generated.event, creator_id, auth) for generated in events]


def _form(generated: Event, creator_id: str, auth: dict[str, str]) -> bytes:
    event = {
        "creatorId": creator_id,
        "status": "DRAFT",
        "title": generated.title,
        "description": generated.description,
        "date": local_date(days=10),
        "location": msgspec.to_builtins(generated.location),
        "tags": generated.tags,
    }
    boundary = uuid.uuid4().hex
    part = 'Content-Disposition: form-data; name="event"'
    body = f"--{boundary}\r\n{part}\r\n\r\n{json.dumps(event)}\r\n--{boundary}--\r\n"
    content_type = {"Content-Type": f"multipart/form-data; boundary={boundary}"}
    return http_client.request("POST", "/", {**auth, **content_type}, body.encode())


async def _prepare_baseline(env: Environment, event_id: str) -> str:
    """Copy an event and its outbox row into a database for the baseline. Return its URL."""
    url = f"{await env.servers.mongodb()}/bare?authSource=admin&replicaSet=rs0"
    source = Mongo(env.setting("events", "MONGO_URL"), service="b")
    target = Mongo(url, service="b")
    try:
        await target.ensure_indexes({**database_context.INDEXES, **INDEXES})
        row = await source["events"].find_one({"_id": event_id})
        outbox_count = await source["outbox"].count_documents({"key": event_id})
        if row is None or outbox_count != 1:
            raise UnexpectedResultError("the event or its outbox message was not stored")
        await target["events"].insert_one(row)
        created = outgoing_messages.created(documents.event(row))
        await Outbox(target).append(created, key=event_id, version=1)
    finally:
        await source.close()
        await target.close()
    return url


async def _product(env: Environment, requests: Sequence[bytes], count: int) -> WallAndCpuSeconds:
    pid = env.pid("events")
    async with http_client.connections(env.port("events"), count) as pool:
        before = processes.cpu_seconds(pid)
        seconds = await http_client.send_all(pool, requests, 201)
        return seconds, processes.cpu_seconds(pid) - before


async def _driver(baseline: Program, concurrency: int) -> WallAndCpuSeconds:
    before = processes.cpu_seconds(baseline.pid)
    seconds = float(await baseline.send(f"{COMMITS} {concurrency}"))
    return seconds, processes.cpu_seconds(baseline.pid) - before
