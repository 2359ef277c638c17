"""The job that erases answers."""

import pytest

from services.contracts.messages import DELETED_USER_ID
from services.ticketing.core.domain import answers
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.questions import Question, Reply
from ticketing import money_harness
from ticketing.money_harness import CLUB, Platform, as_user

pytestmark = pytest.mark.shared_database
platform = money_harness.platform
QUESTIONS = [
    Question(label="Phone", kind="text", scope="order"),
    Question(label="Diet", kind="text", scope="ticket"),
]
REPLIES = (Reply("Phone", "555"), Reply("Diet", "vegan", 0), Reply("Diet", "halal", 1))


async def answered(platform: Platform, event_id: str, *replies: Reply) -> Order:
    await platform.publish(event_id)
    type_id = await platform.add_ticket_type(event_id, 0)
    await platform.pod.questions.use_cases.replace_all(as_user(CLUB), event_id, QUESTIONS)
    return await platform.check_out([type_id] * 2, replies=replies or REPLIES)


async def stored_after_job(platform: Platform, order: Order) -> list[object]:
    await platform.pod.questions.retention.erase_expired()
    order = await platform.order(order.id)
    groups = [order.answers, *(ticket.answers for ticket in order.tickets)]
    return [answer.value for group in groups for answer in group]


async def test_answers_are_erased_30_days_after_the_current_date_or_with_the_event(
    platform: Platform,
) -> None:
    past = await answered(platform, "past", REPLIES[1])
    postponed = await answered(platform, "postponed")
    deleted = await answered(platform, "deleted", REPLIES[0])
    await platform.publish("postponed", hours=24 * 7)
    await platform.pod.event_store.delete("deleted")

    platform.clock.advance(days=30)
    assert await stored_after_job(platform, deleted) == []
    assert await stored_after_job(platform, past) == ["vegan"]
    platform.clock.advance(days=2)
    assert await stored_after_job(platform, past) == []
    assert await stored_after_job(platform, postponed) == ["555", "vegan", "halal"]


@pytest.mark.parametrize(
    ("change", "remaining"),
    [
        ({"tickets.0.transferCount": 1, "tickets.0.holderId": "friend"}, ["555", "halal"]),
        ({"tickets.1.attendeeName": ""}, ["555", "vegan"]),
        ({"userId": DELETED_USER_ID}, ["vegan", "halal"]),
    ],
)
async def test_answers_that_an_older_release_leaves_behind_are_hidden_and_then_erased(
    platform: Platform, change: dict[str, object], remaining: list[str]
) -> None:
    order = await answered(platform, "event")
    await platform.database["orders"].update_one({"_id": order.id}, {"$set": change})

    order = await platform.order(order.id)
    groups = [answers.of_order(order), *map(answers.of_ticket, order.tickets)]
    assert [answer.value for group in groups for answer in group] == remaining
    assert await stored_after_job(platform, order) == remaining
