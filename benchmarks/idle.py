"""Memory of each idle service, relative to a plain Litestar application.

Some libraries are loaded on first use. Memory is therefore reported again after creating an event,
exporting its calendar entry, buying a ticket and downloading the PDF.
"""

from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.samples import Sample

from benchmarks.measuring import http_client
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.plain_app import PLAIN_REQUEST, plain_app
from benchmarks.measuring.results import Check, Figure, Ratio
from local.processes import memory
from services.catalogue import SERVICES

SCRAPE = http_client.request("GET", "/metrics", {})
ROUNDS = 3
MAX_SERIES = 2_000


async def measure(env: Environment) -> list[Figure]:
    """Measure the memory of each service. Run this before any benchmark that generates load."""
    plain = [await _plain_memory() for _ in range(ROUNDS)]
    unused = [figure for name in SERVICES for figure in await _figures(env, name, plain)]
    await _use_once(env)
    await env.wait_until_idle()
    used = {name: _memory(await _samples(env.port(name))) for name in SERVICES}
    return [
        Figure("plain application, resident memory", plain, "MiB"),
        *unused,
        *(Figure(f"{name}, memory after use", [used[name]], "MiB") for name in used),
    ]


async def _plain_memory() -> float:
    """Return the resident memory of a newly started plain application, in MiB."""
    async with plain_app() as (port, pid):
        await http_client.once(port, PLAIN_REQUEST, 200)
        return memory(pid) / 2**20


async def _use_once(env: Environment) -> None:
    client = env.client
    buyer = await env.client.register()
    event_id = await client.create_event(env.organizer)
    (await client.events("GET", f"/{event_id}/calendar")).raise_for_status()
    checkout = (await client.checkout(buyer, await client.sell(env.organizer, event_id))).json()
    await client.submit_payment(checkout["redirectUrl"], "pay")
    await client.order(buyer, checkout["orderId"], "COMPLETED")
    path = f"/orders/{checkout['orderId']}/pdf"
    (await client.ticketing("GET", path, headers=buyer.auth)).raise_for_status()


async def _samples(port: int) -> list[Sample]:
    families = text_string_to_metric_families((await http_client.once(port, SCRAPE, 200)).decode())
    return [sample for family in families for sample in family.samples]


def _memory(samples: list[Sample]) -> float:
    values = {sample.name: sample.value for sample in samples}
    return values["process_resident_memory_bytes"] / 2**20


async def _figures(env: Environment, name: str, plain: list[float]) -> list[Figure]:
    samples = await _samples(env.port(name))
    resident = _memory(samples)
    ratios = [resident / reference for reference in plain]
    return [
        Ratio(f"{name}, resident memory / plain application", ratios, key=name),
        Figure(f"{name}, resident memory", [resident], "MiB"),
        Check(f"{name}, metric series", [len(samples)], at_most=MAX_SERIES),
    ]
