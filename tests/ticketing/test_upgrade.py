"""Release 0.2.0 never runs on data that it would not honour (ADR 148)."""

import asyncio
import os
import subprocess
import sys
import tomllib
import uuid
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Any
from unittest.mock import patch
from urllib.parse import urlsplit

import httpx
import pytest
from pymongo import AsyncMongoClient
from pymongo.asynchronous.database import AsyncDatabase
from pymongo.errors import OperationFailure

from client import eventually
from events.test_series import Club
from in_process.backend import Backend
from servers import Servers
from services import catalogue
from services.contracts.errors import UnavailableError
from services.contracts.messages import RestrictionUpdated
from services.contracts.orders import FINALIZE_UPGRADE_PATH
from services.kit.storage.mongo import Mongo
from services.kit.storage.restrictions import MongoRestrictions
from services.ticketing.__main__ import check_rollback
from services.ticketing.core.application.upgrade import QUIET_CHECKS, Upgrade
from services.ticketing.core.storage.upgrade import MongoUpgrade
from ticketing.door.harness import Door

ROOT = Path(__file__).parents[2]
CLUB = {"name": "Teatro Brina", "city": "Cesena", "lat": 44.14, "lon": 12.24}
EVENT = {"date": "2099-01-15T21:00:00", "timeZone": "Europe/Rome", "location": CLUB}
EDITS: list[dict[str, Any]] = [
    {"location": CLUB | {"lat": 41.9}},
    {"timeZone": "Pacific/Pago_Pago"},
    {"date": "2099-01-16T21:00:00"},
    {"minimumAge": 21},
]
NEW_FEATURES = [
    "POST /events/{event}/add-ons",
    "PUT /events/{event}/questions",
    "POST /events/{event}/table-zones",
    "POST /events/{event}/outside-tickets/imports",
    "PUT /events/{event}/resale-policy",
    "POST /organizations/{club}/bars",
    "POST /organizations/{club}/promo-codes",
    "POST /organizations/{club}/promo-codes/batches",
    "POST /organizations/{club}/promoters",
]


@pytest.fixture
async def service_url(database: Mongo, mongo_url: str) -> AsyncIterator[str]:
    """The URL of a user who, like a service, has only the role `readWrite`."""
    name = database.database.name
    password = uuid.uuid4().hex
    await database.database.command("createUser", name, pwd=password, roles=["readWrite"])
    yield f"mongodb://{name}:{password}@127.0.0.1:{urlsplit(mongo_url).port}/{name}"
    await database.database.command("dropUser", name)


@pytest.fixture
async def repository(service_url: str) -> AsyncIterator[MongoUpgrade]:
    database = Mongo(service_url, service="ticketing")
    yield MongoUpgrade(database)
    await database.close()


async def has_no_old_pods(repository: MongoUpgrade) -> bool:
    return not await repository.has_old_pods()


@asynccontextmanager
async def old_pod(url: str, repository: MongoUpgrade) -> AsyncIterator[None]:
    """Hold an idle connection like that of release 0.2.0."""
    async with AsyncMongoClient[Any](url, appname="ticketing") as client:
        await client.get_default_database()["orders"].find_one()
        yield
    await eventually(lambda: has_no_old_pods(repository), every=0.02)


async def test_upgrade_is_finalized_only_without_old_pods(
    service_url: str, repository: MongoUpgrade, capsys: pytest.CaptureFixture[str]
) -> None:
    upgrade = Upgrade(repository)
    async with old_pod(service_url, repository):
        with pytest.raises(UnavailableError):
            await upgrade.finalize("createBar")
        assert await check_rollback(service_url, unblock=False)

    await upgrade.finalize("createAddOn")

    # The pods of a blocked rollback stay connected, but never serve.
    async with old_pod(service_url, repository):
        await upgrade.finalize("createBar")
    assert not await check_rollback(service_url, unblock=False)
    assert capsys.readouterr().out.endswith(": createAddOn\n")
    assert await check_rollback(service_url, unblock=True)


async def test_old_pod_that_starts_just_before_the_block_is_noticed(
    service_url: str, repository: MongoUpgrade
) -> None:
    upgrade = Upgrade(repository)
    with (
        patch.object(repository, "has_old_pods", side_effect=[False, True]),
        pytest.raises(UnavailableError),
    ):
        await upgrade.finalize("createBar")
    async with old_pod(service_url, repository):
        with pytest.raises(UnavailableError):
            await upgrade.finalize("createBar")


async def test_old_pod_that_lost_its_connection_counts_until_it_stays_away(
    service_url: str, repository: MongoUpgrade
) -> None:
    upgrade = Upgrade(repository)
    async with old_pod(service_url, repository):
        assert await upgrade.check_old_pods()
    for _ in range(QUIET_CHECKS):
        with pytest.raises(UnavailableError):
            await upgrade.finalize("createBar")
        await upgrade.check_old_pods()
    await upgrade.finalize("createBar")


async def test_server_without_current_op_does_not_disable_features(
    service_url: str, repository: MongoUpgrade
) -> None:
    rejection = OperationFailure("$currentOp is not allowed", code=8000)
    with patch.object(AsyncDatabase, "aggregate", side_effect=rejection):
        await Upgrade(repository).finalize("createBar")
    assert not await check_rollback(service_url, unblock=False)


