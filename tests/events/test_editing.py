"""Who may do what to an event, whatever the route; what a list does that is empty or left out."""

import uuid
from typing import Any

import pytest

from client import Person, local_date, picture
from in_process.backend import Backend

Crew = dict[str, Person]
DATE = local_date(days=3)


@pytest.fixture(scope="module")
async def crew(events_api: Backend) -> Crew:
    """A creator, two collaborators and a stranger, whom the service knows already."""
    return {
        name: await events_api.register("organization")
        for name in ("creator", "collaborator", "other", "stranger")
    }


async def made(events_api: Backend, crew: Crew, **fields: Any) -> str:
    event_id = await events_api.create_event(
        crew["creator"], collaboratorIds=[crew["collaborator"].id], date=DATE, **fields
    )
    await events_api.accept_invitation(crew["collaborator"], event_id)
    return event_id


def whole(**fields: Any) -> dict[str, Any]:
    return {"status": "PUBLISHED", "title": "Altro titolo", "date": DATE, **fields}


# Effect: the state before, method, path, and what the body says (a function of the crew).
EFFECTS: dict[str, tuple[str, str, str, Any]] = {
    "edit": ("PUBLISHED", "PUT", "", lambda _: whole()),
    "edit, collaborators named": (
        "PUBLISHED",
        "PUT",
        "",
        lambda crew: whole(collaboratorIds=[crew["collaborator"].id]),
    ),
    "publish": ("DRAFT", "PUT", "", lambda _: whole()),
    "edit a draft": ("DRAFT", "PUT", "", lambda _: whole(status="DRAFT")),
    "move": ("PUBLISHED", "PUT", "", lambda _: whole(date=local_date(days=4))),
    "move to another zone": ("PUBLISHED", "PUT", "", lambda _: whole(timeZone="Asia/Dhaka")),
    "move elsewhere": ("PUBLISHED", "PUT", "", lambda _: whole(location={"city": "Forlì"})),
    "take the date away": ("DRAFT", "PUT", "", lambda _: whole(status="DRAFT", date=None)),
    "cancel by update": ("PUBLISHED", "PUT", "", lambda _: whole(status="CANCELLED")),
    "cancel by update, lower case": ("PUBLISHED", "PUT", "", lambda _: whole(status="cancelled")),
    "cancel by deletion": ("PUBLISHED", "DELETE", "", None),
    "remove a draft": ("DRAFT", "DELETE", "", None),
    "remove what is cancelled": ("CANCELLED", "DELETE", "", None),
    "add a collaborator": (
        "PUBLISHED",
        "PUT",
        "",
        lambda crew: whole(collaboratorIds=[crew["collaborator"].id, crew["other"].id]),
    ),
    "remove the collaborators": ("PUBLISHED", "PUT", "", lambda _: whole(collaboratorIds=[])),
    "edit what is cancelled": ("CANCELLED", "PUT", "", lambda _: whole(status="CANCELLED")),
    "set the poster": ("PUBLISHED", "POST", "/poster", None),
    "remove the poster": ("PUBLISHED", "DELETE", "/poster", None),
}
COLLABORATORS_TOO = {
    "edit",
    "edit, collaborators named",
    "edit a draft",
    "edit what is cancelled",
    "set the poster",
    "remove the poster",
}


@pytest.mark.parametrize("effect", EFFECTS)
async def test_the_same_effect_needs_the_same_right_on_every_route(
    events_api: Backend, crew: Crew, effect: str
) -> None:
    before, method, path, body = EFFECTS[effect]
    event_id = await made(events_api, crew, status="DRAFT" if before == "DRAFT" else "PUBLISHED")
    if before == "CANCELLED":
        await events_api.events("DELETE", f"/{event_id}", headers=crew["creator"].auth)
    options: dict[str, Any] = {} if body is None else {"json": body(crew)}
    if method == "POST":
        options["files"] = {"poster": ("p.jpg", picture())}
    found = {}
    for name in ("stranger", "other", "collaborator", "creator"):
        asked = events_api.events(method, f"/{event_id}{path}", headers=crew[name].auth, **options)
        found[name] = (await asked).status_code
    assert found == {
        "stranger": 403,
        "other": 403,
        "collaborator": 200 if effect in COLLABORATORS_TOO else 403,
        "creator": 200,
    }
    assert (await events_api.events(method, f"/{event_id}{path}", **options)).status_code == 401


