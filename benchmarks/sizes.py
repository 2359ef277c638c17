"""What a published event and a paid order add to MongoDB. docs/scale.md derives sizes from this.

Bytes are uncompressed BSON, which is also what a document takes in MongoDB's cache.
"""

from collections import Counter
from typing import Any
from urllib.parse import urlsplit

import bson
from pymongo import AsyncMongoClient

from benchmarks.costs.meter import Meter, open_meter
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Figure
from services.catalogue import CONTEXTS
from services.kit.storage import leases

EVENTS = 10
ORDERS = 20
TICKETS_PER_ORDER = 2
# Totals by label and unit.
Totals = Counter[tuple[str, str]]
Client = AsyncMongoClient[dict[str, Any]]


async def measure(env: Environment) -> list[Figure]:
    """Publish events and sell tickets one at a time, so that no two operations share a write."""
    client = env.client
    buyers = [await client.register() for _ in range(ORDERS)]
    async with open_meter(env) as meter, Client(await env.servers.mongodb()) as admin:
        at_start = await _totals(env, meter, admin)
        for _ in range(EVENTS):
            type_id = await client.sell(env.organizer, await client.create_event(env.organizer))
        after_events = await _totals(env, meter, admin)
        for buyer in buyers:
            order = await client.buy(buyer, type_id, TICKETS_PER_ORDER)
            await client.receipts(buyer, order["id"])
        after_orders = await _totals(env, meter, admin)
    return [
        *_figures("event", after_events - at_start, EVENTS),
        *_figures("order", after_orders - after_events, ORDERS),
    ]


def _figures(operation: str, growth: Totals, count: int) -> list[Figure]:
    return [
        Figure(f"per {operation}, {label}", [total / count], unit)
        for (label, unit), total in sorted(growth.items())
    ]


async def _totals(env: Environment, meter: Meter, admin: Client) -> Totals:
    """Wait for the consumers and the emails, and return the size of everything stored so far."""
    await meter.until_drained()
    await meter.until_emails_sent()
    services = {
        urlsplit(url).path.lstrip("/"): service
        for service in CONTEXTS
        if (url := env.servers.environment(service).get("MONGO_URL"))
    }
    totals = await _oplog_totals(admin, services)
    for database, service in services.items():
        for collection in await admin[database].list_collection_names():
            label = f"{service}.{collection}"
            async for document in admin[database][collection].find():
                totals[label, "documents"] += 1
                totals[label, "bytes"] += len(bson.encode(document))
            report = await admin[database].validate_collection(collection, background=False)
            totals[label, "index keys"] = sum(report["keysPerIndex"].values())
    return totals


async def _oplog_totals(admin: Client, services: dict[str, str]) -> Totals:
    """Count each service's document writes and their bytes, except the renewals of leases."""
    totals: Totals = Counter()
    async for entry in admin.local["oplog.rs"].find({"op": {"$ne": "n"}}):
        for operation in entry["o"].get("applyOps", [entry]):
            database, _, collection = operation["ns"].partition(".")
            if database in services and collection != leases.COLLECTION:
                totals[services[database], "writes"] += 1
                totals[services[database], "oplog bytes"] += len(bson.encode(operation))
    return totals
