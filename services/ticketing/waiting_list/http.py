"""Routes for waiting lists and for the resale of tickets."""

from typing import Annotated, TypedDict

from litestar import Controller, delete, get, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody
from msgspec import Meta

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    DENIES_SUSPENDED,
    OPEN_TO_GUESTS,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.http.paging import cursor_window
from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.orders import MAX_TICKETS
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, MoneyView, money
from services.ticketing.core.http.parameters import EventId, Number
from services.ticketing.waiting_list.application.entries import (
    Overview,
    OwnEntry,
    WaitingListUseCases,
)
from services.ticketing.waiting_list.application.resales import ResaleUseCases
from services.ticketing.waiting_list.domain.entries import Entry, EntryState

Entries = NamedDependency[WaitingListUseCases]
Resales = NamedDependency[ResaleUseCases]
NOT_LISTABLE = (
    "not-resellable",
    "not-sold-out",
    "resale-closed",
    "resale-disabled",
    "listing-limit",
    "sales-stopped",
)


class WaitingListInput(Input, frozen=True, forbid_unknown_fields=True):
    """A request to join a waiting list."""

    quantity: Annotated[
        int,
        Meta(ge=1, le=MAX_TICKETS),
        about("Number of tickets. A smaller offer can be declined without losing the place.", 2),
    ]
    language: Annotated[str, about("Language of a guest buyer's emails.", "en")] = "en"


class WaitingListEntryView(View, frozen=True, kw_only=True):
    """A user's place on the waiting list of a ticket type."""

    id: Annotated[str, about("ID of the entry.")]
    event_id: Annotated[str, about("ID of the event.")]
    event_title: Annotated[str | None, about("Title of the event when the user joined.")] = None
    ticket_type_id: Annotated[str, about("ID of the ticket type.")]
    type: Annotated[str, about("Name of the ticket type.")]
    quantity: Annotated[int, about("Number of tickets that the user wants, or was offered.")]
    party_size: Annotated[
        int | None, about("Number of tickets that the user wants. Present if the offer has fewer.")
    ] = None
    is_first_chance: Annotated[
        bool | None, about("True if the user got this place by waiting for another ticket type.")
    ] = None
    status: Annotated[
        EntryState, about("`bought` means that a checkout took the offer, even if it was not paid.")
    ]
    joined_at: Annotated[Timestamp, about("Time at which the user joined.")]
    position: Annotated[
        int | None, about("Place among the waiting entries of the ticket type, starting at 1.")
    ] = None
    offer_expires_at: Annotated[
        Timestamp | None, about("Deadline to start the checkout. Present if there was an offer.")
    ] = None
    order_id: Annotated[str | None, about("ID of the order that took the offer.")] = None
    guest_email: Annotated[str | None, about("Email address of a guest buyer.")] = None
    link_token: Annotated[
        str | None, about("Token with which a guest buyer reads, leaves and buys this entry.")
    ] = None


class WaitingListEntryPage(CursorPage[WaitingListEntryView], frozen=True, kw_only=True):
    """A page of a user's waiting list entries."""

    items: Annotated[list[WaitingListEntryView], about("The entries on this page.")]


class WaitingUserView(View, frozen=True, kw_only=True):
    """A waiting or offered entry, as the organizer sees it."""

    id: Annotated[str, about("ID of the entry.")]
    user_id: Annotated[str, about("ID of the user.")]
    name: Annotated[str, about("Display name of the user.")]
    username: Annotated[str, about("Username of the user.")]
    ticket_type_id: Annotated[str, about("ID of the ticket type.")]
    type: Annotated[str, about("Name of the ticket type.")]
    quantity: Annotated[int, about("Number of tickets that the user wants.")]
    status: Annotated[EntryState, about("Either `waiting` or `offered`.")]
    joined_at: Annotated[Timestamp, about("Time at which the user joined.")]
    offer_expires_at: Annotated[Timestamp | None, about("End of the current offer.")] = None
    is_guest_buyer: Annotated[
        bool | None, about("True if the user has no account, and therefore no name.")
    ] = None


class WaitingTypeView(View, frozen=True, kw_only=True):
    """The demand for one ticket type."""

    id: Annotated[str, about("ID of the ticket type.")]
    type: Annotated[str, about("Name of the ticket type.")]
    waiting_entries: Annotated[int, about("Number of users who wait without an offer.")]
    waiting_tickets: Annotated[int, about("Number of tickets that those users want.")]
    offered_tickets: Annotated[int, about("Number of tickets in current offers.")]
    listed_tickets: Annotated[
        int, about("Number of tickets listed for resale that are neither offered nor ordered.")
    ]


