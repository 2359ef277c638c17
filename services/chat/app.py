"""Wires the chat service."""

from services.chat import messaging
from services.chat.application.conversations import ConversationUseCases
from services.chat.application.messages import MessageUseCases
from services.chat.application.pictures import PICTURE, PictureUseCases
from services.chat.application.user_data import UserData
from services.chat.domain import User
from services.chat.http.api import API
from services.chat.storage import conversations, messages, users
from services.chat.storage.conversations import MongoConversations
from services.chat.storage.messages import MongoMessages
from services.chat.storage.users import MongoUsers
from services.kit.database_context import PictureContext, PictureSettings
from services.kit.service import Service
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.replica import BLOCK_INDEXES, MongoBlocks

Settings = PictureSettings


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    context = PictureContext("chat", settings, "messages")
    database, ports = context.database, context.ports
    written = MessageUseCases(
        users=MongoUsers(database, User, settings.public_url("media")),
        blocks=MongoBlocks(database),
        conversations=MongoConversations(database),
        messages=MongoMessages(database),
        outbox=ports["outbox"],
        transaction=GroupCommit(database),
    )
    stores = {**vars(written), "transaction": ports["transaction"]}
    data = UserData(**stores)
    pictures = PictureUseCases(**stores, pictures=context.pictures, intents=context.intents)
    handled = messaging.UseCases(written.users, written.blocks, context.erasure(data))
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
            **BLOCK_INDEXES,
        },
        recovery_handlers={PICTURE: pictures.owned.recover},
    )
