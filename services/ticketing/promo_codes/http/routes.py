"""Routes with which organizers manage promo codes."""

from collections.abc import AsyncIterator
from typing import Annotated
from zoneinfo import ZoneInfo

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter
from litestar.response import Stream

from services.contracts.teams import Permission
from services.kit.caching.response_cache import invalidating
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, IdempotencyKey, reject_unknown_parameters
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import Window, cursor_window, page_from_total
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import utc_now
from services.ticketing.core.http.csv import BYTE_ORDER_MARK, CSV, amount_cell, csv_line, time_cell
from services.ticketing.core.http.parameters import Number
from services.ticketing.promo_codes.application.management import CodeReport, PromoCodeManagement
from services.ticketing.promo_codes.domain import MAX_INPUT, PromoCode
from services.ticketing.promo_codes.http.schemas import (
    PromoCodeBatchInput,
    PromoCodeBatchView,
    PromoCodeChange,
    PromoCodeInput,
    PromoCodePage,
    PromoCodeView,
    promo_code_view,
)

COLUMNS = (
    "code",
    "status",
    "percent off",
    "amount off",
    "uses",
    "max uses",
    "discount given",
    "currency",
    "starts",
    "ends",
    "time zone",
)
Codes = NamedDependency[PromoCodeManagement]
CodeText = Annotated[str, QueryParameter(max_length=MAX_INPUT)]
BatchId = Annotated[str | None, QueryParameter(name="batchId", max_length=255)]


class PromoCodeController(Controller):
    """The promo codes of an event, for its creator."""

    path = "/events/{event_id:str}/promo-codes"
    tags = ("promo codes",)
    middleware = (invalidating,)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        responses=documented(400, 401, 403, 404, 503),
        summary="List promo codes",
        operation_id="listPromoCodes",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def list_codes(
        self,
        event_id: FromPath[str],
        caller: Caller,
        promo_codes: Codes,
        prefix: CodeText = "",
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> PromoCodePage:
        """Return the codes with their uses and the discount given, newest first."""
        window = cursor_window(limit, cursor)
        return code_page(*await promo_codes.list_by_scope(caller, event_id, prefix, window), window)

    @Download()
    @ExpensiveRead()
    @get(
        "/csv",
        media_type=CSV,
        responses=documented(400, 401, 403, 404, 503),
        summary="Export promo codes as CSV",
        operation_id="exportPromoCodes",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def export(
        self, event_id: FromPath[str], caller: Caller, promo_codes: Codes, batch_id: BatchId = None
    ) -> Stream:
        """Return all codes, or those of one batch, as a CSV file with amounts in major units."""
        return csv_file(*await promo_codes.export(caller, event_id, batch_id))

    @post(
        responses=documented(
            400,
            401,
            403,
            404,
            503,
            codes={409: ["promo-code-taken", "too-many-promo-codes", "sold-out"]},
        ),
        summary="Create a promo code",
        operation_id="createPromoCode",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def create(
        self,
        event_id: FromPath[str],
        data: JSONBody[PromoCodeInput],
        caller: Caller,
        promo_codes: Codes,
    ) -> PromoCodeView:
        """Create a code for a discount, for hidden ticket types, or both."""
        report = await promo_codes.create(caller, event_id, data.code, data.terms(data.reservation))
        return promo_code_view(report.codes[0], report, utc_now())

    @post(
        "/batches",
        responses=documented(400, 401, 403, 404, 422, 503, codes={409: ["too-many-promo-codes"]}),
        summary="Generate promo codes",
        operation_id="generatePromoCodes",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def generate(
        self,
        event_id: FromPath[str],
        data: JSONBody[PromoCodeBatchInput],
        caller: Caller,
        promo_codes: Codes,
        key: IdempotencyKey = None,
    ) -> PromoCodeBatchView:
        """Generate up to 1,000 random codes. The same `Idempotency-Key` returns the same codes."""
        batch_id, texts = await promo_codes.generate(
            caller, event_id, data.terms(), count=data.count, prefix=data.prefix, key=key
        )
        return PromoCodeBatchView(batch_id, list(texts))

    @put(
        "/{code_id:str}",
        responses=documented(400, 401, 403, 404, 503, codes={409: ["sold-out"]}),
        summary="Update a promo code",
        operation_id="updatePromoCode",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def update(
        self,
        event_id: FromPath[str],
        code_id: FromPath[str],
        data: JSONBody[PromoCodeChange],
        caller: Caller,
        promo_codes: Codes,
    ) -> PromoCodeView:
        """Replace the code's rules, or disable it. Existing orders keep their discount."""
        report = await promo_codes.update(
            caller, event_id, code_id, data.terms(data.reservation), is_disabled=data.is_disabled
        )
        return promo_code_view(report.codes[0], report, utc_now())

    @delete(
        "/{code_id:str}",
        responses=documented(400, 401, 403, 404, 503, codes={409: ["promo-code-in-use"]}),
        summary="Delete a promo code",
        operation_id="deletePromoCode",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def remove(
        self, event_id: FromPath[str], code_id: FromPath[str], caller: Caller, promo_codes: Codes
    ) -> None:
        """Delete a code that no order uses, and release its reserved tickets."""
        await promo_codes.delete(caller, event_id, code_id)


def code_page(report: CodeReport, total: int, window: Window) -> PromoCodePage:
    """Convert a page of codes to its response schema."""
    now = utc_now()
    return PromoCodePage.of(
        page_from_total(report.codes, window, total),
        lambda code: promo_code_view(code, report, now),
        total_items=total,
    )


def csv_file(codes: AsyncIterator[PromoCode], currency: str, zone: ZoneInfo) -> Stream:
    """Return codes as a CSV download."""
    headers = {"Content-Disposition": 'attachment; filename="promo-codes.csv"'}
    lines = _lines(codes, currency, zone)
    return Stream(lines, headers=headers, media_type=f"{CSV}; charset=utf-8")


async def _lines(
    codes: AsyncIterator[PromoCode], event_currency: str, zone: ZoneInfo
) -> AsyncIterator[str]:
    yield BYTE_ORDER_MARK + csv_line(COLUMNS)
    now = utc_now()
    async for code in codes:
        rules = code.rules
        for currency, discount in code.discounts_given(event_currency).items():
            values = (
                code.text,  # A code starts with a letter or digit, so it cannot be a formula.
                code.status_at(now).replace("-", " ").capitalize(),
                f"{rules.rate / 100:g}" if rules.rate else "",
                amount_cell(rules.amount, rules.currency) if rules.currency else "",
                code.uses,
                rules.max_uses,
                amount_cell(discount, currency),
                currency,
                time_cell(rules.starts_at, zone),
                time_cell(rules.ends_at, zone),
                zone.key,
            )
            yield csv_line(values)
