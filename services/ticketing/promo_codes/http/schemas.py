"""Request and response schemas for promo codes. Amounts are in major units."""

from collections.abc import Sequence
from datetime import datetime
from typing import Annotated

from msgspec import UNSET, Meta, UnsetType
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text, utc
from services.ticketing.core.domain.orders import MAX_TICKETS
from services.ticketing.core.domain.ticket_types import MAX_NAME, MAX_QUANTITY, MAX_TYPES
from services.ticketing.core.http.money_schemas import MoneyView, money
from services.ticketing.core.http.schemas import (
    EXAMPLE_TIME,
    EXAMPLE_TYPE,
    InputTime,
    optional_time,
)
from services.ticketing.promo_codes.application.management import CodeReport, CodeTerms
from services.ticketing.promo_codes.domain import (
    MAX_BATCH,
    MAX_INPUT,
    MAX_PREFIX,
    CodeStatus,
    PromoCode,
    Reservation,
    Rules,
    default_max_tickets,
)

Count = Annotated[int, Meta(ge=1, le=MAX_QUANTITY)]
TypeId = Annotated[str, Meta(max_length=255)]
NO_EXAMPLE = Meta(examples=[None])


class ReservationInput(Input, frozen=True, forbid_unknown_fields=True):
    """Tickets that only buyers with the code can take."""

    ticket_type_id: Annotated[TypeId, about("One of the code's `ticketTypeIds`.", EXAMPLE_TYPE)]
    quantity: Annotated[Count, about("Number of tickets, including those already taken.", 20)]


class CodeRulesInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """What a promo code grants, and its limits."""

    percent_off: Annotated[float | None, about("Discount from 0 to 100 percent.", 20.0)] = None
    amount_off: Annotated[
        float | None,
        about("Discount per order in the event's currency, instead of `percentOff`."),
        NO_EXAMPLE,
    ] = None
    currency: Annotated[
        Annotated[str, Meta(max_length=3)] | None,
        about(
            "Currency of `amountOff`. A standing code needs it, and is valid only for events in it."
        ),
        NO_EXAMPLE,
    ] = None
    ticket_type_names: Annotated[
        Annotated[Sequence[str], Meta(max_length=MAX_TYPES)] | None,
        about(
            "What a standing code has instead of `ticketTypeIds`. Case and accents are ignored. "
            "The code is not valid for an event that has none of these types."
        ),
        NO_EXAMPLE,
    ] = None
    ticket_type_ids: Annotated[
        Annotated[Sequence[TypeId], Meta(max_length=MAX_TYPES)],
        about(
            "Ticket types that the code applies to. It unlocks those that are hidden. Empty means "
            "all public types.",
            [],
        ),
    ] = ()
    max_uses: Annotated[
        Count | None, about("Maximum number of orders. Cancelled orders do not count.", 100)
    ] = None
    max_uses_per_buyer: Annotated[Count | None, about("Maximum orders per buyer.", 1)] = None
    max_tickets_per_order: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_TICKETS)] | UnsetType | None,
        about(
            "Maximum tickets per order that get the discount, or are hidden or reserved. Null is "
            "no limit. The default is 1 for a discount of 100 percent, and for a single-use code "
            "without `amountOff`. For a single-use code with a `reservation`, it is that quantity.",
            2,
        ),
    ] = UNSET
    starts_at: Annotated[
        InputTime | None, about("Time from which the code is valid.", "2026-01-01T09:00:00Z")
    ] = None
    ends_at: Annotated[InputTime | None, about("Time at which it expires.", EXAMPLE_TIME)] = None

    def terms(self, reservation: ReservationInput | None = None) -> CodeTerms:
        """Convert the request body to a code's settings, with times in UTC."""
        names = [
            texts.line("ticketTypeNames", name, MAX_NAME) for name in self.ticket_type_names or ()
        ]
        rules = Rules(
            currency=self.currency,
            type_names=tuple(dict.fromkeys(names)),
            type_ids=tuple(dict.fromkeys(self.ticket_type_ids)),
            max_uses=self.max_uses,
            max_uses_per_buyer=self.max_uses_per_buyer,
            starts_at=_utc("startsAt", self.starts_at),
            ends_at=_utc("endsAt", self.ends_at),
            reservation=None
            if reservation is None
            else Reservation(type_id=reservation.ticket_type_id, quantity=reservation.quantity),
        )
        percent = self.percent_off or 0
        amount = self.amount_off or 0
        max_tickets = self.max_tickets_per_order
        if max_tickets is UNSET:
            max_tickets = default_max_tickets(rules, percent, amount)
        return CodeTerms(replace(rules, max_tickets=max_tickets), percent=percent, amount=amount)


OptionalReservation = Annotated[
    ReservationInput | None, about("Tickets to set aside for the code."), NO_EXAMPLE
]


