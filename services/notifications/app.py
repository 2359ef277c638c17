"""Wires the notifications service."""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from typing import Self

import msgspec

from services.kit.chunked_job import ChunkedJob
from services.kit.database_context import DatabaseContext
from services.kit.delegations import Delegations
from services.kit.erasure import CombinedData, Erasure
from services.kit.identity.memberships import Memberships
from services.kit.restore_hooks import Hook, RestoreHooks, in_order
from services.kit.runtime import http_client, public_client
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.settings import CaFile, RedisUrl, Url
from services.kit.service import Job, Service
from services.kit.storage.mongo import Mongo
from services.kit.storage.ports import Outbox
from services.kit.storage.replica import USERS_COLLECTION, MongoReplica
from services.kit.storage.shared_key import SharedKey
from services.notifications import messaging
from services.notifications.application.announcements import AnnouncementUseCases
from services.notifications.application.campaigns.editing import CampaignData, CampaignUseCases
from services.notifications.application.campaigns.lifecycle import EventCards, Lifecycle
from services.notifications.application.campaigns.ports import Audiences
from services.notifications.application.campaigns.reputation import Reputation
from services.notifications.application.campaigns.sending import CampaignSender
from services.notifications.application.contacts import CachedContacts
from services.notifications.application.deliveries import DeliveryWorker, PendingNotifications
from services.notifications.application.email_backlog import report_backlog
from services.notifications.application.likes import LikeUseCases
from services.notifications.application.mails import MailUseCases
from services.notifications.application.moderation import ModerationUseCases
from services.notifications.application.new_events import NewEventNotifier
from services.notifications.application.notifications import NotificationUseCases
from services.notifications.application.notifier import Notifier
from services.notifications.application.order_emails import OrderEmails
from services.notifications.application.orders import OrderUseCases
from services.notifications.application.payouts import PayoutUseCases
from services.notifications.application.ports import Realtime
from services.notifications.application.transactional_emails import TransactionalEmails
from services.notifications.application.user_data import UserData
from services.notifications.application.web_push import WebPushUseCases
from services.notifications.domain import LANES, Lane, ProfileVersion
from services.notifications.gateways import mail_reports
from services.notifications.gateways.audiences import HttpAudiences
from services.notifications.gateways.campaign_mailer import SmtpCampaignMailer
from services.notifications.gateways.contacts import HttpContacts
from services.notifications.gateways.smtp import MailSettings, SmtpMailer
from services.notifications.gateways.ticketing import HttpTicketDocuments
from services.notifications.gateways.web_push import WebPush
from services.notifications.http.api import API, RouteDependencies
from services.notifications.http.unsubscribe import SignedUnsubscribeLinks
from services.notifications.realtime.broadcasts import open_redis
from services.notifications.realtime.sockets import Sockets
from services.notifications.storage.campaigns import (
    MongoCampaigns,
    MongoDeliveries,
    MongoPace,
    MongoStandings,
)
from services.notifications.storage.delivery_schedule import MongoRecipients
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.recovery import SequenceRecovery
from services.notifications.storage.stores import INDEXES, Stores, mongo_stores

PUSH_WORKERS = 16


class Settings(MailSettings, frozen=True, kw_only=True):
    """Settings of the notifications service.

    Redis is optional. Without it, replicas find new notifications by polling MongoDB.
    """

    users_url: Url
    ticketing_url: Url
    redis_url: RedisUrl = ""
    redis_ca_file: CaFile = ""

    def for_sandbox(self, run_id: str) -> Self:  # noqa: ARG002 - overrides a method
        """Return settings without an SMTP server and Redis."""
        return msgspec.structs.replace(self, smtp_host="", smtp_encryption="None", redis_url="")


@dataclass(frozen=True, kw_only=True)
class UseCases:
    """The use cases that do not call an external service."""

    notifier: Notifier
    notifications: NotificationUseCases
    announcements: AnnouncementUseCases
    likes: LikeUseCases
    orders: OrderUseCases
    payouts: PayoutUseCases
    moderation: ModerationUseCases
    user_data: UserData
    pending: PendingNotifications


