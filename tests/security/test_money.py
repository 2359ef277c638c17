"""A stolen token or password cannot redirect payouts, refund an event or export its attendees."""

import dataclasses
from collections.abc import AsyncIterator
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock, patch

import httpx
import pytest

from client import Person, eventually, local_date, seller_details
from in_process.backend import Backend, running
from security.steps import notice_email, object_to
from servers import Servers
from services.events.application.delayed_cancellations import DelayedCancellations
from services.kit.runtime.clock import utc_now
from services.ticketing.core.application import bulk_guard

DELAY = timedelta(hours=24, minutes=16)


@dataclasses.dataclass
class Club:
    """An organization whose event has one paid order."""

    backend: Backend
    owner: Person
    event_id: str
    type_id: str
    order: Any

    async def steal(self, service: str, route: str, **options: Any) -> httpx.Response:
        """Send a request with nothing but the owner's access token."""
        ids = {"club": self.owner.id, "event": self.event_id, "type": self.type_id}
        method, path = route.format(**ids, order=self.order["id"]).split()
        send = getattr(self.backend, service)
        response: httpx.Response = await send(
            method, path, headers=self.owner.auth, auth=None, **options
        )
        return response

    async def event(self) -> Any:
        return (await self.steal("events", "GET /{event}")).json()

    async def is_type_on_sale(self) -> bool:
        return await self.withdrawals().ticket_types.get(self.type_id) is not None

    def withdrawals(self) -> Any:
        return self.backend.dependency("ticketing", "types").withdrawals

    def cancellations(self) -> DelayedCancellations:
        events = self.backend.dependency("events", "events")
        return DelayedCancellations(
            events=events.events,
            orders=events.orders,
            canceller=events.canceller,
            transaction=events.transaction,
        )

    async def wait(self, delay: timedelta) -> None:
        """Run the jobs for delayed refunds as if this much time had passed."""
        await self.backend.drain()
        for job in (self.cancellations(), self.withdrawals()):
            await dataclasses.replace(job, clock=lambda: utc_now() + delay).process_due()

    async def object_to(self, kind: str) -> None:
        email = await notice_email(self.backend, self.owner, kind)
        assert (await object_to(self.backend, email)).is_success


@pytest.fixture
async def club(backend: Backend) -> Club:
    owner = await backend.register("organization")
    event_id = await backend.create_event(owner, date=local_date(hours=1))
    type_id = await backend.sell(owner, event_id)
    order = await backend.buy(backend.unregistered_member(), type_id, 2)
    return Club(backend, owner, event_id, type_id, order)


@pytest.fixture(scope="module")
async def production(servers: Servers) -> AsyncIterator[Backend]:
    """Ticketing with the default protection of payouts."""
    settings = {
        "PAYOUT_MODE": "connect",
        "PAYOUT_OBJECTION_HOURS": "72",
        "PAYOUT_REQUIRE_SECOND_FACTOR": "true",
    }
    async with running(servers, ("users", "ticketing"), settings=settings) as backend:
        yield backend


async def test_payout_routes_need_a_second_factor_and_step_up(production: Backend) -> None:
    owner = await production.register("organization")
    path = f"/organizations/{owner.id}/seller"
    with_otp = production.with_second_factor(owner)

    async def check_guards(method: str, suffix: str, body: Any) -> httpx.Response:
        async def send(caller: Person, **options: Any) -> httpx.Response:
            options |= {"json": body, "headers": caller.auth}
            return await production.ticketing(method, path + suffix, **options)

        assert (await send(owner)).json()["code"] == "second-factor-required"
        assert (await send(with_otp, auth=None)).json()["code"] == "step-up-required"
        return (await send(with_otp)).raise_for_status()

    seller = await check_guards("PUT", "", seller_details(owner))
    assert seller.json()["payoutPause"]["endsAt"]
    link = await check_guards("POST", "/onboarding", {"returnUrl": "http://localhost/x"})
    await production.submit_payment(link.json()["url"], "complete")
    await production.ticketing("GET", path, headers=owner.auth)
    await check_guards("POST", "/dashboard-link", None)
    for kind in ("payout-account-created", "bank-account-changed", "payout-account-opened"):
        await notice_email(production, owner, kind)

    await object_to(production, await notice_email(production, owner, "seller-details-changed"))
    await production.drain()
    restored = (await production.ticketing("GET", path, headers=owner.auth)).json()
    assert restored == {"accountState": "none", "payoutPause": {}}


