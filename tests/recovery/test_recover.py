"""Tests of `python -m services recover` with real MongoDB, RabbitMQ, Keycloak and S3 servers.

In-process services write the data once. Each test restores a copy without indexes, as the backup
engine does. The real Keycloak has none of the accounts, like a dump from before the registrations.
"""

import json
import uuid
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock, patch

import msgspec
import pytest
from bson import ObjectId

from client import PASSWORD, Person
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.reconcile import ReconcileContext, attempt
from eventonight_operator.systems.rabbitmq import RabbitMQ
from in_process.backend import running
from privacy.populated_account import PopulatedAccount, create_populated_account
from privacy.traces import Traces
from servers import Servers
from services import catalogue, recovery
from services.contracts.errors import UnavailableError
from services.contracts.messages import UserDeleted, encode
from services.kit.database_context import DatabaseContext
from services.kit.messaging.broker import Broker
from services.kit.recovery.result import Result
from services.kit.runtime.clock import instant_text, utc_now
from services.kit.runtime.settings import load
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.tombstones import pseudonym
from services.media.application.erasure import Erasure
from services.users.app import Settings
from services.users.application.models import AccountRecord
from services.users.domain import Registration
from services.users.gateways.keycloak import Keycloak
from topology import OWNER, SINGLE

Documents = dict[tuple[str, str], list[Document]]
DATABASES = [name for name in catalogue.CONTEXTS if name != "media"]
SEQUENCES = {("events", "events"): "version", ("chat", "conversations"): "revision"}


async def read_all(databases: dict[str, Mongo]) -> Documents:
    return {
        (name, collection): rows
        for name, database in databases.items()
        for collection in await database.database.list_collection_names()
        if (rows := await database[collection].find().sort("_id").to_list())
    }


@dataclass
class Backup:
    """`settled` has no message in flight. In `documents`, the broker lost `late`'s registration."""

    settled: Documents
    documents: Documents
    populated: PopulatedAccount
    late: Person


@pytest.fixture(scope="module")
async def backup(with_realm: Servers) -> Backup:
    disabled_jobs = ["announcements", "order summaries"]
    async with running(with_realm, catalogue.CONTEXTS, disabled_jobs=disabled_jobs) as backend:
        populated = await create_populated_account(backend)
        member = await backend.register()
        await backend.follow(member, populated.person)
        await backend.set_block(member, populated.person)
        await backend.set_block(member, populated.person, active=False)
        await backend.drain()
        settled = await read_all(backend.databases)
        with backend.broker.holding():
            late = await backend.register()
        return Backup(settled, await read_all(backend.databases), populated, late)


class Installation:
    """Empty databases and queues, with the shared Keycloak realm and bucket."""

    def __init__(self, servers: Servers, mongodb_url: str, vhost: str) -> None:
        self.environ: dict[str, str] = {}
        self.databases: dict[str, Mongo] = {}
        self.user_ids: set[str] = set()
        for name in catalogue.CONTEXTS:
            variables = servers.environment(name)
            variables["AMQP_URL"] = f"{variables['AMQP_URL'].rpartition('/')[0]}/{vhost}"
            variables["MONGO_URL"] = f"{mongodb_url}/{vhost}_{name}?authSource=admin"
            variables["SEND_VERIFICATION"] = "true"
            self.environ |= {f"{name.upper()}_{key}": value for key, value in variables.items()}
            if name in DATABASES:
                self.databases[name] = Mongo(variables["MONGO_URL"], service="test")
        settings = load(Settings, catalogue.environment("users", self.environ))
        self.context = DatabaseContext("users", settings)
        self.keycloak = Keycloak.from_settings(self.context, settings)

    async def restore(self, documents: Documents) -> None:
        for (name, collection), rows in documents.items():
            await self.databases[name][collection].insert_many(rows)
        self.user_ids |= {row["_id"] for row in documents.get(("users", "profiles"), ())}
        marker = {"restoreId": "r1", "target": utc_now(), "drill": False, "state": "restored"}
        for database in self.databases.values():
            await database["recovery"].insert_one({"_id": "restore", **marker})

    async def add_account(self, user_id: str = "", username: str = "") -> str:
        user_id = user_id or str(uuid.uuid4())
        registration = Registration(
            username=username or f"u-{user_id}",
            email=f"{user_id}@example.com",
            password=PASSWORD,
            role="member",
        )
        await self.keycloak.create(registration, user_id)
        self.user_ids.add(user_id)
        return user_id

    async def log_erasure(self, user_id: str) -> None:
        entry = {"_id": pseudonym(user_id), "erasedAt": utc_now()}
        await self.databases["users"]["recovery_erasures"].insert_one(entry)

    async def recover(self, **variables: str) -> Result:
        all_accounts = Keycloak.all_accounts

        async def own_accounts(keycloak: Keycloak) -> AsyncIterator[AccountRecord]:
            async for record in all_accounts(keycloak):
                if record.user_id in self.user_ids:
                    yield record

        with patch.object(Keycloak, "all_accounts", own_accounts):
            return await recovery.recover(self.environ | variables)

    async def states(self) -> set[str]:
        databases = self.databases.values()
        return {row["state"] for database in databases async for row in database["recovery"].find()}

    async def close(self) -> None:
        for user_id in self.user_ids:
            if record := await self.keycloak.find_by_user_id(user_id):
                await self.keycloak.remove(record.subject)
        await self.context.client.aclose()
        await self.context.broker.close()
        await self.context.database.close()
        for database in self.databases.values():
            await database.database.client.drop_database(database.database.name)
            await database.close()


