"""The running product: what one does, the other hears at once, and through the gateway, too."""

from collections.abc import AsyncIterator
from typing import NamedTuple

import pytest

from client import PASSWORD, Client, Person, eventually, from_elsewhere
from hostile.keycloak_admin import Keycloak
from in_process.backend import Backend
from phone import Phone, phone
from services.kit.storage.mongo import Mongo

ORIGIN = "http://app.example:3000"


class Two(NamedTuple):
    """An organization and a member, with a socket each."""

    organizer: Person
    member: Person
    theirs: Phone
    mine: Phone


@pytest.fixture
async def two(product: Client) -> AsyncIterator[Two]:
    organizer = await product.register("organization")
    member = await product.register()
    await product.known(organizer, member)
    await product.reachable(member, organizer)
    url = product.servers.url("notifications")
    async with (
        phone(url, token=organizer.access, userId=organizer.id) as theirs,
        phone(url, token=member.access, userId=member.id) as mine,
    ):
        yield Two(organizer, member, theirs, mine)


@pytest.mark.journey
async def test_whatever_is_done_is_heard_and_listed(product: Client, two: Two) -> None:
    organizer = two.organizer
    member = two.member
    path = f"/users/{member.id}/following"
    body = {"followedId": organizer.id}
    answer = await product.interactions("POST", path, json=body, headers=member.auth)
    assert answer.status_code == 201, answer.text
    await two.theirs.has_heard("follow")
    event_id = await product.create_event(organizer)
    await two.mine.has_heard("new_event")
    assert two.mine.events("new_event")[0]["metadata"]["eventId"] == event_id

    async def liked() -> bool:
        path = f"/events/{event_id}/likes"
        body = {"userId": member.id}
        answer = await product.interactions("POST", path, json=body, headers=member.auth)
        return answer.is_success

    await eventually(liked)
    await two.theirs.has_heard("like")
    body = {"recipientId": organizer.id, "content": "Ci sono tavoli?"}
    path = f"/users/{member.id}/conversations"
    answer = await product.chat("POST", path, json=body, headers=member.auth)
    assert answer.status_code == 201, answer.text
    for one in (two.theirs, two.mine):
        await one.has_heard("message")
        metadata = one.events("message")[0]["metadata"]
        assert (metadata["message"], metadata["senderId"]) == ("Ci sono tavoli?", member.id)
    ask = {"headers": organizer.auth}
    assert (await product.notifications("GET", "/unread-count", **ask)).json() == 2
    page = (await product.notifications("GET", "/", **ask)).json()["notifications"]
    assert [one["type"] for one in page["notifications"]] == ["like", "follow"]
    assert (page["total"], page["limit"], page["offset"], page["hasMore"]) == (2, 20, 0, False)
    assert (await product.notifications("GET", "/unread-count", **ask)).json() == 0


@pytest.mark.journey
async def test_the_newer_list_is_the_clients_to_read_and_to_choose(
    product: Client, two: Two
) -> None:
    organizer = two.organizer
    member = two.member
    path = "/v2/notifications"
    ask = {"headers": member.auth}
    body = {"followedId": member.id}
    where = f"/users/{organizer.id}/following"
    answer = await product.interactions("POST", where, json=body, headers=organizer.auth)
    assert answer.status_code == 201, answer.text
    await two.mine.has_heard("follow")
    number = two.mine.events("follow")[0]["number"]
    for _ in range(2):  # reading it marks nothing
        page = (await product.notifications("GET", path, **ask)).json()
        assert [(one["number"], one["read"]) for one in page["items"]] == [(number, False)]
        assert (page["unreadCount"], page["hasMore"]) == (1, False)
    for word in ("x", -1, 2**64):
        wrong = await product.notifications("PUT", f"{path}/read", json={"upTo": word}, **ask)
        assert (wrong.status_code, wrong.json()["field"]) == (400, "upTo")
    await product.notifications("PUT", f"{path}/read", json={"upTo": number}, **ask)
    assert (await product.notifications("GET", path, **ask)).json()["unreadCount"] == 0
    chosen = {"muted": ["like", "follow"]}
    answer = await product.notifications("PUT", f"{path}/preferences", json=chosen, **ask)
    assert sorted(answer.json()["muted"]) == ["follow", "like"]
    wrong = await product.notifications(
        "PUT", f"{path}/preferences", json={"muted": ["message"]}, **ask
    )
    assert (wrong.status_code, "muted" in wrong.json()["detail"]) == (400, True)


