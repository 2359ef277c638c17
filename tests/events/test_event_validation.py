"""Tests of event field validation and its error messages."""

import math
from datetime import UTC, datetime, timedelta, timezone

import pytest

from error_assertions import raised_error
from services.events.domain import event
from services.events.domain.event import Event, EventValues, Location, Status

NOW = datetime(2026, 6, 1, 12, tzinfo=UTC)
LATER = datetime.fromisoformat("2026-07-01T22:00")
URL_ERROR = "expected a web address like https://example.com, without user or password"
CONTROL_ERROR = "must not contain control characters"
DRAFT = Event(
    id="e",
    creator_id="c",
    status=Status.DRAFT,
    created_at=NOW,
    title="Notte",
    location=Location(name="Piazza"),
    date=LATER,
    collaborator_ids=("x",),
)
PUBLISHED = DRAFT.with_status(Status.PUBLISHED, NOW)


def test_only_creator_and_collaborators_may_edit_event() -> None:
    assert [DRAFT.may_edit(value) for value in ("c", "x", "e", None)] == [True, True, False, False]


def test_draft_is_visible_only_to_editors() -> None:
    assert [DRAFT.is_visible_to(value) for value in ("c", "x", "e", None)] == [
        True,
        True,
        False,
        False,
    ]
    assert PUBLISHED.is_visible_to(None)


def test_rejected_status_transition_reports_reason() -> None:
    ended = LATER.replace(tzinfo=UTC)
    completed = ("status", "status: a completed event cannot be changed")
    assert raised_error(lambda: PUBLISHED.with_status(Status.CANCELLED, ended)) == completed
    assert PUBLISHED.with_status(Status.CANCELLED, NOW).status is Status.CANCELLED
    assert raised_error(lambda: DRAFT.with_status(Status.PUBLISHED, ended)) == (
        "date",
        "date: must be in the future to publish",
    )
    bare = EventValues(status=Status.DRAFT).applied_to(DRAFT, NOW)
    assert bare.collaborator_ids == DRAFT.collaborator_ids
    assert raised_error(lambda: bare.with_status(Status.PUBLISHED, NOW)) == (
        "date",
        "date: is needed to publish",
    )


def test_update_applies_values_unless_event_is_completed() -> None:
    soon = LATER + timedelta(hours=1)
    draft = EventValues(
        status=Status.PUBLISHED,
        title="Altra",
        description="d",
        location=Location(city="Cesena"),
        tags=("Rock",),
        date=soon,
        collaborator_ids=("y",),
    )
    changed = draft.applied_to(PUBLISHED, NOW)
    assert (changed.title, changed.description, changed.location) == ("Altra", "d", draft.location)
    assert (changed.tags, changed.date, changed.invited_ids) == (("Rock",), soon, ("y",))
    apply = draft.applied_to
    assert raised_error(lambda: apply(PUBLISHED, LATER.replace(tzinfo=UTC)))[0] == "status"


def test_dates_are_compared_in_utc() -> None:
    rome = timezone(timedelta(hours=2))
    assert event.naive(datetime(2026, 6, 1, 14, tzinfo=rome)) == NOW.replace(tzinfo=None)
    assert event.naive(LATER) == LATER


def test_collaborator_ids_are_trimmed_deduplicated_and_limited() -> None:
    assert event.collaborators([" a ", "b", "", " ", "a"]) == ("a", "b")
    assert event.collaborators(None) is None
    assert event.collaborators([]) == event.collaborators([" "]) == ()
    assert len(event.collaborators([str(n) for n in range(50)]) or ()) == 50
    assert event.collaborators(["i" * 100]) == ("i" * 100,)
    assert raised_error(lambda: event.collaborators([str(n) for n in range(51)])) == (
        "collaboratorIds",
        "collaboratorIds: at most 50",
    )
    assert raised_error(lambda: event.collaborators(["a", "i" * 101])) == (
        "collaboratorIds",
        "collaboratorIds: expected ids of at most 100 characters",
    )


def test_title_requires_3_to_200_characters() -> None:
    assert [event.title(value) for value in (None, " ", " abc ", "a" * 200)] == [
        None,
        None,
        "abc",
        "a" * 200,
    ]
    for wrong in ("ab", "a" * 201):
        error = raised_error(lambda wrong=wrong: event.title(wrong))  # type: ignore[misc]
        assert error == ("title", "title: expected 3 to 200 characters")
    assert raised_error(lambda: event.title("a\x00b")) == ("title", f"title: {CONTROL_ERROR}")


def test_description_allows_line_breaks_and_5000_characters() -> None:
    valid = (None, " a\n\r\tb ", "a" * 5_000)
    assert tuple(event.description(value) for value in valid) == valid
    assert event.description(" ") is None
    assert raised_error(lambda: event.description("a" * 5_001)) == (
        "description",
        "description: at most 5000 characters",
    )
    for char in ("\x00", "\x7f", "\ud800"):
        error = raised_error(lambda char=char: event.description(char + "a"))  # type: ignore[misc]
        assert error == ("description", f"description: {CONTROL_ERROR}")
    assert event.description("X") == "X"


def test_omitted_tags_become_empty_tuple() -> None:
    assert event.tags(None) == ()


@pytest.mark.parametrize(
    ("place", "field", "message"),
    [
        (Location(road="Via"), "location", "needs a name or a city"),
        (Location(lat=1, lon=2), "location", "needs a name or a city"),
        (Location(lat=1), "location", "needs a name or a city"),
        (Location(lon=1), "location", "needs a name or a city"),
        (Location(name="n", link="java script:x"), "location.link", URL_ERROR),
        (Location(city="n", link="DATA:x"), "location.link", URL_ERROR),
        (Location(name="n" * 501), "location.name", "at most 500 characters"),
        (Location(name="n", road="a\x00"), "location.road", CONTROL_ERROR),
    ],
)
def test_invalid_location_reports_field_and_reason(
    place: Location, field: str, message: str
) -> None:
    assert raised_error(lambda: event.location(place)) == (field, f"{field}: {message}")


@pytest.mark.parametrize(
    "place",
    [
        Location(name="n", lat=90, lon=180),
        Location(city="n", lat=-90, lon=-180),
        Location(name="n" * 500, link="https://x.org", house_number="1/a", postcode="47521"),
        Location(name="n", link="http://x/javascript:"),
    ],
)
def test_valid_location_is_unchanged(place: Location) -> None:
    assert event.location(place) == place


@pytest.mark.parametrize(
    ("lat", "lon"),
    [(90.5, 0), (0, 180.5), (math.nan, 0), (0, math.nan), (math.inf, 0), (None, 0), (0, None)],
)
def test_invalid_or_partial_coordinates_are_dropped(lat: float | None, lon: float | None) -> None:
    assert event.location(Location(name="n", lat=lat, lon=lon)) == Location(name="n")


def test_empty_location_becomes_none() -> None:
    assert event.location(None) is None
    assert event.location(Location()) is None


def test_popularity_vote_weight_halves_every_week() -> None:
    week = timedelta(days=7)
    old = event.first_popularity(NOW)
    assert math.isclose(event.first_popularity(NOW + week), old + 1)
    assert math.isclose(event.with_vote(old, NOW, weight=3.0), old + 2)
    assert math.isclose(event.with_vote(old, NOW + week), old + math.log2(3))
    assert math.isclose(event.with_vote(old + 1, NOW), old + math.log2(3))
