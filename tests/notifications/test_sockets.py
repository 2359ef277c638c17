"""Real-time notifications on the running stack, directly and through the gateway."""

from collections.abc import AsyncIterator
from typing import NamedTuple

import pytest

from client import PASSWORD, Client, Person, eventually
from in_process.backend import Backend
from realtime_client import RealtimeClient, connected_client
from security.keycloak_pages import reset_password

ORIGIN = "http://app.example:3000"


class ConnectedUsers(NamedTuple):
    """An organization and a member, with a socket each."""

    organizer: Person
    member: Person
    organizer_socket: RealtimeClient
    member_socket: RealtimeClient


@pytest.fixture
async def users(product: Client) -> AsyncIterator[ConnectedUsers]:
    organizer = await product.register("organization")
    member = await product.register()
    await product.wait_for_users(organizer, member)
    await product.allow_chat(member, organizer)
    url = product.servers.url("notifications")
    async with (
        connected_client(url, token=organizer.access, userId=organizer.id) as organizer_socket,
        connected_client(url, token=member.access, userId=member.id) as member_socket,
    ):
        yield ConnectedUsers(organizer, member, organizer_socket, member_socket)


@pytest.mark.journey
async def test_user_actions_are_pushed_to_sockets_and_listed(
    product: Client, users: ConnectedUsers
) -> None:
    organizer = users.organizer
    member = users.member
    path = f"/users/{member.id}/following"
    body = {"followedId": organizer.id}
    response = await product.interactions("POST", path, json=body, headers=member.auth)
    assert response.status_code == 201, response.text
    await users.organizer_socket.wait_for("follow")
    event_id = await product.create_event(organizer)
    await users.member_socket.wait_for("new_event")
    assert users.member_socket.events("new_event")[0]["metadata"]["eventId"] == event_id

    async def liked() -> bool:
        path = f"/events/{event_id}/likes"
        body = {"userId": member.id}
        response = await product.interactions("POST", path, json=body, headers=member.auth)
        return response.is_success

    await eventually(liked)
    await users.organizer_socket.wait_for("like")
    body = {"recipientId": organizer.id, "content": "Ci sono tavoli?"}
    path = f"/users/{member.id}/conversations"
    response = await product.chat("POST", path, json=body, headers=member.auth)
    assert response.status_code == 201, response.text
    for client in (users.organizer_socket, users.member_socket):
        await client.wait_for("message")
        metadata = client.events("message")[0]["metadata"]
        assert (metadata["message"], metadata["senderId"]) == ("Ci sono tavoli?", member.id)
    options = {"headers": organizer.auth}
    assert (await product.notifications("GET", "/unread-count", **options)).json() == 2
    page = (await product.notifications("GET", "/", **options)).json()["notifications"]
    assert [item["type"] for item in page["notifications"]] == ["like", "follow"]
    assert (page["total"], page["limit"], page["offset"], page["hasMore"]) == (2, 20, 0, False)
    assert (await product.notifications("GET", "/unread-count", **options)).json() == 0


@pytest.mark.journey
async def test_v2_api_marks_read_explicitly_and_validates_preferences(
    product: Client, users: ConnectedUsers
) -> None:
    organizer = users.organizer
    member = users.member
    path = "/v2/notifications"
    options = {"headers": member.auth}
    body = {"followedId": member.id}
    where = f"/users/{organizer.id}/following"
    response = await product.interactions("POST", where, json=body, headers=organizer.auth)
    assert response.status_code == 201, response.text
    await users.member_socket.wait_for("follow")
    number = users.member_socket.events("follow")[0]["number"]
    for _ in range(2):  # Listing does not mark notifications as read.
        page = (await product.notifications("GET", path, **options)).json()
        assert [(item["number"], item["read"]) for item in page["items"]] == [(number, False)]
        assert (page["unreadCount"], page["hasMore"]) == (1, False)
    for value in ("x", -1, 2**64):
        wrong = await product.notifications("PUT", f"{path}/read", json={"upTo": value}, **options)
        assert (wrong.status_code, wrong.json()["errors"][0]["field"]) == (400, "upTo")
    await product.notifications("PUT", f"{path}/read", json={"upTo": number}, **options)
    assert (await product.notifications("GET", path, **options)).json()["unreadCount"] == 0
    chosen = {"muted": ["like", "follow"]}
    response = await product.notifications("PUT", f"{path}/preferences", json=chosen, **options)
    assert sorted(response.json()["muted"]) == ["follow", "like"]
    wrong = await product.notifications(
        "PUT", f"{path}/preferences", json={"muted": ["message"]}, **options
    )
    assert (wrong.status_code, "muted" in wrong.json()["detail"]) == (400, True)


