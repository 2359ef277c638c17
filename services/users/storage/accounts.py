"""MongoDB repositories for profiles, password resets, deletion receipts and rate limits."""

import hashlib
import re
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime, timedelta
from functools import partial
from itertools import product
from typing import Any

import msgspec
from bson import ObjectId, Regex
from pymongo import ASCENDING, IndexModel, ReturnDocument, UpdateOne
from pymongo.errors import DuplicateKeyError

from services.contracts import texts
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.users.application.models import PasswordChange, ResetRequest
from services.users.application.receipts import Receipt, Report
from services.users.application.throttle import Limit
from services.users.domain import User, sign_in_name

COLLECTION = "profiles"
DELETION_DUE_AT = "deletion.dueAt"
RESERVED_HANDLES = "reserved_handles"
# The backup agent builds its erasure log from the receipts' `subject` and `requestedAt`.
RECEIPTS = "receipts"
ERASURE_LOG = "recovery_erasures"
COUNTERS = "rate_counters"
KNOWN_IP_ADDRESSES = "known_ip_addresses"
KNOWN_IP_RETENTION = timedelta(days=90)
SCAN_BATCH = 1_000
RESET_REQUESTS = "reset_requests"
# How long other workers skip a password reset email that is being sent. This must outlast the
# Keycloak calls that send it.
CLAIM_TIMEOUT = timedelta(seconds=45)
REQUEST_LIFETIME = timedelta(minutes=15)

INDEXES: Indexes = {
    COLLECTION: [
        IndexModel([("role", ASCENDING), ("createdOrder", ASCENDING)], name="role_createdOrder"),
        IndexModel([("folded", ASCENDING)], name="folded"),
        IndexModel([("signIn", ASCENDING)], name="signIn"),
        IndexModel("handle", name="handle"),
        IndexModel(DELETION_DUE_AT, sparse=True),
    ],
    RECEIPTS: [
        IndexModel("subject", name="subject"),
        IndexModel("expiresAt", expireAfterSeconds=0, name="expiresAt"),
    ],
    RESET_REQUESTS: [
        IndexModel("dueAt"),
        IndexModel("expiresAt", expireAfterSeconds=0, name="expiresAt"),
    ],
    COUNTERS: [IndexModel("expiresAt", expireAfterSeconds=0, name="expiresAt")],
    KNOWN_IP_ADDRESSES: [
        IndexModel("account", name="account"),
        IndexModel("expiresAt", expireAfterSeconds=0, name="expiresAt"),
    ],
}


class MongoUsers:
    """Stores user profiles."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._handles = database[RESERVED_HANDLES]

    async def get(self, user_id: str) -> User | None:
        """Return a user, or ``None`` if the user does not exist."""
        row = await self._rows.find_one({"_id": user_id}, session=mongo.session())
        return None if row is None else from_document(row, User)

    async def get_many(self, user_ids: Sequence[str]) -> Mapping[str, User]:
        """Return the users that exist, by ID."""
        rows = self._rows.find({"_id": {"$in": list(user_ids)}}, session=mongo.session())
        return {row["_id"]: from_document(row, User) async for row in rows}

    async def find_by_sign_in_name(self, name: str) -> User | None:
        """Return the user with a username or email address, as normalized by `sign_in_name`."""
        row = await self._rows.find_one({"signIn": name})
        return None if row is None else from_document(row, User)

    async def find_by_handle(self, handle: str) -> User | None:
        """Return the organization with a handle, or ``None``."""
        row = await self._rows.find_one({"handle": handle})
        return None if row is None else from_document(row, User)

    async def reserve_handle(self, handle: str) -> bool:
        """Reserve a handle permanently. Return ``False`` if it was reserved before.

        The reservation outlives the account, so only a hash of the handle is stored.
        """
        key = {"_id": hashlib.sha256(handle.encode()).hexdigest()}
        result = await self._handles.update_one(
            key, {"$setOnInsert": key}, upsert=True, session=mongo.session()
        )
        return result.upserted_id is not None

    async def insert(self, user: User) -> bool:
        """Store a new user. Return ``False`` if the ID already exists."""
        row = {"createdOrder": ObjectId(), **_document(user)}
        try:
            await self._rows.insert_one(row, session=mongo.session())
        except DuplicateKeyError:
            return False
        return True

    async def replace(self, user: User) -> None:
        """Overwrite a stored user's account and profile."""
        change = merge_update(user, _document(user))
        await self._rows.update_one({"_id": user.id}, change, session=mongo.session())

    async def record_password_change(self, user_id: str, change: PasswordChange) -> None:
        """Record which login session last changed the user's password, and when."""
        fields = {"passwordChange": msgspec.to_builtins(change)}
        await self._rows.update_one({"_id": user_id}, {"$set": fields})

    async def password_change(self, user_id: str) -> PasswordChange | None:
        """Return the user's last password change through this service, or ``None``."""
        row = await self._rows.find_one({"_id": user_id}, {"passwordChange": 1})
        change = (row or {}).get("passwordChange")
        return None if change is None else msgspec.convert(change, PasswordChange)

    async def remove(self, user_id: str) -> bool:
        """Delete a user's profile and return whether it existed."""
        result = await self._rows.delete_one({"_id": user_id}, session=mongo.session())
        return result.deleted_count == 1

    async def search(
        self, prefix: str, role: str | None, window: Window, excluded_ids: Collection[str] = ()
    ) -> Page[User]:
        """Return a page of users, members first, then in registration order.

        Args:
            prefix: name prefix with case and accents folded. Empty matches all users.
            role: return only users with this role.
            window: offset and limit.
            excluded_ids: users to leave out.
        """
        query: Document = {"deletion": None}
        if role is not None:
            query["role"] = role
        if excluded_ids:
            query["_id"] = {"$nin": list(excluded_ids)}
        if prefix:
            query["folded"] = {"$in": _prefix_patterns(prefix)}
        rows = self._rows.find(query).sort([("role", ASCENDING), ("createdOrder", ASCENDING)])
        documents = await rows.skip(window.offset).limit(window.limit + 1).to_list()
        return page_from_lookahead([from_document(row, User) for row in documents], window)