async def test_stolen_token_cannot_export_or_refund_everything(club: Club) -> None:
    device = {"name": "Phone", "kind": "scanner", "gateId": "main"}
    responses = [
        await club.steal("ticketing", "GET /events/{event}/attendees/csv"),
        await club.steal("ticketing", "GET /organizations/{club}/orders/csv"),
        await club.steal("ticketing", "POST /events/{event}/door/devices", json=device),
        await club.steal("ticketing", "POST /events/{event}/refund"),
        await club.steal("ticketing", "DELETE /ticket-types/{type}?immediate=true"),
        await club.steal("events", "DELETE /{event}?immediate=true"),
        await club.steal("users", "GET /{club}/export"),
    ]
    stolen = dataclasses.replace(club, owner=await club.backend.administrator())
    body = {"reason": "fraud"}
    responses += [
        await stolen.steal("events", "POST /admin/events/{event}/cancellation", json=body),
        await stolen.steal("ticketing", "POST /admin/events/{event}/refund", json=body),
    ]
    for response in responses:
        assert response.status_code == 403, response.url
        assert "X-Step-Up-Token" in response.text, response.url


@pytest.mark.parametrize(
    ("service", "path"),
    [
        ("ticketing", "/events/{event}/attendees/csv"),
        ("ticketing", "/organizations/{club}/orders/csv"),
        ("users", "/{club}/export"),
    ],
)
async def test_export_notifies_the_owners(club: Club, service: str, path: str) -> None:
    path = path.format(event=club.event_id, club=club.owner.id)
    (await getattr(club.backend, service)("GET", path, headers=club.owner.auth)).raise_for_status()
    email = await notice_email(club.backend, club.owner, "data-exported")
    assert email["linkPath"] == "/organizer/audit-log"


async def test_paging_through_many_attendees_needs_step_up(club: Club) -> None:
    guest = {"ticketTypeId": club.type_id, "name": "Ada"}
    path = f"/events/{club.event_id}"
    headers = club.owner.auth | {"Idempotency-Key": "guest"}
    await club.backend.ticketing("POST", f"{path}/guests", json=guest, headers=headers)
    assert (await club.steal("ticketing", "GET /events/{event}/attendees")).is_success
    with patch.object(bulk_guard, "ROWS_PER_HOUR", 0):
        lists = (f"{path}/attendees", f"{path}/orders", f"{path}/guests")
        for route in (*lists, "/orders/{order}", "/orders/{order}/disputes"):
            response = await club.steal("ticketing", f"GET {route}")
            assert response.json()["code"] == "step-up-required", route
        assert (await club.steal("ticketing", "GET /organizations/{club}/orders")).is_error
        response = await club.backend.ticketing("GET", f"{path}/orders", headers=club.owner.auth)
        assert response.is_success


async def test_co_host_that_a_stolen_token_invites_waits_and_can_be_removed(club: Club) -> None:
    backend = club.backend
    accomplice = await backend.register("organization")
    await backend.drain()
    event = (await club.steal("events", "GET /{event}")).json()
    body = {name: event[name] for name in ("title", "date", "status", "location", "tags")}
    body["collaboratorIds"] = [accomplice.id]
    response = await club.steal("events", "PUT /{event}?immediate=true", json=body)
    assert (response.status_code, "X-Step-Up-Token" in response.text) == (403, True)
    (await club.steal("events", "PUT /{event}", json=body)).raise_for_status()

    path = f"/{club.event_id}/collaboration"
    response = await backend.events("PUT", path, headers=accomplice.auth)
    assert (response.status_code, response.json()["code"]) == (409, "invitation-held")
    await object_to(backend, await notice_email(backend, club.owner, "co-host-invited"))
    await backend.drain()
    assert (await backend.events("PUT", path, headers=accomplice.auth)).status_code == 404


