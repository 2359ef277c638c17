"""Routes under `/users`."""

from typing import Annotated

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter

from services.interactions.application.attendance import AttendanceUseCases, ParticipationFilter
from services.interactions.application.follows import FollowUseCases
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.privacy import PrivacyUseCases
from services.interactions.application.reviews import ReviewUseCases
from services.interactions.http import schemas
from services.interactions.http.parameters import (
    STATUSES,
    Limit,
    Text,
    choice,
    parse_rating,
    parse_window,
)
from services.interactions.http.schemas import (
    BlockedUserPage,
    Done,
    EventList,
    FollowInput,
    FollowOverview,
    HasLiked,
    HasParticipated,
    IsBlocking,
    IsFollowing,
    ParticipationList,
    PersonList,
    Privacy,
    ReviewList,
    ReviewView,
)
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    LOW_RISK,
    AnyConnection,
    Caller,
    Visitor,
    dependency,
)
from services.kit.http.expensive_reads import DEEP_PAGES, ExpensiveRead
from services.kit.http.paging import cursor_window, page_from_total


# The web app requests these two lists for most visitors, so short lists must never have to wait.
async def _has_many_likes(connection: AnyConnection) -> bool:
    likes: LikeUseCases = await dependency(connection, "likes")
    return await likes.has_many(connection.path_params["user_id"])


async def _has_many_participations(connection: AnyConnection) -> bool:
    attendance: AttendanceUseCases = await dependency(connection, "attendance")
    return await attendance.has_many(connection.path_params["user_id"])