def build_use_cases(stores: Stores, realtime: Realtime, clock: Clock = utc_now) -> UseCases:
    """Build the use cases that need only the repositories and the Socket.IO server."""
    notifier = Notifier(
        notifications=stores.notifications,
        interests=stores.interests,
        email_queue=stores.email_queue,
        realtime=realtime,
        clock=clock,
    )
    notifications = NotificationUseCases(
        notifications=stores.notifications,
        interests=stores.interests,
        realtime=realtime,
        restrictions=stores.restrictions,
        transaction=stores.transaction,
    )
    new_events = NewEventNotifier(
        notifications=stores.notifications,
        interests=stores.interests,
        events=stores.events,
        blocks=stores.blocks,
        restrictions=stores.restrictions,
        notifier=notifier,
        clock=clock,
    )
    announcements = AnnouncementUseCases(
        new_events=new_events,
        announcements=stores.announcements,
        notifications=stores.notifications,
        interests=stores.interests,
        events=stores.events,
        blocks=stores.blocks,
        email_queue=stores.email_queue,
        notifier=notifier,
        transaction=stores.transaction,
        clock=clock,
    )
    likes = LikeUseCases(
        notifications=stores.notifications,
        interests=stores.interests,
        privacy=stores.privacy,
        blocks=stores.blocks,
        notifier=notifier,
        clock=clock,
    )
    orders = OrderUseCases(
        notifications=stores.notifications,
        announcements=stores.announcements,
        interests=stores.interests,
        events=stores.events,
        privacy=stores.privacy,
        notifier=notifier,
        clock=clock,
    )
    payouts = PayoutUseCases(
        interests=stores.interests, email_queue=stores.email_queue, clock=clock
    )
    moderation = ModerationUseCases(
        restrictions=stores.restrictions,
        notifications=stores.notifications,
        events=stores.events,
        announcements=announcements,
        notifier=notifier,
    )
    user_data = UserData(
        notifications=stores.notifications,
        announcements=stores.announcements,
        interests=stores.interests,
        events=stores.events,
        blocks=stores.blocks,
        privacy=stores.privacy,
        profiles=stores.profiles,
        subscriptions=stores.subscriptions,
        email_queue=stores.email_queue,
        realtime=realtime,
        restrictions=stores.restrictions,
    )
    pending = PendingNotifications(
        notifications=stores.notifications,
        interests=stores.interests,
        events=stores.events,
        blocks=stores.blocks,
        clock=clock,
    )
    return UseCases(
        notifier=notifier,
        notifications=notifications,
        announcements=announcements,
        likes=likes,
        orders=orders,
        payouts=payouts,
        moderation=moderation,
        user_data=user_data,
        pending=pending,
    )


def build_handler_dependencies(
    stores: Stores, use_cases: UseCases, erasure: Erasure, event_erasure: ChunkedJob
) -> messaging.UseCases:
    """Collect the use cases and repositories that the message handlers call."""
    return messaging.UseCases(
        notifier=use_cases.notifier,
        announcements=use_cases.announcements,
        likes=use_cases.likes,
        orders=use_cases.orders,
        payouts=use_cases.payouts,
        moderation=use_cases.moderation,
        notifications=stores.notifications,
        announcement_queue=stores.announcements,
        interests=stores.interests,
        events=stores.events,
        blocks=stores.blocks,
        privacy=stores.privacy,
        profiles=stores.profiles,
        erasure=erasure,
        event_erasure=event_erasure,
    )


@dataclass(frozen=True, kw_only=True)
class Emails:
    """The digests, the jobs that send email, and the shutdown step of those jobs."""

    digests: MailUseCases
    jobs: Mapping[str, Job]
    close: Job


