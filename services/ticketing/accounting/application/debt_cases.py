"""What an administrator sees of debts, and decides about them (ADR 87)."""

import uuid
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.contracts.moderation import AdverseAction
from services.kit import audit, statements
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import utc_now
from services.kit.statements import Reasons
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.accounting.application.settlement_writer import SettlementWriter
from services.ticketing.accounting.domain.debts import DebtCase, DebtDecision
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.domain.settlements import DebtHold, Settlement
from services.ticketing.accounting.storage.bank_transfers import BankTransfer, BankTransferLog
from services.ticketing.accounting.storage.debts import MongoDebts
from services.ticketing.accounting.storage.journal import MongoJournal
from services.ticketing.accounting.storage.receipts import MongoReceipts
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.domain import money


class Ruling(NamedTuple):
    """An administrator's decision on the case that has this fingerprint.

    Args:
        debtor_id: the linked debtor, for "take-over" and "unlink".
        amount: the repayment in major units of `currency`, for "record-repayment".
        facts: the explanation for the seller, for "take-over".
        reference: the law or the clause of the terms, for "take-over".
    """

    decision: DebtDecision
    fingerprint: str
    debtor_id: str | None = None
    amount: float | None = None
    currency: str | None = None
    facts: str | None = None
    reference: str | None = None


class NamedCase(NamedTuple):
    """A case with the legal names of its sellers, by seller ID."""

    case: DebtCase
    names: dict[str, str]


