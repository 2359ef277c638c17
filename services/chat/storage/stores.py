"""Creates the repositories of the chat service and collects their indexes."""

from dataclasses import dataclass

from services.chat.application import ports
from services.chat.domain import User
from services.chat.storage import (
    contacts,
    conversations,
    messages,
    rate_counters,
    retained_messages,
    users,
)
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.ports import Blocks, GroupTransaction, Outbox, Restrictions
from services.kit.storage.replica import BLOCK_INDEXES, MongoBlocks

INDEXES: Indexes = {
    **conversations.INDEXES,
    **messages.INDEXES,
    **retained_messages.INDEXES,
    **users.INDEXES,
    **contacts.INDEXES,
    **rate_counters.INDEXES,
    **BLOCK_INDEXES,
}


@dataclass(frozen=True, kw_only=True)
class Stores:
    """The chat repositories, the outbox, and the runner that batches concurrent transactions."""

    users: ports.Users
    blocks: Blocks
    contacts: ports.Contacts
    conversations: ports.Conversations
    messages: ports.Messages
    retained: ports.RetainedMessages
    rate_counters: ports.RateCounters
    restrictions: Restrictions
    outbox: Outbox
    group_commit: GroupTransaction


def mongo_stores(
    database: Mongo, outbox: Outbox, restrictions: Restrictions, media_url: str
) -> Stores:
    """Create the MongoDB repositories. `media_url` is the public base URL of avatars."""
    return Stores(
        users=users.MongoUsers(database, User, media_url),
        blocks=MongoBlocks(database),
        contacts=contacts.MongoContacts(database),
        conversations=conversations.MongoConversations(database),
        messages=messages.MongoMessages(database),
        retained=retained_messages.MongoRetainedMessages(database),
        rate_counters=rate_counters.MongoRateCounters(database),
        restrictions=restrictions,
        outbox=outbox,
        group_commit=GroupCommit(database),
    )
