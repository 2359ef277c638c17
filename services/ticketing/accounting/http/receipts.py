"""The route that downloads a receipt or a credit note."""

from litestar import Controller, Response, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, OPEN_TO_GUESTS, Caller, reject_unknown_parameters
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.teams import team_permission
from services.ticketing.accounting.application.reports import MoneyReports
from services.ticketing.core.http.documents import PDF, document


class ReceiptController(Controller):
    """Receipts and credit notes."""

    tags = ("orders",)
    guards = (reject_unknown_parameters,)

    @Download()
    @ExpensiveRead()
    @get(
        "/receipts/{receipt_id:str}/pdf",
        media_type=PDF,
        security=BEARER,
        responses=documented(401, 403, 404, 429, 503),
        summary="Download a receipt or credit note",
        opt={**OPEN_TO_GUESTS, **team_permission(Permission.READ_ORDERS, checks_event=True)},
        operation_id="getReceiptPdf",
    )
    async def receipt_pdf(
        self,
        receipt_id: FromPath[str],
        caller: Caller,
        money_reports: NamedDependency[MoneyReports],
    ) -> Response[bytes]:
        """Return the document to the buyer or the seller. Every download is identical."""
        receipt, pdf = await money_reports.receipt_pdf(caller, receipt_id)
        return document(pdf, f"{receipt.kind}-{receipt.number}.pdf")
