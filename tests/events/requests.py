"""Builds a valid request for each events route, for the authorization tests."""

import json
import uuid
from typing import Any
from urllib.parse import urlsplit

from client import eventually, local_date, picture
from scene import Call, RouteCase, Scene, json_request, request


@request("events POST /")
async def _create(scene: Scene, route_case: RouteCase) -> Call:
    person = scene.users.get(route_case.caller)
    creator = person.id if person and route_case.case == "as oneself" else scene.owner.id
    event = {"creatorId": creator, "status": "DRAFT", "title": "Notte"}
    return Call("/", {"files": {"event": (None, json.dumps(event))}})


json_request("events PUT /feed/muted", organizations=[], tags=["Dinner"])


@request("events GET /search")
async def _search(scene: Scene, route_case: RouteCase) -> Call:
    await scene.event("draft")
    status = "DRAFT" if "drafts" in route_case.case else "PUBLISHED"
    return Call("/search", {"params": {"organizationId": scene.owner.id, "status": status}})


@request("events GET /tags/{category}")
async def _tags(_: Scene, __: RouteCase) -> Call:
    return Call("/tags/Venue")


@request("events PUT /{event_id}")
async def _change(scene: Scene, route_case: RouteCase) -> Call:
    event = await scene.event(route_case.case, fresh=route_case.allowed)
    body = {"status": route_case.case.upper(), "title": "Altra", "date": scene.date}
    return Call(f"/{event}", {"json": body})


@request("events DELETE /{event_id}")
async def _delete(scene: Scene, route_case: RouteCase) -> Call:
    return Call(f"/{await scene.event(route_case.case, fresh=route_case.allowed)}")


@request("events DELETE /{event_id}/collaboration")
async def _leave(scene: Scene, route_case: RouteCase) -> Call:
    return Call(f"/{await scene.event(route_case.case, fresh=route_case.allowed)}/collaboration")


@request("events GET /organizations/{organization_id}/leftovers")
async def _leftovers(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(organization_id=scene.owner.id))


@request("events POST /organizations/{organization_id}/leftovers/decisions")
async def _decide_leftover(scene: Scene, route_case: RouteCase) -> Call:
    # The scene's organizations are shared with other requests, in which the owner blocks one.
    invitee_id = scene.users["organization"].id
    if route_case.allowed:
        invitee_id = (await scene.client.register("organization")).id

        async def is_invited() -> bool:
            response = await scene.client.post_event(
                scene.owner, status="DRAFT", collaboratorIds=[invitee_id]
            )
            return response.status_code == 201

        await eventually(is_invited)
    item = {"kind": "co-host", "id": invitee_id, "addedBy": scene.owner.id, "count": 1}
    path = route_case.path.format(organization_id=scene.owner.id)
    return Call(path, {"json": {**item, "action": "revoke"}})


@request("events POST /{event_id}/poster")
async def _poster(scene: Scene, route_case: RouteCase) -> Call:
    files = {"poster": ("p.jpg", picture())}
    return Call(f"/{await scene.event(route_case.case)}/poster", {"files": files})


@request("events GET /internal/people/{user_id}")
async def _people(scene: Scene, _: RouteCase) -> Call:
    await scene.event("draft")
    return Call(f"/internal/people/{scene.owner.id}")


@request("events GET /internal/events/{event_id}")
async def _details(scene: Scene, _: RouteCase) -> Call:
    return Call(f"/internal/events/{await scene.event('draft')}")


@request("events GET /organizations/{organization_id}/calendar")
async def _organization_calendar(scene: Scene, _: RouteCase) -> Call:
    return Call(f"/organizations/{scene.owner.id}/calendar")


@request("events GET /calendar")
async def _calendar(scene: Scene, route_case: RouteCase) -> Call:
    if route_case.allowed:
        await scene.client.events("POST", "/calendar", headers=scene.auths[route_case.caller])
    return Call("/calendar")


@request("events GET /calendar/{secret}")
async def _personal_calendar(scene: Scene, _: RouteCase) -> Call:
    response = await scene.client.events("POST", "/calendar", headers=scene.owner.auth)
    return Call(urlsplit(response.json()["url"]).path)


async def _artist_id(scene: Scene, name: str = "Mara Volt") -> str:
    """Return the ID of one of the owner's artists. Repeating the request creates no other."""
    response = await scene.client.events(
        "POST", "/artists", json={"name": name}, headers=scene.owner.auth
    )
    return str(response.json()["artistId"])


@request("events POST /artists")
async def _create_artist(_: Scene, __: RouteCase) -> Call:
    return Call("/artists", {"json": {"name": "Mara Volt", "description": uuid.uuid4().hex}})


