"""Keeps release 0.2.0 away from the data that it would not honour (ADR 148)."""

import asyncio

from services.contracts.errors import UnavailableError
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.core.storage.upgrade import MongoUpgrade

CHECK_SECONDS = 1.0
# After a failover, a running pod needs a few seconds to connect to the new primary.
QUIET_CHECKS = 10

log = logs.get(__name__)


class Upgrade:
    """Finalizes the upgrade from release 0.2.0, which can be rolled back until then."""

    def __init__(self, repository: MongoUpgrade, clock: Clock = utc_now) -> None:
        self._repository = repository
        self._clock = clock
        self._checks_left = 0

    async def finalize(self, cause: str) -> None:
        """Ensure that no pod of release 0.2.0 runs, and that none can start.

        Call this outside a transaction, before an operation that release 0.2.0 would not honour.

        Raises:
            UnavailableError: a pod of release 0.2.0 is running.
        """
        block = await self._repository.get_block()
        if block is not None and block.is_final:
            return
        await self._check_no_old_pods()
        await self.block_rollback(cause)
        # A pod can have started between the first check and the block.
        await self._check_no_old_pods()
        await self._repository.mark_final()
        log.info("upgrade finalized", cause=cause)

    async def block_rollback(self, cause: str) -> None:
        """Prevent release 0.2.0 from starting. Use this for a safeguard that must not wait."""
        await self._repository.add_block(cause, self._clock())

    async def _check_no_old_pods(self) -> None:
        if self._checks_left or await self._repository.has_old_pods():
            raise UnavailableError("the site is being upgraded: try again in a few minutes")

    async def check_old_pods(self) -> bool:
        """Look for pods of release 0.2.0, and return whether one may still be running."""
        if await self._repository.has_old_pods():
            self._checks_left = QUIET_CHECKS
        elif self._checks_left:
            self._checks_left -= 1
        return self._checks_left > 0

    async def watch(self) -> None:
        """Follow the pods of release 0.2.0 that run beside this one, until they have stopped."""
        while await self.check_old_pods():  # noqa: ASYNC110 - MongoDB must be polled
            await asyncio.sleep(CHECK_SECONDS)
        await asyncio.Event().wait()  # A job that returns is restarted.
