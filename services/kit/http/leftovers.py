"""The parameters and bodies of the routes with which the services review leftovers (ADR 94)."""

from collections.abc import Sequence
from typing import Annotated

import msgspec
from litestar.params import QueryParameter

from services.contracts.leftovers import (
    KINDS_WITH_ACCESS,
    MAX_LABELS,
    MAX_LEFTOVERS,
    Leftover,
    LeftoverAction,
    LeftoverKey,
    LeftoverKind,
)
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import Parameters, described
from services.kit.http.app import ALLOWS_SUSPENDED
from services.kit.http.schemas import Input, View, about
from services.kit.http.teams import team_permission

EXAMPLE_ID = "3f2b8c1e-6d4a-4e0b-9a57-1c2d3e4f5a6b"
REVIEWS_LEFTOVERS = {**team_permission(Permission.MANAGE_TEAM), **ALLOWS_SUSPENDED}
LEFTOVER_PARAMETERS: Parameters = {
    "memberId": described(
        "List what this member added, and what has no known author. The default is to list what "
        "was added by users who no longer have the permission for it.",
        EXAMPLE_ID,
        format="id",
    )
}

MemberId = Annotated[str | None, QueryParameter(name="memberId")]
RecordId = Annotated[str, msgspec.Meta(pattern="^[A-Za-z0-9_-]+$", max_length=100)]


class LeftoverView(View, frozen=True, kw_only=True):
    """Lasting access that a team member created."""

    kind: Annotated[LeftoverKind, about("What the member created.")]
    id: Annotated[str, about("ID of the co-host, device, promoter, code, batch or event.")]
    added_by: Annotated[str | None, about("ID of the member. Absent if it is unknown.")] = None
    count: Annotated[int, about("Number of records. For a co-host, the number of events.")]
    labels: Annotated[list[str], about(f"Up to {MAX_LABELS} names or codes.")]
    event_titles: Annotated[list[str], about(f"Up to {MAX_LABELS} titles of its events.")]
    gives_access: Annotated[bool, about("Whether it gives access to data or to the door.")]


class LeftoverList(View, frozen=True, kw_only=True):
    """What team members have left behind."""

    items: Annotated[list[LeftoverView], about(f"At most {MAX_LEFTOVERS} items.")]
    has_more: Annotated[bool, about("Whether more items are listed once these are decided.")]


def leftover_list(leftovers: Sequence[Leftover]) -> LeftoverList:
    """Convert up to one more than `MAX_LEFTOVERS` items to their response."""
    items = [
        LeftoverView(
            kind=leftover.key.kind,
            id=leftover.key.id,
            added_by=leftover.key.added_by,
            count=leftover.count,
            labels=leftover.labels,
            event_titles=leftover.event_titles,
            gives_access=leftover.key.kind in KINDS_WITH_ACCESS,
        )
        for leftover in leftovers[:MAX_LEFTOVERS]
    ]
    return LeftoverList(items=items, has_more=len(leftovers) > MAX_LEFTOVERS)


class LeftoverDecisionInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A decision about one listed item."""

    kind: Annotated[LeftoverKind, about("The item's `kind`.", "co-host")]
    id: Annotated[RecordId, about("The item's `id`.", EXAMPLE_ID)]
    added_by: Annotated[RecordId | None, about("The item's `addedBy`.", EXAMPLE_ID)] = None
    count: Annotated[int, about("The item's `count`. An item that has grown cannot be kept.", 1)]
    action: Annotated[
        LeftoverAction, about("With `keep`, the caller becomes the item's `addedBy`.", "revoke")
    ]

    def key(self) -> LeftoverKey:
        """Return the key of the item."""
        return LeftoverKey(kind=self.kind, id=self.id, added_by=self.added_by)


class LeftoverDecisionView(View, frozen=True, kw_only=True):
    """The result of a decision."""

    has_more: Annotated[bool, about("Whether to repeat the request for the remaining records.")]
