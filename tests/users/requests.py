"""Builds a valid sample request for each route of the users service."""

import uuid

from client import PASSWORD, picture, random_ip_header
from scene import Call, RouteCase, Scene, json_request, request
from teams.steps import create_key, invite, join, verified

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
json_request("users POST /{user_id}/email-change/confirmation", token="x")
json_request("users POST /step-up", password=PASSWORD)


@request("users POST /security-notices/{notice_id}/status")
@request("users POST /security-notices/{notice_id}/objection")
async def _security_notice(_: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(notice_id="x"), {"json": {"token": "x"}})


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


@request("users POST /session/authorization")
async def _start_authorization(scene: Scene, route_case: RouteCase) -> Call:
    return _browser_call(scene, route_case.path, language="it")


@request("users PUT /session/authorization")
async def _complete_authorization(scene: Scene, route_case: RouteCase) -> Call:
    return _browser_call(scene, route_case.path, code="x")


@request("users DELETE /security/second-factors/{factor_id}")
@request("users DELETE /security/sessions/{session_id}")
async def _unknown_credential(_: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(factor_id="x", session_id="x"))


@request("users DELETE /security/sessions")
async def _end_other_sessions(scene: Scene, route_case: RouteCase) -> Call:
    return Call(
        route_case.path, caller=await scene.client.register() if route_case.allowed else None
    )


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


@request("users DELETE /{user_id}/avatar")
async def _delete_avatar(scene: Scene, route_case: RouteCase) -> Call:
    upload = await _avatar(scene, route_case)
    if route_case.allowed:
        await scene.client.users("POST", upload.path, headers=scene.owner.auth, **upload.options)
    return Call(upload.path)


@request("users GET /receipts/{receipt_id}")
async def _receipt(_: Scene, __: RouteCase) -> Call:
    return Call(f"/receipts/{'x' * 32}")


@request("users POST /{user_id}/email-change")
async def _change_email(scene: Scene, route_case: RouteCase) -> Call:
    # Use a new account, because confirmation emails are rate-limited.
    user = await scene.client.register("organization") if route_case.allowed else None
    body = {"email": f"{uuid.uuid4().hex}@example.com"}
    return Call(f"/{(user or scene.owner).id}/email-change", {"json": body}, caller=user)


@request("users PUT /organizations/{organization_id}/second-factor-policy")
async def _set_team_policy(scene: Scene, route_case: RouteCase) -> Call:
    path = route_case.path.format(organization_id=scene.owner.id)
    return Call(path, {"json": {"required": False}})


@request("users GET /organizations/{organization_id}/second-factor-policy")
@request("users GET /organizations/{organization_id}/team")
@request("users GET /organizations/{organization_id}/api-keys")
@request("users GET /organizations/{organization_id}/audit-log")
@request("users DELETE /memberships/{organization_id}")
@request("users GET /internal/organizations/{organization_id}/members/{user_id}")
async def _idempotent_team_request(scene: Scene, route_case: RouteCase) -> Call:
    unknown_id = uuid.uuid4()
    ids = {"organization_id": scene.owner.id, "invitation_id": unknown_id, "user_id": unknown_id}
    return Call(route_case.path.format(**ids))


@request("users POST /organizations/{organization_id}/api-keys")
async def _create_key(scene: Scene, route_case: RouteCase) -> Call:
    # Use a new organization, because the number of keys is limited.
    organization = await verified(scene.client, "organization") if route_case.allowed else None
    path = route_case.path.format(organization_id=(organization or scene.owner).id)
    body = {"name": "Accounting", "permissions": ["read-orders"]}
    return Call(path, {"json": body}, caller=organization)


@request("users DELETE /organizations/{organization_id}/api-keys/{key_id}")
async def _revoke_key(scene: Scene, route_case: RouteCase) -> Call:
    if not route_case.allowed:
        return Call(route_case.path.format(organization_id=scene.owner.id, key_id=uuid.uuid4()))
    organization = await verified(scene.client, "organization")
    key = await create_key(scene.client, organization, "read-orders")
    path = route_case.path.format(organization_id=organization.id, key_id=key["id"])
    return Call(path, caller=organization)


@request("users POST /internal/api-keys/lookup")
async def _look_up_key(_: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path, {"json": {"digest": "0" * 64}})


@request("users POST /organizations/{organization_id}/invitations")
async def _invite(scene: Scene, route_case: RouteCase) -> Call:
    # Use a new organization, because invitations are rate-limited.
    organization = await verified(scene.client, "organization") if route_case.allowed else None
    path = route_case.path.format(organization_id=(organization or scene.owner).id)
    body = {"email": f"{uuid.uuid4().hex}@example.com", "role": "scanner"}
    return Call(path, {"json": body}, caller=organization)


