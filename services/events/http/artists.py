"""Routes for artist pages and follows, and for the administrators who merge artists."""

from typing import Annotated, Any

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts.errors import InvalidError
from services.contracts.teams import Permission
from services.events.application.artist_administration import ArtistAdministration
from services.events.application.artists import ArtistFollowing, ArtistUseCases, ListedArtist
from services.events.domain.artists import MAX_DESCRIPTION
from services.events.domain.lineup import MAX_ACT_NAME
from services.events.http import schemas
from services.events.http.controllers import MediaUrl
from services.events.http.schemas import EventView
from services.kit.http import paging
from services.kit.http.admin import AdminController
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, Caller, Visitor
from services.kit.http.expensive_reads import DEEP_PAGES, ExpensiveRead
from services.kit.http.schemas import CursorPage, Input, View, about
from services.kit.http.teams import team_permission

Artists = NamedDependency[ArtistUseCases]
Following = NamedDependency[ArtistFollowing]
Administration = NamedDependency[ArtistAdministration]

EXAMPLE_ID = "artist_5d1c0f7e9b3a4c2d8e6f1a0b7c9d3e2f"
ARTIST_PARAMETERS: Parameters = {
    "artist_id": described(
        "ID of the artist. Routes outside `/admin` also accept a slug.", EXAMPLE_ID, format="id"
    ),
    "name": described(
        "Prefixes of words in the artist's name. Case, accents and punctuation are ignored.",
        "mara",
        format="words",
        maxLength=MAX_ACT_NAME,
    ),
    "period": described(
        "`upcoming` (default) includes events in progress.",
        "upcoming",
        enum=["upcoming", "past", ""],
    ),
}


class ArtistInput(Input, frozen=True, kw_only=True):
    """The texts of an artist's page."""

    name: Annotated[str, about(f"Name of at most {MAX_ACT_NAME} characters.", "Mara Volt")]
    description: Annotated[
        str,
        about(
            f"Plain text of at most {MAX_DESCRIPTION} characters that distinguishes namesakes.",
            "Techno DJ from Bologna",
        ),
    ] = ""


class ArtistMergeInput(Input, frozen=True, kw_only=True):
    """The artist that replaces a duplicate."""

    target_id: Annotated[str, about("ID of the artist that remains.", EXAMPLE_ID)]


class ArtistEventView(View, frozen=True, kw_only=True):
    """The event that identifies an artist among namesakes."""

    title: Annotated[str, about("Title of the event.")]
    city: Annotated[str | None, about("City of the venue.")] = None


class ArtistView(View, frozen=True, kw_only=True):
    """An artist. Names are not unique."""

    artist_id: Annotated[str, about("ID of the artist.")]
    slug: Annotated[str, about("Name of the artist in URLs. Earlier slugs stay valid.")]
    name: Annotated[str, about("Name of the artist.")]
    follower_count: Annotated[int, about("Number of users who follow the artist.")]
    description: Annotated[str | None, about("One line of plain text.")] = None
    latest_event: Annotated[
        ArtistEventView | None, about("The artist's public event that starts last.")
    ] = None


class ArtistDetailsView(ArtistView, frozen=True, kw_only=True):
    """An artist, and the caller's relation to it."""

    is_followed: Annotated[bool, about("Whether the caller follows the artist.")]
    can_edit: Annotated[bool, about("Whether the caller may call `updateArtist`.")]


class AdminArtistView(ArtistView, frozen=True, kw_only=True):
    """An artist, as administrators see it."""

    is_hidden: Annotated[bool, about("Whether a measure hides the artist.")]
    creator_id: Annotated[str | None, about("User ID of the organization that created it.")] = None


class ArtistPage(CursorPage[ArtistView], frozen=True, kw_only=True):
    """A page of artists."""

    items: Annotated[list[ArtistView], about("The artists on this page.")]


class AdminArtistPage(CursorPage[AdminArtistView], frozen=True, kw_only=True):
    """A page of artists for administrators."""

    items: Annotated[list[AdminArtistView], about("The artists on this page.")]


class ArtistEventPage(CursorPage[EventView], frozen=True, kw_only=True):
    """A page of an artist's events."""

    items: Annotated[list[EventView], about("The events on this page.")]