def build_emails(
    settings: Settings,
    context: DatabaseContext,
    *,
    stores: Stores,
    pending: PendingNotifications,
    recipients: MongoRecipients,
    key: SharedKey,
) -> Emails:
    """Build each lane with one worker per SMTP connection. Digests use the bulk connections."""
    app_url = f"{settings.public_scheme}://{settings.host}/"
    users = HttpContacts(settings.users_url, context.tokens, context.client)
    versions = MongoReplica(context.database, USERS_COLLECTION, ProfileVersion)
    contacts = CachedContacts(users, versions)
    connections: Mapping[Lane, int] = {
        "codes": settings.smtp_code_connections,
        "tickets": settings.smtp_ticket_connections,
        "bulk": settings.smtp_bulk_connections,
    }
    mailers = {lane: SmtpMailer(settings, connections[lane]) for lane in LANES}
    digests = MailUseCases(
        pending=pending,
        notifications=stores.notifications,
        email_queue=stores.email_queue,
        contacts=contacts,
        mailer=mailers["bulk"],
        unsubscribe_links=SignedUnsubscribeLinks(settings.public_url(context.name), key),
        app_url=app_url,
    )
    digest_worker = DeliveryWorker(recipients=recipients, sender=digests)
    jobs: dict[str, Job] = {
        "mails": partial(digest_worker.run, connections["bulk"]),
        "email backlog": partial(report_backlog, stores.email_queue),
    }
    for lane in LANES:
        sender = TransactionalEmails(
            lane=lane,
            queue=stores.email_queue,
            events=stores.events,
            # Codes and tickets must not go to an address whose change has just been undone.
            contacts=contacts if lane == "bulk" else users,
            invitations=users,
            notices=users,
            restrictions=stores.restrictions,
            blocks=stores.blocks,
            tickets=HttpTicketDocuments(settings.ticketing_url, context.tokens, context.client),
            mailer=mailers[lane] if settings.smtp_host else None,
            app_url=app_url,
        )
        jobs[f"{lane} emails"] = partial(sender.run, connections[lane])

    async def close() -> None:
        # An email that is sent but not marked as sent would be repeated by another replica.
        pollers = [recipients.poller, *stores.email_queue.pollers.values()]
        await asyncio.gather(*(poller.drain() for poller in pollers))
        await asyncio.gather(*(mailer.close() for mailer in mailers.values()))

    return Emails(digests=digests, jobs=jobs, close=close)


@dataclass(frozen=True, kw_only=True)
class CampaignFeature:
    """What campaigns add to the service. `jobs` is empty without an SMTP server."""

    use_cases: CampaignUseCases
    reputation: Reputation
    sender: CampaignSender
    data: CampaignData
    after_restore: Hook | None
    prepare: Job
    jobs: Mapping[str, Job]
    close: Job


def build_campaigns(
    settings: Settings,
    database: Mongo,
    *,
    stores: Stores,
    notifier: Notifier,
    audiences: Audiences,
    memberships: Memberships,
    outbox: Outbox,
    clock: Clock = utc_now,
) -> CampaignFeature:
    """Build campaigns with their own queue, workers and SMTP connections."""
    app_url = f"{settings.public_scheme}://{settings.host}/"
    campaigns = MongoCampaigns(database)
    deliveries = MongoDeliveries(database)
    standings = MongoStandings(database)
    pace = MongoPace(database)
    mailer = SmtpCampaignMailer(settings)
    cards = EventCards(events=stores.events, restrictions=stores.restrictions, clock=clock)
    lifecycle = Lifecycle(
        campaigns=campaigns,
        deliveries=deliveries,
        notifier=notifier,
        transaction=stores.transaction,
        clock=clock,
    )
    reputation = Reputation(
        campaigns=campaigns,
        deliveries=deliveries,
        standings=standings,
        audiences=audiences,
        classify=mail_reports.classify,
        lifecycle=lifecycle,
        notifier=notifier,
        memberships=memberships,
        outbox=outbox,
        transaction=stores.transaction,
        clock=clock,
    )
    sender = CampaignSender(
        campaigns=campaigns,
        deliveries=deliveries,
        standings=standings,
        pace=pace,
        audiences=audiences,
        mailer=mailer,
        cards=cards,
        lifecycle=lifecycle,
        reputation=reputation,
        delegations=Delegations(memberships=memberships, restrictions=stores.restrictions),
        restrictions=stores.restrictions,
        transaction=stores.transaction,
        blocks=stores.blocks,
        emails_per_minute=settings.campaign_emails_per_minute,
        app_url=app_url,
        clock=clock,
    )
    use_cases = CampaignUseCases(
        campaigns=campaigns,
        deliveries=deliveries,
        standings=standings,
        events=stores.events,
        audiences=audiences,
        mailer=mailer if settings.smtp_host else None,
        cards=cards,
        lifecycle=lifecycle,
        outbox=outbox,
        transaction=stores.transaction,
        app_url=app_url,
        clock=clock,
    )

    async def close() -> None:
        await campaigns.poller.drain()
        await mailer.close()

    send = partial(sender.run, settings.smtp_campaign_connections)
    return CampaignFeature(
        use_cases=use_cases,
        reputation=reputation,
        sender=sender,
        data=CampaignData(campaigns=campaigns, deliveries=deliveries, standings=standings),
        after_restore=in_order([lifecycle.after_restore, reputation.after_restore]),
        prepare=pace.prepare,
        jobs={"campaigns": send} if settings.smtp_host else {},
        close=close,
    )


