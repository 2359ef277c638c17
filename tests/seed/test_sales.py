"""Runs the seed's seller setup and ticket sales against the services, in each payout mode."""

from collections.abc import AsyncIterator
from datetime import UTC, datetime
from typing import Any

import httpx
import pytest
from msgspec.structs import replace

from client import PASSWORD, eventually, local_date
from in_process.backend import Backend, running
from servers import Servers
from services.kit.runtime.settings import load
from services.seed import attendees, box_office, door, sellers, tables
from services.seed.api import Api, Session
from services.seed.demo_accounts import ACCOUNTS, MEMBERS
from services.seed.events import DemoEvent, demo_events
from services.seed.journal import Journal
from services.seed.sales import Sale, planned_orders
from services.seed.selling_tools import SellingToolsSeed
from teams.steps import verified

EVENT = next(event for event in demo_events() if event.returns)
ORGANIZATION = ACCOUNTS[EVENT.organizer]
ENVIRONMENTS = {
    "connect": {"PAYOUT_MODE": "connect", "SETTLEMENT_CURRENCIES": "USD"},
    "manual": {"PAYOUT_MODE": "manual"},
    "none": {"PAYMENTS_PROVIDER": "none"},
}


class Gateway(httpx.AsyncHTTPTransport):
    """Routes requests to the in-process services and the payment simulator, like the gateway."""

    def __init__(self, backend: Backend) -> None:
        super().__init__()
        self._servers = backend.servers

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        path = request.url.raw_path.decode()
        if path.startswith("/api/"):
            service, _, rest = path.removeprefix("/api/").partition("/")
            request.url = httpx.URL(f"{self._servers.url(service)}/{rest}")
        else:
            request.url = httpx.URL(f"{self._servers.url('payments')}/pay{path}")
        return await super().handle_async_request(request)


@pytest.fixture
async def installation(
    servers: Servers, mode: str, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Backend]:
    def load_with_mode(kind: Any, environment: dict[str, str]) -> Any:
        return load(kind, environment | ENVIRONMENTS[mode])

    monkeypatch.setattr("in_process.backend.load", load_with_mode)
    async with running(servers, ("users", "events", "media", "ticketing")) as backend:
        yield backend


@pytest.fixture
async def api(installation: Backend) -> AsyncIterator[Api]:
    async with httpx.AsyncClient(transport=Gateway(installation)) as client:
        yield Api(f"http://{installation.servers.setup.paths.host}", client, Journal(None))


async def sign_up_buyers(backend: Backend, event: DemoEvent) -> dict[str, Session]:
    buyers = {planned.buyer: await backend.register() for planned in planned_orders(event)}
    return {username: Session(buyer.id, buyer.auth) for username, buyer in buyers.items()}


async def returning_order(api: Api, sessions: dict[str, Session]) -> Any:
    (buyer,) = (sessions[order.buyer] for order in planned_orders(EVENT) if order.has_return)
    (order,) = (await api.get(f"ticketing/users/{buyer.id}/orders", buyer))["items"]
    return order


