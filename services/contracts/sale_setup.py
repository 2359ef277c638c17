"""Ticketing's internal routes for the sale setup of a series (ADR 121).

A sale setup is what a night sells and how: its ticket types, capacity, limit per buyer, policies
and door settings. Its times are relative to the start of the night, on the venue's clock.

All routes are idempotent and need a service token. The caller checks the organizer's permissions.
A night is sent as an `EventCreated` payload with its current state, because its first message may
not have reached ticketing yet. A 4xx response has a `code`, and repeating the request does not help
until the organizer acts. Any other failure can be retried.
"""

from typing import Annotated, Final, Literal

import msgspec

# PUT the `EventCreated` of a night to make its setup that of the series. Responds with 204.
# No other night changes until `NIGHT_PATH` is called for it.
SETUP_PATH: Final = "/internal/series/{series_id}/sale-setup"
# POST the `EventCreated` of a night to apply the series' setup to it, in one transaction. Responds
# with a `NightChanges`. The errors are 404 if the series has no setup, and 409 with the code
# `payout-account-required` or `seller-approval-required` if the organizer may not offer new paid
# tickets. A cancelled or completed night stays unchanged.
NIGHT_PATH: Final = "/internal/series/{series_id}/sale-setup/nights"
# POST a `PreviewRequest`. Responds with a list of `NightChanges` in the same order. Stores nothing.
PREVIEW_PATH: Final = "/internal/series/{series_id}/sale-setup/preview"
# POST an `EventIds`. Responds with a `Commitments`.
COMMITMENTS_PATH: Final = "/internal/event-commitments"

MAX_EVENTS: Final = 200

EventIdList = Annotated[list[str], msgspec.Meta(max_length=MAX_EVENTS)]
Setting = Literal[
    "ticket-type",
    "capacity",
    "buyer-limit",
    "refund-policy",
    "transfer-policy",
    "resale-policy",
    "questions",
    "door",
    "add-on",
]
# `kept` means that the night has its own value. `blocked` means that the night's orders, waiting
# list, currency or door devices do not allow the change.
Result = Literal["added", "changed", "removed", "kept", "blocked"]


class ValueChange(msgspec.Struct, frozen=True):
    """A price in major units or, without a currency, a quantity. None means no limit."""

    before: float | None
    after: float | None
    currency: str | None = None


class SettingChange(msgspec.Struct, frozen=True, rename="camel"):
    """What happens to a setting in which a night differs from its series.

    A ticket type or the door appears twice if some of its fields change and others do not.

    Args:
        name: the name of the ticket type or add-on. It is empty for the other settings.
        values: the prices and quantities that change.
    """

    setting: Setting
    result: Result
    name: str = ""
    values: tuple[ValueChange, ...] = ()


class NightChanges(msgspec.Struct, frozen=True, rename="camel"):
    """The effect of a setup on one night. `changes` is empty if the night already matches it."""

    event_id: str
    changes: list[SettingChange]


class PreviewRequest(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Asks what the setup of the night `source_id` would change on other nights."""

    source_id: str
    event_ids: EventIdList


class EventIds(msgspec.Struct, frozen=True, rename="camel"):
    """The events to check."""

    event_ids: EventIdList


class Commitments(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The IDs of the events that buyers rely on.

    Args:
        with_orders: tickets are held or were ever sold or given to guests.
        with_waiting_lists: people are waiting for tickets.
    """

    with_orders: list[str]
    with_waiting_lists: list[str]