class MongoDueDeletions:
    """Finds the profiles whose scheduled deletion is due."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self.poller = Poller(partial(mongo.next_due, self._rows, {}, DELETION_DUE_AT))

    async def next_user_id(self, now: datetime) -> str | None:
        """Return the ID of a user whose deletion is due, or ``None``."""
        row = await self._rows.find_one(
            {DELETION_DUE_AT: {"$lte": now}}, {"_id": 1}, session=mongo.session()
        )
        return None if row is None else str(row["_id"])


class MongoResetRequests:
    """The queue of password reset emails, shared by all pods."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[RESET_REQUESTS]
        self.poller = Poller(partial(mongo.next_due, self._rows, {}))
        self._clock = clock

    async def count(self) -> int:
        """Return the number of queued reset requests."""
        return await self._rows.count_documents({})

    async def add(self, email: str) -> None:
        """Queue a reset request that is due immediately."""
        now = self._clock()
        times = {"dueAt": now, "expiresAt": now + REQUEST_LIFETIME}
        await self._rows.insert_one(to_document(ResetRequest(str(ObjectId()), email)) | times)
        self.poller.wake()

    async def claim(self) -> ResetRequest | None:
        """Claim the next queued password reset email, or return None if none is due.

        Unless the request is removed, another worker can claim it after `CLAIM_TIMEOUT`.
        """
        now = self._clock()
        not_expired = {"expiresAt": {"$gt": now}}
        row = await mongo.claim_due(self._rows, not_expired, now, until=now + CLAIM_TIMEOUT)
        return None if row is None else from_document(row, ResetRequest)

    async def remove(self, request_id: str) -> None:
        """Delete a processed reset request."""
        await self._rows.delete_one({"_id": request_id})


class MongoReceipts:
    """Stores deletion receipts. A TTL index removes expired receipts."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[RECEIPTS]

    async def insert(self, receipt: Receipt) -> None:
        """Store a new receipt."""
        await self._rows.insert_one(to_document(receipt), session=mongo.session())

    async def get(self, receipt_id: str) -> Receipt | None:
        """Return a receipt, or ``None`` if it does not exist."""
        row = await self._rows.find_one({"_id": receipt_id}, session=mongo.session())
        return None if row is None else from_document(row, Receipt)

    async def add(self, subject: str, report: Report) -> None:
        """Add a service's erasure report to the deletion receipt for a hashed user ID (`subject`).

        Repeated reports and reports from unexpected services are ignored.
        """
        await self._rows.update_one(
            {
                "subject": subject,
                "expected": report.service,
                "reports.service": {"$ne": report.service},
            },
            {"$push": {"reports": msgspec.to_builtins(report, builtin_types=(datetime,))}},
            session=mongo.session(),
        )


class MongoRestoredUsers:
    """Reads whole collections for the recovery after a restore."""

    def __init__(self, database: Mongo) -> None:
        self._database = database

    async def registration_times(self) -> dict[str, datetime]:
        """Return the creation time of every profile in whole seconds, by user ID."""
        rows = self._database[COLLECTION].find({}, {"createdOrder": 1}, batch_size=SCAN_BATCH)
        return {row["_id"]: row["createdOrder"].generation_time async for row in rows}

    async def erased_pseudonyms(self) -> set[str]:
        """Return the hashed user IDs in the backup's erasure log."""
        return {row["_id"] async for row in self._database[ERASURE_LOG].find(batch_size=SCAN_BATCH)}

    async def incomplete_receipts(self) -> AsyncIterator[Receipt]:
        """Yield the deletion receipts that lack a service's report."""
        async for row in self._database[RECEIPTS].find(batch_size=SCAN_BATCH):
            receipt = from_document(row, Receipt)
            if receipt.waiting_for:
                yield receipt