@pytest.mark.parametrize("mode", ENVIRONMENTS)
async def test_sale_seeded_twice_creates_orders_and_return_once(
    installation: Backend, api: Api, mode: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.seed.api.PASSWORD", PASSWORD)
    club = await installation.register("organization")
    organizer = Session(club.id, club.auth)
    sessions = {EVENT.organizer: organizer, **await sign_up_buyers(installation, EVENT)}
    date = local_date(days=15)
    event_id = await installation.create_event(club, date=date)
    await installation.drain()
    settings = await sellers.load_settings(api)
    assert settings.payout_mode == mode

    new_orders = []
    for _ in range(2):
        sale = Sale(
            api=api,
            sessions=sessions,
            event=EVENT,
            event_id=event_id,
            start=datetime.fromisoformat(date).replace(tzinfo=UTC),
            settings=settings,
            can_charge=await sellers.set_up(api, settings, ORGANIZATION, organizer),
        )
        new_orders.append(await sale.run())

    assert new_orders == [EVENT.orders, 0]
    order = await returning_order(api, sessions)
    assert [tax["rate"] for tax in order["taxes"]] == [22]
    if mode != "none":
        assert len(order["refundPolicy"]) == 2
        assert [refund["amount"]["amount"] for refund in order["refunds"]] == [16]


@pytest.mark.parametrize(("mode", "chargebacks"), [("manual", 1), ("none", 0)])
async def test_sale_seeded_twice_opens_one_chargeback_only_with_the_simulator(
    installation: Backend, api: Api, chargebacks: int
) -> None:
    (demo_event,) = (event for event in demo_events() if event.chargebacks)
    event = replace(demo_event, state="upcoming", orders=3)
    club = await installation.register("organization")
    organizer = Session(club.id, club.auth)
    date = local_date(days=15)
    event_id = await installation.create_event(club, date=date)
    await installation.drain()
    sale = Sale(
        api=api,
        sessions={event.organizer: organizer, **await sign_up_buyers(installation, event)},
        event=event,
        event_id=event_id,
        start=datetime.fromisoformat(date).replace(tzinfo=UTC),
        settings=await sellers.load_settings(api),
        can_charge=True,
    )

    assert [await sale.run(), await sale.run()] == [3, 0]

    async def has_expected_disputes() -> bool:
        orders = (await api.get(f"ticketing/organizations/{club.id}/disputes", organizer))["items"]
        states = [dispute["state"] for order in orders for dispute in order["disputes"]]
        return states == ["needs-response"] * chargebacks

    await eventually(has_expected_disputes)


@pytest.mark.parametrize("mode", ["manual"])
async def test_selling_tools_seed_creates_promoter_sales_transfer_and_waiting_list(
    installation: Backend, api: Api
) -> None:
    usernames = [ORGANIZATION.username, *(member.username for member in MEMBERS)]
    people = {name: await installation.register(ACCOUNTS[name].role) for name in usernames}
    sessions = {name: Session(person.id, person.auth) for name, person in people.items()}
    organizer = sessions[ORGANIZATION.username]
    date = local_date(days=15)
    paths = []
    for event in demo_events():
        if event.selling_tools:
            event_id = await installation.create_event(people[event.organizer], date=date)
            await installation.drain()
            sale = Sale(
                api=api,
                sessions=sessions,
                event=event,
                event_id=event_id,
                start=datetime.fromisoformat(date).replace(tzinfo=UTC),
                settings=await sellers.load_settings(api),
                can_charge=True,
            )
            await sale.run()
            await SellingToolsSeed(sale, event.selling_tools).run()
            paths.append(f"ticketing/events/{event_id}")

    promoted, sold_out = paths
    codes = (await api.get(f"{promoted}/promo-codes", organizer))["items"]
    assert {code["code"]: code["uses"] for code in codes} == {"AMARENA20": 2, "CILIEGIA": 0}
    promoters = (await api.get(f"{promoted}/promoters", organizer))["items"]
    assert {promoter["ref"]: promoter["orders"] for promoter in promoters} == {"teo": 2, "lella": 1}
    add_ons = (await api.get(f"{promoted}/add-ons", organizer))["items"]
    assert [add_on.get("available") for add_on in add_ons] == [78, None, 9]
    recipient = sessions["franka"]
    (transfer,) = (await api.get(f"ticketing/users/{recipient.id}/transfers", recipient))["items"]
    assert (transfer["direction"], transfer["status"]) == ("received", "accepted")

    async def is_listed_ticket_offered() -> bool:
        (totals,) = (await api.get(f"{sold_out}/waiting-list", organizer))["types"]
        return (totals["waitingEntries"], totals["offeredTickets"]) == (2, 1)

    await eventually(is_listed_ticket_offered)


@pytest.mark.parametrize("mode", ["none"])
async def test_tables_seeded_twice_have_each_booking_once(installation: Backend, api: Api) -> None:
    (event,) = (event for event in demo_events() if event.table_zones)
    (zone,) = event.table_zones
    names = [event.organizer, *zone.parties]
    people = {name: await installation.register(ACCOUNTS[name].role) for name in names}
    sale = Sale(
        api=api,
        sessions={name: Session(person.id, person.auth) for name, person in people.items()},
        event=event,
        event_id=await installation.create_event(people[event.organizer]),
        start=datetime.now(UTC),
        settings=await sellers.load_settings(api),
        can_charge=True,
    )

    for _ in range(2):
        await tables.set_up(sale)

    path = f"ticketing/events/{sale.event_id}/table-bookings"
    parties = (await api.get(path, sale.sessions[event.organizer]))["items"]
    assert [party["booking"]["partySize"] for party in parties] == list(zone.parties.values())


@pytest.mark.parametrize("mode", ["none"])
async def test_door_seeded_again_creates_nothing_and_preserves_changes(
    installation: Backend, api: Api
) -> None:
    (demo_door,) = (event.door for event in demo_events() if event.door)
    club = await verified(installation, "organization")
    organizer = Session(club.id, club.auth)
    event_id = await installation.create_event(club)
    await installation.sell(club, event_id)
    path = f"ticketing/events/{event_id}"

    await door.set_up(api, demo_door, event_id, organizer)
    *others, removed = (await api.get(f"{path}/guests", organizer))["items"]
    await api.call("DELETE", f"{path}/guests/{removed['id']}", headers=club.auth, expected={204})
    await door.set_up(api, demo_door, event_id, organizer)

    assert len(others) == len(demo_door.guests) + len(demo_door.pasted_guests) - 1
    (source,) = (await api.get(f"{path}/outside-tickets/sources", organizer))["items"]
    assert source["valid"] == len(demo_door.outside_tickets)
    assert (await api.get(f"{path}/guests", organizer))["items"] == others
    assert (await api.get(f"{path}/complimentary-tickets", organizer))["totalItems"] == 1
    assert len((await api.get(f"{path}/door/rules", organizer))["gates"]) == 2


@pytest.mark.parametrize("mode", ["manual"])
async def test_demo_questions_accept_the_demo_answers_and_bars_are_added(
    installation: Backend, api: Api
) -> None:
    club = await installation.register("organization")
    organizer = Session(club.id, club.auth)
    event_id = await installation.create_event(club)
    await installation.drain()
    type_id = await installation.sell(club, event_id, price=0)
    (questions,) = (event.questions for event in demo_events() if event.questions)
    (bars,) = (event.bars for event in demo_events() if event.bars)

    await attendees.set_questions(api, questions, event_id, organizer)
    await attendees.add_bars(api, bars, organizer)

    answers = attendees.answers(questions, 2)
    buyer = await installation.register()
    checkout = await installation.checkout(buyer, type_id, count=2, answers=answers)
    order = await api.get(f"ticketing/orders/{checkout.json()['orderId']}", organizer)
    assert len(order["answers"]) == 3
    listed = await api.get(f"ticketing/organizations/{club.id}/bars", organizer)
    assert len(listed["items"]) == len(bars)


@pytest.mark.parametrize("mode", ["none"])
async def test_box_office_seeded_twice_has_one_closed_shift_without_conflicts(
    installation: Backend, api: Api, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.seed.api.PASSWORD", PASSWORD)
    club = await installation.register("organization")
    organizer = Session(club.id, club.auth)
    event_id = await installation.create_event(club, date=local_date(hours=1))
    await installation.sell(club, event_id, price=20)

    for _ in range(2):
        await box_office.set_up(api, event_id, organizer)

    (shift,) = (await api.get(f"ticketing/events/{event_id}/box-office/shifts", organizer))["items"]
    result = shift["result"]
    assert (shift["conflicts"], result["voids"], result["difference"]["amount"]) == (0, 1, -5)
