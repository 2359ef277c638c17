"""The sales report, the attendee search and a door sync at 50,000 orders, relative to 1,000."""

import json
import statistics
import time
import uuid
from dataclasses import dataclass
from datetime import timedelta
from functools import partial

import pymongo

from benchmarks.measuring import http_client, interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Check, Figure
from benchmarks.sales import Sale
from client import eventually, local_date
from services.kit.storage.mongo import Document, Mongo

SMALL = 1_000
LARGE = 50_000
DAYS = 60
MAX_RATIO = 3
REQUESTS = 10
ROUNDS = 5
FILL_SECONDS = 600.0
FIRST_NAMES = ("Ada", "Bruno", "Chiara", "Dmitri", "Élodie", "Farid", "Giulia", "Hana", "Ivo")
JSON = {"Content-Type": "application/json"}


@dataclass(frozen=True)
class LoadedEvent:
    """An event with its orders, and the request of a device that has synced them."""

    id: str
    door_sync: bytes


async def measure(env: Environment) -> list[Figure]:
    """Measure how the latency of each read grows with the orders of the event."""
    database = Mongo(env.setting("ticketing", "MONGO_URL"), service="bench")
    try:
        small = await _load_event(env, database, SMALL)
        large = await _load_event(env, database, LARGE)
    finally:
        await database.close()
    await env.reset()
    figures: list[Figure] = []
    for label, small_request in _requests(env, small).items():
        variants = {
            "small": partial(_latency, env, small_request),
            "large": partial(_latency, env, _requests(env, large)[label]),
        }
        timings = await interleave.interleaved(variants, ROUNDS)
        ratios = results.ratios(timings["large"], timings["small"])
        figures += [
            Check(f"{label}, {LARGE:,} / {SMALL:,} orders", ratios, at_most=MAX_RATIO),
            Figure(f"{label}, {SMALL:,} orders", timings["small"], "ms"),
            Figure(f"{label}, {LARGE:,} orders", timings["large"], "ms"),
        ]
    return figures


def _requests(env: Environment, event: LoadedEvent) -> dict[str, bytes]:
    get = partial(http_client.request, "GET", headers=env.organizer.auth)
    return {
        "sales report": get(f"/events/{event.id}/sales"),
        "attendee list": get(f"/events/{event.id}/attendees?limit=1"),
        "attendee search": get(f"/events/{event.id}/attendees?name=ada+x0000x"),
        "door sync": event.door_sync,
    }


async def _latency(env: Environment, request: bytes) -> float:
    milliseconds = []
    async with http_client.connections(env.port("ticketing"), 1) as (connection,):
        for _ in range(REQUESTS):
            started = time.perf_counter()
            await connection.send(request, 200)
            milliseconds.append((time.perf_counter() - started) * 1_000)
    return statistics.median(milliseconds)


async def _load_event(env: Environment, database: Mongo, order_count: int) -> LoadedEvent:
    """Copy one real order, as if the previous release had sold the event."""
    await env.reset()
    event_id = await env.client.create_event(env.organizer, date=local_date(hours=3))
    sale = Sale(env, event_id)
    await sale.register_buyers(1)
    (purchase,) = sale.purchases(await sale.sell(0), 1)
    await http_client.once(env.port("ticketing"), purchase, 201)
    order = await database["orders"].find_one({"eventId": event_id}, {"summary": 0}) or {}
    token = await _pair_device(env, event_id)
    with pymongo.timeout(FILL_SECONDS):
        copies = (_copy(order, number) for number in range(order_count - 1))
        await database["orders"].insert_many(copies)
    await env.reset()
    first_read = http_client.request("GET", f"/events/{event_id}/sales", env.organizer.auth)
    report = json.loads(await http_client.once(env.port("ticketing"), first_read, 200))
    if sum(day["sold"] for day in report["days"]) != order_count:
        raise http_client.UnexpectedResultError("the report does not count every order")

    async def is_summarized() -> bool:
        query = {"eventId": event_id, "status": "COMPLETED", "summary.version": None}
        return await database["orders"].find_one(query, ["_id"]) is None

    await eventually(is_summarized, seconds=FILL_SECONDS)
    return LoadedEvent(event_id, await _sync_all(env, token))


def _copy(order: Document, number: int) -> Document:
    ticket = {
        **order["tickets"][0],
        "id": f"ticket_{uuid.uuid4()}",
        "attendeeName": f"{FIRST_NAMES[number % len(FIRST_NAMES)]} x{number:04x}x",
    }
    return {
        **order,
        "_id": f"order_{uuid.uuid4()}",
        "userId": f"buyer-{number}",
        "createdAt": order["createdAt"] - timedelta(days=number % DAYS),
        "tickets": [ticket],
    }


async def _pair_device(env: Environment, event_id: str) -> str:
    device = {"name": "Phone", "kind": "scanner", "gateId": "main"}
    created = await env.client.ticketing(
        "POST", f"/events/{event_id}/door/devices", json=device, headers=env.organizer.auth
    )
    code = created.json()["pairingUrl"].partition("#")[2]
    paired = await env.client.ticketing("POST", "/door/pairing", json={"code": code})
    return str(paired.json()["token"])


async def _sync_all(env: Environment, token: str) -> bytes:
    """Read the whole feed, and return the request for the changes after it."""
    headers = {**JSON, "Authorization": f"Bearer {token}"}
    page = {"cursor": None, "hasMore": True}
    while True:
        body = json.dumps({"cursor": page["cursor"]}).encode()
        request = http_client.request("POST", "/door/sync", headers, body)
        if not page["hasMore"]:
            return request
        page = json.loads(await http_client.once(env.port("ticketing"), request, 200))
