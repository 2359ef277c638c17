"""Counts the views of event pages without cookies or stored IP addresses. See ADR 57."""

import hmac
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import date

from services.interactions.application.ports import PageViews
from services.interactions.application.visibility import Visibility
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter

# The User-Agent header distinguishes visitors who share an IP address. The header is easy to forge,
# so it only selects one of a fixed number of buckets.
MAX_VISITORS_PER_ADDRESS = 64

PAGE_VIEWS = Counter(
    "eventonight_page_views_total",
    "Reported views of event pages by outcome: counted, repeated, organizer.",
    ["outcome"],
)


@dataclass(frozen=True, kw_only=True)
class PageViewUseCases:
    """Records page views, and reports them to the creator of the event."""

    visibility: Visibility
    page_views: PageViews
    clock: Clock = utc_now

    async def record(
        self, visitor: Identity | None, event_id: str, client_address: str, user_agent: str
    ) -> None:
        """Count a view, at most once per visitor and UTC day. Organizers' views are ignored.

        Raises:
            NotFoundError: the event is unknown, a draft or hidden.
        """
        event = await self.visibility.require_event(visitor, event_id)
        if visitor is not None and visitor.user_id in event.organizations:
            PAGE_VIEWS.labels("organizer").inc()
            return
        day = self.clock().date()
        bucket = zlib.crc32(user_agent.encode()) % MAX_VISITORS_PER_ADDRESS
        # The event ID is part of the hash, so that visits to different events cannot be linked.
        visit = f"{event_id} {client_address} {bucket}".encode()
        visit_hash = hmac.digest(await self.page_views.daily_key(day), visit, "sha256").hex()
        is_new = await self.page_views.add(event_id, day, visit_hash)
        PAGE_VIEWS.labels("counted" if is_new else "repeated").inc()

    async def by_day(
        self, caller: Identity, organization_id: str, first: date, last: date
    ) -> Mapping[str, int]:
        """Return the views of all events that an organization created, by ISO date.

        Raises:
            ForbiddenError: the caller is not the organization.
        """
        caller.check_self(organization_id)
        return await self.page_views.by_day(organization_id, first, last)

    async def by_event(
        self, caller: Identity, organization_id: str, event_ids: Sequence[str]
    ) -> Mapping[str, int]:
        """Return the total views by event ID, omitting events that others created.

        Raises:
            ForbiddenError: the caller is not the organization.
        """
        caller.check_self(organization_id)
        return await self.page_views.by_event(organization_id, event_ids)
