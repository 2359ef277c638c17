"""Rate limits for failed sign-ins and for emails, by IP address and account (ADR 23).

Keycloak's brute-force detection counts only by account, so an attacker can lock the owner out.
These limits slow down the attacker's IP address instead. Failures from elsewhere never block an IP
address from which the user has signed in before.
"""

import hashlib
import math
from collections.abc import AsyncIterator, Mapping
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from datetime import timedelta
from typing import Final, Protocol

import msgspec

from services.contracts.addresses import mailbox
from services.contracts.errors import TooManyRequestsError, UnauthenticatedError
from services.kit.runtime import security_log
from services.users.application.password_check_queue import PasswordCheckQueue

VERIFICATION = "verification"
RESET = "reset"
EMAIL_CHANGE = "email-change"
UNKNOWN_PREFIX = "unknown:"
MAILS_PER_RECIPIENT = 3
MAILS_PER_MAILBOX = 10
INVITATIONS_PER_DAY = 100
REPORTS_PER_REPORTER = 10
RECEIPTS_PER_DAY = 5
# The hourly limits per IP address allow for 500 guests on a venue's Wi-Fi (docs/rate-limits.md).
MAILS_PER_IP = 500
REGISTRATIONS_PER_IP = 1_500
REPORTS_PER_IP = 500


class Limit(msgspec.Struct, frozen=True):
    """An exponential backoff policy for failed sign-ins.

    Args:
        threshold: the number of failures at which blocking starts.
        first_delay: length of the first block. Each further failure doubles it.
        max_delay: maximum length of a block.
        window: time after the last failure at which the count resets.
        is_fixed: measure `window` from the first failure instead.
    """

    threshold: int
    first_delay: timedelta
    max_delay: timedelta
    window: timedelta
    is_fixed: bool = False


HOUR = timedelta(hours=1)
ACCOUNT_AND_IP_LIMIT: Final = Limit(5, timedelta(seconds=10), timedelta(minutes=15), HOUR)
ACCOUNT_LIMIT: Final = Limit(50, timedelta(seconds=30), timedelta(minutes=5), HOUR)
# The per-IP limit is high because guests at a venue share one address. It still stops password
# spraying across many accounts.
IP_LIMIT: Final = Limit(1_000, timedelta(seconds=30), timedelta(minutes=5), HOUR, is_fixed=True)


class Counters(Protocol):
    """Rate limit counters and known sign-in IP addresses, shared by all pods."""

    async def increment(self, key: str, window: timedelta) -> tuple[int, timedelta]:
        """Increment a counter, and return its value and the time left in its window."""
        ...

    async def count(self, key: str) -> tuple[int, timedelta]:
        """Return a counter's value and the time left in its window, without incrementing it."""
        ...

    async def blocked_for(self, keys: list[str]) -> timedelta:
        """Return how long sign-in stays blocked by any of these failure counters, or zero."""
        ...

    async def add_failure(self, limits: Mapping[str, Limit]) -> None:
        """Count a failed sign-in for each counter key, and block keys that reach their limit."""
        ...

    async def reset(self, key: str) -> None:
        """Reset a rate limit counter."""
        ...

    async def add_known_address(self, account: str, key: str) -> None:
        """Mark a hashed (account, IP address) pair as known after a successful sign-in."""
        ...

    async def is_known_address(self, key: str) -> bool:
        """Return whether a hashed (account, IP address) pair has signed in before."""
        ...

    async def delete_known_addresses(self, account: str) -> None:
        """Delete all known IP addresses of an account."""
        ...