class PromoCodeInput(CodeRulesInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new promo code."""

    code: Annotated[
        str,
        Meta(max_length=MAX_INPUT),
        about("3 to 40 letters from A to Z, digits, `-` and `_`. Case is ignored.", "FRIENDS20"),
    ]
    reservation: OptionalReservation = None


class PromoCodeChange(CodeRulesInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The editable fields of a promo code. Omitted fields are reset to their default."""

    reservation: OptionalReservation = None
    is_disabled: Annotated[
        bool, about("Whether the code is rejected. This releases reserved tickets.", example=False)
    ] = False


class PromoCodeBatchInput(CodeRulesInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Random promo codes with the same rules. Each limit applies to each code separately."""

    count: Annotated[int, Meta(ge=1, le=MAX_BATCH), about("Number of codes.", 50)]
    prefix: Annotated[
        str, Meta(max_length=MAX_PREFIX), about("Text before the ten random characters.", "PRESS-")
    ] = ""
    max_uses: Annotated[
        Count | None, about("Maximum orders per code. The default is 1, and null is no limit.", 1)
    ] = 1


class PromoCodeBatchView(View, frozen=True):
    """Generated promo codes."""

    batch_id: Annotated[str, about("ID with which `exportPromoCodes` selects these codes.")]
    codes: Annotated[list[str], about("The codes, in alphabetical order.")]


class ReservationView(View, frozen=True, kw_only=True):
    """Tickets that only buyers with the code can take."""

    ticket_type_id: Annotated[str, about("ID of the ticket type.")]
    quantity: Annotated[int, about("Number of tickets, including those already taken.")]
    remaining: Annotated[int, about("Tickets that are set aside now. 0 after their release.")]


class CodeBenefitView(View, frozen=True, kw_only=True):
    """What a promo code grants."""

    code: Annotated[str, about("The code in upper case.")]
    percent_off: Annotated[float | None, about("Discount in percent.")] = None
    amount_off: Annotated[MoneyView | None, about("Discount per order.")] = None
    ticket_type_ids: Annotated[
        list[str], about("Ticket types that the code applies to. Empty means all public types.")
    ]
    max_tickets_per_order: Annotated[
        int | None, about("Maximum tickets per order that get the discount or the access.")
    ] = None
    ends_at: Annotated[Timestamp | None, about("Time at which the code expires.")] = None


class PromoCodeView(CodeBenefitView, frozen=True, kw_only=True):
    """A promo code, as its organizer sees it."""

    id: Annotated[str, about("ID of the promo code.")]
    status: Annotated[CodeStatus, about("Buyers can use only an `active` code.")]
    is_disabled: Annotated[bool, about("Whether the organizer has disabled the code.")]
    uses: Annotated[int, about("Number of unpaid and completed orders with the code.")]
    discount_given: Annotated[MoneyView, about("The first item of `discountsGiven`.")]
    discounts_given: Annotated[
        list[MoneyView], about("Discount on the held and sold tickets, for each currency.")
    ]
    ticket_type_names: Annotated[
        list[str], about("Names of the ticket types that a standing code applies to.")
    ]
    max_uses: Annotated[int | None, about("Maximum number of orders.")] = None
    max_uses_per_buyer: Annotated[int | None, about("Maximum orders per buyer.")] = None
    starts_at: Annotated[Timestamp | None, about("Time from which the code is valid.")] = None
    reservation: Annotated[ReservationView | None, about("Tickets set aside for the code.")] = None
    batch_id: Annotated[str | None, about("ID of the batch, if the code was generated.")] = None
    created_at: Annotated[Timestamp, about("Time at which the code was created.")]


class PromoCodePage(CursorPage[PromoCodeView], frozen=True, kw_only=True):
    """A page of promo codes."""

    items: Annotated[list[PromoCodeView], about("The codes on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]


def promo_code_view(code: PromoCode, report: CodeReport, now: datetime) -> PromoCodeView:
    """Convert a code to the organizer's response schema."""
    rules = code.rules
    given = code.discounts_given(report.currency)
    discounts = [money(amount, currency) for currency, amount in given.items()]
    reservation = None
    if rules.reservation is not None:
        reservation = ReservationView(
            ticket_type_id=rules.reservation.type_id,
            quantity=rules.reservation.quantity,
            remaining=report.reserved.get(code.id, 0),
        )
    return PromoCodeView(
        id=code.id,
        code=code.text,
        status=code.status_at(now),
        is_disabled=code.is_disabled,
        percent_off=rules.rate / 100 or None,
        amount_off=amount_off(rules),
        ticket_type_ids=list(rules.type_ids),
        uses=code.uses,
        discount_given=discounts[0],
        discounts_given=discounts,
        ticket_type_names=list(rules.type_names),
        max_uses=rules.max_uses,
        max_uses_per_buyer=rules.max_uses_per_buyer,
        max_tickets_per_order=rules.max_tickets,
        starts_at=optional_time(rules.starts_at),
        ends_at=optional_time(rules.ends_at),
        reservation=reservation,
        batch_id=code.batch_id,
        created_at=instant_text(code.created_at),
    )


def amount_off(rules: Rules) -> MoneyView | None:
    """Return a code's fixed discount, or None if it has none."""
    return money(rules.amount, rules.currency) if rules.currency else None


def _utc(field: str, moment: datetime | None) -> datetime | None:
    try:
        return None if moment is None else utc(moment)
    except ValueError as error:
        raise InvalidError(f"{field}: {error}", field=field) from error
