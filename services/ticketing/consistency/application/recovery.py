"""Reconciles restored orders with the payment provider, and checks stock and ledger (ADR 71)."""

from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass
from datetime import timedelta

from msgspec.structs import replace

from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.ticketing.consistency.application.check import ConsistencyCheck
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.orders import Order, Payment
from services.ticketing.payments.application.lost_orders import LostOrderUseCases
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.payments.application.ports import LinkOrigins
from services.ticketing.payments.domain import LostOrder, Origin, ProviderRecord, find_mismatch
from services.ticketing.payments.gateways.stripe import StripePayments
from services.ticketing.payments.storage.lost_orders import MongoLostOrders
from services.ticketing.refunds.application import RefundUseCases

# Stripe retries a webhook for three days, so an event this old may have arrived after the target.
MARGIN = timedelta(days=3)
EVENT_RETENTION = timedelta(days=30)
# A site that is lost stops selling about one archive interval after its last backup.
MAX_UNARCHIVED_SALES = timedelta(minutes=10)
UNARCHIVED_SALES = Finding(
    kind="sales without backups",
    subject="all",
    detail="The original installation went on selling after its backups had stopped, and may "
    "still be running. Its payments are only listed.",
)


@dataclass(frozen=True, kw_only=True)
class PaymentRecovery:
    """Replays the provider's history on the restored orders. It never writes to the provider.

    Args:
        refunds_lost_orders: if False, the payments of lost orders are only listed.
    """

    orders: Orders
    lost_orders: MongoLostOrders
    payments: PaymentUseCases
    refunds: RefundUseCases
    lost_order_use_cases: LostOrderUseCases
    provider: StripePayments
    recover_payouts: Callable[[], Awaitable[None]]
    link_origins: LinkOrigins
    refunds_lost_orders: bool
    clock: Clock = utc_now

    async def reconcile(self, restore: Restore, report: Report) -> None:
        """Apply the provider's events since the target, and record the orders that are lost.

        Raises:
            UnavailableError: the provider is unavailable or rejects the API key.
        """
        oldest = self.clock() - EVENT_RETENTION
        if restore.target < oldest:
            detail = f"Compare payments before {instant_text(oldest)} with the provider by hand."
            await report(Finding(kind="provider events expired", subject="all", detail=detail))
        if not self.refunds_lost_orders:
            # An earlier attempt with another setting may have scheduled refunds.
            await self.lost_order_use_cases.suspend_refunds()
        # A refund states only its amount. Unless its tickets are revoked first, it could revoke
        # other tickets of the order, and the scheduled refund would then be sent again.
        await self.refunds.revoke_scheduled()
        may_be_running = False
        async for record in self.provider.history(max(restore.target - MARGIN, oldest)):
            if record.order_id:
                order = await self.orders.get(record.order_id)
            else:
                order = await self.orders.find_by_payment(record.payment.id)
            if order is None:
                await self._apply_to_lost_order(record, restore, report)
                may_be_running |= self._origin(record) == "own" and _outlived_backups(
                    record, restore
                )
            elif self._is_about(order, record):
                await self._apply_to_order(order, record, report)
            else:
                await _report_foreign(record, report)
        if may_be_running:
            await self.lost_order_use_cases.suspend_refunds()
            await report(UNARCHIVED_SALES)
        await self.recover_payouts()
        async for lost_order in self.lost_orders.iter_all():
            if lost_order.payment.balance:
                await report(_orphaned_payment(lost_order))

    def _origin(self, record: ProviderRecord) -> Origin:
        cancel_url = record.session.cancel_url if record.session else ""
        return self.link_origins.origin(cancel_url, record.order_id)

    def _is_about(self, order: Order | LostOrder, record: ProviderRecord) -> bool:
        # The backup may have been restored under another host name, so a copy's link counts.
        has_own_link = self._origin(record) != "foreign"
        return find_mismatch(order, record, has_own_link=has_own_link) is None

    async def _apply_to_order(self, order: Order, record: ProviderRecord, report: Report) -> None:
        payment = await self._with_retried_refunds(order.payment.merged(record.payment))
        if payment != order.payment:
            await report(Finding(kind="order updated", subject=order.id))
            await self.payments.settle(order.id, payment, at=record.created_at)

    async def _apply_to_lost_order(
        self, record: ProviderRecord, restore: Restore, report: Report
    ) -> None:
        origin = self._origin(record)
        if origin != "foreign":
            # Under another host name, the installation that has the order may still be running.
            is_approved = self.refunds_lost_orders and origin == "own" and not restore.is_drill
            await self.lost_orders.add(
                LostOrder(
                    id=record.order_id,
                    currency=record.currency,
                    is_refund_approved=is_approved,
                    restored_to=restore.target,
                )
            )
        lost_order = await self.lost_orders.find(record.order_id, record.payment.id)
        if lost_order is not None and self._is_about(lost_order, record):
            payment = await self._with_retried_refunds(lost_order.payment.merged(record.payment))
            await self.lost_order_use_cases.settle(lost_order.id, payment)
        else:
            await _report_foreign(record, report)

    async def _with_retried_refunds(self, payment: Payment) -> Payment:
        """Add the retries of failed refunds, whose events look like those of the first attempt."""
        if not payment.failed_refunds:
            return payment
        refunded = await self.provider.refunded_amount(payment.id)
        return payment.merged(replace(payment, refunded=refunded))


def _outlived_backups(record: ProviderRecord, restore: Restore) -> bool:
    """Return whether a Checkout Session was created well after the last backup.

    The repository cannot distinguish a lost site from one whose backup agent is down.
    """
    created_at = record.session.created_at if record.session else None
    if created_at is None or restore.archive_end is None:
        return False
    return created_at > restore.archive_end + MAX_UNARCHIVED_SALES


async def _report_foreign(record: ProviderRecord, report: Report) -> None:
    if record.order_id and record.payment.received:
        detail = "Another installation on this provider account took the payment."
        await report(Finding(kind="foreign payment", subject=record.payment.id, detail=detail))


def _orphaned_payment(lost_order: LostOrder) -> Finding:
    amount = major(lost_order.payment.balance, lost_order.currency)
    detail = f"{lost_order.payment.id}, {amount:.2f} {lost_order.currency}: {lost_order.state}"
    return Finding(kind="orphaned payment", subject=lost_order.id, detail=detail)


@dataclass(frozen=True, kw_only=True)
class InvariantCheck:
    """Recomputes the stock and the ledger of every event from its orders."""

    event_ids: Callable[[], AsyncIterator[str]]
    events: Events
    consistency_check: ConsistencyCheck
    clock: Clock = utc_now

    async def check(self, _: Restore, report: Report) -> None:
        """Report each inconsistent event. Unless it has ended, the installation stays fenced."""
        async for event_id in self.event_ids():
            consistency = await self.consistency_check.build(event_id)
            for kind, problems in (
                ("stock mismatch", consistency.stock_problems),
                ("ledger mismatch", consistency.money_problems),
            ):
                if problems:
                    event = await self.events.get(event_id)
                    has_ended = event is not None and event.has_ended(self.clock())
                    await report(
                        Finding(
                            kind=kind,
                            subject=event_id,
                            detail=problems[0],
                            blocks_opening=not has_ended,
                        )
                    )
