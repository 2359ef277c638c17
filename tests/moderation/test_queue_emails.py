"""Emails that notify administrators of reports, appeals and waiting sellers."""

from typing import Any

import pytest

from client import Client, Person, eventually
from in_process.backend import Backend
from local import demo_administrator
from moderation.administrators import administrator
from moderation.steps import Administrator, appeal, body_of, notice, report
from services.contracts.roles import ADMIN
from services.kit.storage.mongo import Mongo
from services.users.application.moderation.queue_emails import MIN_INTERVAL, QUOTA_KEY
from services.users.storage.accounts import MongoCounters
from teams.steps import join, verify_email


async def notice_ids(backend: Backend, person: Person) -> list[str]:
    query = {"key": {"$regex": f"^queue:.*:{person.id}$"}}
    return sorted(await backend.databases["users"]["outbox"].distinct("key", query))


async def next_email(backend: Backend, person: Person) -> Any:
    """End the current interval, and return the email that an administrator then receives."""
    count = len(await notice_ids(backend, person))
    queue_emails = backend.dependency("users", "notice_emails").queue_emails
    await queue_emails.counters.reset(QUOTA_KEY)
    await queue_emails.request_due()

    async def new_ids() -> list[str]:
        return (await notice_ids(backend, person))[count:]

    (notice_id,) = await eventually(new_ids)
    return body_of(await notice(backend, notice_id))


async def test_administrators_get_one_email_per_interval_and_none_about_themselves(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    admin = await backend.administrator()
    club = await backend.register("organization")
    troll = await backend.register()
    await verify_email(backend, club)
    team_admin = await join(backend, club, "scanner")
    queue_emails = backend.dependency("users", "notice_emails").queue_emails
    monkeypatch.setitem(queue_emails.accounts.role_members, ADMIN, [admin.id, team_admin.id])
    # Start an interval, and drop the items of other tests.
    await backend.drain()
    await queue_emails.counters.reset(QUOTA_KEY)
    await queue_emails.counters.increment(QUOTA_KEY, MIN_INTERVAL)
    await queue_emails.items.take()
    admin_ids = await notice_ids(backend, admin)

    for target in (club, club, club, troll, admin):
        body_of(await report(backend, "profile", target.id))
    moderator = Administrator(backend, admin)
    case = body_of(await moderator.decide(await moderator.case_of(troll.id), "hide"))
    body_of(await appeal(backend, troll, case["decisions"][0]["id"]))
    body_of(await backend.set_seller(club))
    path = f"/organizations/{club.id}/seller/verification"
    body_of(await backend.ticketing("POST", path, headers=club.auth))
    await backend.drain()
    assert not await queue_emails.request_due()
    assert await notice_ids(backend, admin) == admin_ids

    email = await next_email(backend, admin)
    counts = ["Cases with new reports: 2", "New appeals: 1", "New verification requests: 1"]
    assert (email["email"], email["paragraphs"][:-1]) == (admin.email, counts)
    other = body_of(await notice(backend, (await notice_ids(backend, team_admin))[-1]))
    assert other["paragraphs"][:-1] == counts[:2]
    await moderator.resolve(troll.id, "reversed")


async def test_report_is_emailed_to_the_administrator_in_keycloak(product: Client) -> None:
    troll = await product.register()
    await administrator(product)
    earlier = len(await product.mails(demo_administrator.EMAIL))
    database = Mongo(product.servers.environment("users")["MONGO_URL"], service="test")
    await MongoCounters(database).reset(QUOTA_KEY)
    await database.close()

    body_of(await report(product, "profile", troll.id))

    async def is_emailed() -> bool:
        mails = await product.mails(demo_administrator.EMAIL)
        return len(mails) > earlier and "Cases with new reports" in str(mails)

    await eventually(is_emailed)
