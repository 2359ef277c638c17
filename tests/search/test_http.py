"""A search on the wire: cursors, facets, cities, and a hint where nothing fits."""

import uuid
from typing import Any

import pytest

from client import local_date
from in_process.backend import Backend


async def search(events_api: Backend, **query: str) -> dict[str, Any]:
    answer = await events_api.events("GET", "/search", params=query)
    assert answer.status_code == 200, answer.text
    found: dict[str, Any] = answer.json()
    return found


@pytest.fixture(scope="module")
async def night(events_api: Backend) -> dict[str, str]:
    """The title and the organization of five events."""
    organizer = await events_api.register("organization")
    title = f"Ricerca{uuid.uuid4().hex[:8]}"
    for number in range(5):
        await events_api.create_event(
            organizer,
            title=f"{title} {number}",
            date=local_date(days=number + 1),
            location={"name": "Sala", "city": ("Cesena", "Cesenatico")[number % 2]},
            tags=["Rock"] if number else ["Pop"],
        )
    return {"title": title, "organizationId": organizer.id}


async def test_a_cursor_goes_on_where_a_page_ended(
    events_api: Backend, night: dict[str, str]
) -> None:
    whole = await search(events_api, **night, sortBy="date")
    titles = []
    cursor = {"offset": "0"}
    for _ in range(3):
        page = await search(events_api, **night, sortBy="date", limit="2", **cursor)
        titles += [event["title"] for event in page["items"]]
        assert page["hasMore"] is ("nextCursor" in page)
        cursor = {"cursor": page.get("nextCursor", "")}
    assert titles == [event["title"] for event in whole["items"]]
    assert cursor == {"cursor": ""}
    assert "nextCursor" not in whole


async def test_a_forged_or_foreign_cursor_is_refused(
    events_api: Backend, night: dict[str, str]
) -> None:
    cursor = (await search(events_api, **night, limit="2"))["nextCursor"]
    other = "B" if cursor[9] == "A" else "A"
    for query in (
        {**night, "cursor": cursor[:9] + other + cursor[10:]},
        {**night, "cursor": cursor, "sortBy": "title"},
        {**night, "cursor": "made up"},
        {**night, "cursor": cursor, "offset": "2"},
    ):
        answer = await events_api.events("GET", "/search", params=query)
        assert answer.status_code == 400
        assert "cursor" in answer.json()["error"]


async def test_facets_tell_what_the_same_parameters_would_find(
    events_api: Backend, night: dict[str, str]
) -> None:
    page = await search(events_api, **night, facets="tags,cities,price,date", limit="1")
    assert (page["total"], page["totalIsExact"], len(page["items"])) == (5, True, 1)
    facets = page["facets"]
    assert facets["tags"] == [{"value": "Rock", "count": 4}, {"value": "Pop", "count": 1}]
    assert {one["value"]: one["count"] for one in facets["cities"]} == {
        "Cesena": 3,
        "Cesenatico": 2,
    }
    assert facets["price"][0] == {"value": "0,0", "count": 5}
    upcoming = next(one for one in facets["date"] if one["value"] == "upcoming")
    assert upcoming["count"] == 5
    again = await search(events_api, **night, startDate=upcoming["startDate"], facets="")
    assert again["total"] == 5
    cesena = await search(events_api, **night, cities="cesena", facets="cities")
    assert len(cesena["items"]) == cesena["total"] == 3
    assert len(cesena["facets"]["cities"]) == 2


async def test_where_nothing_fits_the_least_change_is_named(
    events_api: Backend, night: dict[str, str]
) -> None:
    hint = (await search(events_api, **night, price="500,600"))["didYouMean"]
    assert hint == {"price": ""}
    hint = (await search(events_api, **night, query="cesena zzyzx"))["didYouMean"]
    assert hint == {"query": "cesena"}
    hint = (await search(events_api, **night, tags="No such tag"))["didYouMean"]
    assert hint == {"tags": ""}
    assert "didYouMean" not in await search(events_api, **night)


@pytest.mark.parametrize(
    ("query", "field"),
    [
        ({"facets": "colour"}, "facets"),
        ({"cities": ",".join(f"city{n}" for n in range(30))}, "cities"),
        ({"cursor": "x" * 5_000}, "cursor"),
    ],
)
async def test_a_wrong_parameter_is_named(
    events_api: Backend, query: dict[str, str], field: str
) -> None:
    answer = await events_api.events("GET", "/search", params=query)
    assert answer.status_code == 400
    assert field in answer.json()["error"]


