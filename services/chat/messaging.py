"""The messages that chat consumes."""

from typing import NamedTuple

from services.chat.domain import User
from services.contracts import texts
from services.contracts.messages import (
    Block,
    BlockCreated,
    BlockDeleted,
    UserCreated,
    UserDeleted,
    UserProfile,
    UserUpdated,
)
from services.kit.erasure import Erasure
from services.kit.messaging.consumer import Delivery
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.storage.ports import Blocks, Replica


class UseCases(NamedTuple):
    """What the handlers call."""

    users: Replica[User]
    blocks: Blocks
    erasure: Erasure


subscriptions = Subscriptions[UseCases]("chat_queue", owner="chat")


@subscriptions.on(UserCreated, UserUpdated)
async def _user_changed(use_cases: UseCases, message: UserProfile, delivery: Delivery) -> None:
    user = User(
        role=message.role,
        name=message.name,
        avatar=message.avatar,
        search_name=texts.folded(message.name),
    )
    await use_cases.users.put(message.id, user, delivery.version)


@subscriptions.on(UserDeleted)
async def _user_deleted(use_cases: UseCases, message: UserDeleted, _: Delivery) -> None:
    await use_cases.erasure.user_deleted(message.id)


@subscriptions.on(BlockCreated, BlockDeleted)
async def _block_changed(use_cases: UseCases, message: Block, delivery: Delivery) -> None:
    active = isinstance(message, BlockCreated)
    await use_cases.blocks.set_block(
        message.blocker_id, message.blocked_id, delivery.version, active=active
    )
