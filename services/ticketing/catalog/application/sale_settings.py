"""An event's capacity, its transfer and resale switches, and its guest list reservations."""

import uuid
from collections.abc import Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.core.application.event_replica import get_event, lock_own_event
from services.ticketing.core.application.ports import Allotments, Events, TicketTypes
from services.ticketing.core.application.stock import Stock
from services.ticketing.core.domain.stock import GUEST_LIST_OWNER, Allotment
from services.ticketing.core.domain.ticket_types import TicketType


@dataclass(frozen=True, kw_only=True)
class SaleSettings:
    """Changes the settings of an event's sale. All methods are idempotent.

    They raise `ForbiddenError` unless the caller created the event, and `NotFoundError` if the
    event does not exist.

    Args:
        transaction: must not be a group commit, whose buffered stock changes would not be counted.
    """

    events: Events
    ticket_types: TicketTypes
    allotments: Allotments
    stock: Stock
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def set_capacity(self, caller: Identity, event_id: str, capacity: int | None) -> None:
        """Set the limit on tickets across all ticket types, or remove it with None.

        Raises:
            ConflictError: more tickets than that are held, allotted or sold.
        """

        async def work() -> None:
            await lock_own_event(self.events, event_id, caller.user_id)
            types = await self.ticket_types.list_all_by_event(event_id)
            taken = sum(ticket_type.taken for ticket_type in types)
            if capacity is not None and capacity < taken:
                message = f"capacity: expected at least {taken}, the sold and reserved tickets"
                raise ConflictError(message, code="below-taken", field="capacity")
            await self.events.set_capacity(event_id, capacity)
            # This writes every ticket type, so a concurrent sale conflicts with the count above.
            await self.ticket_types.set_event_capacity(event_id, capacity)
            await audit.record_team_action(self.outbox, caller, "event.set-capacity", event_id)

        await self.transaction(work)

    async def set_transfer_policy(
        self, caller: Identity, event_id: str, *, allows_transfers: bool
    ) -> None:
        """Switch ticket transfers on or off. Completed transfers stay valid."""

        async def work() -> None:
            await lock_own_event(self.events, event_id, caller.user_id)
            await self.events.set_blocks_transfers(event_id, blocks_transfers=not allows_transfers)
            await audit.record_team_action(
                self.outbox, caller, "event.set-transfer-policy", event_id
            )

        await self.transaction(work)

    async def set_resale_policy(
        self, caller: Identity, event_id: str, *, allows_resale: bool
    ) -> None:
        """Switch resale on or off. While it is off, a background job returns listed tickets."""

        async def work() -> None:
            await lock_own_event(self.events, event_id, caller.user_id)
            await self.events.set_blocks_resale(event_id, blocks_resale=not allows_resale)
            await audit.record_team_action(self.outbox, caller, "event.set-resale-policy", event_id)

        await self.transaction(work)
        self.allotments.resale_poller.wake()

    async def guest_reservations(self, caller: Identity, event_id: str) -> Sequence[Allotment]:
        """Return an event's guest list allotments, oldest first."""
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)
        types = await self.ticket_types.list_by_event(event_id)
        type_ids = [ticket_type.id for ticket_type in types]
        return await self.allotments.list_by_owners([GUEST_LIST_OWNER], type_ids)

    async def reserve_for_guests(
        self, caller: Identity, event_id: str, type_id: str, size: int
    ) -> Allotment:
        """Set how many tickets of a type are set aside for guests. A size of 0 ends that.

        Raises:
            NotFoundError: the event has no such ticket type.
            ConflictError: too few tickets are free, guests have taken more than `size` of the
                reserved tickets, or the size is raised after the event is cancelled or has ended.
        """

        async def work() -> Allotment:
            event = await lock_own_event(self.events, event_id, caller.user_id)
            ticket_type = await self.ticket_types.get(type_id)
            if ticket_type is None or ticket_type.event_id != event_id or ticket_type.zone:
                raise NotFoundError("no such ticket type")
            stored = await self.allotments.list_by_owners([GUEST_LIST_OWNER], [type_id])
            before = stored[0] if stored else _empty_allotment(ticket_type)
            is_past = event.status == "CANCELLED" or event.has_ended(self.clock())
            if size > before.size and is_past:
                message = "eventId: expected an event that is not cancelled and has not ended"
                raise ConflictError(message, code="guests-closed", field="eventId")
            after = _resized(before, size)
            if not await self.stock.try_save_allotments((before, after)):
                most = before.size + max(ticket_type.free_for_allotment, 0)
                message = f"size: expected at most {most}, as no more tickets are free"
                raise ConflictError(message, code="sold-out", field="size")
            await audit.record_team_action(
                self.outbox, caller, "ticket-type.reserve-for-guests", type_id, ticket_type.name
            )
            return after

        return await self.transaction(work)


def _empty_allotment(ticket_type: TicketType) -> Allotment:
    return Allotment(
        id=f"allotment_{uuid.uuid4()}",
        event_id=ticket_type.event_id,
        type_id=ticket_type.id,
        kind="guest-list",
        owner_id=GUEST_LIST_OWNER,
        size=0,
        remaining=0,
    )


def _resized(allotment: Allotment, size: int) -> Allotment:
    if size == 0:
        return replace(allotment.closed(), size=0)
    taken = allotment.size - allotment.remaining
    if size < taken:
        message = f"size: expected 0 or at least {taken}, the reserved tickets that guests have"
        raise ConflictError(message, code="below-taken", field="size")
    return replace(allotment, size=size, remaining=size - taken)
