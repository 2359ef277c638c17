"""What a query asks for, what may be left out of it, and what narrows it down."""

import time
from datetime import datetime, timedelta
from math import inf

import pytest

from error_assertions import refusal
from services.contracts.errors import InvalidError
from services.events.domain.event import Status
from services.events.domain.search import criteria, facets, lists
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import DateRange
from services.events.domain.search.relaxation import relaxations

NEAR = ("near", "near: expected lat,lon in degrees, like 44.14,12.24")
PRICE = ("price", "price: expected min,max, like 0,20 or 10,Infinity")
START = datetime.fromisoformat("2026-06-01T00:00")


def test_the_same_search_is_the_same_bytes() -> None:
    one = Criteria(statuses=frozenset({Status.PUBLISHED, Status.CANCELLED}), tags=("Rock",))
    assert (
        one.scope()
        == Criteria(
            tags=("Rock",), statuses=frozenset({Status.CANCELLED, Status.PUBLISHED})
        ).scope()
    )
    others = [Criteria(), Criteria(statuses=None), Criteria(tags=("Rock",)), one]
    assert len({other.scope() for other in others}) == len(others)


def test_known_statuses_are_read_whatever_their_case() -> None:
    assert criteria.statuses(["published, Draft,x,"]) == {Status.PUBLISHED, Status.DRAFT}
    assert criteria.statuses(["published", "DRAFT"]) == {Status.PUBLISHED, Status.DRAFT}
    assert criteria.statuses([]) == criteria.statuses([" "]) == frozenset()


def test_unknown_statuses_never_mean_drafts() -> None:
    assert criteria.statuses(["x"]) == criteria.statuses([","]) == {Status.PUBLISHED}


def test_words_may_stand_where_their_parameter_says() -> None:
    given = {"title": "Notte", "query": "jazz live", "city": "Forlì", "location_name": None}
    assert criteria.texts(given) == (
        ("notte", "t"),
        ("jazz", "tncg"),
        ("live", "tncg"),
        ("forli", "c"),
    )
    assert criteria.texts({}) == ()
    assert criteria.texts({"location_name": "x"}) == (("x", "n"),)


def test_a_text_has_at_most_200_characters_and_40_words_and_none_is_ignored() -> None:
    many = [f"w{n}" for n in range(40)]
    given = dict.fromkeys(("title", "query", "city"), " ".join(many))
    assert criteria.texts(given) == tuple(
        (word, fields) for fields in ("t", "tncg", "c") for word in many
    )
    assert criteria.texts({"city": "x" + " " * 199}) == (("x", "c"),)
    assert refusal(lambda: criteria.texts({"city": "x" * 201})) == (
        "city",
        "city: at most 200 characters",
    )
    assert refusal(lambda: criteria.texts({"title": " ".join([*many, "w40"])})) == (
        "title",
        "title: at most 40 words",
    )


@pytest.mark.parametrize(
    "text",
    ["(", "???", "\u200b", "\u0301", "\u3164", "\u2800", "\u202e", "\ufe0f", "&", "_", "\u00ad"],
)
def test_a_text_without_words_is_told_from_a_blank_one(text: str) -> None:
    texts = {"title": text, "query": " ", "city": None}
    assert criteria.unreadable(texts, {}, ()) == ("title",)
    assert criteria.texts({"title": text}) == ()


@pytest.mark.parametrize(
    "text", ["🎉", "❤️", "🇮🇹", "1️⃣", "‼️", "東京", "ปาร์ตี้", "पार्टी", "파티", "حفلة"]
)
def test_every_script_and_picture_has_words(text: str) -> None:
    assert criteria.unreadable({"title": text}, {}, ()) == ()


