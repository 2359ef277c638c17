"""Wires the chat service."""

from dataclasses import dataclass

from services.chat import messaging
from services.chat.application.access import ConversationAccess
from services.chat.application.conversations import ConversationUseCases
from services.chat.application.message_changes import MessageChanges
from services.chat.application.messages import MessageUseCases
from services.chat.application.pictures import PICTURE, PictureUseCases
from services.chat.application.rate_limits import RateLimits
from services.chat.application.user_data import UserData
from services.chat.domain import Limits
from services.chat.http.api import API, RouteDependencies
from services.chat.storage import conversations
from services.chat.storage.stores import INDEXES, Stores, mongo_stores
from services.kit.database_context import PictureContext, PictureSettings
from services.kit.restore_hooks import RestoreHooks
from services.kit.runtime.clock import Clock, utc_now
from services.kit.sequences import Sequences
from services.kit.service import Service


class Settings(PictureSettings, frozen=True, kw_only=True):
    """The settings of the chat service. The limits apply to each sender."""

    messages_per_10_seconds: int = 30
    conversations_per_hour: int = 20
    unanswered_messages_per_day: int = 30


@dataclass(frozen=True, kw_only=True)
class UseCases:
    """The use cases that do not call an external service."""

    access: ConversationAccess
    changes: MessageChanges
    messages: MessageUseCases
    conversations: ConversationUseCases
    user_data: UserData


def build_use_cases(stores: Stores, limits: Limits, clock: Clock = utc_now) -> UseCases:
    """Build the use cases that need only the repositories."""
    access = ConversationAccess(
        users=stores.users,
        blocks=stores.blocks,
        contacts=stores.contacts,
        conversations=stores.conversations,
    )
    changes = MessageChanges(
        conversations=stores.conversations,
        messages=stores.messages,
        retained=stores.retained,
        restrictions=stores.restrictions,
        outbox=stores.outbox,
        clock=clock,
    )
    rate_limits = RateLimits(counters=stores.rate_counters, limits=limits, clock=clock)
    messages = MessageUseCases(
        access=access,
        changes=changes,
        rate_limits=rate_limits,
        contacts=stores.contacts,
        conversations=stores.conversations,
        messages=stores.messages,
        retained=stores.retained,
        restrictions=stores.restrictions,
        outbox=stores.outbox,
        transaction=stores.group_commit,
        clock=clock,
    )
    conversations = ConversationUseCases(
        access=access,
        users=stores.users,
        blocks=stores.blocks,
        contacts=stores.contacts,
        conversations=stores.conversations,
        messages=stores.messages,
        restrictions=stores.restrictions,
    )
    user_data = UserData(
        changes=changes,
        users=stores.users,
        blocks=stores.blocks,
        contacts=stores.contacts,
        conversations=stores.conversations,
        messages=stores.messages,
        retained=stores.retained,
        clock=clock,
    )
    return UseCases(
        access=access,
        changes=changes,
        messages=messages,
        conversations=conversations,
        user_data=user_data,
    )


def build(settings: Settings) -> Service:
    """Build the chat service without opening any connection."""
    context = PictureContext("chat", settings, "messages")
    stores = mongo_stores(
        context.database, context.outbox, context.restrictions, settings.public_url("media")
    )
    limits = Limits(
        messages_per_10_seconds=settings.messages_per_10_seconds,
        conversations_per_hour=settings.conversations_per_hour,
        unanswered_messages_per_day=settings.unanswered_messages_per_day,
    )
    use_cases = build_use_cases(stores=stores, limits=limits)
    pictures = PictureUseCases(
        access=use_cases.access,
        changes=use_cases.changes,
        messages=stores.messages,
        restrictions=stores.restrictions,
        pictures=context.pictures,
        intents=context.intents,
        transaction=context.database.transaction,
    )
    handler_dependencies = messaging.UseCases(
        users=stores.users,
        blocks=stores.blocks,
        contacts=stores.contacts,
        restrictions=stores.restrictions,
        erasure=context.erasure(use_cases.user_data),
        messages=use_cases.messages,
    )
    revisions = Sequences(
        database=context.database,
        collection=conversations.COLLECTION,
        counter="revision",
        # Consumers recognize a conversation's first message by its revision, 1.
        query={"revision": {"$gt": 0}},
    )
    return context.service(
        API,
        context.consumers(messaging.subscriptions, handler_dependencies),
        export=use_cases.user_data.export,
        dependencies=RouteDependencies(
            messages=use_cases.messages,
            conversations=use_cases.conversations,
            pictures=pictures,
        ),
        jobs={"picture expiry": pictures.run_expiry},
        indexes=INDEXES,
        recovery_handlers={PICTURE: pictures.owned.recover},
        restore_hooks=RestoreHooks(invalidate_cursors=revisions.skip_lost_numbers),
    )
