"""Checks that acknowledged writes, stored data and published messages are consistent."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

import httpx

from client import eventually
from faults.harness.ledger import Ledger
from faults.harness.load_clients import colour_of
from faults.harness.observer import Observer, PublishedMessage
from faults.harness.stack import DATABASES, FaultStack
from services import catalogue
from services.kit.storage.mongo import Document

SETTLED_SECONDS = 90.0
PAGE_SIZE = 500
COLOUR_TOLERANCE = 12
POPULARITY_TOLERANCE = 1e-6
QUEUES = tuple(name for queue in catalogue.queues() for name in queue.physical_names)
DEAD_LETTERS = tuple(f"{queue.name}.dlq" for queue in catalogue.queues())
ROLES = ("member", "organization")


@dataclass
class Snapshot:
    """A snapshot of the data in MongoDB, Keycloak and the object store."""

    rows: list[Document] = field(default_factory=list)
    profiles: dict[str, Document] = field(default_factory=dict)
    events: dict[str, Document] = field(default_factory=dict)
    organizations: dict[str, Document] = field(default_factory=dict)
    accounts: dict[str, str] = field(default_factory=dict)
    pictures: set[str] = field(default_factory=set)


class Checker:
    """Detects lost, duplicated and partially applied writes.

    Args:
        stack: the stack to inspect.
        ledger: the writes that were acknowledged to clients.
        observer: the record of published messages.
    """

    def __init__(self, stack: FaultStack, ledger: Ledger, observer: Observer) -> None:
        self._stack = stack
        self._ledger = ledger
        self._observer = observer

    async def findings(self) -> list[str]:
        """Wait for background work to finish, and return a description of each inconsistency."""
        unsettled = await self.settle() or await self._wait_for_erasures()
        stored = await self._snapshot()
        received = await self._observer.read()
        return [
            *unsettled,
            *_check_published(stored.rows, received),
            *_check_order(stored.rows, received),
            *self._check_users(stored),
            *self._check_media_erasures(received),
            *self._check_events(stored),
            *_check_pictures(stored),
            *await self._check_posters(),
            *await self.popularity(),
            *await self._dead_letters(),
        ]

    async def settle(self, *, intents: bool = True, seconds: float = SETTLED_SECONDS) -> list[str]:
        """Wait until outboxes, queues and intents are empty. Return a finding on timeout."""

        async def is_idle() -> bool:
            counts = await self._pending_counts()
            return not any(n for name, n in counts.items() if intents or "intents" not in name)

        try:
            await eventually(is_idle, seconds=seconds, every=0.2)
        except AssertionError:
            pending = {name: n for name, n in (await self._pending_counts()).items() if n}
            return [f"not settled within {seconds} s: {pending}"]
        return []

    async def _wait_for_erasures(self) -> list[str]:
        """Wait until every service has published `user.erased` for each deleted user.

        Empty queues are not enough, because queue depth excludes unacknowledged messages.
        """
        outboxes = [
            self._stack.database(service)["outbox"] for service in DATABASES if service != "users"
        ]
        deleted_users = self._ledger.deleted_users
        sent = {"routingKey": "user.erased", "pending": {"$ne": True}}

        async def is_reported() -> bool:
            keys = [await outbox.distinct("key", sent) for outbox in outboxes]
            return all(map(deleted_users.issubset, keys)) and not self._check_media_erasures(
                await self._observer.read()
            )

        try:
            await eventually(is_reported, seconds=SETTLED_SECONDS, every=0.2)
        except AssertionError:
            return ["not every service published user.erased for the deleted users"]
        return await self.settle()

    async def _pending_counts(self) -> dict[str, int]:
        counts: dict[str, int] = {}
        for service in DATABASES:
            database = self._stack.database(service)
            counts[f"{service} outbox"] = await database["outbox"].count_documents(
                {"pending": True}
            )
            counts[f"{service} intents"] = await database["intents"].count_documents({})
        users = self._stack.database("users")
        events = self._stack.database("events")
        # The events service does not consume audit entries, notices and invitations.
        sent = set(await users["outbox"].distinct("messageId", {"routingKey": {"$regex": "^user"}}))
        received = {row["_id"] async for row in events["inbox"].find({}, {"_id": 1})}
        counts["not received"] = len(sent - received)
        return counts | await self._observer.depths(*QUEUES)

    async def _dead_letters(self) -> list[str]:
        depths = await self._observer.depths(*DEAD_LETTERS)
        return [f"{depth} dead letters in {name}" for name, depth in depths.items() if depth]

    async def _snapshot(self) -> Snapshot:
        users = self._stack.database("users")
        events = self._stack.database("events")
        snapshot = Snapshot(accounts=await self._accounts(), pictures=await self._stack.pictures())
        for service in DATABASES:
            rows = await self._stack.database(service)["outbox"].find({}, {"body": 0}).to_list()
            snapshot.rows += [{**row, "service": service} for row in rows]
        snapshot.profiles = {row["_id"]: row async for row in users["profiles"].find({})}
        snapshot.events = {row["_id"]: row async for row in events["events"].find({})}
        snapshot.organizations = {row["_id"]: row async for row in events["profiles"].find({})}
        return snapshot

    async def _accounts(self) -> dict[str, str]:
        """Return the role of each Keycloak account, by user ID."""
        paths = self._stack.setup.paths
        realm = self._stack.setup.resource.spec.identity.realm.name
        credentials = paths.secret("keycloak-admin")
        base = f"http://127.0.0.1:{paths.ports['keycloak']}"
        form = {
            "grant_type": "password",
            "client_id": "admin-cli",
            "username": credentials["username"],
            "password": credentials["password"],
        }
        async with httpx.AsyncClient(base_url=base, timeout=30) as client:
            response = await client.post("/realms/master/protocol/openid-connect/token", data=form)
            token = response.raise_for_status().json()["access_token"]
            client.headers["Authorization"] = f"Bearer {token}"
            accounts = await _pages(client, f"/admin/realms/{realm}/users")
            roles = {
                row["id"]: role
                for role in ROLES
                for row in await _pages(client, f"/admin/realms/{realm}/roles/{role}/users")
            }
        return {
            row["attributes"]["custom_user_id"][0]: roles.get(row["id"], "none")
            for row in accounts
            if "custom_user_id" in row.get("attributes", {})
        }

    def _check_users(self, stored: Snapshot) -> list[str]:
        findings = []
        for user_id in stored.accounts.keys() ^ stored.profiles.keys():
            where = "an account" if user_id in stored.accounts else "a profile"
            findings.append(f"incomplete user: {user_id} has only {where}")
        for user_id, role in self._ledger.users.items():
            if user_id not in stored.profiles:
                findings.append(f"lost: {user_id} is missing after an acknowledged registration")
            elif stored.profiles[user_id]["role"] != role:
                findings.append(f"{user_id} does not have the role {role}")
        findings += [
            f"{user_id} still exists after an acknowledged deletion"
            for user_id in self._ledger.deleted_users
            if user_id in stored.profiles or user_id in stored.accounts
        ]
        messages = _by_key(stored.rows, "users")
        for user_id, profile in stored.profiles.items():
            findings += _check_history(
                user_id, profile["version"], messages[user_id], "user.created"
            )
            if stored.accounts.get(user_id, profile["role"]) != profile["role"]:
                findings.append(f"{user_id} has the role {stored.accounts[user_id]} in Keycloak")
        for user_id in self._ledger.deleted_users:
            if [row["routingKey"] for row in messages[user_id]].count("user.deleted") != 1:
                findings.append(f"{user_id} does not have exactly one user.deleted message")
        return [*findings, *_check_replica(stored)]

    def _check_media_erasures(self, received: Sequence[PublishedMessage]) -> list[str]:
        """Check that media published `user.erased` for every deleted user.

        The message from media is the only `user.erased` without a version.
        """
        erased = {
            item.key for item in received if item.routing_key == "user.erased" and not item.version
        }
        return [f"media did not erase {user_id}" for user_id in self._ledger.deleted_users - erased]

    def _check_events(self, stored: Snapshot) -> list[str]:
        findings = []
        messages = _by_key(stored.rows, "events")
        titles = Counter(row["title"] for row in stored.events.values())
        findings += [
            f"duplicate: {n} events titled {title}" for title, n in titles.items() if n > 1
        ]
        for event_id, acknowledged in self._ledger.events.items():
            event = stored.events.get(event_id)
            if event is None or event["title"] != acknowledged.title:
                findings.append(f"lost: {event_id} is missing after an acknowledged publication")
        for event_id, event in stored.events.items():
            findings += _check_history(
                event_id, event["version"], messages[event_id], "event.created"
            )
            findings += _check_history(
                event_id, event["version"], messages[event_id], "event.published"
            )
        return findings

    async def _check_posters(self) -> list[str]:
        """Check that each acknowledged event has the poster that was uploaded."""
        findings = []
        async with httpx.AsyncClient(base_url=self._stack.address("media"), timeout=30) as client:
            for event_id, acknowledged in self._ledger.events.items():
                response = await client.get(f"/events/{event_id}/poster.jpg")
                shown = colour_of(response.content)
                if any(
                    abs(a - b) > COLOUR_TOLERANCE
                    for a, b in zip(shown, acknowledged.colour, strict=True)
                ):
                    findings.append(
                        f"{event_id} has poster colour {shown}, expected {acknowledged.colour}"
                    )
        return findings

    async def popularity(self) -> list[str]:
        """Check that each event's popularity counts every order exactly once."""
        findings = []
        rows = self._stack.database("events")["events"]
        for event_id, orders in self._ledger.orders.items():
            event = await rows.find_one({"_id": event_id})
            expected = orders.expected(event["createdAt"]) if event else None
            if event is None or expected is None:
                findings.append(f"lost: {event_id} has orders but does not exist")
            elif abs(event["popularity"] - expected) > POPULARITY_TOLERANCE:
                findings.append(f"{event_id} has popularity {event['popularity']}, not {expected}")
        return findings


