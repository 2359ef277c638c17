"""Tests of search parameter parsing, suggestions for empty results, and facet definitions."""

import time
from datetime import datetime, timedelta
from math import inf

import pytest

from error_assertions import raised_error
from services.contracts.errors import InvalidError
from services.events.domain.event import Status
from services.events.domain.search import criteria, facets, list_parameters
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import DateRange
from services.events.domain.search.relaxation import relaxations

NEAR_ERROR = ("near", "near: expected lat,lon in degrees, like 44.14,12.24")
PRICE_ERROR = ("price", "price: expected min,max, like 0,20 or 10,Infinity")
START = datetime.fromisoformat("2026-06-01T00:00")


def test_cursor_scope_is_equal_only_for_equal_criteria() -> None:
    first = Criteria(statuses=frozenset({Status.PUBLISHED, Status.CANCELLED}), tags=("Rock",))
    assert (
        first.scope()
        == Criteria(
            tags=("Rock",), statuses=frozenset({Status.CANCELLED, Status.PUBLISHED})
        ).scope()
    )
    others = [Criteria(), Criteria(statuses=None), Criteria(tags=("Rock",)), first]
    assert len({other.scope() for other in others}) == len(others)


def test_statuses_are_parsed_case_insensitively() -> None:
    assert criteria.statuses(["published, Draft,x,"]) == {Status.PUBLISHED, Status.DRAFT}
    assert criteria.statuses(["published", "DRAFT"]) == {Status.PUBLISHED, Status.DRAFT}
    assert criteria.statuses([]) == criteria.statuses([" "]) == frozenset()


def test_unknown_statuses_default_to_published() -> None:
    assert criteria.statuses(["x"]) == criteria.statuses([","]) == {Status.PUBLISHED}


def test_each_text_parameter_searches_its_own_fields() -> None:
    parameters = {"title": "Notte", "query": "jazz live", "city": "Forlì", "location_name": None}
    assert criteria.texts(parameters) == (
        ("notte", "t"),
        ("jazz", "tncpg"),
        ("live", "tncpg"),
        ("forli", "c"),
    )
    assert criteria.texts({}) == ()
    assert criteria.texts({"location_name": "x"}) == (("x", "n"),)


def test_search_text_is_limited_to_200_characters_and_40_words() -> None:
    many = [f"w{n}" for n in range(40)]
    parameters = dict.fromkeys(("title", "query", "city"), " ".join(many))
    assert criteria.texts(parameters) == tuple(
        (word, fields) for fields in ("t", "tncpg", "c") for word in many
    )
    assert criteria.texts({"city": "x" + " " * 199}) == (("x", "c"),)
    assert raised_error(lambda: criteria.texts({"city": "x" * 201})) == (
        "city",
        "city: at most 200 characters",
    )
    assert raised_error(lambda: criteria.texts({"title": " ".join([*many, "w40"])})) == (
        "title",
        "title: at most 40 words",
    )


@pytest.mark.parametrize(
    "text",
    ["(", "???", "\u200b", "\u0301", "\u3164", "\u2800", "\u202e", "\ufe0f", "&", "_", "\u00ad"],
)
def test_text_without_tokens_is_unparsable_but_blank_text_is_not(text: str) -> None:
    texts = {"title": text, "query": " ", "city": None}
    assert criteria.unparsable(texts, {}, ()) == ("title",)
    assert criteria.texts({"title": text}) == ()


@pytest.mark.parametrize(
    "text", ["🎉", "❤️", "🇮🇹", "1️⃣", "‼️", "東京", "ปาร์ตี้", "पार्टी", "파티", "حفلة"]
)
def test_emoji_and_non_latin_text_is_parsable(text: str) -> None:
    assert criteria.unparsable({"title": text}, {}, ()) == ()


def test_tag_filter_with_only_unknown_tags_is_unparsable() -> None:
    assert criteria.tags(["rock, nope"]) == ("Rock",)
    assert criteria.tags(["rock", '"Live Music",pop']) == ("Rock", "Live Music", "Pop")
    assert criteria.tags(["nope"]) is criteria.tags(["\u200b"]) is None
    assert criteria.tags([" , "]) is None
    assert criteria.tags([" "]) == criteria.tags([]) == ()
    assert criteria.unparsable({}, {}, None) == ("tags",)
    assert criteria.unparsable({}, {}, None, "feed") == ()


def cities(*parameters: str, known: tuple[str, ...] = ()) -> tuple[str, ...]:
    return list_parameters.values(criteria.city_lists(parameters), known)


