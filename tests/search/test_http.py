"""HTTP tests of search: cursors, facets, city lists and suggestions."""

import uuid
from typing import Any

import pytest

from client import local_date
from in_process.backend import Backend


async def search(events_api: Backend, **query: str) -> dict[str, Any]:
    response = await events_api.events("GET", "/search", params=query)
    assert response.status_code == 200, response.text
    page: dict[str, Any] = response.json()
    return page


@pytest.fixture(scope="module")
async def base_query(events_api: Backend) -> dict[str, str]:
    """Create five events and return the search parameters that match exactly those events."""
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


async def test_cursor_continues_after_previous_page(
    events_api: Backend, base_query: dict[str, str]
) -> None:
    full_page = await search(events_api, **base_query, sortBy="date")
    titles = []
    cursor = {"offset": "0"}
    for _ in range(3):
        page = await search(events_api, **base_query, sortBy="date", limit="2", **cursor)
        titles += [event["title"] for event in page["items"]]
        assert page["hasMore"] is ("nextCursor" in page)
        cursor = {"cursor": page.get("nextCursor", "")}
    assert titles == [event["title"] for event in full_page["items"]]
    assert cursor == {"cursor": ""}
    assert "nextCursor" not in full_page


async def test_forged_or_mismatched_cursor_returns_400(
    events_api: Backend, base_query: dict[str, str]
) -> None:
    cursor = (await search(events_api, **base_query, limit="2"))["nextCursor"]
    other = "B" if cursor[9] == "A" else "A"
    for query in (
        {**base_query, "cursor": cursor[:9] + other + cursor[10:]},
        {**base_query, "cursor": cursor, "sortBy": "title"},
        {**base_query, "cursor": "made up"},
        {**base_query, "cursor": cursor, "offset": "2"},
    ):
        response = await events_api.events("GET", "/search", params=query)
        assert response.status_code == 400
        assert "cursor" in response.json()["error"]


async def test_facet_counts_match_filtered_results(
    events_api: Backend, base_query: dict[str, str]
) -> None:
    page = await search(events_api, **base_query, facets="tags,cities,price,date", limit="1")
    assert (page["total"], page["totalIsExact"], len(page["items"])) == (5, True, 1)
    facets = page["facets"]
    assert facets["tags"] == [{"value": "Rock", "count": 4}, {"value": "Pop", "count": 1}]
    assert {entry["value"]: entry["count"] for entry in facets["cities"]} == {
        "Cesena": 3,
        "Cesenatico": 2,
    }
    assert facets["price"][0] == {"value": "0,0", "count": 5}
    upcoming = next(entry for entry in facets["date"] if entry["value"] == "upcoming")
    assert upcoming["count"] == 5
    again = await search(events_api, **base_query, startDate=upcoming["startDate"], facets="")
    assert again["total"] == 5
    cesena = await search(events_api, **base_query, cities="cesena", facets="cities")
    assert len(cesena["items"]) == cesena["total"] == 3
    assert len(cesena["facets"]["cities"]) == 2


async def test_empty_search_suggests_parameter_change(
    events_api: Backend, base_query: dict[str, str]
) -> None:
    hint = (await search(events_api, **base_query, price="500,600"))["didYouMean"]
    assert hint == {"price": ""}
    hint = (await search(events_api, **base_query, query="cesena zzyzx"))["didYouMean"]
    assert hint == {"query": "cesena"}
    hint = (await search(events_api, **base_query, tags="No such tag"))["didYouMean"]
    assert hint == {"tags": ""}
    assert "didYouMean" not in await search(events_api, **base_query)


@pytest.mark.parametrize(
    ("query", "field"),
    [
        ({"facets": "colour"}, "facets"),
        ({"cities": ",".join(f"city{n}" for n in range(30))}, "cities"),
        ({"cursor": "x" * 5_000}, "cursor"),
    ],
)
async def test_invalid_parameter_returns_400_with_field(
    events_api: Backend, query: dict[str, str], field: str
) -> None:
    response = await events_api.events("GET", "/search", params=query)
    assert response.status_code == 400
    assert field in response.json()["error"]


@pytest.fixture(scope="module")
async def scripts(events_api: Backend) -> dict[str, str]:
    """Create events with emoji and non-Latin titles, and return a filter for their organization."""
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
async def test_unparsable_text_filter_matches_nothing(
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
async def test_invalid_or_unmatched_date_and_list_filters_match_nothing(
    events_api: Backend, scripts: dict[str, str], query: dict[str, str]
) -> None:
    assert (await search(events_api, **{**scripts, **query}))["items"] == []


async def test_unknown_status_does_not_include_own_drafts(events_api: Backend) -> None:
    organizer = await events_api.register("organization")
    await events_api.create_event(organizer, status="DRAFT")
    own: dict[str, Any] = {"headers": organizer.auth}
    for status, count in (("", 1), ("NOPE", 0), (",", 0)):
        query = {"organizationId": organizer.id, "status": status}
        response = await events_api.events("GET", "/search", params=query, **own)
        assert len(response.json()["items"]) == count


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
async def test_search_finds_emoji_and_non_latin_titles(
    events_api: Backend, scripts: dict[str, str], text: str, title: str
) -> None:
    for name in ("title", "query"):
        page = await search(events_api, **scripts, **{name: text})
        assert [event["title"] for event in page["items"]] == [title]


async def test_long_query_requires_every_word_to_match(
    events_api: Backend, base_query: dict[str, str]
) -> None:
    many = " ".join([base_query["title"], *["cesena"] * 3, *"abcdefghijklmnop"])
    for name in ("query", "title"):
        page = await search(events_api, **{**base_query, name: f"{many} nowhere"})
        assert page["items"] == []
    query = {"title": base_query["title"], "query": "sala in cesena con rock", "city": "Ferrara"}
    assert (await search(events_api, **{**base_query, **query}))["items"] == []


async def test_city_facet_value_with_comma_works_as_filter(
    events_api: Backend, scripts: dict[str, str]
) -> None:
    page = await search(events_api, **scripts, facets="cities")
    values = [entry["value"] for entry in page["facets"]["cities"]]
    assert "Paris, TX" in values
    for value in values:
        assert (await search(events_api, **scripts, cities=value, facets=""))["total"] == 1
    assert (
        len((await search(events_api, **scripts, cities="Città1,Paris, TX,Città2"))["items"]) == 3
    )
    assert len((await search(events_api, **scripts, cities='"Paris, TX",Città2'))["items"]) == 2
    assert (await search(events_api, **scripts, cities="Paris,TX"))["items"] == []
    query = [*scripts.items(), ("cities", "Paris, TX"), ("cities", "Città3")]
    response = await events_api.events("GET", "/search", params=query)
    assert len(response.json()["items"]) == 2
    cursor = (await search(events_api, **scripts, cities="Paris, TX,Città1", limit="1"))[
        "nextCursor"
    ]
    rest = await search(events_api, **scripts, cities="Paris, TX,Città1", limit="1", cursor=cursor)
    assert len(rest["items"]) == 1