def build(settings: Settings) -> Service:
    """Build the notifications service without opening any connection."""
    context = DatabaseContext("notifications", settings)
    database = context.database
    mail_recipients = MongoRecipients(database, "mail")
    push_recipients = MongoRecipients(database, "push")
    stores = mongo_stores(
        database, context.restrictions, channels=[mail_recipients, push_recipients]
    )
    key = SharedKey(database, "channels")
    sockets = Sockets(
        service=context.name,
        verifier=context.verifier,
        sessions=context.sessions,
        store=MongoNotifications(database, context.restrictions),
        redis=open_redis(settings.redis_url, settings.redis_ca_file),
        key=key,
    )
    use_cases = build_use_cases(stores=stores, realtime=sockets)
    emails = build_emails(
        settings,
        context,
        stores=stores,
        pending=use_cases.pending,
        recipients=mail_recipients,
        key=key,
    )

    memberships = context.memberships(settings.users_url)
    campaigns = build_campaigns(
        settings,
        database,
        stores=stores,
        notifier=use_cases.notifier,
        audiences=HttpAudiences(settings.ticketing_url, context.tokens, context.client),
        memberships=memberships,
        outbox=context.outbox,
    )
    personal_data = CombinedData([use_cases.user_data, campaigns.data])

    push_client = http_client.new_client(context.name, pool=public_client.new_pool())
    web_push = WebPushUseCases(
        pending=use_cases.pending,
        notifications=stores.notifications,
        subscriptions=stores.subscriptions,
        realtime=sockets,
        push_service=WebPush(key, settings.mail_sender, push_client),
    )
    push_worker = DeliveryWorker(recipients=push_recipients, sender=web_push)

    handler_dependencies = build_handler_dependencies(
        stores=stores,
        use_cases=use_cases,
        erasure=context.erasure(personal_data),
        event_erasure=context.event_erasure(use_cases.announcements.event_deleted),
    )
    sequences = SequenceRecovery(database)
    return context.service(
        API,
        context.consumers(messaging.subscriptions, handler_dependencies),
        export=personal_data.export,
        dependencies=RouteDependencies(
            notifications=use_cases.notifications,
            mails=emails.digests,
            web_push=web_push,
            order_emails=OrderEmails(queue=stores.email_queue),
            campaigns=campaigns.use_cases,
            reputation=campaigns.reputation,
        ),
        prepare=[key.prepare, campaigns.prepare],
        jobs={
            "announcements": use_cases.announcements.run,
            "reminders": use_cases.announcements.remind,
            "removals": stores.notifications.run_pending_deletions,
            **emails.jobs,
            **campaigns.jobs,
            "web push": partial(push_worker.run, PUSH_WORKERS),
        },
        close=[emails.close, campaigns.close, push_recipients.poller.drain, push_client.aclose],
        # Cursors are invalidated first, because the recovery itself creates notifications.
        restore_hooks=RestoreHooks(
            before_messages=sequences.skip_lost_numbers, reapply_revocations=campaigns.after_restore
        ),
        memberships=memberships,
        api_keys=context.api_keys(settings.users_url),
        sockets=sockets,
        indexes=INDEXES,
    )