@pytest.fixture(scope="module")
async def scripts(events_api: Backend) -> dict[str, str]:
    """An organization, with an event for each of several scripts and for emoji."""
    organizer = await events_api.register("organization")
    titles = (
        "🎉 Festa 👨‍👩‍👧",
        "東京の夜",
        "ปาร์ตี้ริมหาด",
        "حفلة موسيقية",
        "पार्टी की रात",
        "Chi\u00adosco",
    )
    for number, title in enumerate(titles):
        await events_api.create_event(
            organizer,
            title=title,
            date=local_date(days=number + 1),
            location={"name": "Sala", "city": "Paris, TX" if number == 0 else f"Città{number}"},
        )
    return {"organizationId": organizer.id}


UNREADABLE = ("(", "???", "🦑", "\u200b\u200b", "\u0301", "\u3164", "\u2800", ".*", "&&", "_")


@pytest.mark.parametrize("name", ["title", "query", "city", "location_name", "cities", "tags"])
@pytest.mark.parametrize("text", UNREADABLE)
async def test_a_filter_that_cannot_be_read_finds_nothing(
    events_api: Backend, scripts: dict[str, str], name: str, text: str
) -> None:
    page = await search(events_api, **scripts, **{name: text}, facets="cities")
    assert (page["items"], page["total"], page["hasMore"]) == ([], 0, False)
    assert text == "🦑" or page["didYouMean"] == {name: ""}
    assert await search(events_api, **scripts, **{name: "  "}) == await search(
        events_api, **scripts
    )


@pytest.mark.parametrize(
    "query",
    [
        {"startDate": "soon"},
        {"endDate": "2026-13-01"},
        {"startDate": "2999-01-01"},
        {"endDate": "2000-01-01T00:00:00Z"},
        {"organizationId": "("},
        {"cities": ","},
        {"tags": " , "},
    ],
)
async def test_neither_does_a_date_or_a_list_that_cannot_be_read(
    events_api: Backend, scripts: dict[str, str], query: dict[str, str]
) -> None:
    assert (await search(events_api, **{**scripts, **query}))["items"] == []


async def test_an_organization_s_own_search_is_not_widened_either(events_api: Backend) -> None:
    organizer = await events_api.register("organization")
    await events_api.create_event(organizer, status="DRAFT")
    own: dict[str, Any] = {"headers": organizer.auth}
    for status, count in (("", 1), ("NOPE", 0), (",", 0)):
        query = {"organizationId": organizer.id, "status": status}
        answer = await events_api.events("GET", "/search", params=query, **own)
        assert len(answer.json()["items"]) == count


@pytest.mark.parametrize(
    ("text", "title"),
    [
        ("🎉", "🎉 Festa 👨‍👩‍👧"),
        ("👧 🎉", "🎉 Festa 👨‍👩‍👧"),
        ("👨‍👩‍👧", "🎉 Festa 👨‍👩‍👧"),
        ("東京", "東京の夜"),
        ("ปาร์ตี้", "ปาร์ตี้ริมหาด"),
        ("موسيقية", "حفلة موسيقية"),
        ("पार्टी", "पार्टी की रात"),
        ("chi\u200bosco", "Chi\u00adosco"),
    ],
)
async def test_emoji_and_every_script_find_their_titles(
    events_api: Backend, scripts: dict[str, str], text: str, title: str
) -> None:
    for name in ("title", "query"):
        page = await search(events_api, **scripts, **{name: text})
        assert [event["title"] for event in page["items"]] == [title]


async def test_all_words_count_however_many_there_are(
    events_api: Backend, night: dict[str, str]
) -> None:
    many = " ".join([night["title"], *["cesena"] * 3, *"abcdefghijklmnop"])
    for name in ("query", "title"):
        found = await search(events_api, **{**night, name: f"{many} nowhere"})
        assert found["items"] == []
    asked = {"title": night["title"], "query": "sala in cesena con rock", "city": "Ferrara"}
    assert (await search(events_api, **{**night, **asked}))["items"] == []


async def test_a_city_with_a_comma_is_found_as_its_facet_names_it(
    events_api: Backend, scripts: dict[str, str]
) -> None:
    page = await search(events_api, **scripts, facets="cities")
    values = [one["value"] for one in page["facets"]["cities"]]
    assert "Paris, TX" in values
    for value in values:
        assert (await search(events_api, **scripts, cities=value, facets=""))["total"] == 1
    assert (
        len((await search(events_api, **scripts, cities="Città1,Paris, TX,Città2"))["items"]) == 3
    )
    assert len((await search(events_api, **scripts, cities='"Paris, TX",Città2'))["items"]) == 2
    assert (await search(events_api, **scripts, cities="Paris,TX"))["items"] == []
    query = [*scripts.items(), ("cities", "Paris, TX"), ("cities", "Città3")]
    answer = await events_api.events("GET", "/search", params=query)
    assert len(answer.json()["items"]) == 2
    cursor = (await search(events_api, **scripts, cities="Paris, TX,Città1", limit="1"))[
        "nextCursor"
    ]
    rest = await search(events_api, **scripts, cities="Paris, TX,Città1", limit="1", cursor=cursor)
    assert len(rest["items"]) == 1