@request("users PUT /organizations/{organization_id}/members/{user_id}")
async def _update_member(scene: Scene, route_case: RouteCase) -> Call:
    organization = None
    member = scene.users["member"]
    if route_case.allowed:
        organization = await verified(scene.client, "organization")
        member = await join(scene.client, organization, "scanner")
    path = route_case.path.format(
        organization_id=(organization or scene.owner).id, user_id=member.id
    )
    return Call(path, {"json": {"role": "finance"}}, caller=organization)


@request("users DELETE /organizations/{organization_id}/members/{user_id}")
async def _remove_member(scene: Scene, route_case: RouteCase) -> Call:
    call = await _update_member(scene, route_case)
    return Call(call.path, caller=call.caller)


@request("users DELETE /organizations/{organization_id}/invitations/{invitation_id}")
async def _revoke_invitation(scene: Scene, route_case: RouteCase) -> Call:
    if not route_case.allowed:
        return await _idempotent_team_request(scene, route_case)
    organization = await verified(scene.client, "organization")
    invitation_id, _ = await invite(scene.client, organization, "a@example.com")
    path = route_case.path.format(organization_id=organization.id, invitation_id=invitation_id)
    return Call(path, caller=organization)


@request("users POST /invitations/preview")
@request("users POST /internal/invitations/{invitation_id}/email")
async def _read_invitation(scene: Scene, route_case: RouteCase) -> Call:
    if "invitation" not in scene.cached_ids:
        organization = await verified(scene.client, "organization")
        scene.cached_ids["invitation"], _ = await invite(
            scene.client, organization, "a@example.com"
        )
    path = f"/internal/invitations/{scene.cached_ids['invitation']}/email"
    if route_case.path.startswith("/internal"):
        return Call(path)
    response = await scene.client.users("POST", path, headers=scene.auths["service"])
    return Call(route_case.path, {"json": {"token": response.json()["token"]}})


@request("users POST /invitations/acceptance")
async def _accept_invitation(scene: Scene, route_case: RouteCase) -> Call:
    if not route_case.allowed:
        call = await _read_invitation(scene, route_case)
        return Call(route_case.path, call.options)
    invitee = await verified(scene.client)
    _, token = await invite(
        scene.client, await verified(scene.client, "organization"), invitee.email
    )
    return Call(route_case.path, {"json": {"token": token}}, caller=invitee)


@request("users GET /admin/queues/{queue}/dead-letters")
@request("users POST /admin/queues/{queue}/replay")
async def _dead_letters(_: Scene, route_case: RouteCase) -> Call:
    options = {"json": {"limit": 1}} if route_case.path.endswith("/replay") else {}
    return Call(route_case.path.format(queue="media_queue"), options)


@request("users POST /moderation/reports")
async def _report(scene: Scene, route_case: RouteCase) -> Call:
    body = {
        "targetType": "profile",
        "targetId": scene.owner.id,
        "ground": "spam",
        "explanation": "Advertising.",
        "goodFaith": True,
        "name": "Ada",
        "email": "reporter@example.com",
    }
    return Call(route_case.path, {"json": body}, headers=random_ip_header())


@request("users POST /moderation/reports/{report_id}/status")
async def _report_status(_: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(report_id="x"), {"json": {"token": "x"}})


@request("users POST /moderation/decisions/{decision_id}/appeal")
async def _appeal(_: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path.format(decision_id="x"), {"json": {"text": "A mistake."}})


@request("users POST /admin/cases")
async def _open_case(scene: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path, {"json": {"targetType": "profile", "targetId": scene.owner.id}})


@request("users POST /admin/cases/{case_id}/decisions")
async def _decide(_: Scene, route_case: RouteCase) -> Call:
    body = {"version": 1, "measures": [], "facts": "No violation."}
    return Call(route_case.path.format(case_id="x"), {"json": body})


@request("users POST /admin/cases/{case_id}/decisions/{decision_id}/resolution")
async def _resolve(_: Scene, route_case: RouteCase) -> Call:
    body = {"version": 1, "outcome": "reversed", "explanation": "A mistake."}
    return Call(route_case.path.format(case_id="x", decision_id="x"), {"json": body})


@request("users POST /password/forgotten")
async def _request_reset(_: Scene, route_case: RouteCase) -> Call:
    return Call(route_case.path, {"json": {"email": f"{uuid.uuid4().hex}@example.com"}})
