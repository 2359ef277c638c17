"""What clients were told: every acknowledged answer of a test session."""

from dataclasses import dataclass, field
from datetime import datetime

from services.events.application.background_changes import ORDER_WEIGHT
from services.events.domain.event import first_popularity, with_vote


@dataclass(frozen=True)
class Acknowledged:
    """An acknowledged event: its organization, and the colour of the poster that was sent."""

    title: str
    organization: str
    colour: tuple[int, int, int]


@dataclass
class Orders:
    """The orders of one event, each of which counts once, and by when it was confirmed."""

    moments: list[datetime] = field(default_factory=list)

    def expected(self, created: datetime) -> float:
        """Return the popularity they lead to."""
        popularity = first_popularity(created)
        for moment in self.moments:
            popularity = with_vote(popularity, moment, ORDER_WEIGHT)
        return popularity


@dataclass
class Ledger:
    """What has to be true in the end, and nothing else of its kind.

    Args:
        people: role by id, of acknowledged registrations.
        gone: ids of acknowledged deletions of accounts.
        nights: acknowledged publications by id.
        orders: by event.
        retries: requests that clients had to repeat.
    """

    people: dict[str, str] = field(default_factory=dict)
    gone: set[str] = field(default_factory=set)
    nights: dict[str, Acknowledged] = field(default_factory=dict)
    orders: dict[str, Orders] = field(default_factory=dict)
    retries: int = 0
