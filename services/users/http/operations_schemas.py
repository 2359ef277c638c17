"""Request and response bodies of the routes for platform health and dead letters."""

from typing import Annotated, Literal

import msgspec

from services.kit.http.schemas import Input, Timestamp, View, about
from services.users.application.operations import (
    MAX_DEAD_LETTERS,
    DeadLetterSummary,
    QueueHealth,
    ServiceHealth,
    ServiceState,
)


class DependencyHealthView(View, frozen=True):
    """A server that a service depends on."""

    name: Annotated[str, about("Name of the dependency, such as `mongodb`.")]
    error: Annotated[str | None, about("Why the dependency is unavailable, or null.")]


class ServiceHealthView(View, frozen=True):
    """The health of one replica of a service. Unknown values are null."""

    name: Annotated[str, about("Name of the service.")]
    status: Annotated[ServiceState, about("`degraded` if not ready or its outbox is delayed.")]
    version: Annotated[str | None, about("The running release.")]
    dependencies: Annotated[list[DependencyHealthView], about("The service's dependencies.")]
    outbox_pending: Annotated[int | None, about("Number of unpublished messages.")]
    outbox_oldest_seconds: Annotated[int | None, about("Age of the oldest unpublished message.")]


class QueueView(View, frozen=True):
    """A queue. Its counts are null if the broker did not report them."""

    name: Annotated[str, about("Name of the queue.")]
    service: Annotated[str, about("The service that consumes the queue.")]
    messages: Annotated[int | None, about("Number of messages that wait for delivery.")]
    consumers: Annotated[int | None, about("Lowest number of consumers among the partitions.")]
    dead_letters: Annotated[int | None, about("Number of messages that could not be processed.")]


class QueueList(View, frozen=True):
    """The queues of all services."""

    items: Annotated[list[QueueView], about("All queues.")]


class PlatformHealthView(View, frozen=True):
    """The health of all services and queues."""

    status: Annotated[Literal["ok", "degraded"], about("`ok` if nothing needs attention.")]
    checked_at: Annotated[Timestamp, about("When the checks finished.")]
    services: Annotated[list[ServiceHealthView], about("All services.")]
    queues: Annotated[list[QueueView], about("All queues.")]


class DeadLetterView(View, frozen=True):
    """A message that could not be processed, without its payload."""

    message_id: Annotated[str, about("The `message_id` in the consumer's log.")]
    type: Annotated[str, about("Message type, such as `user.updated`.")]
    reason: Annotated[str, about("RabbitMQ's reason, such as `rejected` or `delivery_limit`.")]
    key: Annotated[str, about("ID of the record that the message is about.")]
    occurred_at: Annotated[Timestamp | None, about("When it was created. Null if malformed.")]


class DeadLetterList(View, frozen=True):
    """The oldest dead letters of a queue."""

    items: Annotated[list[DeadLetterView], about(f"At most {MAX_DEAD_LETTERS}, oldest first.")]


class ReplayInput(Input, frozen=True, forbid_unknown_fields=True):
    """How many dead letters to replay."""

    limit: Annotated[
        int, msgspec.Meta(ge=1, le=MAX_DEAD_LETTERS), about("Maximum number of messages.", 10)
    ] = MAX_DEAD_LETTERS


class ReplayResult(View, frozen=True):
    """The result of a replay."""

    replayed: Annotated[int, about("Number of messages that were returned to the queue.")]


def service_view(service: ServiceHealth) -> ServiceHealthView:
    """Convert a service's health to its response body."""
    return ServiceHealthView(
        name=service.name,
        status=service.state,
        version=service.version,
        dependencies=[DependencyHealthView(name, error) for name, error in service.errors.items()],
        outbox_pending=service.outbox.pending if service.outbox else None,
        outbox_oldest_seconds=int(service.outbox.oldest_seconds) if service.outbox else None,
    )


def queue_view(queue: QueueHealth) -> QueueView:
    """Convert a queue's counts to their response body."""
    return QueueView(
        name=queue.name,
        service=queue.service,
        messages=queue.messages,
        consumers=queue.consumers,
        dead_letters=queue.dead_letters,
    )


def dead_letter_view(letter: DeadLetterSummary) -> DeadLetterView:
    """Convert a dead letter to its response body."""
    return DeadLetterView(
        message_id=letter.message_id,
        type=letter.type,
        reason=letter.reason,
        key=letter.key,
        occurred_at=letter.occurred_at,
    )