async def test_burst_of_refunds_needs_step_up_and_notifies_the_owners(club: Club) -> None:
    refunds = club.backend.dependency("ticketing", "refunds")
    now = utc_now()
    guard = dataclasses.replace(refunds.bulk_guard, clock=lambda: now)
    first, second = ({"ticketIds": [ticket["id"]]} for ticket in club.order["tickets"])
    with (
        patch.object(bulk_guard, "REFUNDS_PER_HOUR", 1),
        patch.dict(refunds.__dict__, bulk_guard=guard),
    ):
        assert (await club.steal("ticketing", "POST /orders/{order}/refund", json=first)).is_success
        response = await club.steal("ticketing", "POST /orders/{order}/refund", json=second)
        assert response.json()["code"] == "step-up-required"
        path = f"/orders/{club.order['id']}/refund"
        headers = club.owner.auth | {"Idempotency-Key": "amount"}
        options: dict[str, Any] = {"json": {"amount": 1}, "headers": headers}
        assert (await club.backend.ticketing("POST", path, auth=None, **options)).is_error
        assert (await club.backend.ticketing("POST", path, **options)).is_success
    await notice_email(club.backend, club.owner, "many-refunds")


async def test_cancellation_without_step_up_waits_and_can_be_stopped(club: Club) -> None:
    assert (await club.steal("events", "DELETE /{event}")).is_success
    assert (await club.steal("ticketing", "DELETE /events/{event}/ticket-types")).is_success
    await club.wait(timedelta(hours=24))
    assert (await club.event())["cancellationDueAt"]
    assert "cancellationDueAt" not in (await club.backend.events("GET", f"/{club.event_id}")).json()
    await club.object_to("event-cancellation-scheduled")
    await club.object_to("withdrawal-scheduled")
    await club.wait(DELAY)
    assert (await club.event())["status"] == "PUBLISHED"
    assert await club.is_type_on_sale()


async def test_refunds_follow_after_the_delay_without_an_objection(club: Club) -> None:
    body = {"status": "CANCELLED", "description": "Storm"}
    assert (await club.steal("events", "PUT /{event}", json=body)).is_success
    assert (await club.steal("ticketing", "DELETE /ticket-types/{type}")).is_success
    assert (await club.event())["status"] == "PUBLISHED"
    assert await club.is_type_on_sale()
    await club.wait(DELAY)
    assert not await club.is_type_on_sale()

    async def cancelled_event() -> Any:
        event = await club.event()
        return event["status"] == "CANCELLED" and event

    assert (await eventually(cancelled_event))["description"] == "Storm"


async def test_delayed_refunds_lapse_once_a_guest_is_checked_in(club: Club) -> None:
    await club.steal("events", "DELETE /{event}")
    await club.steal("ticketing", "DELETE /ticket-types/{type}")
    ticket_id = club.order["tickets"][0]["id"]
    assert (await club.steal("ticketing", f"POST /tickets/{ticket_id}/admission")).is_success
    await club.wait(DELAY)
    event = await club.cancellations().events.get(club.event_id)
    assert event is not None
    assert (event.status, event.pending_cancellation) == ("PUBLISHED", None)
    assert await club.is_type_on_sale()


async def test_restore_restarts_the_delays(club: Club) -> None:
    await club.steal("events", "DELETE /{event}")
    await club.steal("ticketing", "DELETE /ticket-types/{type}")
    for job in (club.cancellations(), club.withdrawals()):
        later = dataclasses.replace(job, clock=lambda: utc_now() + DELAY)
        await later.restart_delays(AsyncMock(), AsyncMock())
    await club.wait(DELAY)
    assert (await club.event())["status"] == "PUBLISHED"
    assert await club.is_type_on_sale()


async def test_cancellation_is_immediate_with_step_up_or_without_orders(club: Club) -> None:
    empty = dataclasses.replace(club, event_id=await club.backend.create_event(club.owner))
    await empty.steal("events", "DELETE /{event}")
    assert (await empty.event())["status"] == "CANCELLED"
    await club.backend.events("DELETE", f"/{club.event_id}", headers=club.owner.auth)
    assert (await club.event())["status"] == "CANCELLED"
    await notice_email(club.backend, club.owner, "event-cancelled")
