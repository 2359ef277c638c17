"""Use cases for listing and searching conversations."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

import msgspec

from services.chat import domain
from services.chat.application.access import ConversationAccess
from services.chat.application.ports import Contacts, Conversations, Messages, Users
from services.chat.domain import MEMBER, ORGANIZATION, Conversation, Message, Party
from services.contracts import texts
from services.contracts.errors import NotFoundError
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Blocks, Restrictions

# A search covers only this many of the user's most recently active conversations.
MAX_SEARCHED = Window(5_000, 0)


class Summary(msgspec.Struct, frozen=True, kw_only=True):
    """An entry of the conversation list. An entry without an ID is a suggested contact."""

    id: str | None
    organization: Party
    member: Party
    newest: Message | None = None
    unread: int = 0


@dataclass(frozen=True, kw_only=True)
class ConversationUseCases:
    """Lists and searches a user's conversations, and counts unread messages."""

    access: ConversationAccess
    users: Users
    blocks: Blocks
    contacts: Contacts
    conversations: Conversations
    messages: Messages
    restrictions: Restrictions

    async def page(self, caller: Identity, user_id: str, window: Window) -> Page[Summary]:
        """Return a page of a user's conversations, most recently active first.

        Conversations with blocked users are omitted, unless they are the user's ticket buyers.

        Raises:
            ForbiddenError: the caller is not the given user.
        """
        caller.check_self(user_id)
        hidden = await self.access.hidden_partners(user_id)
        page = page_from_lookahead(await self.conversations.page(user_id, window, hidden), window)
        return Page(await self._summaries(user_id, page.items), window, page.has_more)

    async def get(self, caller: Identity, user_id: str, conversation_id: str) -> Summary:
        """Return the summary of one of a user's conversations.

        Raises:
            ForbiddenError: the caller is not the given user or not a participant.
            InvalidError: the conversation ID is not a UUID.
            NotFoundError: the conversation does not exist.
        """
        caller.check_self(user_id)
        conversation = await self.access.conversation(conversation_id)
        conversation.partner(user_id)
        return (await self._summaries(user_id, [conversation]))[0]

    async def between(
        self, caller: Identity, organization_id: str, user_id: str
    ) -> tuple[Conversation, Sequence[Party]]:
        """Return the conversation between two users, with both participants.

        Raises:
            ForbiddenError: the caller is neither of the two users.
            NotFoundError: the conversation does not exist.
        """
        caller.check_self(organization_id if caller.user_id == organization_id else user_id)
        conversation = await self.conversations.between(organization_id, user_id)
        if conversation is None:
            raise NotFoundError("no such conversation")
        return conversation, await self.access.load_parties(*conversation.parties)

    async def unread(self, caller: Identity, user_id: str) -> int:
        """Count a user's unread messages, except those from blocked users.

        Raises:
            ForbiddenError: the caller is not the given user.
        """
        caller.check_self(user_id)
        blocked_ids = await self.access.hidden_partners(user_id)
        hidden_ids = self.restrictions.active.hidden_messages
        return await self.messages.count_unread(user_id, blocked_ids, exclude=hidden_ids)

    async def search(
        self, caller: Identity, user_id: str, name: str, prefix: str, window: Window
    ) -> Page[Summary]:
        """Search conversations by partner. Suggested contacts fill the rest of the first page.

        Args:
            caller: the authenticated user.
            user_id: the user whose conversations are searched.
            name: a substring of the partner's name, ignoring case and accents.
            prefix: a prefix of the partner's ID.
            window: the page to return.

        Raises:
            ForbiddenError: the caller is not the given user.
        """
        caller.check_self(user_id)
        recent = await self.conversations.page(
            user_id, MAX_SEARCHED, await self.access.hidden_partners(user_id)
        )
        partners = {item.partner(user_id): item for item in recent}
        users = await self.users.get_many(list(partners))
        matches = [
            conversation
            for partner_id, conversation in partners.items()
            if partner_id.startswith(prefix)
            and partner_id in users
            and domain.contains(users[partner_id].search_name, name)
        ]
        page = matches[window.offset : window.offset + window.limit]
        items = list(await self._summaries(user_id, page))
        if window.offset == 0 and len(items) < window.limit:
            free_slots = window.limit - len(items)
            items += await self._suggestions(user_id, name, prefix, partners.keys(), free_slots)
        has_more = window.offset + len(page) < len(matches) or len(items) == window.limit
        return Page(items, window, has_more)

    async def _suggestions(
        self, user_id: str, name: str, prefix: str, partners: Collection[str], limit: int
    ) -> Sequence[Summary]:
        """Suggest users to start a conversation with, excluding blocked and hidden users.

        Members get organizations. An organization gets its followers and ticket buyers. A hidden
        account gets none, because it cannot start a conversation.
        """
        search_name = texts.folded(name)
        if (name.strip() and not search_name) or user_id in self.restrictions.active.hidden_users:
            return ()
        user = (await self.access.load_parties(user_id))[0]
        blocks = await self.blocks.list_for_user(user_id)
        exclude = {user_id, *partners, *(block.other(user_id) for block in blocks)}
        exclude |= self.restrictions.active.hidden_users
        role = MEMBER if user.user.role == ORGANIZATION else ORGANIZATION
        among = None
        if role == MEMBER:
            among = {
                contact.user_id for contact in await self.contacts.list_for_organization(user_id)
            }
        candidates = await self.users.find(
            role, search_name, prefix, exclude=exclude, limit=limit, among=among
        )
        older = (
            await self._load_older_summaries(user_id, candidates)
            if len(partners) > MAX_SEARCHED.limit
            else {}
        )
        new = [party for party in candidates if party.id not in older]
        pairs = [(user, party) if role == MEMBER else (party, user) for party in new]
        suggested = [Summary(id=None, organization=party, member=other) for party, other in pairs]
        return [*older.values(), *suggested]

    async def _load_older_summaries(
        self, user_id: str, others: Sequence[Party]
    ) -> Mapping[str, Summary]:
        """Return summaries of the user's conversations with `others`, keyed by partner ID.

        This finds conversations that are older than the 5,000 most recent ones that a search
        covers.
        """
        conversations = [await self.conversations.between(user_id, party.id) for party in others]
        by_partner = {item.partner(user_id): item for item in conversations if item is not None}
        return dict(
            zip(by_partner, await self._summaries(user_id, [*by_partner.values()]), strict=True)
        )

    async def _summaries(
        self, user_id: str, conversations: Sequence[Conversation]
    ) -> Sequence[Summary]:
        ids = [conversation.id for conversation in conversations]
        hidden_ids = self.restrictions.active.hidden_messages
        newest = await self.conversations.latest_messages(ids, exclude=hidden_ids)
        unread = await self.messages.count_unread_by_conversation(user_id, ids, exclude=hidden_ids)
        user_ids = {user_id for conversation in conversations for user_id in conversation.parties}
        parties = {party.id: party for party in await self.access.load_parties(*user_ids)}
        return [
            Summary(
                id=conversation.id,
                organization=parties[conversation.parties[0]],
                member=parties[conversation.parties[1]],
                newest=newest.get(conversation.id),
                unread=unread.get(conversation.id, 0),
            )
            for conversation in conversations
        ]
