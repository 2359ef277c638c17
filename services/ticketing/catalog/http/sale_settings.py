"""Routes for an event's capacity, transfer and resale switches, and guest list reservations."""

from typing import Annotated

from litestar import Controller, get, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody
from msgspec import Meta

from services.contracts.teams import Permission
from services.kit.caching.response_cache import invalidating
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.schemas import Input, View, about
from services.kit.http.teams import team_permission
from services.ticketing.catalog.application.sale_settings import SaleSettings
from services.ticketing.core.domain.stock import Allotment
from services.ticketing.core.domain.ticket_types import MAX_QUANTITY
from services.ticketing.core.http.upgrade import finalizes_upgrade

Settings = NamedDependency[SaleSettings]


class CapacityInput(Input, frozen=True, forbid_unknown_fields=True):
    """The capacity of an event."""

    capacity: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_QUANTITY)] | None,
        about("Maximum number of tickets across all ticket types. Null removes the limit.", 300),
    ]


class TransferPolicyInput(Input, frozen=True, forbid_unknown_fields=True):
    """Whether the tickets of an event can be transferred."""

    allows_transfers: Annotated[
        bool, about("Whether holders can transfer their tickets.", example=True)
    ]


class ResalePolicyInput(Input, frozen=True, forbid_unknown_fields=True):
    """Whether the tickets of an event can be resold."""

    allows_resale: Annotated[
        bool, about("Whether holders can list their tickets for resale.", example=True)
    ]


class GuestReservationInput(Input, frozen=True, forbid_unknown_fields=True):
    """The number of tickets to set aside for guests."""

    size: Annotated[
        int,
        Meta(ge=0, le=MAX_QUANTITY),
        about("Includes the reserved tickets that guests already have. 0 releases the rest.", 20),
    ]


class GuestReservationView(View, frozen=True, kw_only=True):
    """The tickets of one type that are set aside for the guest list and complimentary tickets."""

    ticket_type_id: Annotated[str, about("ID of the ticket type.")]
    size: Annotated[int, about("Number of tickets that were set aside.")]
    remaining: Annotated[int, about("How many of these tickets no guest has yet.")]


class GuestReservationList(View, frozen=True):
    """The guest list reservations of an event."""

    items: Annotated[
        list[GuestReservationView], about("One entry for each ticket type that has a reservation.")
    ]


class SaleSettingsController(Controller):
    """The sale settings of an event. Only the event's creator can use these routes."""

    path = "/events/{event_id:str}"
    tags = ("events",)
    middleware = (invalidating,)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @put(
        "/capacity",
        status_code=204,
        responses=documented(400, 401, 403, 404, 503, codes={409: ["below-taken"]}),
        summary="Set the capacity of an event",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="setEventCapacity",
    )
    async def set_capacity(
        self,
        event_id: FromPath[str],
        data: JSONBody[CapacityInput],
        caller: Caller,
        sale_settings: Settings,
    ) -> None:
        """Limit the held, allotted and sold tickets of all types together, including guests."""
        await sale_settings.set_capacity(caller, event_id, data.capacity)

    @put(
        "/transfer-policy",
        status_code=204,
        responses=documented(400, 401, 403, 404, 503),
        summary="Allow or block ticket transfers",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="setTransferPolicy",
    )
    async def set_transfer_policy(
        self,
        event_id: FromPath[str],
        data: JSONBody[TransferPolicyInput],
        caller: Caller,
        sale_settings: Settings,
    ) -> None:
        """Switch transfers on or off. They are on by default. Completed transfers stay valid."""
        await sale_settings.set_transfer_policy(
            caller, event_id, allows_transfers=data.allows_transfers
        )

    @put(
        "/resale-policy",
        status_code=204,
        responses=documented(400, 401, 403, 404, 503),
        summary="Allow or block resale",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="setResalePolicy",
        guards=(finalizes_upgrade,),
    )
    async def set_resale_policy(
        self,
        event_id: FromPath[str],
        data: JSONBody[ResalePolicyInput],
        caller: Caller,
        sale_settings: Settings,
    ) -> None:
        """Switch resale on or off. It is on by default.

        Switching it off returns listed tickets to their holders, unless a buyer is already paying.
        """
        await sale_settings.set_resale_policy(caller, event_id, allows_resale=data.allows_resale)

    @get(
        "/guest-reservations",
        responses=documented(401, 403, 404, 503),
        summary="List guest list reservations",
        opt=team_permission(Permission.MANAGE_DOOR),
        operation_id="listGuestReservations",
    )
    async def guest_reservations(
        self, event_id: FromPath[str], caller: Caller, sale_settings: Settings
    ) -> GuestReservationList:
        """Return how many tickets of each type are set aside for guests, and how many remain."""
        allotments = await sale_settings.guest_reservations(caller, event_id)
        return GuestReservationList([_view(allotment) for allotment in allotments])

    @put(
        "/guest-reservations/{type_id:str}",
        responses=documented(
            400, 401, 403, 404, 503, codes={409: ["sold-out", "below-taken", "guests-closed"]}
        ),
        summary="Reserve tickets for guests",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="setGuestReservation",
    )
    async def reserve_for_guests(
        self,
        event_id: FromPath[str],
        type_id: FromPath[str],
        data: JSONBody[GuestReservationInput],
        caller: Caller,
        sale_settings: Settings,
    ) -> GuestReservationView:
        """Take tickets off the general sale for the guest list and for complimentary tickets.

        New guests take reserved tickets first, and then free ones.
        """
        return _view(await sale_settings.reserve_for_guests(caller, event_id, type_id, data.size))


def _view(allotment: Allotment) -> GuestReservationView:
    return GuestReservationView(
        ticket_type_id=allotment.type_id, size=allotment.size, remaining=allotment.remaining
    )
