"""Creates the gates, the guests and the outside tickets of a demo event."""

from typing import Literal

import msgspec

from services.seed.api import Api, Session


class Door(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The door of a demo event. Guests get the event's first ticket type.

    Attributes:
        gates: the gates' names by ID.
        guests: the number of plus-ones by the guest's name.
        hosts: the allowance by the host's name.
        pasted_guests: the rows of a guest list with the columns name, host and note.
        outside_tickets: the holder's name by the code of a ticket that was sold elsewhere.
        complimentary: the email address by the recipient's name.
    """

    gates: dict[str, str]
    capacity: int
    reentry: Literal["never", "after-check-out", "free"]
    guests: dict[str, int]
    complimentary: dict[str, str]
    hosts: dict[str, int] = {}
    pasted_guests: tuple[str, ...] = ()
    outside_tickets: dict[str, str] = {}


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
    await _import_once(api, door, path, ticket_types[0]["id"], organizer)


async def _import_once(api: Api, door: Door, path: str, type_id: str, organizer: Session) -> None:
    """Import the lists, unless an earlier run has. A repeat would restore what a user removed."""
    if (
        not door.outside_tickets
        or (await api.get(f"{path}/outside-tickets/sources", organizer))["items"]
    ):
        return

    async def post(resource: str, **body: object) -> None:
        # The event may have ended or have been cancelled (409).
        await api.call(
            "POST", f"{path}/{resource}", json=body, headers=organizer.headers, expected={200, 409}
        )

    for name, allowance in door.hosts.items():
        await post("guest-hosts", name=name, allowance=allowance)
    guests = "\n".join(["Name;Host;Note", *door.pasted_guests])
    await post("guests/imports", text=guests, ticketTypeId=type_id, skipsInvalid=True)
    rows = [f"{code};{name}" for code, name in door.outside_tickets.items()]
    tickets = "\n".join(["Barcode;Name", *rows])
    await post(
        "outside-tickets/imports",
        text=tickets,
        source="Tickety",
        ticketTypeId=type_id,
        skipsInvalid=True,
    )
