"""Limits how much one user can send. Each check raises `TooManyRequestsError`."""

import math
from dataclasses import dataclass
from datetime import timedelta

from prometheus_client import Counter

from services.chat.application.ports import RateCounters
from services.chat.domain import Limits
from services.contracts.errors import TooManyRequestsError
from services.kit.runtime.clock import Clock, utc_now

# The window and the error message of each limit, by error code.
RULES = {
    "message-rate": (timedelta(seconds=10), "at most {} messages in 10 seconds"),
    "conversation-rate": (timedelta(hours=1), "at most {} new conversations per hour"),
    "unanswered": (timedelta(days=1), "at most {} unanswered messages per day: wait for a reply"),
}
REJECTED = Counter(
    "eventonight_limited_chat_messages_total", "Chat messages rejected by a limit on their sender."
)


@dataclass(frozen=True)
class RateLimits:
    """Counts a user's actions and rejects those above the configured limits."""

    counters: RateCounters
    limits: Limits
    clock: Clock = utc_now

    async def count_message(self, sender_id: str) -> None:
        """Count a sent or edited message against the sender's limit per 10 seconds.

        Raises:
            TooManyRequestsError: the sender exceeded a rate limit.
        """
        await self._count("message-rate", sender_id, self.limits.messages_per_10_seconds)

    async def count_conversation(self, sender_id: str) -> None:
        """Count a new conversation against the sender's hourly limit.

        Raises:
            TooManyRequestsError: the sender exceeded a rate limit.
        """
        await self._count("conversation-rate", sender_id, self.limits.conversations_per_hour)

    async def count_unanswered(self, conversation_id: str, sender_id: str) -> None:
        """Count a message against the daily limit of unanswered messages. A reply resets it.

        Raises:
            TooManyRequestsError: the sender exceeded a rate limit.
        """
        limit = self.limits.unanswered_messages_per_day
        await self._count("unanswered", conversation_id, limit, owner=sender_id)

    async def _count(self, code: str, subject: str, limit: int, owner: str = "") -> None:
        window, message = RULES[code]
        now = self.clock()
        count, window_end = await self.counters.increment(f"{code}:{subject}", now, window, owner)
        if count > limit:
            REJECTED.inc()
            seconds = math.ceil((window_end - now).total_seconds())
            raise TooManyRequestsError(message.format(limit), retry_after=seconds, code=code)
