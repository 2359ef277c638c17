"""Probes the gateway's URL, to detect broken routing while the gateway's pods are healthy."""

import asyncio

import httpx

from services.kit.runtime import logs
from services.kit.runtime.metrics import Gauge

PROBE_INTERVAL_SECONDS = 10.0
PROBE_SECONDS = 5.0

PROBE_SUCCESS = Gauge(
    "eventonight_gateway_probe_success",
    "1 if the last probe of the gateway's URL succeeded, otherwise 0.",
    ["service"],
)

log = logs.get(__name__)


async def probe(url: str, client: httpx.AsyncClient) -> None:
    """Request the gateway's URL and record whether the status was 2xx."""
    try:
        # A reused connection would hide broken routing. HEAD requests are excluded from the SLOs.
        response = await client.head(url, headers={"Connection": "close"}, timeout=PROBE_SECONDS)
        response.raise_for_status()
    except httpx.HTTPError as error:
        log.warning("gateway probe failed", url=url, error=repr(error))
        PROBE_SUCCESS.labels("frontend").set(0)
    else:
        PROBE_SUCCESS.labels("frontend").set(1)


async def probe_periodically(url: str, client: httpx.AsyncClient) -> None:
    """Probe the gateway every ten seconds, until cancelled."""
    while True:
        await probe(url, client)
        await asyncio.sleep(PROBE_INTERVAL_SECONDS)
