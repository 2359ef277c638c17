"""Measures how long the stack takes to recover after a component restarts."""

import asyncio
import time
import uuid
from collections.abc import Awaitable, Coroutine

from pymongo.errors import PyMongoError

from client import Person, eventually
from faults.harness import report
from faults.harness.load_clients import LoadClients, solid_image
from faults.harness.stack import DATABASES, SERVICES, FaultStack


class Recovery:
    """Measures the time until replicas are ready, requests succeed and outboxes are drained.

    Args:
        stack: the recovering stack.
        clients: the clients that send the requests.
        canary: an organization that is renamed to check replication between services.
    """

    def __init__(self, stack: FaultStack, clients: LoadClients, canary: Person) -> None:
        self._stack = stack
        self._clients = clients
        self._canary = canary

    async def measure(self, component: str, since: float) -> None:
        """Wait until the stack has recovered, and report how long that took.

        Args:
            component: the name of the restarted component, for the report.
            since: the time of the restart, from `time.monotonic`.
        """
        backlog = await self._backlog()
        checks = {
            "every replica ready": self._wait_until_ready(),
            "sign-in, search, picture and upload served": self._wait_until_serving(),
            "backlog published, a change consumed elsewhere": self._wait_for_delivery(backlog),
        }

        async def timed(label: str, work: Coroutine[None, None, None]) -> None:
            await work
            report.measure(f"{component} back: {label}", time.monotonic() - since)

        async with asyncio.timeout(90), asyncio.TaskGroup() as group:
            for label, work in checks.items():
                group.create_task(timed(label, work))

    async def _backlog(self) -> dict[str, list[object]]:
        pending_ids: dict[str, list[object]] = {}

        async def read() -> bool:
            for service in DATABASES:
                rows = self._stack.database(service)["outbox"].find({"pending": True}, {"_id": 1})
                pending_ids[service] = [row["_id"] async for row in rows]
            return True

        await eventually(lambda: _false_on_database_error(read()), seconds=60)
        return pending_ids

    async def _wait_until_ready(self) -> None:
        async def all_ready() -> bool:
            names = [name for service in SERVICES for name in self._stack.replicas[service]]
            results = await asyncio.gather(*map(self._stack.ready, names))
            return all(up for up, _ in results)

        await eventually(all_ready, seconds=60, every=0.1)

    async def _wait_until_serving(self) -> None:
        clients = self._clients
        person = self._canary

        async def ok(service: str, method: str, path: str, **options: object) -> None:
            async def step() -> object:
                response = await clients.request(service, method, path, **options)
                done = {204, 404} if method == "DELETE" else {200}
                return True if response.status_code in done else response

            await clients.retry(step)

        await clients.sign_in(person)
        await ok("events", "GET", "/search")
        await ok("media", "GET", "/users/default.png")
        files = {"avatar": ("a.png", solid_image((1, 2, 3)), "image/png")}
        path = f"/{person.id}/avatar"
        await ok("users", "POST", path, files=files, headers=person.auth)
        await ok("users", "DELETE", path, headers=person.auth)

    async def _wait_for_delivery(self, backlog: dict[str, list[object]]) -> None:
        name = f"Canary {uuid.uuid4().hex[:8]}"
        await self._clients.rename(self._canary, name)

        async def is_replicated() -> bool:
            return await _false_on_database_error(renamed())

        async def renamed() -> bool:
            copy = self._stack.database("events")["profiles"]
            row = await copy.find_one({"_id": self._canary.id})
            return row is not None and row["name"] == name

        async def published() -> bool:
            pending = 0
            for service, ids in backlog.items():
                rows = self._stack.database(service)["outbox"]
                pending += await rows.count_documents({"_id": {"$in": ids}, "pending": True})
            return pending == 0

        await eventually(is_replicated, seconds=60, every=0.1)
        await eventually(published, seconds=60, every=0.1)


async def _false_on_database_error(work: Awaitable[bool]) -> bool:
    """Return the result of a check, or False if MongoDB is unavailable."""
    try:
        return await work
    except PyMongoError:
        return False
