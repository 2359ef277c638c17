"""The messages that media consumes."""

from contextlib import suppress
from typing import NamedTuple

from services.contracts.errors import InvalidError
from services.contracts.messages import (
    EventDeleted,
    EventPublished,
    HiddenPicturesUpdated,
    MessageDeleted,
    UserDeleted,
)
from services.kit.messaging.consumer import Delivery
from services.kit.messaging.subscriptions import Subscriptions
from services.media.application.erasure import Erasure
from services.media.application.hidden_pictures import HiddenPictures
from services.media.application.poster_access import PosterAccess
from services.media.domain import Owner


class UseCases(NamedTuple):
    """The use cases that the handlers call."""

    erasure: Erasure
    poster_access: PosterAccess
    hidden_pictures: HiddenPictures


# Every handler is idempotent.
subscriptions = Subscriptions[UseCases]("media_queue", owner="media", transactional=False)


@subscriptions.on(UserDeleted)
async def _user_deleted(use_cases: UseCases, message: UserDeleted, _: Delivery) -> None:
    await use_cases.erasure.user_deleted(message.id)


@subscriptions.on(EventDeleted)
async def _event_deleted(use_cases: UseCases, message: EventDeleted, _: Delivery) -> None:
    await use_cases.erasure.erase("events", message.event_id)


@subscriptions.on(MessageDeleted)
async def _message_deleted(use_cases: UseCases, message: MessageDeleted, _: Delivery) -> None:
    if not message.retains_picture:
        await use_cases.erasure.erase("messages", message.message_id)


@subscriptions.on(EventPublished)
async def _event_published(use_cases: UseCases, message: EventPublished, _: Delivery) -> None:
    with suppress(InvalidError):  # An event with an invalid ID cannot have a poster.
        await use_cases.poster_access.make_public(message.event_id)


@subscriptions.on(HiddenPicturesUpdated)
async def _hidden_pictures_updated(
    use_cases: UseCases, message: HiddenPicturesUpdated, delivery: Delivery
) -> None:
    owners = [Owner("users", user_id) for user_id in message.user_ids]
    owners += [Owner("events", event_id) for event_id in message.event_ids]
    await use_cases.hidden_pictures.replace_list(message.list_id, delivery.version, owners)