async def _pages(client: httpx.AsyncClient, path: str) -> list[dict[str, Any]]:
    rows: list[dict[str, Any]] = []
    while True:
        query: dict[str, str | int] = {
            "first": len(rows),
            "max": PAGE_SIZE,
            "briefRepresentation": "false",
        }
        page = (await client.get(path, params=query)).raise_for_status().json()
        rows += page
        if len(page) < PAGE_SIZE:
            return rows


def _by_key(rows: Sequence[Document], service: str) -> defaultdict[str, list[Document]]:
    """Group one service's outbox rows by message key, in version order."""
    grouped: defaultdict[str, list[Document]] = defaultdict(list)
    own = [row for row in rows if row["service"] == service]
    for row in sorted(own, key=lambda row: (row["version"], row["position"])):
        grouped[row["key"]].append(row)
    return grouped


def _check_history(key: str, version: int, rows: list[Document], once: str) -> list[str]:
    """Check that every version has an outbox message, and that `once` occurs exactly once."""
    names = [row["routingKey"] for row in rows]
    findings = []
    if {row["version"] for row in rows} != set(range(1, version + 1)):
        findings.append(f"{key} has version {version}, but its messages are {names}")
    if names.count(once) != 1:
        findings.append(f"{key}: {once} is in the outbox {names.count(once)} times")
    return findings