class UserController(Controller):
    """Routes for a user's follows, blocks, privacy settings, likes, reviews and attendance."""

    path = "/users/{user_id:str}"
    tags = ("users",)

    @get(
        "/",
        responses=documented(404, 503),
        operation_id="getFollowOverview",
        legacy=True,
        summary="Get a user's follow overview",
    )
    async def overview(
        self, user_id: FromPath[str], visitor: Visitor, follows: NamedDependency[FollowUseCases]
    ) -> FollowOverview:
        """Return the 100 newest followers and followed accounts, with both totals."""
        followers, following = await follows.overview(user_id, visitor)
        return FollowOverview(
            followers=[schemas.person(user) for user in followers.items],
            total_followers=followers.total,
            following=[schemas.person(user) for user in following.items],
            total_following=following.total,
        )

    @delete(
        "/",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        operation_id="deleteAllFollows",
        legacy=True,
        summary="Delete all follows of a user",
    )
    async def remove_all_follows(
        self, user_id: FromPath[str], caller: Caller, follows: NamedDependency[FollowUseCases]
    ) -> Done:
        """Unfollow all accounts and remove all of the caller's followers."""
        await follows.remove_all_follows(caller, user_id)
        return Done(message="Follows removed", status_code=200)

    @post(
        "/following",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503, codes={409: ["no-change"]}),
        opt=LOW_RISK,
        operation_id="followUser",
        legacy=True,
        summary="Follow a user",
    )
    async def follow(
        self,
        user_id: FromPath[str],
        data: JSONBody[FollowInput],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
    ) -> Done:
        """Follow a member or an organization."""
        await follows.follow(caller, user_id, data.followed_id)
        return Done(message="User followed", status_code=201)

    @DEEP_PAGES
    @get(
        "/following",
        responses=documented(400, 404, 503),
        operation_id="listFollowing",
        legacy=True,
        summary="List followed users",
    )
    async def following(
        self,
        user_id: FromPath[str],
        visitor: Visitor,
        follows: NamedDependency[FollowUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> PersonList:
        """Return the accounts that the user follows, newest follow first."""
        window = parse_window(limit, offset)
        return schemas.user_list(await follows.following(user_id, window, visitor), window, limit)

    @DEEP_PAGES
    @get(
        "/followers",
        responses=documented(400, 404, 503),
        operation_id="listFollowers",
        legacy=True,
        summary="List followers",
    )
    async def followers(
        self,
        user_id: FromPath[str],
        visitor: Visitor,
        follows: NamedDependency[FollowUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> PersonList:
        """Return the user's followers, newest first."""
        window = parse_window(limit, offset)
        return schemas.user_list(await follows.followers(user_id, window, visitor), window, limit)

    @get(
        "/following/{other_id:str}",
        responses=documented(404, 503),
        operation_id="getFollowStatus",
        legacy=True,
        summary="Check whether a user follows another",
    )
    async def is_following(
        self,
        user_id: FromPath[str],
        other_id: FromPath[str],
        visitor: Visitor,
        follows: NamedDependency[FollowUseCases],
    ) -> IsFollowing:
        """Return whether the user follows the other user."""
        return IsFollowing(await follows.is_following(user_id, other_id, visitor))

    @delete(
        "/following/{other_id:str}",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 503, codes={404: ["no-change"]}),
        opt=LOW_RISK,
        operation_id="unfollowUser",
        legacy=True,
        summary="Unfollow a user",
    )
    async def unfollow(
        self,
        user_id: FromPath[str],
        other_id: FromPath[str],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
    ) -> Done:
        """Stop following a member or an organization."""
        await follows.unfollow(caller, user_id, other_id)
        return Done(message="User unfollowed", status_code=200)

    @DEEP_PAGES
    @get(
        "/blocks",
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        operation_id="listBlockedUsers",
        summary="List blocked users",
    )
    async def blocked(
        self,
        user_id: FromPath[str],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
        limit: Limit = None,
        cursor: FromQuery[str | None] = None,
    ) -> BlockedUserPage:
        """Return the accounts that the caller blocks, newest block first."""
        window = cursor_window(limit, cursor)
        users = await follows.blocked(caller, user_id, window)
        page = page_from_total(users.items, window, users.total)
        return BlockedUserPage.of(page, schemas.person, total_items=users.total)

    @get(
        "/blocks/{other_id:str}",
        security=BEARER,
        responses=documented(401, 403, 503),
        operation_id="getBlockStatus",
        summary="Check whether a user is blocked",
    )
    async def is_blocking(
        self,
        user_id: FromPath[str],
        other_id: FromPath[str],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
    ) -> IsBlocking:
        """Return whether the caller blocks the other user."""
        return IsBlocking(await follows.is_blocking(caller, user_id, other_id))

    @put(
        "/blocks/{other_id:str}",
        security=BEARER,
        responses=documented(401, 403, 404, 503, codes={409: ["no-change"]}),
        opt=ALLOWS_SUSPENDED,
        operation_id="blockUser",
        summary="Block a user",
    )
    async def block(
        self,
        user_id: FromPath[str],
        other_id: FromPath[str],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
    ) -> Done:
        """Remove follows both ways and prevent new follows and likes. Buyers can still review."""
        await follows.block(caller, user_id, other_id)
        return Done(message="User blocked", status_code=200)

    @delete(
        "/blocks/{other_id:str}",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 503, codes={404: ["no-change"]}),
        opt=ALLOWS_SUSPENDED,
        operation_id="unblockUser",
        summary="Unblock a user",
    )
    async def unblock(
        self,
        user_id: FromPath[str],
        other_id: FromPath[str],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
    ) -> Done:
        """Remove a block. Follows that the block deleted are not restored."""
        await follows.unblock(caller, user_id, other_id)
        return Done(message="User unblocked", status_code=200)

    @get(
        "/privacy",
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        operation_id="getPrivacySettings",
        summary="Get privacy settings",
    )
    async def privacy(
        self, user_id: FromPath[str], caller: Caller, privacy: NamedDependency[PrivacyUseCases]
    ) -> Privacy:
        """Return whether the caller hides their likes and attendance, and can be suggested."""
        user = await privacy.get(caller, user_id)
        return Privacy(
            hides_likes=user.hides_likes,
            hides_attendance=user.hides_attendance,
            shows_future_attendance=user.shows_future_attendance,
            hides_from_suggestions=user.hides_from_suggestions,
        )

    @put(
        "/privacy",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        opt=ALLOWS_SUSPENDED,
        operation_id="updatePrivacySettings",
        summary="Update privacy settings",
    )
    async def change_privacy(
        self,
        user_id: FromPath[str],
        data: JSONBody[Privacy],
        caller: Caller,
        privacy: NamedDependency[PrivacyUseCases],
    ) -> Done:
        """Hide or show likes and attendance. Hidden ones still count anonymously in totals."""
        await privacy.change(
            caller,
            user_id,
            likes=data.hides_likes,
            attendance=data.hides_attendance,
            shows_future=data.shows_future_attendance,
            hides_from_suggestions=data.hides_from_suggestions,
        )
        return Done(message="Privacy updated", status_code=200)

    @ExpensiveRead(only_if=_has_many_likes)
    @get(
        "/likes",
        responses=documented(400, 404, 503),
        operation_id="listUserLikes",
        legacy=True,
        summary="List a user's liked events",
    )
    async def likes(
        self,
        user_id: FromPath[str],
        visitor: Visitor,
        likes: NamedDependency[LikeUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> EventList:
        """Return the IDs of the events that the user likes, newest like first."""
        window = parse_window(limit, offset)
        items, total, hidden = await likes.list_for_user(visitor, user_id, window)
        return EventList(**schemas.page_fields(items, str, window, limit, total, hidden))

    @get(
        "/likes/{event_id:str}",
        responses=documented(503),
        operation_id="getLikeStatus",
        legacy=True,
        summary="Check whether a user likes an event",
    )
    async def has_liked(
        self,
        user_id: FromPath[str],
        event_id: FromPath[str],
        visitor: Visitor,
        likes: NamedDependency[LikeUseCases],
    ) -> HasLiked:
        """Return whether the user likes the event. An unknown user or event gives false."""
        return HasLiked(await likes.has_liked(visitor, event_id, user_id))

    @ExpensiveRead()
    @get(
        "/reviews",
        responses=documented(400, 404, 503),
        operation_id="listUserReviews",
        legacy=True,
        summary="List a user's reviews",
    )
    async def reviews(
        self,
        user_id: FromPath[str],
        visitor: Visitor,
        reviews: NamedDependency[ReviewUseCases],
        search: Text = "",
        rating: Limit = None,
        limit: Limit = None,
        offset: Limit = None,
    ) -> ReviewList:
        """Return the reviews that the user wrote, newest first."""
        window = parse_window(limit, offset)
        page = await reviews.list_for_user(user_id, search, parse_rating(rating), window, visitor)
        return schemas.reviews(page, limit)

    @get(
        "/reviews/{event_id:str}",
        responses=documented(404, 503),
        operation_id="getUserReview",
        legacy=True,
        summary="Get a user's review",
    )
    async def review(
        self,
        user_id: FromPath[str],
        event_id: FromPath[str],
        visitor: Visitor,
        reviews: NamedDependency[ReviewUseCases],
    ) -> ReviewView:
        """Return the user's review of an event."""
        return schemas.review(await reviews.get(event_id, user_id, visitor))

    @ExpensiveRead(only_if=_has_many_participations)
    @get(
        "/participations",
        responses=documented(400, 404, 503),
        operation_id="listParticipations",
        legacy=True,
        summary="List a user's attended events",
    )
    async def participations(  # noqa: PLR0913, PLR0917 - one argument per query filter
        self,
        user_id: FromPath[str],
        visitor: Visitor,
        attendance: NamedDependency[AttendanceUseCases],
        organization_id: Annotated[str | None, QueryParameter(name="organizationId")] = None,
        reviewed: FromQuery[str | None] = None,
        event_status: Annotated[str | None, QueryParameter(name="eventStatus")] = None,
        title: Text = "",
        order: FromQuery[str | None] = None,
        limit: Limit = None,
        offset: Limit = None,
    ) -> ParticipationList:
        """Return events that a user has or had a ticket for, newest ticket first."""
        window = parse_window(limit, offset)
        flag = choice("reviewed", reviewed, ("true", "false"))
        filters = ParticipationFilter(
            organization_id=organization_id or None,
            reviewed=None if flag is None else flag == "true",
            status=choice("eventStatus", event_status, STATUSES),
            title=title.strip() or None,
        )
        oldest = choice("order", order, ("asc", "desc")) == "asc"
        items, total, hidden = await attendance.list_for_user(
            visitor, user_id, window, filters, oldest=oldest
        )
        return ParticipationList(
            **schemas.page_fields(items, schemas.participation, window, limit, total, hidden)
        )

    @get(
        "/participations/{event_id:str}",
        responses=documented(404, 503),
        operation_id="getParticipationStatus",
        legacy=True,
        summary="Check whether a user attends an event",
    )
    async def has_participated(
        self,
        user_id: FromPath[str],
        event_id: FromPath[str],
        visitor: Visitor,
        attendance: NamedDependency[AttendanceUseCases],
    ) -> HasParticipated:
        """Return whether the user has a ticket for the event, and whether they reviewed it."""
        return HasParticipated(*await attendance.participation_status(visitor, user_id, event_id))