async def test_a_collaborator_s_refused_cancellation_changes_nothing(
    events_api: Backend, crew: Crew
) -> None:
    event_id = await made(events_api, crew)
    body = whole(status="CANCELLED", creatorId=crew["collaborator"].id)
    options = {"json": body, "headers": crew["collaborator"].auth}
    refused = await events_api.events("PUT", f"/{event_id}", **options)
    assert (refused.status_code, "cancel" in refused.json()["message"]) == (403, True)
    seen = (await events_api.events("GET", f"/{event_id}")).json()
    assert (seen["status"], seen["creatorId"]) == ("PUBLISHED", crew["creator"].id)
    assert seen["title"] != body["title"]


@pytest.mark.parametrize("method", ["PATCH", "POST"])
async def test_there_is_no_other_route_to_an_event(
    events_api: Backend, crew: Crew, method: str
) -> None:
    event_id = await made(events_api, crew)
    options = {"json": whole(status="CANCELLED"), "headers": crew["creator"].auth}
    assert (await events_api.events(method, f"/{event_id}", **options)).status_code == 405


async def test_an_empty_list_of_collaborators_empties_and_an_absent_one_keeps(
    events_api: Backend, crew: Crew
) -> None:
    event_id = await made(events_api, crew)

    async def after(**fields: Any) -> list[str]:
        options = {"json": whole(**fields), "headers": crew["creator"].auth}
        answer = await events_api.events("PUT", f"/{event_id}", **options)
        assert answer.status_code == 200, answer.text
        response = await events_api.events("GET", f"/{event_id}", headers=crew["creator"].auth)
        return [*response.json()["collaboratorIds"], *response.json().get("invitedIds", [])]

    kept = [crew["collaborator"].id]
    assert await after() == kept
    assert await after(collaboratorIds=None) == kept
    assert await after(collaboratorIds=[]) == []
    assert await after() == []
    assert await after(collaboratorIds=[*kept, crew["other"].id]) == [*kept, crew["other"].id]
    assert await after(collaboratorIds=[crew["other"].id]) == [crew["other"].id]
    query = {"organizationId": crew["collaborator"].id, "title": whole()["title"]}
    found = (await events_api.events("GET", "/search", params=query)).json()["items"]
    assert event_id not in {event["eventId"] for event in found}


async def test_a_draft_keeps_texts_that_are_absent_or_empty_and_loses_those_that_are_cleared(
    events_api: Backend, crew: Crew
) -> None:
    event_id = await made(events_api, crew, status="DRAFT", description="Fino all'alba")

    async def after(**fields: Any) -> tuple[bool, ...]:
        body = {"status": "DRAFT", **fields}
        options = {"json": body, "headers": crew["creator"].auth}
        answer = await events_api.events("PUT", f"/{event_id}", **options)
        assert answer.status_code == 200, answer.text
        headers = crew["creator"].auth
        event = (await events_api.events("GET", f"/{event_id}", headers=headers)).json()
        return tuple(name in event for name in ("title", "description", "location"))

    assert await after() == (True, True, True)
    assert await after(title="", description=" ") == (True, True, True)
    assert await after(title=None, description=None, location=None) == (True, True, True)
    assert await after(clear=["description"]) == (True, False, True)
    assert await after(clear=["title", "location"]) == (False, False, False)


async def test_a_published_event_that_is_put_into_the_past_says_so(
    events_api: Backend, crew: Crew
) -> None:
    event_id = await made(events_api, crew, title=f"Ieri {uuid.uuid4().hex[:6]}")
    options = {"json": whole(date=local_date(days=-1)), "headers": crew["creator"].auth}
    refused = await events_api.events("PUT", f"/{event_id}", **options)
    assert refused.status_code == 400
    assert refused.json()["error"].startswith("date: must be in the future")
