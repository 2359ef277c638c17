"""Tests for `python -m services run all`, which runs every service in one process."""

import asyncio
import json
import os
import sys
from collections.abc import AsyncIterator
from pathlib import Path

import httpx
import pytest

from client import Client, eventually
from local import ports
from local.configuration import ROOT
from services.catalogue import CONTEXTS


class SingleProcessClient(Client):
    """A client of the services that run in one process."""

    def __init__(self, product: Client, service_ports: dict[str, int]) -> None:
        super().__init__(product.servers)
        self.ports = service_ports

    async def _request_to(
        self, service: str, method: str, path: str, **options: object
    ) -> httpx.Response:
        url = f"http://127.0.0.1:{self.ports[service]}{path}"
        return await self.http.request(method, url, **options)  # type: ignore[arg-type]

    async def users(self, method: str, path: str, **options: object) -> httpx.Response:
        return await self._request_to("users", method, path, **options)

    async def events(self, method: str, path: str, **options: object) -> httpx.Response:
        return await self._request_to("events", method, path, **options)

    async def media(self, method: str, path: str, **options: object) -> httpx.Response:
        return await self._request_to("media", method, path, **options)


@pytest.fixture
def log(tmp_path: Path) -> Path:
    return tmp_path / "all.log"


@pytest.fixture
async def all_services(product: Client, log: Path) -> AsyncIterator[SingleProcessClient]:
    free = ports.free_ports()
    environ = {**os.environ, "LOG_EVERY": "1"}
    for name in CONTEXTS:
        variables = product.servers.environment(name) | {"PORT": str(free[name])}
        environ |= {f"{name.upper()}_{key}": value for key, value in variables.items()}
    with log.open("wb") as out:
        process = await asyncio.create_subprocess_exec(
            sys.executable, "-m", "services", "run", "all", cwd=ROOT, env=environ, stdout=out
        )
        async with SingleProcessClient(product, free) as client:

            async def ready() -> bool:
                assert process.returncode is None
                try:
                    responses = [
                        await client._request_to(name, "GET", "/health/ready") for name in CONTEXTS
                    ]
                except httpx.TransportError:
                    return False
                return all(response.is_success for response in responses)

            await eventually(ready, seconds=60)
            yield client
        process.terminate()
        async with asyncio.timeout(30):
            assert await process.wait() == 0


async def test_single_process_serves_all_services_and_exits_cleanly(
    all_services: SingleProcessClient, log: Path
) -> None:
    organizer = await all_services.register("organization")
    event = await all_services.create_event(organizer)
    response = await all_services.events("GET", f"/search?organizationId={organizer.id}")
    assert [item["eventId"] for item in response.json()["items"]] == [event]
    await all_services._request_to("interactions", "GET", f"/users/{organizer.id}")
    await all_services._request_to("chat", "GET", f"/users/{organizer.id}/unread/count")
    await all_services._request_to("notifications", "GET", "/unread-count", headers=organizer.auth)
    await all_services._request_to("ticketing", "GET", f"/events/{event}/ticket-types")
    poster = await all_services.media("GET", f"/events/{event}/poster.jpg")
    assert poster.headers["content-type"] == "image/jpeg"

    async def all_logged() -> bool:
        return _logged_services(log) == set(CONTEXTS)

    await eventually(all_logged)


def _logged_services(log: Path) -> set[str]:
    lines = [json.loads(line) for line in log.read_bytes().splitlines()]
    return {line["service"] for line in lines if line["event"] == "request"}
