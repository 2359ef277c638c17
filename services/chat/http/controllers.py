"""Decode, guard, call a use case, encode."""

from litestar import Controller, delete, get, patch, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.chat.application.conversations import ConversationUseCases
from services.chat.application.messages import MessageUseCases
from services.chat.http import schemas
from services.chat.http.parameters import (
    CONVERSATIONS,
    MESSAGES,
    Limit,
    RecipientId,
    Text,
    number,
    window,
)
from services.chat.http.schemas import (
    ConversationDetail,
    ConversationPage,
    ConversationView,
    EditInput,
    FirstMessageInput,
    MessageInput,
    MessagePage,
    SentMessage,
    UnreadCount,
)
from services.contracts import texts
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, IdempotencyKey, check_names

Conversations = NamedDependency[ConversationUseCases]
Messages = NamedDependency[MessageUseCases]


class UserController(Controller):
    """What a user reads and writes."""

    path = "/users/{user_id:str}"
    tags = ("conversations",)
    guards = (check_names,)
    security = BEARER

    @post(
        "/conversations",
        responses=documented(400, 401, 403, 409, 422, 429, 503),
        summary="Write to somebody for the first time",
    )
    async def start(
        self,
        user_id: FromPath[str],
        data: JSONBody[FirstMessageInput],
        caller: Caller,
        messages: Messages,
        key: IdempotencyKey = None,
    ) -> SentMessage:
        """Start a conversation between an organization and somebody else."""
        stored = await messages.start(
            caller, user_id, data.recipient_id, data.content, key, event_id=data.event_id
        )
        return schemas.sent(stored)

    @get("/conversations", responses=documented(400, 401, 403, 503), summary="Conversations")
    async def conversations(
        self,
        user_id: FromPath[str],
        caller: Caller,
        conversations: Conversations,
        limit: Limit = None,
        offset: Limit = None,
    ) -> ConversationPage:
        """Return those of a user, the last written first."""
        asked = window(limit, offset, CONVERSATIONS)
        page = await conversations.page(caller, user_id, asked)
        return ConversationPage.of(page, schemas.listed)

    @get(
        "/conversations/search",
        responses=documented(400, 401, 403, 503),
        summary="Search for a conversation, or for whom to write to",
    )
    async def search(
        self,
        user_id: FromPath[str],
        caller: Caller,
        conversations: Conversations,
        name: Text = "",
        recipient_id: RecipientId = "",
        limit: Limit = None,
        offset: Limit = None,
    ) -> ConversationPage:
        """Return conversations by the other's name; suggestions fill up the first page."""
        asked = window(limit, offset, CONVERSATIONS)
        known = texts.sound("name", name), texts.sound("recipientId", recipient_id)
        page = await conversations.search(caller, user_id, *known, asked)
        return ConversationPage.of(page, schemas.listed)

    @get(
        "/conversations/{conversation_id:str}",
        responses=documented(400, 401, 403, 404, 503),
        summary="A conversation",
    )
    async def conversation(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        caller: Caller,
        conversations: Conversations,
    ) -> ConversationView:
        """Return one of a user's conversations."""
        return schemas.conversation(await conversations.get(caller, user_id, conversation_id))

    @get(
        "/conversations/{conversation_id:str}/messages",
        responses=documented(400, 401, 403, 404, 503),
        summary="Messages of a conversation",
    )
    async def messages(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        caller: Caller,
        messages: Messages,
        limit: Limit = None,
        offset: Limit = None,
        before: Limit = None,
    ) -> MessagePage:
        """Return them newest first, and note that the user has read them."""
        asked = window(limit, offset, MESSAGES)
        thread = await messages.page(caller, user_id, conversation_id, asked, number(before))
        return schemas.messages(thread)

    @post(
        "/conversations/{conversation_id:str}/messages",
        responses=documented(400, 401, 403, 404, 409, 422, 429, 503),
        summary="Write in a conversation",
    )
    async def send(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        data: JSONBody[MessageInput],
        caller: Caller,
        messages: Messages,
        key: IdempotencyKey = None,
    ) -> SentMessage:
        """Store a message; with an `Idempotency-Key` once, however often it is sent."""
        stored = await messages.send(
            caller, user_id, conversation_id, data.content, key, event_id=data.event_id
        )
        return schemas.sent(stored)

    @put(
        "/conversations/{conversation_id:str}/messages/{message_id:str}",
        responses=documented(400, 401, 403, 404, 409, 429, 503),
        summary="Change a message",
    )
    async def edit(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        message_id: FromPath[str],
        data: JSONBody[EditInput],
        caller: Caller,
        messages: Messages,
    ) -> SentMessage:
        """Give one's message other words, within 15 minutes."""
        return schemas.sent(
            await messages.edit(caller, user_id, conversation_id, message_id, data.content)
        )

    @delete(
        "/conversations/{conversation_id:str}/messages/{message_id:str}",
        responses=documented(400, 401, 403, 404, 409, 503),
        summary="Take a message back",
    )
    async def withdraw(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        message_id: FromPath[str],
        caller: Caller,
        messages: Messages,
    ) -> None:
        """Remove one's message for both, within 15 minutes."""
        await messages.withdraw(caller, user_id, conversation_id, message_id)

    @patch(
        "/conversations/{conversation_id:str}/read",
        status_code=204,
        responses=documented(401, 403, 503),
        summary="Mark a conversation as read",
    )
    async def read(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        caller: Caller,
        messages: Messages,
    ) -> None:
        """Note that the user has read all there is by now."""
        await messages.read(caller, user_id, conversation_id)

    @get("/unread/count", responses=documented(401, 403, 503), summary="Unread messages")
    async def unread(
        self, user_id: FromPath[str], caller: Caller, conversations: Conversations
    ) -> UnreadCount:
        """Return how many messages a user has not read, in all conversations."""
        return UnreadCount(await conversations.unread(caller, user_id))


class PairController(Controller):
    """The conversation of two users, who need not know its id."""

    path = "/conversations/{organization_id:str}/{user_id:str}"
    tags = ("conversations",)
    guards = (check_names,)
    security = BEARER

    @get("/", responses=documented(401, 403, 404, 503), summary="The conversation of two")
    async def between(
        self,
        organization_id: FromPath[str],
        user_id: FromPath[str],
        caller: Caller,
        conversations: Conversations,
    ) -> ConversationDetail:
        """Return it to one of the two."""
        found, parties = await conversations.between(caller, organization_id, user_id)
        return schemas.detail(found, *parties)

    @get(
        "/messages",
        responses=documented(400, 401, 403, 404, 503),
        summary="What two wrote to each other",
    )
    async def messages(
        self,
        organization_id: FromPath[str],
        user_id: FromPath[str],
        caller: Caller,
        conversations: Conversations,
        messages: Messages,
        limit: Limit = None,
        offset: Limit = None,
        before: Limit = None,
    ) -> MessagePage:
        """Return messages newest first to one of the two, and note that they have read them."""
        asked = window(limit, offset, MESSAGES)
        found, _ = await conversations.between(caller, organization_id, user_id)
        thread = await messages.page(caller, caller.as_user(), found.id, asked, number(before))
        return schemas.messages(thread)
