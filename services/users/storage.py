"""Profiles in MongoDB."""

import re
from collections.abc import Mapping
from datetime import datetime, timedelta
from itertools import product
from typing import Any

import msgspec
from bson import ObjectId, Regex
from pymongo import ASCENDING, IndexModel, ReturnDocument, UpdateOne
from pymongo.errors import DuplicateKeyError

from services.contracts import texts
from services.kit.http.paging import Page, Window, cut
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.users.application.ports import PasswordChange, ResetRequest
from services.users.application.receipts import Receipt, Report
from services.users.application.throttle import Limit
from services.users.domain import User, sign_in_name

COLLECTION = "profiles"
RECEIPTS = "receipts"
COUNTERS = "counters"
KNOWN = "known_addresses"
KNOWN_FOR = timedelta(days=90)
RESETS = "resets"
MAX_RESETS = 200
RESET_REQUESTS = "reset_requests"
# Longer than the calls to Keycloak take; and after so long nobody waits for the mail any more.
CLAIM_TIMEOUT = timedelta(seconds=45)
REQUEST_LIFETIME = timedelta(minutes=15)

INDEXES: Indexes = {
    COLLECTION: [
        IndexModel([("role", ASCENDING), ("createdOrder", ASCENDING)], name="role_order"),
        IndexModel([("folded", ASCENDING)], name="folded"),
        IndexModel([("signIn", ASCENDING)], name="sign_in"),
    ],
    RECEIPTS: [
        IndexModel("subject", name="subject"),
        IndexModel("expiresAt", expireAfterSeconds=0, name="expiry"),
    ],
    RESETS: [IndexModel("expiresAt", expireAfterSeconds=0, name="expiry")],
    RESET_REQUESTS: [
        IndexModel("dueAt"),
        IndexModel("expiresAt", expireAfterSeconds=0, name="expiry"),
    ],
    COUNTERS: [IndexModel("expiresAt", expireAfterSeconds=0, name="expiry")],
    KNOWN: [
        IndexModel("account", name="account"),
        IndexModel("expiresAt", expireAfterSeconds=0, name="expiry"),
    ],
}


class MongoUsers:
    """Users by id, and by the beginning of their names."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._resets = database[RESETS]

    async def get(self, user_id: str) -> User | None:
        """Return a user, ``None`` where there is none."""
        row = await self._rows.find_one({"_id": user_id}, session=mongo.session())
        return None if row is None else from_document(row, User)

    async def by_sign_in(self, name: str) -> User | None:
        """Return who signs in with a name or address, as `sign_in_name` writes it."""
        row = await self._rows.find_one({"signIn": name})
        return None if row is None else from_document(row, User)

    async def insert(self, user: User) -> bool:
        """Store a new user; ``False`` where the id is there already."""
        row = {"createdOrder": ObjectId(), **_document(user)}
        try:
            await self._rows.insert_one(row, session=mongo.session())
        except DuplicateKeyError:
            return False
        return True

    async def replace(self, user: User) -> None:
        """Store a user's new version."""
        change = {"$set": _document(user)}
        await self._rows.update_one({"_id": user.id}, change, session=mongo.session())

    async def keep_password_change(self, user_id: str, change: PasswordChange) -> None:
        """Remember which session changed the password last."""
        fields = {"passwordChange": msgspec.to_builtins(change)}
        await self._rows.update_one({"_id": user_id}, {"$set": fields})

    async def password_change(self, user_id: str) -> PasswordChange | None:
        """Return which session changed the password last, as far as it was done here."""
        row = await self._rows.find_one({"_id": user_id}, {"passwordChange": 1})
        kept = (row or {}).get("passwordChange")
        return None if kept is None else msgspec.convert(kept, PasswordChange)

    async def expect_reset(self, subject: str, since: int, seconds: int) -> None:
        """Note that an account's password may be reset by mail, since an epoch second."""
        until = utc_now() + timedelta(seconds=seconds)
        # A second mail must not hide a reset by the first that nobody has seen yet.
        change = {"$min": {"since": since}, "$set": {"expiresAt": until}}
        await self._resets.update_one({"_id": subject}, change, upsert=True)

    async def expected_resets(self) -> Mapping[str, int]:
        """Return the accounts that may be reset, and since when; of many, a sample."""
        waiting: Document = {"$match": {"expiresAt": {"$gt": utc_now()}}}
        rows = await self._resets.aggregate([waiting, {"$sample": {"size": MAX_RESETS}}])
        return {row["_id"]: row["since"] async for row in rows}

    async def forget_reset(self, subject: str) -> None:
        """Note that an account's password was reset."""
        await self._resets.delete_one({"_id": subject})

    async def remove(self, user_id: str) -> bool:
        """Forget a user."""
        done = await self._rows.delete_one({"_id": user_id}, session=mongo.session())
        return done.deleted_count == 1

    async def search(self, prefix: str, role: str | None, asked: Window) -> Page[User]:
        """Return users, members first, then in the order they came.

        Args:
            prefix: folded; empty for everybody.
            role: only these.
            asked: the window.
        """
        query: Document = {} if role is None else {"role": role}
        if prefix:
            query["folded"] = {"$in": _beginnings(prefix)}
        rows = self._rows.find(query).sort([("role", ASCENDING), ("createdOrder", ASCENDING)])
        found = await rows.skip(asked.offset).limit(asked.limit + 1).to_list()
        return cut([from_document(row, User) for row in found], asked)


