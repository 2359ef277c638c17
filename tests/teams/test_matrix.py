"""The authorization matrix for team members, generated from `ROLE_PERMISSIONS` and the routes."""

import re
from collections.abc import Awaitable, Callable, Iterator
from datetime import timedelta
from pathlib import Path

import httpx
import pytest
from litestar.routes import HTTPRoute

import routes
from client import Person
from contracts.tables import Right, rights
from in_process.backend import Backend
from scene import RouteCase, Scene, build_request
from services import catalogue
from services.contracts.messages import ActionAudited
from services.contracts.teams import ROLE_PERMISSIONS, Permission, TeamRole
from services.kit import audit
from services.kit.http.teams import OPTION, TeamAccess
from services.kit.identity import memberships
from services.kit.messaging import outbox
from services.users.application.api_keys import models as key_models
from services.users.application.team_models import Access
from services.users.storage.audit_log import AUDIT_LOG
from services.users.storage.teams import MongoTeams
from teams.steps import acting_for, create_key, key_auth, verified

GUIDE = Path(__file__).parents[2] / "docs/guides/teams.md"
OTHER_EVENT = "00000000-0000-4000-8000-000000000001"
# These routes respond to a member who is limited to other events, but include none of the events.
NOT_ABOUT_ONE_EVENT = {
    "users GET /{user_id}",
    "events GET /search",
    "events GET /venues",
    "events GET /artists",
    "events POST /artists",
    "events GET /artists/{artist_id}",
    "events GET /cities",
    "events GET /addresses",
    "interactions GET /organizations/{organization_id}/reviews",
    "ticketing GET /organizations/{organization_id}/webhook-events",
    "ticketing GET /organizations/{user_id}/disputes",
    "ticketing GET /organizations/{user_id}/events",
    "ticketing GET /organizations/{user_id}/orders",
    "ticketing GET /organizations/{user_id}/orders/csv",
}
ACCOUNT_ONLY = {
    "users DELETE /{user_id}",
    "users PUT /{user_id}/password",
    "users POST /{user_id}/email-change",
    "users GET /{user_id}/export",
    "users GET /memberships",
    "users POST /invitations/acceptance",
    "events GET /calendar",
    "ticketing POST /checkout-sessions",
    "ticketing GET /orders/{order_id}/pdf",
    "ticketing POST /orders/{order_id}/return",
    "ticketing GET /tickets/{ticket_id}",
    "ticketing GET /tickets/{ticket_id}/pdf",
    "ticketing GET /users/{user_id}/orders",
    "ticketing GET /users/{user_id}/tickets",
}
# The scan log records who made these changes, so the audit log does not.
IN_SCAN_LOG = {
    "ticketing POST /admission",
    "ticketing PUT /tickets/{ticket_id}/verify",
    "ticketing POST /tickets/{ticket_id}/admission",
    "ticketing DELETE /tickets/{ticket_id}/admission",
}
# The example request of these routes changes nothing, so it has no audit entry.
WITHOUT_EFFECT = {"users PUT /organizations/{organization_id}/second-factor-policy"}
# Lists of other people's names. Like a write or a download, reading one is audited.
LISTS_OF_PEOPLE = re.compile(
    r"ticketing GET .*/(attendees|orders|guests|complimentary-tickets|waiting-list"
    r"|scans|conflicts|overrides|contacts|bars|table-bookings)"
)
# The write routes of events and ticketing that are open to neither teams nor administrators.
NOT_FOR_ORGANIZERS = re.compile(
    r"events \w+ /(calendar|artists/{artist_id}/follow|feed/muted)"
    r"|ticketing \w+ /(internal|webhooks|carts|checkout-sessions|guest-checkout)(/.*)?"
    r"|ticketing POST /events/{event_id}/guest-messages"
    r"|ticketing \w+ /(unsubscribe/.*|users/{user_id}/subscriptions/.*|events/.*/sale-alert)"
    r"|ticketing \w+ /(transfers/.*|transfer-preview|transfer-acceptance)"
    r"|ticketing \w+ /(tickets|orders)/{\w+}/(return|resale|transfer|google-pass)"
    r"|ticketing \w+ /ticket-types/{type_id}/waiting-list-(entry|offer)"
    # `test_audit.py` covers the pairing and the overrides of a device.
    r"|ticketing POST /door/(pairing|sync|scans|scan-batches|order-lookup)"
    r"|ticketing POST /door/redemption(s|-batches)"
    r"|ticketing POST /door/box-office/.*"
)
CAUSE_REFUNDS = {
    "events PUT /{event_id}",
    "events DELETE /{event_id}",
    "events PUT /{event_id}/publication",
    "events DELETE /{event_id}/publication",
    "events POST /series",
    "events PATCH /series/{series_id}",
    "events POST /series/{series_id}/nights",
    "events POST /series/{series_id}/decisions",
    "ticketing DELETE /ticket-types/{type_id}",
    "ticketing DELETE /events/{event_id}/ticket-types",
    "ticketing PUT /events/{event_id}/refund-policy",
    "ticketing PUT /events/{event_id}/sale-setup",
    "ticketing POST /events/{event_id}/refund",
    "ticketing POST /orders/{order_id}/disputes/{dispute_id}/response",
    "ticketing POST /orders/{order_id}/refund",
    "ticketing POST /orders/{order_id}/refund/retry",
}


