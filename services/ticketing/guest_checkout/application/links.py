"""Lists, claims, exports and erases the links to received tickets and waiting list entries."""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from msgspec.structs import replace

from services.contracts.guest_buyers import GuestBuyerContact, order_id_of
from services.contracts.messages import GuestMessagesErased
from services.contracts.personal_data import Item
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.orders import ERASURE_INTERVAL_SECONDS
from services.ticketing.core.application.ports import Events, GuestAudience, GuestHoldings, Orders
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.guest_links import GuestLink
from services.ticketing.core.domain.orders import refunded
from services.ticketing.core.storage.guest_links import MongoGuestLinks
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.guest_checkout.domain import RETENTION

BATCH = 100


@dataclass(frozen=True, kw_only=True)
class GuestLinkUseCases:
    """Does for a `GuestLink` what `GuestBuyerUseCases` and `GuestBuyerData` do for an order."""

    links: MongoGuestLinks
    holdings: Sequence[GuestHoldings]
    events: Events
    users: Replica[User]
    orders: Orders
    order_writer: OrderWriter
    audience: GuestAudience
    erasures: Revocations
    secrets: GuestSecrets
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def own_link(self, caller: Identity) -> GuestLink | None:
        """Return the link of the caller's token, or None for any other caller."""
        link = await self.links.get(order_id_of(caller.as_user()))
        return link if link and link.user_id == caller.user_id else None

    async def tokens(self, email: str) -> list[str]:
        """Return the tokens of a confirmed address's links."""
        links = await self.links.list_by_email(email, BATCH)
        return [self.secrets.link_token(link) for link in links]

    async def contact(self, link_id: str) -> GuestBuyerContact | None:
        """Return the recipient of a link's emails, or None after a claim or an erasure."""
        link = await self.links.get(link_id)
        if link is None or not link.email:
            return None
        token = self.secrets.link_token(link)
        return GuestBuyerContact(
            email=link.email, language=link.language, token=token, event_id=link.event_id
        )

    async def claim(self, caller: Identity) -> int:
        """Move what the caller's verified address holds to the account. Return the link count."""
        email = caller.verified_email
        count = 0
        for link in await self.links.list_by_email(email, BATCH) if email else ():
            count += await self.transaction(partial(self._claim, link.id, caller.as_user()))
        return count

    async def _claim(self, link_id: str, user_id: str) -> bool:
        link = await self.links.get(link_id)
        if link is None or not link.email or await self.users.is_deleted(user_id):
            return False
        for holding in self.holdings:
            await holding.claim(link.user_id, user_id)
        if link.mailbox_id:
            await self.orders.link_mailbox(user_id, link.mailbox_id)
        await self.links.save(replace(link, email="", mailbox_id=""))
        await self.links.revoke(link_id)
        return True

    async def export(self, guest_id: str) -> list[Mapping[str, Any]]:
        """Return the transfers, received tickets, entries and consent of an order or a link."""
        records = [
            line.value
            for holding in self.holdings
            async for line in holding.export(guest_id)
            if isinstance(line, Item)
        ]
        return [*records, *await self.audience.export(guest_id)]

    async def erase(self, link_id: str) -> None:
        """Erase a link on request. A free ticket goes back on sale, and a paid one stays valid."""

        async def work() -> None:
            if link := await self.links.get(link_id):
                await self._return_free_tickets(link)
                await self.erasures.add(link_id)
                await self._erase(link)

        await self.transaction(work)

    async def _return_free_tickets(self, link: GuestLink) -> None:
        event = await self.events.get(link.event_id)
        if event is None or not event.is_on_sale:
            return
        for order in await self.orders.list_with_zero_price_tickets(link.user_id):
            ticket_ids = [ticket.id for ticket in holders.tickets_of(order, link.user_id)]
            changed = replace(refunded(order, ticket_ids, "CANCELLED"), version=order.version + 1)
            await self.order_writer.write(order, changed)

    async def _erase(self, link: GuestLink) -> None:
        for holding in self.holdings:
            await holding.erase(link.user_id)
        await self.links.delete(link.id)
        if link.messages:
            message = GuestMessagesErased(user_id=link.user_id)
            await self.outbox.append(message, key=link.user_id, version=len(link.messages) + 1)

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Repeat the revocations and the erasures that followed a restore's target."""
        await self.links.reapply_revocations()
        async for link_id in self.erasures.restored():
            await self.erase(link_id)

    async def run(self) -> None:
        """Erase expired links every hour, until cancelled."""
        while True:
            await self.erase_expired()
            await asyncio.sleep(ERASURE_INTERVAL_SECONDS)

    async def erase_expired(self) -> None:
        """Erase expired invitations, and other links 30 days after their event."""
        now = self.clock()
        if event_ids := list(await self.links.unscheduled_event_ids()):
            events = await self.events.get_many(event_ids)
            ended = [key for key in event_ids if key not in events or events[key].has_ended(now)]
            await self.links.schedule_erasure(ended, now + RETENTION)
        while links := await self.links.list_due(now, BATCH):
            for link in links:
                await self.transaction(partial(self._erase_if_due, link.id))

    async def _erase_if_due(self, link_id: str) -> None:
        # An invitation may have been accepted since it was listed.
        if (link := await self.links.get(link_id)) and link.erase_at:
            await self.audience.retain_visit(link.user_id, link.event_id, link.email)
            await self._erase(link)
