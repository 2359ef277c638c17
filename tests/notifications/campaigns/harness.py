"""Campaigns on a real MongoDB and a real SMTP server, with a stand-in for ticketing's audiences."""

import email
import email.policy
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from email.message import EmailMessage
from typing import Any, cast

from msgspec.structs import replace

from fakes import Restrictions
from notifications.fakes import Sockets
from notifications.test_mails import mail_settings
from services.contracts.audience import ContactIdPage, Recipient, Segment, Sender
from services.contracts.errors import UnavailableError
from services.contracts.teams import Grant
from services.kit.identity.verifier import Identity
from services.kit.messaging.outbox import Outbox
from services.kit.storage.mongo import Mongo
from services.notifications import app
from services.notifications.domain import CAMPAIGN_NOTICE, Event
from services.notifications.domain.campaigns import Campaign, Content, ReportKind
from services.notifications.storage import email_queue
from services.notifications.storage.stores import mongo_stores
from simulators.mail import reports
from stand_ins.mail_server import StrictRelay

PAGE_SIZE = 25
FRIDAY = Event(
    status="PUBLISHED",
    creator_id="club",
    name="Friday Night",
    date="2100-01-08T22:00:00",
    time_zone="Europe/Rome",
    location_name="Cantina",
)
SENDER = Sender(
    is_verified=True,
    name="Gatto Lento",
    legal_name="Gatto Srl",
    postal_address="Via Po 1\n10124 Torino",
    reply_to="ciao@gatto.example",
)


def organizer(user_id: str = "club", **fields: Any) -> Identity:
    return Identity(user_id, user_id, frozenset({"organization"}), "web", 0, **fields)


CLUB = organizer()
ADMIN = Identity("marta", "marta", frozenset({"admin"}), "web", 0)


class Audiences:
    """Subscribers whose contact ID is the local part of their address."""

    def __init__(self) -> None:
        self.subscribers: dict[str, set[str]] = {}
        self.details: Sender | None = SENDER
        self.suppressed: dict[str, ReportKind] = {}
        self.is_down = False

    async def sender(self, _: str) -> Sender | None:
        return self.details

    async def contact_ids(self, organization_id: str, _: Segment, after: str) -> ContactIdPage:
        ids = sorted(key for key in self.subscribers[organization_id] if key > after)
        return ContactIdPage(contact_ids=ids[:PAGE_SIZE], has_more=len(ids) > PAGE_SIZE)

    async def recipients(self, organization_id: str, ids: Sequence[str]) -> Sequence[Recipient]:
        self._check_up()
        return [
            Recipient(
                contact_id=key,
                email=f"{key}@example.com",
                language="it",
                unsubscribe_url=f"https://ticketing.x/unsubscribe/{key}",
                account_ids=[key],
            )
            for key in self.subscribers[organization_id].intersection(ids)
        ]

    async def suppress(self, organization_id: str, contact_id: str, kind: ReportKind) -> None:
        self._check_up()
        self.subscribers[organization_id].discard(contact_id)
        self.suppressed[contact_id] = kind

    def _check_up(self) -> None:
        if self.is_down:
            raise UnavailableError("ticketing is down")


class Site:
    """The state that replicas share, and one replica. The clock moves only with `advance`."""

    def __init__(self, database: Mongo, relay: StrictRelay) -> None:
        self.database = database
        self.relay = relay
        self.now = datetime(2100, 1, 1, tzinfo=UTC)
        self.audiences = Audiences()
        self.grants: dict[str, Grant] = {}
        self.stores = mongo_stores(database, Restrictions())
        self.replicas: list[app.CampaignFeature] = []
        self.feature = self.replica()
        self.use_cases = self.feature.use_cases
        self.reputation = self.feature.reputation

    def replica(self, **changes: object) -> app.CampaignFeature:
        defaults = {
            "campaign_emails_per_minute": 60_000,
            "campaign_bounce_address": "bounces@news.example.com",
        }
        settings: Any = mail_settings(self.relay.port, **defaults | changes)
        feature = app.build_campaigns(
            app.Settings(**settings, users_url="http://x", ticketing_url="http://x"),
            self.database,
            stores=self.stores,
            notifier=app.build_use_cases(self.stores, Sockets(), lambda: self.now).notifier,
            audiences=cast("Any", self.audiences),
            memberships=self,
            outbox=Outbox(self.database),
            clock=lambda: self.now,
        )
        self.replicas.append(feature)
        return feature

    async def grant(self, organization_id: str, user_id: str) -> Grant | None:  # noqa: ARG002
        return self.grants.get(user_id)

    def advance(self, **duration: float) -> None:
        self.now += timedelta(**duration)

    def subscribe(
        self, count: int, prefix: str = "fan", organization_id: str = "club"
    ) -> list[str]:
        names = [f"{prefix}{number:03}" for number in range(count)]
        self.audiences.subscribers[organization_id] = set(names)
        return names

    async def change_event(self, version: int, **changes: Any) -> None:
        await self.stores.events.put("friday", replace(FRIDAY, **changes), version)

    async def draft(self, caller: Identity = CLUB, **content: Any) -> str:
        fields = {"subject": "This Friday", "text": "Doors at 23:00.", **content}
        return (await self.use_cases.create(caller, Content(**fields), Segment())).id

    async def start(self, caller: Identity = CLUB, **content: Any) -> str:
        campaign_id = await self.draft(caller, **content)
        await self.use_cases.send(caller, campaign_id, None, None)
        return campaign_id

    async def get(self, campaign_id: str) -> Campaign:
        return await self.use_cases.get(CLUB, campaign_id)

    async def step(self, feature: app.CampaignFeature | None = None) -> bool:
        """Run one step of a worker, as if the rate limit had just allowed another batch."""
        await self.database["campaign_pace"].delete_many({})
        await self.feature.prepare()
        return await (feature or self.feature).sender.work_next()

    async def work(self, feature: app.CampaignFeature | None = None, *, until: int = 1_000) -> None:
        """Work until nothing is due, or until the server has accepted this many emails."""
        for _ in range(200):
            if len(self.relay.names) >= until or not await self.step(feature):
                return
        raise AssertionError("the worker does not come to rest")

    def message(self, index: int = 0) -> EmailMessage:
        return email.message_from_bytes(self.relay.messages[index], policy=email.policy.default)

    def complaint(self, index: int) -> bytes:
        address = f"{self.relay.names[index]}@example.com"
        return reports.complaint(
            self.relay.return_paths[index], address, self.relay.messages[index]
        )

    async def notices(self) -> list[str]:
        rows = self.database[email_queue.COLLECTION].find({"type": CAMPAIGN_NOTICE})
        return sorted([row["metadata"]["reason"] async for row in rows])
