"""Prints receipts, credit notes and statements as PDF."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import msgspec

from services.kit.runtime.clock import utc_now
from services.ticketing.accounting.domain.receipts import Receipt
from services.ticketing.accounting.domain.sellers import SellerDetails
from services.ticketing.accounting.domain.settlements import Settlement
from services.ticketing.accounting.gateways.text import (
    AccountingDocument,
    receipt_document,
    statement_document,
)
from services.ticketing.core.domain.commissions import EarnedCommission
from services.ticketing.core.gateways.pdf_printer import PdfPrinter

TEMPLATE = Path(__file__).with_name("document.typ")


@dataclass(frozen=True, kw_only=True)
class AccountingPrinter:
    """Renders accounting documents. Both methods can raise `TooManyRequestsError`.

    Args:
        is_simulated: whether payments are simulated.
    """

    pdf_printer: PdfPrinter
    is_simulated: bool

    async def receipt(self, receipt: Receipt) -> bytes:
        """Return a receipt or credit note as a PDF."""
        return await self._print(receipt_document(receipt))

    async def statement(
        self,
        settlement: Settlement,
        seller: SellerDetails,
        language: str,
        commissions: Sequence[EarnedCommission] = (),
    ) -> bytes:
        """Return the statement of a settlement as a PDF."""
        document = statement_document(
            settlement,
            seller,
            language,
            now=utc_now(),
            is_test=self.is_simulated,
            commissions=commissions,
        )
        return await self._print(document)

    async def _print(self, document: AccountingDocument) -> bytes:
        data = msgspec.json.encode(document).decode()
        return await self.pdf_printer.run(lambda typesetter: typesetter.compile(TEMPLATE, data))
