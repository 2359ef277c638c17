"""Finds the code that a buyer entered, and rate-limits failed guesses."""

import asyncio
import math
from dataclasses import dataclass, field
from datetime import timedelta
from typing import NamedTuple
from weakref import WeakValueDictionary

from services.contracts.errors import TooManyRequestsError
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.ticketing.core.application.ports import Events, TicketTypes
from services.ticketing.core.domain.scopes import key_of, standing_scopes
from services.ticketing.promo_codes.domain import PromoCode, invalid_code_error, normalized
from services.ticketing.promo_codes.storage import MongoFailedGuesses, MongoPromoCodes

GUESS_WINDOW = timedelta(minutes=15)
GUESSES_PER_ACCOUNT = 10
# Allows for the typing errors of 500 guests who share a venue's Wi-Fi.
GUESSES_PER_IP_ADDRESS = 200
INVALID_CODES = Counter(
    "eventonight_invalid_promo_codes_total",
    "Promo codes that buyers entered and that were unknown, disabled, expired or used up.",
)
LIMITED_GUESSES = Counter(
    "eventonight_limited_promo_code_guesses_total",
    "Requests with a promo code that were rejected after too many invalid codes.",
)


class Client(NamedTuple):
    """The account or IP address whose failed guesses are counted, and their limit."""

    key: str
    limit: int

    @classmethod
    def of_user(cls, user_id: str) -> "Client":
        """Return the client for a buyer."""
        return cls(f"user:{user_id}", GUESSES_PER_ACCOUNT)

    @classmethod
    def of_visitor(cls, visitor: Identity | None, ip_address: str) -> "Client":
        """Return the visitor's own account if there is one, and otherwise the IP address."""
        if visitor is not None and visitor.user_id is not None:
            return cls.of_user(visitor.acting_user())
        return cls(f"address:{ip_address}", GUESSES_PER_IP_ADDRESS)


@dataclass(frozen=True, kw_only=True)
class PromoCodeLookup:
    """The only way from a buyer's input to a code. Every route that accepts a code uses it."""

    events: Events
    ticket_types: TicketTypes
    codes: MongoPromoCodes
    failed_guesses: MongoFailedGuesses
    clock: Clock = utc_now
    _locks: WeakValueDictionary[str, asyncio.Lock] = field(default_factory=WeakValueDictionary)

    async def find(self, client: Client, event_id: str, text: str) -> PromoCode:
        """Return a code that can be used now. The event's own code precedes a standing one.

        Each distinct invalid code counts once. Many buyers who try the same used-up code therefore
        do not block their IP address, although the limit treats it like an unknown code.

        Raises:
            ConflictError: the code is unknown, disabled, used up, or outside its period.
            TooManyRequestsError: the client has entered too many invalid codes. A valid code is
                rejected too.
        """
        text = normalized(text)
        # With one lookup per client at a time, a burst exceeds the limit by at most one per pod.
        async with self._locks.setdefault(client.key, asyncio.Lock()):
            await self._check_limit(client)
            code = await self.codes.find(event_id, text) or await self._standing(event_id, text)
            if code is not None and code.status_at(self.clock()) == "active":
                return code
            await self.failed_guesses.add(client.key, f"{event_id}:{text}", GUESS_WINDOW)
        INVALID_CODES.inc()
        raise invalid_code_error()

    async def _standing(self, event_id: str, text: str) -> PromoCode | None:
        event = await self.events.get(event_id)
        if event is None:
            return None
        code = await self.codes.find_first(list(map(key_of, standing_scopes(event))), text)
        return code and code.for_event(await self.ticket_types.list_by_event(event_id))

    async def _check_limit(self, client: Client) -> None:
        count, time_left = await self.failed_guesses.count(client.key)
        if count >= client.limit:
            LIMITED_GUESSES.inc()
            seconds = max(math.ceil(time_left.total_seconds()), 1)
            message = f"too many invalid codes: try again in {math.ceil(seconds / 60)} min"
            raise TooManyRequestsError(message, retry_after=seconds, code="too-many-guesses")
