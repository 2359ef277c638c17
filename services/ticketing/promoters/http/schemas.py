"""Request and response schemas for promoters. Amounts are in major units."""

from collections.abc import Sequence
from typing import Annotated

from msgspec import UNSET, Meta, UnsetType

from services.kit.http.schemas import Date, Input, NaiveTimestamp, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain.commissions import Commission
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.refs import MAX_REF
from services.ticketing.core.domain.scopes import ScopeKind, Standing, kind_of
from services.ticketing.core.http.money_schemas import MoneyView, money
from services.ticketing.promoters.application.management import CommissionTerms
from services.ticketing.promoters.application.sales import OwnSales, PromoterSales
from services.ticketing.promoters.domain import (
    MAX_NAME,
    MAX_NIGHTS,
    MAX_PROMOTERS,
    Promoter,
    PromoterTotals,
)

NO_EXAMPLE = Meta(examples=[None])


class CommissionInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Either a percentage or an amount per ticket. The platform does not pay it out."""

    percent: Annotated[
        float | None, about("Share of the price after discounts, without the booking fee.", 10.0)
    ] = None
    amount: Annotated[
        float | None,
        about("Amount per ticket, at most its price. A free ticket earns it at check-in."),
        NO_EXAMPLE,
    ] = None
    currency: Annotated[
        Annotated[str, Meta(max_length=3)] | None,
        about("Currency of `amount`. Orders in other currencies earn nothing."),
        NO_EXAMPLE,
    ] = None


class PromoterChange(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The editable fields of a promoter."""

    name: Annotated[str, about(f"Name of the promoter. At most {MAX_NAME} characters.", "Ada")]
    commission: Annotated[
        CommissionInput | UnsetType | None,
        about("Commission on new orders. Null is none. If omitted, it is unchanged."),
        NO_EXAMPLE,
    ] = UNSET

    def terms(self) -> CommissionTerms | None:
        """Return the commission as entered, or None if there is none."""
        if not isinstance(commission := self.commission, CommissionInput):
            return None
        return CommissionTerms(commission.percent or 0, commission.amount or 0, commission.currency)

    def changed_terms(self) -> CommissionTerms | UnsetType | None:
        """Like `terms`, but return UNSET if the request leaves the commission unchanged."""
        return UNSET if self.commission is UNSET else self.terms()


