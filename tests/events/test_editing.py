"""Tests of event edit permissions, and of omitted and empty fields in updates."""

import uuid
from typing import Any

import pytest

from client import Person, local_date, picture
from in_process.backend import Backend

Organizations = dict[str, Person]
DATE = local_date(days=3)


@pytest.fixture(scope="module")
async def organizations(events_api: Backend) -> Organizations:
    """Register four organizations: the event's creator, a collaborator and two outsiders."""
    return {
        name: await events_api.register("organization")
        for name in ("creator", "collaborator", "other", "stranger")
    }


async def create_shared_event(
    events_api: Backend, organizations: Organizations, **fields: Any
) -> str:
    event_id = await events_api.create_event(
        organizations["creator"],
        collaboratorIds=[organizations["collaborator"].id],
        date=DATE,
        **fields,
    )
    await events_api.accept_invitation(organizations["collaborator"], event_id)
    return event_id


def update_body(**fields: Any) -> dict[str, Any]:
    return {"status": "PUBLISHED", "title": "Altro titolo", "date": DATE, **fields}


# Per action: the initial status, HTTP method, path suffix and a function that builds the body.
EFFECTS: dict[str, tuple[str, str, str, Any]] = {
    "edit": ("PUBLISHED", "PUT", "", lambda _: update_body()),
    "edit, collaborators named": (
        "PUBLISHED",
        "PUT",
        "",
        lambda organizations: update_body(collaboratorIds=[organizations["collaborator"].id]),
    ),
    "publish": ("DRAFT", "PUT", "", lambda _: update_body()),
    "edit a draft": ("DRAFT", "PUT", "", lambda _: update_body(status="DRAFT")),
    "move": ("PUBLISHED", "PUT", "", lambda _: update_body(date=local_date(days=4))),
    "move to another zone": ("PUBLISHED", "PUT", "", lambda _: update_body(timeZone="Asia/Dhaka")),
    "move elsewhere": ("PUBLISHED", "PUT", "", lambda _: update_body(location={"city": "Forlì"})),
    "remove the date": ("DRAFT", "PUT", "", lambda _: update_body(status="DRAFT", date=None)),
    "cancel by update": ("PUBLISHED", "PUT", "", lambda _: update_body(status="CANCELLED")),
    "cancel by update, lower case": (
        "PUBLISHED",
        "PUT",
        "",
        lambda _: update_body(status="cancelled"),
    ),
    "cancel by deletion": ("PUBLISHED", "DELETE", "", None),
    "remove a draft": ("DRAFT", "DELETE", "", None),
    "remove a cancelled event": ("CANCELLED", "DELETE", "", None),
    "add a collaborator": (
        "PUBLISHED",
        "PUT",
        "",
        lambda organizations: update_body(
            collaboratorIds=[organizations["collaborator"].id, organizations["other"].id]
        ),
    ),
    "remove the collaborators": ("PUBLISHED", "PUT", "", lambda _: update_body(collaboratorIds=[])),
    "edit a cancelled event": ("CANCELLED", "PUT", "", lambda _: update_body(status="CANCELLED")),
    "set the poster": ("PUBLISHED", "POST", "/poster", None),
    "remove the poster": ("PUBLISHED", "DELETE", "/poster", None),
}
ALLOWED_FOR_COLLABORATORS = {
    "edit",
    "edit, collaborators named",
    "edit a draft",
    "edit a cancelled event",
    "set the poster",
    "remove the poster",
}


@pytest.mark.parametrize("effect", EFFECTS)
async def test_event_change_requires_same_permission_on_every_route(
    events_api: Backend, organizations: Organizations, effect: str
) -> None:
    before, method, path, body = EFFECTS[effect]
    event_id = await create_shared_event(
        events_api, organizations, status="DRAFT" if before == "DRAFT" else "PUBLISHED"
    )
    if before == "CANCELLED":
        await events_api.events("DELETE", f"/{event_id}", headers=organizations["creator"].auth)
    options: dict[str, Any] = {} if body is None else {"json": body(organizations)}
    if method == "POST":
        options["files"] = {"poster": ("p.jpg", picture())}
    status_codes = {}
    for name in ("stranger", "other", "collaborator", "creator"):
        request = events_api.events(
            method, f"/{event_id}{path}", headers=organizations[name].auth, **options
        )
        status_codes[name] = (await request).status_code
    assert status_codes == {
        "stranger": 403,
        "other": 403,
        "collaborator": 200 if effect in ALLOWED_FOR_COLLABORATORS else 403,
        "creator": 200,
    }
    assert (await events_api.events(method, f"/{event_id}{path}", **options)).status_code == 401