class MongoCounters:
    """Stores rate limit counters and known IP addresses, using the database server's clock."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COUNTERS]
        self._known = database[KNOWN_IP_ADDRESSES]

    async def increment(self, key: str, window: timedelta) -> tuple[int, timedelta]:
        """Increment a counter, and return its value and the time left in its window."""
        is_open = {"$gt": ["$expiresAt", "$$NOW"]}
        until = {"$add": ["$$NOW", _milliseconds(window)]}
        row = await self._rows.find_one_and_update(
            {"_id": key},
            [
                {
                    "$set": {
                        "count": {"$cond": [is_open, {"$add": ["$count", 1]}, 1]},
                        "expiresAt": {"$cond": [is_open, "$expiresAt", until]},
                    }
                },
                {"$set": {"left": {"$subtract": ["$expiresAt", "$$NOW"]}}},
            ],
            upsert=True,
            return_document=ReturnDocument.AFTER,
        )
        counted = row or {}
        return counted["count"], timedelta(milliseconds=counted["left"])

    async def count(self, key: str) -> tuple[int, timedelta]:
        """Return a counter's value and the time left in its window, without incrementing it."""
        fields = {"count": 1, "left": {"$subtract": ["$expiresAt", "$$NOW"]}}
        row = await self._rows.find_one({"_id": key}, fields)
        if row is None or row["left"] <= 0:
            return 0, timedelta(0)
        return row["count"], timedelta(milliseconds=row["left"])

    async def blocked_for(self, keys: list[str]) -> timedelta:
        """Return how long sign-in stays blocked by any of these failure counters, or zero."""
        blocked = {"_id": {"$in": keys}, "$expr": {"$gt": ["$blockedUntil", "$$NOW"]}}
        left = {"left": {"$subtract": ["$blockedUntil", "$$NOW"]}}
        rows = await self._rows.find(blocked, left).to_list()
        return timedelta(milliseconds=max((row["left"] for row in rows), default=0))

    async def add_failure(self, limits: Mapping[str, Limit]) -> None:
        """Count a failed sign-in for each counter key, and block keys that reach their limit."""
        await self._rows.bulk_write(
            [
                UpdateOne({"_id": key}, _failure_update(limit), upsert=True)
                for key, limit in limits.items()
            ],
            ordered=False,
        )

    async def reset(self, key: str) -> None:
        """Reset a rate limit counter."""
        await self._rows.delete_one({"_id": key})

    async def add_known_address(self, account: str, key: str) -> None:
        """Record for 90 days that an account signed in from an IP address.

        `key` hashes the pair.
        """
        until = {"$add": ["$$NOW", _milliseconds(KNOWN_IP_RETENTION)]}
        await self._known.update_one(
            {"_id": key}, [{"$set": {"account": account, "expiresAt": until}}], upsert=True
        )

    async def is_known_address(self, key: str) -> bool:
        """Return whether a hashed (account, IP address) pair has signed in before."""
        return await self._known.find_one({"_id": key}, {"_id": 1}) is not None

    async def delete_known_addresses(self, account: str) -> None:
        """Delete all known IP addresses of an account."""
        await self._known.delete_many({"account": account}, session=mongo.session())


def _failure_update(limit: Limit) -> list[Document]:
    """Return the update pipeline that counts a failure and applies the exponential backoff."""
    incremented = {"$add": ["$failures", 1]}
    doubled = {"$pow": [2, {"$min": [20, {"$subtract": ["$failures", limit.threshold]}]}]}
    wait = {
        "$min": [
            _milliseconds(limit.max_delay),
            {"$multiply": [_milliseconds(limit.first_delay), doubled]},
        ]
    }
    blocked: dict[str, Any] = {
        "$add": ["$$NOW", {"$cond": [{"$lt": ["$failures", limit.threshold]}, 0, wait]}]
    }
    is_open = {"$gt": ["$expiresAt", "$$NOW"]}
    end: Document = {"$add": ["$$NOW", _milliseconds(limit.window)]}
    if limit.is_fixed:
        end = {"$cond": [is_open, "$expiresAt", end]}
    return [
        {"$set": {"failures": {"$cond": [is_open, incremented, 1]}}},
        {"$set": {"blockedUntil": blocked, "expiresAt": end}},
    ]


def _milliseconds(length: timedelta) -> int:
    return int(length.total_seconds() * 1000)


def _document(user: User) -> Document:
    """Convert a user to a document, adding the normalized fields for search and sign-in."""
    account = user.account
    name = user.profile.name
    return {
        **to_document(user),
        "folded": sorted({texts.folded(account.username), texts.folded(name)}),
        "signIn": [sign_in_name(account.username), sign_in_name(account.email)],
    }


def _prefix_patterns(prefix: str) -> list[Regex[str]]:
    """Return regexes that match a name prefix, treating equivalent letters as equal.

    The first three letters are expanded into literal alternatives, so MongoDB can use index bounds.
    """
    heads = map("".join, product(*map(texts.equivalent_letters, prefix[:3])))
    return [Regex(f"^{re.escape(head)}{texts.search_pattern(prefix[3:])}") for head in heads]