class ArtistController(Controller):
    """Artists, their events and their followers."""

    path = "/artists"
    tags = ("artists",)

    @ExpensiveRead()
    @get(
        "/",
        responses=documented(400, 503),
        summary="Search artists",
        opt=team_permission(Permission.READ_EVENTS, checks_event=True),
        operation_id="searchArtists",
    )
    async def search(
        self,
        visitor: Visitor,
        artists: Artists,
        name: FromQuery[str | None] = None,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> ArtistPage:
        """Return the artists with a public event and those that you created, most followed first.

        Only the 100 most followed matches are considered.
        """
        page = await artists.search(visitor, name or "", paging.cursor_window(limit, cursor))
        return ArtistPage.of(page, _view)

    @post(
        "/",
        security=BEARER,
        responses=documented(401, 403, 429, 503, codes={400: ["reserved-name"]}),
        summary="Create an artist",
        opt=team_permission(Permission.EDIT_EVENTS, checks_event=True),
        operation_id="createArtist",
    )
    async def create(
        self, data: JSONBody[ArtistInput], caller: Caller, artists: Artists
    ) -> ArtistView:
        """Create an artist to link from a line-up. An organization can create 100 per day.

        Repeating the request within a day returns the same artist.
        """
        return _view(ListedArtist(await artists.create(caller, data.name, data.description), None))

    @get(
        "/followed",
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        summary="List followed artists",
        operation_id="listFollowedArtists",
    )
    async def followed(
        self,
        caller: Caller,
        artists: Artists,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> ArtistPage:
        """Return the artists that you follow, newest follow first. No one else can read them."""
        page = await artists.followed(caller, paging.cursor_window(limit, cursor))
        return ArtistPage.of(page, _view)

    @get(
        "/{artist_id:str}",
        responses=documented(404, 503),
        summary="Get an artist",
        opt=team_permission(Permission.READ_EVENTS, checks_event=True),
        operation_id="getArtist",
    )
    async def get_artist(
        self, artist_id: FromPath[str], visitor: Visitor, artists: Artists
    ) -> ArtistDetailsView:
        """Return an artist. The ID or slug of a merged duplicate returns the remaining artist."""
        page = await artists.page(visitor, artist_id)
        return ArtistDetailsView(
            **_fields(page.listed), is_followed=page.is_followed, can_edit=page.can_edit
        )

    @put(
        "/{artist_id:str}",
        security=BEARER,
        status_code=204,
        responses=documented(401, 403, 404, 503, codes={400: ["reserved-name"]}),
        summary="Update an artist",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="updateArtist",
    )
    async def update(
        self,
        artist_id: FromPath[str],
        data: JSONBody[ArtistInput],
        caller: Caller,
        artists: Artists,
    ) -> None:
        """Edit an artist that you created, until another organization lists it in an event."""
        await artists.update(caller, artist_id, data.name, data.description)

    @DEEP_PAGES
    @get(
        "/{artist_id:str}/events",
        responses=documented(400, 404, 503),
        summary="List an artist's events",
        operation_id="listArtistEvents",
    )
    async def list_events(
        self,
        artist_id: FromPath[str],
        artists: Artists,
        media: NamedDependency[MediaUrl],
        period: FromQuery[str | None] = None,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> ArtistEventPage:
        """Return public events that are not cancelled, starting with the closest to today."""
        if period and period not in {"upcoming", "past"}:
            raise InvalidError("period: expected upcoming or past", field="period")
        window = paging.cursor_window(limit, cursor)
        page = await artists.events(artist_id, "past" if period == "past" else "upcoming", window)
        return ArtistEventPage.of(page, lambda event: schemas.view(event, media.url))

    @put(
        "/{artist_id:str}/follow",
        security=BEARER,
        status_code=204,
        responses=documented(401, 403, 404, 503, codes={409: ["follow-limit"]}),
        summary="Follow an artist",
        operation_id="followArtist",
    )
    async def follow(
        self, artist_id: FromPath[str], caller: Caller, artist_following: Following
    ) -> None:
        """Get the artist's events in your feed, and be notified of those of verified organizers."""
        await artist_following.follow(caller, artist_id)

    @delete(
        "/{artist_id:str}/follow",
        security=BEARER,
        responses=documented(401, 403, 503),
        summary="Unfollow an artist",
        opt=ALLOWS_SUSPENDED,
        operation_id="unfollowArtist",
    )
    async def unfollow(
        self, artist_id: FromPath[str], caller: Caller, artist_following: Following
    ) -> None:
        """Stop following an artist. Repeating the request has no effect."""
        await artist_following.unfollow(caller, artist_id)


class AdminArtistController(AdminController):
    """All artists, including hidden ones and those without a public event."""

    @get(
        "/artists",
        responses=documented(400, 401, 403, 503),
        summary="Search all artists",
        operation_id="searchArtistsAsAdmin",
    )
    async def search(
        self,
        artist_administration: Administration,
        name: FromQuery[str | None] = None,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> AdminArtistPage:
        """Return the artists that match a name, an ID or a slug, most followed first."""
        window = paging.cursor_window(limit, cursor)
        page = await artist_administration.search((name or "").strip(), window)
        return AdminArtistPage.of(
            page,
            lambda listed: AdminArtistView(
                **_fields(listed),
                is_hidden=artist_administration.is_hidden(listed.artist),
                creator_id=listed.artist.creator_id,
            ),
        )

    @put(
        "/artists/{artist_id:str}",
        status_code=204,
        responses=documented(401, 403, 404, 503, codes={400: ["reserved-name"]}),
        summary="Correct an artist",
        operation_id="updateArtistAsAdmin",
    )
    async def update(
        self,
        artist_id: FromPath[str],
        data: JSONBody[ArtistInput],
        caller: Caller,
        artist_administration: Administration,
    ) -> None:
        """Replace an artist's name and description. Line-ups keep the names that they show."""
        await artist_administration.update(caller, artist_id, data.name, data.description)

    @post(
        "/artists/{artist_id:str}/merge",
        status_code=204,
        responses=documented(400, 401, 404, 409, 503, codes={403: ["step-up-required"]}),
        summary="Merge a duplicate artist",
        operation_id="mergeArtist",
    )
    async def merge(
        self,
        artist_id: FromPath[str],
        data: JSONBody[ArtistMergeInput],
        caller: Caller,
        artist_administration: Administration,
    ) -> None:
        """Move an artist's followers and acts to another artist, irreversibly.

        The duplicate's URLs then lead to that artist. No one is notified. A large merge finishes
        in the background. Repeating the request has no effect.
        """
        await artist_administration.merge(caller, artist_id, data.target_id)


def _view(listed: ListedArtist) -> ArtistView:
    return ArtistView(**_fields(listed))


def _fields(listed: ListedArtist) -> dict[str, Any]:
    artist = listed.artist
    latest_event = None
    if event := listed.latest_event:
        city = event.location.city if event.location else None
        latest_event = ArtistEventView(title=event.title or "", city=city)
    return {
        "artist_id": artist.id,
        "slug": artist.slug,
        "name": artist.name,
        "follower_count": artist.follower_count,
        "description": artist.description or None,
        "latest_event": latest_event,
    }