def test_naming_only_unknown_tags_finds_nothing() -> None:
    assert criteria.tags(["rock, nope"]) == ("Rock",)
    assert criteria.tags(["rock", '"Live Music",pop']) == ("Rock", "Live Music", "Pop")
    assert criteria.tags(["nope"]) is criteria.tags(["\u200b"]) is None
    assert criteria.tags([" , "]) is None
    assert criteria.tags([" "]) == criteria.tags([]) == ()
    assert criteria.unreadable({}, {}, None) == ("tags",)
    assert criteria.unreadable({}, {}, None, "feed") == ()


def cities(*given: str, known: tuple[str, ...] = ()) -> tuple[str, ...]:
    return lists.values(criteria.city_lists(given), known)


def test_cities_are_folded_and_named_once() -> None:
    assert cities(" Forlì ,FORLI,, Cesena") == ("forli", "cesena")
    assert cities("Forlì", "San  Marino") == ("forli", "san marino")
    assert cities("L'Aquila,L\N{RIGHT SINGLE QUOTATION MARK}Aquila") == ("l'aquila",)
    assert criteria.city_lists([]) == criteria.city_lists([" "]) == ()
    assert cities("\u200b") == cities(",") == ()
    assert criteria.city_lists(["\u200b"]) != ()
    assert len(cities(",".join(f"c{n}" for n in range(20)))) == 20
    assert refusal(lambda: cities(",".join(f"c{n}" for n in range(21)))) == (
        "cities",
        "cities: at most 20 values",
    )
    assert refusal(lambda: cities("a" * 2_001)) == ("cities", "cities: at most 2000 characters")


PARIS = ("paris, tx", "paris", "tx", "paris, tx, usa")


