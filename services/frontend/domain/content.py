"""The main content of public pages, with the fields of the API responses that it needs."""

from collections.abc import Sequence
from datetime import UTC, date, datetime
from zoneinfo import ZoneInfo

import msgspec


class Place(msgspec.Struct, frozen=True, kw_only=True):
    """An event's venue."""

    name: str = ""
    road: str = ""
    house_number: str | int = ""
    city: str = ""
    postcode: str = ""
    country: str = ""

    @property
    def label(self) -> str:
        """The venue's name and city."""
        return ", ".join(filter(None, [self.name, self.city]))

    @property
    def street(self) -> str:
        """The road and house number."""
        return f"{self.road} {self.house_number}".strip()


class Organizer(msgspec.Struct, frozen=True, rename="camel"):
    """The organization that created an event."""

    user_id: str
    name: str


class Act(msgspec.Struct, frozen=True, rename="camel"):
    """An artist in an event's line-up."""

    name: str
    artist_id: str = ""


class Price(msgspec.Struct, frozen=True):
    """An event's lowest ticket price in major units.

    Attributes:
        upcoming: true until the ticket goes on sale.
        varies: true if a more expensive ticket is on sale or will go on sale.
    """

    amount: float
    currency: str
    upcoming: bool = False
    varies: bool = False


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An event. `start` and `end` are naive UTC."""

    event_id: str
    status: str
    is_free: bool
    title: str = ""
    description: str = ""
    poster: str = ""
    start: datetime | None = msgspec.field(default=None, name="date")
    end: datetime | None = msgspec.field(default=None, name="endDate")
    night_of: date | None = None
    time_zone: str = "UTC"
    ongoing: bool = False
    location: Place = Place()
    slug: str = ""
    unlisted: bool = False
    series_id: str = ""
    organizer: Organizer | None = None
    lineup: Sequence[Act] = ()
    minimum_age: int | None = None
    price_from: Price | None = None
    sold_out: bool = False

    @property
    def path(self) -> str:
        """The path of the event's page, without the language prefix."""
        return f"/events/{self.slug or self.event_id}"

    def local_time(self, moment: datetime) -> datetime:
        """Convert the event's start or end to the venue's time zone."""
        return moment.replace(tzinfo=UTC).astimezone(ZoneInfo(self.time_zone))


class TicketType(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A ticket type that is on general sale. Prices include the booking fee."""

    type: str
    price: float
    currency: str
    resale_price: float | None = None
    description: str = ""
    is_sold_out: bool = False


class Profile(msgspec.Struct, frozen=True):
    """A user's public profile."""

    name: str
    avatar: str
    bio: str = ""
    contacts: Sequence[str] = ()


class User(msgspec.Struct, frozen=True):
    """A member or an organization."""

    id: str
    role: str
    profile: Profile
    handle: str = ""


class EventContent(msgspec.Struct, frozen=True, kw_only=True):
    """The content of an event's page.

    Args:
        event: the event.
        paragraphs: the start of the description, as plain text.
        ticket_types: empty if the event has none, or if they could not be loaded.
    """

    event: Event
    paragraphs: Sequence[str] = ()
    ticket_types: Sequence[TicketType] = ()


class ProfileContent(msgspec.Struct, frozen=True, kw_only=True):
    """The content of a profile page. Only organizations have events."""

    user: User
    upcoming: Sequence[Event] = ()
    past: Sequence[Event] = ()


class ListContent(msgspec.Struct, frozen=True):
    """The content of the home or Explore page: the results of each of the page's first searches."""

    results: Sequence[Sequence[Event]]


Content = EventContent | ProfileContent | ListContent


def distribute(results: Sequence[Sequence[Event]], limits: Sequence[int]) -> list[list[Event]]:
    """Assign each event to the first row that has room for it, as the web app's home page does.

    The nights of a series count as one event.
    """
    shown_ids: set[str] = set()
    rows = []
    for events, limit in zip(results, limits, strict=False):
        row: list[Event] = []
        for event in events:
            card_id = event.series_id or event.event_id
            if card_id not in shown_ids and len(row) < limit:
                shown_ids.add(card_id)
                row.append(event)
        rows.append(row)
    return rows
