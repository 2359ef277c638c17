"""What is asked about one user: follows, blocks, likes, reviews, attendance."""

from typing import Annotated

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter

from services.interactions.application.attendance import AttendanceUseCases, NightFilter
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
    rating_of,
    window,
)
from services.interactions.http.schemas import (
    Done,
    EventList,
    Everybody,
    FollowInput,
    HasLiked,
    HasParticipated,
    IsBlocking,
    IsFollowing,
    NightList,
    PersonList,
    Privacy,
    ReviewList,
    ReviewView,
)
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, Visitor


class UserController(Controller):
    """What users do, and who follows whom."""

    path = "/users/{user_id:str}"
    tags = ("users",)

    @get("/", responses=documented(404, 503), summary="Followers and followed of a user")
    async def everybody(
        self, user_id: FromPath[str], follows: NamedDependency[FollowUseCases]
    ) -> Everybody:
        """Return the newest hundred of each, and how many there are."""
        followers, following = await follows.everybody(user_id)
        return Everybody(
            followers=[schemas.person(one) for one in followers.items],
            total_followers=followers.total,
            following=[schemas.person(one) for one in following.items],
            total_following=following.total,
        )

    @delete(
        "/",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="End all follows of a user",
    )
    async def leave_all(
        self, user_id: FromPath[str], caller: Caller, follows: NamedDependency[FollowUseCases]
    ) -> Done:
        """End one's own follows, and those by others."""
        await follows.leave_all(caller, user_id)
        return Done(message="Follows removed", status_code=200)

    @post(
        "/following",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 409, 503),
        summary="Follow somebody",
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

    @get("/following", responses=documented(400, 404, 503), summary="Whom a user follows")
    async def following(
        self,
        user_id: FromPath[str],
        follows: NamedDependency[FollowUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> PersonList:
        """Return them newest first."""
        asked = window(limit, offset)
        return schemas.people(await follows.following(user_id, asked), asked, limit)

    @get("/followers", responses=documented(400, 404, 503), summary="Who follows a user")
    async def followers(
        self,
        user_id: FromPath[str],
        follows: NamedDependency[FollowUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> PersonList:
        """Return them newest first."""
        asked = window(limit, offset)
        return schemas.people(await follows.followers(user_id, asked), asked, limit)

    @get("/following/{other_id:str}", responses=documented(404, 503), summary="Whether they follow")
    async def is_following(
        self,
        user_id: FromPath[str],
        other_id: FromPath[str],
        follows: NamedDependency[FollowUseCases],
    ) -> IsFollowing:
        """Tell whether the user follows the other."""
        return IsFollowing(await follows.is_following(user_id, other_id))

    @delete(
        "/following/{other_id:str}",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="Unfollow somebody",
    )
    async def unfollow(
        self,
        user_id: FromPath[str],
        other_id: FromPath[str],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
    ) -> Done:
        """Follow them no longer."""
        await follows.unfollow(caller, user_id, other_id)
        return Done(message="User unfollowed", status_code=200)

    @get(
        "/blocks",
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        summary="Whom a user blocks",
    )
    async def blocked(
        self,
        user_id: FromPath[str],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> PersonList:
        """Return them newest first, to the user alone."""
        asked = window(limit, offset)
        return schemas.people(await follows.blocked(caller, user_id, asked), asked, limit)

    @get(
        "/blocks/{other_id:str}",
        security=BEARER,
        responses=documented(401, 403, 503),
        summary="Whether somebody is blocked",
    )
    async def is_blocking(
        self,
        user_id: FromPath[str],
        other_id: FromPath[str],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
    ) -> IsBlocking:
        """Tell it to the user alone."""
        return IsBlocking(await follows.is_blocking(caller, user_id, other_id))

    @put(
        "/blocks/{other_id:str}",
        security=BEARER,
        responses=documented(401, 403, 404, 409, 503),
        summary="Block somebody",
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
        responses=documented(401, 403, 404, 503),
        summary="Unblock somebody",
    )
    async def unblock(
        self,
        user_id: FromPath[str],
        other_id: FromPath[str],
        caller: Caller,
        follows: NamedDependency[FollowUseCases],
    ) -> Done:
        """Follows that the block ended do not come back."""
        await follows.unblock(caller, user_id, other_id)
        return Done(message="User unblocked", status_code=200)

    @get(
        "/privacy",
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="What a user hides",
    )
    async def privacy(
        self, user_id: FromPath[str], caller: Caller, privacy: NamedDependency[PrivacyUseCases]
    ) -> Privacy:
        """Tell it to the user alone."""
        return Privacy(*await privacy.get(caller, user_id))

    @put(
        "/privacy",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Hide or show likes and attendance",
    )
    async def change_privacy(
        self,
        user_id: FromPath[str],
        data: JSONBody[Privacy],
        caller: Caller,
        privacy: NamedDependency[PrivacyUseCases],
    ) -> Done:
        """What is hidden still counts, but names nobody."""
        await privacy.change(
            caller,
            user_id,
            likes=data.hides_likes,
            attendance=data.hides_attendance,
            shows_future=data.shows_future_attendance,
        )
        return Done(message="Privacy updated", status_code=200)

    @get("/likes", responses=documented(400, 404, 503), summary="What a user likes")
    async def likes(
        self,
        user_id: FromPath[str],
        visitor: Visitor,
        likes: NamedDependency[LikeUseCases],
        limit: Limit = None,
        offset: Limit = None,
    ) -> EventList:
        """Return ids of events, newest like first."""
        asked = window(limit, offset)
        found, total, hidden = await likes.of_user(visitor, user_id, asked)
        return EventList(**schemas.part(found, str, asked, limit, total, hidden))

    @get(
        "/likes/{event_id:str}", responses=documented(503), summary="Whether a user likes an event"
    )
    async def has_liked(
        self,
        user_id: FromPath[str],
        event_id: FromPath[str],
        visitor: Visitor,
        likes: NamedDependency[LikeUseCases],
    ) -> HasLiked:
        """Return false where user or event are not known (yet), too."""
        return HasLiked(await likes.has_liked(visitor, event_id, user_id))

    @get("/reviews", responses=documented(400, 404, 503), summary="Reviews that a user wrote")
    async def reviews(
        self,
        user_id: FromPath[str],
        reviews: NamedDependency[ReviewUseCases],
        search: Text = "",
        rating: Limit = None,
        limit: Limit = None,
        offset: Limit = None,
    ) -> ReviewList:
        """Return them newest first."""
        asked = window(limit, offset)
        page = await reviews.of_user(user_id, search, rating_of(rating), asked)
        return schemas.reviews(page, limit)

    @get("/reviews/{event_id:str}", responses=documented(404, 503), summary="A user's review")
    async def review(
        self,
        user_id: FromPath[str],
        event_id: FromPath[str],
        reviews: NamedDependency[ReviewUseCases],
    ) -> ReviewView:
        """Return what a user wrote of an event."""
        return schemas.review(await reviews.get(event_id, user_id))

    @get("/participations", responses=documented(400, 404, 503), summary="Where a user was")
    async def participations(  # noqa: PLR0913, PLR0917 - the contract's filters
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
    ) -> NightList:
        """Return events that a user has or had a ticket for, newest ticket first."""
        asked = window(limit, offset)
        flag = choice("reviewed", reviewed, ("true", "false"))
        wanted = NightFilter(
            organization_id=organization_id or None,
            reviewed=None if flag is None else flag == "true",
            status=choice("eventStatus", event_status, STATUSES),
            title=title.strip() or None,
        )
        oldest = choice("order", order, ("asc", "desc")) == "asc"
        found, total, hidden = await attendance.of_user(
            visitor, user_id, asked, wanted, oldest=oldest
        )
        return NightList(**schemas.part(found, schemas.night, asked, limit, total, hidden))

    @get(
        "/participations/{event_id:str}",
        responses=documented(404, 503),
        summary="Whether a user was at an event",
    )
    async def has_participated(
        self,
        user_id: FromPath[str],
        event_id: FromPath[str],
        visitor: Visitor,
        attendance: NamedDependency[AttendanceUseCases],
    ) -> HasParticipated:
        """Tell whether they have a ticket, and whether they reviewed it."""
        return HasParticipated(*await attendance.took_part(visitor, user_id, event_id))
