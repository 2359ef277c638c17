"""Declares a service's queues and the handler of each message type.

The declarations are available at import time, so the broker topology can be generated from them.
"""

import functools
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from aio_pika.abc import AbstractIncomingMessage

from services.contracts import journey
from services.contracts.messages import Message
from services.contracts.topology import Queue
from services.kit.messaging.backlog import Backlog
from services.kit.messaging.broker import Broker
from services.kit.messaging.consumer import Batch, BatchHandler, Consumer, Delivery, Handler
from services.kit.storage.ports import Transaction

if TYPE_CHECKING:  # Services without a database do not import PyMongo.
    from services.kit.messaging.inbox import Inbox
    from services.kit.messaging.partition_balancer import PartitionBalancer

U = TypeVar("U")
M = TypeVar("M", bound=Message)
Subscriber = Callable[[U, M, Delivery], Awaitable[None]]
BatchSubscriber = Callable[[U, Batch[Any]], Awaitable[None]]


class _SandboxConsumer(Consumer):
    """Consumes a queue that is bound to all message types, so that no release needs a binding."""

    async def receive(self, backlog: Backlog, message: AbstractIncomingMessage) -> None:
        if message.routing_key in self._routing_keys:
            await super().receive(backlog, message)
        else:
            await message.ack()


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
        self._idempotent: set[type[Message]] = set()
        self._extra_queues: list[Subscriptions[U]] = []
        self._batch_handlers: dict[tuple[type[Message], ...], BatchSubscriber[U]] = {}

    def add_queue(self, queue: str, *, partitions: int = 1) -> "Subscriptions[U]":
        """Declare an additional, independently consumed queue and return its registry.

        All queues share their handlers, because messages can remain in the old queue after their
        type is moved to another one.
        """
        other = Subscriptions[U](
            queue, owner=self._owner, transactional=self._transactional, partitions=partitions
        )
        other._handlers = self._handlers
        other._idempotent = self._idempotent
        other._batch_handlers = self._batch_handlers
        self._extra_queues.append(other)
        return other

    def on(
        self, *types: type[M], idempotent: bool = False
    ) -> Callable[[Subscriber[U, M]], Subscriber[U, M]]:
        """Register the decorated function as the handler of the given message types.

        Args:
            types: The message types.
            idempotent: Skip the inbox and the transaction. The handler must be safe to repeat, to
                replay late and to interrupt, as a versioned upsert is. It may still run in the
                transaction of other messages in its batch.

        Raises:
            ValueError: One of the types already has a handler.
        """

        def register(handler: Subscriber[U, M]) -> Subscriber[U, M]:
            for message_type in types:
                if message_type in self._handlers:
                    raise ValueError(f"{self._name}: {message_type.__name__} has a handler already")
                self._handlers[message_type] = handler
                self._messages.append(message_type)
            self._idempotent.update(types if idempotent else ())
            return handler

        return register

    def on_batch(
        self, *types: type[Message], idempotent: bool = False
    ) -> Callable[[BatchSubscriber[U]], BatchSubscriber[U]]:
        """Register a handler that uses bulk writes, for messages that arrive in bursts.

        The handler receives consecutive messages of these types as (message, delivery) pairs, in
        queue order. See `on` for the arguments.

        Raises:
            ValueError: One of the types already has a handler.
        """

        def register(handler: BatchSubscriber[U]) -> BatchSubscriber[U]:
            register_single = self.on(*types, idempotent=idempotent)
            register_single(lambda use_cases, *pair: handler(use_cases, [pair]))
            self._batch_handlers[types] = handler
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

    def batch_handlers(self, use_cases: U) -> dict[type[Message], BatchHandler]:
        """Return the bound batch handler of each message type that has one."""
        handlers: dict[type[Message], BatchHandler] = {}
        for types, handler in self._batch_handlers.items():
            handlers |= dict.fromkeys(types, functools.partial(handler, use_cases))
        return handlers

    def consumers(
        self,
        use_cases: U,
        broker: Broker,
        *,
        inbox: "Inbox | None" = None,
        transaction: Transaction | None = None,
        balancer: "PartitionBalancer | None" = None,
        is_sandbox: bool = False,
    ) -> list[Consumer]:
        """Create one consumer per queue or partition. See `Consumer` for the arguments.

        A sandbox has one queue for all message types (ADR 106).
        """
        sandbox_queue = Queue(name=journey.queue_name(self._owner), owner=self._owner)
        return [
            (_SandboxConsumer if is_sandbox else Consumer)(
                broker,
                name,
                self.handlers(use_cases),
                service=self._owner,
                inbox=inbox,
                transaction=transaction if self._transactional else None,
                batch_handlers=self.batch_handlers(use_cases),
                idempotent=self._idempotent,
                balancer=balancer if queue.partitions > 1 else None,
            )
            for queue in ([sandbox_queue] if is_sandbox else self.queues)
            for name in queue.physical_names
        ]