async def test_presence_is_visible_only_to_conversation_partners(
    product: Client, users: ConnectedUsers
) -> None:
    path = f"/users/{users.member.id}/is-online"

    async def online() -> bool:
        response = await product.notifications("GET", path, headers=users.organizer.auth)
        assert response.json()["userId"] == users.member.id
        return bool(response.json()["isOnline"])

    assert not await online()
    assert (
        users.organizer_socket.events("user-online")
        == users.member_socket.events("user-online")
        == []
    )
    await product.start_conversation(users.member, users.organizer)
    await eventually(online)
    await users.member_socket.socket.disconnect()

    async def is_offline() -> bool:
        return users.member.id in [
            item["userId"] for item in users.organizer_socket.events("user-offline")
        ]

    await eventually(is_offline)
    assert not await online()


async def test_sockets_close_when_their_login_session_ends(
    product: Client, users: ConnectedUsers
) -> None:
    person = users.member
    url = product.servers.url("notifications")
    login = {"username": person.email, "password": PASSWORD}
    other = (await product.users("POST", "/login", json=login)).json()
    async with connected_client(url, token=other["accessToken"]) as elsewhere:
        change = {
            "currentPassword": PASSWORD,
            "newPassword": "another-horse-8!",
            "confirmPassword": "another-horse-8!",
        }
        path = f"/{person.id}/password"
        response = await product.users("PUT", path, json=change, headers=person.auth)
        assert response.is_success, response.text
        await eventually(lambda: _refused(elsewhere))
        assert users.member_socket.connect_error is None
        token = {"refreshToken": person.refresh}
        assert (await product.users("POST", "/logout", json=token)).status_code == 204
        await eventually(lambda: _refused(users.member_socket))


async def test_password_reset_closes_sockets_of_earlier_sessions(
    product: Client, users: ConnectedUsers
) -> None:
    await reset_password(product, users.member, "third-horse-9!")
    await eventually(lambda: _refused(users.member_socket))
    assert users.organizer_socket.connect_error is None


async def _refused(client: RealtimeClient) -> bool:
    return client.connect_error == {"message": "you are not signed in any more"}


@pytest.mark.parametrize("query", ["limit=0", "limit=101", "offset=-1", "limit=x", "unreadOnly=no"])
async def test_invalid_list_parameters_are_rejected(backend: Backend, query: str) -> None:
    member = await backend.register()
    response = await backend.notifications("GET", f"/?{query}", headers=member.auth)
    assert (response.status_code, query.partition("=")[0] in response.json()["error"]) == (
        400,
        True,
    )


@pytest.mark.journey
async def test_gateway_sets_sticky_cookie_and_cors_headers(
    product: Client, users: ConnectedUsers
) -> None:
    path = "/socket.io/?EIO=4&transport=polling"
    response = await product.gateway("GET", path, host="notifications", headers={"Origin": ORIGIN})
    assert response.status_code == 200
    assert response.headers.get_list("access-control-allow-origin") == [ORIGIN]
    assert response.headers["access-control-allow-credentials"] == "true"
    assert "notifications_sticky=" in response.headers["set-cookie"]
    preflight = {"Origin": ORIGIN, "Access-Control-Request-Method": "GET"}
    preflight["Access-Control-Request-Headers"] = "authorization"
    response = await product.gateway("OPTIONS", "/", host="notifications", headers=preflight)
    assert response.headers["access-control-allow-origin"] == ORIGIN
    assert "authorization" in response.headers["access-control-allow-headers"].lower()
    # The web app updates preferences with PUT.
    assert "PUT" in response.headers["access-control-allow-methods"]
    site = product.servers.setup.paths
    url = f"http://127.0.0.1:{site.ports['gateway']}"
    headers = {"Host": f"notifications.{site.host}", "Origin": ORIGIN}
    async with connected_client(url, headers, token=users.member.access) as client:
        assert client.events("registered") == [{"userId": users.member.id}]
