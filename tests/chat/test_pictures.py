"""Access control and deletion of chat picture attachments."""

import io
from datetime import UTC, datetime

from PIL import Image

from client import picture
from in_process.backend import Backend


async def test_picture_is_private_to_participants_and_deleted_after_reporting_period(
    backend: Backend,
) -> None:
    club = await backend.register("organization")
    anna = await backend.register()
    other = await backend.register()
    await backend.allow_chat(anna, club)
    body = {"recipientId": club.id, "content": "Il palco?"}
    path = f"/users/{anna.id}/conversations"
    sent = (await backend.chat("POST", path, json=body, headers=anna.auth)).json()
    message_path = f"conversations/{sent['conversationId']}/messages/{sent['id']}"
    files = {"picture": ("p.png", picture("PNG"))}
    url = f"/users/{anna.id}/{message_path}/picture"
    response = await backend.chat("PUT", url, files=files, headers=anna.auth)
    assert (response.status_code, response.json()["hasPicture"]) == (200, True)
    for person in (anna, club):
        url = f"/users/{person.id}/{message_path}/picture"
        shown = await backend.chat("GET", url, headers=person.auth)
        assert shown.status_code == 200, shown.text
        assert Image.open(io.BytesIO(shown.content)).size == (60, 80)
        assert shown.headers["cache-control"] == "no-store"
    url = f"/users/{other.id}/{message_path}/picture"
    assert (await backend.chat("GET", url, headers=other.auth)).status_code == 403
    key = f"messages/{sent['id']}/picture.jpg"
    for query in ("", "?width=320"):
        public = await backend.media("GET", f"/{key}{query}")
        assert public.content == (await backend.media("GET", f"/default.png{query}")).content

    service = await backend.service()

    async def is_deleted() -> bool:
        stored = await backend.media("GET", f"/internal/pictures/{key}", headers=service)
        return stored.status_code == 404

    deleted = await backend.chat("DELETE", f"/users/{anna.id}/{message_path}", headers=anna.auth)
    assert deleted.status_code == 204, deleted.text
    await backend.drain()
    url = f"/users/{club.id}/{message_path}/picture"
    assert (await backend.chat("GET", url, headers=club.auth)).status_code == 404
    pictures = backend.dependency("chat", "pictures")
    await pictures.expire_next()
    assert not await is_deleted()

    retained = backend.databases["chat"]["retained_messages"]
    long_ago = datetime(2020, 1, 1, tzinfo=UTC)
    await retained.update_one({"_id": sent["id"]}, {"$set": {"createdAt": long_ago}})
    await pictures.expire_next()
    assert await is_deleted()
    assert await retained.find_one({"_id": sent["id"]}) is None
