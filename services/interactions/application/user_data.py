"""Export and erasure of user and event data in the interactions service."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import date

import msgspec

from services.contracts.messages import RetainedData
from services.contracts.personal_data import ExportLine, Item, Section
from services.interactions.application.ports import (
    Attendance,
    Blocks,
    Follows,
    Insights,
    Likes,
    PageViews,
    PurchaseTimes,
    Relation,
    Reviews,
)
from services.interactions.domain import Event, Review, ReviewFilter, User
from services.kit.erasure import Erased
from services.kit.hidden_creators import keep_events_hidden
from services.kit.http.paging import Window
from services.kit.runtime.clock import instant_text
from services.kit.storage.ports import Replica, Restrictions

PAGE = 500
RETENTION_REASON = "other users wrote these reviews, which no longer identify you as the organizer"
# The ID field and the description of each relation's export section.
SECTIONS = {
    "likes": ("eventId", "Events you liked."),
    "attendance": ("eventId", "Events that you have or had a ticket for."),
    "follows": ("userId", "People and organizers you follow."),
    "blocks": ("userId", "Accounts you blocked."),
}


@dataclass(frozen=True, kw_only=True)
class UserData:
    """Exports a user's personal data, and erases the data of deleted users and events."""

    events: Replica[Event]
    users: Replica[User]
    likes: Likes
    attendance: Attendance
    follows: Follows
    blocks: Blocks
    reviews: Reviews
    insights: Insights
    page_views: PageViews
    purchase_times: PurchaseTimes
    restrictions: Restrictions

    async def erase(self, user_id: str) -> Erased:
        """Delete a user's activity, and remove the user's ID from reviews of their events.

        One call handles only as many documents as the transaction's write budget allows.
        """
        removed = {
            "likes": await self.likes.erase_user(user_id),
            "attendance": await self.attendance.erase_user(user_id),
            "follows": await self.follows.erase_user(user_id)
            + await self.follows.delete_for_target(user_id),
            "blocks": await self.blocks.erase_user(user_id)
            + await self.blocks.delete_for_target(user_id),
            "reviews": await self.reviews.erase_user(user_id),
            "replies": await self.reviews.delete_replies_by(user_id),
            "days": await self.insights.delete_daily_counts(user_id),
        }
        await self.purchase_times.erase_user(user_id)
        await keep_events_hidden(self.restrictions, user_id, self.insights.detach_events)
        retained = await self.reviews.anonymize_organizer(user_id)
        removed["profile copies"] = await self.users.delete(user_id)
        return Erased(
            removed=removed,
            retained=[RetainedData(kind="reviews", count=retained, reason=RETENTION_REASON)]
            if retained
            else [],
        )

    async def erase_event(self, event_id: str) -> None:
        """Delete an event and its activity. Large events need several calls.

        Only the first call finds the event document, so daily counts are not decremented twice.
        """
        await self.insights.erase_event(event_id)
        await self.reviews.erase_event(event_id)
        await self.likes.delete_for_target(event_id)
        await self.attendance.delete_for_target(event_id)
        await self.purchase_times.erase_event(event_id)
        await self.page_views.erase_event(event_id)
        await self.events.delete(event_id)

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the sections and items of a user's personal data export."""
        for relation in (self.likes, self.attendance, self.follows, self.blocks):
            id_field, about = SECTIONS[relation.name]
            yield Section(name=relation.name, about=about)
            async for line in self._export_relation(relation, id_field, user_id):
                yield line
        yield Section(name="reviews", about="Your reviews, with the organizers' replies.")
        async for review in self._reviews(ReviewFilter("userId", user_id)):
            reply_text = None if review.reply is None else review.reply.text
            content = {"rating": review.rating, "title": review.title, "comment": review.comment}
            written = {"createdAt": instant_text(review.created_at), "reply": reply_text}
            yield Item({"eventId": review.event_id, **content, **written})
        yield Section(name="replies", about="Your replies to reviews of your events.")
        async for review in self._reviews(ReviewFilter("reply.userId", user_id)):
            if review.reply is not None:
                reply = {
                    "text": review.reply.text,
                    "createdAt": instant_text(review.reply.created_at),
                }
                yield Item({"eventId": review.event_id, "userId": review.user_id, **reply})
        yield Section(name="days", about="Daily statistics for your profile and events.")
        days = await self.insights.days(user_id, date.min, date.max)
        for day, counts in days.items():
            yield Item({"date": day.isoformat(), **msgspec.to_builtins(counts)})
        yield Section(name="profile copies", about="Your display name and privacy settings.")
        user = await self.users.get(user_id)
        if user is not None:
            hidden = {
                "hidesLikes": user.hides_likes,
                "hidesAttendance": user.hides_attendance,
                "showsFutureAttendance": user.shows_future_attendance,
                "hidesFromSuggestions": user.hides_from_suggestions,
            }
            yield Item({"userId": user_id, "name": user.name, "username": user.username, **hidden})

    async def _reviews(self, review_filter: ReviewFilter) -> AsyncIterator[Review]:
        offset = 0
        while page := await self.reviews.page(review_filter, Window(PAGE, offset)):
            offset += len(page)
            for review in page:
                yield review

    async def _export_relation(
        self, relation: Relation[str], id_field: str, user_id: str
    ) -> AsyncIterator[Item]:
        offset = 0
        while page := await relation.list_entries(user_id, Window(PAGE, offset)):
            offset += len(page)
            for entry in page:
                yield Item({id_field: entry.target, "createdAt": instant_text(entry.created_at)})
