"""The format of the demo events in `data`, which has one file per city."""

from typing import Literal

import msgspec

from services.seed.attendees import Bar, Question
from services.seed.demo_accounts import DATA_DIRECTORY
from services.seed.door import Door

CITY_FILES = ("bologna.yaml", "berlin.yaml", "london.yaml")


class City(msgspec.Struct, frozen=True):
    """A real city."""

    name: str
    country: str
    country_code: str
    time_zone: str
    currency: str


class Venue(msgspec.Struct, frozen=True):
    """A fictional venue. `coordinates` are its latitude and longitude in degrees."""

    name: str
    city: City
    road: str
    postcode: str
    coordinates: tuple[float, float]
    accessibility: str

    @property
    def location(self) -> dict[str, object]:
        """The venue in the format of the events API."""
        return {
            "name": self.name,
            "road": self.road,
            "postcode": self.postcode,
            "city": self.city.name,
            "country": self.city.country,
            "country_code": self.city.country_code,
            "lat": self.coordinates[0],
            "lon": self.coordinates[1],
        }


class Flyer(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A style and a palette from `artwork`. A slash in `headline` starts a new line."""

    style: str
    palette: str
    headline: str
    tagline: str = ""


class TicketType(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A ticket type, with prices in major currency units.

    Attributes:
        phases: the earlier prices, keyed by how many days before the event each one ends.
        first: the prices of the first tickets, keyed by how many tickets are sold when each ends.
        is_hidden: whether only a promo code reveals the type.
    """

    name: str
    price: float
    quantity: int
    description: str | None = None
    phases: dict[int, float] = {}
    first: dict[int, float] = {}
    is_hidden: bool = False


class PromoCode(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A code with a discount, or with access to the hidden types named in `ticket_types`."""

    code: str
    percent_off: float | None = None
    max_uses: int | None = None
    ticket_types: tuple[str, ...] = ()
    is_standing: bool = False


class Promoter(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A promoter. Each of the `buyers` buys one ticket through the link, with `code` if set."""

    name: str
    ref: str
    buyers: tuple[str, ...]
    code: str | None = None
    commission_percent: float | None = None
    is_standing: bool = False


class AddOn(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An add-on. `buyers` are the promoters' buyers who add one unit to their ticket."""

    name: str
    price: float
    vat_rate: float
    description: str | None = None
    capacity: int | None = None
    max_per_ticket: int = 1
    buyers: tuple[str, ...] = ()


class SellingTools(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The selling tools of a demo event.

    Attributes:
        waiting: how many tickets of the first ticket type each member on the waiting list wants.
        has_resale: whether a holder lists a ticket for resale.
        transfer_to: the member who receives a ticket from another holder.
    """

    capacity: int | None = None
    codes: tuple[PromoCode, ...] = ()
    add_ons: tuple[AddOn, ...] = ()
    promoters: tuple[Promoter, ...] = ()
    waiting: dict[str, int] = {}
    has_resale: bool = False
    transfer_to: str = ""


class TableRate(msgspec.Struct, frozen=True, forbid_unknown_fields=True, rename="camel"):
    """What a table costs, with the field names of the API."""

    name: str
    price: float
    included_guests: int
    extra_guest_price: float = 0
    minimum_spend: float = 0
    deposit: float = 0


class TableZone(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A table zone of a demo event.

    Attributes:
        tables: the smallest and the largest party, by table name.
        parties: for how many guests each member books a table, at the first rate.
    """

    name: str
    description: str
    tables: dict[str, tuple[int, int]]
    rates: tuple[TableRate, ...]
    hold_minutes: int | None = None
    parties: dict[str, int] = {}


class Review(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A review with one to five stars, and the organizer's reply if there is one."""

    rating: int
    title: str
    comment: str
    reply: str = ""


class DemoEvent(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A demo event. Users are named by username, and times are on the venue's clock.

    Attributes:
        lineup: each act's start time. Running and past events have no fixed times.
        day: the weekday, or None for tonight.
        weeks_ahead: the number of weeks after the next such weekday. Negative for past events.
        hours: the start and the end, such as "23:00-05:00".
        orders: the number of orders, each from a different member.
        regulars: members who are always among the buyers.
        refunds: how many of the orders the organizer refunds.
        returns: in how many of the orders the buyer returns a ticket under the refund policy.
        reissues: in how many of the orders the organizer reissues a ticket's code.
        chargebacks: how many of the orders get a chargeback, which needs the payment simulator.
            The orders of `regulars` get none.
        message: the `subject` and `text` of a message to the ticket holders.
        reviews: the reviews by author. The authors are among the buyers.
        door: the gates, the guest list and the complimentary tickets.
    """

    title: str
    description: str
    organizer: str
    venue: Venue
    tags: tuple[str, ...]
    flyer: Flyer
    lineup: dict[str, str | None]
    tickets: tuple[TicketType, ...]
    state: Literal["upcoming", "running", "past", "draft", "cancelled"] = "upcoming"
    day: str | None = None
    weeks_ahead: int = 0
    hours: str = ""
    last_entry: str | None = None
    minimum_age: int | None = 18
    dress_code: str | None = None
    unlisted: bool = False
    collaborators: tuple[str, ...] = ()
    orders: int = 2
    regulars: tuple[str, ...] = ()
    refunds: int = 0
    returns: int = 0
    reissues: int = 0
    chargebacks: int = 0
    message: dict[str, str] | None = None
    reviews: dict[str, Review] = {}
    questions: tuple[Question, ...] = ()
    bars: tuple[Bar, ...] = ()
    door: Door | None = None
    table_zones: tuple[TableZone, ...] = ()
    selling_tools: SellingTools | None = None


def demo_events() -> list[DemoEvent]:
    """Load the events of all cities."""
    events = []
    for name in CITY_FILES:
        document = msgspec.yaml.decode((DATA_DIRECTORY / name).read_bytes())
        events += msgspec.convert(document["events"], list[DemoEvent])
    return events
