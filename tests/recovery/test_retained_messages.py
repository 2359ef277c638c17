"""Tests of the message bodies that the outbox retains for a restore."""

from datetime import timedelta
from unittest.mock import AsyncMock

import pytest

from in_process.backend import Backend
from services.contracts import messages
from services.contracts.messages import LikeDeleted, Message, UserDeleted
from services.kit.erasure import Erasure
from services.kit.messaging import inbox, outbox
from services.kit.messaging.inbox import Inbox
from services.kit.messaging.outbox import Outbox, Relay
from services.kit.restore_hooks import Finding
from services.kit.restored_database import RestoredDatabase
from services.kit.runtime.clock import utc_now
from services.kit.storage import tombstones
from services.kit.storage.intents import Intents
from services.kit.storage.mongo import Mongo
from services.kit.storage.tombstones import Tombstones

IMPERSONAL = (
    "ticket-type.",
    "event.cancelled",
    "event.completed",
    "event.hidden-pictures.",
    "payments.guest-code.requested",  # Contains only the random ID of a confirmation.
    "payments.sale-alert.released",  # Contains only the IDs of an alert and its event.
)
# These contain only IDs and codes, and must take effect after a restore even for a deleted account.
OUTLIVE_ACCOUNTS = ("moderation.", "audit.")


async def append_unlike(database: Mongo, user_id: str, key: str) -> None:
    await Outbox(database).append(LikeDeleted(event_id=key, user_id=user_id), key=key, version=1)


async def publish(database: Mongo) -> dict[str, bytes]:
    """Publish the pending messages, and return their bodies by key."""
    publisher = AsyncMock()
    await Relay(database, publisher, service="test").drain()
    return {call.kwargs["key"]: call.args[1] for call in publisher.await_args_list}


@pytest.mark.parametrize("message_type", messages.MESSAGES)
def test_message_with_personal_data_declares_its_subjects(message_type: type[Message]) -> None:
    fields = {*message_type.subject_fields, message_type.deleted_field} - {""}
    assert fields <= set(message_type.__struct_fields__)
    assert fields or message_type.routing_key.startswith(IMPERSONAL + OUTLIVE_ACCOUNTS)
    assert not (message_type.subject_fields and message_type.deleted_field)


def test_inbox_and_tombstones_outlive_retained_messages() -> None:
    assert min(inbox.RETENTION, tombstones.RETENTION) > outbox.RETENTION


async def test_deletion_erases_published_and_pending_bodies_of_its_subject(database: Mongo) -> None:
    await append_unlike(database, "anna", "published")
    await append_unlike(database, "bruno", "unrelated")
    await publish(database)
    await append_unlike(database, "anna", "pending")
    await Outbox(database).append(UserDeleted(id="anna"), key="deletion", version=1)
    assert set(await publish(database)) == {"pending", "deletion"}
    await outbox.republish(database)
    assert set(await publish(database)) == {"unrelated", "deletion"}


async def test_second_erasure_pass_erases_bodies_of_late_requests(database: Mongo) -> None:
    await append_unlike(database, "anna", "late")
    await publish(database)
    erasure = Erasure(
        service="test",
        data=AsyncMock(),
        tombstones=Tombstones(database),
        outbox=Outbox(database),
        intents=Intents(database),
        transaction=database.transaction,
    )
    await erasure.recover("anna", {})
    assert await outbox.republish(database) == 0


async def test_row_without_subjects_is_published_but_not_retained(database: Mongo) -> None:
    await append_unlike(database, "anna", "old")
    await database["outbox"].update_many({}, {"$unset": {"subjects": ""}})
    assert set(await publish(database)) == {"old"}
    assert await outbox.republish(database) == 0


async def test_attempt_protects_rows_of_old_backup_from_ttl_indexes(database: Mongo) -> None:
    long_ago = utc_now() - timedelta(days=40)
    await append_unlike(database, "anna", "old")
    published = await publish(database)
    await database["outbox"].update_many({}, {"$set": {"publishedAt": long_ago}})
    await Inbox(database, clock=lambda: long_ago).claim("processed")
    await Tombstones(database, clock=lambda: long_ago).add("bruno")

    await RestoredDatabase(database, {}).begin_attempt("r1", ())

    for name, indexes in {**outbox.INDEXES, **inbox.INDEXES, **tombstones.INDEXES}.items():
        for index in indexes:
            if seconds := index.document.get("expireAfterSeconds"):
                (field,) = index.document["key"]
                expired = {field: {"$lt": utc_now() - timedelta(seconds=seconds)}}
                assert await database[name].count_documents(expired) == 0, name
    assert await publish(database) == published


async def test_next_attempt_discards_only_blocking_findings(database: Mongo) -> None:
    restored = RestoredDatabase(database, {})
    repaired = Finding(kind="repaired", subject="a")
    await restored.add_finding("r1", repaired)
    await restored.add_finding("r1", Finding(kind="broken", subject="b", blocks_opening=True))
    await restored.begin_attempt("r1", ())
    assert await restored.findings("r1") == [repaired]


@pytest.mark.parametrize("erased", ["organizer", "co-host"])
async def test_event_details_are_erased_with_each_host(backend: Backend, erased: str) -> None:
    hosts = {role: await backend.register("organization") for role in ("organizer", "co-host")}
    await backend.drain()
    event_id = await backend.create_event(hosts["organizer"], collaboratorIds=[hosts["co-host"].id])
    await backend.accept_invitation(hosts["co-host"], event_id)
    await backend.drain()
    database = backend.databases["events"]
    retained = {"key": event_id, "routingKey": "event.updated", "body": {"$exists": True}}
    assert await database["outbox"].count_documents(retained) == 1
    await Outbox(database).erase_bodies(hosts[erased].id)
    assert await database["outbox"].count_documents(retained) == 0