def _check_published(rows: Sequence[Document], received: Sequence[PublishedMessage]) -> list[str]:
    stored = {row["messageId"] for row in rows}
    published_ids = {message.id for message in received}
    outbox_message_ids = {
        message.id
        for message in received
        if message.routing_key.partition(".")[0] in {"user", "event"}
    }
    outbox_message_ids -= {
        message.id for message in received if message.routing_key == "user.erased"
    }
    return [
        *[
            f"lost: message {message} was stored and never published"
            for message in stored - published_ids
        ],
        *[
            f"message {message} was published and never stored"
            for message in outbox_message_ids - stored
        ],
    ]


def _check_order(rows: Sequence[Document], received: Sequence[PublishedMessage]) -> list[str]:
    """Check that the messages of each key first arrived in version order.

    Each service has its own version numbers, so services are checked separately.
    """
    first: dict[str, int] = {}
    for position, message in enumerate(received):
        first.setdefault(message.id, position)
    findings = []
    for service in DATABASES:
        for key, messages in _by_key(rows, service).items():
            positions = [first[row["messageId"]] for row in messages if row["messageId"] in first]
            if positions != sorted(positions):
                findings.append(f"{service} published the messages of {key} out of order")
    return findings


def count_duplicates(received: Sequence[PublishedMessage]) -> int:
    """Return the number of duplicate publications."""
    return len(received) - len({message.id for message in received})


def _check_pictures(stored: Snapshot) -> list[str]:
    referenced = {
        f"events/{name}/poster.jpg" for name, row in stored.events.items() if row["poster"]
    }
    referenced |= {
        f"users/{name}/avatar.jpg"
        for name, row in stored.profiles.items()
        if row["profile"]["avatar"]
    }
    # The bucket also holds the access rules of posters.
    pictures = {key for key in stored.pictures if not key.startswith("access/")}
    return [
        *[f"orphaned picture {name}" for name in pictures - referenced],
        *[f"lost: the picture {name}" for name in referenced - pictures],
    ]


def _check_replica(stored: Snapshot) -> list[str]:
    """Compare the user replica in the events service with the profiles in the users service."""
    findings = [
        f"events and users disagree on whether {user_id} exists"
        for user_id in stored.profiles.keys() ^ stored.organizations.keys()
    ]
    for user_id in stored.profiles.keys() & stored.organizations.keys():
        profile = stored.profiles[user_id]
        copy = stored.organizations[user_id]
        expected = (profile["role"], profile["profile"]["name"], profile["version"])
        if (copy["role"], copy["name"], copy["version"]) != expected:
            findings.append(f"events has a stale replica of user {user_id}")
    return findings
