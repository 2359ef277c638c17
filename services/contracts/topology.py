"""Queue declarations, from which the RabbitMQ topology is generated."""

from dataclasses import dataclass

from services.contracts.messages import Message

EXCHANGE = "eventonight"
DEAD_LETTER_EXCHANGE = "eventonight.dlx"


@dataclass(frozen=True, kw_only=True)
class Queue:
    """A durable RabbitMQ queue that one service consumes.

    Args:
        name: Queue name.
        owner: Name of the consuming service.
        messages: Message types whose routing keys are bound to the queue.
        partitions: If above 1, messages are spread by key over queues named ``<name>.0`` and so on.
        delivery_limit: Number of deliveries before a message is dead-lettered.
    """

    name: str
    owner: str
    messages: tuple[type[Message], ...] = ()
    partitions: int = 1
    delivery_limit: int = 10

    @property
    def physical_names(self) -> tuple[str, ...]:
        """The names of the actual RabbitMQ queues, one per partition."""
        if self.partitions == 1:
            return (self.name,)
        return tuple(f"{self.name}.{index}" for index in range(self.partitions))


# All queues without their bindings, for the admin area. A test compares them with the handlers.
QUEUES = (
    Queue(name="users_queue", owner="users"),
    Queue(name="users_verification_queue", owner="users"),
    Queue(name="events-service-queue", owner="events", partitions=4),
    Queue(name="events_popularity_queue", owner="events"),
    Queue(name="media_queue", owner="media"),
    Queue(name="interactions_queue", owner="interactions", partitions=4),
    Queue(name="chat_queue", owner="chat"),
    Queue(name="ticketing_queue", owner="ticketing"),
    Queue(name="notifications_queue", owner="notifications"),
    Queue(name="notifications_chat_queue", owner="notifications", partitions=4),
    Queue(name="notifications_codes_queue", owner="notifications"),
    Queue(name="notifications_likes_queue", owner="notifications"),
)
