"""Creates the gates, the guest list and the complimentary tickets of a demo event."""

from typing import Literal

import msgspec

from services.seed.api import Api, Session


class Door(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The door of a demo event. Guests get the event's first ticket type.

    Attributes:
        gates: the gates' names by ID.
        guests: the number of plus-ones by the guest's name.
        complimentary: the email address by the recipient's name.
    """

    gates: dict[str, str]
    capacity: int
    reentry: Literal["never", "after-check-out", "free"]
    guests: dict[str, int]
    complimentary: dict[str, str]


async def set_up(api: Api, door: Door, event_id: str, organizer: Session) -> None:
    """Create what is missing. Rules and guests that a demo user has changed stay as they are."""
    path = f"ticketing/events/{event_id}"
    rules = await api.get(f"{path}/door/rules", organizer)
    if len(rules["gates"]) == 1 and not rules.get("capacity"):
        body = {
            "gates": [{"id": gate_id, "name": name} for gate_id, name in door.gates.items()],
            "reentry": door.reentry,
            "isStrict": False,
            "capacity": door.capacity,
        }
        await api.call(
            "PUT", f"{path}/door/rules", json=body, headers=organizer.headers, expected={200, 409}
        )
    ticket_types = await api.get(f"{path}/ticket-types", organizer)
    if not ticket_types:  # The organization cannot create paid ticket types yet.
        return

    async def invite(resource: str, name: str, **fields: object) -> None:
        await api.call(
            "POST",
            f"{path}/{resource}",
            json={"ticketTypeId": ticket_types[0]["id"], "name": name, **fields},
            headers=organizer.headers | {"Idempotency-Key": f"demo {name}"},
            # A demo user may have removed the guest (409) or replaced the ticket type (422).
            # Only `make up` verifies the organizer's address, without which no email is sent (403).
            expected={201, 403, 409, 422},
        )

    for name, plus_ones in door.guests.items():
        await invite("guests", name, plusOnes=plus_ones)
    for name, email in door.complimentary.items():
        await invite("complimentary-tickets", name, email=email)
