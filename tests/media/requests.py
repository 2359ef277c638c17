"""Builds a valid sample request for each media route."""

import uuid

from client import picture
from scene import Call, RouteCase, Scene, request


async def _stored(scene: Scene) -> str:
    """Upload an avatar for the scene's owner and return its object key."""
    files = {"file": ("avatar.jpg", picture())}
    service = scene.auths["service"]
    owner_path = f"/users/{scene.owner.id}"
    response = await scene.client.media("POST", owner_path, files=files, headers=service)
    assert response.status_code == 200, response.text
    return str(response.json()["url"])


@request("media GET /{path}")
@request("media HEAD /{path}")
async def _default(_: Scene, __: RouteCase) -> Call:
    return Call("/default.png")


@request("media POST /{kind}/{entity_id}")
@request("media PUT /{kind}/{entity_id}")
async def _store(scene: Scene, __: RouteCase) -> Call:
    owner_path, _, name = (await _stored(scene)).rpartition("/")
    return Call(f"/{owner_path}", {"files": {"file": (name, picture())}})


@request("media DELETE /{kind}/{entity_id}/{file_name}")
async def _remove(scene: Scene, _: RouteCase) -> Call:
    return Call(f"/{await _stored(scene)}")


@request("media GET /internal/pictures/{kind}/{entity_id}/{file_name}")
async def _own_picture(scene: Scene, __: RouteCase) -> Call:
    return Call(f"/internal/pictures/{await _stored(scene)}")


@request("media PUT /internal/poster-restrictions/events/{event_id}")
@request("media DELETE /internal/poster-restrictions/events/{event_id}")
async def _restriction(_: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(event_id=uuid.uuid4()), {"json": {"previewToken": "secret"}})
