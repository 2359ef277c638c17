"""Wires the chat service."""

from services.chat import messaging
from services.chat.application.conversations import ConversationUseCases
from services.chat.application.messages import MessageUseCases
from services.chat.application.pictures import PICTURE, PictureUseCases
from services.chat.application.ports import Ports
from services.chat.application.rate_limits import RateLimits
from services.chat.application.user_data import UserData
from services.chat.domain import Limits, User
from services.chat.http.api import API
from services.chat.storage import contacts, conversations, messages, rate_counters, users
from services.chat.storage.contacts import MongoContacts
from services.chat.storage.conversations import MongoConversations
from services.chat.storage.messages import MongoMessages
from services.chat.storage.rate_counters import MongoRateCounters
from services.chat.storage.users import MongoUsers
from services.kit.database_context import PictureContext, PictureSettings
from services.kit.service import Service
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.replica import BLOCK_INDEXES, MongoBlocks


class Settings(PictureSettings, frozen=True, kw_only=True):
    """The settings of the chat service. The limits apply to each sender."""

    messages_per_10_seconds: int = 30
    conversations_per_hour: int = 20
    unanswered_messages_per_day: int = 30


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    context = PictureContext("chat", settings, "messages")
    database = context.database
    ports = context.ports
    shared = Ports(
        users=MongoUsers(database, User, settings.public_url("media")),
        blocks=MongoBlocks(database),
        contacts=MongoContacts(database),
        conversations=MongoConversations(database),
        messages=MongoMessages(database),
        outbox=ports["outbox"],
        transaction=GroupCommit(database),
    )
    limits = Limits(
        messages_per_10_seconds=settings.messages_per_10_seconds,
        conversations_per_hour=settings.conversations_per_hour,
        unanswered_messages_per_day=settings.unanswered_messages_per_day,
    )
    written = MessageUseCases(
        **vars(shared), rate_limits=RateLimits(MongoRateCounters(database), limits)
    )
    stores = {**vars(shared), "transaction": ports["transaction"]}
    data = UserData(**stores)
    pictures = PictureUseCases(**stores, pictures=context.pictures, intents=context.intents)
    handled = messaging.UseCases(
        shared.users, shared.blocks, shared.contacts, context.erasure(data)
    )
    return context.service(
        API,
        context.consumers(messaging.subscriptions, handled),
        export=data.export,
        dependencies={
            "messages": written,
            "conversations": ConversationUseCases(**stores),
            "pictures": pictures,
        },
        indexes={
            **conversations.INDEXES,
            **messages.INDEXES,
            **users.INDEXES,
            **contacts.INDEXES,
            **rate_counters.INDEXES,
            **BLOCK_INDEXES,
        },
        recovery_handlers={PICTURE: pictures.owned.recover},
    )
