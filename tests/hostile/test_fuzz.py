"""Fuzzes each service with Schemathesis, and the event lifecycle with a state machine."""

import asyncio
import json
from pathlib import Path
from typing import Any

import httpx
import pytest
from hypothesis import HealthCheck, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    Bundle,
    RuleBasedStateMachine,
    consumes,
    initialize,
    invariant,
    rule,
    run_state_machine_as_test,
)

from client import Client, Person, local_date, picture
from fuzzing import fuzz
from services import catalogue

pytestmark = pytest.mark.hostile


@pytest.mark.long
@pytest.mark.parametrize("service", catalogue.CONTEXTS)
async def test_fuzzed_service_conforms_to_openapi_document(
    product: Client, tmp_path: Path, service: str
) -> None:
    await fuzz(product, service, tmp_path)


texts = st.text(max_size=220) | st.sampled_from(
    ["\U0001f389" * 50, "\u202e\u0628", "a\x00b", "\ufdfa" * 100, "' or 1=1 --", "<b>", "{{7*7}}"]
)
drafts = st.fixed_dictionaries(
    {"status": st.sampled_from(["DRAFT", "PUBLISHED", "CANCELLED", "COMPLETED", "x"])},
    optional={
        "title": texts,
        "description": texts,
        "tags": st.lists(st.sampled_from(["Party", "Rock"]) | texts, max_size=5),
        "date": st.sampled_from([local_date(days=9), "2020-01-01T00:00:00", "x", ""]),
        "location": st.fixed_dictionaries(
            {"city": texts},
            optional={
                "lat": st.floats(allow_nan=False, allow_infinity=False),
                "lon": st.floats(-999, 999),
            },
        ),
        "collaboratorIds": st.lists(texts, max_size=3),
    },
)


class EventLifecycle(RuleBasedStateMachine):
    """Creates, updates, deletes and searches one organization's events in random order."""

    events = Bundle("events")
    url: str
    organizer: Person

    def __init__(self) -> None:
        super().__init__()
        self.client = httpx.Client(base_url=self.url, headers=self.organizer.auth, timeout=20)
        self.statuses: dict[str, str] = {}

    @initialize(target=events)
    def first(self) -> str:
        return self._created({"status": "DRAFT", "title": "Notte"}, picture()) or ""

    @rule(target=events, event=drafts, poster=st.sampled_from([picture(), b"", b"<svg/>"]))
    def create(self, event: dict[str, Any], poster: bytes) -> str:
        return self._created(event, poster) or ""

    def _created(self, event: dict[str, Any], poster: bytes) -> str | None:
        files: dict[str, Any] = {
            "event": (None, json.dumps({**event, "creatorId": self.organizer.id})),
            "poster": ("p.jpg", poster),
        }
        response = self.client.post("/", files=files)
        assert response.status_code in {201, 400}, response.text
        if response.status_code == 400:
            return None
        event_id = str(response.json()["eventId"])
        self.statuses[event_id] = self._read(event_id)["status"]
        assert self.statuses[event_id] in {"DRAFT", "PUBLISHED"}
        return event_id

    @rule(event=events, change=drafts)
    def update(self, event: str, change: dict[str, Any]) -> None:
        if event in self.statuses:
            response = self.client.put(f"/{event}", json=change)
            assert response.status_code in {200, 400}, response.text
            status = self._read(event)["status"]
            if response.status_code == 400:
                assert status == self.statuses[event]
            assert (self.statuses[event], status) not in {
                ("PUBLISHED", "DRAFT"),
                ("CANCELLED", "PUBLISHED"),
                ("CANCELLED", "DRAFT"),
            }
            self.statuses[event] = status

    @rule(event=events, content=st.sampled_from([picture(), picture("PNG"), b"x"]))
    def poster(self, event: str, content: bytes) -> None:
        if event in self.statuses:
            response = self.client.post(f"/{event}/poster", files={"poster": ("p", content)})
            assert response.status_code == (400 if content == b"x" else 200), response.text

    @rule(event=consumes(events))
    def remove(self, event: str) -> None:
        if event in self.statuses:
            response = self.client.delete(f"/{event}")
            assert response.status_code == 200, response.text
            status_code = self.client.get(f"/{event}").status_code
            assert status_code == (200 if self.statuses.pop(event) == "PUBLISHED" else 404)

    @rule(text=texts)
    def search(self, text: str) -> None:
        response = self.client.get("/search", params={"query": text})
        assert response.status_code in {200, 400}, response.text

    @invariant()
    def statuses_match_model(self) -> None:
        for event, status in self.statuses.items():
            assert self._read(event)["status"] == status

    def _read(self, event: str) -> dict[str, Any]:
        response = self.client.get(f"/{event}")
        assert response.status_code == 200, response.text
        body: dict[str, Any] = response.json()
        return body

    def teardown(self) -> None:
        self.client.close()


@pytest.mark.parametrize("examples", [8, pytest.param(40, marks=pytest.mark.long)])
async def test_random_event_operations_keep_status_transitions_valid(
    product: Client, organizer: Person, examples: int
) -> None:
    EventLifecycle.url = product.servers.url("events")
    EventLifecycle.organizer = organizer
    await asyncio.to_thread(
        run_state_machine_as_test,
        EventLifecycle,
        settings=settings(
            max_examples=examples,
            stateful_step_count=15,
            deadline=None,
            suppress_health_check=list(HealthCheck),
        ),
    )
