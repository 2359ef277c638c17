"""People like, follow, review and block while parts die: rows, counters and copies agree."""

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
from faults.harness.load_clients import Crowd
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from services.interactions.storage.relations import EVENTS, MongoRelation
from services.kit.runtime.clock import utc_now

SERVICE = "interactions"
PARTS = (SERVICE, *(() if SHORT else (f"{SERVICE}-2", "events", "rabbitmq", "mongod")))
MEMBERS, TOGGLES_PER_KILL = (4, 80) if SHORT else (12, 400)
KINDS = ("like", "follow", "review", "block")

pytestmark = pytest.mark.faults


@dataclass
class Fans:
    """What members do about a club, its next night and its last; they block another club."""

    crowd: Crowd
    members: list[Person]
    targets: dict[str, str]
    # How often each member was told that a kind was switched: an odd number means on.
    acknowledged: Counter[tuple[str, str]] = field(default_factory=Counter)

    def having(self, kind: str) -> list[str]:
        return sorted(one.id for one in self.members if self.acknowledged[one.id, kind] % 2)

    async def toggle(self, member: Person, kind: str) -> None:
        """Switch something, again and again until it is acknowledged or turns out to be so."""
        is_on = member.id in self.having(kind)
        method, path, body = self._request(member.id, kind, is_on=is_on)

        async def step() -> Any:
            answer = await self.crowd.ask(SERVICE, method, path, json=body, headers=member.auth)
            return answer.is_success or answer.status_code == (404 if is_on else 409) or answer

        await self.crowd.until_told(step)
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
async def fans(stack: FaultStack, crowd: Crowd) -> Fans:
    club, other = [await crowd.register("organization") for _ in range(2)]
    members = [await crowd.register("member") for _ in range(MEMBERS)]
    # No route makes a night that is over.
    database = stack.database(SERVICE)
    past = str(uuid.uuid4())
    await database[EVENTS].insert_one({"_id": past, "creatorId": club.id, "status": "COMPLETED"})
    attendance = MongoRelation(database, "attendance", of=EVENTS, counter="participants")
    for member in members:
        await attendance.add(past, member.id, utc_now())
    targets = await crowd.publish(club), club.id, past, other.id
    return Fans(crowd, members, dict(zip(KINDS, targets, strict=True)))


async def test_what_was_acknowledged_is_stored_counted_and_told_once_when_parts_are_killed(
    stack: FaultStack, checker: Checker, fans: Fans, seeded: random.Random
) -> None:
    async def act(member: Person, until: int) -> None:
        while fans.acknowledged.total() < until:
            await fans.toggle(member, seeded.choice(KINDS))

    async def kill(part: str, after: int) -> None:
        async def reached() -> bool:
            return fans.acknowledged.total() >= after

        await eventually(reached, seconds=120, every=0.01)
        await stack.kill(part)

    outbox = stack.database(SERVICE)["outbox"]
    told = {"routingKey": {"$regex": rf"^interactions\.({'|'.join(KINDS)})\."}}
    told_before = await outbox.count_documents(told)
    for place, part in enumerate(seeded.sample(PARTS, len(PARTS))):
        acting = [act(one, TOGGLES_PER_KILL * (place + 1)) for one in fans.members]
        await asyncio.gather(kill(part, int(TOGGLES_PER_KILL * (place + 0.3))), *acting)
    assert await checker.findings() == []
    assert await outbox.count_documents(told) - told_before == fans.acknowledged.total()
    for kind in KINDS:
        await _compare_rows(stack, kind, fans.targets[kind], fans.having(kind))
    await _compare_counters(stack, fans)
    report.note(f"{fans.acknowledged.total()} interactions through kills of {', '.join(PARTS)}")


async def _compare_rows(stack: FaultStack, kind: str, target: str, expected: list[str]) -> None:
    """Check who has something, in interactions and in the copies of other contexts."""
    places: list[tuple[str, str, dict[str, Any]]] = [
        (SERVICE, f"{kind}s", {"eventId" if kind == "review" else "target": target})
    ]
    if kind != "review":
        places.append(("events", "ties", {"target": target, "until": None}))
    if kind in {"like", "follow"}:
        places.append(("notifications", "interests", {"subjectId": target, "active": True}))

    async def has_expected(service: str, collection: str, query: dict[str, Any]) -> bool:
        rows = stack.database(service)[collection].find(query)
        return sorted([row["userId"] async for row in rows]) == expected

    assert await has_expected(*places[0]), kind
    for service, collection, query in places[1:]:
        # A queue counts as empty while its consumer still holds what it has prefetched.
        await eventually(partial(has_expected, service, collection, query), seconds=60)


async def _compare_counters(stack: FaultStack, fans: Fans) -> None:
    club = fans.targets["follow"]
    for kind, collection, counter in (
        ("like", EVENTS, "$likes"),
        ("follow", "users", "$followers"),
        ("review", EVENTS, "$ratings.5"),
    ):
        for name, key in ((collection, fans.targets[kind]), ("days", {"$regex": f"^{club}:"})):
            total = {"$group": {"_id": None, "sum": {"$sum": counter}}}
            stages: list[dict[str, Any]] = [{"$match": {"_id": key}}, total]
            (row,) = await (await stack.database(SERVICE)[name].aggregate(stages)).to_list()
            assert row["sum"] == len(fans.having(kind)), (name, kind)
