"""Tests that account deletion erases personal data everywhere and produces a receipt."""

import uuid
from typing import Any

import httpx
import pytest

from client import PASSWORD, Client, Person, eventually, local_date, picture
from in_process.backend import Backend
from privacy.populated_account import PopulatedAccount, create_populated_account
from privacy.traces import Traces, object_store
from services import catalogue
from services.contracts.errors import InvalidError, NotFoundError
from services.contracts.messages import UserDeleted, UserErased, UserUpdated, encode
from services.events import app as events_app
from services.kit.erasure import ERASURE
from services.kit.messaging.broker import Broker
from services.kit.messaging.outbox import Outbox
from services.kit.runtime.settings import load
from services.kit.storage.mongo import Mongo
from services.kit.storage.tombstones import Tombstones, pseudonym
from services.media.application.erasure import Erasure
from services.users import __main__ as users_command
from services.users import app as users_app
from services.users.application.receipts import MAX_KINDS, Receipts
from services.users.storage.accounts import MongoReceipts

# The status is 401 once a service has learned that the session has ended.
REJECTED = {401, 403}


async def delete_user(product: Client, person: Person) -> str:
    """Delete a user and return the URL path of the deletion receipt."""
    response = await product.delete_account(person)
    assert (response.status_code, response.content) == (204, b"")
    return httpx.URL(response.headers["location"]).path


async def wait_for_receipt(product: Client, path: str) -> dict[str, Any]:
    async def completed_receipt() -> Any:
        response = await product.users("GET", path)
        assert response.status_code == 200, response.text
        return response.json() if response.json()["complete"] else None

    receipt: dict[str, Any] = await eventually(completed_receipt)
    return receipt


@pytest.mark.journey
async def test_deleted_user_leaves_no_personal_data_in_any_store(product: Client) -> None:
    populated = await create_populated_account(product)
    before = Traces(product.servers, populated.texts)
    places = {place.partition(":")[0] for place in await before.everywhere()}
    assert {"users_db.profiles", "eventonight_events.events", "interactions_db.follows"} <= places
    assert {"chat_db.conversations", "chat_db.messages", "chat_db.users"} <= places
    assert {"eventonight_events.user_relations", "eventonight_events.feeds"} <= places
    assert {"notifications_db.notifications", "notifications_db.interests"} <= places
    assert {"ticketing_db.orders", "ticketing_db.events", "ticketing_db.users"} <= places
    assert {"ticketing_db.waiting_list", "ticketing_db.ticket_transfers"} <= places
    assert {"ticketing_db.sellers", "keycloak", "bucket"} <= places
    receipt = await wait_for_receipt(product, await delete_user(product, populated.person))
    assert receipt["waitingFor"] == []
    reports = {report["service"]: report for report in receipt["services"]}
    assert set(reports) == set(catalogue.CONTEXTS)
    assert reports["users"]["removed"] == {"profiles": 1, "sign-in accounts": 1}
    assert reports["media"]["removed"] == {"pictures": 1, "variants": 1}
    removed = {"drafts": 1, "collaborations": 1, "feed preferences": 4, "profile copies": 1}
    removed |= {"followed artists": 1, "artist pages": 1, "series": 0}
    assert reports["events"]["removed"] == removed | {"calendar addresses": 1, "saved venues": 1}
    assert reports["interactions"]["removed"]["follows"] == 3
    retained_chat = {entry["kind"]: entry["count"] for entry in reports["chat"]["retained"]}
    assert retained_chat == {"conversations": 1, "recent messages": 1}
    assert reports["notifications"]["removed"]["notifications"] > 0
    for kind in ("seller details", "waiting list entries", "ticket transfers", "promoters"):
        assert reports["ticketing"]["removed"][kind] == 1
    retained = {entry["kind"]: entry["count"] for entry in reports["ticketing"]["retained"]}
    assert retained["orders"] == 2
    # The credit note for the cancelled event can be issued before or after the erasure.
    assert retained["receipts"] in {1, 2}
    assert reports["events"]["retained"][0]["count"] == 2
    assert "tickets" in reports["events"]["retained"][0]["reason"]
    assert not any(text in str(receipt) for text in populated.texts)

    async def no_traces_left() -> bool:
        return not await _remaining_traces(product, populated)

    async def is_emailed() -> bool:
        mails = await product.mails(populated.person.email)
        return any("account della tua organizzazione" in mail["subject"] for mail in mails)

    await eventually(is_emailed)
    await eventually(no_traces_left, seconds=30, every=1.0)
    login = {"username": populated.person.username, "password": PASSWORD}
    assert (await product.users("POST", "/login", json=login)).status_code == 401


