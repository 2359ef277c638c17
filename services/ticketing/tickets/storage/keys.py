"""Stores the Ed25519 keys that sign tickets, and rotates them every 90 days.

Old keys are retained so that printed tickets stay valid. A new key is used for signing only after
every pod has had time to load it.
"""

import asyncio
import base64
import secrets
from collections.abc import Mapping
from datetime import datetime, timedelta

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from msgspec.structs import replace

from services.contracts.errors import UnavailableError
from services.kit.restore_hooks import Finding, Report
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.mongo import Document, Mongo, wait_until_replicated
from services.kit.storage.revocations import Revocations
from services.ticketing.core.domain import short_codes
from services.ticketing.core.domain.orders import Ticket
from services.ticketing.core.domain.ticket_codes import TicketCode

COLLECTION = "ticket_keys"
LIFETIME = timedelta(days=90)
RELOAD_SECONDS = 60.0
PROPAGATION_DELAY = timedelta(minutes=10)
SEED_BYTES = 32
# With one key every 90 days, this limit lasts about 100 years.
MAX_KEYS = 400


class TicketKeys:
    """Signs and verifies tickets with keys that all pods share through MongoDB."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._revocations = Revocations(database, "ticket key")
        self._clock = clock
        self._keys: dict[str, tuple[Ed25519PrivateKey, datetime]] = {}

    async def prepare(self) -> None:
        """Load the signing keys, and create one if rotation is due.

        If several pods create a key concurrently, they all use the one that was stored first.
        """
        rows = await self._rows.find().sort("createdAt").limit(MAX_KEYS).to_list()
        now = self._clock()
        if not rows or now - rows[-1]["createdAt"] > LIFETIME:
            new_key = {"seed": secrets.token_hex(SEED_BYTES), "createdAt": now}
            query = {"_id": str(len(rows) + 1)}
            await self._rows.update_one(query, {"$setOnInsert": new_key}, upsert=True)
            # A majority read can miss the key that another pod has only just inserted.
            await wait_until_replicated(self._rows, query["_id"])
            rows = await self._rows.find().sort("createdAt").limit(MAX_KEYS).to_list()
        self._keys = {row["_id"]: (_key(row), row["createdAt"]) for row in rows}
        for row in rows:
            await self._record_replacement(row)

    async def _record_replacement(self, row: Document) -> None:
        """Revoke the previous key if an administrator has replaced the seed."""
        public_key = _public(_key(row).public_key())
        if row.get("publicKey") == public_key:
            return
        if "publicKey" in row:
            await self._revocations.add(row["publicKey"])
        unchanged = {"_id": row["_id"], "seed": row["seed"]}
        await self._rows.update_one(unchanged, {"$set": {"publicKey": public_key}})

    async def replace_all(self) -> list[str]:
        """Generate a new seed for every key, and return the key IDs. All issued codes fail."""
        if await self._rows.find_one() is None:
            return []
        await self.prepare()
        for key_id in self._keys:
            change = {"$set": {"seed": secrets.token_hex(SEED_BYTES)}}
            await self._rows.update_one({"_id": key_id}, change)
        await self.prepare()
        return list(self._keys)

    async def replace_revoked(self, report: Report) -> None:
        """Generate a new seed for each restored key that was replaced after the target."""
        revoked = {subject async for subject in self._revocations.restored()}
        async for row in self._rows.find().limit(MAX_KEYS):
            if _public(_key(row).public_key()) in revoked:
                detail = "Holders must download their tickets again."
                await report(
                    Finding(kind="signing key replaced", subject=row["_id"], detail=detail)
                )
                change = {"$set": {"seed": secrets.token_hex(SEED_BYTES)}}
                await self._rows.update_one({"_id": row["_id"]}, change)
        await self.prepare()

    async def renew(self) -> None:
        """Reload and rotate the signing keys periodically, until cancelled."""
        while True:
            await asyncio.sleep(RELOAD_SECONDS)
            await self.prepare()

    def sign(self, event_id: str, ticket: Ticket) -> TicketCode:
        """Return the code of a ticket's current generation.

        Raises:
            UnavailableError: the service is starting.
        """
        if not self._keys:
            raise UnavailableError("the service is starting")
        usable_ids = [
            key
            for key, (_, created_at) in self._keys.items()
            if self._clock() - created_at > PROPAGATION_DELAY
        ]
        key_id = usable_ids[-1] if usable_ids else next(iter(self._keys))
        code = TicketCode(key_id=key_id, ticket_id=ticket.id, generation=ticket.generation)
        key, _ = self._keys[key_id]
        return replace(code, signature=key.sign(code.signed_message(event_id, ticket.type_id)))

    def short_code(self, ticket_id: str, generation: int) -> str:
        """Return a ticket's short code. It derives from the oldest key, so rotation preserves it.

        Raises:
            UnavailableError: the service is starting.
        """
        if not self._keys:
            raise UnavailableError("the service is starting")
        key, _ = next(iter(self._keys.values()))
        return short_codes.derive(key.private_bytes_raw(), ticket_id, generation)

    def verify(self, code: TicketCode, event_id: str, type_id: str) -> bool:
        """Return whether a code was signed for this event and ticket type."""
        if code.key_id not in self._keys:
            return False
        key, _ = self._keys[code.key_id]
        try:
            key.public_key().verify(code.signature, code.signed_message(event_id, type_id))
        except InvalidSignature:
            return False
        return True

    def public_keys(self) -> Mapping[str, str]:
        """Return the base64url-encoded 32-byte public keys by key ID."""
        return {key_id: _public(key.public_key()) for key_id, (key, _) in self._keys.items()}


def _key(row: Document) -> Ed25519PrivateKey:
    return Ed25519PrivateKey.from_private_bytes(bytes.fromhex(row["seed"]))


def _public(key: Ed25519PublicKey) -> str:
    return base64.urlsafe_b64encode(key.public_bytes_raw()).rstrip(b"=").decode()
