"""Stores receipts and credit notes, and the last number that each seller has used."""

from pymongo import IndexModel, ReturnDocument

from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Mongo
from services.ticketing.accounting.domain.receipts import Receipt, format_number, series_name

COLLECTION = "receipts"
NUMBERS = "receipt_numbers"
# The document among the counters that names the current series of all sellers.
SERIES = {"_id": "series"}
INDEXES: mongo.Indexes = {COLLECTION: [IndexModel(["sellerId", "number"], unique=True)]}


class MongoReceipts:
    """The MongoDB repository of receipts. It has no method that changes or deletes one."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._clock = clock
        self._rows = database[COLLECTION]
        self._numbers = database[NUMBERS]

    async def get(self, receipt_id: str) -> Receipt | None:
        """Return a receipt, or None."""
        row = await self._rows.find_one({"_id": receipt_id}, {"pdf": 0}, session=mongo.session())
        return None if row is None else from_document(row, Receipt)

    async def latest(self, seller_id: str) -> Receipt | None:
        """Return a seller's most recent receipt or credit note, or None."""
        row = await self._rows.find_one({"sellerId": seller_id}, {"pdf": 0}, sort=[("number", -1)])
        return None if row is None else from_document(row, Receipt)

    async def insert(self, receipt: Receipt) -> None:
        """Store a new receipt."""
        await self._rows.insert_one(to_document(receipt), session=mongo.session())

    async def next_number(self, seller_id: str) -> str:
        """Take a seller's next number. If the transaction aborts, the number is not used up."""
        row = await self._numbers.find_one_and_update(
            {"_id": seller_id},
            {"$inc": {"last": 1}},
            upsert=True,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        series = await self._numbers.find_one(SERIES, session=mongo.session())
        return format_number(series["name"] if series else "", (row or {})["last"])

    async def start_series(self, _: Restore, report: Report) -> None:
        """Start a new series, because the numbers that a restore lost are unknown (ADR 109)."""
        name = series_name(self._clock())
        await self._numbers.update_one(SERIES, {"$set": {"name": name}}, upsert=True)
        detail = f"The numbers of new receipts and credit notes start with {name}."
        await report(Finding(kind="receipt series started", subject="all", detail=detail))

    async def count_by_seller(self, seller_id: str) -> int:
        """Return how many receipts and credit notes a seller has issued."""
        row = await self._numbers.find_one({"_id": seller_id}, session=mongo.session())
        return 0 if row is None else int(row["last"])

    async def get_pdf(self, receipt_id: str) -> bytes | None:
        """Return a receipt's PDF, or None if it has not been rendered yet."""
        row = await self._rows.find_one({"_id": receipt_id}, {"pdf": 1})
        return None if row is None else row.get("pdf")

    async def set_pdf_once(self, receipt_id: str, pdf: bytes) -> bytes:
        """Store a receipt's PDF unless it already has one, and return the stored PDF."""
        row = await self._rows.find_one_and_update(
            {"_id": receipt_id},
            [{"$set": {"pdf": {"$ifNull": ["$pdf", pdf]}}}],
            {"pdf": 1},
            return_document=ReturnDocument.AFTER,
        )
        return bytes((row or {})["pdf"])