async def test_details_of_deleted_seller_remain_only_on_receipts(product: Client) -> None:
    populated = await create_populated_account(product)
    sale = populated.sale
    path = f"/receipts/{sale.receipt_id}/pdf"
    before = await product.ticketing("GET", path, headers=sale.buyer.auth)

    await wait_for_receipt(product, await delete_user(product, populated.person))

    _, credit_note = await product.receipts(sale.buyer, sale.order_id, count=2)
    assert credit_note["kind"] == "credit-note"
    traces = await Traces(product.servers, sale.seller_texts).everywhere()
    assert set(traces) == {f"ticketing_db.receipts: {text}" for text in sale.seller_texts}
    after = await product.ticketing("GET", path, headers=sale.buyer.auth)
    assert (after.status_code, after.content) == (200, before.content)
    for seller_path in (path, f"/events/{populated.published}/settlement"):
        response = await product.ticketing("GET", seller_path, headers=populated.person.auth)
        assert response.status_code in REJECTED
    assert (await product.set_seller(populated.person)).status_code in REJECTED


async def test_admin_command_deletes_user_by_email(product: Client) -> None:
    person = await product.register()
    settings = load(users_app.Settings, product.servers.environment("users"))
    path = await users_command.delete(settings, person.email)
    assert path is not None

    async def other_services_reported() -> bool:
        # The Keycloak account is deleted by the intent sweeper a minute later.
        waiting: list[str] = (await product.users("GET", path)).json()["waitingFor"]
        return waiting == ["users"]

    await eventually(other_services_reported)
    assert (await product.users("GET", f"/{person.id}")).status_code == 404
    login = {"username": person.username, "password": PASSWORD}
    assert (await product.users("POST", "/login", json=login)).status_code == 401
    assert await users_command.delete(settings, person.email) is None


async def _remaining_traces(product: Client, populated: PopulatedAccount) -> list[str]:
    """Return the remaining traces of a user, except those that are retained by design.

    The outbox retains the user ID for a week. The erasure intent retains it for a minute, until the
    follow-up pass, and the audit log for two years. Recent chat messages remain reportable.
    """
    person = populated.person
    traces = await Traces(product.servers, populated.texts).everywhere()
    allowed = {f"users_db.outbox: {person.id}", f"users_db.audit_log: {person.id}"} | {
        f"{database}.{collection}: {person.id}"
        for database in (
            "eventonight_events",
            "interactions_db",
            "chat_db",
            "ticketing_db",
            "notifications_db",
        )
        for collection in ("outbox", "intents")
    }
    allowed |= {f"chat_db.retained_messages: {text}" for text in (person.id, populated.chat_text)}
    return [trace for trace in traces if trace not in allowed]


async def test_events_of_deleted_organizer_are_cancelled_and_anonymized(product: Client) -> None:
    populated = await create_populated_account(product)
    await wait_for_receipt(product, await delete_user(product, populated.person))
    for event_id in (populated.published, populated.cancelled):
        fetched = (await product.events("GET", f"/{event_id}")).json()
        assert fetched["status"] == "CANCELLED"
        assert fetched["creatorId"] == "00000000-0000-0000-0000-000000000000"
    helped = (await product.events("GET", f"/{populated.collaboration}")).json()
    assert (helped["status"], helped["collaboratorIds"]) == ("PUBLISHED", [])
    gone = await product.events("GET", f"/{populated.draft}", headers=populated.person.auth)
    assert gone.status_code == 404


async def test_token_of_deleted_account_cannot_write(backend: Backend) -> None:
    """The in-process sessions never end, like those during a Keycloak outage."""
    person = await backend.register("organization")
    await wait_for_receipt(backend, await delete_user(backend, person))
    late = await backend.post_event(person)
    assert late.status_code == 403, late.text
    files = {"file": ("avatar.jpg", picture())}
    path = f"/users/{person.id}"
    upload = await backend.media("POST", path, files=files, headers=await backend.service())
    assert upload.status_code == 404
    store = object_store(backend.servers)
    assert [entry async for entry in store.list_objects(f"users/{person.id}/")] == []
    avatar = {"avatar": ("late.jpg", picture())}
    path = f"/{person.id}/avatar"
    response = await backend.users("POST", path, files=avatar, headers=person.auth)
    assert response.status_code == 404
    export = await backend.users("GET", f"/{person.id}/export", headers=person.auth)
    assert export.status_code == 403  # The deleted account cannot step up.


