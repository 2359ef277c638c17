"""Handlers of the broker messages that the chat service consumes."""

from typing import NamedTuple

from msgspec.structs import replace

from services.chat.application.messages import MessageUseCases
from services.chat.application.ports import Contacts
from services.chat.domain import Contact, User
from services.contracts import texts
from services.contracts.guest_buyers import is_guest_buyer
from services.contracts.messages import (
    Block,
    BlockCreated,
    BlockDeleted,
    Follow,
    FollowCreated,
    FollowDeleted,
    GuestMessageSent,
    GuestMessagesErased,
    OrderClaimed,
    OrderConfirmed,
    OrderRefunded,
    RestrictionUpdated,
    TicketHolderUpdated,
    UserCreated,
    UserDeleted,
    UserProfile,
    UserUpdated,
)
from services.kit.erasure import Erasure
from services.kit.messaging.consumer import Batch, Delivery
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.storage.ports import Blocks, Replica, Restrictions


class UseCases(NamedTuple):
    """The repositories and use cases that the message handlers call."""

    users: Replica[User]
    blocks: Blocks
    contacts: Contacts
    erasure: Erasure
    restrictions: Restrictions
    messages: MessageUseCases


subscriptions = Subscriptions[UseCases]("chat_queue", owner="chat")


@subscriptions.on(UserCreated, UserUpdated, idempotent=True)
async def _user_changed(use_cases: UseCases, message: UserProfile, delivery: Delivery) -> None:
    user = User(
        role=message.role,
        name=message.name,
        username=message.username,
        avatar=message.avatar,
        search_name=texts.folded(message.name),
    )
    await use_cases.users.put(message.id, user, delivery.version)


@subscriptions.on(UserDeleted)
async def _user_deleted(use_cases: UseCases, message: UserDeleted, _: Delivery) -> None:
    await use_cases.erasure.user_deleted(message.id)


@subscriptions.on(GuestMessageSent)
async def _guest_message_sent(use_cases: UseCases, message: GuestMessageSent, _: Delivery) -> None:
    await use_cases.messages.receive_from_guest(message)


@subscriptions.on(GuestMessagesErased)
async def _guest_erased(use_cases: UseCases, message: GuestMessagesErased, _: Delivery) -> None:
    await use_cases.erasure.user_deleted(message.user_id)


@subscriptions.on(BlockCreated, BlockDeleted, idempotent=True)
async def _block_changed(use_cases: UseCases, message: Block, delivery: Delivery) -> None:
    active = isinstance(message, BlockCreated)
    await use_cases.blocks.set_block(
        message.blocker_id, message.blocked_id, delivery.version, active=active
    )


@subscriptions.on_batch(FollowCreated, FollowDeleted, idempotent=True)
async def _follows_changed(use_cases: UseCases, batch: Batch[Follow]) -> None:
    contacts = []
    for message, delivery in batch:
        contact = Contact(
            organization_id=message.followed_id,
            user_id=message.follower_id,
            kind="follower",
            active=isinstance(message, FollowCreated),
        )
        contacts.append((contact, delivery.version))
    await use_cases.contacts.record(contacts)


@subscriptions.on_batch(OrderConfirmed, OrderClaimed, idempotent=True)
async def _orders_confirmed(
    use_cases: UseCases, batch: Batch[OrderConfirmed | OrderClaimed]
) -> None:
    contacts = []
    for message, delivery in batch:
        if message.creator_id:
            contact = Contact(
                organization_id=message.creator_id,
                user_id=message.user_id,
                kind="buyer",
                order_id=message.order_id,
            )
            contacts.append((contact, delivery.version))
    await use_cases.contacts.record(contacts)


@subscriptions.on(OrderRefunded, idempotent=True)
async def _order_refunded(use_cases: UseCases, message: OrderRefunded, delivery: Delivery) -> None:
    # Returning free tickets deactivates the contact. Paying buyers stay contacts, because they may
    # need to ask about the refund.
    is_free_return = message.is_whole and message.amount == 0
    if is_free_return and (contact := await use_cases.contacts.get(message.order_id)):
        await use_cases.contacts.record([(replace(contact, active=False), delivery.version)])


@subscriptions.on(TicketHolderUpdated, idempotent=True)
async def _ticket_holder_updated(
    use_cases: UseCases, message: TicketHolderUpdated, delivery: Delivery
) -> None:
    if is_guest_buyer(message.user_id):
        return
    # A payer stays a contact through the order. Only a transfer names the organization.
    if message.is_payer or (message.has_order_tickets and not message.creator_id):
        return
    contact = Contact(
        organization_id=message.creator_id or "",
        user_id=message.user_id,
        kind="buyer",
        active=message.has_order_tickets,
        order_id=message.order_id,
        is_recipient=True,
    )
    await use_cases.contacts.record([(contact, delivery.version)])


@subscriptions.on(RestrictionUpdated, idempotent=True)
async def _restriction_updated(
    use_cases: UseCases, message: RestrictionUpdated, delivery: Delivery
) -> None:
    await use_cases.restrictions.apply(message, delivery.version)
