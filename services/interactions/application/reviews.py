"""Use cases for attendees' reviews of past events and for organizers' replies."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from textwrap import indent

import msgspec

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import (
    ReviewCreated,
    ReviewDeleted,
    ReviewReplied,
    ReviewReplyDeleted,
)
from services.contracts.moderation import Snapshot, review_target_id
from services.interactions import domain
from services.interactions.application.ports import (
    Attendance,
    Blocks,
    Reviews,
)
from services.interactions.application.transactions import Transactions
from services.interactions.application.user_lists import require_user
from services.interactions.application.visibility import Visibility
from services.interactions.domain import Event, Ratings, Review, ReviewFilter, User
from services.kit import audit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica

MAX_REVIEWS = Window(5_000, 0)


class ReviewContent(msgspec.Struct, frozen=True):
    """The rating, title and comment submitted for a review."""

    rating: int
    title: str | None
    comment: str | None


class ReviewPage(msgspec.Struct, frozen=True):
    """A page of reviews, with the rating distribution of all matching reviews."""

    items: Sequence[Review]
    window: Window
    ratings: Ratings


@dataclass(frozen=True, kw_only=True)
class ReviewUseCases:
    """Creates, edits, deletes and lists reviews and replies."""

    events: Replica[Event]
    users: Replica[User]
    visibility: Visibility
    attendance: Attendance
    blocks: Blocks
    reviews: Reviews
    outbox: Outbox
    transactions: Transactions
    clock: Clock = utc_now

    async def create(
        self, caller: Identity, event_id: str, user_id: str, content: ReviewContent
    ) -> None:
        """Create a review and publish `ReviewCreated`.

        Raises:
            ForbiddenError: the caller is not the given user.
            InvalidError: a field is invalid, or the event is the user's own or not completed.
            NotFoundError: the user or event is unknown, the event is a draft, or the user did not
                attend.
            ConflictError: the user has already reviewed the event.
        """
        caller.check_self(user_id)
        event = domain.check_reviewable(
            await self.visibility.require_event(None, event_id), user_id
        )
        user = await require_user(self.users, user_id)
        creator_id = event.organizations[0]
        if not await self.attendance.exists(event_id, user_id):
            raise NotFoundError("only attendees can review an event")
        if await self.reviews.get(event_id, user_id) is not None:
            raise ConflictError("you reviewed this event already")
        review = self._new(event, event_id, user_id, content)

        async def work() -> None:
            revision = await self.reviews.insert(review)
            if revision is None:
                raise ConflictError("you reviewed this event already")
            if not revision:  # The event was deleted concurrently.
                raise NotFoundError("no such event")
            reviewed = ReviewCreated(
                creator_id=creator_id,
                event_id=event_id,
                user_id=user_id,
                user_name=user.name,
                user_avatar=user.avatar,
            )
            await self.outbox.append(reviewed, key=event_id, version=revision)

        await self.transactions.grouped(work)

    def _new(self, event: Event, event_id: str, user_id: str, content: ReviewContent) -> Review:
        now = self.clock()
        return Review(
            id=review_target_id(event_id, user_id),
            event_id=event_id,
            user_id=user_id,
            creator_id=event.organizations[0],
            collaborator_ids=event.organizations[1:],
            rating=domain.rating(content.rating),
            title=domain.title(content.title or ""),
            comment=domain.comment(content.comment),
            created_at=now,
            updated_at=now,
        )

    async def get(self, event_id: str, user_id: str, visitor: Identity | None = None) -> Review:
        """Return a user's review of an event.

        Raises:
            NotFoundError: the review does not exist or is hidden.
        """
        review = await self._load_visible(visitor, event_id, user_id)
        return review.without_organizers(self.visibility.hidden_from(visitor).user_ids)

    async def snapshot(self, target_id: str) -> Snapshot:
        """Return a review and its reply for a moderation case, even if the review is hidden.

        Raises:
            NotFoundError: the review does not exist.
        """
        event_id, _, user_id = target_id.partition(":")
        review = await self._load(event_id, user_id)
        # The comment is quoted, so that its author cannot forge a reply by the organizer.
        paragraphs = [f"{review.rating}/5", indent(review.comment or "", "> ")]
        if review.reply is not None:
            paragraphs.append(f"Organizer's reply:\n{indent(review.reply.text, '> ')}")
        text = "\n\n".join(filter(None, paragraphs))
        return Snapshot(target_id=review.id, owner_id=review.user_id, title=review.title, text=text)

    async def _load_visible(self, visitor: Identity | None, event_id: str, user_id: str) -> Review:
        review = await self._load(event_id, user_id)
        if review.is_hidden_by(self.visibility.hidden_from(visitor)):
            raise NotFoundError("no such review")
        return review

    async def _load(self, event_id: str, user_id: str) -> Review:
        review = await self.reviews.get(event_id, user_id)
        if review is None:
            raise NotFoundError("no such review")
        return review

    async def edit(
        self, caller: Identity, event_id: str, user_id: str, content: ReviewContent
    ) -> None:
        """Update a review. If no title is given, the current title is retained.

        Raises:
            ForbiddenError: the caller is not the given user.
            InvalidError: a field is invalid.
            NotFoundError: the review does not exist.
        """
        caller.check_self(user_id)
        rating = domain.rating(content.rating)
        comment = domain.comment(content.comment)
        title = None if content.title is None else domain.title(content.title)
        now = self.clock()

        async def work() -> None:
            old = await self._load_visible(caller, event_id, user_id)
            await self.reviews.replace(old, old.edited(rating, title, comment, now))

        await self.transactions.grouped(work)

    async def remove(self, caller: Identity, event_id: str, user_id: str) -> None:
        """Delete a review and publish `ReviewDeleted`.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: the review does not exist.
        """
        caller.check_self(user_id)

        async def work() -> None:
            review = await self._load(event_id, user_id)
            revision = await self.reviews.remove(review)
            deleted = ReviewDeleted(
                creator_id=review.creator_id, event_id=event_id, user_id=user_id
            )
            await self.outbox.append(deleted, key=event_id, version=revision)

        await self.transactions.grouped(work)

    async def reply(self, caller: Identity, event_id: str, user_id: str, text: str) -> None:
        """Create or update the reply to a review. Only a new reply notifies the reviewer.

        Raises:
            ForbiddenError: the caller is neither the event's creator nor a collaborator.
            InvalidError: the text is blank or too long.
            NotFoundError: the review does not exist, or its author blocks the organization.
        """
        reply = domain.reply(text)
        organization_id = caller.as_user()
        if await self.blocks.exists(organization_id, user_id):
            raise NotFoundError("no such review")
        organization = await require_user(self.users, organization_id)

        async def work() -> None:
            old = await self._load_visible(caller, event_id, user_id)
            old.check_may_reply(organization_id, await self.events.get(event_id))
            revision = await self.reviews.replace(
                old, old.with_reply(organization_id, reply, self.clock())
            )
            if old.reply is None:
                replied = ReviewReplied(
                    event_id=event_id,
                    user_id=user_id,
                    organization_id=organization_id,
                    organization_name=organization.name,
                    organization_avatar=organization.avatar,
                )
                await self.outbox.append(replied, key=event_id, version=revision)
            await audit.record_team_action(
                self.outbox, caller, "review.reply", old.id, owner_id=old.creator_id
            )

        await self.transactions.grouped(work)

    async def delete_reply(self, caller: Identity, event_id: str, user_id: str) -> None:
        """Delete the reply to a review and publish `ReviewReplyDeleted`.

        Raises:
            ForbiddenError: the caller is neither the event's creator nor a collaborator.
            NotFoundError: the review or its reply does not exist.
        """

        async def work() -> None:
            old = await self._load_visible(caller, event_id, user_id)
            old.check_may_reply(caller.as_user(), await self.events.get(event_id))
            if old.reply is None:
                raise NotFoundError("no such reply")
            new = msgspec.structs.replace(old, reply=None)
            revision = await self.reviews.replace(old, new)
            deleted = ReviewReplyDeleted(event_id=event_id, user_id=user_id)
            await self.outbox.append(deleted, key=event_id, version=revision)
            await audit.record_team_action(
                self.outbox, caller, "review.delete-reply", old.id, owner_id=old.creator_id
            )

        await self.transactions.grouped(work)

    async def list_for_event(
        self, event_id: str, rating: int | None, window: Window, visitor: Identity | None = None
    ) -> ReviewPage:
        """Return a page of an event's reviews, newest first, optionally for one rating.

        Raises:
            NotFoundError: the event is unknown, a draft or hidden.
        """
        await self.visibility.require_event(visitor, event_id)
        hidden = self.visibility.hidden_from(visitor)
        return await self._page(ReviewFilter("eventId", event_id, rating, hidden), window)

    async def list_for_organization(
        self,
        user_id: str,
        role: str | None,
        rating: int | None,
        window: Window,
        visitor: Identity | None = None,
    ) -> ReviewPage:
        """Return the reviews of events that an organization created or collaborated on.

        `role` can limit the events to "creator" or "collaborator". `rating` selects one star
        rating.

        Raises:
            NotFoundError: the user is unknown.
        """
        await self.visibility.require_user(visitor, user_id)
        hidden = self.visibility.hidden_from(visitor)
        review_filter = ReviewFilter(ROLES[role or "all"], user_id, rating, hidden)
        return await self._public_page(visitor, review_filter, window)

    async def statistics(self, user_id: str, visitor: Identity | None = None) -> Ratings:
        """Return the rating distribution over all events of an organization.

        Raises:
            NotFoundError: the user is unknown.
        """
        await self.visibility.require_user(visitor, user_id)
        hidden = self.visibility.hidden_from(visitor)
        return await self.reviews.ratings(ReviewFilter(ROLES["all"], user_id, hidden=hidden))

    async def list_for_user(
        self,
        user_id: str,
        search: str,
        rating: int | None,
        window: Window,
        visitor: Identity | None = None,
    ) -> ReviewPage:
        """Return a user's reviews, optionally filtered by event or organizer name.

        Raises:
            NotFoundError: the user is unknown.
        """
        await self.visibility.require_user(visitor, user_id)
        hidden = self.visibility.hidden_from(visitor)
        review_filter = ReviewFilter("userId", user_id, rating, hidden)
        if not search.strip():
            return await self._public_page(visitor, review_filter, window)
        reviews = await self._list(review_filter, MAX_REVIEWS)
        events = await self.events.get_many([item.event_id for item in reviews])
        # Hide unlisted events before matching, so that a search cannot reveal their names.
        reviews = _as_listed(visitor, reviews, events)
        organizer_ids = {
            user_id for item in reviews for user_id in (item.creator_id, *item.collaborator_ids)
        }
        users = await self.users.get_many(sorted(organizer_ids))

        def names(review: Review) -> list[str]:
            event = events.get(review.event_id)
            organizers = [
                users[organizer_id]
                for organizer_id in (review.creator_id, *review.collaborator_ids)
                if organizer_id in users
            ]
            return [
                event.name or "" if event else "",
                *(name for user in organizers for name in (user.name, user.username)),
            ]

        matches = [
            item for item in reviews if any(domain.contains(name, search) for name in names(item))
        ]
        shown = matches[window.offset : window.offset + window.limit]
        return ReviewPage(shown, window, domain.count_ratings(item.rating for item in matches))

    async def _public_page(
        self, visitor: Identity | None, review_filter: ReviewFilter, window: Window
    ) -> ReviewPage:
        page = await self._page(review_filter, window)
        events = await self.events.get_many([review.event_id for review in page.items])
        return ReviewPage(_as_listed(visitor, page.items, events), window, page.ratings)

    async def _page(self, review_filter: ReviewFilter, window: Window) -> ReviewPage:
        items = await self._list(review_filter, window)
        return ReviewPage(items, window, await self.reviews.ratings(review_filter))

    async def _list(self, review_filter: ReviewFilter, window: Window) -> list[Review]:
        reviews = await self.reviews.page(review_filter, window)
        hidden_ids = review_filter.hidden.user_ids
        return [review.without_organizers(hidden_ids) for review in reviews]


def _as_listed(
    visitor: Identity | None, reviews: Sequence[Review], events: Mapping[str, Event]
) -> list[Review]:
    listed = []
    for review in reviews:
        user_id = visitor.user_id if visitor and visitor.covers_event(review.event_id) else None
        listed.append(review.as_listed_for(user_id, events.get(review.event_id)))
    return listed


ROLES = {"creator": "creatorId", "collaborator": "collaboratorIds", "all": "organizations"}
