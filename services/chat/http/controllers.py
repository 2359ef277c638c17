"""Routes for conversations and messages."""

from litestar import Controller, delete, get, patch, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.chat.application.conversations import ConversationUseCases
from services.chat.application.messages import MessageUseCases
from services.chat.http import schemas
from services.chat.http.parameters import (
    CONVERSATION_PAGE,
    MESSAGE_PAGE,
    Limit,
    RecipientId,
    Text,
    parse_before,
    parse_window,
)
from services.chat.http.schemas import (
    ConversationDetail,
    ConversationPage,
    ConversationView,
    DeletedMessagePage,
    EditInput,
    FirstMessageInput,
    MessageInput,
    MessagePage,
    SentMessage,
    UnreadCount,
)
from services.contracts import texts
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    LOW_RISK,
    Caller,
    IdempotencyKey,
    reject_unknown_parameters,
)
from services.kit.http.expensive_reads import DEEP_PAGES, ExpensiveRead
from services.kit.http.paging import cursor_window

Conversations = NamedDependency[ConversationUseCases]
Messages = NamedDependency[MessageUseCases]


class UserController(Controller):
    """Routes for one user's conversations and messages."""

    path = "/users/{user_id:str}"
    tags = ("conversations",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @post(
        "/conversations",
        responses=documented(
            400,
            401,
            409,
            422,
            503,
            codes={
                403: ["not-a-contact"],
                429: ["message-rate", "conversation-rate", "unanswered"],
            },
        ),
        operation_id="startConversation",
        legacy=True,
        summary="Start a conversation",
    )
    async def start(
        self,
        user_id: FromPath[str],
        data: JSONBody[FirstMessageInput],
        caller: Caller,
        messages: Messages,
        key: IdempotencyKey = None,
    ) -> SentMessage:
        """Send a first message. The sender or the recipient must be an organization."""
        stored = await messages.start(
            caller, user_id, data.recipient_id, data.content, key, event_id=data.event_id
        )
        return schemas.sent(stored)

    @DEEP_PAGES
    @get(
        "/conversations",
        responses=documented(400, 401, 403, 503),
        operation_id="listConversations",
        legacy=True,
        summary="List conversations",
    )
    async def conversations(
        self,
        user_id: FromPath[str],
        caller: Caller,
        conversations: Conversations,
        limit: Limit = None,
        offset: Limit = None,
    ) -> ConversationPage:
        """Return the user's conversations, most recently active first."""
        window = parse_window(limit, offset, CONVERSATION_PAGE)
        page = await conversations.page(caller, user_id, window)
        return ConversationPage.of(page, schemas.listed)

    @ExpensiveRead()
    @get(
        "/conversations/search",
        responses=documented(400, 401, 403, 503),
        operation_id="searchConversations",
        legacy=True,
        summary="Search conversations and contacts",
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
        """Search conversations by partner. Suggested contacts fill the rest of the first page."""
        window = parse_window(limit, offset, CONVERSATION_PAGE)
        filters = (
            texts.without_controls("name", name),
            texts.without_controls("recipientId", recipient_id),
        )
        page = await conversations.search(caller, user_id, *filters, window)
        return ConversationPage.of(page, schemas.listed)

    @get(
        "/conversations/{conversation_id:str}",
        responses=documented(400, 401, 403, 404, 503),
        operation_id="getConversation",
        legacy=True,
        summary="Get a conversation",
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

    @DEEP_PAGES
    @get(
        "/conversations/{conversation_id:str}/messages",
        responses=documented(400, 401, 403, 404, 503),
        operation_id="listMessages",
        legacy=True,
        summary="List messages",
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
        """Return a conversation's messages, newest first, and mark them as read."""
        window = parse_window(limit, offset, MESSAGE_PAGE)
        thread = await messages.page(caller, user_id, conversation_id, window, parse_before(before))
        return schemas.messages(thread)

    @get(
        "/conversations/{conversation_id:str}/deleted-messages",
        responses=documented(400, 401, 403, 404, 503),
        operation_id="listDeletedMessages",
        summary="List deleted messages",
    )
    async def deleted_messages(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        caller: Caller,
        messages: Messages,
        limit: Limit = None,
        cursor: FromQuery[str | None] = None,
    ) -> DeletedMessagePage:
        """Return the other participant's deleted messages of the last 14 days, to report them."""
        window = cursor_window(limit, cursor)
        page = await messages.page_deleted(caller, user_id, conversation_id, window)
        return DeletedMessagePage.of(page, schemas.deleted)

    @post(
        "/conversations/{conversation_id:str}/messages",
        responses=documented(
            400, 401, 403, 404, 409, 422, 503, codes={429: ["message-rate", "unanswered"]}
        ),
        operation_id="sendMessage",
        legacy=True,
        summary="Send a message",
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
        """Send a message. Retries with the same `Idempotency-Key` store it only once."""
        stored = await messages.send(
            caller, user_id, conversation_id, data.content, key, event_id=data.event_id
        )
        return schemas.sent(stored)

    @put(
        "/conversations/{conversation_id:str}/messages/{message_id:str}",
        responses=documented(400, 401, 403, 404, 409, 503, codes={429: ["message-rate"]}),
        operation_id="editMessage",
        summary="Edit a message",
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
        """Replace the text of the caller's message, up to 10 times within 15 minutes of sending."""
        return schemas.sent(
            await messages.edit(caller, user_id, conversation_id, message_id, data.content)
        )

    @delete(
        "/conversations/{conversation_id:str}/messages/{message_id:str}",
        responses=documented(400, 401, 403, 404, 409, 503),
        operation_id="deleteMessage",
        summary="Delete a message",
    )
    async def delete_message(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        message_id: FromPath[str],
        caller: Caller,
        messages: Messages,
    ) -> None:
        """Delete the caller's message for both participants, within 15 minutes of sending."""
        await messages.delete_message(caller, user_id, conversation_id, message_id)

    @patch(
        "/conversations/{conversation_id:str}/read",
        status_code=204,
        responses=documented(401, 403, 503),
        opt=ALLOWS_SUSPENDED,
        operation_id="markConversationRead",
        legacy=True,
        summary="Mark a conversation as read",
    )
    async def read(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        caller: Caller,
        messages: Messages,
    ) -> None:
        """Mark all current messages of the conversation as read by the user."""
        await messages.read(caller, user_id, conversation_id)

    @get(
        "/unread/count",
        responses=documented(401, 403, 503),
        opt=LOW_RISK,
        operation_id="countUnreadMessages",
        legacy=True,
        summary="Count unread messages",
    )
    async def unread(
        self, user_id: FromPath[str], caller: Caller, conversations: Conversations
    ) -> UnreadCount:
        """Return how many messages a user has not read, in all conversations."""
        return UnreadCount(await conversations.unread(caller, user_id))


class PairController(Controller):
    """Routes that address a conversation by its two participants instead of its ID."""

    path = "/conversations/{organization_id:str}/{user_id:str}"
    tags = ("conversations",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/",
        responses=documented(401, 403, 404, 503),
        operation_id="getConversationByParticipants",
        legacy=True,
        summary="Get a conversation by participants",
    )
    async def between(
        self,
        organization_id: FromPath[str],
        user_id: FromPath[str],
        caller: Caller,
        conversations: Conversations,
    ) -> ConversationDetail:
        """Return the conversation between two users. The caller must be one of them."""
        conversation, parties = await conversations.between(caller, organization_id, user_id)
        return schemas.detail(conversation, *parties)

    @DEEP_PAGES
    @get(
        "/messages",
        responses=documented(400, 401, 403, 404, 503),
        operation_id="listMessagesByParticipants",
        legacy=True,
        summary="List messages by participants",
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
        """Return the messages between two users, newest first, and mark them as read."""
        window = parse_window(limit, offset, MESSAGE_PAGE)
        conversation, _ = await conversations.between(caller, organization_id, user_id)
        thread = await messages.page(
            caller, caller.as_user(), conversation.id, window, parse_before(before)
        )
        return schemas.messages(thread)
