"""Insights: an organization's private statistics per day and per event."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date
from typing import TypeVar

from msgspec.structs import replace

from services.contracts.messages import DELETED_USER_ID
from services.interactions.application.ports import (
    Insights,
    Reviews,
)
from services.interactions.application.transactions import Transactions
from services.interactions.application.user_lists import require_user
from services.interactions.application.visibility import Visibility
from services.interactions.domain import DRAFT, Day, Event, Review, ReviewFilter, User
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Replica

EMPTY_DAY = Day()
Counts = TypeVar("Counts", Day, Event)


@dataclass(frozen=True, kw_only=True)
class InsightUseCases:
    """Maintains the local copy of events and serves organizations' statistics."""

    events: Replica[Event]
    users: Replica[User]
    visibility: Visibility
    insights: Insights
    reviews: Reviews
    transactions: Transactions

    async def event_changed(self, event_id: str, event: Event, version: int) -> None:
        """Update the local copy of an event. This is idempotent.

        Drafts are not stored, because users cannot interact with them. The messages that announce
        a draft's publication contain all required fields.

        Likes and attendance recorded before the creator was known are added to the creator's daily
        statistics.
        """
        if event.status != DRAFT:
            await self.transactions.single(lambda: self._store_event(event_id, event, version))

    async def _store_event(self, event_id: str, event: Event, version: int) -> None:
        collaborator_ids = event.collaborator_ids
        # A delayed message may refer to accounts that have since been deleted.
        deleted_ids = await self.users.deleted(
            event.creator_id or DELETED_USER_ID, *collaborator_ids or ()
        )
        event = replace(
            event,
            creator_id=DELETED_USER_ID if event.creator_id in deleted_ids else event.creator_id,
            collaborator_ids=collaborator_ids
            and tuple(user_id for user_id in collaborator_ids if user_id not in deleted_ids),
        )
        if event.creator_id:
            await self.insights.credit_creator(event_id, event.creator_id)
        await self.events.put(event_id, event, version)

    async def get_statistics(
        self, caller: Identity, organization_id: str, days: Sequence[date], window: Window
    ) -> tuple[Sequence[tuple[date, Day]], Sequence[tuple[str, Event]], int]:
        """Return an organization's daily activity, a page of its events, and its event count.

        The ratings exclude hidden reviews.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: the user is unknown.
        """
        caller.check_self(organization_id)
        await require_user(self.users, organization_id)
        counts = dict(await self.insights.days(organization_id, days[0], days[-1]))
        events, total = await self.insights.events(organization_id, window)
        events_by_id = dict(events)
        hidden = self.visibility.hidden_from(caller)
        review_filter = ReviewFilter("creatorId", organization_id, hidden=hidden)
        for review in await self.reviews.list_hidden(review_filter):
            day = review.created_at.date()
            counts[day] = _without_rating(counts.get(day, EMPTY_DAY), review)
            if event := events_by_id.get(review.event_id):
                events_by_id[review.event_id] = _without_rating(event, review)
        daily_counts = [(day, counts.get(day, EMPTY_DAY)) for day in days]
        return daily_counts, list(events_by_id.items()), total


def _without_rating(counts: Counts, review: Review) -> Counts:
    return replace(counts, ratings=Counter(counts.ratings) - Counter([str(review.rating)]))