class PromoterInput(PromoterChange, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new promoter."""

    ref: Annotated[
        str,
        about(
            f"Value of `?ref=` in the promoter's links: up to {MAX_REF} ASCII letters, digits, "
            "`-` or `_`, starting with a letter or digit. It is stored in lower case.",
            "night-owl",
        ),
    ]


class CommissionView(View, frozen=True, kw_only=True):
    """The commission on new orders: either a percentage or an amount per ticket."""

    percent: Annotated[float | None, about("Share of the ticket price.")] = None
    amount: Annotated[float | None, about("Amount per ticket.")] = None
    currency: Annotated[str | None, about("Currency of `amount`.")] = None


class PromoterTotalsView(View, frozen=True, kw_only=True):
    """A promoter's sales in one currency."""

    orders: Annotated[int, about("Number of orders with a ticket that is sold and not refunded.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds.")]
    earned: Annotated[MoneyView, about("Commission after refunds, resales and lost disputes.")]


class PromoterView(View, frozen=True, kw_only=True):
    """A promoter and their sales."""

    id: Annotated[str, about("ID of the promoter.")]
    name: Annotated[str, about("Name of the promoter.")]
    ref: Annotated[str, about("Value of `?ref=` in the promoter's links.")]
    scope: Annotated[ScopeKind, about("What the promoter belongs to.")]
    series_id: Annotated[str | None, about("ID of the promoter's series.")] = None
    commission: Annotated[CommissionView | None, about("Commission on new orders.")] = None
    has_secret: Annotated[bool, about("Whether the promoter has a secret link to their sales.")]
    created_at: Annotated[Timestamp, about("Time from which orders count for the promoter.")]
    orders: Annotated[int, about("Number of orders with a ticket that is sold and not refunded.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    revenue: Annotated[MoneyView, about("The revenue of the first item of `totals`.")]
    totals: Annotated[
        list[PromoterTotalsView], about("The sales in each currency. An event has one currency.")
    ]


class PromoterList(View, frozen=True):
    """Promoters, oldest first."""

    items: Annotated[list[PromoterView], about(f"Up to {MAX_PROMOTERS} promoters of each scope.")]


class PromoterSecretView(View, frozen=True, kw_only=True):
    """A promoter's secret link. It cannot be read again."""

    id: Annotated[str, about("ID of the promoter.")]
    ref: Annotated[str, about("Value of `?ref=` in the promoter's links.")]
    sales_url: Annotated[str, about("URL of the promoter's sales. Its fragment is the token.")]


class PromoterNightView(View, frozen=True, kw_only=True):
    """A standing promoter's sales for one event."""

    title: Annotated[str | None, about("Title of the event, unless it is hidden.")] = None
    date: Annotated[NaiveTimestamp | None, about("Start in UTC, without an offset.")] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None
    night_of: Annotated[Date | None, about("Local date of the evening.")] = None
    totals: Annotated[PromoterTotalsView, about("The sales for the event.")]


class PromoterSalesView(View, frozen=True, kw_only=True):
    """What a promoter sees: their own totals, and their event or their sales by event."""

    promoter: Annotated[PromoterView, about("The promoter and their sales.")]
    organization_id: Annotated[str, about("ID of the organizer.")]
    event_id: Annotated[str | None, about("ID of the event. A standing promoter has none.")] = None
    title: Annotated[str | None, about("Title of the event.")] = None
    date: Annotated[NaiveTimestamp | None, about("Start in UTC, without an offset.")] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None
    nights: Annotated[
        list[PromoterNightView],
        about(f"The latest {MAX_NIGHTS} events that a standing promoter has sold tickets for."),
    ]


def promoter_list(sales: Sequence[PromoterSales]) -> PromoterList:
    """Convert promoters to their response schema."""
    return PromoterList([_promoter_view(item) for item in sales])


def secret_view(promoter: Promoter, sales_url: str) -> PromoterSecretView:
    """Convert a new secret link to its response schema."""
    return PromoterSecretView(id=promoter.id, ref=promoter.ref, sales_url=sales_url)


def own_sales_view(own: OwnSales) -> PromoterSalesView:
    """Convert what a promoter sees to its response schema."""
    promoter = own.sales.promoter
    event = own.event or Event()
    nights = [
        PromoterNightView(
            title=night.event.title,
            date=night.event.date,
            time_zone=night.event.time_zone or None,
            night_of=night.event.night_of,
            totals=_totals_view(night.totals),
        )
        for night in own.nights
    ]
    return PromoterSalesView(
        promoter=_promoter_view(own.sales),
        organization_id=promoter.organization_id,
        event_id=promoter.event_id if own.event else None,
        title=event.title,
        date=event.date,
        time_zone=event.time_zone or None,
        nights=nights,
    )


def _promoter_view(sales: PromoterSales) -> PromoterView:
    promoter = sales.promoter
    scope = promoter.scope
    totals = [_totals_view(item) for item in sales.totals]
    return PromoterView(
        id=promoter.id,
        name=promoter.name,
        ref=promoter.ref,
        scope=kind_of(scope),
        series_id=scope.series_id if isinstance(scope, Standing) else None,
        commission=_commission_view(promoter.commission) if promoter.commission else None,
        has_secret=promoter.token_digest is not None,
        created_at=instant_text(promoter.created_at),
        orders=sum(item.orders for item in totals),
        sold=sum(item.sold for item in totals),
        revenue=totals[0].revenue,
        totals=totals,
    )


def _totals_view(totals: PromoterTotals) -> PromoterTotalsView:
    return PromoterTotalsView(
        orders=totals.orders,
        sold=totals.sold,
        revenue=money(totals.revenue, totals.currency),
        earned=money(totals.earned, totals.currency),
    )


def _commission_view(commission: Commission) -> CommissionView:
    if commission.currency is None:
        return CommissionView(percent=commission.rate / 100)
    amount = major(commission.amount, commission.currency)
    return CommissionView(amount=amount, currency=commission.currency)