async def test_late_user_updated_message_does_not_restore_deleted_profile(product: Client) -> None:
    person = await product.register("organization")
    await wait_for_receipt(product, await delete_user(product, person))
    environment = product.servers.environment("users")
    database = Mongo(environment["MONGO_URL"], service="test")
    copies = Mongo(product.servers.environment("events")["MONGO_URL"], service="test")
    outgoing = UserUpdated(
        id=person.id,
        username=person.username,
        name="x",
        email=person.email,
        avatar="x",
        role="organization",
    )
    await Outbox(database).append(outgoing, key=person.id, version=99)
    sent = await database["outbox"].find_one({"key": person.id, "version": 99})
    assert sent is not None

    async def received() -> bool:
        return await copies["inbox"].find_one({"_id": sent["messageId"]}) is not None

    await eventually(received)
    assert await copies["profiles"].find_one({"_id": person.id}) is None
    await database.close()
    await copies.close()


async def test_follow_up_erasure_pass_removes_concurrently_written_data(product: Client) -> None:
    service = events_app.build(load(events_app.Settings, product.servers.environment("events")))
    jobs = service.jobs["sweeper"].__self__  # type: ignore[attr-defined]
    populated = await create_populated_account(product)
    await wait_for_receipt(product, await delete_user(product, populated.person))
    database = Mongo(product.servers.environment("events")["MONGO_URL"], service="test")
    event = await database["events"].find_one({"_id": populated.published})
    assert event is not None
    late = {**event, "_id": str(uuid.uuid4()), "creatorId": populated.person.id, "status": "DRAFT"}
    del late["slugCode"]
    await database["events"].insert_one(late)
    row = await database["intents"].find_one({"_id": f"{ERASURE}:{populated.person.id}"})
    assert row is not None
    await jobs._recovery_handlers[ERASURE](row["subject"], row)
    assert await database["events"].find_one({"_id": late["_id"]}) is None
    assert await database["intents"].find_one({"_id": row["_id"]}) is None
    await database.close()
    for close in service.close:
        await close()


async def test_past_event_stays_completed_after_organizer_deletion(product: Client) -> None:
    populated = await create_populated_account(product)
    event_id = await product.create_event(
        populated.person, date=local_date(seconds=4), endDate=local_date(seconds=5)
    )

    async def past() -> bool:
        fetched = (await product.events("GET", f"/{event_id}")).json()
        return bool(fetched["status"] == "COMPLETED" and not fetched.get("ongoing"))

    await eventually(past)
    await wait_for_receipt(product, await delete_user(product, populated.person))
    assert await past()


async def test_deleted_user_can_write_if_tombstone_is_removed(backend: Backend) -> None:
    """The in-process sessions never end, like those during a Keycloak outage."""
    person = await backend.register("organization")
    await wait_for_receipt(backend, await delete_user(backend, person))
    database = Mongo(backend.servers.environment("events")["MONGO_URL"], service="test")
    assert await Tombstones(database).contains(person.id)
    await database["tombstones"].delete_one({"_id": pseudonym(person.id)})
    assert (await backend.post_event(person)).status_code == 201
    store = object_store(backend.servers)
    await store.delete(f"tombstones/users/{pseudonym(person.id)}")
    files = {"file": ("avatar.jpg", picture())}
    path = f"/users/{person.id}"
    headers = await backend.service()
    assert (await backend.media("POST", path, files=files, headers=headers)).status_code == 200
    await database.close()


@pytest.mark.parametrize("path", ["/receipts/x", "/receipts/" + "a" * 32, "/receipts/%00"])
async def test_unknown_receipt_id_returns_404(product: Client, path: str) -> None:
    response = await product.users("GET", path)
    assert response.status_code == 404
    assert response.headers["content-type"] == "application/problem+json"


async def test_receipt_is_readable_through_gateway_without_authentication(
    product: Client,
) -> None:
    person = await product.register("organization")
    headers = await product.stepped_up(person)
    response = await product.gateway("DELETE", f"/{person.id}", host="users", headers=headers)
    assert response.status_code == 204
    assert "Location" in response.headers["access-control-expose-headers"]
    url = httpx.URL(response.headers["location"])
    assert url.host == f"users.{product.servers.setup.paths.host.partition(':')[0]}"
    fetched = await product.gateway("GET", url.path, host="users")
    assert fetched.json()["id"] == url.path.rpartition("/")[2]
    assert fetched.headers["cache-control"] == "no-store"
    other = await product.gateway("GET", f"/api/users{url.path}")
    assert other.status_code == 200