def declarations() -> Iterator[tuple[str, TeamAccess]]:
    for service in catalogue.CONTEXTS:
        for route in routes.app(service).routes:
            for handler in route.route_handlers if isinstance(route, HTTPRoute) else ():
                if OPTION in handler.opt:
                    for method in handler.http_methods:
                        yield f"{service} {method} {route.path_format or '/'}", handler.opt[OPTION]


DECLARED = dict(declarations())
# A route's last row is its most private case, such as a draft.
ROWS = {
    row.route: row
    for row in rights()
    if row.route in DECLARED
    and row.case != "as oneself"
    and not (row.case and row.cells["owner"] == row.cells["organization"] == "404")
}


@pytest.fixture(scope="module")
async def team_scene(backend: Backend) -> Scene:
    return await Scene.of(backend)


@pytest.fixture(scope="module")
async def member(backend: Backend) -> Person:
    return await verified(backend)


async def set_access(
    backend: Backend, organization: Person, member: Person, access: Access | None
) -> None:
    teams = MongoTeams(backend.databases["users"])
    if stored := await teams.member(organization.id, member.id):
        await teams.remove_member(stored)
    if access is not None:
        await teams.add_member(organization.id, member.id, access)


def is_audited(row: Right) -> bool:
    if row.method == "GET":
        return row.path.endswith(("/csv", "/pdf")) or bool(LISTS_OF_PEOPLE.fullmatch(row.route))
    return row.route not in IN_SCAN_LOG | WITHOUT_EFFECT


async def count_audit_entries(backend: Backend, service: str) -> int:
    messages = backend.databases[service][outbox.COLLECTION]
    return await messages.count_documents({"routingKey": ActionAudited.routing_key})


Send = Callable[[Access | None], Awaitable[httpx.Response]]


async def prepare(
    backend: Backend, scene: Scene, member: Person, row: Right
) -> tuple[Send, tuple[str, ...]]:
    """Return a function that sends a valid request with some access, and the organizer's events."""
    caller = "collaborator" if row.cells["owner"] in {"403", "404"} else "owner"
    call = await build_request(
        row.route, scene, RouteCase(row.path, caller, row.case, allowed=True)
    )
    organization = call.caller or scene.users[caller]
    headers = {**call.headers, **acting_for(organization, member)}
    url = backend.servers.url(row.service) + call.path

    async def send(access: Access | None) -> httpx.Response:
        await set_access(backend, organization, member, access)
        return await backend.http.request(row.method, url, headers=headers, **call.options)

    event_ids = await backend.databases["events"]["events"].distinct(
        "_id", {"creatorId": scene.owner.id}
    )
    # Some requests are about an event that only their own service knows.
    return send, (*event_ids, *call.path.split("/"))


