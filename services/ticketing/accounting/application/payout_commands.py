"""What an administrator can do to a settlement from the command line."""

from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.ticketing.accounting.application.settlement_writer import SettlementWriter
from services.ticketing.accounting.domain.settlements import Payout, Settlement
from services.ticketing.accounting.storage.bank_transfers import BankTransfer, BankTransferLog
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.domain import money

MAX_REFERENCE = 140


@dataclass(frozen=True, kw_only=True)
class PayoutCommands:
    """Records bank transfers and retries failed payouts."""

    settlements: MongoSettlements
    settlement_writer: SettlementWriter
    transfer_log: BankTransferLog
    transaction: Transaction
    clock: Clock = utc_now

    async def record(self, event_id: str, amount: float, reference: str) -> Settlement:
        """Record a bank transfer in major units, once per reference.

        The amount can exceed what is owed by now, because a refund or an automatic payout may have
        followed the transfer. The excess becomes the seller's debt.

        Raises:
            NotFoundError: the event has no settlement.
            InvalidError: the amount is zero, or more than buyers paid.
            ConflictError: the settlement is on hold or not due, a payout is in flight, or the
                reference was recorded with another amount.
        """
        reference = texts.line("reference", reference, MAX_REFERENCE)

        async def work() -> Settlement:
            settlement = await self._get(event_id)
            unpaid = settlement.totals.received - settlement.paid_by_bank
            minor_amount = money.minor("amount", amount, settlement.currency, maximum=2**53)
            for payout in settlement.payouts:
                if payout.reference == reference:
                    if payout.amount != minor_amount:
                        raise ConflictError("reference: was recorded with another amount")
                    return settlement
            await self._check_not_held(settlement)
            if not settlement.is_due or settlement.in_flight:
                raise ConflictError(f"the settlement is {settlement.state}, not due")
            if not 0 < minor_amount <= unpaid:
                owed = money.major(settlement.owed, settlement.currency)
                raise InvalidError(f"amount: {owed} {settlement.currency} is owed", field="amount")
            transfer = BankTransfer(
                subject_id=event_id,
                amount=minor_amount,
                reference=reference,
                recorded_at=self.clock(),
            )
            return await self._apply(settlement, transfer)

        return await self.transaction(work)

    async def reapply(self, _: Restore, report: Report) -> None:
        """Record the bank transfers again that were recorded after the target of a restore."""

        async def work(transfer: BankTransfer) -> str | None:
            settlement = await self.settlements.get(transfer.subject_id)
            if settlement is None:
                return "bank payout lost"
            if any(payout.reference == transfer.reference for payout in settlement.payouts):
                return None
            await self._apply(settlement, transfer)
            return "bank payout repeated"

        async for transfer in self.transfer_log.restored():
            if kind := await self.transaction(partial(work, transfer)):
                await report(Finding(kind=kind, subject=transfer.subject_id))

    async def _apply(self, settlement: Settlement, transfer: BankTransfer) -> Settlement:
        payout = Payout(
            id=settlement.next_payout_id(),
            amount=transfer.amount,
            state="sent",
            created_at=transfer.recorded_at,
            reference=transfer.reference,
        )
        await self.transfer_log.add(transfer)
        paid = replace(settlement.with_payout(payout), is_blocked=False)
        return await self.settlement_writer.write(settlement, paid, payout.id)

    async def retry(self, event_id: str) -> Settlement:
        """Let a failed payout be attempted again immediately.

        Raises:
            NotFoundError: the event has no settlement.
            ConflictError: the settlement is on hold, or has not failed.
        """

        async def work() -> Settlement:
            settlement = await self._get(event_id)
            await self._check_not_held(settlement)
            if settlement.state != "failed":
                raise ConflictError(f"the settlement is {settlement.state}, not failed")
            retried = replace(settlement, retry_at=self.clock())
            retried = await self.settlement_writer.write(settlement, retried, event_id)
            await self.settlements.wake(event_id)
            return retried

        return await self.transaction(work)

    async def _check_not_held(self, settlement: Settlement) -> None:
        holds = await self.settlements.holds()
        if settlement.seller_id in holds.pauses:
            raise ConflictError("the payout is paused, because the payout details have changed")
        if holds.is_held(settlement):
            raise ConflictError("the payout is on hold: reverse the moderation decision first")
        if settlement.is_held_for_debt:
            raise ConflictError("the payout is on hold for a debt: release it in the admin area")

    async def _get(self, event_id: str) -> Settlement:
        settlement = await self.settlements.get(event_id)
        if settlement is None:
            raise NotFoundError(f"event {event_id} has no settlement")
        return settlement