@pytest.fixture(scope="module")
async def provider_settings(with_realm: Servers) -> AsyncIterator[dict[str, str]]:
    """An empty payment simulator, because other tests' payments would look like lost orders."""
    servers = Servers(parent=with_realm.folder)
    try:
        await servers.need("payments")
        yield {
            "TICKETING_PAYMENTS_URL": servers.url("payments"),
            "TICKETING_PAYMENTS_SECRET_KEY": servers.setup.paths.secret("payments")["secretKey"],
        }
    finally:
        await servers.stop()


@pytest.fixture
async def installation(
    with_realm: Servers, vhost: str, provider_settings: dict[str, str]
) -> AsyncIterator[Installation]:
    servers = with_realm
    name = vhost.rpartition("/")[2]
    await servers.provision("rabbitmq")
    await servers.object_store()
    messaging = servers.setup.resource.spec.messaging
    spec = msgspec.structs.replace(messaging, vhost=name, users=[])
    system = RabbitMQ(spec, SINGLE, servers.setup.paths.secrets)
    assert (await attempt(system, ReconcileContext(InMemoryInventory(), OWNER))).ready
    async with await servers.rabbitmq() as admin:
        for grant in (await admin.get(f"vhosts/{messaging.vhost}/permissions")).json():
            (await admin.put(f"permissions/{name}/{grant['user']}", json=grant)).raise_for_status()
    installation = Installation(servers, await servers.mongodb(), name)
    installation.environ |= provider_settings
    yield installation
    await installation.close()


def subjects(result: Result, kind: str) -> set[str]:
    return {finding.subject for finding in result.findings if finding.kind == kind}


def without_sequences(key: tuple[str, str], row: Document) -> Document:
    if key == ("ticketing", "orders"):
        return row | {"tickets": [ticket | {"minNextGeneration": 0} for ticket in row["tickets"]]}
    return row | {SEQUENCES[key]: 0} if key in SEQUENCES else row


def business_data(documents: Documents) -> dict[tuple[str, str], Any]:
    """Remove the bookkeeping that a recovery is meant to change, and the lock counters."""
    ignored = {"outbox", "inbox", "leases", "shared_keys", "recipients", "tombstones"}
    return {
        key: [without_sequences(key, row) | {"locks": 0} for row in rows if row["_id"] != "series"]
        for key, rows in documents.items()
        if key[1] not in ignored and not key[1].startswith("recovery")
    }


async def test_republishing_processed_messages_changes_no_data(
    installation: Installation, backup: Backup
) -> None:
    money_collections = ("sellers", "settlements", "receipts", "receipt_numbers", "ledger")
    assert {("ticketing", name) for name in money_collections} <= backup.settled.keys()
    await installation.restore(backup.settled)
    # The broker still has a message from after the target.
    user_id = backup.populated.person.id
    now = instant_text(utc_now())
    body = encode(UserDeleted(id=user_id), occurred_at=now, id="later", key=user_id, version=9)
    await installation.context.broker.publish("user.deleted", body, message_id="later", key=user_id)

    result = await installation.recover()

    assert result.exit_code == 0, result.as_text()
    assert result.republished == sum(
        len(backup.settled.get((name, "outbox"), ())) for name in DATABASES
    )
    assert subjects(result, "dead letters") == set()
    after = await read_all(installation.databases)
    assert business_data(after) == business_data(backup.settled)
    for collection, counter in SEQUENCES.items():
        assert max(row[counter] for row in after[collection]) > 1_000_000
    assert subjects(result, "receipt series started") == {"all"}
    assert all(row["tickets"][0]["minNextGeneration"] for row in after["ticketing", "orders"])
    assert not any(
        key in backup.settled["events", "shared_keys"] for key in after["events", "shared_keys"]
    )
    assert await installation.states() == {"recovered"}

    # An attempt was killed while it updated the markers.
    await installation.databases["chat"]["recovery"].update_one({}, {"$set": {"state": "restored"}})
    repeated = await installation.recover()
    assert (repeated.exit_code, repeated.republished) == (0, 0)
    assert repeated.findings == result.findings
    assert await read_all(installation.databases) == after


