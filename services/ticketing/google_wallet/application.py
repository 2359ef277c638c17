"""Saves passes, and sends Google what has changed since (ADR 102).

Writers of orders and events know nothing about passes. Instead, a job compares each event that has
passes with what Google last received.
"""

from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta

from msgspec.structs import replace

from services.contracts.errors import NotFoundError, UnavailableError
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain.events import Event, end_time
from services.ticketing.core.domain.orders import Order
from services.ticketing.google_wallet.domain import (
    ContentRejectedError,
    PassEvent,
    SavedPass,
    digest_of,
    new_pass,
)
from services.ticketing.google_wallet.gateways import GoogleWallet
from services.ticketing.google_wallet.storage import MongoPasses
from services.ticketing.tickets.application import TicketUseCases

# Passes are compared more often from a day before their event's end.
INTERVAL = timedelta(minutes=5)
EVENT_DAY_INTERVAL = timedelta(seconds=30)
MAX_BACKOFF = timedelta(hours=1)
RETENTION = timedelta(days=7)
BATCH_SIZE = 50
# Longer than a batch of writes that all take as long as the timeout.
CLAIM_TIMEOUT = timedelta(minutes=8)


@dataclass(frozen=True, kw_only=True)
class GooglePasses:
    """Manages the passes in Google Wallet. `wallet` is None unless an issuer is configured."""

    wallet: GoogleWallet | None
    passes: MongoPasses
    tickets: TicketUseCases
    events: Events
    orders: Orders
    clock: Clock = utc_now

    async def save(self, caller: Identity, ticket_id: str) -> str:
        """Create or update the caller's pass for a ticket, and return its save link.

        Raises:
            ForbiddenError: the ticket belongs to another user.
            ConflictError: the ticket can no longer be scanned.
            NotFoundError: no such ticket, or Google Wallet is not configured.
            UnavailableError: Google is unavailable.
        """
        order, ticket = await self.tickets.get(caller, ticket_id)
        wallet = self._wallet()
        printable, language = await self.tickets.pass_data(order, ticket)
        event = printable.event
        now = self.clock()
        # The records come first, so that the job knows every pass that Google may have.
        pass_event = PassEvent(id=order.event_id, expires_at=(end_time(event) or now) + RETENTION)
        pass_event = await self.passes.add_event(pass_event, now + _interval(event, now))
        saved = await self.passes.add(new_pass(order, ticket, language))
        await self._write_event(pass_event, event)
        await self.passes.set_digest(saved.id, await self._write_pass(saved, order, event))
        return wallet.save_url(saved)

    async def sync_next(self) -> bool:
        """Compare the most overdue event and its passes. Return False if no event is due."""
        now = self.clock()
        pass_event = await self.passes.claim_event(now, now + CLAIM_TIMEOUT)
        if pass_event is None:
            return False
        event = await self.events.get(pass_event.id)
        if event is not None and (end := end_time(event)):
            pass_event = replace(pass_event, expires_at=end + RETENTION)
        if pass_event.expires_at <= now:
            await self.passes.delete_event(pass_event.id)
            return True
        try:
            has_more = await self._sync(pass_event, event)
        except UnavailableError:
            delay = min(EVENT_DAY_INTERVAL * 2 ** min(pass_event.failures, 10), MAX_BACKOFF)
            pass_event = replace(pass_event, failures=pass_event.failures + 1)
        else:
            delay = timedelta(0) if has_more else _interval(event or Event(), now)
            pass_event = replace(pass_event, failures=0)
        await self.passes.schedule(pass_event, self.clock() + delay)
        return True

    async def _sync(self, pass_event: PassEvent, event: Event | None) -> bool:
        """Write the event and a batch of passes if they differ. Return whether more may remain."""
        if event is not None:
            with suppress(ContentRejectedError):
                await self._write_event(pass_event, event)
        event = event or Event()
        # A cancellation and a replaced signing key change passes, but not their orders.
        scope = digest_of([event.status == "CANCELLED", self.tickets.keys.public_keys()])
        outdated = await self.passes.list_outdated(pass_event.id, scope, BATCH_SIZE)
        for saved in outdated:
            order = await self.orders.get(saved.order_id)
            try:
                digest = await self._write_pass(saved, order, event)
            except ContentRejectedError:
                digest = ""
            await self.passes.set_digest(
                saved.id, digest, f"{scope}{order.version if order else 1}"
            )
        return len(outdated) == BATCH_SIZE

    async def _write_event(self, pass_event: PassEvent, event: Event) -> None:
        rules = await self.tickets.entry_rules.for_event(pass_event.id, event)
        resource = self._wallet().event_class(pass_event.id, event, rules)
        if (digest := digest_of(resource)) != pass_event.digest:
            # After a timeout, Google may have either content.
            await self.passes.set_event_digest(pass_event.id, "")
            await self._wallet().write("eventTicketClass", resource)
            await self.passes.set_event_digest(pass_event.id, digest)

    async def _write_pass(self, saved: SavedPass, order: Order | None, event: Event) -> str:
        """Write a pass unless Google has its current content, and return the content's digest."""
        wallet = self._wallet()
        resource = wallet.inactive_object(saved)
        if order is not None and saved.shows_code(order, event):
            codes = self.tickets.entry_codes(order, order.ticket(saved.ticket_id))
            resource = wallet.active_object(saved, order, codes)
        if (digest := digest_of(resource)) != saved.digest:
            await self.passes.set_digest(saved.id, "")
            await wallet.write("eventTicketObject", resource)
        return digest

    def _wallet(self) -> GoogleWallet:
        if self.wallet is None:
            raise NotFoundError("Google Wallet is not enabled: download the PDF")
        return self.wallet


def _interval(event: Event, now: datetime) -> timedelta:
    end = end_time(event)
    is_event_day = end is not None and timedelta(0) < end - now < timedelta(days=1)
    return EVENT_DAY_INTERVAL if is_event_day else INTERVAL
