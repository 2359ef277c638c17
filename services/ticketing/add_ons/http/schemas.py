"""Request and response bodies for an event's add-ons. Prices are in major units."""

from typing import Annotated

import msgspec
from msgspec import Meta

from services.kit.http.schemas import Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.ticketing.add_ons.application.management import MAX_CONFLICTS, AddOnSales
from services.ticketing.add_ons.domain.terms import MAX_DESCRIPTION, MAX_NAME, Terms
from services.ticketing.core.domain.add_ons import MAX_PER_TICKET, AddOn
from services.ticketing.core.domain.money import MAX_AMOUNT
from services.ticketing.core.domain.ticket_types import MAX_QUANTITY
from services.ticketing.core.domain.totals import MAX_VAT_PERCENT
from services.ticketing.core.http.money_schemas import MoneyView, money
from services.ticketing.core.http.schemas import EXAMPLE_ADD_ON, OrderNumber


class AddOnInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The terms of an add-on. An omitted field has its default, also in an update."""

    name: Annotated[
        str, Meta(min_length=1, max_length=MAX_NAME), about("Unique in the event.", "Cloakroom")
    ]
    price: Annotated[
        float,
        Meta(ge=0, le=MAX_AMOUNT),
        about("Price of one unit with VAT, in the currency of the event's tickets.", 2.5),
    ]
    description: Annotated[
        Annotated[str, Meta(max_length=MAX_DESCRIPTION)] | None,
        about("One line for the checkout.", "One coat or bag"),
    ] = None
    vat_rate: Annotated[float, Meta(ge=0, le=MAX_VAT_PERCENT), about("VAT in percent.", 22)] = 0
    capacity: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_QUANTITY)] | None,
        about("Number of units to sell. Null means no limit.", 200),
    ] = None
    max_per_ticket: Annotated[
        int, Meta(ge=1, le=MAX_PER_TICKET), about("Most units on one ticket.", 1)
    ] = 1
    is_on_sale: Annotated[
        bool, about("False stops the sale. Sold units can still be redeemed.", example=True)
    ] = True

    def terms(self) -> Terms:
        """Convert the request to the use cases' type."""
        return Terms(**msgspec.structs.asdict(self))


class AddOnView(View, frozen=True, kw_only=True):
    """An extra that can be bought with a ticket."""

    id: Annotated[str, about("ID of the add-on.", EXAMPLE_ADD_ON)]
    name: Annotated[str, about("Name of the add-on.")]
    description: Annotated[str | None, about("What the buyer gets.")] = None
    price: Annotated[MoneyView, about("Price of one unit with VAT. No booking fee is added.")]
    vat_rate: Annotated[float, about("VAT rate in percent.")]
    max_per_ticket: Annotated[int, about("Most units on one ticket.")]
    available: Annotated[int | None, about("Units that are left. Absent without a limit.")] = None


class AddOnList(View, frozen=True):
    """The add-ons that an event has on sale."""

    items: Annotated[list[AddOnView], about("The add-ons, oldest first.")]


class AddOnSalesRow(AddOnView, frozen=True, kw_only=True):
    """An add-on with its sales."""

    capacity: Annotated[int | None, about("Number of units to sell, if it is limited.")] = None
    is_on_sale: Annotated[bool, about("Whether the checkout offers the add-on.")]
    sold: Annotated[int, about("Units on valid tickets, and redeemed units of refunded ones.")]
    redeemed: Annotated[int, about("Units that were handed out.")]
    undone: Annotated[int, about("Redemptions that a device has undone.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds, which the sales report includes.")]


class RedemptionConflictView(View, frozen=True, kw_only=True):
    """A unit that an offline device handed out, although the server would have rejected it."""

    id: Annotated[str, about("ID of the redemption.")]
    name: Annotated[str, about("Name of the add-on.")]
    kind: Annotated[str, about("`duplicate`, or another conflict kind of the scan log.")]
    at: Annotated[Timestamp, about("Time of the redemption.")]
    order_id: Annotated[str, about("ID of the order.")]
    order_number: OrderNumber
    device_name: Annotated[str | None, about("Name of the device, unless it was deleted.")] = None


class AddOnSalesView(View, frozen=True, kw_only=True):
    """All add-ons of an event, as its organizer sees them."""

    items: Annotated[list[AddOnSalesRow], about("The add-ons, oldest first.")]
    conflicts: Annotated[
        list[RedemptionConflictView], about(f"The latest {MAX_CONFLICTS} conflicts, newest first.")
    ]


def add_on_view(add_on: AddOn) -> AddOnView:
    """Convert an add-on to what a buyer sees."""
    return AddOnView(
        id=add_on.id,
        name=add_on.name,
        description=add_on.description,
        price=money(add_on.price, add_on.currency),
        vat_rate=add_on.vat_rate / 100,
        max_per_ticket=add_on.max_per_ticket,
        available=add_on.available,
    )


def sales_view(sales: AddOnSales) -> AddOnSalesView:
    """Convert an event's add-on sales to the response."""
    rows = [
        AddOnSalesRow(
            **msgspec.structs.asdict(add_on_view(add_on)),
            capacity=add_on.capacity,
            is_on_sale=add_on.is_on_sale,
            sold=sales.figures[add_on.id]["sold"],
            redeemed=sales.figures[add_on.id]["redeemed"],
            undone=sales.figures[add_on.id]["undone"],
            revenue=money(sales.figures[add_on.id]["revenue"], add_on.currency),
        )
        for add_on in sales.add_ons
    ]
    conflicts = [
        RedemptionConflictView(
            id=conflict.redemption.id,
            name=conflict.add_on.name,
            kind=conflict.kind,
            at=instant_text(conflict.redemption.at),
            order_id=conflict.order_id,
            order_number=conflict.order_number,
            device_name=sales.device_names.get(conflict.redemption.device_id),
        )
        for conflict in sales.conflicts
    ]
    return AddOnSalesView(items=rows, conflicts=conflicts)
