"""Routes for an event's promoters, and for a promoter's own sales."""

from typing import Annotated, TypedDict

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import BEARER, AnyRequest, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.schemas import Input, NaiveTimestamp, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.identity.verifier import bearer_token
from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain.refs import MAX_REF
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, MoneyView, money
from services.ticketing.promoters.application import PromoterSales, PromoterUseCases
from services.ticketing.promoters.domain import MAX_NAME, MAX_PROMOTERS, Promoter

Promoters = NamedDependency[PromoterUseCases]
# The secret URL shows sales, so creating one also needs the permission to read them.
MANAGE = team_permission(Permission.EDIT_EVENTS, Permission.READ_SALES)


class PromoterChange(Input, frozen=True, forbid_unknown_fields=True):
    """The editable fields of a promoter."""

    name: Annotated[str, about(f"Name of the promoter. At most {MAX_NAME} characters.", "Ada")]


class PromoterInput(PromoterChange, frozen=True, forbid_unknown_fields=True):
    """A new promoter."""

    ref: Annotated[
        str,
        about(
            f"Value of `?ref=` in the promoter's links: up to {MAX_REF} ASCII letters, digits, "
            "`-` or `_`, starting with a letter or digit. It is stored in lower case.",
            "night-owl",
        ),
    ]


class PromoterView(View, frozen=True, kw_only=True):
    """A promoter and their sales."""

    id: Annotated[str, about("ID of the promoter.")]
    name: Annotated[str, about("Name of the promoter.")]
    ref: Annotated[str, about("Value of `?ref=` in the promoter's links.")]
    created_at: Annotated[Timestamp, about("Time from which orders count for the promoter.")]
    orders: Annotated[int, about("Number of orders with a ticket that is sold and not refunded.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds.")]


class PromoterList(View, frozen=True):
    """The promoters of an event, oldest first."""

    items: Annotated[list[PromoterView], about(f"Up to {MAX_PROMOTERS} promoters.")]


class PromoterSecretView(View, frozen=True, kw_only=True):
    """A promoter's secret link. It cannot be read again."""

    id: Annotated[str, about("ID of the promoter.")]
    ref: Annotated[str, about("Value of `?ref=` in the promoter's links.")]
    sales_url: Annotated[str, about("URL of the promoter's sales. Its fragment is the token.")]


class PromoterSalesView(View, frozen=True, kw_only=True):
    """What a promoter sees: their own totals and the event."""

    promoter: Annotated[PromoterView, about("The promoter and their sales.")]
    event_id: Annotated[str, about("ID of the event.")]
    title: Annotated[str | None, about("Title of the event.")] = None
    date: Annotated[NaiveTimestamp | None, about("Start in UTC, without an offset.")] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None


class PromoterController(Controller):
    """The promoters of an event. Only the event's creator can use these routes."""

    path = "/events/{event_id:str}/promoters"
    tags = ("promoters",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        responses=documented(401, 403, 404, 503),
        summary="List promoters",
        operation_id="listPromoters",
        opt=team_permission(Permission.READ_SALES),
    )
    async def list_promoters(
        self, event_id: FromPath[str], caller: Caller, promoters: Promoters
    ) -> PromoterList:
        """Return the promoters with their orders, tickets and revenue."""
        return PromoterList(
            [_view(sales) for sales in await promoters.list_sales(caller, event_id)]
        )

    @post(
        responses=documented(400, 401, 403, 404, 503, codes={409: ["ref-taken", "promoter-limit"]}),
        summary="Add a promoter",
        operation_id="addPromoter",
        opt=MANAGE,
    )
    async def add(
        self,
        event_id: FromPath[str],
        data: JSONBody[PromoterInput],
        caller: Caller,
        promoters: Promoters,
    ) -> PromoterSecretView:
        """Add a promoter. Orders with their `ref` count for them from now on."""
        return _secret_view(*await promoters.create(caller, event_id, name=data.name, ref=data.ref))

    @put(
        "/{promoter_id:str}",
        status_code=204,
        responses=documented(400, 401, 403, 404, 503),
        summary="Rename a promoter",
        operation_id="renamePromoter",
        opt=MANAGE,
    )
    async def rename(
        self,
        event_id: FromPath[str],
        promoter_id: FromPath[str],
        data: JSONBody[PromoterChange],
        caller: Caller,
        promoters: Promoters,
    ) -> None:
        """Change the name. The `ref` cannot be changed."""
        await promoters.rename(caller, event_id, promoter_id, data.name)

    @post(
        "/{promoter_id:str}/secret",
        status_code=200,
        responses=documented(401, 403, 404, 503),
        summary="Replace the secret link of a promoter",
        operation_id="replacePromoterSecret",
        opt=MANAGE,
    )
    async def replace_secret(
        self,
        event_id: FromPath[str],
        promoter_id: FromPath[str],
        caller: Caller,
        promoters: Promoters,
    ) -> PromoterSecretView:
        """Revoke the link to the promoter's sales, and return a new one."""
        return _secret_view(*await promoters.replace_secret(caller, event_id, promoter_id))

    @delete(
        "/{promoter_id:str}",
        responses=documented(401, 403, 404, 503),
        summary="Remove a promoter",
        operation_id="removePromoter",
        opt=MANAGE,
    )
    async def remove(
        self,
        event_id: FromPath[str],
        promoter_id: FromPath[str],
        caller: Caller,
        promoters: Promoters,
    ) -> None:
        """Delete the promoter and revoke their secret link. Their orders stay valid."""
        await promoters.delete(caller, event_id, promoter_id)


@ExpensiveRead()
@get(
    "/promoter/sales",
    tags=["promoters"],
    guards=[reject_unknown_parameters],
    response_headers={"Cache-Control": "no-store"},
    responses=documented(404, 503, codes={401: ["unknown-promoter"]}),
    summary="Get the sales of a promoter",
    operation_id="getPromoterSales",
)
async def promoter_sales(request: AnyRequest, promoters: Promoters) -> PromoterSalesView:
    """Return a promoter's own totals.

    Send the fragment of the promoter's `salesUrl` as `Authorization: Bearer <token>`.
    """
    sales, event = await promoters.own_sales(bearer_token(request.headers.get("authorization", "")))
    return PromoterSalesView(
        promoter=_view(sales),
        event_id=sales.promoter.event_id,
        title=event.title,
        date=event.date,
        time_zone=event.time_zone or None,
    )


def _view(sales: PromoterSales) -> PromoterView:
    promoter, totals, currency = sales
    return PromoterView(
        id=promoter.id,
        name=promoter.name,
        ref=promoter.ref,
        created_at=instant_text(promoter.created_at),
        orders=totals.orders,
        sold=totals.sold,
        revenue=money(totals.revenue, currency),
    )


def _secret_view(promoter: Promoter, sales_url: str) -> PromoterSecretView:
    return PromoterSecretView(id=promoter.id, ref=promoter.ref, sales_url=sales_url)


ROUTES = (PromoterController, promoter_sales)
PARAMETERS: Parameters = {
    "promoter_id": described("Promoter ID.", f"promoter_{EXAMPLE_ID}", format="id")
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    promoters: PromoterUseCases
