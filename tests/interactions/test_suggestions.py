"""People to follow: the ranking, who is left out, the opt-out, and the cost of the query."""

from datetime import timedelta
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

from examined import examined
from in_process.backend import Backend
from interactions.test_storage import as_caller
from recovery.test_revocations import after_target
from services.contracts.moderation import ActiveRestrictions
from services.interactions.app import build_use_cases
from services.interactions.application.suggestions import FOLLOWS_PER_MUTUAL
from services.interactions.domain import Event, User
from services.interactions.storage.stores import INDEXES, mongo_stores
from services.interactions.storage.suggestions import MongoSuggestions
from services.kit import database_context
from services.kit.messaging.outbox import Outbox
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo

MEMBERS = ("me", "ada", "bo", "cleo", "dan", "eve")


class Community:
    def __init__(self, database: Mongo) -> None:
        self.restrictions = AsyncMock(active=ActiveRestrictions())
        self.restrictions.measures.return_value = set()
        self.stores = mongo_stores(database, Outbox(database), self.restrictions, "http://media")
        self.use_cases = build_use_cases(self.stores)

    async def follow(self, user_id: str, *followed_ids: str) -> None:
        for followed_id in followed_ids:
            await self.use_cases.follows.follow(as_caller(user_id), user_id, followed_id)

    async def opt_out(self, user_id: str, *, value: bool = True) -> None:
        await self.use_cases.privacy.change(
            as_caller(user_id), user_id, likes=False, attendance=False, hides_from_suggestions=value
        )

    async def suggested(self) -> list[tuple[str, set[str]]]:
        suggestions = await self.use_cases.suggestions.list_for_user(as_caller("me"), "me")
        return [(member.id, {item.id for item in mutuals}) for member, mutuals in suggestions]


@pytest.fixture
async def community(database: Mongo) -> Community:
    """The viewer follows Ada and Bo. Both follow Cleo, and Bo also follows Dan."""
    await database.ensure_indexes({**database_context.INDEXES, **INDEXES})
    community = Community(database)
    for name in MEMBERS:
        await community.stores.users.put(name, User(role="member", name=name), 1)
    await community.stores.users.put("club", User(role="organization"), 1)
    await community.follow("me", "ada", "bo")
    await community.follow("ada", "cleo")
    await community.follow("bo", "cleo", "dan")
    return community


async def test_only_follows_between_members_suggest_a_member(community: Community) -> None:
    await community.follow("ada", "me", "bo", "club")
    await community.follow("me", "club")
    await community.follow("club", "eve")
    await community.stores.events.put("e", Event(creator_id="club", status="COMPLETED"), 1)
    for name in ("me", "ada", "eve"):
        await community.stores.likes.add("e", name, utc_now())
        await community.stores.attendance.add("e", name, utc_now())
    await community.stores.users.put("band", User(role="organization"), 1)
    await community.follow("bo", "band")
    assert await community.suggested() == [("cleo", {"ada", "bo"}), ("dan", {"bo"})]


@pytest.mark.parametrize("is_reversed", [False, True])
async def test_block_removes_a_suggestion_or_a_reason(
    community: Community, *, is_reversed: bool
) -> None:
    for other_id, expected in (("dan", {"ada", "bo"}), ("ada", {"bo"})):
        blocker, blocked = (other_id, "me") if is_reversed else ("me", other_id)
        await community.use_cases.follows.block(as_caller(blocker), blocker, blocked)
        assert await community.suggested() == [("cleo", expected)]


async def test_hidden_and_erased_accounts_are_neither_suggested_nor_a_reason(
    community: Community,
) -> None:
    community.restrictions.active = ActiveRestrictions(hidden_users=frozenset({"ada", "dan"}))
    assert await community.suggested() == [("cleo", {"bo"})]
    community.restrictions.active = ActiveRestrictions()
    suspended = replace(as_caller("me"), is_suspended=True)
    assert await community.use_cases.suggestions.list_for_user(suspended, "me") == []
    for user_id in ("ada", "dan"):
        await community.use_cases.user_data.erase(user_id)
    assert await community.suggested() == [("cleo", {"bo"})]


async def test_restore_keeps_later_opt_outs_but_not_withdrawn_ones(
    community: Community, database: Mongo
) -> None:
    for user_id in ("cleo", "dan"):
        await community.opt_out(user_id)
        await community.opt_out(user_id, value=False)
    hook = MongoSuggestions(database).reapply_revocations
    async with after_target(database, "users", hook):
        await community.opt_out("cleo")
    assert await community.suggested() == [("dan", {"bo"})]


async def test_query_reads_only_the_newest_follows_of_a_mutual(
    community: Community, database: Mongo
) -> None:
    long_ago = utc_now() - timedelta(days=1)
    await database["follows"].insert_many(
        {"_id": f"u{number}:bo", "target": f"u{number}", "userId": "bo", "createdAt": long_ago}
        for number in range(20 * FOLLOWS_PER_MUTUAL)
    )
    async with examined(database) as totals:
        assert len(await community.suggested()) == 2
    assert max(totals.documents, totals.keys) < 4 * FOLLOWS_PER_MUTUAL


async def test_opt_out_outlasts_an_old_client_and_a_profile_change(backend: Backend) -> None:
    viewer, mutual, member = [await backend.register() for _ in range(3)]
    await backend.drain()
    for user, followed in ((viewer, mutual), (mutual, member)):
        path = f"/users/{user.id}/following"
        await backend.interactions(
            "POST", path, json={"followedId": followed.id}, headers=user.auth
        )

    async def suggested() -> list[tuple[str, str, int]]:
        path = f"/users/{viewer.id}/suggestions"
        items = (await backend.interactions("GET", path, headers=viewer.auth)).json()["items"]
        return [
            (item["member"]["userId"], item["followedBy"]["userId"], item["mutualCount"])
            for item in items
        ]

    assert await suggested() == [(member.id, mutual.id, 1)]
    path = f"/users/{viewer.id}/suggestions"
    assert (await backend.interactions("GET", path, headers=mutual.auth)).status_code == 403

    path = f"/users/{member.id}/privacy"
    old_fields = {"hidesLikes": False, "hidesAttendance": False}
    for body in (old_fields | {"hidesFromSuggestions": True}, old_fields):
        await backend.interactions("PUT", path, json=body, headers=member.auth)
    renamed = await backend.users(
        "PUT",
        f"/{member.id}",
        json={"accountDTO": {"darkMode": True, "language": "en"}, "profileDTO": {"name": "Zelda"}},
        headers=member.auth,
    )
    assert renamed.is_success, renamed.text
    await backend.drain()
    assert await suggested() == []
    settings = await backend.interactions("GET", path, headers=member.auth)
    assert settings.json()["hidesFromSuggestions"] is True
