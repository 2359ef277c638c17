"""A change of the payout details pauses payouts, and an owner's objection undoes it."""

from datetime import timedelta
from functools import partial
from unittest.mock import AsyncMock, patch

import pytest
from msgspec.structs import replace

from fault_injection import SimulatedCrashError
from services.contracts.errors import ConflictError
from services.kit.restore_hooks import Restore
from services.ticketing.accounting.domain.sellers import SellerDetails
from services.ticketing.accounting.gateways.stripe_recovery import StripeRecovery
from services.ticketing.core.storage.upgrade import MongoUpgrade
from ticketing import money_harness
from ticketing.money_harness import CLUB, NO_FEE, URL, Platform, as_user

pytestmark = pytest.mark.shared_database

platform = money_harness.platform
EVENT = "event"
GUARDED = replace(NO_FEE, objection_period=timedelta(hours=72))
THIEF = SellerDetails(legal_name="Thief", address="Via Buia 1", country="IT", email="t@example.com")
UNTIL_DUE = {"hours": 24 + 6 + 72}
PAUSE = {"hours": 72, "minutes": 15}


@pytest.fixture
async def account_id(platform: Platform) -> str:
    """Onboard a club and sell a ticket. Its payout is due in an hour, after the first pause."""
    platform.restart(GUARDED)
    account_id = await platform.onboard()
    await platform.sell(EVENT, 80)
    await platform.wait(hours=UNTIL_DUE["hours"] - 1)
    return account_id


async def is_paid(platform: Platform) -> bool:
    return (await platform.settlement(EVENT)).paid > 0


async def set_details(platform: Platform, details: SellerDetails) -> None:
    await platform.pod.accounting.seller_use_cases.set_details(as_user(CLUB), CLUB, details)


def set_bank_account(platform: Platform, account_id: str, number: str) -> None:
    platform.simulator.transfers.funds.set_bank_account(account_id, number)


async def object_to_change(platform: Platform) -> None:
    guard = platform.pod.accounting.payout_guard
    await platform.database.transaction(partial(guard.apply_objection, CLUB))


async def notices(platform: Platform, kind: str) -> int:
    envelopes = await platform.published("security.notice.requested")
    return sum(envelope["payload"]["kind"] == kind for envelope in envelopes)


async def audited_bank_changes(platform: Platform) -> int:
    envelopes = await platform.published("audit.action.recorded")
    return sum(item["payload"]["action"] == "seller.change-bank-account" for item in envelopes)


async def test_bank_account_changed_at_the_provider_pauses_the_payout(
    platform: Platform, account_id: str
) -> None:
    set_bank_account(platform, account_id, "new")
    await platform.wait(hours=1)
    assert await notices(platform, "bank-account-changed") == 2
    assert await audited_bank_changes(platform) == 2
    await platform.wait(hours=72)
    assert not await is_paid(platform)
    await platform.wait(minutes=15)
    assert await is_paid(platform)


# The jobs run three transactions, with a crash point before and after each.
@pytest.mark.parametrize("point", range(1, 7))
async def test_crash_neither_skips_nor_repeats_the_pause(
    platform: Platform, account_id: str, point: int
) -> None:
    set_bank_account(platform, account_id, "new")
    platform.database.crash_in = point
    with pytest.raises(SimulatedCrashError):
        await platform.wait(hours=1)
    platform.restart()
    await platform.wait(hours=1)
    assert await notices(platform, "bank-account-changed") == 2
    assert await audited_bank_changes(platform) == 2
    assert platform.transfers() == []
    await platform.wait(**PAUSE)
    assert len(platform.transfers()) == 1


async def test_disputed_bank_account_is_never_paid_until_it_is_replaced(
    platform: Platform, account_id: str
) -> None:
    set_bank_account(platform, account_id, "thief")
    await platform.wait(hours=1)
    await object_to_change(platform)
    await set_details(platform, THIEF)  # An unrelated change does not end the dispute.
    await platform.wait(days=30)
    assert not await is_paid(platform)
    set_bank_account(platform, account_id, "club")
    await platform.wait(days=1)
    assert not await is_paid(platform)
    await platform.wait(**PAUSE)
    assert await is_paid(platform)


