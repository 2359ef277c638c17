"""Buys a ticket with clients that openapi-python-client generates from the OpenAPI documents."""

import re
import subprocess
import sys
import uuid
from collections.abc import Iterator
from functools import partial
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import AsyncMock

import pytest
from aiohttp import test_utils

from api_documents import FOLDER
from client import PASSWORD, eventually, random_ip_header
from in_process.backend import Backend
from servers import free_port
from services.kit.http.paging import DEFAULT_PAGE_SIZE
from teams.steps import create_key, verify_email
from ticketing.live_sale import LiveSale
from ticketing.webhooks.test_events import free_order

# The default hooks only format the code. The generator knows only one binary media type.
CONFIG = """
post_hooks: []
content_type_overrides:
  application/pdf: application/octet-stream
  application/vnd.apple.pkpass: application/octet-stream
  application/zip: application/octet-stream
  image/*: application/octet-stream
"""


def generate(service: str, folder: Path) -> None:
    """Generate the package `<service>_client`. Fail if the generator skips part of the API."""
    config = folder / "config.yaml"
    config.write_text(CONFIG)
    options = [
        f"--path={FOLDER / service}.openapi.json",
        f"--output-path={folder / service}_client",
        f"--config={config}",
        "--meta=none",
        "--fail-on-warning",
    ]
    command = [sys.executable, "-m", "openapi_python_client", "generate", *options]
    subprocess.run(command, check=True, timeout=120)


@pytest.fixture(scope="module")
def _generated_packages(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    folder = tmp_path_factory.mktemp("clients")
    for service in ("users", "ticketing", "notifications"):
        generate(service, folder)
    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.syspath_prepend(folder)
        yield


async def call(backend: Backend, token: str, operation: str, **arguments: Any) -> Any:
    """Call the generated function `<service>.<tag>.<name>`, and return the parsed response."""
    service, _, function = operation.partition(".")
    package = import_module(f"{service}_client")
    url = backend.servers.url(service)
    client = package.AuthenticatedClient(url, token) if token else package.Client(url)
    async with client.with_headers(random_ip_header()) as session:
        module = import_module(f"{service}_client.api.{function}")
        return await module.asyncio(client=session, **arguments)


@pytest.mark.usefixtures("_generated_packages")
async def test_generated_client_buys_ticket(backend: Backend) -> None:
    organizer = await backend.register("organization")
    event_id = await backend.create_event(organizer)
    await backend.sell(organizer, event_id)
    users = import_module("users_client.models")
    ticketing = import_module("ticketing_client.models")

    name = uuid.uuid4().hex
    registration = users.RegistrationRequest(
        username=name,
        email=f"{name}@example.com",
        password=PASSWORD,
        role=users.RegistrationRequestRole.MEMBER,
    )
    buyer = await call(backend, "", "users.sessions.register_user", body=registration)
    await backend.drain()
    api = partial(call, backend, buyer.access_token)

    (ticket_type,) = await api("ticketing.events.list_ticket_types", event_id=event_id)
    home = f"http://{backend.servers.setup.paths.host}/"
    item = ticketing.ItemInput(ticket_type_id=ticket_type.id, attendee_name="Ada Lovelace")
    purchase = ticketing.PurchaseInput(
        user_id=buyer.id, items=[item], success_url=home, cancel_url=home
    )
    checkout = await api(
        "ticketing.checkout.create_checkout_session", body=purchase, idempotency_key=name
    )
    await backend.submit_payment(checkout.redirect_url, "pay")

    async def notifications() -> Any:
        return (await api("notifications.notifications.list_notifications")).items

    (confirmation,) = await eventually(notifications)
    assert type(confirmation).__name__ == "OrderConfirmedNotification"
    order = await api("ticketing.orders.get_order", order_id=confirmation.metadata.order_id)
    assert order.status.value is ticketing.OrderStatusViewValue.COMPLETED
    assert order.created_at.tzname() == "UTC"
    ticket = await api("ticketing.tickets.get_ticket", ticket_id=order.ticket_ids[0])
    assert "/verify/" in ticket.code

    quote = await api(
        "ticketing.orders.get_quote", event_id=event_id, tickets=f"{ticket_type.id}:1"
    )
    assert quote.total == order.total
    (receipt,) = await backend.receipts(organizer, order.id)
    pdf = await api("ticketing.orders.get_receipt_pdf", receipt_id=receipt["id"])
    assert pdf.payload.read().startswith(b"%PDF")
    settlement = await call(
        backend, organizer.access, "ticketing.payouts.get_settlement", event_id=event_id
    )
    assert (settlement.state.value, settlement.owed) == ("accruing", order.total.amount)

    problem = await api("ticketing.orders.list_user_orders", user_id=buyer.id, cursor="?")
    assert (problem.code, problem.errors[0].field) == ("invalid", "cursor")


@pytest.mark.usefixtures("_generated_packages")
async def test_example_of_integration_guide_lists_orders_and_verifies_webhooks(
    backend: Backend,
) -> None:
    guide = (FOLDER.parent / "guides/integrate.md").read_text()
    example: dict[str, Any] = {}
    exec("".join(re.findall(r"(?ms)^```python\n(.*?)^```", guide)), example)  # noqa: S102 - our own text
    sale = await LiveSale.open(backend, price=0)
    club = sale.club
    await verify_email(backend, club)
    key = await create_key(backend, club, "read-orders")
    earlier_ids = [await free_order(sale) for _ in range(DEFAULT_PAGE_SIZE + 1)]
    port = free_port()
    body: dict[str, Any] = {"url": f"http://127.0.0.1:{port}/hook", "types": ["order.confirmed"]}
    secret = (await sale.call("POST", f"/organizations/{club.id}/webhooks", **body))["secret"]

    orders: dict[str, Any] = {}
    api_url = backend.servers.url("ticketing")
    app = await example["create_app"](api_url, key["secret"], club.id, secret, orders)
    assert orders.keys() == set(earlier_ids)
    async with test_utils.TestClient(test_utils.TestServer(app, port=port)) as receiver:
        order_id = await free_order(sale)

        async def received() -> Any:
            return orders.get(order_id)

        assert (await eventually(received)).event_id == sale.event_id
        forged = {"webhook-id": "msg_1", "webhook-timestamp": "1", "webhook-signature": "v1,AA=="}
        assert (await receiver.post("/hook", data=b"{}", headers=forged)).status == 401

    slow_key = await create_key(backend, club, "read-orders", requestsPerMinute=1)
    example["asyncio"] = SimpleNamespace(sleep=AsyncMock(side_effect=TimeoutError("waiting")))
    async with example["AuthenticatedClient"](api_url, slow_key["secret"]) as client:
        with pytest.raises(TimeoutError, match="waiting"):
            await example["list_orders"](client, club.id)


@pytest.mark.long
@pytest.mark.parametrize("service", ["events", "media", "interactions", "chat"])
def test_generator_accepts_remaining_documents(service: str, tmp_path: Path) -> None:
    generate(service, tmp_path)
