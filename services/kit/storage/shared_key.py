"""A random key that is generated once, stored in MongoDB and shared by a service's instances.

The key is independent of all credentials, so signatures stay valid when passwords are rotated.
After a leak, `replace_all` replaces it.
"""

import hashlib
import secrets
from functools import partial

from services.contracts.errors import UnavailableError
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo, wait_until_replicated
from services.kit.storage.revocations import Revocations

COLLECTION = "shared_keys"
KEY_BYTES = 32
MAX_KEYS = 100
# The key that identifies the database. It is no secret, and a change terminates all instances.
IDENTITY = "identity"
REVOCATION_KIND = "shared key"


class SharedKey:
    """A named random key shared by all instances of a service.

    Args:
        database: The service's database.
        name: Key name.
    """

    def __init__(self, database: Mongo, name: str) -> None:
        self._keys = database[COLLECTION]
        self._name = name
        self._value = ""
        self._original = ""

    async def prepare(self) -> None:
        """Load the shared key from MongoDB, generating it first if it does not exist."""
        change = {"$setOnInsert": {"value": secrets.token_hex(KEY_BYTES)}}
        await self._keys.update_one({"_id": self._name}, change, upsert=True)
        # A majority read can miss the key that another instance has only just inserted.
        await wait_until_replicated(self._keys, self._name)
        row = await self._keys.find_one({"_id": self._name}) or {}
        self._value = row.get("value", "")
        self._original = row.get("original", "")

    async def stored(self) -> str:
        """Read the key from the database. Return an empty string if it is missing."""
        row = await self._keys.find_one({"_id": self._name})
        return str(row["value"]) if row else ""

    def __call__(self) -> str:
        """Return the loaded key.

        Raises:
            UnavailableError: `prepare` has not completed yet.
        """
        if not self._value:
            raise UnavailableError("the service is starting")
        return self._value

    def original(self) -> str:
        """Return the key's first value, for stored hashes that must outlive a replacement.

        Never derive a token from it, because it may have leaked.

        Raises:
            UnavailableError: `prepare` has not completed yet.
        """
        return self._original or self()


async def replace_all(database: Mongo) -> list[str]:
    """Replace a service's keys, and return their names. Instances load them when they start."""
    rows = await _secret_keys(database)
    for row in rows:
        await database.transaction(partial(_replace, database, row))
    return [row["_id"] for row in rows]


async def replace_revoked(database: Mongo) -> None:
    """Replace each restored key that was replaced after the restore's target."""
    revoked = {subject async for subject in Revocations(database, REVOCATION_KIND).restored()}
    for row in await _secret_keys(database):
        if _fingerprint(row) in revoked:
            await database.transaction(partial(_replace, database, row))


async def _secret_keys(database: Mongo) -> list[Document]:
    rows = database[COLLECTION].find({"_id": {"$ne": IDENTITY}})
    return await rows.sort("_id").limit(MAX_KEYS).to_list()


async def _replace(database: Mongo, row: Document) -> None:
    await Revocations(database, REVOCATION_KIND).add(_fingerprint(row))
    fields = {"value": secrets.token_hex(KEY_BYTES), "original": row.get("original", row["value"])}
    await database[COLLECTION].update_one(
        {"_id": row["_id"]}, {"$set": fields}, session=mongo.session()
    )


def _fingerprint(row: Document) -> str:
    return hashlib.sha256(f"revoked:{row['value']}".encode()).hexdigest()
