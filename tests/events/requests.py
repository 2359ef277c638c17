"""Builds a valid request for each events route, for the authorization tests."""

import json
from urllib.parse import urlsplit

from client import picture
from scene import Asked, Call, Scene, json_request, request


@request("events POST /")
async def _create(scene: Scene, asked: Asked) -> Call:
    person = scene.people.get(asked.caller)
    creator = person.id if person and asked.case == "as oneself" else scene.owner.id
    event = {"creatorId": creator, "status": "DRAFT", "title": "Notte"}
    return Call("/", {"files": {"event": (None, json.dumps(event))}})


json_request("events PUT /feed/muted", organizations=[], tags=["Dinner"])


@request("events GET /search")
async def _search(scene: Scene, asked: Asked) -> Call:
    await scene.event("draft")
    status = "DRAFT" if "drafts" in asked.case else "PUBLISHED"
    return Call("/search", {"params": {"organizationId": scene.owner.id, "status": status}})


@request("events GET /tags/{category}")
async def _tags(_: Scene, __: Asked) -> Call:
    return Call("/tags/Venue")


@request("events PUT /{event_id}")
async def _change(scene: Scene, asked: Asked) -> Call:
    event = await scene.event(asked.case, fresh=asked.allowed)
    body = {"status": asked.case.upper(), "title": "Altra", "date": scene.date}
    return Call(f"/{event}", {"json": body})


@request("events DELETE /{event_id}")
async def _delete(scene: Scene, asked: Asked) -> Call:
    return Call(f"/{await scene.event(asked.case, fresh=asked.allowed)}")


@request("events DELETE /{event_id}/collaboration")
async def _leave(scene: Scene, asked: Asked) -> Call:
    return Call(f"/{await scene.event(asked.case, fresh=asked.allowed)}/collaboration")


@request("events POST /{event_id}/poster")
async def _poster(scene: Scene, asked: Asked) -> Call:
    files = {"poster": ("p.jpg", picture())}
    return Call(f"/{await scene.event(asked.case)}/poster", {"files": files})


@request("events GET /internal/people/{user_id}")
async def _people(scene: Scene, _: Asked) -> Call:
    await scene.event("draft")
    return Call(f"/internal/people/{scene.owner.id}")


@request("events GET /internal/events/{event_id}")
async def _details(scene: Scene, _: Asked) -> Call:
    return Call(f"/internal/events/{await scene.event('draft')}")


@request("events GET /organizations/{organization_id}/calendar")
async def _organization_calendar(scene: Scene, _: Asked) -> Call:
    return Call(f"/organizations/{scene.owner.id}/calendar")


@request("events GET /calendar")
async def _calendar(scene: Scene, asked: Asked) -> Call:
    if asked.allowed:
        await scene.client.events("POST", "/calendar", headers=scene.auths[asked.caller])
    return Call("/calendar")


@request("events GET /calendar/{secret}")
async def _personal_calendar(scene: Scene, _: Asked) -> Call:
    response = await scene.client.events("POST", "/calendar", headers=scene.owner.auth)
    return Call(urlsplit(response.json()["url"]).path)
