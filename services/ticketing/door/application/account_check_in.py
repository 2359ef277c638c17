"""Check-ins by an organizer's account. They share the scan log and ticket state with devices."""

from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import NotFoundError
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, door_state, without_check_in
from services.ticketing.door.application.ports import SettingsStore
from services.ticketing.door.application.recorder import ScanRecorder, account_scan, count_scan
from services.ticketing.door.domain.projection import REVOCATIONS, ticket_state
from services.ticketing.door.domain.scans import Scan
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.domain.verdicts import Attempt, Rules, Verdict, verdict


@dataclass(frozen=True, kw_only=True)
class AccountCheckIn:
    """Checks tickets in without a gate. The caller checks permissions and the event's end."""

    events: Events
    orders: Orders
    ticket_types: TicketTypes
    settings: SettingsStore
    recorder: ScanRecorder
    transaction: Transaction
    clock: Clock = utc_now

    async def admit(
        self,
        order: Order,
        ticket_id: str,
        generation: int,
        key: str | None,
        actor_id: str | None = None,
        *,
        without_code: bool = False,
    ) -> tuple[Order, Verdict]:
        """Check in a ticket, and return its current order and the verdict.

        `key` is the digest of an idempotency key. Repeating a successful check-in succeeds again.
        `actor_id` is the team member or the co-host who acts, if any. `without_code` is set if the
        ticket was identified by its ID.
        """
        event = await self.events.get(order.event_id) or Event()
        settings = await self.settings.get(order.event_id)
        last_entry = settings.last_entry(event)
        type_id = order.ticket(ticket_id).type_id
        # Refunding a large ticket type takes minutes, so reject tickets that await their refund.
        status = await self.ticket_types.scheduled_refund_status(type_id)
        revoked_types = {type_id: REVOCATIONS[status]} if status else {}
        rules = Rules(
            gates=(),
            valid_from=settings.opens_at(event),
            valid_until=to_millis(last_entry) if last_entry else None,
            reentry=settings.reentry,
            revoked_types=revoked_types,
        )
        order, scan = await self.transaction(
            lambda: self._admit(
                ticket_id, generation, key, rules, actor_id, without_code=without_code
            )
        )
        if scan is None:
            return order, "accepted"
        count_scan(scan)
        return order, scan.verdict

    async def _admit(
        self,
        ticket_id: str,
        generation: int,
        key: str | None,
        rules: Rules,
        actor_id: str | None,
        *,
        without_code: bool,
    ) -> tuple[Order, Scan | None]:
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            raise NotFoundError("no such ticket")
        ticket = order.ticket(ticket_id)
        if key is not None and (ticket.status, ticket.admission_key) == ("USED", key):
            return order, None
        now = self.clock()
        attempt = Attempt(action="in", at=to_millis(now), generation=generation)
        result = verdict(rules, attempt, ticket_state(order, ticket))
        scan = replace(
            account_scan(order, ticket_id, "in", now),
            verdict=result,
            actor_id=actor_id,
            without_code=without_code,
        )
        if result != "accepted":
            return order, await self.recorder.record(scan)
        with_key = order.with_ticket(replace(ticket, admission_key=key))
        return await self.recorder.apply(with_key, ticket_id, scan, rules.reentry)

    async def undo(self, order: Order, ticket_id: str, actor_id: str | None) -> None:
        """Undo all scans of a ticket, in the transaction that read its order.

        Raises:
            ConflictError: the ticket is no longer valid.
        """
        is_used = without_check_in(order, ticket_id) != order
        if is_used or door_state(order.ticket(ticket_id)).presence:
            scan = replace(account_scan(order, ticket_id, "undo", self.clock()), actor_id=actor_id)
            await self.recorder.apply(order, ticket_id, scan, "never")