class WaitingListPage(CursorPage[WaitingUserView], frozen=True, kw_only=True):
    """A page of an event's waiting list, with the totals of all pages."""

    items: Annotated[list[WaitingUserView], about("The entries on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]
    types: Annotated[list[WaitingTypeView], about("The totals for each ticket type.")]


class ResaleQuoteView(View, frozen=True, kw_only=True):
    """The terms for listing a ticket for resale now."""

    refund: Annotated[
        MoneyView | None,
        about("What the buyer gets back after the resale. Absent if the ticket was received."),
    ] = None
    is_reduced: Annotated[
        bool, about("Whether the refund is below the amount paid, because the price has fallen.")
    ]


class ListingInput(Input, frozen=True, forbid_unknown_fields=True):
    """The terms on which a buyer lists a ticket."""

    expected_refund: Annotated[
        float | None,
        about("The refund shown to the buyer. It is required if the quote `isReduced`.", 15.0),
    ] = None


class WaitingListController(Controller):
    """Waiting lists for sold-out ticket types, and the resale of tickets at face value."""

    tags = ("waiting list",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @put(
        "/ticket-types/{type_id:str}/waiting-list-entry",
        responses=documented(
            400,
            401,
            404,
            503,
            codes={
                403: ["email-not-verified", "barred"],
                409: [
                    "not-sold-out",
                    "already-waiting",
                    "waiting-list-closed",
                    "buyer-limit",
                    "sale-not-started",
                    "sale-ended",
                    "sales-stopped",
                ],
                429: ["daily-limit"],
            },
        ),
        summary="Join a waiting list",
        opt=OPEN_TO_GUESTS,
        operation_id="joinWaitingList",
    )
    async def join(
        self,
        type_id: FromPath[str],
        data: JSONBody[WaitingListInput],
        caller: Caller,
        waiting_list: Entries,
    ) -> WaitingListEntryView:
        """Wait for tickets that cannot be bought now. Repeating the request returns the same entry.

        The list closes two hours before the event starts. To take an offer, create a Checkout
        Session for the ticket type as usual. Without an account, join with a guest token.
        """
        return _own_view(await waiting_list.join(caller, type_id, data.quantity, data.language))

    @delete(
        "/ticket-types/{type_id:str}/waiting-list-entry",
        responses=documented(400, 401, 403, 503),
        summary="Leave a waiting list",
        opt={**OPEN_TO_GUESTS, **ALLOWS_SUSPENDED},
        operation_id="leaveWaitingList",
    )
    async def leave(self, type_id: FromPath[str], caller: Caller, waiting_list: Entries) -> None:
        """Give up the caller's place, and decline any offer. Without an entry, nothing changes."""
        await waiting_list.leave(caller, type_id)

    @delete(
        "/ticket-types/{type_id:str}/waiting-list-offer",
        responses=documented(400, 401, 403, 503),
        summary="Decline a waiting list offer",
        opt={**OPEN_TO_GUESTS, **ALLOWS_SUSPENDED},
        operation_id="declineWaitingListOffer",
    )
    async def decline(self, type_id: FromPath[str], caller: Caller, waiting_list: Entries) -> None:
        """Pass the caller's offer on. Without an offer, nothing changes.

        The caller keeps their place if the offer had fewer tickets than they asked for.
        """
        await waiting_list.decline(caller, type_id)

    @DEEP_PAGES
    @get(
        "/users/{user_id:str}/waiting-list-entries",
        responses=documented(400, 401, 403, 503),
        summary="List a user's waiting list entries",
        opt=OPEN_TO_GUESTS,
        operation_id="listWaitingListEntries",
    )
    async def list_own(
        self,
        user_id: FromPath[str],
        caller: Caller,
        waiting_list: Entries,
        event_id: EventId = None,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> WaitingListEntryPage:
        """Return the caller's waiting and offered entries, and then those of the last 90 days."""
        window = cursor_window(limit, cursor)
        page = await waiting_list.list_own(caller, user_id, event_id, window)
        return WaitingListEntryPage.of(page, _own_view)

    @DEEP_PAGES
    @get(
        "/events/{event_id:str}/waiting-list",
        responses=documented(400, 401, 403, 404, 503),
        summary="Get an event's waiting list",
        opt={**team_permission(Permission.READ_ORDERS), **DENIES_SUSPENDED},
        operation_id="getWaitingList",
    )
    async def overview(
        self,
        event_id: FromPath[str],
        caller: Caller,
        waiting_list: Entries,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> WaitingListPage:
        """Return the waiting and offered entries to the event's creator, in order of joining."""
        window = cursor_window(limit, cursor)
        overview = await waiting_list.overview(caller, event_id, window)
        return WaitingListPage.of(
            overview.page,
            _user_view,
            total_items=sum(total.entries for total in overview.totals),
            types=[_type_view(ticket_type, overview) for ticket_type in overview.ticket_types],
        )

    @delete(
        "/events/{event_id:str}/waiting-list/{entry_id:str}",
        responses=documented(400, 401, 403, 404, 503),
        summary="Remove a waiting list entry",
        opt=team_permission(Permission.EDIT_EVENTS, Permission.READ_ORDERS),
        operation_id="removeWaitingListEntry",
    )
    async def remove(
        self,
        event_id: FromPath[str],
        entry_id: FromPath[str],
        caller: Caller,
        waiting_list: Entries,
    ) -> None:
        """End an entry and its offer as the event's creator. The user is notified."""
        await waiting_list.remove(caller, event_id, entry_id)

    @get(
        "/tickets/{ticket_id:str}/resale-quote",
        responses=documented(400, 401, 403, 404, 503, codes={409: NOT_LISTABLE}),
        summary="Get the refund for reselling a ticket",
        opt=OPEN_TO_GUESTS,
        operation_id="getResaleQuote",
    )
    async def quote_resale(
        self, ticket_id: FromPath[str], caller: Caller, resales: Resales
    ) -> ResaleQuoteView:
        """Return the refund that a listing would guarantee if the ticket is resold."""
        terms, ticket = await resales.quote(caller, ticket_id)
        refund = None if ticket.holder_id else money(terms.refund, terms.currency)
        return ResaleQuoteView(refund=refund, is_reduced=terms.is_reduced)

    @put(
        "/tickets/{ticket_id:str}/resale",
        status_code=204,
        responses=documented(
            400, 401, 403, 404, 503, codes={409: [*NOT_LISTABLE, "amount-changed"]}
        ),
        summary="List a ticket for resale",
        opt=OPEN_TO_GUESTS,
        operation_id="listTicketForResale",
    )
    async def list_ticket(
        self,
        ticket_id: FromPath[str],
        caller: Caller,
        resales: Resales,
        data: JSONBody[ListingInput | None] = None,
    ) -> None:
        """Offer the caller's paid ticket of a sold-out type to the waiting list.

        The ticket is not valid while it is listed. Its payer is refunded once the next buyer has
        paid. Repeating the request has no further effect.
        """
        await resales.list_ticket(caller, ticket_id, data.expected_refund if data else None)

    @delete(
        "/tickets/{ticket_id:str}/resale",
        responses=documented(
            400, 401, 403, 404, 503, codes={409: ["resale-in-progress", "already-resold"]}
        ),
        summary="Take back a listed ticket",
        opt={**OPEN_TO_GUESTS, **ALLOWS_SUSPENDED},
        operation_id="takeBackTicket",
    )
    async def take_back(self, ticket_id: FromPath[str], caller: Caller, resales: Resales) -> None:
        """Make the caller's listed ticket valid again, with the same QR code."""
        await resales.take_back(caller, ticket_id)


def _own_view(own_entry: OwnEntry) -> WaitingListEntryView:
    entry, position, guest_email, link_token = own_entry
    return WaitingListEntryView(
        id=entry.id,
        event_id=entry.event_id,
        event_title=entry.event_title,
        ticket_type_id=entry.type_id,
        type=entry.type_name,
        quantity=entry.quantity,
        status=entry.state,
        joined_at=instant_text(entry.joined_at),
        party_size=entry.party_size,
        is_first_chance=entry.is_copy or None,
        position=position,
        offer_expires_at=_offer_expiry(entry),
        order_id=entry.order_id,
        guest_email=guest_email,
        link_token=link_token,
    )


def _user_view(entry_and_user: tuple[Entry, User]) -> WaitingUserView:
    entry, user = entry_and_user
    return WaitingUserView(
        id=entry.id,
        user_id=entry.user_id,
        name=user.name,
        username=user.username,
        is_guest_buyer=entry.guest_id is not None or None,
        ticket_type_id=entry.type_id,
        type=entry.type_name,
        quantity=entry.quantity,
        status=entry.state,
        joined_at=instant_text(entry.joined_at),
        offer_expires_at=_offer_expiry(entry),
    )


def _offer_expiry(entry: Entry) -> str | None:
    return instant_text(entry.offer_expires_at) if entry.offer_expires_at else None


def _type_view(ticket_type: TicketType, overview: Overview) -> WaitingTypeView:
    totals = [total for total in overview.totals if total.type_id == ticket_type.id]
    return WaitingTypeView(
        id=ticket_type.id,
        type=ticket_type.name,
        waiting_entries=sum(total.entries for total in totals if total.state == "waiting"),
        waiting_tickets=sum(total.tickets for total in totals if total.state == "waiting"),
        offered_tickets=sum(total.tickets for total in totals if total.state == "offered"),
        listed_tickets=ticket_type.listed,
    )


ROUTES = (WaitingListController,)
PARAMETERS: Parameters = {
    "entry_id": described("Waiting list entry ID.", f"entry_{EXAMPLE_ID}", format="id")
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    waiting_list: WaitingListUseCases
    resales: ResaleUseCases
