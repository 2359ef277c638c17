"""The indexes of all ticketing collections."""

from services.kit.storage import revocations
from services.kit.storage.mongo import Indexes
from services.ticketing.storage import (
    allotments,
    events,
    guest_buyers,
    ledger,
    lost_orders,
    orders,
    organizer_messages,
    promo_codes,
    promoters,
    receipts,
    reconciliation,
    sellers,
    settlements,
    ticket_transfers,
    ticket_types,
    waiting_list,
    webhook_events,
)
from services.ticketing.storage.door import devices, feed, scans

INDEXES: Indexes = {
    **events.INDEXES,
    **ticket_types.INDEXES,
    **ticket_transfers.INDEXES,
    **allotments.INDEXES,
    **waiting_list.INDEXES,
    **promo_codes.INDEXES,
    **orders.INDEXES,
    orders.COLLECTION: [
        *orders.INDEXES[orders.COLLECTION],
        *feed.INDEXES,
        *guest_buyers.ORDER_INDEXES,
    ],
    **guest_buyers.INDEXES,
    **devices.INDEXES,
    **scans.INDEXES,
    **organizer_messages.INDEXES,
    **promoters.INDEXES,
    **webhook_events.INDEXES,
    **ledger.INDEXES,
    **lost_orders.INDEXES,
    **sellers.INDEXES,
    **settlements.INDEXES,
    **receipts.INDEXES,
    **reconciliation.INDEXES,
    **revocations.INDEXES,
}
