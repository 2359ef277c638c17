"""Hashes user IDs for the revocation log, which erasure cannot reach (ADR 71)."""

import hashlib
from collections.abc import Collection, Mapping

from services.contracts.guest_buyers import recipient_id
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import USERS_COLLECTION
from services.ticketing.core.storage import guest_links


class UserDigests:
    """The digests of accounts and guest buyers. Each purpose has different ones."""

    def __init__(self, database: Mongo, purpose: str) -> None:
        self._users = database[USERS_COLLECTION]
        self._guest_links = database[guest_links.COLLECTION]
        self._purpose = purpose

    def of(self, user_id: str) -> str:
        """Return the digest of a user ID."""
        return hashlib.sha256(f"{self._purpose}:{user_id}".encode()).hexdigest()

    async def user_ids(self, digests: Collection[str]) -> Mapping[str, str]:
        """Return the IDs of the existing users and guest buyers by digest. It reads them all."""
        if not digests:
            return {}
        user_ids = {}
        for rows, to_user_id in ((self._users, str), (self._guest_links, recipient_id)):
            async for row in rows.find({}, {"_id": 1}):
                if (digest := self.of(user_id := to_user_id(row["_id"]))) in digests:
                    user_ids[digest] = user_id
        return user_ids
