"""What interactions keep of people and events: its export, and its erasure."""

from collections.abc import AsyncIterator
from datetime import date

import msgspec

from services.contracts.messages import Kept
from services.contracts.personal_data import ExportLine, Item, Section
from services.interactions.application.ports import Ports, Relation, Scope
from services.interactions.domain import Review
from services.kit.erasure import Erased
from services.kit.http.paging import Window
from services.kit.runtime.clock import instant_text

PAGE = 500
KEPT_REASON = "others wrote them about events; they no longer name who made these"
ABOUT = {
    "likes": ("likes", "eventId", "Events that you like."),
    "attendance": ("attendance", "eventId", "Events that you have or had a ticket for."),
    "follows": ("follows", "userId", "People and organizations that you follow."),
    "blocks": ("blocks", "userId", "People whom you block."),
}


class UserData(Ports):
    """Exports what is kept of a user, and erases what is kept of a user or an event."""

    async def erase(self, user_id: str) -> Erased:
        """Remove all that somebody did, and their name from what others wrote of their events."""
        removed = {
            "likes": await self.likes.forget_user(user_id),
            "attendance": await self.attendance.forget_user(user_id),
            "follows": await self.follows.forget_user(user_id)
            + await self.follows.forget_target(user_id),
            "blocks": await self.blocks.forget_user(user_id)
            + await self.blocks.forget_target(user_id),
            "reviews": await self.reviews.forget_user(user_id),
            "answers": await self.reviews.forget_answers(user_id),
            "days": await self.insights.forget_organization(user_id),
        }
        await self.purchase_times.forget_user(user_id)
        kept = await self.reviews.clear_maker(user_id)
        removed["profile copies"] = await self.users.delete(user_id)
        return Erased(
            removed=removed,
            kept=[Kept(kind="reviews", count=kept, reason=KEPT_REASON)] if kept else [],
        )

    async def erase_event(self, event_id: str) -> None:
        """Remove all that was done about an event; only the first pass finds it, and counts."""
        await self.insights.forget_event(event_id)
        await self.reviews.forget_event(event_id)
        await self.likes.forget_target(event_id)
        await self.attendance.forget_target(event_id)
        await self.purchase_times.forget_event(event_id)
        await self.events.delete(event_id)

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Return what is held of a person."""
        for name, (relation, target, about) in ABOUT.items():
            yield Section(name=name, about=about)
            async for line in self._ties(getattr(self, relation), target, user_id):
                yield line
        yield Section(name="reviews", about="Reviews that you wrote, with their answers.")
        async for one in self._reviews(Scope("userId", user_id)):
            answer = None if one.answer is None else one.answer.text
            words = {"rating": one.rating, "title": one.title, "comment": one.comment}
            written = {"createdAt": instant_text(one.created_at), "answer": answer}
            yield Item({"eventId": one.event_id, **words, **written})
        yield Section(name="answers", about="Your answers to reviews of your events.")
        async for one in self._reviews(Scope("answer.userId", user_id)):
            if one.answer is not None:
                given = {"text": one.answer.text, "createdAt": instant_text(one.answer.created_at)}
                yield Item({"eventId": one.event_id, "userId": one.user_id, **given})
        yield Section(name="days", about="How much was done for you and your events on each day.")
        days = await self.insights.days(user_id, date.min, date.max)
        for day, counted in days.items():
            yield Item({"date": day.isoformat(), **msgspec.to_builtins(counted)})
        yield Section(name="profile copies", about="Your name as lists show it, and what you hide.")
        user = await self.users.get(user_id)
        if user is not None:
            hidden = {
                "hidesLikes": user.hides_likes,
                "hidesAttendance": user.hides_attendance,
                "showsFutureAttendance": user.shows_future_attendance,
            }
            yield Item({"userId": user_id, "name": user.name, "username": user.username, **hidden})

    async def _reviews(self, scope: Scope) -> AsyncIterator[Review]:
        offset = 0
        while found := await self.reviews.page(scope, Window(PAGE, offset)):
            offset += len(found)
            for one in found:
                yield one

    async def _ties(self, relation: Relation, target: str, user_id: str) -> AsyncIterator[Item]:
        offset = 0
        while found := await relation.ties(user_id, Window(PAGE, offset)):
            offset += len(found)
            for tie in found:
                yield Item({target: tie.target, "createdAt": instant_text(tie.created_at)})
