"""Creates events and participants in the interactions service by publishing messages."""

import uuid
from collections.abc import Sequence

from client import Client, Person, eventually
from services.contracts.messages import EventCreated, OrderConfirmed


async def seed_event(
    client: Client,
    creator: Person,
    guests: Sequence[Person] = (),
    *,
    collaborators: Sequence[Person] = (),
    status: str = "COMPLETED",
    name: str = "Notte",
) -> str:
    """Publish an event and its orders, wait until they are processed, and return the event ID."""
    event_id = str(uuid.uuid4())
    created = EventCreated(
        event_id=event_id,
        creator_id=creator.id,
        collaborator_ids=[user.id for user in collaborators],
        status=status,  # type: ignore[arg-type]
        name=name,
    )
    tickets = [
        OrderConfirmed(order_id=uuid.uuid4().hex, user_id=user.id, event_id=event_id)
        for user in guests
    ]
    await client.publish(event_id, created, *tickets)

    async def is_processed() -> bool:
        response = await client.interactions("GET", f"/events/{event_id}/participants")
        return response.status_code == 200 and response.json()["totalItems"] == len(guests)

    await eventually(is_processed)
    return event_id
