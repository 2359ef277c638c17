"""Builds a valid request for each notifications route, for the tests that cover all routes."""

from functools import partial

from client import eventually
from scene import Call, RouteCase, Scene, json_request, request
from services.kit.storage.mongo import Mongo
from services.kit.storage.shared_key import SharedKey
from services.notifications.http.unsubscribe import SignedUnsubscribeLinks

json_request("notifications PUT /v2/notifications/read", upTo=1)
json_request(
    "notifications PUT /v2/notifications/devices",
    endpoint="https://fcm.googleapis.com/fcm/send/x",
    keys={"p256dh": "B" + 86 * "A", "auth": 22 * "A"},
)
json_request("notifications PUT /v2/notifications/preferences", muted=["reminder"])


@request("notifications POST /{notification_id}")
async def _read(scene: Scene, route_case: RouteCase) -> Call:
    if "notification" not in scene.cached_ids:
        member = await scene.client.register()
        await scene.client.wait_for_users(member, scene.owner)
        path = f"/users/{member.id}/following"
        body = {"followedId": scene.owner.id}
        response = await scene.client.interactions("POST", path, json=body, headers=member.auth)
        assert response.is_success, response.text

        async def first_notification_id() -> str:
            page = await scene.client.notifications("GET", "/", headers=scene.owner.auth)
            listed = page.json()["notifications"]["notifications"]
            return str(listed[0]["id"]) if listed else ""

        scene.cached_ids["notification"] = await eventually(first_notification_id)
    return Call(route_case.path.format(notification_id=scene.cached_ids["notification"]))


@request("notifications GET /v2/notifications")
async def _list(scene: Scene, route_case: RouteCase) -> Call:
    """Put an invitation that mentions a draft event on the collaborator's first page."""
    if route_case.caller == "collaborator":
        invited = scene.users["collaborator"]
        event_id = await scene.client.create_event(
            scene.owner, title=scene.secret_title, status="DRAFT", collaboratorIds=[invited.id]
        )

        async def is_notified() -> bool:
            page = await scene.client.notifications("GET", route_case.path, headers=invited.auth)
            return event_id in page.text

        await eventually(is_notified)
        await scene.client.accept_invitation(invited, event_id)
    return Call(route_case.path)


@request("notifications DELETE /v2/notifications/devices")
async def _device(_: Scene, __: RouteCase) -> Call:
    return Call(
        "/v2/notifications/devices", {"params": {"endpoint": "https://fcm.googleapis.com/x"}}
    )


async def _unsubscribe(scene: Scene, _: RouteCase) -> Call:
    """Build a request to the owner's unsubscribe URL."""
    url = scene.client.servers.environment("notifications")["MONGO_URL"]
    database = Mongo(url, service="test")
    key = await SharedKey(database, "channels").stored()
    await database.close()
    signed = SignedUnsubscribeLinks("", lambda: key).address(scene.owner.id, "it")
    return Call(signed)


for method in ("GET", "POST"):
    request(f"notifications {method} /unsubscribe/{{token}}")(_unsubscribe)


CAMPAIGN = {"subject": "This Friday", "text": "Doors open at 23:00."}
json_request("notifications POST /campaigns", **CAMPAIGN)


async def _draft(scene: Scene, route_case: RouteCase, **options: object) -> Call:
    """Build a request about a draft of the owner, who is not verified."""
    if "campaign" not in scene.cached_ids:
        response = await scene.client.notifications(
            "POST", "/campaigns", json=CAMPAIGN, headers=scene.owner.auth
        )
        scene.cached_ids["campaign"] = response.json()["id"]
    return Call(route_case.path.format(campaign_id=scene.cached_ids["campaign"]), options)


@request("notifications DELETE /campaigns/{campaign_id}")
async def _delete_draft(scene: Scene, route_case: RouteCase) -> Call:
    call = await _draft(scene, route_case)
    if route_case.allowed:
        del scene.cached_ids["campaign"]
    return call


request("notifications PUT /campaigns/{campaign_id}")(partial(_draft, json=CAMPAIGN))
request("notifications POST /campaigns/{campaign_id}/send")(partial(_draft, json={}))
request("notifications GET /campaigns/{campaign_id}")(_draft)
request("notifications GET /campaigns/{campaign_id}/preview")(_draft)
for action in ("test", "pause", "stop"):
    request(f"notifications POST /campaigns/{{campaign_id}}/{action}")(_draft)
