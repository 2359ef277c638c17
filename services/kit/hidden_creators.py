"""Prevents a hidden account from making its events visible again by deleting itself."""

from collections.abc import Awaitable, Callable, Sequence

from services.contracts.messages import RestrictionUpdated
from services.contracts.moderation import MeasureType, TargetType
from services.kit.storage.ports import Restrictions

# No later message lifts the measure, because the events service also hides such events permanently.
FINAL_VERSION = 2**53


async def keep_events_hidden(
    restrictions: Restrictions,
    user_id: str,
    detach_events: Callable[[str], Awaitable[Sequence[str]]],
) -> None:
    """Hide a deleted account's events individually, if the account is hidden.

    Call this in each pass of an erasure, before the step that anonymizes the events.

    Args:
        restrictions: The service's copy of the measures.
        user_id: The deleted account.
        detach_events: Removes the creator from a batch of events, and returns their IDs.
    """
    measures = await restrictions.measures(TargetType.PROFILE, user_id)
    if measures.isdisjoint({MeasureType.HIDE, MeasureType.SUSPEND}):
        return
    for event_id in await detach_events(user_id):
        restriction = RestrictionUpdated(
            target_type=TargetType.EVENT, target_id=event_id, measures=[MeasureType.HIDE]
        )
        await restrictions.apply(restriction, FINAL_VERSION)