class MongoResetRequests:
    """The queue of reset mails, shared by all replicas."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[RESET_REQUESTS]
        self._clock = clock

    async def count(self) -> int:
        """Return how many wait."""
        return await self._rows.count_documents({})

    async def add(self, email: str) -> None:
        """Store one, due at once."""
        now = self._clock()
        times = {"dueAt": now, "expiresAt": now + REQUEST_LIFETIME}
        await self._rows.insert_one(to_document(ResetRequest(str(ObjectId()), email)) | times)

    async def claim(self) -> ResetRequest | None:
        """Return the one that is due longest; unless it is removed, it is due again soon."""
        now = self._clock()
        awaited = {"expiresAt": {"$gt": now}}
        row = await mongo.claim_due(self._rows, awaited, now, until=now + CLAIM_TIMEOUT)
        return None if row is None else from_document(row, ResetRequest)

    async def remove(self, request_id: str) -> None:
        """Forget one that was looked after."""
        await self._rows.delete_one({"_id": request_id})


class MongoReceipts:
    """Receipts of deletions, each until it expires."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[RECEIPTS]

    async def insert(self, receipt: Receipt) -> None:
        """Store a new receipt."""
        await self._rows.insert_one(to_document(receipt), session=mongo.session())

    async def get(self, receipt_id: str) -> Receipt | None:
        """Return a receipt, ``None`` where there is none."""
        row = await self._rows.find_one({"_id": receipt_id}, session=mongo.session())
        return None if row is None else from_document(row, Receipt)

    async def add(self, subject: str, report: Report) -> None:
        """Add the first report of an expected service."""
        await self._rows.update_one(
            {
                "subject": subject,
                "expected": report.service,
                "reports.service": {"$ne": report.service},
            },
            {"$push": {"reports": msgspec.to_builtins(report, builtin_types=(datetime,))}},
            session=mongo.session(),
        )


class MongoCounters:
    """Counters of failures by the database's clock, each until it expires."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COUNTERS]
        self._known = database[KNOWN]

    async def count(self, key: str, window: timedelta) -> tuple[int, timedelta]:
        """Count one more, and return how many there are and when their window ends."""
        open_ = {"$gt": ["$expiresAt", "$$NOW"]}
        until = {"$add": ["$$NOW", _milliseconds(window)]}
        row = await self._rows.find_one_and_update(
            {"_id": key},
            [
                {
                    "$set": {
                        "count": {"$cond": [open_, {"$add": ["$count", 1]}, 1]},
                        "expiresAt": {"$cond": [open_, "$expiresAt", until]},
                    }
                },
                {"$set": {"left": {"$subtract": ["$expiresAt", "$$NOW"]}}},
            ],
            upsert=True,
            return_document=ReturnDocument.AFTER,
        )
        counted = row or {}
        return counted["count"], timedelta(milliseconds=counted["left"])

    async def wait(self, keys: list[str]) -> timedelta:
        """Return how long the last of these is still blocked."""
        blocked = {"_id": {"$in": keys}, "$expr": {"$gt": ["$blockedUntil", "$$NOW"]}}
        left = {"left": {"$subtract": ["$blockedUntil", "$$NOW"]}}
        rows = await self._rows.find(blocked, left).to_list()
        return timedelta(milliseconds=max((row["left"] for row in rows), default=0))

    async def add(self, limits: Mapping[str, Limit]) -> None:
        """Count one failure for each key."""
        await self._rows.bulk_write(
            [UpdateOne({"_id": key}, _failed(limit), upsert=True) for key, limit in limits.items()],
            ordered=False,
        )

    async def forget(self, key: str) -> None:
        """Begin a counter anew."""
        await self._rows.delete_one({"_id": key})

    async def know(self, account: str, key: str) -> None:
        """Remember a mark of an account."""
        until = {"$add": ["$$NOW", _milliseconds(KNOWN_FOR)]}
        await self._known.update_one(
            {"_id": key}, [{"$set": {"account": account, "expiresAt": until}}], upsert=True
        )

    async def knows(self, key: str) -> bool:
        """Tell whether a mark is remembered."""
        return await self._known.find_one({"_id": key}, {"_id": 1}) is not None

    async def forget_account(self, account: str) -> None:
        """Forget every mark of an account."""
        await self._known.delete_many({"account": account}, session=mongo.session())


def _failed(limit: Limit) -> list[Document]:
    """Return the update that counts a failure and blocks once there are too many."""
    more = {"$add": ["$failures", 1]}
    doubled = {"$pow": [2, {"$min": [20, {"$subtract": ["$failures", limit.free]}]}]}
    wait = {
        "$min": [
            _milliseconds(limit.longest),
            {"$multiply": [_milliseconds(limit.first), doubled]},
        ]
    }
    blocked: dict[str, Any] = {
        "$add": ["$$NOW", {"$cond": [{"$lt": ["$failures", limit.free]}, 0, wait]}]
    }
    is_open = {"$gt": ["$expiresAt", "$$NOW"]}
    end: Document = {"$add": ["$$NOW", _milliseconds(limit.window)]}
    if limit.is_fixed:
        end = {"$cond": [is_open, "$expiresAt", end]}
    return [
        {"$set": {"failures": {"$cond": [is_open, more, 1]}}},
        {"$set": {"blockedUntil": blocked, "expiresAt": end}},
    ]


def _milliseconds(length: timedelta) -> int:
    return int(length.total_seconds() * 1000)


def _document(user: User) -> Document:
    """Return the document of a user, with what they are found by."""
    account = user.account
    name = user.profile.name
    return {
        **to_document(user),
        "folded": sorted({texts.folded(account.username), texts.folded(name)}),
        "signIn": [sign_in_name(account.username), sign_in_name(account.email)],
    }


def _beginnings(prefix: str) -> list[Regex[str]]:
    """Return patterns for a prefix; its first letters are spelled out, which bounds the index."""
    heads = map("".join, product(*map(texts.alike, prefix[:3])))
    return [Regex(f"^{re.escape(head)}{texts.pattern(prefix[3:])}") for head in heads]
