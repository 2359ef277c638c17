"""Pays out settlements that are due, and resolves payouts whose outcome is unknown (ADR 73)."""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import NotFoundError, UnavailableError
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.ticketing.accounting.application.bookkeeping import Bookkeeping
from services.ticketing.accounting.application.debt_recovery import DebtRecovery, SellerIdentities
from services.ticketing.accounting.application.funds import UNCHECKED_FUNDS, Funds, PayoutFunds
from services.ticketing.accounting.application.payout_guard import PayoutGuard
from services.ticketing.accounting.application.sellers import SellerUseCases
from services.ticketing.accounting.application.settlement_writer import SettlementWriter
from services.ticketing.accounting.domain import settlements
from services.ticketing.accounting.domain.provider_records import (
    PayoutRejectedError,
    PayoutTransfer,
)
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.domain.settlements import (
    BALANCE_INSUFFICIENT,
    SEND_TIMEOUT,
    Payout,
    Settlement,
)
from services.ticketing.accounting.gateways.stripe_connect import StripeConnect
from services.ticketing.accounting.storage.debts import MongoDebts
from services.ticketing.accounting.storage.reconciliation import MongoMatches
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.application.ports import Events, TicketTypes
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.fees import PaymentSettings

# How often a settlement is checked while it waits for a payout account, funds or a debt, and
# while it waits for anything else. The second check notices a changed payout delay or mode.
ACCOUNT_CHECK_INTERVAL = timedelta(hours=1)
IDLE_CHECK_INTERVAL = timedelta(days=1)

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class PayoutUseCases:
    """The background job that moves settlements through their states."""

    events: Events
    ticket_types: TicketTypes
    sellers: MongoSellers
    seller_use_cases: SellerUseCases
    guard: PayoutGuard
    settlements: MongoSettlements
    settlement_writer: SettlementWriter
    bookkeeping: Bookkeeping
    matches: MongoMatches
    debts: MongoDebts
    recovery: DebtRecovery
    identities: SellerIdentities
    funds: PayoutFunds
    provider: StripeConnect
    payment_settings: PaymentSettings
    transaction: Transaction
    clock: Clock = utc_now

    @property
    def _sends_transfers(self) -> bool:
        return self.payment_settings.payout_mode == "connect"

    async def run(self) -> None:
        """Process settlements in the background until cancelled."""
        await self.settlements.poller.run(self.process_next_due)

    async def recover(self) -> None:
        """Record the payouts that a restore lost, and then book the replayed refunds.

        All debts are then known before the first payout. This never writes to the provider.

        Raises:
            UnavailableError: the provider is unavailable.
        """
        if self._sends_transfers:
            async for settlement in self.settlements.iter_open():
                await self._look_up_transfers(settlement.id)
        while await self.bookkeeping.book_next():
            pass

    async def process_next_due(self) -> bool:
        """Process one settlement. Return False if none is due.

        After a provider outage, the settlement is processed again when its claim expires.
        """
        settlement = await self.settlements.claim_due(self.clock())
        if settlement is None:
            return False
        try:
            await self._process(settlement)
        except UnavailableError as error:
            log.warning("payment provider unavailable", event_id=settlement.id, error=str(error))
        return True

    async def _process(self, settlement: Settlement) -> None:
        event_id = settlement.id
        is_due = (await self._with_due_date(settlement)).is_due
        is_payable = is_due and settlement.owed > 0
        if is_payable and await self._has_scheduled_refunds(event_id):
            return
        # The lookup precedes every payout, because a restore can lose the record of a transfer.
        if settlement.in_flight or (is_due and self._sends_transfers):
            await self._look_up_transfers(event_id)
        funds = await self._prepare_payout(settlement) if is_payable else None
        settlement = await self._get(event_id)
        if settlement.debt:
            await self._recover_debt(settlement)
        payout = await self.transaction(partial(self._advance, event_id, funds))
        if payout is not None:
            await self._send(settlement, payout)
        elif (await self._get(event_id)).debt > settlement.debt:
            await self.settlements.wake(event_id)  # More was refunded during the recovery.

    async def _prepare_payout(self, settlement: Settlement) -> Funds | None:
        """Fetch the seller's account, book the event's orders, and return the funds to pay from.

        Return None while payouts are paused.
        """
        seller = await self.seller_use_cases.refresh(await self.sellers.get(settlement.seller_id))
        seller = await self.guard.check_bank_accounts(seller)
        if seller.is_paused(self.clock()):
            return None
        await self.identities.remember(seller)
        if not self._sends_transfers or seller.account_state == "active":
            await self.bookkeeping.book_event(settlement.id)
        if not self._sends_transfers or seller.account_state != "active":
            return UNCHECKED_FUNDS
        return await self.funds.of(await self._get(settlement.id))

    async def _recover_debt(self, settlement: Settlement) -> None:
        seller = await self.sellers.get(settlement.seller_id)
        if not seller.identity_keys:  # Release 0.2.0 stored none at its payouts.
            await self.identities.remember(seller)
        await self.recovery.recover(settlement)

    async def _with_due_date(self, settlement: Settlement) -> Settlement:
        event = await self.events.get(settlement.id) or Event(title=settlement.title)
        delay = self.payment_settings.payout_delay
        payable_at = settlements.payable_at(event, delay, settlement.announced_end)
        payable_at = payable_at or settlement.payable_at
        is_due = payable_at <= self.clock()
        return replace(settlement, title=event.title, payable_at=payable_at, is_due=is_due)

    async def _has_scheduled_refunds(self, event_id: str) -> bool:
        for ticket_type in await self.ticket_types.list_all_by_event(event_id):
            if await self.ticket_types.scheduled_refund_status(ticket_type.id):
                return True
        return False

    async def _look_up_transfers(self, event_id: str) -> None:
        started_at = self.clock()
        transfers = await self.provider.list_transfers(event_id)
        for transfer in transfers:
            await self._record_transfer(event_id, transfer)
        await self.recovery.book_reversals(event_id, transfers)
        await self._update(event_id, lambda stored: stored.after_lookup(started_at))

    async def _record_transfer(self, event_id: str, transfer: PayoutTransfer) -> None:
        subject = transfer.payout_id or transfer.id
        await self._update(event_id, lambda stored: stored.with_transfer(transfer), subject)

    async def _update(
        self, event_id: str, change: Callable[[Settlement], Settlement], subject: str = ""
    ) -> None:
        async def work() -> None:
            before = await self._get(event_id)
            await self.settlement_writer.write(before, change(before), subject or event_id)

        await self.transaction(work)

    async def _advance(self, event_id: str, funds: Funds | None) -> Payout | None:
        """Deduct the seller's debt, and record and return the payout to send, if there is one.

        Args:
            event_id: the settlement's ID.
            funds: None unless this pass has looked up the transfers and fetched the account.
        """
        now = self.clock()
        before = await self._get(event_id)
        after = await self._with_due_date(before)
        holds = await self.settlements.holds()
        if holds.covers(after):
            await self._postpone(before, after, now)
            if (pause := holds.pauses.get(after.seller_id)) and pause.ends_at > now:
                await self.settlements.wake(event_id, pause.ends_at)
            return None
        if after.is_due and after.owed > 0 and funds is None:
            await self.settlements.schedule(event_id, now)
            return None
        seller = await self.sellers.get(after.seller_id)
        after = after.with_netted(seller.debt(after.currency))
        after = after.with_debt_hold(has_debt=await self._has_other_debt(seller, after.currency))
        must_send = self._sends_transfers and after.may_send(now) and not after.is_held_for_debt
        after = replace(after, is_blocked=must_send and seller.account_state != "active")
        if must_send and not after.is_blocked and funds is not None:
            after = _with_new_payout(after, seller, funds, now)
        after = await self.settlement_writer.write(before, after, event_id)
        awaits_funds = must_send and after.may_send(now)
        await self.settlements.schedule(
            event_id, _next_check(after, now, awaits_funds=awaits_funds)
        )
        return None if before.in_flight else after.in_flight

    async def _has_other_debt(self, seller: Seller, currency: str) -> bool:
        """Return whether a debt exists that cannot be deducted from a payout in a currency."""
        if any(debt for code, debt in seller.debts.items() if code != currency):
            return True
        return bool(await self.debts.linked_debtors(seller))

    async def _postpone(self, before: Settlement, after: Settlement, now: datetime) -> None:
        """Update only the due date of a held settlement. Lifting the hold wakes it."""
        after = await self.settlement_writer.write(before, after, after.id)
        await self.settlements.schedule(after.id, _next_check(after, now))

    async def _send(self, settlement: Settlement, payout: Payout) -> None:
        event_id = settlement.id
        try:
            transfer = await self.provider.create_transfer(
                payout_id=payout.id,
                event_id=event_id,
                amount=payout.amount,
                currency=settlement.currency,
                destination=payout.destination,
                rate=await self.matches.payout_rate(settlement),
            )
        except PayoutRejectedError as error:
            reason = str(error)
            log.warning("payout failed", payout=payout.id, reason=reason)
            now = self.clock()
            await self._update(event_id, lambda stored: stored.with_failure(payout.id, reason, now))
        except UnavailableError as error:
            log.warning("payout outcome unknown", payout=payout.id, error=str(error))
            await self._update(event_id, lambda stored: stored.with_unknown_outcome(payout.id))
        else:
            log.info("payout sent", payout=payout.id, transfer=transfer.id)
            await self._record_transfer(event_id, transfer)

    async def _get(self, event_id: str) -> Settlement:
        settlement = await self.settlements.get(event_id)
        if settlement is None:
            raise NotFoundError("no such settlement")
        return settlement


def _with_new_payout(
    settlement: Settlement, seller: Seller, funds: Funds, now: datetime
) -> Settlement:
    """Return a copy with a payout to send, or a failed one. Pending funds only delay it."""
    if funds.available < settlement.owed <= funds.expected:
        return settlement
    payout = Payout(
        id=settlement.next_payout_id(),
        amount=settlement.owed,
        state="sending",
        created_at=now,
        destination=seller.account_id,
    )
    sending = settlement.with_payout(payout)
    if payout.amount <= funds.available:
        return sending
    return sending.with_failure(payout.id, BALANCE_INSUFFICIENT, now)


def _next_check(
    settlement: Settlement, now: datetime, *, awaits_funds: bool = False
) -> datetime | None:
    if settlement.in_flight:
        return now + SEND_TIMEOUT
    if not settlement.is_due:
        return min(settlement.payable_at, now + IDLE_CHECK_INTERVAL)
    if settlement.owed <= 0:
        return None
    if settlement.is_blocked or settlement.is_held_for_debt or awaits_funds:
        return now + ACCOUNT_CHECK_INTERVAL
    retry_at = settlement.retry_at
    return retry_at if retry_at and retry_at > now else now + IDLE_CHECK_INTERVAL
