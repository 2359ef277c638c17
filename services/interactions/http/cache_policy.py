"""Defines which changes invalidate a cached list of an event's likes."""

from typing import Final

from services.contracts.messages import PrivacyUpdated
from services.kit.caching.change_stream import DocumentChange
from services.kit.caching.response_cache import InvalidationRule, Public, mark_public

ALL_PROFILES: Final = "all profiles"


def cache_likes_response(event_id: str) -> None:
    """Allow caching of an event's likes until the event or any user's profile changes.

    A user's privacy change can alter the response even if the user is not listed.
    """
    source_ids = (event_id, ALL_PROFILES, PrivacyUpdated.routing_key)
    mark_public(Public(source_ids=source_ids, is_writer=lambda _: True))


def _changed_sources(change: DocumentChange) -> list[str]:
    if change.updates_only("followers", "revision", "locks"):
        return [change.id]
    return [change.id, ALL_PROFILES]


USER_INVALIDATION: Final = InvalidationRule(_changed_sources)
