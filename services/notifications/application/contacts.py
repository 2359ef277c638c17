"""Caches email addresses, so that several emails to one user need one lookup (ADR 114)."""

from functools import partial

from services.contracts.contact import Contact
from services.contracts.errors import NotFoundError
from services.kit.caching.expiring_cache import ExpiringCache
from services.kit.storage.ports import Replica
from services.notifications.application.ports import Contacts
from services.notifications.domain import ProfileVersion

# Limits the delay of a change without a message, such as one in Keycloak's admin console.
CACHE_SECONDS = 60.0
MAX_CACHED = 5_000


class CachedContacts:
    """Caches a contact until the user's profile changes, for at most a minute.

    A new address or language increases the profile's version. All replicas read that version from
    the database, so a change needs no broadcast.
    """

    def __init__(self, source: Contacts, versions: Replica[ProfileVersion]) -> None:
        self._source = source
        self._versions = versions
        self._cache = ExpiringCache[tuple[str, ProfileVersion | None], Contact](
            seconds=CACHE_SECONDS,
            max_entries=MAX_CACHED,
            # Verifying an address does not change the profile.
            is_cacheable=lambda contact: contact.is_verified,
        )

    async def get(self, user_id: str) -> Contact:
        """Return a user's email address and language.

        Raises:
            NotFoundError: there is no such user.
            UnavailableError: the users service is unavailable.
        """
        version = await self._versions.get(user_id)
        if version is None and await self._versions.is_deleted(user_id):
            raise NotFoundError("no such user")
        return await self._cache.get((user_id, version), partial(self._source.get, user_id))