@pytest.mark.parametrize(
    ("given", "expected"),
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
def test_a_city_with_commas_is_one_where_it_is_quoted_or_known(
    given: list[str], expected: tuple[str, ...]
) -> None:
    assert cities(*given, known=PARIS) == expected


def test_what_begins_with_a_quote_may_be_a_name() -> None:
    assert cities('"Casa", Roma', known=('"casa"',)) == ('"casa"', "roma")
    assert lists.doubtful([["a", " b", '"c"']]) == ["a, b", 'a, b,"c"', 'b,"c"', '"c"']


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
def test_moments_are_read_in_every_usual_form(text: str, first: str, last: str) -> None:
    assert criteria.moment(text) == datetime.fromisoformat(first)
    assert criteria.moment(text, last=True) == datetime.fromisoformat(last)


@pytest.mark.parametrize("text", ["x", "2026", "2026-13-01", "0001-01-01T00:00+14:00", "1e9", "("])
def test_what_is_no_moment_is_named(text: str) -> None:
    assert criteria.moment(text) is None
    assert criteria.unreadable({}, {"startDate": text, "endDate": " "}, ()) == ("startDate",)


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
def test_a_position_is_in_degrees(text: str | None, expected: tuple[float, float] | None) -> None:
    assert criteria.near(text) == expected


@pytest.mark.parametrize("text", ["90.5,0", "0,180.5", "1;2", "1 2", "1_0,2", "0x1,2", "1,2,3"])
def test_what_is_no_position_says_what_is_one(text: str) -> None:
    assert refusal(lambda: criteria.near(text)) == NEAR


def test_a_price_has_two_ends() -> None:
    assert criteria.price("0,0") == (0, 0)
    assert criteria.price("0.5,20") == (0.5, 20)
    assert criteria.price("5, Infinity ") == (5, inf)
    assert criteria.price(None) is None


@pytest.mark.parametrize("text", ["5", "x,y", "2,1", "-1,2", "Infinity,Infinity", "1,infinity"])
def test_what_is_no_price_says_what_is_one(text: str) -> None:
    assert refusal(lambda: criteria.price(text)) == PRICE


ASKED = Criteria(
    price=(0, 5),
    start=START,
    end=START,
    tags=("Rock",),
    cities=("roma",),
    texts=(("jazz", "tncg"), ("live", "tncg"), ("notte", "t")),
)


def test_one_thing_less_is_asked_at_a_time() -> None:
    changes = [change for change, _ in relaxations(ASKED)]
    assert changes == [
        {"price": ""},
        {"startDate": "", "endDate": ""},
        {"tags": ""},
        {"cities": ""},
        {"title": ""},
        {"query": "jazz"},
        {"query": "live"},
    ]
    searches = [search for _, search in relaxations(ASKED)]
    assert [search.price for search in searches].count(None) == 1
    assert (searches[1].start, searches[1].end) == (None, None)
    assert [search.tags for search in searches].count(()) == 1
    assert [search.cities for search in searches].count(()) == 1
    assert [search.texts for search in searches[4:]] == [
        (("jazz", "tncg"), ("live", "tncg")),
        (("jazz", "tncg"), ("notte", "t")),
        (("live", "tncg"), ("notte", "t")),
    ]
    assert all(search.price == (0, 5) for search in searches[1:])


def test_the_only_word_is_never_left_out() -> None:
    assert list(relaxations(Criteria(texts=(("jazz", "t"),)))) == []
    assert list(relaxations(Criteria())) == []


def test_one_end_of_time_is_enough_to_leave_it_out() -> None:
    for given in (Criteria(start=START), Criteria(end=START)):
        assert list(relaxations(given)) == [({"startDate": "", "endDate": ""}, Criteria())]


def test_unknown_tags_are_left_out_first_and_a_feed_s_tags_never() -> None:
    unreadable = Criteria(unreadable=("tags", "title"), price=(0, 5))
    change = {"tags": "", "title": ""}
    assert list(relaxations(unreadable)) == [(change, Criteria(price=(0, 5)))]
    assert list(relaxations(Criteria(other="feed", tags=("Rock",)))) == []


def test_facets_are_named_in_one_order() -> None:
    assert facets.names(" date,tags,,tags ") == ("tags", "date")
    assert facets.names("price,cities") == ("cities", "price")
    assert facets.names(None) == ()
    assert refusal(lambda: facets.names("tags,x")) == (
        "facets",
        "facets: expected some of tags, cities, price, date",
    )


def test_the_stretches_of_time_seen_from_a_wednesday() -> None:
    now = datetime.fromisoformat("2026-11-25T21:30:15.5")
    days = {
        "today": ("25", "25"),
        "tomorrow": ("26", "26"),
    }
    found = {span.name: span for span in facets.date_ranges(now, None)}
    for name, (first, last) in days.items():
        assert found[name] == DateRange(
            name,
            datetime.fromisoformat(f"2026-11-{first}T00:00"),
            datetime.fromisoformat(f"2026-11-{last}T23:59:59"),
        )
    friday, monday = map(datetime.fromisoformat, ("2026-11-27T18:00", "2026-11-30T05:59:59"))
    assert found["weekend"] == DateRange("weekend", friday, monday)
    midnight = datetime.fromisoformat("2026-11-25T00:00")
    for name, length in (("week", 7), ("month", 30)):
        end = midnight + timedelta(days=length, seconds=-1)
        assert found[name] == DateRange(name, midnight, end)
    second = datetime.fromisoformat("2026-11-25T21:30:15")
    assert found["upcoming"] == DateRange("upcoming", second, None)
    assert found["past"] == DateRange("past", None, second)
    assert list(found) == ["today", "tomorrow", "weekend", "week", "month", "upcoming", "past"]


def test_a_band_is_the_price_parameter_that_finds_it() -> None:
    texts = [facets.band_text(band) for band in facets.PRICE_BANDS]
    assert texts == ["0,0", "0,10", "10,20", "20,50", "50,Infinity"]
    assert [criteria.price(text) for text in texts] == list(facets.PRICE_BANDS)


def test_a_long_row_of_digits_is_refused_at_once() -> None:
    started = time.thread_time()
    with pytest.raises(InvalidError, match="near"):
        criteria.near("1" * 30_000 + "x,1")
    assert time.thread_time() - started < 1  # it was half a minute
