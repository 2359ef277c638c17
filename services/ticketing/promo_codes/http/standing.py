"""Routes for the promo codes of an organization or a series."""

from litestar import Controller, delete, get, post, put
from litestar.params import FromPath, FromQuery, JSONBody
from litestar.response import Stream

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, IdempotencyKey, reject_unknown_parameters
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import cursor_window
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import utc_now
from services.ticketing.core.domain.scopes import Standing
from services.ticketing.core.http.csv import CSV
from services.ticketing.core.http.parameters import Number
from services.ticketing.core.http.scopes import SeriesId
from services.ticketing.core.http.upgrade import finalizes_upgrade
from services.ticketing.promo_codes.http.routes import BatchId, Codes, CodeText, code_page, csv_file
from services.ticketing.promo_codes.http.schemas import (
    PromoCodeBatchInput,
    PromoCodeBatchView,
    PromoCodeChange,
    PromoCodeInput,
    PromoCodePage,
    PromoCodeView,
    promo_code_view,
)

EDIT = team_permission(Permission.EDIT_EVENTS)


class StandingCodeController(Controller):
    """Codes that are valid for all events of an organization, or for all nights of a series."""

    path = "/organizations/{organization_id:str}/promo-codes"
    tags = ("promo codes",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        responses=documented(400, 401, 403, 503),
        summary="List standing promo codes",
        operation_id="listStandingPromoCodes",
        opt=EDIT,
    )
    async def list_codes(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        promo_codes: Codes,
        series_id: SeriesId = None,
        prefix: CodeText = "",
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> PromoCodePage:
        """Return the codes with their uses on all events together, newest first."""
        scope = Standing(organization_id, series_id)
        window = cursor_window(limit, cursor)
        return code_page(*await promo_codes.list_by_scope(caller, scope, prefix, window), window)

    @Download()
    @ExpensiveRead()
    @get(
        "/csv",
        media_type=CSV,
        responses=documented(400, 401, 403, 503),
        summary="Export standing promo codes as CSV",
        operation_id="exportStandingPromoCodes",
        opt=EDIT,
    )
    async def export(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        promo_codes: Codes,
        series_id: SeriesId = None,
        batch_id: BatchId = None,
    ) -> Stream:
        """Return the codes as a CSV file. A code has a row for each currency of its discounts."""
        scope = Standing(organization_id, series_id)
        return csv_file(*await promo_codes.export(caller, scope, batch_id))

    @post(
        responses=documented(
            400, 401, 403, 404, 503, codes={409: ["promo-code-taken", "too-many-promo-codes"]}
        ),
        summary="Create a standing promo code",
        operation_id="createStandingPromoCode",
        guards=(finalizes_upgrade,),
        opt=EDIT,
    )
    async def create(
        self,
        organization_id: FromPath[str],
        data: JSONBody[PromoCodeInput],
        caller: Caller,
        promo_codes: Codes,
        series_id: SeriesId = None,
    ) -> PromoCodeView:
        """Create a code whose limits count the orders of all its events together.

        A code with the same text in a narrower scope takes precedence, even if it is disabled.
        """
        scope = Standing(organization_id, series_id)
        report = await promo_codes.create(caller, scope, data.code, data.terms(data.reservation))
        return promo_code_view(report.codes[0], report, utc_now())

    @post(
        "/batches",
        responses=documented(400, 401, 403, 404, 422, 503, codes={409: ["too-many-promo-codes"]}),
        summary="Generate standing promo codes",
        operation_id="generateStandingPromoCodes",
        guards=(finalizes_upgrade,),
        opt=EDIT,
    )
    async def generate(
        self,
        organization_id: FromPath[str],
        data: JSONBody[PromoCodeBatchInput],
        caller: Caller,
        promo_codes: Codes,
        series_id: SeriesId = None,
        key: IdempotencyKey = None,
    ) -> PromoCodeBatchView:
        """Generate up to 1,000 random codes. The same `Idempotency-Key` returns the same codes."""
        scope = Standing(organization_id, series_id)
        batch_id, texts = await promo_codes.generate(
            caller, scope, data.terms(), count=data.count, prefix=data.prefix, key=key
        )
        return PromoCodeBatchView(batch_id, list(texts))

    @put(
        "/{code_id:str}",
        responses=documented(400, 401, 403, 404, 503),
        summary="Update a standing promo code",
        operation_id="updateStandingPromoCode",
        opt=EDIT,
    )
    async def update(
        self,
        organization_id: FromPath[str],
        code_id: FromPath[str],
        data: JSONBody[PromoCodeChange],
        caller: Caller,
        promo_codes: Codes,
    ) -> PromoCodeView:
        """Replace the code's rules, or disable it. Existing orders keep their discount."""
        terms = data.terms(data.reservation)
        report = await promo_codes.update(
            caller, Standing(organization_id), code_id, terms, is_disabled=data.is_disabled
        )
        return promo_code_view(report.codes[0], report, utc_now())

    @delete(
        "/{code_id:str}",
        responses=documented(400, 401, 403, 404, 503, codes={409: ["promo-code-in-use"]}),
        summary="Delete a standing promo code",
        operation_id="deleteStandingPromoCode",
        opt=EDIT,
    )
    async def remove(
        self,
        organization_id: FromPath[str],
        code_id: FromPath[str],
        caller: Caller,
        promo_codes: Codes,
    ) -> None:
        """Delete a code that no order uses."""
        await promo_codes.delete(caller, Standing(organization_id), code_id)
