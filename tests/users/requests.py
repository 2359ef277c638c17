"""Builds a valid sample request for each route of the users service."""

import uuid

from client import PASSWORD, picture
from scene import Call, RouteCase, Scene, json_request, request

json_request("users POST /password/forgotten", email="no@example.com")
json_request(
    "users PUT /{user_id}",
    accountDTO={"darkMode": True, "language": "it", "interests": ["Party"]},
    profileDTO={"name": "Nome", "bio": "x", "contacts": []},
)
json_request(
    "users PUT /{user_id}/password",
    currentPassword=PASSWORD,
    newPassword=PASSWORD,
    confirmPassword=PASSWORD,
)


@request("users POST /login")
async def _login(scene: Scene, _: RouteCase) -> Call:
    return Call("/login", {"json": {"username": scene.owner.username, "password": PASSWORD}})


@request("users POST /register")
async def _register(_: Scene, __: RouteCase) -> Call:
    name = f"r-{uuid.uuid4().hex[:10]}"
    body = {"username": name, "email": f"{name}@example.com", "password": PASSWORD}
    return Call("/register", {"json": {**body, "role": "member"}})


@request("users POST /refresh")
async def _refresh(scene: Scene, _: RouteCase) -> Call:
    return Call("/refresh", {"json": {"refreshToken": scene.owner.refresh}})


@request("users POST /logout")
async def _logout(scene: Scene, _: RouteCase) -> Call:
    """Sign out of a new session, so that the owner's main session stays active."""
    login = {"username": scene.owner.username, "password": PASSWORD}
    session = (await scene.client.users("POST", "/login", json=login)).json()
    return Call("/logout", {"json": {"refreshToken": session["refreshToken"]}})


def _browser_call(scene: Scene, path: str, token: str = "", **body: str) -> Call:
    """Build a same-origin browser request, with a session cookie if `token` is given."""
    cookie = {"Cookie": f"eventonight_session={token}"} if token else {}
    options = {"json": body} if body else {}
    return Call(path, options, headers={"Origin": scene.client.servers.url("users"), **cookie})


@request("users POST /session")
async def _begin_session(scene: Scene, _: RouteCase) -> Call:
    return _browser_call(scene, "/session", username=scene.owner.username, password=PASSWORD)


@request("users POST /session/registration")
async def _register_page(scene: Scene, route_case: RouteCase) -> Call:
    body = (await _register(scene, route_case)).options["json"]
    return _browser_call(scene, "/session/registration", **body)


@request("users PUT /session")
async def _renew_session(scene: Scene, _: RouteCase) -> Call:
    return _browser_call(scene, "/session", scene.owner.refresh)


@request("users DELETE /session")
async def _end_session(scene: Scene, route_case: RouteCase) -> Call:
    """Delete a new session, so that the owner's main session stays active."""
    token = (await _logout(scene, route_case)).options["json"]["refreshToken"]
    return _browser_call(scene, "/session", token)


@request("users DELETE /{user_id}")
async def _delete(scene: Scene, route_case: RouteCase) -> Call:
    if route_case.allowed:
        disposable_user = await scene.client.register("organization")
        return Call(f"/{disposable_user.id}", caller=disposable_user)
    return Call(f"/{scene.owner.id}")


@request("users POST /{user_id}/avatar")
async def _avatar(scene: Scene, _: RouteCase) -> Call:
    return Call(f"/{scene.owner.id}/avatar", {"files": {"avatar": ("a.jpg", picture())}})


@request("users GET /receipts/{receipt_id}")
async def _receipt(_: Scene, __: RouteCase) -> Call:
    return Call(f"/receipts/{'x' * 32}")
