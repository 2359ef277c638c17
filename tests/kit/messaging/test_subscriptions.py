"""Tests for declaring queue bindings and message handlers."""

import pytest

from services.contracts.messages import (
    EventDeleted,
    UserCreated,
    UserDeleted,
    UserProfile,
    UserUpdated,
)
from services.kit.messaging.consumer import Delivery
from services.kit.messaging.subscriptions import Subscriptions

DELIVERY = Delivery("1", "u1", 1, "2030-01-01T00:00:00Z")


@pytest.fixture
def subscriptions() -> Subscriptions[list[str]]:
    declared = Subscriptions[list[str]]("q", owner="events")

    @declared.on(UserCreated, UserUpdated)
    async def changed(seen: list[str], message: UserProfile, _: Delivery) -> None:
        seen.append(message.id)

    @declared.on(UserDeleted)
    async def deleted(seen: list[str], message: UserDeleted, delivery: Delivery) -> None:
        seen.append(f"{message.id} {delivery.id}")

    return declared


def test_queue_is_bound_to_the_declared_messages(subscriptions: Subscriptions[list[str]]) -> None:
    queue = subscriptions.queue
    assert (queue.name, queue.owner) == ("q", "events")
    assert queue.messages == (UserCreated, UserUpdated, UserDeleted)


def test_second_handler_for_message_type_is_rejected(
    subscriptions: Subscriptions[list[str]],
) -> None:
    with pytest.raises(ValueError, match="q: UserDeleted"):
        subscriptions.on(EventDeleted, UserDeleted)(None)  # type: ignore[arg-type]


def test_additional_queue_has_own_bindings_and_shares_handlers(
    subscriptions: Subscriptions[list[str]],
) -> None:
    other = subscriptions.add_queue("urgent")

    @other.on(EventDeleted)
    async def gone(seen: list[str], message: EventDeleted, _: Delivery) -> None:
        seen.append(message.event_id)

    bound = {queue.name: queue.messages for queue in subscriptions.queues}
    assert bound == {"q": (UserCreated, UserUpdated, UserDeleted), "urgent": (EventDeleted,)}
    assert EventDeleted in subscriptions.handlers([])
    assert UserDeleted in other.handlers([])


async def test_handlers_are_called_with_the_use_cases(
    subscriptions: Subscriptions[list[str]],
) -> None:
    seen: list[str] = []
    handlers = subscriptions.handlers(seen)
    await handlers[UserDeleted](UserDeleted(id="u1"), DELIVERY)
    assert seen == ["u1 1"]
