"""Notices when the provider cannot pay a connected account's money to the organizer's bank.

Ticketing polls, so that an installation needs no second webhook endpoint for Connect events.
"""

from dataclasses import dataclass
from datetime import timedelta

from msgspec.structs import replace

from services.contracts.errors import UnavailableError
from services.contracts.messages import PayoutUpdated
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.accounting.application.payout_guard import PayoutGuard
from services.ticketing.accounting.domain.bank_payouts import BankPayout, unresolved_failures
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.gateways.stripe_connect import StripeConnect
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements

CHECK_INTERVAL = timedelta(hours=6)
# How long after a transfer its bank payout can fail. This covers a monthly payout schedule.
WATCH_PERIOD = timedelta(days=45)

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class BankPayoutMonitor:
    """Stores a seller's failed bank payouts, and notifies the seller once of each.

    The job also looks for new bank accounts, so that a pause starts long before the next payout.
    """

    sellers: MongoSellers
    settlements: MongoSettlements
    provider: StripeConnect
    guard: PayoutGuard
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def run(self) -> None:
        """Check sellers in the background until cancelled."""
        await self.sellers.bank_check_poller.run(self.process_next_due)

    async def process_next_due(self) -> bool:
        """Check one seller. Return False if none is due."""
        now = self.clock()
        seller = await self.sellers.claim_bank_check(now, until=now + CHECK_INTERVAL)
        if seller is None:
            return False
        # Stripe limits read requests, so only accounts that can have a payout are polled.
        since = now - WATCH_PERIOD
        is_paid = seller.failed_bank_payouts or await self.settlements.has_transfer(
            seller.id, since
        )
        try:
            if is_paid or seller.bank_keys is None or await self.settlements.has_unpaid(seller.id):
                seller = await self.guard.check_bank_accounts(seller)
            if is_paid:
                await self.check(seller)
        except UnavailableError as error:
            log.warning("bank payout check postponed", seller=seller.id, error=str(error))
        return True

    async def check(self, seller: Seller) -> Seller:
        """Fetch a seller's bank payouts, and return the seller with the current failures.

        Raises:
            UnavailableError: the provider is unavailable.
        """
        failures: tuple[BankPayout, ...] = ()
        if seller.account_state in {"active", "restricted"}:
            failures = unresolved_failures(await self.provider.list_bank_payouts(seller.account_id))
        if failures == seller.failed_bank_payouts:
            return seller

        async def work() -> Seller:
            stored = await self.sellers.get(seller.id)
            known_ids = {payout.id for payout in stored.failed_bank_payouts}
            changed = replace(stored, failed_bank_payouts=failures)
            await self.sellers.save(changed)
            for payout in failures:
                if payout.id not in known_ids and stored.user_id:
                    await self.outbox.append(_message(stored, payout), key=payout.id, version=1)
            return changed

        return await self.transaction(work)


def _message(seller: Seller, payout: BankPayout) -> PayoutUpdated:
    return PayoutUpdated(
        event_id="",
        creator_id=seller.user_id,
        outcome="bank-failed",
        amount=payout.major_amount,
        currency=payout.currency,
    )