async def test_recovery_delivers_lost_messages_matches_accounts_and_reapplies_erasures(
    installation: Installation, backup: Backup, servers: Servers
) -> None:
    keycloak = installation.keycloak
    await installation.restore(backup.documents)
    erased_id = await installation.add_account(backup.populated.person.id)
    newcomer_id = await installation.add_account()
    erased_newcomer_id = await installation.add_account()
    await installation.log_erasure(erased_id)
    await installation.log_erasure(erased_newcomer_id)
    traces = Traces(servers, [erased_id])
    assert await traces.in_pictures()

    with patch.object(Keycloak, "send_verification") as send_verification:
        with patch.object(Erasure, "user_deleted", AsyncMock()):
            unconfirmed = await installation.recover()
        assert (unconfirmed.exit_code, await installation.states()) == (1, {"restored"})
        assert "No report from media" in unconfirmed.error
        result = await installation.recover()

    assert result.exit_code == 0, result.as_text()
    send_verification.assert_not_called()
    for user_id in (backup.late.id, newcomer_id):
        assert await installation.databases["chat"]["users"].find_one({"_id": user_id})
    assert subjects(result, "profile created") == {newcomer_id}
    assert backup.late.id in subjects(result, "account re-created")
    subject = await keycloak.find_subject_by_email(backup.late.email)
    assert subject is not None
    assert await keycloak.password_changed_at(subject) == 0
    await keycloak.set_password(subject, PASSWORD)
    tokens = await keycloak.sign_in(backup.late.username, PASSWORD)
    identity = await installation.context.verifier.verify(tokens.access)
    assert (identity.user_id, "member" in identity.roles) == (backup.late.id, True)

    assert json.loads(result.as_json())["counts"]["erasure reapplied"] == 2
    assert await keycloak.find_by_user_id(erased_id) is None
    assert await keycloak.find_by_user_id(erased_newcomer_id) is None
    assert await traces.in_pictures() == []
    seller_texts = backup.populated.sale.seller_texts
    remaining = {
        (collection, text)
        for (_, collection), rows in (await read_all(installation.databases)).items()
        for text in (*backup.populated.texts, *seller_texts)
        if text in repr(rows)
    }
    assert remaining == {
        *((name, erased_id) for name in ("outbox", "audit_log", "retained_messages")),
        ("retained_messages", backup.populated.chat_text),
        *(("receipts", text) for text in seller_texts),
    }


async def test_recovery_lists_what_it_cannot_repair_and_stays_fenced_on_wrong_stock(
    installation: Installation, backup: Backup
) -> None:
    await installation.add_account(username=backup.late.username)
    await installation.restore(backup.documents)
    users = installation.databases["users"]
    banned_id = backup.populated.person.id
    for user_id, days in ((banned_id, -1), (backup.late.id, 0)):
        created = ObjectId.from_datetime(utc_now() + timedelta(days=days))
        await users["profiles"].update_one({"_id": user_id}, {"$set": {"createdOrder": created}})
    await users["outbox"].update_one({"key": backup.late.id}, {"$set": {"body": b"{"}})
    await installation.databases["ticketing"]["ticket_types"].update_many({}, {"$inc": {"sold": 1}})

    result = await installation.recover()

    assert (result.exit_code, await installation.states()) == (2, {"restored"}), result.as_text()
    assert {banned_id, backup.late.id} <= subjects(result, "profile without account")
    assert await installation.keycloak.find_by_user_id(banned_id) is None
    assert {"chat_queue", "events-service-queue"} <= subjects(result, "dead letters")


async def test_recovery_does_not_touch_live_databases_or_queues(
    installation: Installation, vhost: str
) -> None:
    never_restored = await installation.recover()
    assert never_restored.exit_code == 2
    assert never_restored.error == "USERS_MONGO_URL: the database has not been restored"

    await installation.restore({})
    async with await Broker(vhost, service="live").connect() as connection:
        queue = await (await connection.channel()).get_queue("chat_queue")
        await queue.consume(AsyncMock())
        consumed = await installation.recover(RECOVERY_STALL_SECONDS="0.1")
    assert consumed.exit_code == 1
    assert "another process consumes chat_queue" in consumed.error
    assert {collection for _, collection in await read_all(installation.databases)} == {"recovery"}


@pytest.mark.long
async def test_recovery_fails_while_a_received_message_is_unprocessed(
    installation: Installation,
) -> None:
    await installation.restore({})
    await installation.context.outbox.append(UserDeleted(id="gone"), key="gone", version=1)
    with patch.object(Erasure, "user_deleted", side_effect=UnavailableError("S3 is down")):
        result = await installation.recover(RECOVERY_STALL_SECONDS="10")
    assert (result.exit_code, await installation.states()) == (1, {"restored"})
    assert "messages remain in media_queue" in result.error
