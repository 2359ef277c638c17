"""Export and erasure of the personal data in the ticketing service."""

from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.messages import RetainedData
from services.contracts.moderation import MeasureType, TargetType
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased, PersonalData
from services.kit.http.paging import Window
from services.kit.runtime import write_budget
from services.kit.runtime.clock import instant_text
from services.kit.storage.ports import Replica, Restrictions
from services.ticketing.core.application.add_on_export import exported_add_ons
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.application.table_export import exported_table
from services.ticketing.core.domain import answers, holders
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.orders import refunded
from services.ticketing.refunds.application import schedule_event_refunds

PAGE_SIZE = 500
RETENTION_REASON = "accounting law requires us to retain these orders, which are now anonymized"


@dataclass(frozen=True, kw_only=True)
class UserData:
    """Exports and erases a user's orders and replicated profile, and then each feature's data."""

    events: Events
    users: Replica[User]
    ticket_types: TicketTypes
    orders: Orders
    order_writer: OrderWriter
    restrictions: Restrictions
    features: Sequence[PersonalData]

    async def erase(self, user_id: str) -> Erased:
        """Anonymize a user's orders, and delete the local copy of the user's profile.

        Unused zero-price tickets go back on sale, and paid tickets stay valid. The tickets of
        cancelled events that the user created are refunded, because no organizer remains. Each call
        stops at the transaction's write limit, so a large account takes several calls.
        """
        await self._return_free_tickets(user_id)
        changes = await self.orders.anonymize_buyer(user_id)
        await self.order_writer.announce(changes)
        order_count = len(changes)
        measures = await self.restrictions.measures(TargetType.PROFILE, user_id)
        is_hidden = bool(measures & {MeasureType.HIDE, MeasureType.SUSPEND})
        for event_id in await self.events.remove_organizer(user_id, is_hidden=is_hidden):
            await schedule_event_refunds(self.ticket_types, event_id, "REFUNDED")
        erased = Erased(
            removed={"profile copies": await self.users.delete(user_id)},
            retained=[RetainedData(kind="orders", count=order_count, reason=RETENTION_REASON)]
            if order_count
            else [],
        )
        for feature in self.features:
            erased = erased.plus(await feature.erase(user_id))
        return erased

    async def _return_free_tickets(self, user_id: str) -> None:
        orders = await self.orders.list_with_zero_price_tickets(user_id)
        events = await self.events.get_many(list({order.event_id for order in orders}))
        on_sale = {event_id for event_id, event in events.items() if event.is_on_sale}
        returnable = [order for order in orders if order.event_id in on_sale]
        for order in write_budget.take(returnable, write_budget.ROUND_TRIPS):
            ticket_ids = [
                ticket.id
                for ticket in holders.tickets_of(order, user_id)
                if not ticket.price and ticket.status == "ACTIVE"
            ]
            changed = holders.without_holder(refunded(order, ticket_ids, "CANCELLED"), user_id)
            # No message is published, because the other services erase this user themselves.
            await self.order_writer.write(order, replace(changed, version=order.version + 1))

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield a user's orders and replicated profile, and then each feature's data."""
        yield Section(name="orders", about="Your orders, oldest first.")
        offset = 0
        while orders := await self.orders.list_by_user(user_id, Window(PAGE_SIZE, offset)):
            offset += len(orders)
            for order in orders:
                dates = {"createdAt": instant_text(order.created_at)}
                tickets = [
                    {
                        "ticketId": ticket.id,
                        "type": ticket.type_name,
                        "attendeeName": ticket.attendee_name,
                        "price": major(ticket.price, order.currency),
                        "bookingFee": major(ticket.booking_fee, order.currency),
                        "vatRate": ticket.vat_rate / 100,
                        "addOns": exported_add_ons(ticket),
                        "status": ticket.status,
                        "isTransferred": ticket.holder_id is not None,
                        "usedAt": ticket.used_at and instant_text(ticket.used_at),
                        "generation": ticket.generation,
                        "listedAt": ticket.listed_at and instant_text(ticket.listed_at),
                        "resoldAt": ticket.resold_at and instant_text(ticket.resold_at),
                        "reissuedAt": [instant_text(at) for at in ticket.reissued_at],
                        **answers.exported(answers.of_ticket(ticket), ticket.confirmed_age),
                    }
                    for ticket in holders.as_seen_by_payer(order).tickets
                ]
                summary = {
                    "orderId": order.id,
                    "orderNumber": order.number,
                    "eventId": order.event_id,
                    "status": order.status,
                    "ref": order.ref,
                    "source": order.source,
                    "campaignId": order.campaign_id,
                    "table": exported_table(order),
                    **answers.exported(answers.of_order(order)),
                }
                payment = {
                    "currency": order.currency,
                    "promoCode": order.code and order.code.text,
                    "discount": major(order.discount, order.currency),
                    "paymentId": order.payment.id or None,
                    "refunded": major(order.returned_amount, order.currency),
                    "receiptNumbers": [link.number for link in order.booking.receipts],
                }
                yield Item({**summary, **dates, **payment, "tickets": tickets})
        yield Section(
            name="profile copies", about="Your name as organizers see it, and your language."
        )
        user = await self.users.get(user_id)
        if user is not None:
            yield Item(
                {
                    "userId": user_id,
                    "name": user.name,
                    "username": user.username,
                    "language": user.language,
                }
            )
        for feature in self.features:
            async for line in feature.export(user_id):
                yield line
