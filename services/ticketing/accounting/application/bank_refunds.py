"""Records refunds that the provider could not pay, and that are paid by bank transfer (ADR 88).

The transfer becomes a succeeded refund of the payment, so nothing is left to retry. The order's
ledger entry credits ``provider``, as for any refund. A second entry moves the credit to ``bank``.
"""

from dataclasses import dataclass
from functools import partial

from services.contracts import idempotency, texts
from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.contracts.messages import ActionAudited
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.accounting.application.payout_commands import MAX_REFERENCE
from services.ticketing.accounting.storage.bank_transfers import BankTransfer, BankTransferLog
from services.ticketing.accounting.storage.journal import MongoJournal
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain import money
from services.ticketing.core.domain.orders import BANK_REFUND_PREFIX, Order, Payment, Refund
from services.ticketing.payments.application.lost_orders import LostOrderUseCases
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.payments.application.ports import RefundGate
from services.ticketing.payments.domain import LostOrder, RefundRejectedError
from services.ticketing.payments.gateways.stripe import StripePayments
from services.ticketing.payments.storage.lost_orders import MongoLostOrders


@dataclass(frozen=True, kw_only=True)
class BankRefunds:
    """Records bank transfers to the buyers of orders, including orders that a restore lost."""

    events: Events
    orders: Orders
    lost_orders: MongoLostOrders
    payments: PaymentUseCases
    lost_order_use_cases: LostOrderUseCases
    provider: StripePayments | None
    refund_gate: RefundGate | None
    journal: MongoJournal
    transfer_log: BankTransferLog
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def record(
        self, caller: Identity | None, order_id: str, amount: float, reference: str
    ) -> None:
        """Record that the whole amount owed is paid by bank transfer, once per reference.

        Args:
            caller: the administrator, or None on the command line.
            order_id: the ID of an order or of a lost order.
            amount: the amount in major units.
            reference: the reference of the bank transfer.

        Raises:
            NotFoundError: no such order.
            InvalidError: the reference is invalid, or another amount is owed.
            ConflictError: no refund has failed, the payment is disputed, or the reference was
                recorded with another amount.
            UnavailableError: the provider is unavailable, so it may have paid the refund.
        """
        order = await self._get(order_id)
        transfer = BankTransfer(
            subject_id=order_id,
            amount=money.minor("amount", amount, order.currency),
            reference=texts.line("reference", reference, MAX_REFERENCE),
            recorded_at=self.clock(),
        )
        if _is_recorded(order, transfer):
            return
        rejected_key = await self._synchronize(order)

        async def work() -> None:
            stored = await self._get(order_id)
            if _is_recorded(stored, transfer):
                return
            _check_payable(stored, transfer.amount, is_rejected=stored.refund_key == rejected_key)
            await self._apply(stored, transfer)
            event = await self.events.get(stored.event_id) if isinstance(stored, Order) else None
            entry = ActionAudited(
                actor_id=caller.as_user() if caller else None,
                owner_id=event.creator_id if event else None,
                action="order.bank-refund",
                target_id=order_id,
            )
            await audit.record(self.outbox, entry)

        await self.transaction(work)

    async def reapply(self, _: Restore, report: Report) -> None:
        """Record the bank transfers again that were recorded after the target of a restore."""

        async def work(transfer: BankTransfer) -> bool:
            order = await self._find(transfer.subject_id)
            if order is None or _is_recorded(order, transfer):
                return False
            await self._apply(order, transfer)
            return True

        async for transfer in self.transfer_log.restored():
            if await self.transaction(partial(work, transfer)):
                await report(Finding(kind="bank refund repeated", subject=transfer.subject_id))

    async def _synchronize(self, order: Order | LostOrder) -> str | None:
        """Apply the provider's refunds, whose webhook events may still be on their way.

        A refund that is due is attempted here, because a worker could be sending it right now.
        Both requests have the same idempotency key, and therefore the same outcome.

        Returns:
            The idempotency key of the refund if the provider rejected it, and otherwise None.
        """
        if self.provider is None or not order.payment.id:
            return None
        try:
            if order.refundable_now and await self._may_refund(order):
                update = await self.provider.refund(order)
            else:
                update = await self.provider.list_refunds(order.payment.id)
        except RefundRejectedError:
            return order.refund_key
        await self.transaction(partial(self._merge, order, update))
        return None

    async def _may_refund(self, order: Order | LostOrder) -> bool:
        gate = self.refund_gate
        return gate is None or not isinstance(order, Order) or await gate.allows(order)

    async def _apply(self, order: Order | LostOrder, transfer: BankTransfer) -> None:
        refund = Refund(
            id=_refund_id(transfer),
            amount=transfer.amount,
            state="succeeded",
            created_at=transfer.recorded_at,
            reference=transfer.reference,
        )
        # The sum is set explicitly, because the order can know refunds that have no record.
        update = Payment(
            refunded=order.payment.refunded + refund.amount,
            failed_refunds=order.payment.failed_refunds,
            refunds=(refund,),
        )
        await self._merge(order, update)
        amounts = {"provider": refund.amount, "bank": -refund.amount}
        await self.journal.append(order.id, refund.id, order.currency, amounts)
        await self.transfer_log.add(transfer)

    async def _merge(self, order: Order | LostOrder, update: Payment) -> None:
        if isinstance(order, Order):
            await self.payments.apply_payment(order.id, update)
        else:
            await self.lost_order_use_cases.settle(order.id, update)

    async def _find(self, order_id: str) -> Order | LostOrder | None:
        return await self.orders.get(order_id) or await self.lost_orders.find(order_id)

    async def _get(self, order_id: str) -> Order | LostOrder:
        order = await self._find(order_id)
        if order is None:
            raise NotFoundError("no such order")
        return order


def _refund_id(transfer: BankTransfer) -> str:
    return BANK_REFUND_PREFIX + idempotency.digest(transfer.subject_id, transfer.reference)[:32]


def _is_recorded(order: Order | LostOrder, transfer: BankTransfer) -> bool:
    for refund in order.payment.refunds:
        if refund.id == _refund_id(transfer):
            if refund.amount != transfer.amount:
                message = "reference: was recorded with another amount"
                raise ConflictError(message, field="reference")
            return True
    return False


def _check_payable(order: Order | LostOrder, amount: int, *, is_rejected: bool) -> None:
    if order.payment.disputed:
        message = "the payment is disputed, and the buyer's bank may return it: send no money"
        raise ConflictError(message, code="payment-disputed")
    if not order.owed or not (order.has_failed_refund or is_rejected):
        message = "the order has no failed refund: send no money"
        raise ConflictError(message, code="no-failed-refund")
    if amount != order.owed:
        owed = money.major(order.owed, order.currency)
        raise InvalidError(f"amount: {owed} {order.currency} is owed", field="amount")
