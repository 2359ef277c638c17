"""How the routes of media are called."""

import uuid

from client import picture
from scene import Asked, Call, Scene, request


async def _stored(scene: Scene) -> str:
    """Store a picture of the owner and return its path."""
    files = {"file": ("avatar.jpg", picture())}
    service = scene.auths["service"]
    place = f"/users/{scene.owner.id}"
    answer = await scene.client.media("POST", place, files=files, headers=service)
    assert answer.status_code == 200, answer.text
    return str(answer.json()["url"])


@request("media GET /{path}")
@request("media HEAD /{path}")
async def _default(_: Scene, __: Asked) -> Call:
    return Call("/default.png")


@request("media POST /{kind}/{entity_id}")
@request("media PUT /{kind}/{entity_id}")
async def _store(scene: Scene, __: Asked) -> Call:
    place, _, name = (await _stored(scene)).rpartition("/")
    return Call(f"/{place}", {"files": {"file": (name, picture())}})


@request("media DELETE /{kind}/{entity_id}/{file_name}")
async def _remove(scene: Scene, _: Asked) -> Call:
    return Call(f"/{await _stored(scene)}")


@request("media GET /internal/pictures/{kind}/{entity_id}/{file_name}")
async def _own_picture(scene: Scene, __: Asked) -> Call:
    return Call(f"/internal/pictures/{await _stored(scene)}")


@request("media PUT /internal/poster-restrictions/events/{event_id}")
@request("media DELETE /internal/poster-restrictions/events/{event_id}")
async def _restriction(_: Scene, asked: Asked) -> Call:
    return Call(asked.path.format(event_id=uuid.uuid4()), {"json": {"previewToken": "secret"}})
