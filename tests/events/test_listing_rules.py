"""Tests of slugs, line-up validation, and the price and sold-out summary of an event."""

import uuid
from typing import Any

import msgspec
import pytest

from services.contracts.errors import ForbiddenError, InvalidError
from services.events.domain import offers, slugs
from services.events.domain.event import Event, Status
from services.events.domain.offers import Availability, Offer
from services.events.http.schemas import EventInput, event_values
from services.kit.runtime.clock import utc_now


@pytest.mark.parametrize(
    ("title", "expected"),
    [
        ("Forlì: Rock'n'Roll 🔥 Straße", "forli-rocknroll-strasse"),
        ("Ночь техно", "noch-tekhno"),
        ("🔥🔥🔥", "event"),
        ("search", "search"),
        ("x" * 200, "x" * 60),
        ("x" * 55 + " marathon", "x" * 55),
    ],
)
def test_slug_is_ascii_title_followed_by_its_code(title: str, expected: str) -> None:
    code = slugs.new_code()
    assert slugs.build(title, code) == f"{expected}-{code}"
    assert slugs.code_of(slugs.build(title, code)) == code


def test_ids_and_route_names_are_not_slugs() -> None:
    assert not any(map(slugs.code_of, (str(uuid.uuid4()), "search", "new", "k7qm4x2p")))


@pytest.mark.parametrize(
    ("states", "price", "sold_out"),
    [
        ("", None, False),
        ("sold-out upcoming on-sale on-sale", 2, False),
        ("sold-out upcoming upcoming", 1, False),
        ("ended sold-out", None, True),
        ("ended-sold-out", None, True),
        ("ended-sold-out ended", None, False),
        ("ended", None, False),
    ],
)
def test_offers_give_starting_price_and_sold_out_flag(
    states: str, price: int | None, *, sold_out: bool
) -> None:
    """Each ticket type's price is its position in `states`."""
    given = [Offer(index, "EUR", Availability(state)) for index, state in enumerate(states.split())]
    cheapest = offers.cheapest(given)
    assert (cheapest.amount if cheapest else None, offers.is_sold_out(given)) == (price, sold_out)


@pytest.mark.parametrize(
    ("fields", "field"),
    [
        ({"lineup": [{"name": "Volt"}] * 51}, "lineup"),
        ({"lineup": [{"name": "Volt"}, {"name": " "}]}, "lineup[1].name"),
        ({"lineup": [{"name": "x" * 101}]}, "lineup[0].name"),
        ({"lineup": [{"name": "Volt", "startTime": "24:00"}]}, "lineup[0].startTime"),
        ({"lineup": [{"name": "Volt", "endTime": "1:00"}]}, "lineup[0].endTime"),
        ({"lineup": [{"name": "Volt", "stage": "x" * 61}]}, "lineup[0].stage"),
        ({"minimumAge": 0}, "minimumAge"),
        ({"minimumAge": 100}, "minimumAge"),
        ({"lastEntry": "02:60"}, "lastEntry"),
        ({"dressCode": "x" * 201}, "dressCode"),
        ({"accessibility": "x" * 1_001}, "accessibility"),
    ],
)
def test_invalid_lineup_or_entry_rule_names_its_field(fields: dict[str, Any], field: str) -> None:
    with pytest.raises(InvalidError) as raised:
        event_values(msgspec.convert({"status": "DRAFT", **fields}, EventInput))
    assert raised.value.field == field


@pytest.mark.parametrize("change", [{"minimum_age": 21}, {"last_entry": "23:00"}])
def test_only_creator_changes_entry_rules(change: dict[str, object]) -> None:
    event = Event(
        id="e",
        creator_id="club",
        collaborator_ids=("co-host",),
        status=Status.PUBLISHED,
        created_at=utc_now(),
    )
    event.check_permission("club", event.next(**change))
    with pytest.raises(ForbiddenError):
        event.check_permission("co-host", event.next(**change))
