"""Dependency checks and process state for the health endpoints."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Collection, Mapping

from services.contracts.errors import RefusedError
from services.kit.runtime import logs, metrics

Check = Callable[[], Awaitable[object]]

CHECK_SECONDS = 2.0
REFRESH_INTERVAL_SECONDS = 0.5
# Health endpoints are public, so they return this generic message. Driver errors are only logged.
GENERIC_ERROR = "unexpected response"

log = logs.get(__name__)


class Health:
    """Checks a service's dependencies and caches the results for half a second.

    Args:
        service: Service name for metric labels.
        checks: For each dependency, an async function that raises if the dependency is unavailable.
        optional: Dependencies that are not required for receiving traffic.
    """

    def __init__(
        self, service: str, checks: Mapping[str, Check], *, optional: Collection[str] = ()
    ) -> None:
        self._service = service
        self._optional = optional
        self._checks = dict(checks)
        self._lock = asyncio.Lock()
        self._results: dict[str, str | None] = {}
        self._checked_at = float("-inf")
        self._has_been_ready = False
        self.prepared = False
        self.draining = False

    @property
    def state(self) -> str:
        """The process's lifecycle state: ``starting``, ``OK`` or ``draining``."""
        if self.draining:
            return "draining"
        return "OK" if self.prepared else "starting"

    async def serving(self) -> bool:
        """Return whether this service instance should receive traffic.

        All required dependencies must have been reachable once, so that a wrong setting stops a
        rollout. A later outage does not change the result: all instances share the dependency, and
        removing them all would leave none to return errors. The result is false during shutdown.
        """
        errors = await self.dependencies()
        has_outage = any(error for name, error in errors.items() if name not in self._optional)
        if self.state == "OK" and not has_outage:
            self._has_been_ready = True
        return self._has_been_ready and not self.draining

    async def dependencies(self) -> dict[str, str | None]:
        """Return each dependency's error message, or ``None`` for a healthy dependency."""
        async with self._lock:
            if time.monotonic() - self._checked_at > REFRESH_INTERVAL_SECONDS:
                names = list(self._checks)
                errors = await asyncio.gather(*(self._run_check(name) for name in names))
                self._results = dict(zip(names, errors, strict=True))
                self._checked_at = time.monotonic()
            return self._results

    async def _run_check(self, name: str) -> str | None:
        try:
            async with asyncio.timeout(CHECK_SECONDS):
                await self._checks[name]()
        except TimeoutError:
            error: str | None = f"no answer within {CHECK_SECONDS:g} s"
            self._log(name, error)
        except Exception as failure:  # noqa: BLE001 - any error means unavailable
            error = failure.message if isinstance(failure, RefusedError) else GENERIC_ERROR
            self._log(name, repr(failure)[:500])
        else:
            error = None
        metrics.DEPENDENCY_UP.labels(self._service, name).set(error is None)
        return error

    def _log(self, name: str, error: object) -> None:
        # During startup, optional dependencies may still be connecting.
        is_expected = name in self._optional and not self._has_been_ready
        write = log.info if is_expected else log.warning
        write("dependency unavailable", dependency=name, error=error)
