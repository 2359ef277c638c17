"""The delayed jobs of account security finish exactly once after a crash at any write.

`tests/faults` cannot reach these jobs, because it cannot advance the clock of a running service.
"""

import dataclasses
import itertools
from collections.abc import AsyncIterator, Awaitable, Callable
from datetime import timedelta
from typing import Any, TypeVar

import pytest

from client import Person, eventually
from fakes import CrashError, Database
from in_process.backend import Backend
from security import test_money, test_support
from security.steps import add_second_factor, keycloak_account
from security.test_account_deletion import delete_with_token, exists_after
from security.test_money import DELAY, Club
from security.test_support import Agent, run_resets, with_factors
from services.contracts.messages import EventCancelled
from services.contracts.security import NoticeKind
from services.kit.messaging import outbox
from services.kit.runtime.clock import utc_now
from services.kit.storage import intents, mongo
from services.users.application.models import REMOVAL
from services.users.application.security.models import SECOND_FACTOR_TYPES
from services.users.storage.security_notices import COLLECTION as NOTICES

T = TypeVar("T")
RESET_AFTER = timedelta(days=4)
RETRY_AFTER = timedelta(days=5)

agent = test_support.agent
club = test_money.club


async def crashes(database: Database, point: int, job: Any, step: str, after: timedelta) -> bool:
    """Run one step of a job at a later time. Return whether it reached the crash point.

    The points are before and after each transaction, and after each write to `database`.
    """

    async def transaction(work: Callable[[], Awaitable[T]]) -> T:
        if mongo.session() is not None:
            return await work()
        database.wrote()
        result: T = await job.transaction(work)
        database.wrote()
        return result

    later = utc_now() + after
    crashing = dataclasses.replace(job, transaction=transaction, clock=lambda: later)
    database.crash_after = point
    try:
        await getattr(crashing, step)()
    except CrashError:
        return True
    finally:
        database.crash_after = 0
    assert point > 1, "nothing was written"
    return False


def keycloak_writes(backend: Backend) -> Database:
    database: Database = backend.dependency("users", "support").accounts._database
    return database


@pytest.mark.parametrize("point", [1, 2])
async def test_delayed_cancellation_is_published_once(club: Club, point: int) -> None:
    await club.wait(DELAY)  # Other tests can have left due work.
    await club.steal("events", "DELETE /{event}")
    assert await crashes(Database(), point, club.cancellations(), "process_due", DELAY)
    await club.wait(DELAY)
    query = {"key": club.event_id, "routingKey": EventCancelled.routing_key}
    assert await club.backend.databases["events"][outbox.COLLECTION].count_documents(query) == 1
    event = await club.cancellations().events.get(club.event_id)
    assert event is not None
    assert (event.status, event.pending_cancellation) == ("CANCELLED", None)


@pytest.mark.parametrize("point", [1, 2])
async def test_delayed_withdrawal_refunds_the_order(club: Club, point: int) -> None:
    await club.wait(DELAY)
    await club.steal("ticketing", "DELETE /ticket-types/{type}")
    assert await crashes(Database(), point, club.withdrawals(), "process_due", DELAY)
    await club.wait(DELAY)
    assert not await club.is_type_on_sale()

    async def is_refunded() -> bool:
        order = await club.withdrawals().orders.get(club.order["id"])
        return all(ticket.status != "ACTIVE" for ticket in order.tickets)

    await eventually(is_refunded)


async def test_delayed_deletion_removes_the_profile_and_the_sign_in(backend: Backend) -> None:
    job = backend.dependency("users", "deletion_requests")
    await exists_after(backend, backend.unregistered_member(), days=8)
    for point in itertools.count(1):
        person = await backend.register()
        await delete_with_token(backend, person)
        database = keycloak_writes(backend)
        has_crashed = await crashes(database, point, job, "delete_next", timedelta(days=8))

        assert not await exists_after(backend, person, days=8)
        rows = backend.databases["users"][intents.COLLECTION]
        if intent := await rows.find_one({"kind": REMOVAL, "subject": person.id}):
            await job.account_deletion.recover(person.id, intent)
        assert await job.accounts.find_by_user_id(person.id) is None, point
        if not has_crashed:
            break


async def crashed_resets(agent: Agent) -> AsyncIterator[Person]:
    """Yield a new user after each crash point of a reset. Its retry is due in `RETRY_AFTER`."""
    backend = agent.backend
    job = backend.dependency("users", "support")
    await run_resets(backend, RETRY_AFTER)
    for point in itertools.count(1):
        user = await with_factors(backend)
        await agent.request_reset(user)
        if not await crashes(keycloak_writes(backend), point, job, "complete_next", RESET_AFTER):
            return
        yield user


async def removal_notices(backend: Backend, user: Person) -> int:
    await backend.drain()
    query = {"recipientIds": user.id, "kind": NoticeKind.SECOND_FACTOR_REMOVED}
    return await backend.databases["users"][NOTICES].count_documents(query)


async def test_retried_reset_notifies_once_and_keeps_a_new_factor(
    backend: Backend, agent: Agent
) -> None:
    async for user in crashed_resets(agent):
        add_second_factor(backend, user, "new phone", days_ago=-RESET_AFTER.days)
        await run_resets(backend, RETRY_AFTER)
        factors = keycloak_account(backend, user).second_factors
        assert [factor.id for factor in factors] == ["new phone"]
        assert await removal_notices(backend, user) == 1


async def test_reset_that_is_cancelled_after_a_crash_has_removed_nothing_unnoticed(
    backend: Backend, agent: Agent
) -> None:
    async for user in crashed_resets(agent):
        await agent.call("DELETE", user, "second-factor-reset")
        await run_resets(backend, RETRY_AFTER)
        account = keycloak_account(backend, user)
        if len(account.second_factors) < len(SECOND_FACTOR_TYPES):
            assert (await removal_notices(backend, user), account.sessions) == (1, [])
