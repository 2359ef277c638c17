"""The line-up of an event and its entry rules: validation and limits.

Times are "HH:MM" on the venue's clock, so they stay valid when an event moves to another date.
"""

import re
from collections.abc import Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import InvalidError

MAX_ACTS: Final = 50
MAX_ACT_NAME: Final = 100
MAX_STAGE: Final = 60
MAX_ARTIST_ID: Final = 100
MAX_DRESS_CODE: Final = 200
MAX_ACCESSIBILITY: Final = 1_000
MAX_MINIMUM_AGE: Final = 99
_CLOCK_TIME: Final = re.compile(r"([01][0-9]|2[0-3]):[0-5][0-9]")


class Act(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """An artist in a line-up. Set times are `HH:MM` in the venue's time zone."""

    name: Annotated[str, Meta(description="Name of the artist.")]
    start_time: Annotated[str | None, Meta(description="Start of the set as local `HH:MM`.")] = None
    end_time: Annotated[str | None, Meta(description="End of the set as local `HH:MM`.")] = None
    stage: Annotated[str | None, Meta(description="Name of the stage or room.")] = None
    artist_id: Annotated[
        str | None,
        Meta(
            description="ID of the artist's page. A newly linked act gets the artist's name. An "
            "update that omits it keeps the link of the act with this name. Send an empty string "
            "to remove the link."
        ),
    ] = None


def acts(values: Sequence[Act] | None) -> tuple[Act, ...] | None:
    """Validate a line-up and keep its order. Return None if the field was omitted.

    Raises:
        InvalidError: there are too many acts, or an act is invalid.
    """
    if values is None:
        return None
    if len(values) > MAX_ACTS:
        raise InvalidError(f"lineup: at most {MAX_ACTS} acts", field="lineup")
    return tuple(_act(f"lineup[{index}]", act) for index, act in enumerate(values))


def _act(field: str, act: Act) -> Act:
    # An end before the start is valid, because a set can run past midnight.
    return Act(
        name=texts.line(f"{field}.name", act.name, MAX_ACT_NAME),
        start_time=clock_time(f"{field}.startTime", act.start_time),
        end_time=clock_time(f"{field}.endTime", act.end_time),
        stage=_optional_line(f"{field}.stage", act.stage, MAX_STAGE),
        artist_id=act.artist_id and texts.plain(f"{field}.artistId", act.artist_id, MAX_ARTIST_ID),
    )


def with_kept_links(requested: Sequence[Act], stored: Sequence[Act] = ()) -> tuple[Act, ...]:
    """Return a requested line-up in which acts that omit their artist keep the stored link.

    Older clients do not know the field. Acts of the same name are matched in order.
    """
    stored_ids: dict[str, list[str | None]] = {}
    for act in stored:
        stored_ids.setdefault(act.name, []).append(act.artist_id)
    linked = []
    for act in requested:
        stored_id = ids.pop(0) if (ids := stored_ids.get(act.name)) else None
        artist_id = stored_id if act.artist_id is None else act.artist_id
        linked.append(replace(act, artist_id=artist_id or None))
    return tuple(linked)


def artist_ids(lineup: Sequence[Act]) -> list[str]:
    """Return the distinct IDs of a line-up's linked artists, in order."""
    return list(dict.fromkeys(act.artist_id for act in lineup if act.artist_id))


def clock_time(field: str, value: str | None) -> str | None:
    """Validate a time of day. Return None if it is blank.

    Raises:
        InvalidError: the value is not between "00:00" and "23:59".
    """
    text = (value or "").strip()
    if text and not _CLOCK_TIME.fullmatch(text):
        raise InvalidError(f"{field}: expected a time like 23:30", field=field)
    return text or None


def minimum_age(value: int | None) -> int | None:
    """Validate a minimum age in years.

    Raises:
        InvalidError: the age is not between 1 and 99.
    """
    if value is not None and not 1 <= value <= MAX_MINIMUM_AGE:
        raise InvalidError(f"minimumAge: expected 1 to {MAX_MINIMUM_AGE}", field="minimumAge")
    return value


def dress_code(value: str | None) -> str | None:
    """Validate a dress code. Return None if it is blank.

    Raises:
        InvalidError: the text is not one line of at most 200 characters.
    """
    return _optional_line("dressCode", value, MAX_DRESS_CODE)


def accessibility(value: str | None) -> str | None:
    """Validate accessibility information. Return None if it is blank.

    Raises:
        InvalidError: the text exceeds 1,000 characters, or has no visible characters.
    """
    text = (value or "").strip()
    return texts.paragraphs("accessibility", text, MAX_ACCESSIBILITY) if text else None


def _optional_line(field: str, value: str | None, max_length: int) -> str | None:
    return texts.line(field, value, max_length) if value and value.strip() else None
