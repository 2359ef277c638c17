"""Routes for an event's promoters, and for a promoter's own sales."""

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, AnyRequest, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.teams import team_permission
from services.kit.identity.verifier import bearer_token
from services.ticketing.core.http.upgrade import UpgradeDependency
from services.ticketing.promoters.application.management import PromoterUseCases
from services.ticketing.promoters.application.sales import PromoterReports
from services.ticketing.promoters.http.schemas import (
    PromoterChange,
    PromoterInput,
    PromoterList,
    PromoterSalesView,
    PromoterSecretView,
    own_sales_view,
    promoter_list,
    secret_view,
)

Promoters = NamedDependency[PromoterUseCases]
Reports = NamedDependency[PromoterReports]
# The secret URL shows sales, so creating one also needs the permission to read them.
MANAGE = team_permission(Permission.EDIT_EVENTS, Permission.READ_SALES)
ISSUES_SECRET = team_permission(Permission.EDIT_EVENTS, Permission.READ_SALES, allows_keys=False)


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
        self, event_id: FromPath[str], caller: Caller, promoter_reports: Reports
    ) -> PromoterList:
        """Return the promoters with their orders, tickets, revenue and commission.

        Standing promoters are included, except for a member who is limited to some events.
        """
        return promoter_list(await promoter_reports.list_sales(caller, event_id))

    @post(
        responses=documented(400, 401, 403, 404, 503, codes={409: ["ref-taken", "promoter-limit"]}),
        summary="Add a promoter",
        operation_id="addPromoter",
        opt=ISSUES_SECRET,
    )
    async def add(
        self,
        event_id: FromPath[str],
        data: JSONBody[PromoterInput],
        caller: Caller,
        promoters: Promoters,
        upgrade: UpgradeDependency,
    ) -> PromoterSecretView:
        """Add a promoter. Orders with their `ref` count for them from now on."""
        if data.terms():
            await upgrade.finalize("addPromoter")
        added = await promoters.create(
            caller, event_id, name=data.name, ref=data.ref, commission=data.terms()
        )
        return secret_view(*added)

    @put(
        "/{promoter_id:str}",
        status_code=204,
        responses=documented(400, 401, 403, 404, 503),
        summary="Update a promoter",
        operation_id="renamePromoter",
        opt=MANAGE,
    )
    async def update(
        self,
        event_id: FromPath[str],
        promoter_id: FromPath[str],
        data: JSONBody[PromoterChange],
        caller: Caller,
        promoters: Promoters,
        upgrade: UpgradeDependency,
    ) -> None:
        """Change the name and the commission. Existing orders keep their commission."""
        if data.terms():
            await upgrade.finalize("renamePromoter")
        await promoters.update(
            caller, event_id, promoter_id, name=data.name, commission=data.changed_terms()
        )

    @post(
        "/{promoter_id:str}/secret",
        status_code=200,
        responses=documented(401, 403, 404, 503),
        summary="Replace the secret link of a promoter",
        operation_id="replacePromoterSecret",
        opt=ISSUES_SECRET,
    )
    async def replace_secret(
        self,
        event_id: FromPath[str],
        promoter_id: FromPath[str],
        caller: Caller,
        promoters: Promoters,
    ) -> PromoterSecretView:
        """Revoke the link to the promoter's sales, and return a new one."""
        return secret_view(*await promoters.replace_secret(caller, event_id, promoter_id))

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
async def promoter_sales(request: AnyRequest, promoter_reports: Reports) -> PromoterSalesView:
    """Return a promoter's own totals.

    Send the fragment of the promoter's `salesUrl` as `Authorization: Bearer <token>`.
    """
    token = bearer_token(request.headers.get("authorization", ""))
    return own_sales_view(await promoter_reports.own_sales(token))
