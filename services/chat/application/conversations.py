"""Finding conversations, and whom to write to."""

from collections.abc import Collection, Mapping, Sequence

import msgspec

from services.chat import domain
from services.chat.application.ports import Ports
from services.chat.domain import MEMBER, ORGANIZATION, Conversation, Message, Party
from services.contracts import texts
from services.contracts.errors import NotFoundError
from services.kit.http.paging import Page, Window, cut
from services.kit.identity.verifier import Identity

# How many of somebody's conversations are searched, the last written first.
MAX_SEARCHED = Window(5_000, 0)


class Summary(msgspec.Struct, frozen=True, kw_only=True):
    """A conversation in a list; without an id it could be started."""

    id: str | None
    organization: Party
    member: Party
    newest: Message | None = None
    unread: int = 0


class ConversationUseCases(Ports):
    """The use cases, on ports."""

    async def page(self, caller: Identity, user_id: str, asked: Window) -> Page[Summary]:
        """Return somebody's conversations, the last written first.

        Raises:
            ForbiddenError: somebody else's.
        """
        caller.check_self(user_id)
        hidden = await self.hidden_partners(user_id)
        page = cut(await self.conversations.page(user_id, asked, hidden), asked)
        return Page(await self._summaries(user_id, page.items), asked, page.has_more)

    async def get(self, caller: Identity, user_id: str, conversation_id: str) -> Summary:
        """Return a conversation.

        Raises:
            ForbiddenError: somebody else's.
            InvalidError: no id of a conversation.
            NotFoundError: no such conversation.
        """
        caller.check_self(user_id)
        conversation = await self.conversation(conversation_id)
        conversation.partner(user_id)
        return (await self._summaries(user_id, [conversation]))[0]

    async def between(
        self, caller: Identity, organization_id: str, user_id: str
    ) -> tuple[Conversation, Sequence[Party]]:
        """Return the conversation of two, the caller one of them, and both parties.

        Raises:
            ForbiddenError: of others.
            NotFoundError: there is none.
        """
        caller.check_self(organization_id if caller.user_id == organization_id else user_id)
        conversation = await self.conversations.between(organization_id, user_id)
        if conversation is None:
            raise NotFoundError("no such conversation")
        return conversation, await self.parties(*conversation.parties)

    async def unread(self, caller: Identity, user_id: str) -> int:
        """Return how many messages somebody has not read.

        Raises:
            ForbiddenError: somebody else's.
        """
        caller.check_self(user_id)
        return await self.messages.count_unread(user_id, await self.hidden_partners(user_id))

    async def search(
        self, caller: Identity, user_id: str, name: str, prefix: str, asked: Window
    ) -> Page[Summary]:
        """Return conversations by their partner; the first page is filled up with suggestions.

        Args:
            caller: the user.
            user_id: whose.
            name: a part of the partner's name; case and accents do not count.
            prefix: with which the partner's id starts.
            asked: which part.

        Raises:
            ForbiddenError: somebody else's.
        """
        caller.check_self(user_id)
        mine = await self.conversations.page(
            user_id, MAX_SEARCHED, await self.hidden_partners(user_id)
        )
        partners = {one.partner(user_id): one for one in mine}
        users = await self.users.get_many(list(partners))
        fitting = [
            conversation
            for partner_id, conversation in partners.items()
            if partner_id.startswith(prefix)
            and partner_id in users
            and domain.contains(users[partner_id].search_name, name)
        ]
        found = fitting[asked.offset : asked.offset + asked.limit]
        items = list(await self._summaries(user_id, found))
        if asked.offset == 0 and len(items) < asked.limit:
            left = asked.limit - len(items)
            items += await self._suggestions(user_id, name, prefix, partners.keys(), left)
        has_more = asked.offset + len(found) < len(fitting) or len(items) == asked.limit
        return Page(items, asked, has_more)

    async def _suggestions(
        self, user_id: str, name: str, prefix: str, partners: Collection[str], limit: int
    ) -> Sequence[Summary]:
        """Suggest organizations to a member, and its followers and buyers to an organization."""
        wanted = texts.folded(name)
        if name.strip() and not wanted:
            return ()
        user = (await self.parties(user_id))[0]
        blocks = await self.blocks.of(user_id)
        besides = {user_id, *partners, *(block.other(user_id) for block in blocks)}
        role = MEMBER if user.user.role == ORGANIZATION else ORGANIZATION
        among = None
        if role == MEMBER:
            among = {contact.user_id for contact in await self.contacts.of_organization(user_id)}
        found = await self.users.find(
            role, wanted, prefix, besides=besides, limit=limit, among=among
        )
        older = await self._older(user_id, found) if len(partners) > MAX_SEARCHED.limit else {}
        new = [one for one in found if one.id not in older]
        pairs = [(user, one) if role == MEMBER else (one, user) for one in new]
        suggested = [Summary(id=None, organization=one, member=other) for one, other in pairs]
        return [*older.values(), *suggested]

    async def _older(self, user_id: str, others: Sequence[Party]) -> Mapping[str, Summary]:
        """Return, by partner, conversations with these people that were too old to be searched."""
        found = [await self.conversations.between(user_id, one.id) for one in others]
        there = {one.partner(user_id): one for one in found if one is not None}
        return dict(zip(there, await self._summaries(user_id, [*there.values()]), strict=True))

    async def _summaries(
        self, user_id: str, conversations: Sequence[Conversation]
    ) -> Sequence[Summary]:
        ids = [one.id for one in conversations]
        newest = await self.conversations.newest(ids)
        unread = await self.messages.unread(user_id, ids)
        people = {user_id for one in conversations for user_id in one.parties}
        parties = {party.id: party for party in await self.parties(*people)}
        return [
            Summary(
                id=one.id,
                organization=parties[one.parties[0]],
                member=parties[one.parties[1]],
                newest=newest.get(one.id),
                unread=unread.get(one.id, 0),
            )
            for one in conversations
        ]
