"""Routes for the promoters of an organization or a series."""

from litestar import Controller, delete, get, post, put
from litestar.params import FromPath, JSONBody

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.teams import team_permission
from services.ticketing.core.domain.scopes import Standing
from services.ticketing.core.http.scopes import SeriesId
from services.ticketing.core.http.upgrade import finalizes_upgrade
from services.ticketing.promoters.http.routes import ISSUES_SECRET, MANAGE, Promoters, Reports
from services.ticketing.promoters.http.schemas import (
    PromoterChange,
    PromoterInput,
    PromoterList,
    PromoterSecretView,
    promoter_list,
    secret_view,
)


class StandingPromoterController(Controller):
    """Promoters whose links count for all events of an organization, or of one of its series."""

    path = "/organizations/{organization_id:str}/promoters"
    tags = ("promoters",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        responses=documented(400, 401, 403, 503),
        summary="List standing promoters",
        operation_id="listStandingPromoters",
        opt=team_permission(Permission.READ_SALES),
    )
    async def list_promoters(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        promoter_reports: Reports,
        series_id: SeriesId = None,
    ) -> PromoterList:
        """Return the promoters with their orders, tickets, revenue and commission on all events."""
        scope = Standing(organization_id, series_id)
        return promoter_list(await promoter_reports.list_sales(caller, scope))

    @post(
        responses=documented(400, 401, 403, 404, 503, codes={409: ["ref-taken", "promoter-limit"]}),
        summary="Add a standing promoter",
        operation_id="addStandingPromoter",
        guards=(finalizes_upgrade,),
        opt=ISSUES_SECRET,
    )
    async def add(
        self,
        organization_id: FromPath[str],
        data: JSONBody[PromoterInput],
        caller: Caller,
        promoters: Promoters,
        series_id: SeriesId = None,
    ) -> PromoterSecretView:
        """Add a promoter. Orders with their `ref` count for them from now on."""
        scope = Standing(organization_id, series_id)
        added = await promoters.create(
            caller, scope, name=data.name, ref=data.ref, commission=data.terms()
        )
        return secret_view(*added)

    @put(
        "/{promoter_id:str}",
        status_code=204,
        responses=documented(400, 401, 403, 404, 503),
        summary="Update a standing promoter",
        operation_id="updateStandingPromoter",
        opt=MANAGE,
    )
    async def update(
        self,
        organization_id: FromPath[str],
        promoter_id: FromPath[str],
        data: JSONBody[PromoterChange],
        caller: Caller,
        promoters: Promoters,
    ) -> None:
        """Change the name and the commission. Existing orders keep their commission."""
        await promoters.update(
            caller,
            Standing(organization_id),
            promoter_id,
            name=data.name,
            commission=data.changed_terms(),
        )

    @post(
        "/{promoter_id:str}/secret",
        status_code=200,
        responses=documented(401, 403, 404, 503),
        summary="Replace the secret link of a standing promoter",
        operation_id="replaceStandingPromoterSecret",
        opt=ISSUES_SECRET,
    )
    async def replace_secret(
        self,
        organization_id: FromPath[str],
        promoter_id: FromPath[str],
        caller: Caller,
        promoters: Promoters,
    ) -> PromoterSecretView:
        """Revoke the link to the promoter's sales, and return a new one."""
        return secret_view(
            *await promoters.replace_secret(caller, Standing(organization_id), promoter_id)
        )

    @delete(
        "/{promoter_id:str}",
        responses=documented(401, 403, 404, 503),
        summary="Remove a standing promoter",
        operation_id="removeStandingPromoter",
        opt=MANAGE,
    )
    async def remove(
        self,
        organization_id: FromPath[str],
        promoter_id: FromPath[str],
        caller: Caller,
        promoters: Promoters,
    ) -> None:
        """Delete the promoter and revoke their secret link. Their orders stay valid."""
        await promoters.delete(caller, Standing(organization_id), promoter_id)