class Throttle:
    """Rate-limits password attempts, emails and reports."""

    def __init__(self, counters: Counters) -> None:
        self._counters = counters
        self._queue = PasswordCheckQueue()

    def slot(self, ip_address: str) -> AbstractAsyncContextManager[None]:
        """Return a context manager that limits concurrent password checks, in total and per IP."""
        return self._queue.slot(ip_address)

    @asynccontextmanager
    async def attempt(self, account: str, ip_address: str) -> AsyncIterator[None]:
        """Guard one password attempt. `UnauthenticatedError` in the block counts as a failure.

        Raises:
            TooManyRequestsError: the IP address or account is blocked, or no slot became free.
                Neither counts as a failure.
        """
        async with self.slot(ip_address):
            limits = await self._admit(account, ip_address)
            try:
                yield
            except UnauthenticatedError as error:
                _log("sign-in failed", account, code=error.code)
                await self._counters.add_failure(limits)
                raise

    async def count_as_failure(self, account: str, ip_address: str) -> None:
        """Count an attempt whose outcome is unknown. Raises like `attempt`."""
        async with self.slot(ip_address):
            await self._counters.add_failure(await self._admit(account, ip_address))
        _log("sign-in form submitted", account)

    async def _admit(self, account: str, ip_address: str) -> dict[str, Limit]:
        """Return the limits that apply to an attempt, unless one of them blocks it."""
        pair = _key("pair", account, ip_address)
        limits = {pair: ACCOUNT_AND_IP_LIMIT}
        if not await self._counters.is_known_address(pair):
            limits |= {
                _key("account", account): ACCOUNT_LIMIT,
                _key("address", ip_address): IP_LIMIT,
            }
        seconds = math.ceil((await self._counters.blocked_for(list(limits))).total_seconds())
        if seconds > 0:
            _log("sign-in throttled", account)
            raise TooManyRequestsError(
                f"too many wrong passwords; try again in {seconds} seconds", retry_after=seconds
            )
        return limits

    async def record_success(self, account: str, ip_address: str) -> None:
        """Reset the failure count for an account and IP address, and mark the address as known."""
        pair = _key("pair", account, ip_address)
        await self._counters.reset(pair)
        await self._counters.add_known_address(account, pair)

    async def check_mail_quota(self, kind: str, recipient: str) -> None:
        """Raise `TooManyRequestsError` if a recipient may get no more emails of a kind for now."""
        for key, limit in _mail_limits(kind, recipient).items():
            count, time_left = await self._counters.count(key)
            if count >= limit:
                raise _limit_error("mails", time_left)

    async def consume_mail_quota(self, kind: str, recipient: str, ip_address: str = "") -> None:
        """Count an email against the hourly quotas, whether or not the recipient has an account.

        Raises:
            TooManyRequestsError: the recipient or the IP address has reached its limit.
        """
        # A request that one quota rejects must not use up the other, which other people need.
        await self.check_mail_quota(kind, recipient)
        limits = {_key("mails-from", kind, ip_address): MAILS_PER_IP} if ip_address else {}
        await self._consume("mails", limits | _mail_limits(kind, recipient))

    async def _consume(
        self, subject: str, limits: Mapping[str, int], window: timedelta = HOUR
    ) -> None:
        """Increment the counters in order, and raise a 429 error at the first that is exceeded."""
        for key, limit in limits.items():
            count, time_left = await self._counters.increment(key, window)
            if count > limit:
                raise _limit_error(subject, time_left)

    async def consume_first_mail_quota(self, user_id: str, recipient: str) -> None:
        """Count a new account's verification email once, however often it is attempted.

        Raises:
            TooManyRequestsError: the recipient has reached its limit.
        """
        attempt, _ = await self._counters.increment(_key("first-mail-of", user_id), HOUR)
        if attempt == 1:
            await self.consume_mail_quota(VERIFICATION, recipient)

    async def record_failed_mail(self, kind: str, recipient: str) -> bool:
        """Count a failed send, which may still have been delivered. Return whether to retry."""
        count, _ = await self._counters.increment(_key("failed-mails-to", kind, recipient), HOUR)
        return count < MAILS_PER_RECIPIENT

    async def consume_invitation_quota(self, organization_id: str, email: str) -> None:
        """Count a team invitation against the organization's quotas.

        Raises:
            TooManyRequestsError: the organization has sent too many invitations to this address
                within an hour, or in total within a day.
        """
        to_mailbox = _key("invitations-to", organization_id, mailbox(email))
        await self._consume("mails", {to_mailbox: MAILS_PER_RECIPIENT})
        in_total = _key("invitations-from", organization_id)
        await self._consume("mails", {in_total: INVITATIONS_PER_DAY}, timedelta(days=1))

    async def consume_report_quota(
        self, ip_address: str, user_id: str | None, email: str | None
    ) -> None:
        """Count a report against the hourly quotas of its reporter and IP address.

        Visitors and signed-in users have separate quotas per IP address.

        Raises:
            TooManyRequestsError: a quota is exceeded.
        """
        limits = {}
        if user_id:
            limits[_key("reports-by", user_id)] = REPORTS_PER_REPORTER
        elif email:
            # Anyone can enter any email address, so it counts only together with the IP address.
            limits[_key("reports-by", mailbox(email), ip_address)] = REPORTS_PER_REPORTER
        group = "accounts" if user_id else "visitors"
        limits[_key("reports-from", group, ip_address)] = REPORTS_PER_IP
        await self._consume("reports", limits)

    async def consume_receipt_quota(self, email: str) -> bool:
        """Count a report against its address's daily quota. Return whether to send its emails."""
        key = _key("receipts-to", mailbox(email))
        count, _time_left = await self._counters.increment(key, timedelta(days=1))
        return count <= RECEIPTS_PER_DAY

    async def consume_registration_quota(self, ip_address: str, email: str) -> None:
        """Count an attempt to register. Each new account sends a verification email.

        Raises:
            TooManyRequestsError: the IP address has made too many attempts within an hour, or the
                verification email could not be sent because of the recipient's quota.
        """
        await self.check_mail_quota(VERIFICATION, email)
        limits = {_key("new-accounts-from", ip_address): REGISTRATIONS_PER_IP}
        await self._consume("sign-ups from this network", limits)

    async def delete_known_addresses(self, account: str) -> None:
        """Delete the IP addresses from which an account has signed in."""
        await self._counters.delete_known_addresses(account)


def unknown_account(name: str) -> str:
    """Return the key under which failures are counted for a name that no account has.

    The name is hashed, because users sometimes type their password into its field.
    """
    return UNKNOWN_PREFIX + _key(name)


def _log(event: str, account: str, **fields: object) -> None:
    account_id = None if account.startswith(UNKNOWN_PREFIX) else account
    security_log.event(event, account_id=account_id, **fields)


def _mail_limits(kind: str, recipient: str) -> dict[str, int]:
    limits = {_key("mails-to", kind, recipient): MAILS_PER_RECIPIENT}
    # Resets count only by exact address. Otherwise, requests for a variant that has no account
    # would use up the owner's quota without sending the owner a link.
    if kind != RESET:
        limits[_key("mails-to-mailbox", kind, mailbox(recipient))] = MAILS_PER_MAILBOX
    return limits


def _limit_error(subject: str, time_left: timedelta) -> TooManyRequestsError:
    seconds = max(math.ceil(time_left.total_seconds()), 1)
    message = f"too many {subject}; try again in {seconds} seconds"
    return TooManyRequestsError(message, retry_after=seconds)


def _key(*parts: str) -> str:
    """Hash the parts of a counter key, so that IP and email addresses are not stored in clear."""
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()
