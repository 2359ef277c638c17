"""Balances, settlement statements and receipts, for organizers and buyers."""

from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import Protocol
from zoneinfo import ZoneInfo

import msgspec

from services.contracts.errors import ForbiddenError, NotFoundError
from services.kit.audit import ReadAudit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Replica
from services.ticketing.accounting.domain.receipts import Receipt
from services.ticketing.accounting.domain.sellers import Seller, SellerDetails
from services.ticketing.accounting.domain.settlements import PayoutHolds, Settlement
from services.ticketing.accounting.gateways.printer import AccountingPrinter
from services.ticketing.accounting.storage.receipts import MongoReceipts
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain.commissions import EarnedCommission
from services.ticketing.core.domain.events import User, venue_zone
from services.ticketing.core.domain.orders import Order


class Commissions(Protocol):
    """Sums the commissions of `promoters`, which is a higher package."""

    async def commissions(self, event_id: str) -> Sequence[EarnedCommission]:
        """Return what an event's orders have earned, by `ref`."""
        ...


class Balance(msgspec.Struct, kw_only=True):
    """A seller's money in one currency, in minor units.

    Args:
        accruing: owed for events whose payout date has not come.
        due: owed for events whose payout date has passed.
        held: withheld because of open disputes.
    """

    currency: str
    accruing: int = 0
    due: int = 0
    held: int = 0
    paid: int = 0
    debt: int = 0


@dataclass(frozen=True, kw_only=True)
class MoneyReports:
    """Reads what has been booked. Only the seller can read its settlements."""

    commissions: Commissions
    events: Events
    users: Replica[User]
    orders: Orders
    sellers: MongoSellers
    settlements: MongoSettlements
    receipts: MongoReceipts
    printer: AccountingPrinter
    read_audit: ReadAudit

    async def balances(self, caller: Identity, user_id: str) -> Sequence[Balance]:
        """Return an organization's balance in each currency that it has sold in.

        Raises:
            ForbiddenError: the caller is not that organization.
        """
        caller.check_self(user_id)
        seller = await self.sellers.find_by_user(user_id)
        if seller is None:
            return []
        balances: dict[str, Balance] = {}
        async for settlement in self.settlements.iter_by_seller(seller.id):
            currency = settlement.currency
            empty = Balance(currency=currency, debt=seller.debt(currency))
            balance = balances.setdefault(currency, empty)
            if settlement.is_due:
                balance.due += settlement.owed
            else:
                balance.accruing += settlement.owed
            balance.held += settlement.totals.held
            balance.paid += settlement.paid
        return [balances[currency] for currency in sorted(balances)]

    async def list_settlements(
        self, caller: Identity, user_id: str, window: Window
    ) -> Sequence[Settlement]:
        """Return up to one more than a page of settlements, latest due date first.

        Raises:
            ForbiddenError: the caller is not that organization.
        """
        caller.check_self(user_id)
        seller = await self.sellers.find_by_user(user_id)
        return [] if seller is None else await self.settlements.list_by_seller(seller.id, window)

    async def payout_holds(self) -> PayoutHolds:
        """Return the holds, to mark the settlements that they cover."""
        return await self.settlements.holds()

    async def get_settlement(self, caller: Identity, event_id: str) -> Settlement:
        """Return an event's settlement.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: the event is unknown, or no paid order has been booked yet.
        """
        settlement, _ = await self._get_own(caller, event_id)
        return settlement

    async def earned_commissions(self, settlement: Settlement) -> Sequence[EarnedCommission]:
        """Return the commissions for a settlement that the caller has read. None is paid out."""
        return await self.commissions.commissions(settlement.id)

    async def statement_pdf(self, caller: Identity, event_id: str) -> bytes:
        """Return an event's statement in the seller's language. See `get_settlement` for errors."""
        settlement, seller = await self._get_own(caller, event_id)
        await self.read_audit.record_export(caller, "event.export-statement", event_id)
        user = await self.users.get(seller.user_id) or User()
        details = seller.details or SellerDetails(legal_name=user.name)
        commissions = await self.earned_commissions(settlement)
        return await self.printer.statement(settlement, details, user.language, commissions)

    async def statement_orders(
        self, caller: Identity, event_id: str
    ) -> tuple[Settlement, AsyncIterator[Order], ZoneInfo]:
        """Return an event's settlement, orders and time zone. See `get_settlement` for errors."""
        settlement, _ = await self._get_own(caller, event_id)
        await self.read_audit.record_export(caller, "event.export-statement", event_id)
        zone = venue_zone(await self.events.get(event_id))
        return settlement, self.orders.iter_by_event(event_id), zone

    async def _get_own(self, caller: Identity, event_id: str) -> tuple[Settlement, Seller]:
        settlement = await self.settlements.get(event_id)
        if settlement is None:
            event = await self.events.get(event_id)
            if event is not None and not event.is_hidden_from(caller.user_id):
                event.check_seller(caller.user_id)
            raise NotFoundError("no such settlement")
        seller = await self.sellers.get(settlement.seller_id)
        if caller.user_id != seller.user_id:
            raise ForbiddenError("eventId: you do not have permission for this event")
        return settlement, seller

    async def receipt_pdf(self, caller: Identity, receipt_id: str) -> tuple[Receipt, bytes]:
        """Return a receipt or credit note and its PDF, which is the same on every download.

        Raises:
            ForbiddenError: the caller is neither the buyer nor the seller.
            NotFoundError: no such receipt.
            TooManyRequestsError: the PDF renderer is busy.
        """
        receipt = await self.receipts.get(receipt_id)
        if receipt is None:
            raise NotFoundError("no such receipt")
        order = await self.orders.get(receipt.order_id)
        seller = await self.sellers.get(receipt.seller_id)
        is_buyer = order is not None and caller.is_account(order.buyer_id)
        if not is_buyer and caller.as_user() != seller.user_id:
            raise ForbiddenError("receiptId: belongs to another user")
        caller.check_event(order.event_id if order else "")
        if not is_buyer:
            await self.read_audit.record_export(caller, "order.export-receipt", receipt.order_id)
        pdf = await self.receipts.get_pdf(receipt_id)
        if pdf is None:
            pdf = await self.receipts.set_pdf_once(receipt_id, await self.printer.receipt(receipt))
        return receipt, pdf