async def test_receipt_stores_first_report_of_each_expected_service(database: Mongo) -> None:
    receipts = Receipts(MongoReceipts(database), ("users", "media", "chat"))
    user_id = str(uuid.uuid4())
    receipt_id = await receipts.open(user_id)
    other_id = await receipts.open(str(uuid.uuid4()))
    assert len(receipt_id) >= 32
    for service, count in (("media", 3), ("media", 0), ("stranger", 9), ("users", 1)):
        await receipts.collect(
            UserErased(user_id=user_id, service=service, removed={"pictures": count})
        )
    receipt = await receipts.get(receipt_id)
    assert receipt.waiting_for == ["chat"]
    assert [(entry.service, entry.removed["pictures"]) for entry in receipt.reports] == [
        ("media", 3),
        ("users", 1),
    ]
    assert (await receipts.get(other_id)).waiting_for == ["users", "media", "chat"]
    row = await database["receipts"].find_one({"_id": receipt_id})
    assert user_id not in str(row)
    with pytest.raises(InvalidError):
        await receipts.collect(
            UserErased(
                user_id=user_id,
                service="chat",
                removed={str(index): index for index in range(MAX_KINDS + 1)},
            )
        )


async def test_receipt_expires_after_90_days(database: Mongo) -> None:
    from datetime import timedelta

    from services.kit.runtime.clock import utc_now
    from services.users.storage.accounts import INDEXES

    old = Receipts(
        MongoReceipts(database), ("users",), clock=lambda: utc_now() - timedelta(days=91)
    )
    receipt_id = await old.open("u")
    with pytest.raises(NotFoundError):
        await Receipts(MongoReceipts(database), ("users",)).get(receipt_id)
    await database.ensure_indexes(INDEXES)
    expiry = (await database["receipts"].index_information())["expiresAt"]
    assert expiry["expireAfterSeconds"] == 0


class FlakyReports:
    """Fake erasure report publisher that fails a given number of times, then succeeds."""

    def __init__(self, times: int) -> None:
        self.times = times
        self.sent: list[UserErased] = []

    async def erased(self, report: UserErased) -> None:
        if self.times:
            self.times -= 1
            raise ConnectionError
        self.sent.append(report)


async def test_retried_media_erasure_reports_original_counts(product: Client) -> None:
    store = object_store(product.servers)
    user_id = str(uuid.uuid4())
    for name in ("a.jpg", "b.jpg"):
        await store.put(f"users/{user_id}/{name}", picture(), "image/jpeg")
        await store.put(f"variants/users/{user_id}/{name}/x/320.webp", b"x", "image/webp")
    reports = FlakyReports(2)
    erasure = Erasure(store, reports)
    for _ in range(2):
        with pytest.raises(ConnectionError):
            await erasure.user_deleted(user_id)
    await erasure.user_deleted(user_id)
    assert [entry.removed for entry in reports.sent] == [{"pictures": 2, "variants": 2}]
    assert [entry async for entry in store.list_objects(f"users/{user_id}/")] == []
    assert [entry async for entry in store.list_objects(f"variants/users/{user_id}/")] == []


async def test_expired_media_tombstones_are_purged(product: Client) -> None:
    from datetime import timedelta

    from services.kit.runtime.clock import utc_now

    store = object_store(product.servers)
    user_id = str(uuid.uuid4())
    await Erasure(store, FlakyReports(0)).user_deleted(user_id)

    async def listed() -> bool:
        return any(
            [
                entry.key.endswith(pseudonym(user_id))
                async for entry in store.list_objects("tombstones/")
            ]
        )

    assert await listed()
    later = Erasure(store, FlakyReports(0), clock=lambda: utc_now() + timedelta(days=31))
    assert await later.purge_once() >= 1
    assert not await listed()


async def test_redelivered_user_deleted_message_does_not_change_receipt(
    product: Client,
) -> None:
    person = await product.register("organization")
    path = await delete_user(product, person)
    first = await wait_for_receipt(product, path)
    broker = Broker(product.servers.environment("users")["AMQP_URL"], service="test")
    body = encode(
        UserDeleted(id=person.id),
        occurred_at="2026-05-01T20:00:00Z",
        id=uuid.uuid4().hex,
        key=person.id,
        version=99,
    )
    await broker.publish("user.deleted", body, message_id=uuid.uuid4().hex, key=person.id)
    late = await product.register()
    await wait_for_receipt(product, await delete_user(product, late))
    assert (await product.users("GET", path)).json() == first
    await broker.close()
