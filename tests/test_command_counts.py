"""Limits on the MongoDB commands of each main operation, including its consumers.

Background jobs, such as the outbox relay, are not counted. `make bench name=costs` includes them.
"""

import uuid
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

import httpx
import pytest

from client import Person
from in_process.backend import Backend
from in_process.commands import Commands
from services.kit.messaging import consumer

SMALL_BATCH = 2
LARGE_BATCH = 4
ATTEMPTS = 3


@dataclass(frozen=True)
class Listing:
    """A published event with free tickets."""

    organizer: Person
    event_id: str
    ticket_type_id: str


Request = Callable[[], Awaitable[httpx.Response]]
# Prepares a request, so that the commands of the preparation are not counted.
Operation = Callable[[Backend, Listing], Awaitable[Request]]


@pytest.fixture
async def listing(backend: Backend) -> Listing:
    organizer = await backend.register("organization")
    event_id = await backend.create_event(organizer)
    await backend.drain()
    return Listing(organizer, event_id, await backend.sell(organizer, event_id, price=0))


async def draft(backend: Backend, listing: Listing) -> Request:
    return lambda: backend.post_event(listing.organizer, status="DRAFT")


async def uncached_read(backend: Backend, listing: Listing) -> Request:
    return lambda: backend.events("GET", f"/{listing.event_id}?n={uuid.uuid4().hex}")


async def like(backend: Backend, listing: Listing) -> Request:
    member = await backend.register()
    path = f"/events/{listing.event_id}/likes"
    return lambda: backend.interactions("POST", path, headers=member.auth)


async def sale(backend: Backend, listing: Listing) -> Request:
    buyer = await backend.register()
    return lambda: backend.checkout(buyer, listing.ticket_type_id)


async def quote(backend: Backend, listing: Listing) -> Request:
    path = f"/events/{listing.event_id}/quote?tickets={listing.ticket_type_id}:2"
    return lambda: backend.ticketing("GET", path)


async def _booked_order(backend: Backend, listing: Listing) -> tuple[Person, dict[str, Any]]:
    buyer = await backend.register()
    type_id = await backend.sell(listing.organizer, listing.event_id, type=uuid.uuid4().hex)
    await backend.set_refund_policy(listing.organizer, listing.event_id, 100)
    order = await backend.buy(buyer, type_id)
    await backend.receipts(buyer, order["id"])
    return buyer, order


async def ticket_return(backend: Backend, listing: Listing) -> Request:
    buyer, order = await _booked_order(backend, listing)
    body = {"ticketIds": order["ticketIds"], "expectedAmount": order["total"]["amount"]}
    path = f"/orders/{order['id']}/return"
    return lambda: backend.ticketing("POST", path, json=body, headers=buyer.auth)


async def balance(backend: Backend, listing: Listing) -> Request:
    await _booked_order(backend, listing)
    path = f"/organizations/{listing.organizer.id}/balance"
    return lambda: backend.ticketing("GET", path, headers=listing.organizer.auth)


async def chat_message(backend: Backend, listing: Listing) -> Request:
    member = await backend.register()
    conversation_id = await backend.start_conversation(member, listing.organizer)
    path = f"/users/{member.id}/conversations/{conversation_id}/messages"
    return lambda: backend.chat("POST", path, json={"content": "Ciao"}, headers=member.auth)


async def count_single(backend: Backend, listing: Listing, operation: Operation) -> Commands:
    """Return the commands of one request and its consumers."""
    request = await operation(backend, listing)
    async with backend.count_commands() as commands:
        (await request()).raise_for_status()
    return commands


async def count_batch(
    backend: Backend, listing: Listing, operation: Operation, size: int
) -> Commands:
    """Return the commands of the consumers when the messages of `size` users arrive together."""
    requests = [await operation(backend, listing) for _ in range(size)]
    await backend.drain()
    with backend.broker.holding() as batches:
        for request in requests:
            (await request()).raise_for_status()
        await backend.drain()
    async with backend.count_commands() as commands:
        await backend.broker.deliver_batches(batches)
    return commands


async def fewest(count: Callable[[], Awaitable[Commands]]) -> Commands:
    """Repeat a count, because a cold cache or a conflict with a background job adds commands."""
    return min([await count() for _ in range(ATTEMPTS)], key=len)


@pytest.mark.parametrize(
    ("operation", "max_commands", "max_commits"),
    [
        (draft, 8, 1),
        (uncached_read, 1, 0),
        (like, 31, 3),
        # Two of these commands acquire and release the lock of the event's sales.
        # Two check the barred list, because the test's token has no email address.
        (sale, 44, 4),
        (quote, 2, 0),
        # Up to three of these commands store webhook events, if the refund is sent quickly.
        (ticket_return, 45, 4),
        (balance, 2, 0),
        (chat_message, 14, 2),
    ],
)
async def test_operation_with_its_consumers_stays_within_command_limit(
    backend: Backend, listing: Listing, operation: Operation, max_commands: int, max_commits: int
) -> None:
    commands = await fewest(lambda: count_single(backend, listing, operation))
    assert 0 < len(commands) <= max_commands, str(commands)
    assert commands.commits <= max_commits, str(commands)


@pytest.mark.parametrize("operation", [like, sale, chat_message])
async def test_large_batch_needs_same_commands_as_small_batch(
    backend: Backend, listing: Listing, operation: Operation, monkeypatch: pytest.MonkeyPatch
) -> None:
    # On a slow machine, the time limit would split a batch.
    monkeypatch.setattr(consumer, "MAX_BATCH_SECONDS", 60)
    small = await fewest(lambda: count_batch(backend, listing, operation, SMALL_BATCH))
    large = await fewest(lambda: count_batch(backend, listing, operation, LARGE_BATCH))
    assert small.commits > 0
    assert sorted(large) == sorted(small)
