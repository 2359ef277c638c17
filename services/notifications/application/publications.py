"""Notifies an organizer that a scheduled publication has failed (ADR 120)."""

from typing import Final

from services.contracts.messages import PublicationFailed
from services.notifications.application import payloads
from services.notifications.application.notifier import Notifier
from services.notifications.domain import NOT_PUBLISHED

# Release 0.2.0 cannot read a new kind, so this is an outcome of an existing one (ADR 61).
KIND: Final = "event-changed"


async def notify_failed_publication(
    notifier: Notifier, message: PublicationFailed, version: int
) -> None:
    """Notify in the app and by email. The nights of a series share one notification a day."""
    before: payloads.TimeAndPlace = {
        "date": message.date,
        "endDate": None,
        "locationName": None,
        "locationAddress": None,
    }
    metadata: payloads.EventNoticeMetadata = {
        "date": message.date,
        "endDate": None,
        "locationName": None,
        "locationAddress": None,
        "eventId": message.event_id,
        "eventName": message.event_name or "",
        "before": before,
        "version": version,
        "outcome": NOT_PUBLISHED,
        "reason": message.reason,
    }
    key = f"{NOT_PUBLISHED}:{version}"
    if message.series_id:
        metadata["seriesId"] = message.series_id
        key = f"{message.reason}:{notifier.clock().date()}"
    subject_id = message.series_id or message.event_id
    notifications = notifier.create(KIND, [message.creator_id], metadata, subject_id, key=key)
    await notifier.notify_many(notifications, emailed_kinds={KIND})
