"""Subscriptions: a context's queue and the handler of each message type, declared in one place.

They are known without building a service, so that the broker's topology is derived from them.
"""

import functools
from collections.abc import Awaitable, Callable, Sequence
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from services.contracts.messages import Message
from services.contracts.topology import Queue
from services.kit.messaging.batch_consumer import BatchConsumer, Batches
from services.kit.messaging.broker import Broker
from services.kit.messaging.consumer import Consumer, Delivery, Handler
from services.kit.storage.ports import Transaction

if TYPE_CHECKING:  # as in `consumer`
    from services.kit.messaging.inbox import Inbox
    from services.kit.messaging.partition_shares import PartitionShares

U = TypeVar("U")
M = TypeVar("M", bound=Message)
Subscriber = Callable[[U, M, Delivery], Awaitable[None]]
BatchSubscriber = Callable[[U, Sequence[tuple[Any, Delivery]]], Awaitable[None]]


class Subscriptions(Generic[U]):
    """What one context reads; its handlers are called with its use cases, `U`.

    Args:
        queue: the queue's name on the broker.
        owner: the context.
        transactional: a message's effect and its note in the inbox are one transaction. Otherwise
            the note follows the effect, which may call the network and must be safe to repeat.
        partitions: see `Queue`.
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
        self._besides: list[Subscriptions[U]] = []
        self._batch_handlers: dict[str, BatchSubscriber[U]] = {}

    def beside(self, queue: str, *, partitions: int = 1) -> "Subscriptions[U]":
        """Return subscriptions by another queue, whose messages do not wait for those of this one.

        Each queue's consumer has the handlers of all: a message may still be in the queue by which
        it came before.
        """
        other = Subscriptions[U](
            queue, owner=self._owner, transactional=self._transactional, partitions=partitions
        )
        other._handlers = self._handlers
        other._grouped = self._grouped
        self._besides.append(other)
        return other

    def on(
        self, *types: type[M], grouped: bool = False
    ) -> Callable[[Subscriber[U, M]], Subscriber[U, M]]:
        """Declare the decorated function as the handler of messages of these types.

        Args:
            types: of the messages.
            grouped: whether many come at once about the same, so that a context with a group commit
                handles them in that; see there what it asks of the handler.

        Raises:
            ValueError: one of them has a handler.
        """

        def declare(handler: Subscriber[U, M]) -> Subscriber[U, M]:
            for message_type in types:
                if message_type in self._handlers:
                    raise ValueError(f"{self._name}: {message_type.__name__} has a handler already")
                self._handlers[message_type] = handler
                self._messages.append(message_type)
            self._grouped.update(types if grouped else ())
            return handler

        return declare

    def on_batch(
        self, queue: str, *types: type[Message]
    ) -> Callable[[BatchSubscriber[U]], BatchSubscriber[U]]:
        """Declare the decorated function as the handler of batches, which come by a queue beside.

        It takes pairs of message and delivery, in any order, inside one transaction with the inbox:
        see `BatchConsumer`.

        Raises:
            ValueError: one of the types has a handler.
        """

        def declare(handler: BatchSubscriber[U]) -> BatchSubscriber[U]:
            self.beside(queue).on(*types)(lambda use_cases, *pair: handler(use_cases, [pair]))
            self._batch_handlers[queue] = handler
            return handler

        return declare

    @property
    def queue(self) -> Queue:
        """The queue, bound to the declared messages."""
        return Queue(
            name=self._name,
            owner=self._owner,
            messages=tuple(self._messages),
            partitions=self._partitions,
        )

    @property
    def queues(self) -> list[Queue]:
        """The queue, and those beside it."""
        return [self.queue, *(other.queue for other in self._besides)]

    def handlers(self, use_cases: U) -> dict[type[Message], Handler]:
        """Return the handler per message type, ready for a consumer."""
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
        shares: "PartitionShares | None" = None,
    ) -> list[Consumer]:
        """Return a consumer per physical queue; see `Consumer` for what each is given."""
        grouped = dict.fromkeys(self._grouped, group_commit) if group_commit is not None else {}
        handlers = self.handlers(use_cases)
        owner = self._owner

        def consumer(queue: Queue, name: str) -> Consumer:
            handler = self._batch_handlers.get(name)
            if handler is not None and inbox is not None and transaction is not None:
                # Outside of the group commit, a batch would be the rival of grouped messages.
                commit = group_commit or transaction
                handle = functools.partial(handler, use_cases)
                batches = Batches(queue.messages, handle, inbox, commit)
                return BatchConsumer(broker, name, handlers, batches, service=owner)
            return Consumer(
                broker,
                name,
                handlers,
                service=owner,
                inbox=inbox,
                transaction=transaction if self._transactional else None,
                grouped=grouped,
                shares=shares if queue.partitions > 1 else None,
            )

        return [consumer(queue, name) for queue in self.queues for name in queue.physical_names]
