"""Tests that likes, follows, reviews and blocks stay consistent while components are killed."""

import asyncio
import random
import uuid
from collections import Counter
from dataclasses import dataclass, field
from functools import partial
from typing import Any

import pytest

from client import Person, eventually
from faults.harness import report
from faults.harness.checker import Checker
from faults.harness.load_clients import LoadClients
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from services.interactions.storage.relations import EVENTS, MongoRelation
from services.kit.runtime.clock import utc_now

SERVICE = "interactions"
COMPONENTS = (SERVICE, *(() if SHORT else (f"{SERVICE}-2", "events", "rabbitmq", "mongod")))
MEMBERS, TOGGLES_PER_KILL = (4, 80) if SHORT else (12, 400)
KINDS = ("like", "follow", "review", "block")

pytestmark = pytest.mark.faults


@dataclass
class Fans:
    """Members who repeatedly add and remove a like, a follow, a review and a block."""

    clients: LoadClients
    members: list[Person]
    targets: dict[str, str]
    # Acknowledged toggles by (member ID, kind). An odd count means that the interaction exists.
    acknowledged: Counter[tuple[str, str]] = field(default_factory=Counter)

    def member_ids_with(self, kind: str) -> list[str]:
        return sorted(fan.id for fan in self.members if self.acknowledged[fan.id, kind] % 2)

    async def toggle(self, member: Person, kind: str) -> None:
        """Add or remove an interaction, retrying until the change is confirmed."""
        is_on = member.id in self.member_ids_with(kind)
        method, path, body = self._request(member.id, kind, is_on=is_on)

        async def step() -> Any:
            response = await self.clients.request(
                SERVICE, method, path, json=body, headers=member.auth
            )
            return (
                response.is_success or response.status_code == (404 if is_on else 409) or response
            )

        await self.clients.retry(step)
        self.acknowledged[member.id, kind] += 1

    def _request(self, user_id: str, kind: str, *, is_on: bool) -> tuple[str, str, object]:
        target = self.targets[kind]
        if kind == "block":
            return "DELETE" if is_on else "PUT", f"/users/{user_id}/blocks/{target}", None
        review = {"userId": user_id, "rating": 5, "title": "Bella"}
        path, last, body = {
            "like": (f"/events/{target}/likes", user_id, None),
            "follow": (f"/users/{user_id}/following", target, {"followedId": target}),
            "review": (f"/events/{target}/reviews", user_id, review),
        }[kind]
        return ("DELETE", f"{path}/{last}", None) if is_on else ("POST", path, body)


@pytest.fixture
async def fans(stack: FaultStack, clients: LoadClients) -> Fans:
    club, other = [await clients.register("organization") for _ in range(2)]
    members = [await clients.register("member") for _ in range(MEMBERS)]
    # The API cannot create a past event, so insert one directly.
    database = stack.database(SERVICE)
    past = str(uuid.uuid4())
    await database[EVENTS].insert_one({"_id": past, "creatorId": club.id, "status": "COMPLETED"})
    attendance = MongoRelation(database, "attendance", of=EVENTS, counter="participants")
    for member in members:
        await attendance.add(past, member.id, utc_now())
    targets = await clients.publish(club), club.id, past, other.id
    return Fans(clients, members, dict(zip(KINDS, targets, strict=True)))


async def test_interactions_are_stored_counted_and_published_once_despite_kills(
    stack: FaultStack, checker: Checker, fans: Fans, rng: random.Random
) -> None:
    async def act(member: Person, until: int) -> None:
        while fans.acknowledged.total() < until:
            await fans.toggle(member, rng.choice(KINDS))

    async def kill(component: str, after: int) -> None:
        async def reached() -> bool:
            return fans.acknowledged.total() >= after

        await eventually(reached, seconds=120, every=0.01)
        await stack.kill(component)

    outbox = stack.database(SERVICE)["outbox"]
    query = {"routingKey": {"$regex": rf"^interactions\.({'|'.join(KINDS)})\."}}
    count_before = await outbox.count_documents(query)
    for index, component in enumerate(rng.sample(COMPONENTS, len(COMPONENTS))):
        acting = [act(fan, TOGGLES_PER_KILL * (index + 1)) for fan in fans.members]
        await asyncio.gather(kill(component, int(TOGGLES_PER_KILL * (index + 0.3))), *acting)
    assert await checker.findings() == []
    assert await outbox.count_documents(query) - count_before == fans.acknowledged.total()
    for kind in KINDS:
        await _compare_rows(stack, kind, fans.targets[kind], fans.member_ids_with(kind))
    await _compare_counters(stack, fans)
    report.note(
        f"{fans.acknowledged.total()} interactions through kills of {', '.join(COMPONENTS)}"
    )


async def _compare_rows(stack: FaultStack, kind: str, target: str, expected: list[str]) -> None:
    """Check which users have an interaction, in the interactions service and its consumers."""
    sources: list[tuple[str, str, dict[str, Any]]] = [
        (SERVICE, f"{kind}s", {"eventId" if kind == "review" else "target": target})
    ]
    if kind != "review":
        sources.append(("events", "user_relations", {"target": target, "until": None}))
    if kind in {"like", "follow"}:
        sources.append(("notifications", "interests", {"subjectId": target, "active": True}))

    async def has_expected(service: str, collection: str, query: dict[str, Any]) -> bool:
        rows = stack.database(service)[collection].find(query)
        return sorted([row["userId"] async for row in rows]) == expected

    assert await has_expected(*sources[0]), kind
    for service, collection, query in sources[1:]:
        # Poll, because queue depth excludes messages that a consumer has prefetched.
        await eventually(partial(has_expected, service, collection, query), seconds=60)


async def _compare_counters(stack: FaultStack, fans: Fans) -> None:
    club = fans.targets["follow"]
    for kind, collection, counter in (
        ("like", EVENTS, "$likes"),
        ("follow", "users", "$followers"),
        ("review", EVENTS, "$ratings.5"),
    ):
        for name, key in (
            (collection, fans.targets[kind]),
            ("daily_counts", {"$regex": f"^{club}:"}),
        ):
            total = {"$group": {"_id": None, "sum": {"$sum": counter}}}
            stages: list[dict[str, Any]] = [{"$match": {"_id": key}}, total]
            (row,) = await (await stack.database(SERVICE)[name].aggregate(stages)).to_list()
            assert row["sum"] == len(fans.member_ids_with(kind)), (name, kind)
