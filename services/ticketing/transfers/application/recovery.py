"""Repeats the ticket transfers that a restore lost."""

from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.contracts.guest_buyers import is_guest_buyer, order_id_of
from services.contracts.messages import DELETED_USER_ID
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Replica, Transaction
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.storage.guest_links import MongoGuestLinks
from services.ticketing.transfers.application.transfers import change_holder
from services.ticketing.transfers.storage import MongoTicketTransfers, MongoTransferLog


@dataclass(frozen=True, kw_only=True)
class TransferRecovery:
    """Repeats the transfers that a restore lost. `tickets` restores their generations."""

    events: Events
    users: Replica[User]
    orders: Orders
    order_writer: OrderWriter
    transfers: MongoTicketTransfers
    transfer_log: MongoTransferLog
    guest_links: MongoGuestLinks
    transaction: Transaction
    clock: Clock = utc_now

    async def reapply(self, _: Restore, report: Report) -> None:
        """Give each ticket to its last recorded recipient, and expire all open offers."""
        # An open offer may have been withdrawn or accepted after the target.
        await self.transfers.expire_all(self.clock())
        logged = await self.transfer_log.restored()
        user_ids = await self.transfer_log.user_ids({digest for _count, digest in logged.values()})
        for ticket_id, (count, digest) in logged.items():
            recipient_id = user_ids.get(digest, DELETED_USER_ID)
            is_repeated = await self.transaction(
                partial(self._repeat, ticket_id, count, recipient_id)
            )
            if is_repeated and recipient_id == DELETED_USER_ID:
                detail = "The recipient has no account. The code that they received stays valid."
                await report(Finding(kind="ticket holder lost", subject=ticket_id, detail=detail))
            elif is_repeated:
                await report(Finding(kind="ticket transfer repeated", subject=ticket_id))

    async def _repeat(self, ticket_id: str, count: int, recipient_id: str) -> bool:
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None or order.ticket(ticket_id).transfer_count >= count:
            return False
        if is_guest_buyer(recipient_id):
            await self.guest_links.keep(order_id_of(recipient_id))
        recipient = await self.users.get(recipient_id) or User()
        is_payer = recipient_id == order.buyer_id and recipient_id != DELETED_USER_ID
        received = replace(
            order.ticket(ticket_id),
            holder_id=None if is_payer else recipient_id,
            attendee_name=recipient.name,
            transfer_count=count,
        )
        event = await self.events.get(order.event_id) or Event()
        await change_holder(self.orders, self.order_writer, order, received, event.creator_id)
        return True
