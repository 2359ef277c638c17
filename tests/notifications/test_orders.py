"""Batches of sales, refunds and attendance, on a real database."""

from datetime import timedelta

import pytest

from fakes import Restrictions
from notifications.fakes import Sockets
from services.contracts.messages import AttendanceCreated, OrderConfirmed, OrderRefunded
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.notifications.app import UseCases, build_use_cases
from services.notifications.application.orders import OrderChange
from services.notifications.domain import Interest, Privacy
from services.notifications.storage.delivery_schedule import new_notifications_update
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.stores import mongo_stores

pytestmark = pytest.mark.shared_database


@pytest.fixture
def use_cases(database: Mongo) -> UseCases:
    return build_use_cases(mongo_stores(database, Restrictions()), Sockets())


def sale(user_id: str) -> OrderChange:
    order = OrderConfirmed(
        order_id=f"o-{user_id}", user_id=user_id, event_id="e", creator_id="club"
    )
    return OrderChange(order, f"sale-{user_id}", 1)


def refund(user_id: str) -> OrderChange:
    order = OrderRefunded(
        order_id=f"o-{user_id}", user_id=user_id, event_id="e", keeps_tickets=False
    )
    return OrderChange(order, f"refund-{user_id}", 2)


def attendance(user_id: str, event_id: str = "e") -> AttendanceCreated:
    return AttendanceCreated(
        event_id=event_id, event_name="Notte", user_id=user_id, user_name="", user_avatar=""
    )


async def add_follower(use_cases: UseCases, *user_ids: str) -> None:
    for user_id in user_ids:
        follow = Interest(user_id="fan", subject_id=user_id, active=True)
        await use_cases.orders.interests.put(f"fan:{user_id}", follow, 1)


async def test_order_batch_keeps_order_and_skips_duplicates_and_deleted_buyers(
    use_cases: UseCases, database: Mongo
) -> None:
    orders = use_cases.orders
    await orders.interests.delete("erased")
    await orders.apply_batch(
        [sale("anna"), sale("erased"), refund("anna"), sale("bruno"), sale("anna")]
    )
    store = MongoNotifications(database, Restrictions())
    numbers = await store.latest_sequence_numbers(["anna", "bruno", "erased", "club"])
    assert numbers == {"anna": 2, "bruno": 1, "club": 3}
    pushes = await store.pushes_after("anna", 0, 9)
    assert [push.data["type"] for push in pushes] == ["order-confirmed", "order-refunded"]
    assert await orders.interests.users("e", "", 9) == ["bruno"]
    emailed = [row["userId"] async for row in database["email_queue"].find()]
    assert sorted(emailed) == ["anna", "anna", "bruno"]


async def test_attendance_batch_skips_hidden_deleted_and_unfollowed_users(
    use_cases: UseCases, database: Mongo
) -> None:
    orders = use_cases.orders
    await add_follower(use_cases, "anna", "hidden", "erased")
    await orders.privacy.put("hidden", Privacy(hides_attendance=True), 1)
    await orders.interests.delete("erased")
    user_ids = "hidden", "anna", "erased", "unfollowed", "anna"
    await orders.announce_attendance([attendance(user_id) for user_id in user_ids])
    assert [row["subjectId"] async for row in database["announcements"].find()] == ["anna"]


@pytest.mark.parametrize("is_delivered", [True, False])
async def test_refund_batch_retracts_only_the_refunded_attendance(
    use_cases: UseCases, database: Mongo, *, is_delivered: bool
) -> None:
    await add_follower(use_cases, "anna", "bruno", "carla")
    await use_cases.orders.announce_attendance(
        [attendance("anna"), attendance("bruno"), attendance("carla"), attendance("anna", "f")]
    )
    while is_delivered and await use_cases.announcements.deliver_batch():
        pass
    await use_cases.orders.apply_batch([refund("anna"), refund("bruno")])
    while await use_cases.announcements.deliver_batch():
        pass
    remaining = [row["about"] async for row in database["notifications"].find({"userId": "fan"})]
    assert sorted(remaining) == [["anna", "f"], ["carla", "e"]]


def test_several_notifications_are_scheduled_with_earliest_time_and_top_priority() -> None:
    now = utc_now().replace(hour=9)
    recipient = {"preferences": {"daily": True}}
    update = new_notifications_update(recipient, ["reminder", "payment-failed"], now)
    assert update["$min"] == {"mail.at": now + timedelta(minutes=5), "mail.priority": 0}
