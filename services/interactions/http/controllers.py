"""Decode, guard, call a use case, encode."""

from typing import Annotated

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter

from services.interactions.application.attendance import AttendanceUseCases
from services.interactions.application.insights import InsightUseCases
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.reviews import ROLES, ReviewUseCases, Words
from services.interactions.http import schemas
from services.interactions.http.parameters import Limit, choice, days, rating_of, window
from services.interactions.http.schemas import (
    AnswerInput,
    Done,
    EventCountsList,
    InsightsView,
    PersonList,
    ReviewChange,
    ReviewInput,
    ReviewList,
    Statistics,
)
from services.kit.caching.response_cache import Public, cacheable_for_guests, mark_public
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, Visitor


class EventController(Controller):
    """What is done about events."""

    path = "/events/{event_id:str}"
    tags = ("events",)

    @post("/likes", security=BEARER, responses=documented(400, 401, 404, 409, 503), summary="Like")
    async def like(
        self, event_id: FromPath[str], caller: Caller, likes: NamedDependency[LikeUseCases]
    ) -> Done:
        """Like an event, as the caller."""
        await likes.like(caller, event_id)
        return Done(message="Event liked", status_code=201)

    @delete(
        "/likes/{user_id:str}",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="Take a like back",
    )
    async def unlike(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        caller: Caller,
        likes: NamedDependency[LikeUseCases],
    ) -> Done:
        """Take one's own like back."""
        await likes.unlike(caller, event_id, user_id)
        return Done(message="Like removed", status_code=200)

    @get(
        "/likes",
        middleware=[cacheable_for_guests],
        responses=documented(400, 404, 503),
        summary="Who likes an event",
    )
    async def likers(
        self,
        event_id: FromPath[str],
        likes: NamedDependency[LikeUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> PersonList:
        """Return them newest first."""
        asked = window(limit, offset)
        found = await likes.of_event(event_id, asked)
        # Any user may change it, also one who is not on the page: by hiding, or ceasing to.
        mark_public(Public(made_from=None, is_writer=lambda _: True))
        return schemas.people(found, asked, limit)

    @get("/participants", responses=documented(400, 404, 503), summary="Who has a ticket")
    async def participants(
        self,
        event_id: FromPath[str],
        visitor: Visitor,
        attendance: NamedDependency[AttendanceUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> PersonList:
        """Return those whom the caller follows first, then the newest."""
        asked = window(limit, offset)
        return schemas.people(await attendance.of_event(visitor, event_id, asked), asked, limit)

    @post(
        "/reviews",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 409, 503),
        summary="Review an event",
    )
    async def review(
        self,
        event_id: FromPath[str],
        data: JSONBody[ReviewInput],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Review an event that has begun and that one has a ticket for."""
        words = Words(data.rating, data.title, data.comment)
        await reviews.create(caller, event_id, data.user_id, words)
        return Done(message="Review created", status_code=201)

    @put(
        "/reviews/{user_id:str}",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Change a review",
    )
    async def edit_review(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        data: JSONBody[ReviewChange],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Replace rating and comment; an absent title stays."""
        words = Words(data.rating, data.title, data.comment)
        await reviews.edit(caller, event_id, user_id, words)
        return Done(message="Review updated", status_code=200)

    @delete(
        "/reviews/{user_id:str}",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="Remove a review",
    )
    async def remove_review(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Remove one's own review, its answer with it."""
        await reviews.remove(caller, event_id, user_id)
        return Done(message="Review deleted", status_code=200)

    @put(
        "/reviews/{user_id:str}/answer",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Answer a review",
    )
    async def answer(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        data: JSONBody[AnswerInput],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Answer it, or change the answer, as who made the event or collaborated on it."""
        await reviews.answer(caller, event_id, user_id, data.text)
        return Done(message="Answer saved", status_code=200)

    @delete(
        "/reviews/{user_id:str}/answer",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="Withdraw an answer",
    )
    async def withdraw_answer(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Take the answer back."""
        await reviews.withdraw_answer(caller, event_id, user_id)
        return Done(message="Answer deleted", status_code=200)

    @get("/reviews", responses=documented(400, 404, 503), summary="Reviews of an event")
    async def reviews(
        self,
        event_id: FromPath[str],
        reviews: NamedDependency[ReviewUseCases],
        rating: Limit = None,
        limit: Limit = None,
        offset: Limit = None,
    ) -> ReviewList:
        """Return them newest first, with what all of them gave."""
        page = await reviews.of_event(event_id, rating_of(rating), window(limit, offset))
        return schemas.reviews(page, limit)


class OrganizationController(Controller):
    """What is said of organizations, and what they alone see of it."""

    path = "/organizations/{organization_id:str}"
    tags = ("organizations",)

    @get(
        "/reviews",
        responses=documented(400, 404, 503),
        summary="Reviews of an organization's events",
    )
    async def reviews(
        self,
        organization_id: FromPath[str],
        reviews: NamedDependency[ReviewUseCases],
        role: FromQuery[str] = "all",
        rating: Limit = None,
        limit: Limit = None,
        offset: Limit = None,
    ) -> ReviewList:
        """Return them newest first, of events that it made, collaborated on, or both."""
        page = await reviews.of_organization(
            organization_id, choice("role", role, ROLES), rating_of(rating), window(limit, offset)
        )
        return schemas.reviews(page, limit)

    @get(
        "/reviews/statistics",
        middleware=[cacheable_for_guests],
        responses=documented(404, 503),
        summary="How an organization is rated",
    )
    async def statistics(
        self, organization_id: FromPath[str], reviews: NamedDependency[ReviewUseCases]
    ) -> Statistics:
        """Return the average, and how many gave each rating."""
        ratings = await reviews.statistics(organization_id)
        # Whoever is signed in may have written a review just now.
        mark_public(Public(made_from=(organization_id,), is_writer=lambda _: True))
        return Statistics(**schemas.statistics(ratings))

    @get(
        "/insights",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Insights of an organization",
    )
    async def insights(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        insights: NamedDependency[InsightUseCases],
        first: Annotated[str, QueryParameter(name="from")],
        last: Annotated[str, QueryParameter(name="to")],
        limit: Limit = None,
        offset: Limit = None,
    ) -> InsightsView:
        """Return each day of at most two years, and a page of its own events, to itself alone."""
        asked = window(limit, offset)
        counted, events, total = await insights.of_organization(
            caller, organization_id, days(first, last), asked
        )
        return InsightsView(
            days=[schemas.day(*one) for one in counted],
            events=EventCountsList(**schemas.part(events, schemas.event, asked, limit, total)),
        )
