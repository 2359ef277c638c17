"""What an API key can reach, and when it stops working."""

import json
import re
from datetime import timedelta
from typing import Any

import httpx
import pytest

import routes
from client import Person, eventually
from in_process.backend import Backend
from realtime_client import connect_error
from security.steps import notice_email, object_to
from services.contracts.api_keys import KEY_PERMISSIONS
from services.contracts.security import STEP_UP_HEADER, NoticeKind
from services.contracts.teams import HEADER, Permission
from services.kit.http.download_links import PREFERENCE
from services.kit.identity import memberships
from services.kit.runtime.clock import utc_now
from services.ticketing.core.application import bulk_guard
from services.users.application.api_keys import models
from services.users.application.team_models import Access
from services.users.storage.accounts import COUNTERS
from services.users.storage.api_keys import API_KEYS
from services.users.storage.teams import MongoTeams
from teams.steps import create_key, key_auth, post_key, verified
from teams.test_matrix import DECLARED, set_access

Key = dict[str, Any]
ALL = sorted(KEY_PERMISSIONS)
INVALID = (401, "invalid-api-key")
DENIED = (403, "permission-denied")
OK = (200, None)


@pytest.fixture(autouse=True)
def _uncached_memberships(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(memberships, "TIMEOUT_SECONDS", 30)
    monkeypatch.setattr(memberships, "CACHE_SECONDS", 0)


@pytest.fixture
async def club(backend: Backend) -> Person:
    return await verified(backend, "organization")


async def add_member(backend: Backend, club: Person, role: str) -> Person:
    member = await backend.register()
    await set_access(backend, club, member, Access(role))
    return member


def outcome(response: httpx.Response) -> tuple[int, str | None]:
    return response.status_code, response.json().get("code")


async def list_orders(backend: Backend, key: Key) -> httpx.Response:
    path = f"/organizations/{key['organizationId']}/orders"
    return await backend.ticketing("GET", path, headers=key_auth(key))


async def listed_keys(backend: Backend, club: Person) -> Any:
    path = f"/organizations/{club.id}/api-keys"
    return (await backend.users("GET", path, headers=club.auth)).json()["keys"]


async def revoke(backend: Backend, club: Person, key: Key) -> None:
    path = f"/organizations/{club.id}/api-keys/{key['id']}"
    (await backend.users("DELETE", path, headers=club.auth)).raise_for_status()


async def audit_log(backend: Backend, club: Person) -> Any:
    await backend.drain()
    path = f"/organizations/{club.id}/audit-log"
    return (await backend.users("GET", path, headers=club.auth)).json()["items"]


async def sold_event(backend: Backend, club: Person, buyer: Person) -> tuple[str, str, str]:
    """Return the IDs of a new event, its ticket type and a paid order."""
    event_id = await backend.create_event(club)
    type_id = await backend.sell(club, event_id)
    return event_id, type_id, (await backend.buy(buyer, type_id))["id"]


async def test_secret_is_shown_once_and_not_stored(backend: Backend, club: Person) -> None:
    response = await post_key(backend, club, "read-orders")
    key = response.json()
    assert response.headers["cache-control"] == "no-store"
    assert "lastUsedAt" not in key
    assert outcome(await list_orders(backend, key)) == OK
    assert outcome(await list_orders(backend, key | {"secret": key["secret"] + "x"})) == INVALID

    (listed,) = await listed_keys(backend, club)
    assert "secret" not in listed
    assert key["secret"].endswith(listed["hint"])
    assert listed["lastUsedAt"] >= listed["createdAt"]
    for collection in (API_KEYS, "outbox"):
        rows = await backend.databases["users"][collection].find().to_list()
        assert key["secret"] not in json.dumps(rows, default=str)


async def test_creation_needs_step_up_and_the_creators_permissions(
    backend: Backend, club: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    with backend.without_step_up():
        assert outcome(await post_key(backend, club, "read-orders")) == (403, "step-up-required")
    manager = await add_member(backend, club, "manager")
    assert outcome(await post_key(backend, club, "read-finances", by=manager)) == DENIED
    await create_key(backend, club, "read-orders", by=manager)
    monkeypatch.setattr(models, "MAX_KEYS", 1)
    assert outcome(await post_key(backend, club, "read-orders")) == (409, "too-many-api-keys")


async def test_invalid_terms_are_rejected_with_their_field(backend: Backend, club: Person) -> None:
    cases: list[tuple[str, str, dict[str, Any]]] = [
        ("permissions", "manage-team", {}),
        ("permissions", "manage-payouts", {}),
        ("permissions", "manage-integrations", {}),
        ("permissions", "everything", {}),
        ("permissions", "manage-audience", {"eventIds": ["event"]}),
        ("eventIds", "read-orders", {"eventIds": []}),
        ("eventIds", "read-orders", {"eventIds": ["a/b"]}),
        ("name", "read-orders", {"name": " "}),
        ("expiresInDays", "read-orders", {"expiresInDays": 366}),
        ("requestsPerMinute", "read-orders", {"requestsPerMinute": 0}),
    ]
    for field, permission, fields in cases:
        response = await post_key(backend, club, permission, **fields)
        assert response.status_code == 400, field
        assert field in response.json()["detail"]
    assert await listed_keys(backend, club) == []


async def test_key_for_one_event_reaches_no_other_event_and_no_keys(
    backend: Backend, club: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    buyer = await backend.register()
    event_id, _, order_id = await sold_event(backend, club, buyer)
    other_event_id, _, other_order_id = await sold_event(backend, club, buyer)
    key = await create_key(backend, club, "read-orders", eventIds=[event_id])
    headers = key_auth(key)

    # A key cannot step up, so the hourly limit on rows would stop every large export.
    monkeypatch.setattr(bulk_guard, "ROWS_PER_HOUR", 0)
    assert [order["id"] for order in (await list_orders(backend, key)).json()["items"]] == [
        order_id
    ]
    for path in (
        f"/events/{other_event_id}/orders",
        f"/orders/{other_order_id}",
        f"/events/{event_id}/sales",
    ):
        assert outcome(await backend.ticketing("GET", path, headers=headers)) == DENIED, path
    path = f"/organizations/{club.id}/api-keys"
    body = {"name": "Wider", "permissions": ["read-orders"]}
    assert (await backend.users("GET", path, headers=headers)).status_code == 403
    assert (await backend.users("POST", path, json=body, headers=headers)).status_code == 403


async def test_key_acts_for_no_other_organization_and_is_no_buyer(
    backend: Backend, club: Person
) -> None:
    other = await verified(backend, "organization")
    await set_access(backend, other, club, Access("owner"))
    _, _, order_id = await sold_event(backend, other, club)
    key = await create_key(backend, club, *ALL)
    headers = key_auth(key)

    for path, extra in (
        (f"/orders/{order_id}", {}),
        (f"/organizations/{other.id}/orders", {}),
        (f"/organizations/{club.id}/orders", {HEADER: other.id}),
    ):
        response = await backend.ticketing("GET", path, headers=headers | extra)
        assert response.status_code in {403, 404}, path
    await revoke(backend, other, key)
    assert outcome(await list_orders(backend, key)) == OK


async def test_every_closed_route_rejects_a_key_with_all_permissions(
    backend: Backend, club: Person
) -> None:
    headers = key_auth(await create_key(backend, club, *ALL))
    for route in routes.all_routes():
        access = DECLARED.get(route.name)
        if route.needs_token and not (access and access.allows_keys):
            url = backend.servers.url(route.service) + re.sub(r"{\w+}", club.id, route.path)
            response = await backend.http.request(route.method, url, headers=headers, auth=None)
            assert response.status_code == 403, route.name
            assert "not available to API keys" in response.text, route.name


async def test_key_opens_no_socket(backend: Backend, club: Person) -> None:
    key = await create_key(backend, club, *ALL)
    error = await connect_error(backend.servers.url("notifications"), token=key["secret"])
    assert "token" in str(error)


def test_routes_that_issue_credentials_or_control_money_are_closed_to_keys() -> None:
    closed = re.compile(
        r"POST .*/(devices|promoters|secret|invitations|onboarding|dashboard-link|test)$"
        r"|PUT .*/seller$|/(api-keys|members|team|audit-log|leftovers)\b"
    )
    matching = {name: access for name, access in DECLARED.items() if closed.search(name)}
    assert len(matching) > 15
    assert [name for name, access in matching.items() if access.allows_keys] == []


async def test_key_cannot_step_up_cause_mass_refunds_or_pass_on_access(
    backend: Backend, club: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    event_id, type_id, order_id = await sold_event(backend, club, await backend.register())
    co_host = await backend.register("organization")
    key = await create_key(backend, club, *ALL)
    step_up_token = (await backend.stepped_up(club))[STEP_UP_HEADER]
    headers = key_auth(key) | {STEP_UP_HEADER: step_up_token}
    monkeypatch.setattr(bulk_guard, "REFUNDS_PER_HOUR", 0)
    as_key = Person(club.id, club.username, club.email, club.role, access=key["secret"], refresh="")

    responses = [
        await backend.events("DELETE", f"/{event_id}", headers=headers),
        await backend.ticketing("DELETE", f"/ticket-types/{type_id}", headers=headers),
        await backend.ticketing("POST", f"/orders/{order_id}/refund", json={}, headers=headers),
        await backend.post_event(as_key, collaboratorIds=[co_host.id]),
        await backend.ticketing(
            "GET", f"/events/{event_id}/promo-codes/csv", headers=headers | {"Prefer": PREFERENCE}
        ),
    ]
    for response in responses:
        assert response.status_code == 403, response.url
        assert "an API key cannot" in response.text


async def test_key_reads_a_draft_and_leaves_it_in_no_cache(backend: Backend, club: Person) -> None:
    event_id = await backend.create_event(club, status="DRAFT")
    headers = key_auth(await create_key(backend, club, Permission.READ_EVENTS))
    assert (await backend.events("GET", f"/{event_id}", headers=headers)).status_code == 200
    assert (await backend.events("GET", f"/{event_id}")).is_client_error


async def test_revocation_reaches_every_service_and_the_audit_log_names_the_key(
    backend: Backend, club: Person
) -> None:
    key = await create_key(backend, club, *ALL)
    paths = {
        "users": f"/{club.id}",
        "events": "/series",
        "ticketing": f"/organizations/{club.id}/orders",
        "interactions": f"/organizations/{club.id}/reviews",
        "notifications": "/campaigns",
    }

    async def statuses() -> set[int]:
        urls = [backend.servers.url(service) + path for service, path in paths.items()]
        return {(await backend.http.get(url, headers=key_auth(key))).status_code for url in urls}

    assert await statuses() == {200}
    await revoke(backend, club, key)
    assert await statuses() == {401}
    assert await listed_keys(backend, club) == []

    entries = await audit_log(backend, club)
    assert [entry["apiKeyName"] for entry in entries if "apiKeyId" in entry] == ["Accounting"]
    named = {entry["action"] for entry in entries if entry.get("targetName") == "Accounting"}
    assert named == {"api-key.create", "api-key.revoke"}


async def test_rate_limit_covers_all_services_and_no_other_key(
    backend: Backend, club: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(models, "RATE_WINDOW", timedelta(hours=1))
    key = await create_key(backend, club, "read-orders", "read-events", requestsPerMinute=1)
    assert outcome(await backend.events("GET", "/series", headers=key_auth(key))) == OK
    for _ in range(3):
        response = await list_orders(backend, key)
        assert outcome(response) == (429, "too-many-requests")
        assert 0 < int(response.headers["retry-after"]) <= 3_600
    # Only the first rejected request has reached the users service.
    counter = await backend.databases["users"][COUNTERS].find_one({"_id": f"api-key:{key['id']}"})
    assert (counter or {})["count"] == 2
    assert outcome(await list_orders(backend, await create_key(backend, club, "read-orders"))) == OK


async def test_expired_key_is_rejected_and_still_listed(backend: Backend, club: Person) -> None:
    key = await create_key(backend, club, "read-orders")
    change = {"$set": {"expiresAt": utc_now()}}
    await backend.databases["users"][API_KEYS].update_one({"_id": key["id"]}, change)
    assert outcome(await list_orders(backend, key)) == INVALID
    assert [listed["status"] for listed in await listed_keys(backend, club)] == ["expired"]


async def test_key_loses_permissions_with_its_creator_and_does_not_return(
    backend: Backend, club: Person
) -> None:
    owner = await add_member(backend, club, "owner")
    key = await create_key(backend, club, "read-orders", "read-finances", by=owner)

    async def change_role(role: str) -> None:
        path = f"/organizations/{club.id}/members/{owner.id}"
        response = await backend.users("PUT", path, json={"role": role}, headers=club.auth)
        response.raise_for_status()

    await change_role("manager")
    path = f"/organizations/{club.id}/balance"
    assert outcome(await backend.ticketing("GET", path, headers=key_auth(key))) == DENIED
    assert outcome(await list_orders(backend, key)) == OK
    await change_role("finance")
    await change_role("owner")
    assert outcome(await list_orders(backend, key)) == INVALID


async def test_removal_revokes_only_the_members_keys(backend: Backend, club: Person) -> None:
    manager = await add_member(backend, club, "manager")
    key = await create_key(backend, club, "read-orders", by=manager)
    own_key = await create_key(backend, club, "read-orders")
    path = f"/organizations/{club.id}/members/{manager.id}"
    await backend.users("DELETE", path, headers=club.auth)
    await set_access(backend, club, manager, Access("manager"))
    assert outcome(await list_orders(backend, key)) == INVALID
    assert outcome(await list_orders(backend, own_key)) == OK


async def test_key_stops_if_an_older_release_changes_the_team(
    backend: Backend, club: Person
) -> None:
    manager = await add_member(backend, club, "manager")
    key = await create_key(backend, club, "read-orders", by=manager)
    for access in (Access("manager", ("event",)), None):
        await set_access(backend, club, manager, access)
        assert outcome(await list_orders(backend, key)) == INVALID


async def test_key_stops_while_its_creator_or_organization_is_suspended(
    backend: Backend, club: Person
) -> None:
    manager = await add_member(backend, club, "manager")
    key = await create_key(backend, club, "read-events", by=manager)
    for account in (manager, club):
        await backend.restrict("profile", account.id, "suspend")
        response = await backend.events("GET", "/series", headers=key_auth(key))
        assert outcome(response) == (403, "account-suspended")
        await backend.restrict("profile", account.id)
    assert outcome(await backend.events("GET", "/series", headers=key_auth(key))) == OK


async def test_key_is_paused_by_a_second_factor_policy_or_a_scheduled_deletion(
    backend: Backend, club: Person
) -> None:
    manager = await add_member(backend, club, "manager")
    weak = await create_key(backend, club, "read-orders", by=manager)
    strong = await create_key(backend, club, "read-orders", by=backend.with_second_factor(manager))
    await MongoTeams(backend.databases["users"]).try_set_second_factor_policy(
        club.id, required=True
    )
    assert outcome(await list_orders(backend, weak)) == (403, "api-key-paused")
    assert [key["status"] for key in await listed_keys(backend, club)] == ["paused", "active"]

    (await backend.users("DELETE", f"/{club.id}", headers=club.auth, auth=None)).raise_for_status()
    assert outcome(await list_orders(backend, strong)) == (403, "api-key-paused")


async def test_objection_to_the_notice_revokes_the_key(backend: Backend, club: Person) -> None:
    manager = await add_member(backend, club, "manager")
    key = await create_key(backend, club, "read-orders", by=manager)
    email = await notice_email(backend, club, NoticeKind.API_KEY_CREATED)
    assert "Accounting" in email["paragraphs"][0]
    (await object_to(backend, email)).raise_for_status()

    async def is_revoked() -> bool:
        return outcome(await list_orders(backend, key)) == INVALID

    await eventually(is_revoked)


async def test_recovery_of_a_stolen_account_revokes_its_recent_keys(
    backend: Backend, club: Person
) -> None:
    old = await create_key(backend, club, "read-orders")
    since = utc_now() - timedelta(days=1)
    change = {"$set": {"createdAt": since - timedelta(days=1)}}
    await backend.databases["users"][API_KEYS].update_one({"_id": old["id"]}, change)
    recent = await create_key(backend, club, "read-orders")
    teams = backend.dependency("users", "teams")
    await teams.transaction(lambda: teams.revoke_recent_grants(club.id, since))
    assert outcome(await list_orders(backend, recent)) == INVALID
    assert outcome(await list_orders(backend, old)) == OK


async def test_keys_are_exported_and_erased(backend: Backend, club: Person) -> None:
    manager = await add_member(backend, club, "manager")
    key = await create_key(backend, club, "read-orders", by=manager)
    own_key = await create_key(backend, club, "read-orders")
    service = await backend.service()
    for person in (manager, club):
        export = await backend.users("GET", f"/internal/people/{person.id}", headers=service)
        assert key["hint"] in export.text
        assert "digest" not in export.text
    rows = backend.databases["users"][API_KEYS]

    await backend.delete_account(manager)
    assert outcome(await list_orders(backend, key)) == INVALID
    assert await rows.count_documents({"createdBy": manager.id}) == 0
    assert "api-key.revoke" in {entry["action"] for entry in await audit_log(backend, club)}
    await backend.delete_account(club)
    assert outcome(await list_orders(backend, own_key)) == INVALID
    assert await rows.count_documents({"organizationId": club.id}) == 0
