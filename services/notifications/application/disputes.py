"""Notifies payers and organizers of chargebacks, and organizers of the warnings before them."""

from typing import Final, cast

from services.contracts.messages import OrderDisputed, PaymentWarningReceived
from services.notifications.application import payloads
from services.notifications.application.notifier import Notifier
from services.notifications.application.orders import order_metadata

KIND: Final = "payment-disputed"


async def notify_chargeback(notifier: Notifier, message: OrderDisputed) -> None:
    """Notify the payer and the organizer, once for each state of a dispute."""
    metadata = cast("payloads.DisputeMetadata", order_metadata(message))
    if message.outcome:
        metadata["outcome"] = message.outcome
    if message.dispute_id:
        metadata["disputeId"] = message.dispute_id
    key = (message.outcome or "") + (message.dispute_id or "")
    if message.user_id != message.creator_id:
        for_payer = metadata.copy()
        if message.language:
            for_payer["language"] = message.language
        if message.withdrawable_until:
            for_payer["withdrawableUntil"] = message.withdrawable_until
        await notifier.notify(KIND, [message.user_id], for_payer, message.order_id, key=key)
    if message.creator_id:
        for_organizer: payloads.DisputeMetadata = {**metadata, "isOrganizer": True}
        await notifier.notify(KIND, [message.creator_id], for_organizer, message.order_id, key=key)


async def notify_warning(notifier: Notifier, message: PaymentWarningReceived) -> None:
    """Notify only the organizer, because the buyer loses nothing and may be a fraudster."""
    metadata: payloads.DisputeMetadata = {
        "eventId": message.event_id,
        "orderId": message.order_id,
        "orderNumber": message.order_number,
        "disputeId": message.warning_id,
        "outcome": message.kind,
        "isOrganizer": True,
    }
    if message.event_name:
        metadata["eventName"] = message.event_name
    key = message.kind + message.warning_id
    await notifier.notify(KIND, [message.creator_id], metadata, message.order_id, key=key)