async def test_cancellation_by_collaborator_is_forbidden_and_has_no_effect(
    events_api: Backend, organizations: Organizations
) -> None:
    event_id = await create_shared_event(events_api, organizations)
    body = update_body(status="CANCELLED", creatorId=organizations["collaborator"].id)
    options = {"json": body, "headers": organizations["collaborator"].auth}
    response = await events_api.events("PUT", f"/{event_id}", **options)
    assert (response.status_code, "cancel" in response.json()["message"]) == (403, True)
    event = (await events_api.events("GET", f"/{event_id}")).json()
    assert (event["status"], event["creatorId"]) == ("PUBLISHED", organizations["creator"].id)
    assert event["title"] != body["title"]


@pytest.mark.parametrize("method", ["PATCH", "POST"])
async def test_patch_and_post_on_event_return_405(
    events_api: Backend, organizations: Organizations, method: str
) -> None:
    event_id = await create_shared_event(events_api, organizations)
    options = {"json": update_body(status="CANCELLED"), "headers": organizations["creator"].auth}
    assert (await events_api.events(method, f"/{event_id}", **options)).status_code == 405


async def test_update_clears_collaborators_if_empty_and_keeps_them_if_omitted(
    events_api: Backend, organizations: Organizations
) -> None:
    event_id = await create_shared_event(events_api, organizations)

    async def update(**fields: Any) -> list[str]:
        options = {"json": update_body(**fields), "headers": organizations["creator"].auth}
        response = await events_api.events("PUT", f"/{event_id}", **options)
        assert response.status_code == 200, response.text
        response = await events_api.events(
            "GET", f"/{event_id}", headers=organizations["creator"].auth
        )
        return [*response.json()["collaboratorIds"], *response.json().get("invitedIds", [])]

    original = [organizations["collaborator"].id]
    assert await update() == original
    assert await update(collaboratorIds=None) == original
    assert await update(collaboratorIds=[]) == []
    assert await update() == []
    assert await update(collaboratorIds=[*original, organizations["other"].id]) == [
        *original,
        organizations["other"].id,
    ]
    assert await update(collaboratorIds=[organizations["other"].id]) == [organizations["other"].id]
    query = {"organizationId": organizations["collaborator"].id, "title": update_body()["title"]}
    events = (await events_api.events("GET", "/search", params=query)).json()["items"]
    assert event_id not in {event["eventId"] for event in events}


async def test_update_keeps_omitted_or_blank_texts_and_removes_cleared_ones(
    events_api: Backend, organizations: Organizations
) -> None:
    event_id = await create_shared_event(
        events_api, organizations, status="DRAFT", description="Fino all'alba"
    )

    async def update(**fields: Any) -> tuple[bool, ...]:
        body = {"status": "DRAFT", **fields}
        options = {"json": body, "headers": organizations["creator"].auth}
        response = await events_api.events("PUT", f"/{event_id}", **options)
        assert response.status_code == 200, response.text
        headers = organizations["creator"].auth
        event = (await events_api.events("GET", f"/{event_id}", headers=headers)).json()
        return tuple(name in event for name in ("title", "description", "location"))

    assert await update() == (True, True, True)
    assert await update(title="", description=" ") == (True, True, True)
    assert await update(title=None, description=None, location=None) == (True, True, True)
    assert await update(clear=["description"]) == (True, False, True)
    assert await update(clear=["title", "location"]) == (False, False, False)


async def test_moving_published_event_into_past_returns_400(
    events_api: Backend, organizations: Organizations
) -> None:
    event_id = await create_shared_event(
        events_api, organizations, title=f"Ieri {uuid.uuid4().hex[:6]}"
    )
    options = {
        "json": update_body(date=local_date(days=-1)),
        "headers": organizations["creator"].auth,
    }
    response = await events_api.events("PUT", f"/{event_id}", **options)
    assert response.status_code == 400
    assert response.json()["error"].startswith("date: must be in the future")
