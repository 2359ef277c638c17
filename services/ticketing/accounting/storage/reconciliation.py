"""Stores the provider's balance transactions, and which of them match the ledger.

A transaction or ledger entry is matched if it has ``isMatched``. The ID of a ledger entry starts
with its subject and a colon.
"""

import re
from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import datetime, timedelta

from bson import Regex
from pymongo import IndexModel

from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Collection, Document, Mongo
from services.ticketing.accounting.domain.conversions import Rate
from services.ticketing.accounting.domain.provider_records import BalanceTransaction
from services.ticketing.accounting.domain.reconciliation import TOTAL, Mismatch
from services.ticketing.accounting.domain.settlements import Settlement, State
from services.ticketing.accounting.storage import sellers, settlements
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage import ledger, orders
from services.ticketing.core.storage.orders import BATCH, HAS_PENDING_REFUND, IMMEDIATELY

TRANSACTIONS = "balance_transactions"
MISMATCHES = "mismatches"
RUNS = "reconciliation"
RUN: Document = {"_id": "run"}
INTERVAL = timedelta(hours=1)
# A run that does not finish is repeated after this time.
CLAIM_TIMEOUT = timedelta(minutes=20)
POLL_SECONDS = 60.0
LOST_ORDER_PREFIX = "lost:"
UNMATCHED: Document = {"isMatched": None}
CONVERTED_CHARGE: Document = {"conversion.isCharge": True}
INDEXES: mongo.Indexes = {
    TRANSACTIONS: [
        IndexModel(["isMatched", "subject"]),
        IndexModel("paymentId", partialFilterExpression=CONVERTED_CHARGE),
        IndexModel("conversion.currency", partialFilterExpression=CONVERTED_CHARGE),
    ],
    MISMATCHES: [IndexModel(["since", "_id"])],
}


