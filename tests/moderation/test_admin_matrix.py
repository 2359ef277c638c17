"""Every admin route denies every other kind of caller, and every write denies a suspended one."""

import re

import httpx
import pytest

import routes
from in_process.backend import Backend
from routes import Route
from services.contracts.roles import PLATFORM, SUPPORT
from services.contracts.teams import TeamRole
from services.users.application.team_models import Access
from services.users.storage.teams import MongoTeams
from teams.steps import acting_for

Headers = dict[str, str]
UNKNOWN_ID = "00000000-0000-4000-8000-000000000001"
ADMIN_ROUTES = [route for route in routes.all_routes() if route.path.startswith("/admin/")]
OPEN_TO_SUPPORT = {
    "notifications GET /admin/orders/{order_id}/emails",
    "ticketing GET /admin/orders",
    "ticketing GET /admin/orders/{order_id}",
    "ticketing GET /admin/orders/{order_id}/timeline",
    "users DELETE /admin/users/{user_id}/second-factor-reset",
    "users DELETE /admin/users/{user_id}/sessions",
    "users GET /admin/users",
    "users GET /admin/users/{user_id}/access",
    "users POST /admin/users/{user_id}/second-factor-reset",
}
OPEN_TO_SUSPENDED_ACCOUNTS = {
    "events DELETE /{event_id}/publication",
    "chat PATCH /users/{user_id}/conversations/{conversation_id}/read",
    "events DELETE /artists/{artist_id}/follow",
    "events DELETE /calendar",
    "events DELETE /{event_id}",
    "events POST /calendar",
    "events POST /organizations/{organization_id}/leftovers/decisions",
    "events PUT /feed/muted",
    "interactions DELETE /users/{user_id}/blocks/{other_id}",
    "interactions PUT /users/{user_id}/blocks/{other_id}",
    "interactions PUT /users/{user_id}/privacy",
    "notifications DELETE /v2/notifications/devices",
    "notifications POST /read-all",
    "notifications POST /{notification_id}",
    "notifications PUT /v2/notifications/devices",
    "notifications PUT /v2/notifications/preferences",
    "notifications PUT /v2/notifications/read",
    "ticketing DELETE /events/{event_id}/door/devices/{device_id}",
    "ticketing DELETE /events/{event_id}/sale-alert",
    "ticketing DELETE /ticket-types/{type_id}/waiting-list-entry",
    "ticketing DELETE /ticket-types/{type_id}/waiting-list-offer",
    "ticketing DELETE /tickets/{ticket_id}/admission",
    "ticketing DELETE /tickets/{ticket_id}/resale",
    "ticketing DELETE /transfers/{transfer_id}",
    "ticketing DELETE /users/{user_id}/subscriptions/{contact_id}",
    "ticketing POST /admission",
    "ticketing POST /events/{event_id}/box-office/shifts/{shift_id}/count",
    "ticketing POST /events/{event_id}/box-office/voids/{void_id}/decision",
    "ticketing POST /events/{event_id}/door/devices",
    "ticketing POST /events/{event_id}/refund",
    "ticketing POST /orders/{order_id}/cancellation",
    "ticketing POST /orders/{order_id}/disputes/{dispute_id}/response",
    "ticketing POST /orders/{order_id}/refund",
    "ticketing POST /orders/{order_id}/refund/retry",
    "ticketing POST /orders/{order_id}/return",
    "ticketing POST /organizations/{organization_id}/leftovers/decisions",
    "ticketing POST /tickets/{ticket_id}/admission",
    "ticketing POST /tickets/{ticket_id}/google-pass",
    "ticketing POST /tickets/{ticket_id}/return",
    "ticketing PUT /events/{event_id}/door/rules",
    "ticketing PUT /events/{event_id}/table-bookings/{order_id}/arrival",
    "ticketing PUT /events/{event_id}/table-bookings/{order_id}/cut-off",
    "ticketing PUT /events/{event_id}/table-bookings/{order_id}/table",
    "ticketing PUT /tickets/{ticket_id}/verify",
    "users DELETE /memberships/{organization_id}",
    "users DELETE /organizations/{organization_id}/api-keys/{key_id}",
    "users DELETE /organizations/{organization_id}/invitations/{invitation_id}",
    "users DELETE /organizations/{organization_id}/members/{user_id}",
    "users DELETE /security/second-factors/{factor_id}",
    "users DELETE /security/sessions",
    "users DELETE /security/sessions/{session_id}",
    "users DELETE /{user_id}",
    "users POST /moderation/decisions/{decision_id}/appeal",
    "users POST /step-up",
    "users POST /{user_id}/verification",
    "users PUT /{user_id}/password",
}


async def call(backend: Backend, route: Route, headers: Headers) -> httpx.Response:
    url = backend.servers.url(route.service) + re.sub(r"{\w+}", UNKNOWN_ID, route.path)
    return await backend.http.request(route.method, url, headers=headers)


@pytest.fixture(scope="module")
async def administrator(backend: Backend) -> Headers:
    return (await backend.administrator()).auth


@pytest.fixture(scope="module")
async def other_callers(backend: Backend) -> dict[str, Headers]:
    club = await backend.register("organization")
    suspended = await backend.administrator()
    await backend.restrict("profile", suspended.id, "suspend")
    callers = {
        "member": (await backend.register()).auth,
        "organization": club.auth,
        "service": await backend.service(),
        "platform": (await backend.administrator(role=PLATFORM)).auth,
        "no second factor": (await backend.administrator(second_factor=False)).auth,
        "support without second factor": (
            await backend.administrator(second_factor=False, role=SUPPORT)
        ).auth,
        "suspended administrator": suspended.auth,
    }
    for role in TeamRole:
        # Even an administrator has only the team role while acting for an organization.
        member = await backend.administrator()
        await MongoTeams(backend.databases["users"]).add_member(club.id, member.id, Access(role))
        callers[role] = acting_for(club, member)
    return callers


@pytest.mark.parametrize("route", ADMIN_ROUTES, ids=lambda route: route.name)
async def test_admin_route_admits_only_an_administrator_with_a_second_factor(
    backend: Backend, route: Route, administrator: Headers, other_callers: dict[str, Headers]
) -> None:
    assert (await call(backend, route, {})).status_code == 401
    for name, headers in other_callers.items():
        assert (await call(backend, route, headers)).status_code == 403, name
    assert (await call(backend, route, administrator)).status_code in {200, 400, 404}


async def test_support_agent_reaches_only_the_listed_admin_routes(backend: Backend) -> None:
    headers = (await backend.administrator(role=SUPPORT)).auth
    reachable = {
        route.name
        for route in ADMIN_ROUTES
        if (await call(backend, route, headers)).status_code != 403
    }
    assert reachable == OPEN_TO_SUPPORT


async def test_suspended_account_reaches_only_the_listed_write_routes(backend: Backend) -> None:
    club = await backend.register("organization")
    await backend.restrict("profile", club.id, "suspend")
    reachable = {
        route.name
        for route in routes.all_routes()
        # Only services can write to the media service.
        if route.needs_token and route.method != "GET" and route.service != "media"
        if "is suspended" not in (await call(backend, route, club.auth)).text
    }
    assert reachable == OPEN_TO_SUSPENDED_ACCOUNTS
