"""Records the writes that were acknowledged to clients during the fault tests."""

from dataclasses import dataclass, field
from datetime import datetime

from services.events.application.background_changes import ORDER_WEIGHT
from services.events.domain.event import first_popularity, with_vote


@dataclass(frozen=True)
class ExpectedEvent:
    """The expected title, organization and poster colour of a published event."""

    title: str
    organization: str
    colour: tuple[int, int, int]


@dataclass
class Orders:
    """The confirmation times of one event's orders."""

    moments: list[datetime] = field(default_factory=list)

    def expected(self, created: datetime) -> float:
        """Return the event's expected popularity when each order is counted once."""
        popularity = first_popularity(created)
        for moment in self.moments:
            popularity = with_vote(popularity, moment, ORDER_WEIGHT)
        return popularity


@dataclass
class Ledger:
    """The acknowledged writes, all of which must survive any fault.

    Args:
        users: the role of each registered user, by ID.
        deleted_users: the IDs of deleted accounts.
        events: the published events, by ID.
        orders: the confirmed orders, by event ID.
        retries: the number of requests that clients retried.
    """

    users: dict[str, str] = field(default_factory=dict)
    deleted_users: set[str] = field(default_factory=set)
    events: dict[str, ExpectedEvent] = field(default_factory=dict)
    orders: dict[str, Orders] = field(default_factory=dict)
    retries: int = 0
