"""Chat picture attachments, stored by the media service and served only to participants."""

from dataclasses import dataclass
from functools import cached_property

from msgspec.structs import replace

from services.chat import domain
from services.chat.application.access import ConversationAccess
from services.chat.application.message_changes import MessageChanges
from services.chat.application.ports import Messages
from services.chat.domain import Message
from services.contracts.errors import ConflictError, NotFoundError
from services.kit.identity.verifier import Identity
from services.kit.pictures import OwnedPicture, Picture, Pictures
from services.kit.runtime.poller import Poller
from services.kit.storage.ports import Intents, Restrictions, Transaction

PICTURE = "picture"
EXPIRY_POLL_SECONDS = 600.0


@dataclass(frozen=True, kw_only=True)
class PictureUseCases:
    """Attaches pictures to chat messages and serves them."""

    access: ConversationAccess
    changes: MessageChanges
    messages: Messages
    restrictions: Restrictions
    transaction: Transaction
    pictures: Pictures
    intents: Intents

    @cached_property
    def owned(self) -> OwnedPicture[Message]:
        """The crash-safe picture uploader. A message stores only a `has_picture` flag."""
        return OwnedPicture(
            PICTURE,
            self.pictures,
            intents=self.intents,
            transaction=self.transaction,
            find=self.messages.get,
            address_of=lambda message: message.id if message.has_picture else None,
            save=self._save,
        )

    async def attach(
        self, caller: Identity, user_id: str, conversation_id: str, message_id: str, content: bytes
    ) -> Message:
        """Add a picture to the caller's message, within 15 minutes of sending.

        Raises:
            ForbiddenError: the caller is not the sender, or the recipient is deleted or blocked.
            InvalidError, TooLargeError: the file is not a supported image, or is too large.
            NotFoundError: the message does not exist.
            ConflictError: the message is older than 15 minutes, or already has a picture.
            UnavailableError: the upload failed, and the message is unchanged.
        """
        caller.check_self(user_id)
        conversation_id = domain.conversation_id(conversation_id)
        await self.access.authorize_sender(user_id, conversation_id)

        async def get(owner_id: str) -> Message:
            message = await self.changes.get_editable(user_id, conversation_id, owner_id)
            if message.has_picture:
                # A second picture would overwrite one that the recipient may want to report.
                raise ConflictError("the message already has a picture", code="picture-exists")
            return message

        await self.owned.replace(message_id, content, get)
        return await self.changes.get_editable(user_id, conversation_id, message_id)

    async def open(
        self, caller: Identity, user_id: str, conversation_id: str, message_id: str
    ) -> Picture:
        """Return a message's picture to a participant of the conversation.

        Raises:
            ForbiddenError: the caller is not a participant.
            NotFoundError: no such message, or it is hidden or has no picture.
            InvalidError: the conversation ID is not a UUID.
        """
        caller.check_self(user_id)
        conversation = await self.access.conversation(conversation_id)
        conversation.partner(user_id)
        message = await self.messages.get(message_id)
        is_hidden = message_id in self.restrictions.active.hidden_messages
        if message is not None and not is_hidden and message.conversation_id == conversation.id:
            picture = await self.pictures.content(message_id) if message.has_picture else None
            if picture is not None:
                return picture
        raise NotFoundError("no such picture")

    async def run_expiry(self) -> None:
        """Delete the pictures of deleted messages after the reporting period, until cancelled."""
        await Poller(max_seconds=EXPIRY_POLL_SECONDS).run(self.expire_next)

    async def expire_next(self) -> bool:
        """Delete one retained picture with its text. Return False if none is due."""
        message_id = await self.changes.retained.find_expired_picture()
        if message_id is None:
            return False
        await self.pictures.remove(message_id)
        await self.changes.retained.remove(message_id)
        return True

    async def _save(self, message: Message, address: str | None) -> None:
        await self.changes.store_change(replace(message, has_picture=address is not None))
