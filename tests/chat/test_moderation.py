"""Hidden messages and hidden accounts in chat, including open sockets."""

from typing import Any

import httpx

from client import Person, picture
from in_process.backend import Backend
from realtime_client import connected_client


async def call(
    backend: Backend, caller: Person, method: str, path: str, **options: Any
) -> httpx.Response:
    return await backend.chat(method, f"/users/{caller.id}/{path}", headers=caller.auth, **options)


async def replayed(backend: Backend, user: Person, message_id: str) -> list[str]:
    """Return the names of the events about a message that a reconnecting client receives."""
    url = backend.servers.url("notifications")
    async with connected_client(url, token=user.access, cursor=0) as client:
        await client.wait_for("resumed")
        return [name for name, data in client.received if message_id in str(data)]


async def test_hidden_message_is_unreadable_until_reversed(backend: Backend) -> None:
    club = await backend.register("organization")
    anna = await backend.register()
    thread = f"conversations/{await backend.start_conversation(anna, club)}/messages"
    sent = await call(backend, anna, "POST", thread, json={"content": "Insulto"})
    message_id = sent.json()["id"]
    path = f"{thread}/{message_id}"
    await call(backend, anna, "PUT", f"{path}/picture", files={"picture": ("p.jpg", picture())})
    async with connected_client(backend.servers.url("notifications"), token=club.access) as client:
        await backend.restrict("message", message_id, "hide")
        await client.wait_for("message-deleted")

    assert await replayed(backend, club, message_id) == ["message-deleted"]
    assert (await call(backend, club, "GET", "unread/count")).json() == {"unreadCount": 1}
    for list_path in ("conversations", "conversations/search"):
        (summary,) = (await call(backend, club, "GET", list_path)).json()["items"]
        assert (summary["lastMessage"]["content"], summary["unreadCount"]) == ("Ciao", 1)
    assert message_id not in (await call(backend, club, "GET", thread)).text
    assert (await call(backend, club, "GET", f"{path}/picture")).status_code == 404
    assert (await call(backend, anna, "PUT", path, json={"content": "Ancora"})).status_code == 404

    service = await backend.service()
    snapshot_path = f"/internal/snapshots/{message_id}"
    for query in ("", "?reporterId=stranger"):
        assert (
            await backend.chat("GET", snapshot_path + query, headers=service)
        ).status_code == 404
    snapshot = await backend.chat("GET", f"{snapshot_path}?reporterId={club.id}", headers=service)
    assert snapshot.json() == {
        "targetId": message_id,
        "ownerId": anna.id,
        "title": "",
        "text": "Insulto",
        "pictureKey": f"messages/{message_id}/picture.jpg",
    }

    await backend.restrict("message", message_id)
    assert await replayed(backend, club, message_id) == ["message", "message-updated"]
    assert "Insulto" in (await call(backend, club, "GET", thread)).text
    assert (await call(backend, club, "GET", f"{path}/picture")).status_code == 200


async def test_hidden_account_is_reachable_only_in_existing_conversations(backend: Backend) -> None:
    club = await backend.register("organization")
    victim = await backend.register()
    follower = await backend.register()
    conversation_id = await backend.start_conversation(club, victim)
    await backend.allow_chat(club, follower)
    await backend.restrict("profile", club.id, "hide")

    search = f"conversations/search?recipientId={club.id}"
    assert (await call(backend, follower, "GET", search)).json()["items"] == []
    for sender, recipient, status in ((follower, club, 400), (club, follower, 403)):
        body = {"recipientId": recipient.id, "content": "Ciao"}
        assert (
            await call(backend, sender, "POST", "conversations", json=body)
        ).status_code == status
    for path in (search, f"conversations/{conversation_id}/messages"):
        assert "Ciao" in (await call(backend, victim, "GET", path)).text


async def test_suspended_user_with_open_socket_sends_nothing_until_reversed(
    backend: Backend,
) -> None:
    club = await backend.register("organization")
    anna = await backend.register()
    path = f"conversations/{await backend.start_conversation(anna, club)}"
    await backend.restrict("profile", anna.id, "suspend")
    sent = await call(backend, anna, "POST", f"{path}/messages", json={"content": "Ciao"})
    assert (sent.status_code, sent.json()["code"]) == (403, "account-suspended")
    assert (await call(backend, anna, "PATCH", f"{path}/read")).status_code == 204
    assert (await backend.notifications("POST", "/read-all", headers=anna.auth)).is_success

    url = backend.servers.url("notifications")
    typing = {"recipientId": club.id}
    rejected = {"error": "this account is suspended"}
    # The test runs this step of the periodic sweep itself, instead of waiting three seconds.
    report_suspensions = backend.dependency(
        "notifications", "notifications"
    ).realtime._report_suspensions
    await report_suspensions()
    async with (
        connected_client(url, token=club.access) as partner,
        connected_client(url, token=anna.access) as client,
    ):
        assert await client.socket.call("typing", typing) == rejected
        status = await backend.notifications(
            "GET", f"/users/{anna.id}/is-online", headers=club.auth
        )
        assert not status.json()["isOnline"]
        assert partner.events("user-online") == []
        await backend.restrict("profile", anna.id)
        await report_suspensions()
        await partner.wait_for("user-online")
        assert await client.socket.call("typing", typing) == {}

        await backend.restrict("profile", anna.id, "suspend")
        assert await client.socket.call("typing", typing) == rejected
        await partner.wait_for("user-offline", seconds=5)
        assert len(partner.events("typing")) == 1
