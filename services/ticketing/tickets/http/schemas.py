"""Response schemas for lists of tickets and of signing keys."""

from collections.abc import Collection, Mapping
from typing import Annotated, Literal

import msgspec

from services.kit.http.schemas import PageView, View, about
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.domain.ticket_codes import EntryCodes
from services.ticketing.core.http.money_schemas import money
from services.ticketing.core.http.schemas import TicketView, ticket_view


class TicketPage(PageView[TicketView], frozen=True, kw_only=True):
    """A page of tickets."""

    items: Annotated[list[TicketView], about("The tickets on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]


class KeyView(View, frozen=True):
    """A public key for verifying ticket signatures, as a JWK (RFC 8037)."""

    kid: Annotated[str, about("Key ID, which ticket codes refer to.")]
    x: Annotated[str, about("The public key, base64url.")]
    kty: Annotated[Literal["OKP"], about("JWK key type.")]
    crv: Annotated[Literal["Ed25519"], about("Signature curve.")]


class KeyList(View, frozen=True):
    """The JWK Set for verifying ticket signatures offline."""

    keys: Annotated[list[KeyView], about("The current key and all earlier keys.")]


def held_ticket_view(
    order_and_ticket: tuple[Order, Ticket],
    codes: Mapping[str, EntryCodes],
    without_refund: Collection[str] = (),
) -> TicketView:
    """Convert a ticket for its holder, who must not learn who paid for it or how much."""
    order, ticket = order_and_ticket
    view = ticket_view(order_and_ticket, codes)
    if order.id in without_refund:
        view = msgspec.structs.replace(view, is_refund_excluded=True)
    if ticket.holder_id is None:
        return msgspec.structs.replace(view, user_id=order.buyer_id)
    return msgspec.structs.replace(
        view,
        user_id=ticket.holder_id,
        price=money(0, order.currency),
        is_transferred=None,
        is_received=True,
        is_free=not ticket.price,
    )