async def test_block_does_not_disturb_the_restrictions(
    database: Mongo, repository: MongoUpgrade
) -> None:
    await Upgrade(repository).finalize("createBar")
    restrictions = MongoRestrictions(database)
    hidden = RestrictionUpdated(target_type="event", target_id="e", measures=["hide"])
    await restrictions.apply(hidden, 1)
    await restrictions.refresh()
    assert restrictions.active.hidden_events == {"e"}


async def test_during_rollout_sale_continues_and_new_features_wait(backend: Backend) -> None:
    door = await Door.open(backend, **EVENT)
    event_id, club = door.sale.event_id, door.sale.club
    repository = MongoUpgrade(door.database)
    await repository.remove_block()
    device = {"name": "Till", "kind": "scanner", "gateId": "main"}
    async with old_pod(backend.servers.environment("ticketing")["MONGO_URL"], repository):
        await door.edit_event(minimumAge=18)  # The event has no buyers yet.
        ticket = await door.paid_ticket()
        await door.edit_event(title="Notte Nuova")
        assert (await door.send("POST", "devices", **device)).status_code == 201

        for edit in EDITS:
            body = {"status": "PUBLISHED", "date": EVENT["date"], **edit}
            response = await backend.events("PUT", f"/{event_id}", json=body, headers=club.auth)
            assert response.status_code == 503, edit
        for route in NEW_FEATURES:
            method, path = route.format(event=event_id, club=club.id).split()
            assert (await door.send(method, path)).status_code == 503, route
        assert (await door.send("POST", "devices", **device, canSell=True)).status_code == 503
        promoters = f"/events/{event_id}/promoters"
        paid = {"name": "Ada", "commission": {"percent": 10}}
        assert (await door.send("POST", promoters, **paid, ref="ada")).status_code == 503
        assert (await door.send("PUT", f"{promoters}/any", **paid)).status_code == 503
        assert (await door.send("POST", promoters, name="Ada", ref="ada")).status_code == 201
    assert await repository.get_block() is None

    await door.edit_event(minimumAge=21)

    quote = await door.as_holder("GET", f"/orders/{ticket.order_id}/return-quote")
    assert quote.json()["reason"] == "moved"
    assert await repository.get_block() is not None


async def test_during_rollout_series_does_not_change_a_night_with_buyers(backend: Backend) -> None:
    club = await Club.open(backend)
    first, second, *_ = await club.events()
    await club.buy(second)
    await club.edit(first, minimumAge=21)
    url = backend.servers.environment("ticketing")["MONGO_URL"]
    repository = MongoUpgrade(backend.databases["ticketing"])
    await repository.remove_block()
    async with old_pod(url, repository):
        assert (await club.send("PATCH", fromEventId=first["eventId"])).status_code == 503
        move = {"eventId": second["eventId"], "action": "move"}
        assert (await club.send("POST", "/decisions", **move)).status_code == 503
    assert (await club.send("PATCH", fromEventId=first["eventId"])).status_code == 200


@asynccontextmanager
async def running_release(folder: Path, environ: dict[str, str]) -> AsyncIterator[Path]:
    """Run ticketing from a source folder, and yield its log file."""
    log_file = folder / f"{uuid.uuid4().hex}.log"
    with log_file.open("wb") as log:
        command = (sys.executable, "-m", "services", "run", "ticketing")
        process = await asyncio.create_subprocess_exec(
            *command, cwd=folder, env=os.environ | environ, stdout=log, stderr=log
        )
        try:
            yield log_file
        finally:
            with suppress(ProcessLookupError):
                process.kill()
            await process.wait()


@pytest.fixture
def old_release(tmp_path: Path) -> Path:
    """The services of release 0.2.0. A shallow clone lacks them."""
    commit = tomllib.loads((ROOT / "releases.toml").read_text())["commits"]["0.2.0"]
    command = ["git", "archive", commit, "services"]
    archive = subprocess.check_output(command, cwd=ROOT, timeout=60)
    subprocess.run(["tar", "-x"], input=archive, cwd=tmp_path, check=True, timeout=60)
    return tmp_path


@pytest.mark.long
async def test_real_old_release_is_detected_and_starts_only_without_the_block(
    servers: Servers, service_url: str, repository: MongoUpgrade, old_release: Path
) -> None:
    port = servers.setup.paths.ports["ticketing"]
    environ = {**catalogue.EXAMPLE_ENVIRONMENT, "MONGO_URL": service_url, "PORT": str(port)}
    upgrade = Upgrade(repository)

    async with httpx.AsyncClient(base_url=f"http://127.0.0.1:{port}", timeout=30) as client:

        async def has_state(state: str) -> bool:
            with suppress(httpx.TransportError):
                return bool((await client.get("/health/ready")).json()["status"] == state)
            return False

        async def has_failed_twice(log_file: Path) -> bool:
            log = await asyncio.to_thread(log_file.read_text)
            return log.count("missing required field `targetType`") > 1

        async with running_release(old_release, environ):
            # The pod has passed its startup steps, and lacks only the broker.
            await eventually(lambda: has_state("unavailable"), seconds=120)
            assert (await client.post(FINALIZE_UPGRADE_PATH)).status_code == 404
            with pytest.raises(UnavailableError):
                await upgrade.finalize("createBar")
        await eventually(lambda: has_no_old_pods(repository))
        await upgrade.finalize("createBar")

        async with running_release(old_release, environ) as log_file:
            await eventually(lambda: has_failed_twice(log_file), seconds=120)
            await eventually(lambda: has_state("starting"), seconds=30)
            await repository.remove_block()
            await eventually(lambda: has_state("unavailable"), seconds=120)