def test_cities_are_normalized_deduplicated_and_limited() -> None:
    assert cities(" Forlì ,FORLI,, Cesena") == ("forli", "cesena")
    assert cities("Forlì", "San  Marino") == ("forli", "san marino")
    assert cities("L'Aquila,L\N{RIGHT SINGLE QUOTATION MARK}Aquila") == ("l'aquila",)
    assert criteria.city_lists([]) == criteria.city_lists([" "]) == ()
    assert cities("\u200b") == cities(",") == ()
    assert criteria.city_lists(["\u200b"]) != ()
    assert len(cities(",".join(f"c{n}" for n in range(20)))) == 20
    assert raised_error(lambda: cities(",".join(f"c{n}" for n in range(21)))) == (
        "cities",
        "cities: at most 20 values",
    )
    assert raised_error(lambda: cities("a" * 2_001)) == (
        "cities",
        "cities: at most 2000 characters",
    )


PARIS = ("paris, tx", "paris", "tx", "paris, tx, usa")


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        (["Paris, TX"], ("paris, tx",)),
        (["Paris,TX"], ("paris", "tx")),
        (["Roma,Paris, TX,Milano"], ("roma", "paris, tx", "milano")),
        (["Paris, TX, USA"], ("paris, tx, usa",)),
        (["Paris, TX, IT"], ("paris, tx", "it")),
        (["Paris, TX", "Roma"], ("paris, tx", "roma")),
        (['"Paris, TX",Roma'], ("paris, tx", "roma")),
        (['"Rome, GA", Roma'], ("rome, ga", "roma")),
        (['"The ""Hill"", A",Roma'], ('the "hill", a', "roma")),
        (['"Roma'], ('"roma',)),
        (["Cesena, Rimini"], ("cesena", "rimini")),
    ],
)
def test_city_with_comma_is_one_value_if_quoted_or_known(
    parameters: list[str], expected: tuple[str, ...]
) -> None:
    assert cities(*parameters, known=PARIS) == expected


def test_known_city_name_keeps_its_quotes() -> None:
    assert cities('"Casa", Roma', known=('"casa"',)) == ('"casa"', "roma")
    assert list_parameters.ambiguous_values([["a", " b", '"c"']]) == [
        "a, b",
        'a, b,"c"',
        'b,"c"',
        '"c"',
    ]


@pytest.mark.parametrize(
    ("text", "first", "last"),
    [
        ("2026-06-01T20:00", "2026-06-01T20:00", "2026-06-01T20:00"),
        ("2026-06-01T20:00:30Z", "2026-06-01T20:00:30", "2026-06-01T20:00:30"),
        ("2026-06-01T20:00:00+02:00", "2026-06-01T18:00", "2026-06-01T18:00"),
        ("2026-06-01T20:00:00 02:00", "2026-06-01T18:00", "2026-06-01T18:00"),
        ("2026-06-01", "2026-06-01T00:00", "2026-06-01T23:59:59.999"),
    ],
)
def test_date_parameter_accepts_common_iso_formats(text: str, first: str, last: str) -> None:
    assert criteria.moment(text) == datetime.fromisoformat(first)
    assert criteria.moment(text, last=True) == datetime.fromisoformat(last)


@pytest.mark.parametrize("text", ["x", "2026", "2026-13-01", "0001-01-01T00:00+14:00", "1e9", "("])
def test_invalid_date_parameter_is_reported_as_unparsable(text: str) -> None:
    assert criteria.moment(text) is None
    assert criteria.unparsable({}, {"startDate": text, "endDate": " "}, ()) == ("startDate",)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("90,180", (90, 180)),
        ("-90,-180", (-90, -180)),
        (" 1.5 , +.5e1", (1.5, 5)),
        ("", None),
        (" ", None),
        (None, None),
    ],
)
def test_near_parameter_parses_degrees(
    text: str | None, expected: tuple[float, float] | None
) -> None:
    assert criteria.near(text) == expected


@pytest.mark.parametrize("text", ["90.5,0", "0,180.5", "1;2", "1 2", "1_0,2", "0x1,2", "1,2,3"])
def test_invalid_near_error_shows_expected_format(text: str) -> None:
    assert raised_error(lambda: criteria.near(text)) == NEAR_ERROR


def test_price_parameter_parses_minimum_and_maximum() -> None:
    assert criteria.price("0,0") == (0, 0)
    assert criteria.price("0.5,20") == (0.5, 20)
    assert criteria.price("5, Infinity ") == (5, inf)
    assert criteria.price(None) is None


