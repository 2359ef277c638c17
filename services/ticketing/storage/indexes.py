"""The indexes of all ticketing collections."""

from services.kit.storage import revocations
from services.kit.storage.mongo import Indexes
from services.ticketing.storage import (
    allotments,
    events,
    ledger,
    lost_orders,
    orders,
    organizer_messages,
    receipts,
    reconciliation,
    sellers,
    settlements,
    ticket_types,
    webhook_events,
)
from services.ticketing.storage.door import devices, feed, scans

INDEXES: Indexes = {
    **events.INDEXES,
    **ticket_types.INDEXES,
    **allotments.INDEXES,
    **orders.INDEXES,
    orders.COLLECTION: [*orders.INDEXES[orders.COLLECTION], *feed.INDEXES],
    **devices.INDEXES,
    **scans.INDEXES,
    **organizer_messages.INDEXES,
    **webhook_events.INDEXES,
    **ledger.INDEXES,
    **lost_orders.INDEXES,
    **sellers.INDEXES,
    **settlements.INDEXES,
    **receipts.INDEXES,
    **reconciliation.INDEXES,
    **revocations.INDEXES,
}
