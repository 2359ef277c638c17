"""Routes under `/events` and `/organizations`."""

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts.teams import Permission
from services.interactions.application.attendance import AttendanceUseCases
from services.interactions.application.insights import InsightUseCases
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.reviews import ROLES, ReviewContent, ReviewUseCases
from services.interactions.http import schemas
from services.interactions.http.cache_policy import cache_likes_response
from services.interactions.http.parameters import Limit, choice, parse_rating, parse_window
from services.interactions.http.schemas import (
    Done,
    EventCountsList,
    InsightsView,
    PersonList,
    ReplyInput,
    ReviewChange,
    ReviewInput,
    ReviewList,
    Statistics,
)
from services.kit.caching.response_cache import Public, cacheable_for_guests, mark_public
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, LOW_RISK, Caller, Visitor
from services.kit.http.expensive_reads import DEEP_PAGES, ExpensiveRead
from services.kit.http.paging import cursor_window, page_from_total
from services.kit.http.report_parameters import FirstDay, LastDay, parse_days
from services.kit.http.teams import team_permission


class EventController(Controller):
    """Routes for an event's likes, participants and reviews."""

    path = "/events/{event_id:str}"
    tags = ("events",)

    @post(
        "/likes",
        security=BEARER,
        responses=documented(400, 401, 404, 503, codes={409: ["no-change"]}),
        opt=LOW_RISK,
        operation_id="likeEvent",
        legacy=True,
        summary="Like an event",
    )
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
        responses=documented(401, 403, 503, codes={404: ["no-change"]}),
        opt=LOW_RISK,
        operation_id="unlikeEvent",
        legacy=True,
        summary="Unlike an event",
    )
    async def unlike(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        caller: Caller,
        likes: NamedDependency[LikeUseCases],
    ) -> Done:
        """Remove the caller's like from an event."""
        await likes.unlike(caller, event_id, user_id)
        return Done(message="Like removed", status_code=200)

    @DEEP_PAGES
    @get(
        "/likes",
        middleware=[cacheable_for_guests],
        responses=documented(400, 404, 503),
        operation_id="listEventLikes",
        legacy=True,
        summary="List an event's likes",
    )
    async def likers(
        self,
        event_id: FromPath[str],
        visitor: Visitor,
        likes: NamedDependency[LikeUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> PersonList:
        """Return the users who like the event, newest like first."""
        window = parse_window(limit, offset)
        page = await likes.list_for_event(event_id, window, visitor)
        cache_likes_response(event_id)
        return schemas.user_list(page, window, limit)

    @DEEP_PAGES
    @get(
        "/participants",
        responses=documented(400, 404, 503),
        operation_id="listEventParticipants",
        legacy=True,
        summary="List an event's participants",
    )
    async def participants(
        self,
        event_id: FromPath[str],
        visitor: Visitor,
        attendance: NamedDependency[AttendanceUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> PersonList:
        """Return the ticket holders, newest first, starting with users the caller follows."""
        window = parse_window(limit, offset)
        return schemas.user_list(
            await attendance.list_for_event(visitor, event_id, window), window, limit
        )

    @post(
        "/reviews",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 409, 503),
        operation_id="createReview",
        legacy=True,
        summary="Review an event",
    )
    async def review(
        self,
        event_id: FromPath[str],
        data: JSONBody[ReviewInput],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Create a review. The event must have ended, and the caller must have a ticket."""
        content = ReviewContent(data.rating, data.title, data.comment)
        await reviews.create(caller, event_id, data.user_id, content)
        return Done(message="Review created", status_code=201)

    @put(
        "/reviews/{user_id:str}",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        operation_id="updateReview",
        legacy=True,
        summary="Update a review",
    )
    async def edit_review(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        data: JSONBody[ReviewChange],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Replace a review's rating and comment. The title changes only if one is given."""
        content = ReviewContent(data.rating, data.title, data.comment)
        await reviews.edit(caller, event_id, user_id, content)
        return Done(message="Review updated", status_code=200)

    @delete(
        "/reviews/{user_id:str}",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        operation_id="deleteReview",
        legacy=True,
        summary="Delete a review",
    )
    async def remove_review(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Delete the caller's review, including the organizer's reply."""
        await reviews.remove(caller, event_id, user_id)
        return Done(message="Review deleted", status_code=200)

    @put(
        "/reviews/{user_id:str}/reply",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        opt=team_permission(Permission.CONTACT_ATTENDEES),
        operation_id="replyToReview",
        summary="Reply to a review",
    )
    async def reply(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        data: JSONBody[ReplyInput],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Create or update the reply. Only the event's creator and collaborators may reply."""
        await reviews.reply(caller, event_id, user_id, data.text)
        return Done(message="Reply saved", status_code=200)

    @delete(
        "/reviews/{user_id:str}/reply",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        opt=team_permission(Permission.CONTACT_ATTENDEES),
        operation_id="deleteReviewReply",
        summary="Delete a review's reply",
    )
    async def delete_reply(
        self,
        event_id: FromPath[str],
        user_id: FromPath[str],
        caller: Caller,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Done:
        """Delete the reply. Only the event's creator and collaborators may do so."""
        await reviews.delete_reply(caller, event_id, user_id)
        return Done(message="Reply deleted", status_code=200)

    @DEEP_PAGES
    @get(
        "/reviews",
        responses=documented(400, 404, 503),
        operation_id="listEventReviews",
        legacy=True,
        summary="List an event's reviews",
    )
    async def reviews(
        self,
        event_id: FromPath[str],
        visitor: Visitor,
        reviews: NamedDependency[ReviewUseCases],
        rating: Limit = None,
        limit: Limit = None,
        offset: Limit = None,
    ) -> ReviewList:
        """Return the event's reviews, newest first, with rating statistics."""
        page = await reviews.list_for_event(
            event_id, parse_rating(rating), parse_window(limit, offset), visitor
        )
        return schemas.reviews(page, limit)


class OrganizationController(Controller):
    """Routes for an organization's reviews and private statistics."""

    path = "/organizations/{organization_id:str}"
    tags = ("organizations",)

    @DEEP_PAGES
    @get(
        "/reviews",
        responses=documented(400, 404, 503),
        opt=team_permission(Permission.READ_EVENTS, checks_event=True),
        operation_id="listOrganizationReviews",
        legacy=True,
        summary="List an organization's reviews",
    )
    async def reviews(
        self,
        organization_id: FromPath[str],
        visitor: Visitor,
        reviews: NamedDependency[ReviewUseCases],
        role: FromQuery[str] = "all",
        rating: Limit = None,
        limit: Limit = None,
        offset: Limit = None,
    ) -> ReviewList:
        """Return reviews of events the organization created or collaborated on, newest first."""
        page = await reviews.list_for_organization(
            organization_id,
            choice("role", role, ROLES),
            parse_rating(rating),
            parse_window(limit, offset),
            visitor,
        )
        return schemas.reviews(page, limit)

    @get(
        "/reviews/statistics",
        middleware=[cacheable_for_guests],
        responses=documented(404, 503),
        operation_id="getOrganizationRatings",
        legacy=True,
        summary="Get an organization's rating statistics",
    )
    async def statistics(
        self,
        organization_id: FromPath[str],
        visitor: Visitor,
        reviews: NamedDependency[ReviewUseCases],
    ) -> Statistics:
        """Return the average rating and the number of reviews per rating."""
        ratings = await reviews.statistics(organization_id, visitor)
        # Signed-in users bypass the cache, because they may have just written a review.
        mark_public(Public(source_ids=(organization_id,), is_writer=lambda _: True))
        return Statistics(**schemas.statistics(ratings))

    @ExpensiveRead()
    @get(
        "/insights",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        opt=team_permission(Permission.READ_SALES),
        operation_id="getOrganizationInsights",
        summary="Get an organization's insights",
    )
    async def insights(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        insights: NamedDependency[InsightUseCases],
        first: FirstDay,
        last: LastDay,
        limit: Limit = None,
        cursor: FromQuery[str | None] = None,
    ) -> InsightsView:
        """Return daily and per-event statistics. Only the organization itself has access."""
        window = cursor_window(limit, cursor)
        daily_counts, events, total = await insights.get_statistics(
            caller, organization_id, parse_days(first, last), window
        )
        return InsightsView(
            days=[schemas.day(*day) for day in daily_counts],
            events=EventCountsList.of(
                page_from_total(events, window, total), schemas.event, total_items=total
            ),
        )