@pytest.mark.parametrize("text", ["5", "x,y", "2,1", "-1,2", "Infinity,Infinity", "1,infinity"])
def test_invalid_price_error_shows_expected_format(text: str) -> None:
    assert raised_error(lambda: criteria.price(text)) == PRICE_ERROR


NARROW_SEARCH = Criteria(
    price=(0, 5),
    start=START,
    end=START,
    tags=("Rock",),
    cities=("roma",),
    texts=(("jazz", "tncpg"), ("live", "tncpg"), ("notte", "t")),
)


def test_each_relaxation_drops_one_search_constraint() -> None:
    changes = [change for change, _ in relaxations(NARROW_SEARCH)]
    assert changes == [
        {"price": ""},
        {"startDate": "", "endDate": ""},
        {"tags": ""},
        {"cities": ""},
        {"title": ""},
        {"query": "jazz"},
        {"query": "live"},
    ]
    searches = [search for _, search in relaxations(NARROW_SEARCH)]
    assert [search.price for search in searches].count(None) == 1
    assert (searches[1].start, searches[1].end) == (None, None)
    assert [search.tags for search in searches].count(()) == 1
    assert [search.cities for search in searches].count(()) == 1
    assert [search.texts for search in searches[4:]] == [
        (("jazz", "tncpg"), ("live", "tncpg")),
        (("jazz", "tncpg"), ("notte", "t")),
        (("live", "tncpg"), ("notte", "t")),
    ]
    assert all(search.price == (0, 5) for search in searches[1:])


def test_relaxation_never_drops_only_query_word() -> None:
    assert list(relaxations(Criteria(texts=(("jazz", "t"),)))) == []
    assert list(relaxations(Criteria())) == []


def test_relaxation_drops_open_ended_date_filter() -> None:
    for parameters in (Criteria(start=START), Criteria(end=START)):
        assert list(relaxations(parameters)) == [({"startDate": "", "endDate": ""}, Criteria())]


def test_relaxation_drops_unparsable_filters_first_and_keeps_feed_tags() -> None:
    unparsable = Criteria(unparsable=("tags", "title"), price=(0, 5))
    change = {"tags": "", "title": ""}
    assert list(relaxations(unparsable)) == [(change, Criteria(price=(0, 5)))]
    assert list(relaxations(Criteria(other="feed", tags=("Rock",)))) == []


def test_facet_names_are_validated_and_ordered() -> None:
    assert facets.names(" date,tags,,tags ") == ("tags", "date")
    assert facets.names("price,cities") == ("cities", "price")
    assert facets.names(None) == ()
    assert raised_error(lambda: facets.names("tags,x")) == (
        "facets",
        "facets: expected some of tags, cities, price, date",
    )


def test_date_facet_ranges_on_wednesday_have_expected_bounds() -> None:
    now = datetime.fromisoformat("2026-11-25T21:30:15.5")
    days = {
        "today": ("25", "25"),
        "tomorrow": ("26", "26"),
    }
    ranges = {span.name: span for span in facets.date_ranges(now, None)}
    for name, (first, last) in days.items():
        assert ranges[name] == DateRange(
            name,
            datetime.fromisoformat(f"2026-11-{first}T00:00"),
            datetime.fromisoformat(f"2026-11-{last}T23:59:59"),
        )
    friday, monday = map(datetime.fromisoformat, ("2026-11-27T18:00", "2026-11-30T05:59:59"))
    assert ranges["weekend"] == DateRange("weekend", friday, monday)
    midnight = datetime.fromisoformat("2026-11-25T00:00")
    for name, length in (("week", 7), ("month", 30)):
        end = midnight + timedelta(days=length, seconds=-1)
        assert ranges[name] == DateRange(name, midnight, end)
    second = datetime.fromisoformat("2026-11-25T21:30:15")
    assert ranges["upcoming"] == DateRange("upcoming", second, None)
    assert ranges["past"] == DateRange("past", None, second)
    assert list(ranges) == ["today", "tomorrow", "weekend", "week", "month", "upcoming", "past"]


def test_price_band_round_trips_through_price_parameter() -> None:
    texts = [facets.band_text(band) for band in facets.PRICE_BANDS]
    assert texts == ["0,0", "0,10", "10,20", "20,50", "50,Infinity"]
    assert [criteria.price(text) for text in texts] == list(facets.PRICE_BANDS)


def test_long_digit_string_is_rejected_quickly() -> None:
    started = time.thread_time()
    with pytest.raises(InvalidError, match="near"):
        criteria.near("1" * 30_000 + "x,1")
    assert time.thread_time() - started < 1  # A backtracking regex took 30 seconds.
