"""How the routes of notifications are called: the owner reads what they were told."""

from client import eventually
from scene import Asked, Call, Scene, json_request, request
from services.kit.storage.mongo import Mongo
from services.kit.storage.shared_key import SharedKey
from services.notifications.http.mails import SignedUnsubscriptions

json_request("notifications PUT /v2/notifications/read", upTo=1)
json_request(
    "notifications PUT /v2/notifications/devices",
    endpoint="https://fcm.googleapis.com/fcm/send/x",
    keys={"p256dh": "B" + 86 * "A", "auth": 22 * "A"},
)
json_request("notifications PUT /v2/notifications/preferences", muted=["reminder"])


@request("notifications POST /{notification_id}")
async def _read(scene: Scene, asked: Asked) -> Call:
    if "notification" not in scene.kept:
        member = await scene.client.register()
        await scene.client.known(member, scene.owner)
        path = f"/users/{member.id}/following"
        body = {"followedId": scene.owner.id}
        answer = await scene.client.interactions("POST", path, json=body, headers=member.auth)
        assert answer.is_success, answer.text

        async def told() -> str:
            found = await scene.client.notifications("GET", "/", headers=scene.owner.auth)
            listed = found.json()["notifications"]["notifications"]
            return str(listed[0]["id"]) if listed else ""

        scene.kept["notification"] = await eventually(told)
    return Call(asked.path.format(notification_id=scene.kept["notification"]))


@request("notifications GET /v2/notifications")
async def _list(scene: Scene, asked: Asked) -> Call:
    """Put an invitation to a draft on the collaborator's first page; it names the draft."""
    if asked.caller == "collaborator":
        invited = scene.people["collaborator"]
        event_id = await scene.client.create_event(
            scene.owner, title=scene.secret_title, status="DRAFT", collaboratorIds=[invited.id]
        )

        async def is_notified() -> bool:
            page = await scene.client.notifications("GET", asked.path, headers=invited.auth)
            return event_id in page.text

        await eventually(is_notified)
        await scene.client.accept_invitation(invited, event_id)
    return Call(asked.path)


@request("notifications DELETE /v2/notifications/devices")
async def _device(_: Scene, __: Asked) -> Call:
    return Call(
        "/v2/notifications/devices", {"params": {"endpoint": "https://fcm.googleapis.com/x"}}
    )


async def _from_a_mail(scene: Scene, _: Asked) -> Call:
    """Call the address that the owner gets in a mail."""
    url = scene.client.servers.environment("notifications")["MONGO_URL"]
    database = Mongo(url, service="test")
    key = await SharedKey(database, "channels").stored()
    await database.close()
    signed = SignedUnsubscriptions("", lambda: key).address(scene.owner.id, "it")
    return Call(signed)


for method in ("GET", "POST"):
    request(f"notifications {method} /mails/{{token}}")(_from_a_mail)
