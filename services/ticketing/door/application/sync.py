"""Sends devices the changes to their event's tickets."""

import hashlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass

import msgspec

from services.kit.http.paging import MAX_DIGITS
from services.ticketing.core.application.ports import Bars
from services.ticketing.core.domain.add_ons import AddOn
from services.ticketing.core.domain.bars import BarredTicket
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage.add_ons import MongoAddOns
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.storage.devices import MongoDevices
from services.ticketing.door.storage.feed import MongoFeed


class SyncPage(msgspec.Struct, frozen=True, kw_only=True):
    """A page of changed orders. If `is_reset` is set, the page starts a full sync.

    Args:
        sealed_orders: the orders whose ticket IDs the device must not learn without a code.
        barred_tickets: all warnings for a lead. Only the last page has them.
    """

    orders: Sequence[Order]
    sealed_orders: Sequence[Order]
    add_ons: Sequence[AddOn]
    cursor: str
    has_more: bool
    is_reset: bool
    barred_tickets: Sequence[BarredTicket]


@dataclass(frozen=True, kw_only=True)
class DeviceSync:
    """Serves the feed. `epoch` returns a random value that every restore replaces."""

    devices: MongoDevices
    add_ons: MongoAddOns
    feed: MongoFeed
    epoch: Callable[[], str]
    bars: Bars

    async def sync(
        self, session: DeviceSession, cursor: str | None, unsent_scans: int, device_time: int | None
    ) -> SyncPage:
        """Return the changes after a cursor, or the first page if the cursor is not valid.

        The session was read before the feed. A ticket type whose refund finishes in between is
        therefore either in `revoked_types`, or all its tickets are in the feed.

        Raises:
            UnauthenticatedError: the device is revoked or expired.
        """
        session.check_active()
        device = session.device
        clock_offset = 0 if device_time is None else to_millis(session.now) - device_time
        await self.devices.record_sync(
            device.id, session.now, unsent_scans=unsent_scans, clock_offset=clock_offset
        )
        # Replacing the oldest key changes every short code, which needs a full sync too.
        oldest_key = next(iter(session.public_keys.values()), "")
        scope = hashlib.sha256(f"{self.epoch()}:{device.id}:{oldest_key}".encode()).hexdigest()[:16]
        if session.hides_names:
            # Another scope causes a full sync, which removes the names and later restores them.
            scope += "-nameless"
        position = _position(cursor or "", scope)
        if position is not None and position > await self.feed.head(device.event_id):
            position = None
        page = await self.feed.read(device.event_id, position or 0)
        barred_tickets: Sequence[BarredTicket] = ()
        if device.is_lead and not page.has_more:
            barred_tickets = await self.bars.list_tickets(
                device.event_id, session.event, device.organization_id
            )
        return SyncPage(
            barred_tickets=barred_tickets,
            orders=[*page.notable_orders, *(page.plain_orders if device.is_lead else ())],
            sealed_orders=() if device.is_lead else page.plain_orders,
            add_ons=await self.add_ons.list_by_event(device.event_id),
            cursor=f"{scope}.{page.position}",
            has_more=page.has_more,
            is_reset=bool(cursor) and position is None,
        )


def _position(cursor: str, scope: str) -> int | None:
    cursor_scope, _, digits = cursor.partition(".")
    is_number = digits.isascii() and digits.isdigit() and len(digits) <= MAX_DIGITS
    return int(digits) if cursor_scope == scope and is_number else None
