"""What a team member leaves behind, and an owner's decision about it (ADR 94)."""

from typing import Final, Literal

import msgspec

from services.contracts.errors import ConflictError

LeftoverKind = Literal[
    "co-host",
    "lead-device",
    "scanner",
    "promoter-link",
    "promo-code",
    "guest-list",
    "complimentary",
    "outside-tickets",
]
LeftoverAction = Literal["revoke", "keep"]

MAX_LEFTOVERS: Final = 200
MAX_LABELS: Final = 10
# The other kinds give tickets or discounts to third parties, who lose them on revocation.
KINDS_WITH_ACCESS: Final[frozenset[LeftoverKind]] = frozenset(
    {"co-host", "lead-device", "scanner", "promoter-link"}
)


class LeftoverKey(msgspec.Struct, frozen=True, kw_only=True):
    """Identifies the records that are kept or revoked together.

    Args:
        id: The ID of a co-host, device, promoter, promo code or batch. For tickets, of the event.
        added_by: The user responsible for the records, or None if they predate that field.
    """

    kind: LeftoverKind
    id: str
    added_by: str | None


class Leftover(msgspec.Struct, frozen=True, kw_only=True):
    """Lasting access that a member created. Both lists are cut off at `MAX_LABELS`.

    Args:
        count: The number of records. For a co-host, the number of events.
    """

    key: LeftoverKey
    count: int
    labels: list[str]
    event_titles: list[str]


def check_reviewed(count: int, reviewed_count: int) -> None:
    """Raise `ConflictError` if a member has added records to an item since it was listed."""
    if count > reviewed_count:
        raise ConflictError("count: the item has changed: review it again", field="count")
