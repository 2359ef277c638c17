"""Events that are over, and who was there, as the broker tells them."""

import uuid
from collections.abc import Sequence

from client import Client, Person, eventually
from services.contracts.messages import EventCreated, OrderConfirmed


async def night(
    client: Client,
    creator: Person,
    guests: Sequence[Person] = (),
    *,
    helpers: Sequence[Person] = (),
    status: str = "COMPLETED",
    name: str = "Notte",
) -> str:
    """Return the id of an event, once interactions know it and who was there."""
    event_id = str(uuid.uuid4())
    created = EventCreated(
        event_id=event_id,
        creator_id=creator.id,
        collaborator_ids=[one.id for one in helpers],
        status=status,  # type: ignore[arg-type]
        name=name,
    )
    tickets = [
        OrderConfirmed(order_id=uuid.uuid4().hex, user_id=one.id, event_id=event_id)
        for one in guests
    ]
    await client.publish(event_id, created, *tickets)

    async def known() -> bool:
        answer = await client.interactions("GET", f"/events/{event_id}/participants")
        return answer.status_code == 200 and answer.json()["totalItems"] == len(guests)

    await eventually(known)
    return event_id
