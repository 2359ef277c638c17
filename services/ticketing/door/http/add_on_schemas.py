"""What a device knows about add-ons. The `add_ons` package has the routes that redeem them."""

from typing import Annotated

from services.kit.http.schemas import View, about
from services.ticketing.core.domain.orders import Ticket
from services.ticketing.door.domain.settings import to_millis


class DoorAddOnView(View, frozen=True):
    """An add-on, without its price or sales."""

    id: Annotated[str, about("ID of the add-on.")]
    name: Annotated[str, about("Name of the add-on.")]


class DoorRedemptionRow(View, frozen=True):
    """A redemption that uses up a unit."""

    id: Annotated[str, about("ID of the redemption.")]
    at: Annotated[int, about("Time of the redemption.")]


class DoorAddOnRow(View, frozen=True, kw_only=True):
    """The units of one add-on on a ticket."""

    id: Annotated[str, about("ID of the add-on.")]
    quantity: Annotated[int, about("Number of units that were bought.")]
    redemptions: Annotated[list[DoorRedemptionRow], about("The redemptions, oldest first.")]


AddOnRows = Annotated[list[DoorAddOnRow] | None, about("The ticket's add-ons, if it has any.")]


def add_on_rows(ticket: Ticket) -> list[DoorAddOnRow] | None:
    """Convert a ticket's add-ons for a device."""
    return [
        DoorAddOnRow(
            id=add_on.id,
            quantity=add_on.quantity,
            redemptions=[
                DoorRedemptionRow(item.id, to_millis(item.at))
                for item in add_on.counted_redemptions
            ],
        )
        for add_on in ticket.add_ons
    ] or None
