"""What people do, through the ingress port, and what a second installation changes: nothing."""

import re
import uuid
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from client import eventually, picture
from e2e.cluster import Cluster, Object, Public
from e2e.journey import follow, published, purchase
from phone import phone
from services.catalogue import CONTEXTS

CHARTS = Path(__file__).parents[1] / "charts"
KINDS = (
    "deployments,statefulsets,services,configmaps,secrets,serviceaccounts,jobs,ingresses,"
    "poddisruptionbudgets,networkpolicies,roles,rolebindings,persistentvolumeclaims,eventonights"
)


@pytest.mark.smoke
async def test_a_night_is_published_found_and_its_poster_seen(public: Public) -> None:
    organizer = await public.register("organization")
    member = await public.register()
    title = f"Notte {uuid.uuid4().hex[:8]}"
    poster = picture(size=(120, 160))
    event_id = await published(public, organizer, title, poster)

    async def found() -> list[Object]:
        answer = await public("GET", "/api/events/search", params={"query": title})
        assert answer.status_code == 200, answer.text
        return [one for one in answer.json()["items"] if one["eventId"] == event_id]

    (night,) = await eventually(found)
    assert night["title"] == title
    place, _, path = str(night["poster"]).removeprefix("http://").partition("/")
    assert place == f"media.{public.host}"
    seen = await public("GET", f"/{path}", service="media")
    assert seen.status_code == 200
    assert seen.headers["content-type"] == "image/jpeg"
    assert seen.content == poster
    again = await public(
        "POST", "/login", service="users", json={"username": member["username"], "password": "no"}
    )
    assert again.status_code == 401


async def test_who_follows_is_shown_the_next_night_and_why(public: Public) -> None:
    organizer = await public.register("organization")
    member = await public.register()
    auth = {"Authorization": f"Bearer {member['accessToken']}"}
    await follow(public, member, organizer)
    event_id = await published(public, organizer, "Notte", picture())

    async def reasons() -> list[Object]:
        answer = await public("GET", "/feed", service="events", headers=auth)
        assert answer.status_code == 200, answer.text
        return [
            reason
            for one in answer.json()["items"]
            if one["eventId"] == event_id
            for reason in one["reasons"]
            if reason["code"] == "FOLLOWED_ORGANIZATION"
        ]

    (reason,) = await eventually(reasons)
    assert [user["userId"] for user in reason["users"]] == [organizer["id"]]


async def test_a_member_asks_and_is_answered(public: Public) -> None:
    organizer = await public.register("organization")
    member = await public.register()
    path = f"/users/{member['id']}/conversations"
    words = "Ci sono ancora tavoli?"
    auth = {"Authorization": f"Bearer {member['accessToken']}"}
    body = {"recipientId": organizer["id"], "content": words}

    async def asked() -> Object | None:
        answer = await public("POST", path, service="chat", json=body, headers=auth)
        # Until chat has heard of both accounts.
        assert answer.status_code in {201, 400}, answer.text
        return answer.json() if answer.status_code == 201 else None

    chat = (await eventually(asked))["conversationId"]
    theirs = {"Authorization": f"Bearer {organizer['accessToken']}"}
    path = f"/users/{organizer['id']}/conversations"
    listed = (await public("GET", path, service="chat", headers=theirs)).json()["items"]
    assert [(one["id"], one["lastMessage"]["content"]) for one in listed] == [(chat, words)]
    path = f"{path}/{chat}/messages"
    async with phone(
        public.address, public.at("notifications"), token=member["accessToken"]
    ) as one:
        answer = await public("POST", path, service="chat", json={"content": "Due"}, headers=theirs)
        assert answer.status_code == 201, answer.text

        # Who writes hears it, too, on their other devices: the question may come only now.
        async def answered() -> bool:
            return "Due" in {told["metadata"]["message"] for told in one.events("message")}

        await eventually(answered)
    unread = await public(
        "GET", f"/users/{member['id']}/unread/count", service="chat", headers=auth
    )
    assert unread.json() == {"unreadCount": 1}


@pytest.mark.smoke
async def test_a_ticket_is_bought_on_the_payment_page_and_lets_one_in(public: Public) -> None:
    organizer = await public.register("organization")
    member = await public.register()
    event_id = await published(public, organizer, "Notte", picture())
    theirs = {"Authorization": f"Bearer {organizer['accessToken']}"}
    mine = {"Authorization": f"Bearer {member['accessToken']}"}
    body = await purchase(public, organizer, member, event_id, quantity=1)
    path = "/checkout-sessions"
    begun = await public("POST", path, service="ticketing", json=body, headers=mine)
    assert begun.status_code == 201, begun.text
    page = urlsplit(begun.json()["redirectUrl"])
    assert page.netloc == f"payments.{public.host}"
    assert (await public("GET", page.path, service="payments")).status_code == 200
    paid = await public("POST", page.path, service="payments", data={"do": "pay"})
    assert paid.status_code == 303

    async def ticket() -> str:
        path = f"/users/{member['id']}/tickets"
        found = (await public("GET", path, service="ticketing", headers=mine)).json()["items"]
        return next((one["id"] for one in found if one["status"]["value"] == "ACTIVE"), "")

    path = f"/tickets/{await eventually(ticket)}/verify"
    let_in = [await public("PUT", path, service="ticketing", headers=theirs) for _ in range(2)]
    assert [one.json() for one in let_in] == [True, False]
    assert (await public("GET", "/v1/refunds", service="payments")).status_code == 404


@pytest.mark.smoke
async def test_what_is_private_stays_inside(public: Public) -> None:
    for service in CONTEXTS:
        for path in ("/metrics", "/internal/x", "/Metrics"):
            by_host = await public("GET", path, service=service)
            by_path = await public("GET", f"/api/{service}{path}")
            assert by_host.status_code == by_path.status_code == 404, (service, path)


async def test_accounts_have_keycloaks_own_pages(public: Public) -> None:
    path = "/realms/eventonight/.well-known/openid-configuration"
    answer = await public("GET", path, service="auth")
    assert answer.json()["issuer"] == f"http://auth.{public.host}/realms/eventonight"


@pytest.mark.smoke
async def test_the_web_app_is_on_the_host_itself(public: Public) -> None:
    page = (await public("GET", "/it/explore")).text
    assert '<html lang="it"' in page
    scripts = re.findall(r'"(/assets/[^"]+\.js)"', page)
    assert scripts
    for script in scripts:
        assert (await public("GET", script)).status_code == 200, script
    # The page about one machine is on one machine only.
    assert (await public("GET", "/dev")).status_code == 404
    for name in CONTEXTS:
        assert (await public("GET", f"/api/{name}/docs")).status_code == 200


def versions(cluster: Cluster) -> dict[str, str]:
    return {
        f"{one['kind']}/{one['metadata']['name']}": one["metadata"]["resourceVersion"]
        for one in cluster.items(KINDS)
        if not one["metadata"]["name"].startswith("sh.helm.release")
    }


@pytest.mark.smoke
def test_installing_twice_changes_nothing(cluster: Cluster) -> None:
    cluster.at_rest()
    before = versions(cluster)
    assert len(before) > 40
    pods = {one["metadata"]["uid"] for one in cluster.items("pods")}
    for chart, release in (("eventonight-operator", "etn-operator"), ("eventonight", "etn")):
        cluster.helm("upgrade", release, str(CHARTS / chart), "--reuse-values", seconds=120)
    assert versions(cluster) == before
    assert {one["metadata"]["uid"] for one in cluster.items("pods")} == pods
