"""Limits how much one user can send. Each check raises `TooManyRequestsError`."""

import math
from dataclasses import dataclass
from datetime import datetime, timedelta

from services.chat.application.ports import RateCounters
from services.chat.domain import UNANSWERED_WINDOW, Conversation, Limits
from services.contracts.errors import TooManyRequestsError
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter

# The window and the error message of each limit, by error code.
RULES = {
    "message-rate": (timedelta(seconds=10), "at most {} messages in 10 seconds"),
    "conversation-rate": (timedelta(hours=1), "at most {} new conversations per hour"),
    "unanswered": (UNANSWERED_WINDOW, "at most {} unanswered messages per day: wait for a reply"),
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

    def check_unanswered(self, conversation: Conversation) -> None:
        """Check a conversation against the daily limit of unanswered messages.

        Raises:
            TooManyRequestsError: the sender exceeded a rate limit.
        """
        limit = self.limits.unanswered_messages_per_day
        if unanswered := conversation.unanswered:
            self._check("unanswered", unanswered.count, limit, unanswered.window_end)

    async def _count(self, code: str, subject: str, limit: int) -> None:
        window, _ = RULES[code]
        count, window_end = await self.counters.increment(f"{code}:{subject}", self.clock(), window)
        self._check(code, count, limit, window_end)

    def _check(self, code: str, count: int, limit: int, window_end: datetime) -> None:
        if count > limit:
            REJECTED.inc()
            _, message = RULES[code]
            seconds = max(math.ceil((window_end - self.clock()).total_seconds()), 1)
            raise TooManyRequestsError(message.format(limit), retry_after=seconds, code=code)
