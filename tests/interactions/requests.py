"""Builds a valid request for each interactions route, for the tests that cover all routes."""

from typing import Any

from client import Person
from interactions.seeding import seed_event
from scene import Call, RouteCase, Scene, json_request, request

REVIEW = {"rating": 5, "title": "Bella serata", "comment": "Da rifare"}

# Marks a request that leaves the review unchanged, so a previously created event can be reused.
READING = RouteCase("", "", "", allowed=False)

json_request("interactions PUT /users/{user_id}/privacy", hidesLikes=False, hidesAttendance=False)


async def _send(scene: Scene, person: Person, method: str, path: str, **options: Any) -> None:
    response = await scene.client.interactions(method, path, headers=person.auth, **options)
    assert response.is_success or response.status_code == 409, response.text


async def _reviewed(scene: Scene, route_case: RouteCase) -> str:
    """Return an event that the owner reviewed. A caller who may modify it gets a new one."""
    if not route_case.allowed and "reviewed" in scene.cached_ids:
        return scene.cached_ids["reviewed"]
    event = await seed_event(scene.client, scene.users["organization"], [scene.owner])
    body = {**REVIEW, "userId": scene.owner.id}
    await _send(scene, scene.owner, "POST", f"/events/{event}/reviews", json=body)
    if not route_case.allowed:
        scene.cached_ids["reviewed"] = event
    return event


@request("interactions POST /events/{event_id}/likes")
async def _like(scene: Scene, _: RouteCase) -> Call:
    event = await seed_event(scene.client, scene.users["organization"], status="PUBLISHED")
    return Call(f"/events/{event}/likes", {"json": {"userId": scene.owner.id}})


@request("interactions DELETE /events/{event_id}/likes/{user_id}")
async def _unlike(scene: Scene, _: RouteCase) -> Call:
    event = await _reviewed(scene, READING)
    await _send(scene, scene.owner, "POST", f"/events/{event}/likes")
    return Call(f"/events/{event}/likes/{scene.owner.id}")


@request("interactions POST /events/{event_id}/views")
@request("interactions GET /events/{event_id}/likes")
@request("interactions GET /events/{event_id}/participants")
@request("interactions GET /events/{event_id}/reviews")
@request("interactions GET /users/{user_id}/likes/{event_id}")
@request("interactions GET /users/{user_id}/reviews/{event_id}")
@request("interactions GET /users/{user_id}/participations/{event_id}")
async def _about_an_event(scene: Scene, route_case: RouteCase) -> Call:
    event = await _reviewed(scene, READING)
    return Call(route_case.path.format(event_id=event, user_id=scene.owner.id))


@request("interactions POST /events/{event_id}/reviews")
async def _review(scene: Scene, _: RouteCase) -> Call:
    event = await seed_event(scene.client, scene.users["organization"], [scene.owner])
    return Call(f"/events/{event}/reviews", {"json": {**REVIEW, "userId": scene.owner.id}})


@request("interactions PUT /events/{event_id}/reviews/{user_id}")
async def _edit(scene: Scene, route_case: RouteCase) -> Call:
    path = f"/events/{await _reviewed(scene, route_case)}/reviews/{scene.owner.id}"
    return Call(path, {"json": {**REVIEW, "rating": 4}})


@request("interactions DELETE /events/{event_id}/reviews/{user_id}")
async def _remove(scene: Scene, route_case: RouteCase) -> Call:
    return Call(f"/events/{await _reviewed(scene, route_case)}/reviews/{scene.owner.id}")


@request("interactions PUT /events/{event_id}/reviews/{user_id}/reply")
@request("interactions DELETE /events/{event_id}/reviews/{user_id}/reply")
async def _reply(scene: Scene, _: RouteCase) -> Call:
    """Build a request that updates or deletes the owner's reply to a member's review."""
    member = scene.users["member"]
    collaborators = [scene.users["collaborator"]]
    event = await seed_event(scene.client, scene.owner, [member], collaborators=collaborators)
    body = {**REVIEW, "userId": member.id}
    await _send(scene, member, "POST", f"/events/{event}/reviews", json=body)
    path = f"/events/{event}/reviews/{member.id}/reply"
    await _send(scene, scene.owner, "PUT", path, json={"text": "Grazie!"})
    return Call(path, {"json": {"text": "A presto!"}})


@request("interactions GET /organizations/{organization_id}/reviews")
@request("interactions GET /organizations/{organization_id}/reviews/statistics")
async def _of_an_organization(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(organization_id=scene.owner.id))


@request("interactions GET /organizations/{organization_id}/insights")
@request("interactions GET /organizations/{organization_id}/views/days")
async def _daily_report(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(organization_id=scene.owner.id)
    return Call(path, {"params": {"from": "2026-01-01", "to": "2026-12-31"}})


@request("interactions GET /organizations/{organization_id}/views/events")
async def _views_by_event(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(organization_id=scene.owner.id)
    return Call(path, {"params": {"eventIds": await scene.event(route_case.case)}})


@request("interactions POST /users/{user_id}/following")
async def _follow(scene: Scene, route_case: RouteCase) -> Call:
    if route_case.allowed:
        other = await scene.client.register()
        await scene.client.wait_for_users(other)
        return Call(f"/users/{scene.owner.id}/following", {"json": {"followedId": other.id}})
    return Call(f"/users/{scene.owner.id}/following", {"json": {"followedId": "x"}})


@request("interactions GET /users/{user_id}/following/{other_id}")
@request("interactions DELETE /users/{user_id}/following/{other_id}")
async def _followed(scene: Scene, route_case: RouteCase) -> Call:
    other = scene.users["member"].id
    path = f"/users/{scene.owner.id}/following"
    await _send(scene, scene.owner, "POST", path, json={"followedId": other})
    return Call(route_case.path.format(user_id=scene.owner.id, other_id=other))


@request("interactions GET /users/{user_id}/blocks/{other_id}")
@request("interactions PUT /users/{user_id}/blocks/{other_id}")
@request("interactions DELETE /users/{user_id}/blocks/{other_id}")
async def _blocked(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(user_id=scene.owner.id, other_id=scene.users["organization"].id)
    await _send(scene, scene.owner, "PUT", path)
    return Call(path)


@request("interactions GET /internal/snapshots/{target_id}")
async def _snapshot(scene: Scene, _: RouteCase) -> Call:
    return Call(f"/internal/snapshots/{await _reviewed(scene, READING)}:{scene.owner.id}")
