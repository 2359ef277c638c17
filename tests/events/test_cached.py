"""Tests which searches are cached, and which writes invalidate them."""

import uuid

import pytest
from prometheus_client import REGISTRY

from client import eventually
from events.test_listing import update
from in_process.backend import Backend
from services.events.domain.search.criteria import Criteria
from services.events.http.search import UNCACHEABLE_QUERY


def hits() -> float | None:
    labels = {"service": "events", "outcome": "hit"}
    return REGISTRY.get_sample_value("eventonight_response_cache_requests_total", labels)


async def test_like_sale_and_draft_invalidate_only_lists_by_popularity(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    # On a busy machine, the change stream falls behind, and requests would bypass the cache.
    monkeypatch.setattr("services.kit.caching.change_stream.MAX_SILENCE_SECONDS", 60)
    organizer = await backend.register("organization")
    fan = await backend.register()
    city = uuid.uuid4().hex
    event_id = await backend.create_event(organizer, location={"city": city})
    await backend.create_event(organizer, location={"city": city})
    await backend.drain()
    ticket_type_id = await backend.sell(organizer, event_id)
    await backend.drain()
    search = f"/search?cities={city}"
    popular = f"{search}&other=popular"
    unaffected = [f"{search}&other=upcoming", f"{search}&facets=cities", f"/{event_id}"]

    async def are_cached(*paths: str) -> bool:
        before = hits() or 0
        for path in paths:
            await backend.events("GET", path)
        return hits() == before + len(paths)

    async def is_most_popular() -> bool:
        return bool(
            (await backend.events("GET", popular)).json()["items"][0]["eventId"] == event_id
        )

    await eventually(lambda: are_cached(popular, *unaffected))
    assert not await is_most_popular()
    draft_id = await backend.create_event(organizer, status="DRAFT")
    edit = {"title": "Autosaved", "status": "DRAFT"}
    response = await backend.events("PUT", f"/{draft_id}", json=edit, headers=organizer.auth)
    response.raise_for_status()
    await backend.buy(fan, ticket_type_id)
    await backend.interactions("POST", f"/events/{event_id}/likes", headers=fan.auth)
    await backend.drain()
    await eventually(is_most_popular)
    assert await are_cached(*unaffected)

    await update(backend, organizer, event_id, title="Renamed")
    for path in unaffected:
        assert "Renamed" in (await backend.events("GET", path)).text


@pytest.mark.parametrize(
    ("query", "criteria", "facets", "expected"),
    [
        (b"facets=cities%2Cprice&limit=1", Criteria(), ["cities", "price"], True),
        (b"when=tonight", Criteria(when="tonight"), None, True),
        (b"facets=tags%2Cdate", Criteria(), ["tags", "date"], False),
        (b"when=tonight&facets=tags", Criteria(when="tonight"), ["tags"], False),
        (b"facets=&other=upcoming", Criteria(other="upcoming"), [], False),
    ],
)
def test_facets_are_cacheable_unless_they_depend_on_the_current_time(
    query: bytes, criteria: Criteria, facets: list[str] | None, *, expected: bool
) -> None:
    assert criteria.is_cacheable(facets) is expected
    assert (UNCACHEABLE_QUERY.search(query) is None) is expected
