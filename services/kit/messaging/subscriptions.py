"""Declares a service's queues and the handler of each message type.

The declarations are available at import time, so the broker topology can be generated from them.
"""

import functools
from collections.abc import Awaitable, Callable, Sequence
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from services.contracts.messages import Message
from services.contracts.topology import Queue
from services.kit.messaging.batch_consumer import BatchConfig, BatchConsumer
from services.kit.messaging.broker import Broker
from services.kit.messaging.consumer import Consumer, Delivery, Handler
from services.kit.storage.ports import Transaction

if TYPE_CHECKING:  # Services without a database do not import PyMongo.
    from services.kit.messaging.inbox import Inbox
    from services.kit.messaging.partition_balancer import PartitionBalancer

U = TypeVar("U")
M = TypeVar("M", bound=Message)
Subscriber = Callable[[U, M, Delivery], Awaitable[None]]
BatchSubscriber = Callable[[U, Sequence[tuple[Any, Delivery]]], Awaitable[None]]


class Subscriptions(Generic[U]):
    """A registry of message handlers. Each handler receives the service's use cases, `U`.

    Args:
        queue: Queue name.
        owner: Name of the consuming service.
        transactional: Whether the handler and the inbox write share a transaction. If false,
            handlers may call other systems and must be idempotent.
        partitions: Number of partitions. See `Queue`.
    """

    def __init__(
        self, queue: str, *, owner: str, transactional: bool = True, partitions: int = 1
    ) -> None:
        self._name = queue
        self._owner = owner
        self._partitions = partitions
        self._transactional = transactional
        self._handlers: dict[type[Message], Subscriber[U, Any]] = {}
        self._messages: list[type[Message]] = []
        self._grouped: set[type[Message]] = set()
        self._extra_queues: list[Subscriptions[U]] = []
        self._batch_handlers: dict[str, BatchSubscriber[U]] = {}

    def add_queue(self, queue: str, *, partitions: int = 1) -> "Subscriptions[U]":
        """Declare an additional, independently consumed queue and return its registry.

        All queues share their handlers, because messages can remain in the old queue after their
        type is moved to another one.
        """
        other = Subscriptions[U](
            queue, owner=self._owner, transactional=self._transactional, partitions=partitions
        )
        other._handlers = self._handlers
        other._grouped = self._grouped
        self._extra_queues.append(other)
        return other

    def on(
        self, *types: type[M], grouped: bool = False
    ) -> Callable[[Subscriber[U, M]], Subscriber[U, M]]:
        """Register the decorated function as the handler of the given message types.

        Args:
            types: The message types.
            grouped: Run the handler in the service's `GroupCommit`. Suits bursts of messages that
                update the same documents.

        Raises:
            ValueError: One of the types already has a handler.
        """

        def register(handler: Subscriber[U, M]) -> Subscriber[U, M]:
            for message_type in types:
                if message_type in self._handlers:
                    raise ValueError(f"{self._name}: {message_type.__name__} has a handler already")
                self._handlers[message_type] = handler
                self._messages.append(message_type)
            self._grouped.update(types if grouped else ())
            return handler

        return register

    def on_batch(
        self, queue: str, *types: type[Message]
    ) -> Callable[[BatchSubscriber[U]], BatchSubscriber[U]]:
        """Register the decorated function as a batch handler with its own queue.

        The handler receives (message, delivery) pairs in any order, and runs in one transaction
        with the inbox write. See `BatchConsumer`.

        Raises:
            ValueError: One of the types already has a handler.
        """

        def register(handler: BatchSubscriber[U]) -> BatchSubscriber[U]:
            self.add_queue(queue).on(*types)(lambda use_cases, *pair: handler(use_cases, [pair]))
            self._batch_handlers[queue] = handler
            return handler

        return register

    @property
    def queue(self) -> Queue:
        """The main queue, bound to the registered message types."""
        return Queue(
            name=self._name,
            owner=self._owner,
            messages=tuple(self._messages),
            partitions=self._partitions,
        )

    @property
    def queues(self) -> list[Queue]:
        """The main queue and all additional queues."""
        return [self.queue, *(other.queue for other in self._extra_queues)]

    def handlers(self, use_cases: U) -> dict[type[Message], Handler]:
        """Return the handler of each message type, with the use cases bound as first argument."""
        return {
            message_type: functools.partial(handler, use_cases)
            for message_type, handler in self._handlers.items()
        }

    def consumers(
        self,
        use_cases: U,
        broker: Broker,
        *,
        inbox: "Inbox | None" = None,
        transaction: Transaction | None = None,
        group_commit: Transaction | None = None,
        balancer: "PartitionBalancer | None" = None,
    ) -> list[Consumer]:
        """Create one consumer per queue or partition. See `Consumer` for the arguments."""
        grouped = dict.fromkeys(self._grouped, group_commit) if group_commit is not None else {}
        handlers = self.handlers(use_cases)
        owner = self._owner

        def consumer(queue: Queue, name: str) -> Consumer:
            handler = self._batch_handlers.get(name)
            if handler is not None and inbox is not None and transaction is not None:
                # Share a transaction with the other consumers if possible, because separate
                # transactions on the same documents would cause write conflicts.
                commit = group_commit or transaction
                handle = functools.partial(handler, use_cases)
                config = BatchConfig(queue.messages, handle, inbox, commit)
                return BatchConsumer(broker, name, handlers, config, service=owner)
            return Consumer(
                broker,
                name,
                handlers,
                service=owner,
                inbox=inbox,
                transaction=transaction if self._transactional else None,
                grouped=grouped,
                balancer=balancer if queue.partitions > 1 else None,
            )

        return [consumer(queue, name) for queue in self.queues for name in queue.physical_names]