class MongoMatches:
    """The MongoDB repository of the reconciliation job."""

    def __init__(self, database: Mongo) -> None:
        self._transactions = database[TRANSACTIONS]
        self._mismatches = database[MISMATCHES]
        self._runs = database[RUNS]
        self._ledger = database[ledger.COLLECTION]
        self._orders = database[orders.COLLECTION]
        self._settlements = database[settlements.COLLECTION]
        self._payout_holds = settlements.MongoSettlements(database).holds
        self._sellers = database[sellers.COLLECTION]
        self.poller = Poller(max_seconds=POLL_SECONDS)

    async def claim_run(self, now: datetime) -> datetime | None:
        """Claim the hourly run if it is due. Return until when transactions were imported."""
        run = await self._runs.find_one(RUN)
        if run is None:
            first = await self._first_payment_time(now)
            fields = dict.fromkeys(("dueAt", "finishedAt"), now)
            fields["importedUntil"] = first - timedelta(days=1)
            await self._runs.update_one(RUN, {"$setOnInsert": fields}, upsert=True)
        elif run["dueAt"] > now:
            return None
        run = await mongo.claim_due(self._runs, RUN, now, until=now + CLAIM_TIMEOUT)
        return None if run is None else run["importedUntil"]

    async def _first_payment_time(self, now: datetime) -> datetime:
        """Return the earliest time of a payment, which can be days before its ledger entry."""
        booked_at = await mongo.next_due(self._ledger, {}, "at")
        has_session = {"$nor": [orders.WITHOUT_SESSION]}
        ordered_at = await mongo.next_due(self._orders, has_session, "createdAt")
        return min(booked_at or now, ordered_at or now)

    async def request_run(self) -> None:
        """Make the next run due immediately."""
        await self._runs.update_one(RUN, {"$set": {"dueAt": IMMEDIATELY}})

    async def set_imported_until(self, until: datetime) -> None:
        """Record that all transactions up to a time have been imported."""
        await self._runs.update_one(RUN, {"$max": {"importedUntil": until}})

    async def finish_run(self, now: datetime) -> None:
        """Record a complete run and schedule the next one."""
        await self._runs.update_one(RUN, {"$set": {"finishedAt": now, "dueAt": now + INTERVAL}})

    async def last_reconciled_at(self) -> datetime | None:
        """Return the end of the last complete run, or the start of the first one until then."""
        run = await self._runs.find_one(RUN)
        return None if run is None else run["finishedAt"]

    async def is_imported(self, transaction_id: str) -> bool:
        """Return whether a balance transaction is stored."""
        query = {"_id": transaction_id}
        return await self._transactions.find_one(query, session=mongo.session()) is not None

    async def add(self, transaction: BalanceTransaction, *, is_matched: bool) -> None:
        """Store a balance transaction, with itself as the subject."""
        row = {**to_document(transaction), "subject": transaction.id}
        if is_matched:
            row["isMatched"] = True
        await self._transactions.insert_one(row, session=mongo.session())

    async def charge_rate(self, payment_ids: Sequence[str]) -> Rate | None:
        """Return the average rate of payments' converted charges, or None if there are none.

        If they were converted to several currencies, the result covers only one of these.
        """
        sums = {"original": {"$sum": "$conversion.amount"}, "converted": {"$sum": "$amount"}}
        stages: Sequence[Document] = [
            {"$match": {**CONVERTED_CHARGE, "paymentId": {"$in": list(payment_ids)}}},
            {"$group": {"_id": "$currency", **sums}},
        ]
        async for row in await self._transactions.aggregate(stages, session=mongo.session()):
            return Rate(original=row["original"], converted=row["converted"], currency=row["_id"])
        return None

    async def payout_rate(self, settlement: Settlement) -> Rate | None:
        """Return the average rate of an event's payments if all of them were converted."""
        query = {**CONVERTED_CHARGE, "conversion.currency": settlement.currency}
        if await self._transactions.find_one(query, {"_id": 1}) is None:
            return None
        payment_ids = await self._orders.distinct("payment.id", {"eventId": settlement.id})
        rate = await self.charge_rate(payment_ids)
        return rate if rate and rate.original >= settlement.totals.received else None

    async def iter_unmatched_transactions(self) -> AsyncIterator[BalanceTransaction]:
        """Return the unmatched transactions that have no order or payout as their subject yet."""
        query = {**UNMATCHED, "$expr": {"$eq": ["$subject", "$_id"]}}
        async for row in self._transactions.find(query).batch_size(BATCH):
            yield from_document(row, BalanceTransaction)

    async def set_subject(self, transaction_id: str, subject: str) -> None:
        """Assign an unmatched transaction to an order or payout."""
        query = {"_id": transaction_id, **UNMATCHED}
        await self._transactions.update_one(query, {"$set": {"subject": subject}})

    async def iter_open_subjects(self) -> AsyncIterator[str]:
        """Return each subject that has an unmatched transaction, ledger entry or mismatch."""
        seen = {TOTAL}
        for collection, query in (
            (self._transactions, UNMATCHED),
            (self._ledger, UNMATCHED),
            (self._mismatches, {}),
        ):
            async for row in collection.find(query, {"subject": 1}).batch_size(BATCH):
                entry_id = row["_id"].removeprefix(LOST_ORDER_PREFIX)
                subject = row.get("subject") or entry_id.partition(":")[0]
                if subject not in seen:
                    seen.add(subject)
                    yield subject

    async def unmatched_sums(self, subject: str) -> tuple[Mapping[str, int], Mapping[str, int]]:
        """Return the provider's and the ledger's unmatched amounts for a subject, by currency."""
        return (
            await _sums(self._transactions, {**UNMATCHED, "subject": subject}, "$amount"),
            await _sums(self._ledger, _unmatched_entries(subject), "$moved.provider", "_id_"),
        )

    async def matched_sums(self) -> tuple[Mapping[str, int], Mapping[str, int]]:
        """Return the provider's and the ledger's sums of everything matched, by currency."""
        # The fee of a transaction is booked when it is imported, even if it stays unmatched.
        net = {"$subtract": [{"$cond": ["$isMatched", "$amount", 0]}, "$fee"]}
        return (
            await _sums(self._transactions, {}, net),
            await _sums(self._ledger, {"isMatched": True}, "$moved.provider"),
        )

    async def mark_matched(self, subject: str) -> None:
        """Mark a subject's transactions and ledger entries as matched, and clear its mismatch."""
        session = mongo.session()
        change = {"$set": {"isMatched": True}}
        query = {**UNMATCHED, "subject": subject}
        await self._transactions.update_many(query, change, session=session)
        entries = _unmatched_entries(subject)
        await self._ledger.update_many(entries, change, hint="_id_", session=session)
        await self.clear(subject)

    async def report(self, mismatch: Mismatch) -> None:
        """Store a mismatch. An existing one for the subject keeps its `since`."""
        change = {
            "$set": {"differences": dict(mismatch.differences)},
            "$setOnInsert": {"since": mismatch.since},
        }
        query = {"_id": mismatch.id}
        await self._mismatches.update_one(query, change, upsert=True, session=mongo.session())

    async def clear(self, subject: str) -> None:
        """Delete a subject's mismatch, if there is one."""
        await self._mismatches.delete_one({"_id": subject}, session=mongo.session())

    async def get_mismatch(self, subject: str) -> Mismatch | None:
        """Return a subject's mismatch, or None."""
        row = await self._mismatches.find_one({"_id": subject}, session=mongo.session())
        return None if row is None else from_document(row, Mismatch)

    async def iter_mismatches(self) -> AsyncIterator[Mismatch]:
        """Return all mismatches, oldest first."""
        async for row in self._mismatches.find().sort("since").batch_size(BATCH):
            yield from_document(row, Mismatch)

    async def count_mismatches_before(self, since: datetime) -> int:
        """Count the mismatches that were first seen before a time."""
        return await self._mismatches.count_documents({"since": {"$lt": since}})

    async def iter_with_pending_refunds(self) -> AsyncIterator[Order]:
        """Return the orders that have a pending refund."""
        async for row in self._orders.find(HAS_PENDING_REFUND).batch_size(BATCH):
            yield from_document(row, Order)

    async def count_stuck_refunds(self, created_before: datetime) -> int:
        """Count the orders with a pending refund that awaits funds or is older than a time."""
        reasons = [{"awaitsFunds": True}, {"createdAt": {"$lt": created_before}}]
        stuck = {"payment.refunds": {"$elemMatch": {"state": "pending", "$or": reasons}}}
        return await self._orders.count_documents({**HAS_PENDING_REFUND, **stuck})

    async def count_settlements(self, state: State) -> int:
        """Count the settlements in a state, except those that cannot be retried during a hold."""
        on_hold = settlements.on_hold(await self._payout_holds())
        return await self._settlements.count_documents({"state": state, "$nor": [on_hold]})

    async def count_held_settlements(self) -> int:
        """Count the unpaid settlements that an administrator holds."""
        on_hold = settlements.on_hold(await self._payout_holds())
        return await self._settlements.count_documents(on_hold)

    async def count_pending_verifications(self) -> int:
        """Count the organizations that are waiting for a review."""
        return await self._sellers.count_documents({"verification.state": "pending"})

    async def total_debts(self) -> Mapping[str, int]:
        """Return the sum of all sellers' debts, in minor units by currency."""
        stages: Sequence[Document] = [
            {"$project": {"debts": {"$objectToArray": "$debts"}}},
            {"$unwind": "$debts"},
            {"$group": {"_id": "$debts.k", "amount": {"$sum": "$debts.v"}}},
        ]
        return {row["_id"]: row["amount"] async for row in await self._sellers.aggregate(stages)}


def _unmatched_entries(subject: str) -> Document:
    # Two anchored patterns use the index on `_id`. One with an optional prefix would not.
    prefixes = (f"{subject}:", f"{LOST_ORDER_PREFIX}{subject}:")
    return {**UNMATCHED, "_id": {"$in": [Regex(f"^{re.escape(text)}") for text in prefixes]}}


async def _sums(
    collection: Collection, query: Document, amount: object, index: str = ""
) -> Mapping[str, int]:
    stages: Sequence[Document] = [
        {"$match": query},
        {"$group": {"_id": "$currency", "amount": {"$sum": amount}}},
    ]
    options: Document = {"hint": index} if index else {}
    rows = await collection.aggregate(stages, session=mongo.session(), **options)
    return {row["_id"]: row["amount"] async for row in rows}
