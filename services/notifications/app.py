"""Wires the notifications service."""

from services.kit.database_context import DatabaseContext
from services.kit.runtime import http_client
from services.kit.runtime.settings import CaFile, RedisUrl, Url
from services.kit.service import Service
from services.kit.storage.shared_key import SharedKey
from services.notifications import messaging
from services.notifications.application.announcements import AnnouncementUseCases
from services.notifications.application.likes import LikeUseCases
from services.notifications.application.mails import MailUseCases
from services.notifications.application.notifications import NotificationUseCases
from services.notifications.application.transactional_emails import TransactionalEmails
from services.notifications.application.user_data import UserData
from services.notifications.application.web_push import WebPushUseCases
from services.notifications.gateways.contacts import HttpContacts
from services.notifications.gateways.smtp import MailSettings, SmtpMailer
from services.notifications.gateways.ticketing import HttpTicketDocuments
from services.notifications.gateways.web_push import WebPush
from services.notifications.http.api import API
from services.notifications.http.mails import SignedUnsubscriptions
from services.notifications.realtime.broadcasts import open_cache
from services.notifications.realtime.sockets import Sockets
from services.notifications.storage.channels import MongoRecipients
from services.notifications.storage.stores import INDEXES, stores


class Settings(MailSettings, frozen=True, kw_only=True):
    """Redis is optional: without it, replicas hear of each other within seconds."""

    users_url: Url
    ticketing_url: Url
    redis_url: RedisUrl = ""
    redis_ca_file: CaFile = ""


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    context = DatabaseContext("notifications", settings)
    database = context.database
    stored = stores(context.database)
    journal = stored["notifications"]
    cache = open_cache(settings.redis_url, settings.redis_ca_file)
    key = SharedKey(database, "channels")
    outside = http_client.new_client(context.name)
    sockets = Sockets(context.name, context.verifier, context.sessions, journal, cache, key)
    feed = NotificationUseCases(**stored, live=sockets, transaction=database.transaction)
    announcements = AnnouncementUseCases(**vars(feed))
    data = UserData(**vars(feed))
    mails = MailUseCases(
        **vars(feed),
        app=f"{settings.public_scheme}://{settings.host}/",
        recipients=MongoRecipients(database, "mail"),
        contacts=HttpContacts(settings.users_url, context.tokens, context.client),
        mailer=SmtpMailer(settings),
        unsubscriptions=SignedUnsubscriptions(settings.public_url(context.name), key),
    )
    transactional_emails = TransactionalEmails(
        queue=feed.email_queue,
        events=feed.events,
        contacts=mails.contacts,
        tickets=HttpTicketDocuments(settings.ticketing_url, context.tokens, context.client),
        mailer=mails.mailer if settings.smtp_host else None,
        app_url=mails.app,
    )
    push = WebPush(key, settings.mail_sender, outside)
    pushed = MongoRecipients(database, "push")
    web_push = WebPushUseCases(**vars(feed), recipients=pushed, push_service=push)
    erasures = context.erasure(data), context.event_erasure(announcements.event_deleted)
    handled = messaging.UseCases(feed, announcements, LikeUseCases(**vars(feed)), *erasures)
    return context.service(
        API,
        context.consumers(messaging.subscriptions, handled),
        export=data.export,
        dependencies={"notifications": feed, "mails": mails, "web_push": web_push},
        prepare=[key.prepare],
        jobs={
            **announcements.jobs,
            "mails": mails.run,
            "transactional emails": transactional_emails.run,
            "web push": web_push.run,
        },
        close=[outside.aclose],
        sockets=sockets,
        indexes=INDEXES,
    )