async def test_presence_is_visible_only_to_conversation_partners(product: Client, two: Two) -> None:
    path = f"/users/{two.member.id}/is-online"

    async def online() -> bool:
        answer = await product.notifications("GET", path, headers=two.organizer.auth)
        assert answer.json()["userId"] == two.member.id
        return bool(answer.json()["isOnline"])

    assert not await online()
    assert two.theirs.events("user-online") == two.mine.events("user-online") == []
    await product.converse(two.member, two.organizer)
    await eventually(online)
    await two.mine.line.disconnect()

    async def gone() -> bool:
        return two.member.id in [one["userId"] for one in two.theirs.events("user-offline")]

    await eventually(gone)
    assert not await online()


async def test_sockets_end_with_the_session_that_they_began_with(product: Client, two: Two) -> None:
    person = two.member
    url = product.servers.url("notifications")
    login = {"username": person.email, "password": PASSWORD}
    other = (await product.users("POST", "/login", json=login)).json()
    async with phone(url, token=other["accessToken"]) as elsewhere:
        change = {
            "currentPassword": PASSWORD,
            "newPassword": "another-horse-8!",
            "confirmPassword": "another-horse-8!",
        }
        path = f"/{person.id}/password"
        answer = await product.users("PUT", path, json=change, headers=person.auth)
        assert answer.is_success, answer.text
        await eventually(lambda: _refused(elsewhere))
        assert two.mine.refusal is None
        token = {"refreshToken": person.refresh}
        assert (await product.users("POST", "/logout", json=token)).status_code == 204
        await eventually(lambda: _refused(two.mine))


async def test_a_password_that_is_reset_by_mail_ends_every_older_session(
    product: Client, two: Two
) -> None:
    person = two.member
    body = {"email": two.member.email}
    asked = await product.users("POST", "/password/forgotten", json=body, headers=from_elsewhere())
    assert asked.status_code == 202, asked.text
    mongo = Mongo(product.servers.environment("users")["MONGO_URL"], service="test")
    keycloak = Keycloak(product, product.http)
    path = "eventonight/users"
    (found,) = await keycloak.call("GET", f"{path}?exact=true&email={person.email}")

    async def expected() -> bool:
        return await mongo["resets"].find_one({"_id": found["id"]}) is not None

    await eventually(expected)
    await mongo.close()
    # What Keycloak's page does for who does not tick the box that signs others out.
    new = {"type": "password", "value": "third-horse-9!", "temporary": False}
    await keycloak.call("PUT", f"{path}/{found['id']}/reset-password", new)
    await eventually(lambda: _refused(two.mine))
    assert two.theirs.refusal is None


async def _refused(one: Phone) -> bool:
    return one.refusal == {"message": "you are not signed in any more"}


@pytest.mark.parametrize("query", ["limit=0", "limit=101", "offset=-1", "limit=x", "unreadOnly=no"])
async def test_a_bad_page_is_refused(backend: Backend, query: str) -> None:
    member = await backend.register()
    answer = await backend.notifications("GET", f"/?{query}", headers=member.auth)
    assert (answer.status_code, query.partition("=")[0] in answer.json()["error"]) == (400, True)


@pytest.mark.journey
async def test_the_gateway_keeps_a_client_on_one_replica_and_lets_pages_in(
    product: Client, two: Two
) -> None:
    path = "/socket.io/?EIO=4&transport=polling"
    answer = await product.gateway("GET", path, host="notifications", headers={"Origin": ORIGIN})
    assert answer.status_code == 200
    assert answer.headers.get_list("access-control-allow-origin") == [ORIGIN]
    assert answer.headers["access-control-allow-credentials"] == "true"
    assert "notifications_sticky=" in answer.headers["set-cookie"]
    asked = {"Origin": ORIGIN, "Access-Control-Request-Method": "GET"}
    asked["Access-Control-Request-Headers"] = "authorization"
    answer = await product.gateway("OPTIONS", "/", host="notifications", headers=asked)
    assert answer.headers["access-control-allow-origin"] == ORIGIN
    assert "authorization" in answer.headers["access-control-allow-headers"].lower()
    # What pages choose is sent with it.
    assert "PUT" in answer.headers["access-control-allow-methods"]
    site = product.servers.setup.site
    url = f"http://127.0.0.1:{site.ports['gateway']}"
    headers = {"Host": f"notifications.{site.host}", "Origin": ORIGIN}
    async with phone(url, headers, token=two.member.access) as one:
        assert one.events("registered") == [{"userId": two.member.id}]
