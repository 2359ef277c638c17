"""`make backup` and `make restore`."""

import asyncio
import time
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import httpx
import pytest

from client import (
    PASSWORD,
    Client,
    Person,
    eventually,
    local_date,
    picture,
    random_ip_header,
    same_picture,
)
from local import backup, configuration
from local.state import backup_options
from local.state.backup_options import RestoreRequest
from local_command import Command
from servers import Servers


class CommandServers(Servers):
    """The URLs and settings of a stack that `python -m local` runs."""

    def __init__(self, command: Command) -> None:
        self.setup = command.config


@pytest.fixture
def command(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Command]:
    monkeypatch.setenv(backup_options.DIRECTORY_VARIABLE, str(tmp_path / "backups"))
    cli = Command()
    yield cli
    cli.clean_up()


async def run(command: Command, *arguments: str, status: int = 0) -> str:
    code, output = await asyncio.to_thread(command, *arguments)
    assert code == status, output
    return output


def test_backup_directory_inside_state_is_rejected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ETN_BACKUP", str(tmp_path / "backups"))
    with pytest.raises(ValueError, match="ETN_BACKUP: expected a directory outside"):
        backup_options.directory(tmp_path)


def test_lost_password_of_existing_repository_is_not_replaced(command: Command) -> None:
    backup_options.repository(command.state).mkdir(parents=True)
    backup_options.create_password(command.state)
    with pytest.raises(ValueError, match=r"password file .* is missing"):
        backup_options.password(command.state)


def test_fenced_realm_has_no_mail_server(tmp_path: Path) -> None:
    config = configuration.load(state=tmp_path)
    assert config.resource.spec.identity.realm.mail
    assert backup.without_mail(config).resource.spec.identity.realm.mail is None


@pytest.mark.system
async def test_restore_into_stack_with_data_is_rejected(command: Command) -> None:
    (command.state / "ports.json").write_text("{}")
    assert "needs an empty stack" in await run(command, "restore", status=1)
    assert (command.state / "ports.json").exists()


@pytest.mark.system
async def test_up_after_unfinished_restore_is_rejected(command: Command) -> None:
    request = RestoreRequest(id="1", target="", orphaned_payments="Refund")
    backup_options.save_restore(command.state, request)
    assert "restore did not finish" in await run(command, "up", status=1)


@asynccontextmanager
async def running_sale(client: Client, ticket_type_id: str) -> AsyncIterator[list[str]]:
    """Sell tickets to new buyers until the block ends. Yield the growing list of order IDs."""
    order_ids: list[str] = []
    stop = asyncio.Event()

    async def sell() -> None:
        while not stop.is_set():
            order = await client.buy(await client.register(), ticket_type_id)
            order_ids.append(order["id"])
            # The backup has a low CPU priority, so a sale without pauses would starve it.
            await asyncio.sleep(1)

    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(sell())
        yield order_ids
        stop.set()


async def next_second() -> datetime:
    """Wait until the next whole second has begun, and return it."""
    second = int(time.time()) + 1
    await asyncio.sleep(1)
    return datetime.fromtimestamp(second, UTC)


async def wait_for_archive(client: Client) -> None:
    """Wait until all writes so far are in the repository."""
    now = await next_second()

    async def is_archived() -> bool:
        status = (await client.http.get(f"{client.servers.url('backup')}/status")).json()
        return any(datetime.fromisoformat(window["end"]) > now for window in status["windows"])

    await eventually(is_archived, seconds=120, every=0.5)


async def sign_in(client: Client, person: Person) -> httpx.Response:
    login = {"username": person.username, "password": PASSWORD}
    return await client.users("POST", "/login", json=login, headers=random_ip_header())


async def refunded_cents(client: Client, session_id: str) -> int:
    """Return the amount that the payment provider has refunded for a Checkout Session."""
    key = client.servers.setup.paths.secret("payments")["secretKey"]

    async def get(path: str) -> Any:
        url = f"{client.servers.url('payments')}/v1/{path}"
        response = await client.http.get(url, headers={"Authorization": f"Bearer {key}"})
        return response.raise_for_status().json()

    session = await get(f"checkout/sessions/{session_id}")
    charges = await get(f"charges?payment_intent={session['payment_intent']}")
    return sum(charge["amount_refunded"] for charge in charges["data"])


@pytest.fixture
async def client(command: Command) -> AsyncIterator[Client]:
    await run(command, "up", "--no-seed", "--archive-seconds=15")
    async with Client(CommandServers(command)) as connected:
        yield connected


@pytest.mark.system
@pytest.mark.long
async def test_destroyed_stack_is_restored_to_point_in_time(
    command: Command, client: Client
) -> None:
    organizer = await client.register("organization")
    erased = await client.register()
    # Check-in opens 12 hours before the start.
    event_id = await client.create_event(organizer, date=local_date(hours=6))
    ticket_type_id = await client.sell(organizer, event_id, quantity=5_000)
    async with running_sale(client, ticket_type_id) as order_ids:
        await run(command, "backup")

    # This buyer and ticket are only in the archive, not in a base backup.
    buyer = await client.register()
    (ticket_id,) = (await client.buy(buyer, ticket_type_id))["ticketIds"]
    ticket = (await client.ticketing("GET", f"/tickets/{ticket_id}", headers=buyer.auth)).json()
    target = await next_second()
    late = (await client.checkout(buyer, ticket_type_id)).json()
    await client.submit_payment(late["redirectUrl"], "pay")
    await client.order(buyer, late["orderId"], "COMPLETED")
    await client.delete_account(erased)
    await wait_for_archive(client)
    old_admin = command.config.paths.secret("keycloak-admin")

    await run(command, "reset", "--keep-payments")
    rejection = await run(command, "restore", "--to=2999-01-01T00:00:00Z", status=1)
    assert "is after the end of the archive" in rejection
    assert not (command.state / "mongod").exists()
    await run(command, "restore", f"--to={target.isoformat()}")

    assert command.config.paths.secret("keycloak-admin") != old_admin
    scan = {"code": ticket["code"]}
    with_old_token = await client.ticketing("POST", "/admission", json=scan, headers=organizer.auth)
    assert with_old_token.status_code == 401
    for person in (organizer, buyer):
        person.access = (await sign_in(client, person)).raise_for_status().json()["accessToken"]
    admission = await client.ticketing("POST", "/admission", json=scan, headers=organizer.auth)
    assert admission.json()["admitted"], admission.text
    path = f"/events/{event_id}/attendees"
    attendees = await client.ticketing("GET", path, headers=organizer.auth)
    assert attendees.json()["totalItems"] == len(order_ids) + 1
    poster = await client.media("GET", f"/events/{event_id}/poster.jpg")
    assert same_picture(poster.content, picture())

    assert (await sign_in(client, erased)).status_code == 401
    assert (await client.users("GET", f"/{erased.id}")).status_code == 404
    assert await eventually(lambda: refunded_cents(client, late["sessionId"]), seconds=90) == 1_500

    async def refund_emails() -> list[dict[str, str]]:
        emails = await client.mails(buyer.email)
        return [email for email in emails if "no longer valid" in email["subject"]]

    assert len(await eventually(refund_emails, seconds=90)) == 1

    await client.buy(buyer, ticket_type_id)
    await run(command, "statement", event_id)
    assert "Loading demo" not in await run(command, "up")
    # The restored stack continues in the same repository, here without the agent.
    await run(command, "backup")
