"""Probes: live (the process runs), ready (dependencies answer), serving (may get traffic)."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Collection, Mapping

from services.contracts.errors import RefusedError
from services.kit.runtime import logs, metrics

Check = Callable[[], Awaitable[object]]

CHECK_SECONDS = 2.0
REFRESH_INTERVAL_SECONDS = 0.5
# Anybody may ask; what exactly a driver says is for the log.
UNUSABLE = "does not answer as it should"

log = logs.get(__name__)


class Health:
    """Asks the dependencies of one service, at most once per half second.

    Args:
        service: label of the metrics.
        checks: a coroutine function per dependency that raises when it is not usable.
        optional: dependencies without which requests are served all the same.
    """

    def __init__(
        self, service: str, checks: Mapping[str, Check], *, optional: Collection[str] = ()
    ) -> None:
        self._service = service
        self._optional = optional
        self._checks = dict(checks)
        self._lock = asyncio.Lock()
        self._verdict: dict[str, str | None] = {}
        self._checked_at = float("-inf")
        self._has_been_ready = False
        self.prepared = False
        self.draining = False

    @property
    def state(self) -> str:
        """What the process itself says: ``starting`` until it is prepared, ``draining`` at last."""
        if self.draining:
            return "draining"
        return "OK" if self.prepared else "starting"

    async def serving(self) -> bool:
        """Tell whether requests should come to this process.

        Every dependency that is not optional has to have answered once, so that a wrong setting
        stops a rollout. After that an outage does not take the process out: all replicas share the
        dependency, and without any of them clients would not even get errors. It is still checked,
        for the metric.
        """
        found = await self.dependencies()
        away = any(error for name, error in found.items() if name not in self._optional)
        if self.state == "OK" and not away:
            self._has_been_ready = True
        return self._has_been_ready and not self.draining

    async def dependencies(self) -> dict[str, str | None]:
        """Return per dependency ``None`` when it answers, else why not."""
        async with self._lock:
            if time.monotonic() - self._checked_at > REFRESH_INTERVAL_SECONDS:
                names = list(self._checks)
                errors = await asyncio.gather(*(self._ask(name) for name in names))
                self._verdict = dict(zip(names, errors, strict=True))
                self._checked_at = time.monotonic()
            return self._verdict

    async def _ask(self, name: str) -> str | None:
        try:
            async with asyncio.timeout(CHECK_SECONDS):
                await self._checks[name]()
        except TimeoutError:
            error: str | None = f"no answer within {CHECK_SECONDS:g} s"
            self._log(name, error)
        except Exception as failure:  # noqa: BLE001 - whatever a dependency raises, it is not usable
            error = failure.message if isinstance(failure, RefusedError) else UNUSABLE
            self._log(name, repr(failure)[:500])
        else:
            error = None
        metrics.DEPENDENCY_UP.labels(self._service, name).set(error is None)
        return error

    def _log(self, name: str, error: object) -> None:
        # A process that starts is still connecting, and does not wait for what is optional.
        is_expected = name in self._optional and not self._has_been_ready
        write = log.info if is_expected else log.warning
        write("a dependency is not usable", dependency=name, error=error)
