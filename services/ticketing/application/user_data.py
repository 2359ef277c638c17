"""What ticketing keeps of people: its export, and its erasure."""

from collections.abc import AsyncIterator

from msgspec.structs import replace

from services.contracts.messages import Kept
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.http.paging import Window
from services.kit.runtime import write_budget
from services.kit.runtime.clock import instant_text
from services.ticketing.application.ports import Ports
from services.ticketing.domain.money import major
from services.ticketing.domain.orders import refunded

PAGE = 500
KEPT_REASON = "the law wants accounts to be kept for years; these no longer name who bought"


class UserData(Ports):
    """Exports and erases what is kept of a user."""

    async def erase(self, user_id: str) -> Erased:
        """Anonymize a user's orders and return their free tickets. Paid tickets stay valid.

        Whom they sold tickets for a cancelled event are paid back: nobody is left to ask for it.
        """
        await self._return_free_tickets(user_id)
        kept = await self.orders.forget_user(user_id)
        for event_id in await self.events.forget_user(user_id):
            await self.pay_back(event_id, "REFUNDED")
        return Erased(
            removed={"profile copies": await self.users.delete(user_id)},
            kept=[Kept(kind="orders", count=kept, reason=KEPT_REASON)] if kept else [],
        )

    async def _return_free_tickets(self, user_id: str) -> None:
        orders = await self.orders.with_free_tickets(user_id)
        events = await self.events.get_many(list({order.event_id for order in orders}))
        on_sale = {event_id for event_id, event in events.items() if event.is_on_sale}
        returnable = [order for order in orders if order.event_id in on_sale]
        for order in write_budget.take(returnable, write_budget.ROUND_TRIPS):
            ticket_ids = [
                ticket.id
                for ticket in order.tickets
                if not ticket.price and ticket.status == "ACTIVE"
            ]
            changed = refunded(order, ticket_ids, "CANCELLED")
            # No message is published, because the other services erase this user themselves.
            await self.store(order, replace(changed, version=order.version + 1))

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Return what is held of a person."""
        yield Section(name="orders", about="What you bought, oldest first.")
        offset = 0
        while found := await self.orders.of_user(user_id, Window(PAGE, offset)):
            offset += len(found)
            for order in found:
                when = {"createdAt": instant_text(order.created_at)}
                tickets = [
                    {
                        "ticketId": ticket.id,
                        "type": ticket.type_name,
                        "attendeeName": ticket.attendee_name,
                        "price": major(ticket.price, order.currency),
                        "status": ticket.status,
                        "usedAt": ticket.used_at and instant_text(ticket.used_at),
                    }
                    for ticket in order.tickets
                ]
                where = {"orderId": order.id, "eventId": order.event_id, "status": order.status}
                paid = {"currency": order.currency, "paymentId": order.payment.id or None}
                yield Item({**where, **when, **paid, "tickets": tickets})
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