@pytest.mark.parametrize("row", ROWS.values(), ids=ROWS)
async def test_route_admits_exactly_the_roles_and_events_in_the_table(
    backend: Backend, team_scene: Scene, member: Person, row: Right, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(memberships, "CACHE_SECONDS", 0)
    # Without the cache, each request makes a lookup, and a busy machine would fail one of them.
    monkeypatch.setattr(memberships, "TIMEOUT_SECONDS", 30)
    monkeypatch.setattr(audit, "VIEW_INTERVAL", timedelta(0))
    declared = DECLARED[row.route]
    send, event_ids = await prepare(backend, team_scene, member, row)
    allowed = [role for role in TeamRole if declared.permissions <= ROLE_PERMISSIONS[role]]
    weakest = allowed[-1]

    assert (await send(None)).status_code == 403
    for role in set(TeamRole) - set(allowed):
        assert (await send(Access(role))).status_code == 403, role

    response = await send(Access(weakest, (OTHER_EVENT,)))
    if row.route in NOT_ABOUT_ONE_EVENT:
        assert response.status_code in {200, 201}
        owned_ids = [key for key in event_ids if len(key) == len(OTHER_EVENT)]
        assert not [key for key in owned_ids if key in response.text and key != team_scene.owner.id]
    else:
        assert response.status_code == 403

    is_organization_wide = "{event_id}" not in row.path and not declared.checks_event
    if row.method != "GET" and response.is_success:
        # Repeating the same write would change nothing, and leave no audit entry.
        send, _ = await prepare(backend, team_scene, member, row)
    audited = await count_audit_entries(backend, row.service)
    response = await send(Access(weakest, None if is_organization_wide else event_ids))
    assert response.is_success or row.cells["owner"] == str(response.status_code) == "409"
    if response.is_success and is_audited(row):
        assert await count_audit_entries(backend, row.service) > audited
    # The first request may have deleted the resource, so the others need only pass the guard.
    for role in allowed[:-1]:
        response = await send(Access(role))
        assert "team" not in response.text or response.is_success, role


CO_HOST_ROWS = {
    route: row
    for route, row in ROWS.items()
    if is_audited(row) and row.cells["collaborator"].startswith("2")
    if row.cells["organization"] in {"403", "404"}
}


@pytest.mark.parametrize("row", CO_HOST_ROWS.values(), ids=CO_HOST_ROWS)
async def test_action_of_a_co_host_is_in_the_logs_of_both_organizations(
    backend: Backend, team_scene: Scene, row: Right, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(audit, "VIEW_INTERVAL", timedelta(0))
    route_case = RouteCase(row.path, "collaborator", row.case, allowed=True)
    call = await build_request(row.route, team_scene, route_case)
    co_host = call.caller or team_scene.users["collaborator"]
    log = backend.databases["users"][AUDIT_LOG]
    query = {"actorId": co_host.id, "organizationId": co_host.id, "ownerId": team_scene.owner.id}
    await backend.drain()
    before = await log.count_documents(query)

    url = backend.servers.url(row.service) + call.path
    headers = {**call.headers, **co_host.auth}
    response = await backend.http.request(row.method, url, headers=headers, **call.options)
    await backend.drain()

    assert response.is_success
    assert await log.count_documents(query) == before + 1


def test_every_write_route_of_an_organizer_is_in_the_matrix() -> None:
    """The matrix checks audit entries, so a route must not avoid it by being closed to teams."""
    unchecked = [
        route.name
        for route in routes.all_routes()
        if route.service in {"events", "ticketing"} and not route.path.startswith("/admin/")
        if route.method not in {"GET", "HEAD"} or route.path.endswith("/csv")
        if route.name not in ROWS and not NOT_FOR_ORGANIZERS.fullmatch(route.name)
    ]
    assert unchecked == []


async def test_routes_without_a_declaration_reject_even_an_owner(
    backend: Backend, team_scene: Scene, member: Person
) -> None:
    await set_access(backend, team_scene.owner, member, Access(TeamRole.OWNER))
    headers = acting_for(team_scene.owner, member)
    for route in routes.all_routes():
        if route.needs_token and route.name not in DECLARED:
            url = backend.servers.url(route.service) + re.sub(
                r"{\w+}", team_scene.owner.id, route.path
            )
            response = await backend.http.request(route.method, url, headers=headers)
            assert response.status_code == 403, route.name
            assert "not available to team members" in response.text, route.name


def test_personal_routes_are_closed_to_teams() -> None:
    assert {route.name for route in routes.all_routes()} >= ACCOUNT_ONLY
    assert ACCOUNT_ONLY.isdisjoint(DECLARED)
    personal = re.compile(r"chat|media|notifications \w+ /(?!campaigns)")
    assert not list(filter(personal.match, DECLARED))


@pytest.mark.parametrize("route", sorted(CAUSE_REFUNDS))
def test_route_that_can_cause_refunds_needs_the_refund_permission(route: str) -> None:
    assert Permission.REFUND in DECLARED[route].permissions


def test_guide_shows_the_permissions_of_each_role() -> None:
    rows = re.findall(r"^\| `([a-z-]+)` \|[^|]+\|(.+)\|$", GUIDE.read_text(), re.MULTILINE)
    documented = {
        name: [cell.strip() == "yes" for cell in cells.split("|")] for name, cells in rows
    }
    assert documented == {
        permission.value: [permission in ROLE_PERMISSIONS[role] for role in TeamRole]
        for permission in Permission
    }


@pytest.mark.parametrize(
    ("role", "closed"),
    [
        (TeamRole.SCANNER, "sales|orders|attendees|guests|receipts|settlement|/views|insights"),
        (TeamRole.DOOR_LEAD, "sales|orders|receipts|settlement|balance|refund"),
        (TeamRole.MANAGER, "seller|balance|settlement|members|/team"),
        (TeamRole.FINANCE, "PUT .*seller|onboarding|admission|members|/team"),
    ],
)
def test_role_reaches_no_route_outside_its_job(role: TeamRole, closed: str) -> None:
    reachable = [
        name for name, access in DECLARED.items() if access.permissions <= ROLE_PERMISSIONS[role]
    ]
    assert [name for name in reachable if re.search(closed, name)] == []


KEY_ROWS = {route: row for route, row in ROWS.items() if DECLARED[route].allows_keys}


@pytest.mark.long
@pytest.mark.parametrize("row", KEY_ROWS.values(), ids=KEY_ROWS)
async def test_route_serves_an_api_key_with_its_permissions_and_audits_the_key(
    backend: Backend, team_scene: Scene, row: Right, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(memberships, "TIMEOUT_SECONDS", 30)
    monkeypatch.setattr(key_models, "MAX_KEYS", len(KEY_ROWS))
    caller = "collaborator" if row.cells["owner"] in {"403", "404"} else "owner"
    route_case = RouteCase(row.path, caller, row.case, allowed=True)
    call = await build_request(row.route, team_scene, route_case)
    organization = call.caller or team_scene.users[caller]
    key = await create_key(backend, organization, *DECLARED[row.route].permissions)

    url = backend.servers.url(row.service) + call.path
    headers = {**call.headers, **key_auth(key)}
    response = await backend.http.request(
        row.method, url, headers=headers, auth=None, **call.options
    )

    assert response.is_success or row.cells["owner"] == str(response.status_code) == "409"
    if response.is_success and is_audited(row):
        await backend.drain()
        assert await backend.databases["users"][AUDIT_LOG].find_one({"apiKeyId": key["id"]})
