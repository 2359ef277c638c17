"""Builds a valid request for each chat route, for the tests that cover all routes."""

from typing import Any

from client import Person, picture
from scene import Call, RouteCase, Scene, request

MESSAGE = {"content": "Ci sono ancora tavoli?"}


async def _post(scene: Scene, person: Person, path: str, body: dict[str, Any]) -> Any:
    response = await scene.client.chat("POST", path, headers=person.auth, json=body)
    assert response.status_code == 201, response.text
    return response.json()


async def _partner(scene: Scene) -> Person:
    """Register a member to whom the owner can send messages."""
    member = await scene.client.register()
    await scene.client.allow_chat(scene.owner, member)
    return member


async def _conversation(scene: Scene) -> tuple[str, str]:
    """Return the ID of the owner's conversation and the ID of the member in it."""
    if "conversation" not in scene.cached_ids:
        member = await _partner(scene)
        body = {**MESSAGE, "recipientId": scene.owner.id}
        sent = await _post(scene, member, f"/users/{member.id}/conversations", body)
        scene.cached_ids["conversation"] = f"{sent['conversationId']} {member.id}"
    conversation_id, _, member_id = scene.cached_ids["conversation"].partition(" ")
    return conversation_id, member_id


@request("chat POST /users/{user_id}/conversations")
async def _start(scene: Scene, route_case: RouteCase) -> Call:
    other = (await _partner(scene)).id if route_case.allowed else "x"
    path = f"/users/{scene.owner.id}/conversations"
    return Call(path, {"json": {**MESSAGE, "recipientId": other}})


@request("chat GET /users/{user_id}/conversations/{conversation_id}")
@request("chat GET /users/{user_id}/conversations/{conversation_id}/messages")
@request("chat GET /users/{user_id}/conversations/{conversation_id}/deleted-messages")
@request("chat PATCH /users/{user_id}/conversations/{conversation_id}/read")
@request("chat POST /users/{user_id}/conversations/{conversation_id}/messages")
async def _in_a_conversation(scene: Scene, route_case: RouteCase) -> Call:
    conversation_id, _ = await _conversation(scene)
    path = route_case.path.format(user_id=scene.owner.id, conversation_id=conversation_id)
    return Call(path, {"json": MESSAGE} if path.endswith("/messages") else {})


@request("chat PUT /users/{user_id}/conversations/{conversation_id}/messages/{message_id}")
@request("chat DELETE /users/{user_id}/conversations/{conversation_id}/messages/{message_id}")
async def _change(scene: Scene, _: RouteCase) -> Call:
    conversation_id, _member_id = await _conversation(scene)
    path = f"/users/{scene.owner.id}/conversations/{conversation_id}/messages"
    sent = await _post(scene, scene.owner, path, MESSAGE)
    return Call(f"{path}/{sent['id']}", {"json": {"content": "A che ora?"}})


@request("chat GET /conversations/{organization_id}/{user_id}")
@request("chat GET /conversations/{organization_id}/{user_id}/messages")
async def _by_participants(scene: Scene, route_case: RouteCase) -> Call:
    _, member_id = await _conversation(scene)
    return Call(route_case.path.format(organization_id=scene.owner.id, user_id=member_id))


@request("chat PUT /users/{user_id}/conversations/{conversation_id}/messages/{message_id}/picture")
async def _picture(scene: Scene, route_case: RouteCase) -> Call:
    sent = await _change(scene, route_case)
    return Call(f"{sent.path}/picture", {"files": {"picture": ("p.jpg", picture())}})


@request("chat GET /users/{user_id}/conversations/{conversation_id}/messages/{message_id}/picture")
async def _attached_picture(scene: Scene, route_case: RouteCase) -> Call:
    upload = await _picture(scene, route_case)
    attached = await scene.client.chat(
        "PUT", upload.path, headers=scene.owner.auth, **upload.options
    )
    assert attached.status_code == 200, attached.text
    return Call(upload.path)


@request("chat GET /internal/snapshots/{target_id}")
async def _snapshot(scene: Scene, _: RouteCase) -> Call:
    conversation_id, member_id = await _conversation(scene)
    path = f"/users/{scene.owner.id}/conversations/{conversation_id}/messages"
    page = await scene.client.chat("GET", path, headers=scene.owner.auth)
    message_id = page.json()["items"][0]["id"]
    return Call(f"/internal/snapshots/{message_id}", {"params": {"reporterId": member_id}})
