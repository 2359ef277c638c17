"""What happens to events, and what follows for their tickets."""

from datetime import datetime

from services.contracts.errors import ConflictError
from services.kit.identity.verifier import Identity
from services.ticketing.application.ports import Ports
from services.ticketing.domain.events import Event, begins


class EventUseCases(Ports):
    """The use cases, on ports; each is safe to be done again."""

    async def made(self, caller: Identity, event_id: str, event: Event) -> None:
        """Know an event at once, of which a message comes a little later, or came already.

        Raises:
            ForbiddenError: who is calling is no service.
        """
        caller.check_service()

        async def work() -> None:
            # What the message says counts, whichever comes first.
            await self.changed(event_id, event, version=0)

        await self.transaction(work)

    async def changed(self, event_id: str, event: Event, version: int) -> None:
        """Keep what is known of an event, and sell tickets while it is public.

        Sale ends and price phases move with the event. A cancellation releases all holds and
        refunds all tickets.
        """
        known = await self.keep_event(event_id, event, version)
        if known is None:
            return
        await self.types.set_open(event_id, is_open=known.is_on_sale)
        if known.status == "CANCELLED":
            await self.orders.end_holds(event_id)
            await self.pay_back(event_id, "REFUNDED")
            return
        for ticket_type in await self.types.of_event(event_id):
            has_schedule = ticket_type.sale_start or ticket_type.sale_end or ticket_type.phases
            if has_schedule and (moved := ticket_type.rescheduled(begins(known))) != ticket_type:
                await self.save_type(moved)

    async def set_buyer_limit(self, caller: Identity, event_id: str, limit: int) -> None:
        """Set how many tickets of an event one buyer may have. Existing orders stay valid.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: the event is unknown.
        """
        (await self.event(event_id, caller.user_id)).check_seller(caller.user_id)
        await self.events.set_buyer_limit(event_id, limit)

    async def deleted(self, event_id: str, at: datetime) -> None:
        """Sell nothing any more; tickets for an event that had not begun by then are paid back.

        One that did is still known if it has orders: its tickets open the door as before, and can
        be paid back one by one.
        """
        event = await self.events.get(event_id)
        has_begun = event is not None and event.has_begun(at)
        await self.orders.end_holds(event_id)
        if event is not None and not has_begun:
            await self.pay_back(event_id, "CANCELLED")
        for one in await self.types.of_event(event_id):
            await self.remove(one)
        if not has_begun or await self.orders.currency(event_id) is None:
            await self.events.delete(event_id)

    async def refund(self, caller: Identity, event_id: str) -> None:
        """Take back and pay back all tickets of an event that is cancelled, or was called off.

        Raises:
            ForbiddenError: somebody else's event.
            NotFoundError: it is not known.
            ConflictError: it is still on sale: it has to be cancelled first.
        """
        event = await self.event(event_id, caller.user_id)
        event.check_seller(caller.user_id)
        if event.status != "CANCELLED" and not event.has_completed(self.clock()):
            raise ConflictError(
                "eventId: is still on sale: cancel it first, which refunds its tickets"
            )

        async def work() -> None:
            # For money that is on its way; version 0 leaves what messages told as it is.
            await self.events.put(event_id, Event(refunded_at=self.clock()), version=0)
            await self.orders.end_holds(event_id)
            await self.pay_back(event_id, "REFUNDED")

        await self.transaction(work)