@request("events GET /artists/{artist_id}")
@request("events GET /artists/{artist_id}/events")
@request("events PUT /artists/{artist_id}/follow")
@request("events DELETE /artists/{artist_id}/follow")
async def _artist(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(artist_id=await _artist_id(scene)))


@request("events PUT /artists/{artist_id}")
@request("events PUT /admin/artists/{artist_id}")
async def _update_artist(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(artist_id=await _artist_id(scene))
    return Call(path, {"json": {"name": "Mara Volt"}})


@request("events POST /admin/artists/{artist_id}/merge")
async def _merge_artist(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(artist_id=await _artist_id(scene, "Mara Voltt"))
    return Call(path, {"json": {"targetId": await _artist_id(scene)}})


@request("events PUT /venues/{venue_id}")
async def _save_venue(_: Scene, __: RouteCase) -> Call:
    venue = {"location": {"name": "Sala Ponente", "city": "Rimini"}}
    return Call(f"/venues/{uuid.uuid4()}", {"json": venue})


@request("events DELETE /venues/{venue_id}")
async def _delete_venue(_: Scene, __: RouteCase) -> Call:
    return Call(f"/venues/{uuid.uuid4()}")


@request("events GET /internal/snapshots/{target_id}")
async def _snapshot(scene: Scene, _: RouteCase) -> Call:
    return Call(f"/internal/snapshots/{await scene.event('published')}")


@request("events POST /admin/events/{event_id}/cancellation")
async def _admin_cancellation(scene: Scene, route_case: RouteCase) -> Call:
    event_id = await scene.event("published", fresh=route_case.allowed)
    return Call(f"/admin/events/{event_id}/cancellation", {"json": {"reason": "fraud"}})


@request("events PUT /{event_id}/publication")
async def _schedule(scene: Scene, route_case: RouteCase) -> Call:
    event_id = await scene.event("draft", fresh=route_case.allowed)
    return Call(f"/{event_id}/publication", {"json": {"publishAt": f"{local_date(days=2)}Z"}})


async def _new_series(scene: Scene) -> dict[str, Any]:
    """Return the body that starts a series with a single night, so that no job adds events."""
    event_id = await scene.client.create_event(scene.owner)
    day = (await scene.client.events("GET", f"/{event_id}")).json()["nightOf"]
    return {"eventId": event_id, "rule": {"frequency": "weekly", "startsOn": day, "until": day}}


async def _series(scene: Scene, *, fresh: bool = False) -> tuple[str, dict[str, Any]]:
    """Return the path of a series of the owner, and the body that started it."""
    if fresh or "series" not in scene.cached_ids:
        body = await _new_series(scene)
        response = await scene.client.events("POST", "/series", json=body, headers=scene.owner.auth)
        path = f"/series/{response.raise_for_status().json()['seriesId']}"
        if fresh:
            return path, body
        scene.cached_ids["series"] = json.dumps([path, body])
    path, body = json.loads(scene.cached_ids["series"])
    return path, body


@request("events POST /series")
async def _start_series(scene: Scene, route_case: RouteCase) -> Call:
    body = await _new_series(scene) if route_case.allowed else (await _series(scene))[1]
    return Call("/series", {"json": body})


@request("events GET /series/{series_id}")
async def _public_series(scene: Scene, _: RouteCase) -> Call:
    return Call((await _series(scene))[0])


@request("events GET /series/{series_id}/schedule")
async def _series_schedule(scene: Scene, _: RouteCase) -> Call:
    return Call(f"{(await _series(scene))[0]}/schedule")


@request("events PATCH /series/{series_id}")
async def _change_series(scene: Scene, _: RouteCase) -> Call:
    return Call((await _series(scene))[0], {"json": {"weeksAhead": 3}})


@request("events POST /series/{series_id}/nights")
async def _add_night(scene: Scene, route_case: RouteCase) -> Call:
    path, _ = await _series(scene, fresh=route_case.allowed)
    return Call(f"{path}/nights", {"json": {"date": local_date(days=200)[:10]}})


@request("events POST /series/{series_id}/decisions")
async def _decide_night(scene: Scene, route_case: RouteCase) -> Call:
    path, body = await _series(scene, fresh=route_case.allowed)
    if route_case.allowed:
        ended = {"rule": {**body["rule"], "until": local_date(days=1)[:10]}}
        await scene.client.events("PATCH", path, json=ended, headers=scene.owner.auth)
    return Call(f"{path}/decisions", {"json": {"eventId": body["eventId"], "action": "keep"}})
