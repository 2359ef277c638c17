"""Stores sale alerts, and requests each one's email when a sale has opened."""

import asyncio
from collections.abc import AsyncIterator, Callable, Collection
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import ConflictError, ForbiddenError, NotFoundError
from services.contracts.guest_buyers import GuestBuyerContact, is_guest_buyer
from services.contracts.messages import SaleAlertReleased
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.runtime.poller import Poller
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.ports import Events, TicketTypes
from services.ticketing.core.domain.emails import valid_language
from services.ticketing.core.domain.events import Event, is_visible
from services.ticketing.sale_alerts import domain
from services.ticketing.sale_alerts.domain import SaleAlert
from services.ticketing.sale_alerts.storage import MongoSaleAlerts

RELEASED_ALERTS = Counter(
    "eventonight_sale_alerts_total", "Emails that were requested because a ticket sale opened."
)


@dataclass(frozen=True, kw_only=True)
class SaleAlertUseCases:
    """No alert stores a time. The job reads the current sale, so any edit of it takes effect.

    Args:
        digest: returns the keyed hash of a purpose and a value.
        ended: records released and cancelled alerts, so that a restore does not revive them.
        sends_email: whether the installation has an SMTP server.
    """

    events: Events
    ticket_types: TicketTypes
    alerts: MongoSaleAlerts
    ended: Revocations
    digest: Callable[[str, str], str]
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    sends_email: bool
    clock: Clock = utc_now

    async def request(self, caller: Identity, event_id: str, language: str) -> None:
        """Store an alert for the caller's proven address. A repeat changes nothing.

        Raises:
            ForbiddenError: the caller has not proven an address.
            NotFoundError: the event is unknown, a draft or hidden.
            ConflictError: no sale is going to open, or the installation sends no email.
        """
        user_id = caller.as_user()
        email = caller.verified_email
        if email is None:
            message = "email: verify or confirm your address first"
            raise ForbiddenError(message, code="email-not-verified", field="email")
        language = valid_language(language)
        event = await self.events.get(event_id)
        if event is None or not is_visible(event_id, event, None, self.restrictions.active):
            raise NotFoundError("no such event")
        now = self.clock()
        ticket_types = await self.ticket_types.list_by_event(event_id)
        has_upcoming_sale = event.is_on_sale_at(now) and domain.upcoming_ids(ticket_types, now)
        if not self.sends_email:
            raise ConflictError("this site sends no email", code="email-disabled")
        if not has_upcoming_sale:
            raise ConflictError("eventId: no ticket sale is going to open", field="eventId")
        alert = SaleAlert(
            id=self._alert_id(event_id, email),
            event_id=event_id,
            created_at=now.replace(microsecond=0),
            started_type_ids=tuple(sorted(domain.on_sale_ids(ticket_types, now))),
            language=language,
        )
        alert = (
            replace(alert, email=email)
            if is_guest_buyer(user_id)
            else replace(alert, user_id=user_id)
        )

        async def work() -> None:
            if await self._find_waiting(caller, event_id) is None:
                await self.alerts.save(alert)

        await self.transaction(work)

    async def is_requested(self, caller: Identity, event_id: str) -> bool:
        """Return whether the caller has a waiting alert for an event."""
        return await self._find_waiting(caller, event_id) is not None

    async def cancel(self, caller: Identity, event_id: str) -> None:
        """Delete the caller's waiting alert for an event, if there is one."""

        async def work() -> None:
            if alert := await self._find_waiting(caller, event_id):
                await self.alerts.delete(alert.id)
                await self.ended.add(alert.revocation_subject)

        await self.transaction(work)

    async def _find_waiting(self, caller: Identity, event_id: str) -> SaleAlert | None:
        alert = await self.alerts.find_by_user(caller.as_user(), event_id)
        if alert is None and (email := caller.verified_email):
            alert = await self.alerts.get(self._alert_id(event_id, email))
        return alert if alert and alert.is_waiting else None

    def _alert_id(self, event_id: str, email: str) -> str:
        return self.digest("sale alert", f"{event_id} {email}")

    async def run(self) -> None:
        """Request the emails of opened sales at most ten seconds late, until cancelled."""
        await Poller().run(self.release_due)

    async def release_due(self) -> bool:
        """Release one batch for each opened sale, and return whether there was any."""
        event_ids = await self.alerts.event_ids()
        events = await self.events.get_many(event_ids)
        reads = (self._on_sale_ids(event_id, events.get(event_id)) for event_id in event_ids)
        count = 0
        for event_id, type_ids in zip(event_ids, await asyncio.gather(*reads), strict=True):
            event = events.get(event_id)
            if event is None or event.is_over or event.has_ended(self.clock()):
                await self.alerts.delete_by_event(event_id)
            elif type_ids and await self.alerts.list_due(event_id, type_ids):
                count += await self.transaction(partial(self._release, event_id, type_ids))
        RELEASED_ALERTS.inc(count)
        return count > 0

    async def _on_sale_ids(self, event_id: str, event: Event | None) -> set[str]:
        active = self.restrictions.active
        now = self.clock()
        if event is None or not event.is_on_sale_at(now):
            return set()
        if active.stops_sales(event_id, event.creator_id) or not is_visible(
            event_id, event, None, active
        ):
            return set()
        return domain.on_sale_ids(await self.ticket_types.list_by_event(event_id), now)

    async def _release(self, event_id: str, type_ids: Collection[str]) -> int:
        alerts = await self.alerts.list_due(event_id, type_ids)
        erase_at = self.clock() + domain.RETENTION_AFTER_RELEASE
        await self.alerts.mark_released([alert.id for alert in alerts], erase_at)
        for alert in alerts:
            await self.ended.add(alert.revocation_subject)
            message = SaleAlertReleased(event_id=event_id, alert_id=alert.id)
            await self.outbox.append(message, key=alert.id, version=1)
        return len(alerts)

    async def recipient(self, alert_id: str) -> GuestBuyerContact | None:
        """Return the recipient of a released alert, or None if no email must be sent now.

        If the sale has closed again while the email was queued, the alert waits again.
        """
        alert = await self.alerts.get(alert_id)
        if alert is None or alert.is_waiting:
            return None
        type_ids = await self._on_sale_ids(alert.event_id, await self.events.get(alert.event_id))
        if type_ids <= set(alert.started_type_ids):
            await self.transaction(partial(self._wait_again, alert_id))
            return None
        return GuestBuyerContact(
            email=alert.email, language=alert.language, account_id=alert.user_id
        )

    async def _wait_again(self, alert_id: str) -> None:
        if alert := await self.alerts.get(alert_id):
            created_at = self.clock().replace(microsecond=0)
            await self.alerts.save(replace(alert, erase_at=None, created_at=created_at))

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Delete the alerts that were released or cancelled after a restore's target."""
        async for subject in self.ended.restored():
            alert = await self.alerts.get(subject.partition(" ")[0])
            if alert and alert.is_waiting and alert.revocation_subject == subject:
                await self.alerts.delete(alert.id)


@dataclass(frozen=True, kw_only=True)
class SaleAlertData:
    """Exports and erases the sale alerts of an account."""

    alerts: MongoSaleAlerts

    async def erase(self, user_id: str) -> Erased:
        """Delete an account's alerts, up to the transaction's write limit."""
        return Erased({"sale alerts": await self.alerts.delete_by_user(user_id)})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield an account's alerts."""
        yield Section(name="sale alerts", about="The ticket sales that you asked to hear about.")
        async for alert in self.alerts.iter_by_user(user_id):
            yield Item({"eventId": alert.event_id, "createdAt": instant_text(alert.created_at)})
