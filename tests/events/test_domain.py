import math
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any

import pytest

from error_assertions import raised_error
from services.contracts.errors import InvalidError
from services.events.domain import event
from services.events.domain.event import Event, EventValues, Location, Status
from services.events.domain.search import criteria

NOW = datetime(2026, 6, 1, 12, tzinfo=UTC)
PLACE = Location(name="Piazza")


def make_event(status: Status = Status.DRAFT, **fields: Any) -> Event:
    defaults: dict[str, Any] = {
        "title": "Notte",
        "location": PLACE,
        "date": datetime.fromisoformat("2026-07-01T22:00"),
    }
    return Event(id="e", creator_id="c", status=status, created_at=NOW, **{**defaults, **fields})


@pytest.mark.parametrize("field", ["title", "location", "date"])
def test_publishing_with_missing_field_is_rejected(field: str) -> None:
    with pytest.raises(InvalidError) as caught:
        make_event(Status.DRAFT, **{field: None}).with_status(Status.PUBLISHED, NOW)
    assert caught.value.field == field


def test_publishing_past_event_is_rejected() -> None:
    with pytest.raises(InvalidError, match="future"):
        make_event(date=datetime.fromisoformat("2026-06-01T12:00")).with_status(
            Status.PUBLISHED, NOW
        )


@pytest.mark.parametrize("old", list(Status))
@pytest.mark.parametrize("new", list(Status))
def test_only_documented_status_transitions_are_allowed(old: Status, new: Status) -> None:
    allowed = {
        ("DRAFT", "DRAFT"),
        ("DRAFT", "PUBLISHED"),
        ("PUBLISHED", "PUBLISHED"),
        ("PUBLISHED", "CANCELLED"),
        ("CANCELLED", "CANCELLED"),
    }
    if (old, new) in allowed:
        assert make_event(old).with_status(new, NOW).status == new
    else:
        with pytest.raises(InvalidError):
            make_event(old).with_status(new, NOW)


def test_published_event_is_completed_after_its_date() -> None:
    published = make_event(Status.PUBLISHED)
    assert published.status_at(NOW) is Status.PUBLISHED
    assert published.status_at(NOW + timedelta(days=40)) is Status.COMPLETED
    with pytest.raises(InvalidError):
        EventValues(status=Status.PUBLISHED).applied_to(published, NOW + timedelta(days=40))


SOON = datetime.fromisoformat("2026-07-02T22:00")
YESTERDAY = datetime.fromisoformat("2026-05-31")
TRANSITION_ERROR = "status: {} cannot become {}"
COMPLETED_ERROR = "status: a completed event cannot be changed"


@pytest.mark.parametrize("date", [SOON, YESTERDAY, None])
@pytest.mark.parametrize("new", list(Status))
@pytest.mark.parametrize("old", list(Status))
@pytest.mark.parametrize("passed", [False, True])
def test_update_error_distinguishes_invalid_status_from_invalid_date(
    old: Status, new: Status, date: datetime | None, *, passed: bool
) -> None:
    event = make_event(old, date=YESTERDAY if passed else SOON)
    present = Status.COMPLETED if passed and old is Status.PUBLISHED else old
    draft = EventValues(status=new, date=date)
    moves = {("DRAFT", "DRAFT"), ("DRAFT", "PUBLISHED"), ("CANCELLED", "CANCELLED")}
    moves |= {("PUBLISHED", "PUBLISHED"), ("PUBLISHED", "CANCELLED")}
    if (present, new) not in moves:
        over = present is Status.COMPLETED
        expected = "status", COMPLETED_ERROR if over else TRANSITION_ERROR.format(present, new)
    elif new is Status.PUBLISHED and date is None:
        expected = "date", "date: is needed to publish"
    elif new is Status.PUBLISHED and date == YESTERDAY:
        expected = "date", "date: must be in the future to publish"
    else:
        changed = draft.applied_to(event, NOW)
        assert (changed.status, changed.date) == (new, date)
        return
    assert raised_error(lambda: draft.applied_to(event, NOW)) == expected


def test_update_with_omitted_fields_keeps_texts_and_removes_tags_and_date() -> None:
    old = make_event(tags=("Party",), description="d", collaborator_ids=("x",))
    changed = EventValues(status=Status.DRAFT).applied_to(old, NOW)
    assert (changed.title, changed.description, changed.location) == ("Notte", "d", PLACE)
    assert (changed.tags, changed.date, changed.collaborator_ids) == ((), None, ("x",))
    assert changed.version == old.version + 1
    empty = EventValues(status=Status.DRAFT, collaborator_ids=())
    assert empty.applied_to(old, NOW).collaborator_ids == ()


def test_update_can_clear_title_and_location_only_on_draft() -> None:
    cleared = frozenset({"title", "description", "location"})
    old = make_event(description="d")
    draft = EventValues(status=Status.DRAFT, cleared=cleared).applied_to(old, NOW)
    assert (draft.title, draft.description, draft.location) == (None, None, None)
    public: dict[str, Any] = {"status": Status.PUBLISHED, "date": old.date}
    plain = EventValues(**public, cleared=frozenset({"description"})).applied_to(old, NOW)
    assert (plain.title, plain.description) == ("Notte", None)
    for name in ("title", "location"):
        bare = EventValues(**public, cleared=frozenset({name}))
        message = f"{name}: can only be removed from a draft"
        assert raised_error(partial(bare.applied_to, old, NOW)) == (name, message)


def test_tags_are_normalized_and_unknown_tags_dropped() -> None:
    assert len(event.TAG_BY_NAME) == 50
    assert event.tags([" live MUSIC", "nope", "Live Music"]) == ("Live Music",)


def test_location_drops_invalid_coordinates_and_uppercases_country_code() -> None:
    place = event.location(Location(city=" Rimini ", country_code="it", lat=91, lon=3))
    assert place == Location(city="Rimini", country_code="IT")
    assert event.location(Location(name=" ")) is None
    with pytest.raises(InvalidError, match="name or a city"):
        event.location(Location(road="Via"))


def test_popularity_favors_newer_event_until_older_one_gets_votes() -> None:
    old = event.first_popularity(NOW)
    new = event.first_popularity(NOW + timedelta(days=1))
    assert new > old
    liked = old
    for _ in range(3):
        liked = event.with_vote(liked, NOW + timedelta(days=1))
    assert liked > new
    assert math.isclose(event.with_vote(old, NOW), old + 1)


@pytest.mark.parametrize("text", ["x", "1", "91,0", "0,181", "nan,0", "1,2,3"])
def test_invalid_near_parameter_reports_field(text: str) -> None:
    with pytest.raises(InvalidError) as caught:
        criteria.near(text)
    assert caught.value.field == "near"


@pytest.mark.parametrize("text", ["x", "-1,2", "5,1", "nan,1", "inf,inf"])
def test_invalid_price_parameter_reports_field(text: str) -> None:
    with pytest.raises(InvalidError) as caught:
        criteria.price(text)
    assert caught.value.field == "price"


def test_price_range_accepts_infinity_as_maximum() -> None:
    assert criteria.price("10,Infinity") == (10, math.inf)
    assert criteria.price("") is None
