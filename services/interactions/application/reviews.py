"""Reviews of events that are over, by who was there, and the organizations' answers."""

from collections.abc import Callable, Sequence

import msgspec

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import (
    ReviewAnswerDeleted,
    ReviewAnswered,
    ReviewCreated,
    ReviewDeleted,
)
from services.interactions import domain
from services.interactions.application.people import known
from services.interactions.application.ports import Ports, Scope
from services.interactions.domain import Event, Ratings, Review
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity

MAX_REVIEWS = Window(5_000, 0)


class Words(msgspec.Struct, frozen=True):
    """What somebody gives and writes in a review."""

    rating: int
    title: str | None
    comment: str | None


class ReviewPage(msgspec.Struct, frozen=True):
    """A part of a list of reviews, and how many gave each rating in all of it."""

    items: Sequence[Review]
    window: Window
    ratings: Ratings


class ReviewUseCases(Ports):
    """The use cases, on ports."""

    async def create(self, caller: Identity, event_id: str, user_id: str, words: Words) -> None:
        """Store a review and tell of it.

        Raises:
            ForbiddenError: for somebody else.
            InvalidError: a bad value, one's own event, or one that is not over.
            NotFoundError: not known (yet), or they were not there.
            ConflictError: reviewed already.
        """
        caller.check_self(user_id)
        event = domain.check_reviewable(await self.events.get(event_id), user_id)
        user = await known(self.users, user_id)
        creator_id = event.organizations[0]
        if not await self.attendance.exists(event_id, user_id):
            raise NotFoundError("only who was at an event reviews it")
        if await self.reviews.get(event_id, user_id) is not None:
            raise ConflictError("you reviewed this event already")
        review = self._new(event, event_id, user_id, words)

        async def work() -> None:
            revision = await self.reviews.insert(review)
            if revision is None:
                raise ConflictError("you reviewed this event already")
            if not revision:  # deleted since it was read
                raise NotFoundError("no such event")
            reviewed = ReviewCreated(
                creator_id=creator_id,
                event_id=event_id,
                user_id=user_id,
                user_name=user.name,
                user_avatar=user.avatar,
            )
            await self.outbox.append(reviewed, key=event_id, version=revision)

        await self.group_commit(work)

    def _new(self, event: Event, event_id: str, user_id: str, words: Words) -> Review:
        now = self.clock()
        return Review(
            id=f"{event_id}:{user_id}",
            event_id=event_id,
            user_id=user_id,
            creator_id=event.organizations[0],
            collaborator_ids=event.organizations[1:],
            rating=domain.rating(words.rating),
            title=domain.title(words.title or ""),
            comment=domain.comment(words.comment),
            created_at=now,
            updated_at=now,
        )

    async def get(self, event_id: str, user_id: str) -> Review:
        """Return a review.

        Raises:
            NotFoundError: there is none.
        """
        review = await self.reviews.get(event_id, user_id)
        if review is None:
            raise NotFoundError("no such review")
        return review

    async def edit(self, caller: Identity, event_id: str, user_id: str, words: Words) -> None:
        """Change a review; without a title it keeps its own.

        Raises:
            ForbiddenError: somebody else's.
            InvalidError: a bad value.
            NotFoundError: there is none.
        """
        caller.check_self(user_id)
        rating = domain.rating(words.rating)
        comment = domain.comment(words.comment)
        title = None if words.title is None else domain.title(words.title)
        now = self.clock()
        await self._change(event_id, user_id, lambda old: old.edited(rating, title, comment, now))

    async def _change(
        self, event_id: str, user_id: str, change: Callable[[Review], Review]
    ) -> None:
        async def work() -> None:
            old = await self.get(event_id, user_id)
            await self.reviews.replace(old, change(old))

        await self.group_commit(work)

    async def remove(self, caller: Identity, event_id: str, user_id: str) -> None:
        """Remove a review and tell of it.

        Raises:
            ForbiddenError: somebody else's.
            NotFoundError: there is none.
        """
        caller.check_self(user_id)

        async def work() -> None:
            review = await self.get(event_id, user_id)
            revision = await self.reviews.remove(review)
            gone = ReviewDeleted(creator_id=review.creator_id, event_id=event_id, user_id=user_id)
            await self.outbox.append(gone, key=event_id, version=revision)

        await self.group_commit(work)

    async def answer(self, caller: Identity, event_id: str, user_id: str, text: str) -> None:
        """Answer a review, or change the answer; who wrote the review is told of the first.

        Raises:
            ForbiddenError: neither the event's creator nor a collaborator.
            InvalidError: a bad text.
            NotFoundError: no such review, or who wrote it blocks the organization.
        """
        answer = domain.answer(text)
        organization_id = caller.as_user()
        if await self.blocks.exists(organization_id, user_id):
            raise NotFoundError("no such review")
        organization = await known(self.users, organization_id)

        async def work() -> None:
            old = await self.get(event_id, user_id)
            old.check_may_answer(organization_id, await self.events.get(event_id))
            revision = await self.reviews.replace(
                old, old.answered(organization_id, answer, self.clock())
            )
            if old.answer is None:
                answered = ReviewAnswered(
                    event_id=event_id,
                    user_id=user_id,
                    organization_id=organization_id,
                    organization_name=organization.name,
                    organization_avatar=organization.avatar,
                )
                await self.outbox.append(answered, key=event_id, version=revision)

        await self.group_commit(work)

    async def withdraw_answer(self, caller: Identity, event_id: str, user_id: str) -> None:
        """Take an answer back and tell of it.

        Raises:
            ForbiddenError: neither the event's creator nor a collaborator.
            NotFoundError: no such review, or no answer to it.
        """

        async def work() -> None:
            old = await self.get(event_id, user_id)
            old.check_may_answer(caller.as_user(), await self.events.get(event_id))
            if old.answer is None:
                raise NotFoundError("no such answer")
            new = msgspec.structs.replace(old, answer=None)
            revision = await self.reviews.replace(old, new)
            gone = ReviewAnswerDeleted(event_id=event_id, user_id=user_id)
            await self.outbox.append(gone, key=event_id, version=revision)

        await self.group_commit(work)

    async def of_event(self, event_id: str, rating: int | None, asked: Window) -> ReviewPage:
        """Return the reviews of an event, newest first.

        Raises:
            NotFoundError: no such event.
        """
        domain.check_visible(await self.events.get(event_id))
        return await self._page(Scope("eventId", event_id, rating), asked)

    async def of_organization(
        self, user_id: str, role: str | None, rating: int | None, asked: Window
    ) -> ReviewPage:
        """Return the reviews of events that an organization made or collaborated on.

        Raises:
            NotFoundError: not known (yet).
        """
        await known(self.users, user_id)
        return await self._page(Scope(ROLES[role or "all"], user_id, rating), asked)

    async def statistics(self, user_id: str) -> Ratings:
        """Return how many gave each rating to the events of an organization.

        Raises:
            NotFoundError: not known (yet).
        """
        await known(self.users, user_id)
        return await self.reviews.ratings(Scope(ROLES["all"], user_id))

    async def of_user(
        self, user_id: str, search: str, rating: int | None, asked: Window
    ) -> ReviewPage:
        """Return the reviews that somebody wrote, of events or organizations whose name has a text.

        Raises:
            NotFoundError: not known (yet).
        """
        await known(self.users, user_id)
        scope = Scope("userId", user_id, rating)
        if not search.strip():
            return await self._page(scope, asked)
        reviews = await self.reviews.page(scope, MAX_REVIEWS)
        events = await self.events.get_many([one.event_id for one in reviews])
        makers = {user_id for one in reviews for user_id in (one.creator_id, *one.collaborator_ids)}
        users = await self.users.get_many(sorted(makers))

        def names(review: Review) -> list[str]:
            event = events.get(review.event_id)
            found = [users[i] for i in (review.creator_id, *review.collaborator_ids) if i in users]
            return [
                event.name or "" if event else "",
                *(name for user in found for name in (user.name, user.username)),
            ]

        fitting = [
            one for one in reviews if any(domain.contains(name, search) for name in names(one))
        ]
        shown = fitting[asked.offset : asked.offset + asked.limit]
        return ReviewPage(shown, asked, domain.counted(one.rating for one in fitting))

    async def _page(self, scope: Scope, asked: Window) -> ReviewPage:
        items = await self.reviews.page(scope, asked)
        return ReviewPage(items, asked, await self.reviews.ratings(scope))


ROLES = {"creator": "creatorId", "collaborator": "collaboratorIds", "all": "organizations"}