@dataclass(frozen=True, kw_only=True)
class DebtCases:
    """Lists and decides debt cases. The routes admit only administrators."""

    sellers: MongoSellers
    settlements: MongoSettlements
    settlement_writer: SettlementWriter
    debts: MongoDebts
    receipts: MongoReceipts
    journal: MongoJournal
    transfer_log: BankTransferLog
    outbox: Outbox
    transaction: Transaction

    async def list_cases(self, window: Window) -> Sequence[NamedCase]:
        """Return up to one more than a page of cases, undecided ones first."""
        named = []
        for seller in await self.debts.list_sellers(window):
            case = await self.debts.case(seller)
            names = {item.id: await self._name(item) for item in (seller, *case.linked_debtors)}
            named.append(NamedCase(case, names))
        return named

    async def _name(self, seller: Seller) -> str:
        if seller.details is not None:
            return seller.details.legal_name
        receipt = await self.receipts.latest(seller.id)
        return receipt.seller.legal_name if receipt else ""

    async def get_seller(self, seller_id: str) -> Seller:
        """Return a seller, or raise `NotFoundError`."""
        try:
            return await self.sellers.get(seller_id)
        except LookupError as error:
            raise NotFoundError("no such seller") from error

    async def seller_of(self, event_id: str) -> Seller:
        """Return the seller of an event's settlement, or raise `NotFoundError`."""
        return await self.sellers.get((await self._get_settlement(event_id)).seller_id)

    async def _get_settlement(self, event_id: str) -> Settlement:
        settlement = await self.settlements.get(event_id)
        if settlement is None:
            raise NotFoundError("no such settlement")
        return settlement

    async def decide(self, caller: Identity, seller_id: str, ruling: Ruling) -> None:
        """Apply a decision, and record it in the audit log.

        Raises:
            NotFoundError: no such seller.
            InvalidError: the debtor is not linked, or the repayment exceeds the debt.
            ConflictError: the amounts have changed since they were reviewed.
        """

        async def work() -> None:
            seller = await self.get_seller(seller_id)
            case = await self.debts.case(seller)
            if ruling.fingerprint != case.fingerprint:
                message = "fingerprint: the amounts have changed: review them again"
                raise ConflictError(message, code="amounts-changed", field="fingerprint")
            await self._apply(case, ruling)
            await self.settlements.wake_due(seller_id)
            if ruling.decision == "take-over" and seller.user_id:
                reasons = Reasons("same-organization", ruling.facts, ruling.reference)
                await statements.request(
                    self.outbox, caller, AdverseAction.ASSIGN_DEBT, reasons, owner_id=seller.user_id
                )
            action = f"seller.{ruling.decision}"
            await audit.record_admin_action(
                self.outbox,
                caller,
                action,
                seller.user_id or seller_id,
                owner_id=seller.user_id or None,
            )

        await self.transaction(work)
        await self.debts.wake_refunds(seller_id)

    async def _apply(self, case: DebtCase, ruling: Ruling) -> None:
        order_ids = [refund.id for refund in case.refunds]
        match ruling.decision:
            case "approve-refunds":
                await self.debts.decide_refunds(order_ids, is_approved=True)
            case "release-payouts":
                await self._set_debt_holds(case, "released")
            case "keep-waiting":
                await self.debts.decide_refunds(order_ids, is_approved=False)
                await self._set_debt_holds(case, "declined")
            case "record-repayment":
                await self._record_repayment(case.seller, ruling)
            case "take-over":
                await self._take_over(case.seller, _linked_debtor(case, ruling))
            case "unlink":
                unlinked_ids = (*case.seller.unlinked_ids, _linked_debtor(case, ruling).id)
                await self.sellers.save(replace(case.seller, unlinked_ids=unlinked_ids))

    async def _set_debt_holds(self, case: DebtCase, debt_hold: DebtHold) -> None:
        for settlement in case.settlements:
            decided = replace(settlement, debt_hold=debt_hold)
            await self.settlement_writer.write(settlement, decided, settlement.id)

    async def _record_repayment(self, seller: Seller, ruling: Ruling) -> None:
        currency = ruling.currency or ""
        if not (debt := seller.debt(currency)):
            raise InvalidError("currency: expected the currency of a debt", field="currency")
        amount = money.minor("amount", ruling.amount or 0, currency, maximum=debt)
        if not amount:
            raise InvalidError("amount: expected more than 0", field="amount")
        transfer = BankTransfer(
            subject_id=seller.id,
            amount=amount,
            currency=currency,
            reference=f"repayment_{uuid.uuid4()}",
            recorded_at=utc_now(),
        )
        await self._repay(seller, transfer)

    async def _repay(self, seller: Seller, transfer: BankTransfer) -> None:
        currency = transfer.currency
        await self.sellers.save(seller.with_added_debt(currency, -transfer.amount))
        amounts = {"bank": transfer.amount, "organizer_debt": -transfer.amount}
        await self.journal.append(transfer.reference, seller.id, currency, amounts, is_matched=True)
        await self.transfer_log.add(transfer)

    async def reapply(self, _: Restore, report: Report) -> None:
        """Record the repayments again that were recorded after the target of a restore."""

        async def work(transfer: BankTransfer) -> str | None:
            if await self.journal.has_entries(transfer.reference):
                return None
            with suppress(LookupError):  # The restore can have lost the seller.
                seller = await self.sellers.get(transfer.subject_id)
                if transfer.amount <= seller.debt(transfer.currency):
                    await self._repay(seller, transfer)
                    return "debt repayment repeated"
            return "debt repayment lost"

        async for transfer in self.transfer_log.restored():
            if kind := await self.transaction(partial(work, transfer)):
                await report(Finding(kind=kind, subject=transfer.subject_id))

    async def _take_over(self, seller: Seller, debtor: Seller) -> None:
        for currency, debt in debtor.debts.items():
            seller = seller.with_added_debt(currency, debt)
        await self.sellers.save(seller)
        await self.sellers.save(replace(debtor, debts=dict.fromkeys(debtor.debts, 0)))

    async def advance_payout(self, caller: Identity, event_id: str) -> None:
        """Let the payout of an event that was moved earlier follow its new end. This is idempotent.

        Raises:
            NotFoundError: the event has no settlement.
        """

        async def work() -> None:
            settlement = await self._get_settlement(event_id)
            if settlement.announced_end is not None:
                advanced = replace(settlement, announced_end=None)
                await self.settlement_writer.write(settlement, advanced, event_id)
                await self.settlements.wake(event_id)
                seller = await self.sellers.get(settlement.seller_id)
                await audit.record_admin_action(
                    self.outbox,
                    caller,
                    "event.advance-payout",
                    event_id,
                    owner_id=seller.user_id or None,
                )

        await self.transaction(work)


def _linked_debtor(case: DebtCase, ruling: Ruling) -> Seller:
    for debtor in case.linked_debtors:
        if debtor.id == ruling.debtor_id:
            return debtor
    raise InvalidError("debtorId: expected a linked debtor of this seller", field="debtorId")