async def test_administrator_resumes_disputed_payouts(platform: Platform, account_id: str) -> None:
    set_bank_account(platform, account_id, "new")
    await platform.wait(hours=1)
    await object_to_change(platform)
    seller = await platform.seller()
    await platform.pod.accounting.payout_guard.resume(as_user("admin"), seller.id)
    await platform.run_jobs()
    assert await is_paid(platform)


@pytest.mark.usefixtures("account_id")
async def test_second_change_does_not_defeat_the_objection_to_the_first(platform: Platform) -> None:
    original = (await platform.seller()).details
    await set_details(platform, THIEF)
    await set_details(platform, replace(THIEF, address="Via Buia 2"))
    await platform.wait(hours=2)
    assert not await is_paid(platform)
    await object_to_change(platform)
    assert (await platform.seller()).details == original
    await platform.wait(**PAUSE)
    assert await is_paid(platform)


@pytest.mark.usefixtures("account_id")
async def test_unchanged_details_do_not_pause_payouts(platform: Platform) -> None:
    await set_details(platform, (await platform.seller()).details or THIEF)
    await platform.wait(hours=1)
    assert await is_paid(platform)


async def test_objection_to_the_first_set_up_discards_the_account(platform: Platform) -> None:
    platform.restart(GUARDED)
    stolen_id = await platform.onboard()
    await platform.sell(EVENT, 80)
    await object_to_change(platform)
    await platform.wait(days=10)
    assert not await is_paid(platform)
    own_id = await platform.onboard()  # The same details must not return the same account.
    await platform.wait(**PAUSE)
    assert own_id != stolen_id
    assert [payout.destination for payout in (await platform.settlement(EVENT)).payouts] == [own_id]


async def test_manual_payout_cannot_be_recorded_during_a_pause(platform: Platform) -> None:
    platform.restart(replace(GUARDED, payout_mode="manual"))
    await platform.sell(EVENT, 80)
    await platform.wait(**UNTIL_DUE)
    await set_details(platform, THIEF)
    await object_to_change(platform)
    await platform.wait(days=30)
    with pytest.raises(ConflictError, match="paused"):
        await platform.pod.payout_commands.record(EVENT, 80, "transfer")
    await set_details(platform, replace(THIEF, legal_name="Club"))
    await platform.wait(**PAUSE)
    assert (await platform.pod.payout_commands.record(EVENT, 80, "transfer")).paid


@pytest.mark.usefixtures("account_id")
async def test_link_pauses_payouts_if_the_provider_hides_the_bank_accounts(
    platform: Platform,
) -> None:
    sellers = platform.pod.accounting.seller_use_cases
    await sellers.open_dashboard(as_user(CLUB), CLUB)
    assert await notices(platform, "payout-account-opened") == 1
    assert not (await platform.seller()).is_paused(platform.clock())
    with patch.object(StripeRecovery, "bank_fingerprints", AsyncMock(return_value=[])):
        await sellers.start_onboarding(as_user(CLUB), CLUB, URL)
    assert (await platform.seller()).is_paused(platform.clock())


async def test_pause_blocks_the_rollback(platform: Platform, account_id: str) -> None:
    upgrade = MongoUpgrade(platform.database)
    await upgrade.remove_block()
    set_bank_account(platform, account_id, "new")
    await platform.wait(hours=1)
    assert await upgrade.get_block() is not None


@pytest.mark.usefixtures("account_id")
async def test_bank_account_from_an_earlier_release_is_trusted(platform: Platform) -> None:
    await platform.database["sellers"].update_many({}, {"$unset": {"bankKeys": "", "pause": ""}})
    await platform.wait(hours=1)
    assert await is_paid(platform)


@pytest.mark.usefixtures("account_id")
async def test_restore_restarts_a_pause_that_expired_during_the_outage(platform: Platform) -> None:
    original = (await platform.seller()).details
    await set_details(platform, THIEF)
    restore = Restore(id="restore", target=platform.clock())
    platform.clock.advance(days=4)
    await platform.pod.accounting.payout_guard.restart_pauses(restore, AsyncMock())
    await platform.run_jobs()
    assert not await is_paid(platform)
    await object_to_change(platform)
    assert (await platform.seller()).details == original
