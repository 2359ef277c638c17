"""How often somebody may be wrong: failures are counted by address and account.

Keycloak's own guard counts by account alone, so that whoever guesses keeps the owner out, and it
refuses right passwords that come at the same moment. Here, before Keycloak is asked, a guesser is
slowed down where they come from. An address that somebody signed in from before stays open to them,
however many others guess.
"""

import hashlib
import math
from collections.abc import AsyncIterator, Mapping
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from datetime import timedelta
from typing import Final, Protocol

import msgspec

from services.contracts.errors import TooManyRequestsError, UnauthenticatedError
from services.users.application.fair_turns import FairTurns

VERIFICATION = "verification"
RESET = "reset"
MAILS_TO_TARGET = 3
MAILS_FROM_ADDRESS = 30


class Limit(msgspec.Struct, frozen=True):
    """How many failures are free, and how long the next one then waits; each doubles the wait.

    Failures are forgotten a `window` after the last one, or after the first if it `is_fixed`.
    """

    free: int
    first: timedelta
    longest: timedelta
    window: timedelta
    is_fixed: bool = False


HOUR = timedelta(hours=1)
PAIR: Final = Limit(5, timedelta(seconds=10), timedelta(minutes=15), HOUR)
ACCOUNT: Final = Limit(50, timedelta(seconds=30), timedelta(minutes=5), HOUR)
# A club's guests share an address, so it is free to be wrong often; one who tries a password on
# many accounts is stopped nevertheless.
ADDRESS: Final = Limit(300, timedelta(seconds=30), timedelta(minutes=5), HOUR, is_fixed=True)


class Counters(Protocol):
    """The counters, shared by all replicas, and the addresses people signed in from."""

    async def count(self, key: str, window: timedelta) -> tuple[int, timedelta]:
        """Count one more, and return how many there are and when their window ends."""
        ...

    async def wait(self, keys: list[str]) -> timedelta:
        """Return how long the last of these is still blocked."""
        ...

    async def add(self, limits: Mapping[str, Limit]) -> None:
        """Count one failure for each key."""
        ...

    async def forget(self, key: str) -> None:
        """Begin a counter anew."""
        ...

    async def know(self, account: str, key: str) -> None:
        """Remember a mark of an account."""
        ...

    async def knows(self, key: str) -> bool:
        """Tell whether a mark is remembered."""
        ...

    async def forget_account(self, account: str) -> None:
        """Forget every mark of an account."""
        ...


class Throttle:
    """Lets tries of a password through, or says how long to wait."""

    def __init__(self, counters: Counters) -> None:
        self._counters = counters
        self._turns = FairTurns()

    def turn(self, address: str) -> AbstractAsyncContextManager[None]:
        """Return the time in which an address may have passwords hashed; see `FairTurns`."""
        return self._turns.turn(address)

    @asynccontextmanager
    async def attempt(self, account: str, address: str) -> AsyncIterator[None]:
        """Let one try through; `UnauthenticatedError` inside the block counts as a failure.

        Raises:
            TooManyRequestsError: too many failures from this address, or for this account, or too
                many tries at once; who did not get their turn has not failed.
        """
        pair = _key("pair", account, address)
        async with self.turn(address):
            limits = {pair: PAIR}
            if not await self._counters.knows(pair):
                limits |= {_key("account", account): ACCOUNT, _key("address", address): ADDRESS}
            await self._check(list(limits))
            try:
                yield
            except UnauthenticatedError:
                await self._counters.add(limits)
                raise

    async def _check(self, keys: list[str]) -> None:
        seconds = math.ceil((await self._counters.wait(keys)).total_seconds())
        if seconds > 0:
            raise TooManyRequestsError(
                f"too many wrong passwords; try again in {seconds} seconds", retry_after=seconds
            )

    async def signed_in(self, account: str, address: str) -> None:
        """Keep an address open to somebody who proved to be the account's owner there."""
        pair = _key("pair", account, address)
        await self._counters.forget(pair)
        await self._counters.know(account, pair)

    async def may_mail(self, kind: str, target: str, address: str = "") -> bool:
        """Tell whether a target may get one more mail of a kind, asked for from an address.

        Raises:
            TooManyRequestsError: too many were asked for from there, whoever they were for.
        """
        if address:
            count, left = await self._counters.count(_key("mails-from", address), HOUR)
            if count > MAILS_FROM_ADDRESS:
                raise too_many_mails(left)
        count, _ = await self._counters.count(_key("mails-to", kind, target), HOUR)
        return count <= MAILS_TO_TARGET

    async def mail_failed(self, kind: str, target: str) -> bool:
        """Leave a target its mails after one that did not go; tell whether to try once more."""
        count, _ = await self._counters.count(_key("failed-mails-to", kind, target), HOUR)
        if count <= MAILS_TO_TARGET:  # it may have gone all the same
            await self._counters.forget(_key("mails-to", kind, target))
        return count < MAILS_TO_TARGET

    async def registered(self, target: str, address: str) -> None:
        """Count the mail that verifies a new account, apart from those that people ask for.

        From where too many were caused, the account gets none: those of its first hour count as
        sent, and its owner asks for one later.
        """
        count, _ = await self._counters.count(_key("new-accounts-from", address), HOUR)
        if count > MAILS_FROM_ADDRESS:
            for _ in range(MAILS_TO_TARGET):
                await self._counters.count(_key("mails-to", VERIFICATION, target), HOUR)

    async def forget(self, account: str) -> None:
        """Forget where somebody signed in from."""
        await self._counters.forget_account(account)


def too_many_mails(left: timedelta) -> TooManyRequestsError:
    """Return the refusal of one more mail."""
    seconds = max(math.ceil(left.total_seconds()), 1)
    return TooManyRequestsError(
        f"too many mails; try again in {seconds} seconds", retry_after=seconds
    )


def _key(*parts: str) -> str:
    """Return what is stored instead of an address and an account."""
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()
