"""What administrators and support agents see is in the audit log and the security log."""

from typing import Any
from unittest.mock import patch

import pytest
from litestar.routes import HTTPRoute

from in_process.backend import Backend
from moderation.steps import Administrator
from services import catalogue
from services.contracts.errors import UnavailableError
from services.contracts.roles import SUPPORT
from services.kit import audit
from services.kit.http.admin import StaffRecorder
from services.kit.http.app import staff_only
from services.kit.runtime import security_log
from teams.steps import acting_for
from ticketing.accounting.test_api import Shop


@pytest.fixture
async def admin(backend: Backend) -> Administrator:
    return Administrator(backend, await backend.administrator())


async def reads(backend: Backend, admin: Administrator, **filters: str) -> Any:
    await backend.drain()
    return await admin.items("/audit-log", action="data.read", **filters)


async def test_every_admin_route_is_recorded_unless_it_is_listed(backend: Backend) -> None:
    unrecorded = set()
    for name in catalogue.CONTEXTS:
        for route in backend.running_service(name).app.routes:
            for handler in route.route_handlers if isinstance(route, HTTPRoute) else ():
                is_admin = route.path.startswith("/admin") or staff_only in handler.resolve_guards()
                if not is_admin or "OPTIONS" in handler.http_methods:
                    continue
                assert any(isinstance(it, StaffRecorder) for it in handler.resolve_middleware())
                if handler.opt.get("has_no_personal_data"):
                    unrecorded.add(route.path_format)
    assert unrecorded == {"/admin/health", "/admin/queues", "/admin/queues/{queue}/replay"}


async def test_search_is_recorded_with_shown_ids_and_without_its_term(
    backend: Backend, admin: Administrator
) -> None:
    user = await backend.register()
    await admin.items("/users", query=user.email)
    await admin.items("/users", query="unknown@example.com")

    entries = await reads(backend, admin, actorId=admin.person.id)
    assert {entry["targetId"] for entry in entries} == {"GET /admin/users"}
    assert sorted(entry["recordIds"] for entry in entries) == [[], [user.id]]
    assert "@" not in str(entries)
    assert await admin.items("/audit-log", actorId=admin.person.id) == []


async def test_order_reads_of_support_are_found_by_the_order_and_the_buyer(
    backend: Backend, admin: Administrator
) -> None:
    agent = await backend.administrator(role=SUPPORT)
    shop = await Shop.open(backend)
    order = await shop.buy(await backend.sell(shop.club, shop.event_id), 1)
    await shop.json(f"GET /admin/orders/{order['id']}", agent)
    await backend.notifications("GET", f"/admin/orders/{order['id']}/emails", headers=agent.auth)

    entries = await reads(backend, admin, targetId=order["id"])
    assert {(entry["actor"]["id"], entry["targetId"]) for entry in entries} == {
        (agent.id, "GET /admin/orders/{order_id}"),
        (agent.id, "GET /admin/orders/{order_id}/emails"),
    }
    assert len(await reads(backend, admin, targetId=shop.buyer.id)) == 1


async def test_response_is_withheld_if_the_read_cannot_be_recorded(admin: Administrator) -> None:
    with patch.object(audit, "record_read", side_effect=UnavailableError("down")):
        response = await admin.get("/users", query=admin.person.email)
    assert response.status_code == 503
    assert admin.person.email not in response.text


async def test_reads_do_not_reveal_a_case_about_the_viewer(
    backend: Backend, admin: Administrator
) -> None:
    colleague = Administrator(backend, await backend.administrator())
    case = await admin.open("profile", colleague.person.id)
    await admin.get(f"/cases/{case['id']}/reports")

    assert len(await reads(backend, admin, targetId=case["id"])) == 2
    assert await reads(backend, colleague, targetId=case["id"]) == []


async def test_security_log_names_the_account_in_denials_and_staff_requests(
    backend: Backend, admin: Administrator
) -> None:
    user = await backend.register()
    club = await backend.register("organization")
    with patch.object(security_log, "event") as event:
        await backend.users("GET", "/admin/users")
        await backend.users("GET", "/admin/users", headers=user.auth)
        await backend.users(
            "GET", f"/organizations/{club.id}/audit-log", headers=acting_for(club, user)
        )
        await admin.get("/users", query=user.email)

    lines = [
        (call.args[0], call.kwargs["account_id"], call.kwargs.get("code"))
        for call in event.call_args_list
        if "route" in call.kwargs
    ]
    assert lines == [
        ("authentication failed", None, "unauthenticated"),
        ("access denied", user.id, "forbidden"),
        ("access denied", user.id, "not-a-member"),
        ("staff request", admin.person.id, None),
    ]
    assert user.email not in str(event.call_args_list)
