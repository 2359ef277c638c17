"""Requires step-up when many small requests add up to a bulk refund or an export (ADR 98)."""

from dataclasses import dataclass

from services.contracts.errors import TooManyRequestsError
from services.contracts.security import NoticeKind
from services.kit import security_notices
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox
from services.ticketing.core.application.ports import HourlyCounters

REFUNDS_PER_HOUR = 10
ROWS_PER_HOUR = 500
ADDRESS_LOOKUPS_PER_HOUR = 100


@dataclass(frozen=True, kw_only=True)
class BulkGuard:
    """Each method raises `ForbiddenError` above its hourly limit, unless the caller stepped up."""

    counters: HourlyCounters
    outbox: Outbox
    clock: Clock = utc_now

    async def count_refund(self, caller: Identity) -> None:
        """Count an organization's refund in its transaction, and notify the owners at the limit."""
        count = await self.counters.add(f"refunds:{caller.user_id}", 1, self.clock())
        if count > REFUNDS_PER_HOUR:
            caller.check_step_up()
        elif count == REFUNDS_PER_HOUR:
            await security_notices.request(
                self.outbox, NoticeKind.MANY_REFUNDS, caller.as_user(), actor_id=caller.actor_id
            )

    async def count_address_lookup(self, caller: Identity) -> None:
        """Count a search by email address. Step-up does not lift this limit.

        Organizers are not shown their buyers' addresses, and must not find them by guessing.

        Raises:
            TooManyRequestsError: the organization has reached the limit.
        """
        now = self.clock()
        if await self.counters.add(f"lookups:{caller.user_id}", 1, now) > ADDRESS_LOOKUPS_PER_HOUR:
            message = f"query: at most {ADDRESS_LOOKUPS_PER_HOUR} searches by address in an hour"
            raise TooManyRequestsError(message, retry_after=(60 - now.minute) * 60)

    async def count_rows(self, caller: Identity, count: int) -> None:
        """Count the attendees, guests or orders on a page. A step-up starts the count again."""
        if caller.api_key_id is not None:
            return  # Creating the key needed step-up, and the key has its own rate limit.
        key = f"rows:{caller.acting_user()}"
        if caller.has_stepped_up:
            await self.counters.reset(key, self.clock())
        elif count and await self.counters.add(key, count, self.clock()) > ROWS_PER_HOUR:
            caller.check_step_up()
