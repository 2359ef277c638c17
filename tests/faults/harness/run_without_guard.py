"""Runs a service with one consistency mechanism disabled, as a negative control for tests.

Usage: ``python -m faults.harness.run_without_guard inbox run users``. Crash points work as
described in `crash_points`.
"""

import asyncio
import importlib
import os
import sys
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

from faults.harness import crash_points


async def _noop(*_: Any, **__: Any) -> None:
    await asyncio.sleep(0)


async def _always_true(*_: Any) -> bool:
    return True


async def _without_transaction(_: object, work: Callable[[], Awaitable[Any]]) -> Any:
    return await work()


STUBS: dict[str, dict[str, dict[str, Any]]] = {
    "inbox": {"messaging.inbox.Inbox": {"claim": _noop}},
    "lease": {"storage.leases.Lease": {"claim": _always_true}},
    "transaction": {"storage.mongo.Mongo": {"transaction": _without_transaction}},
    "silence": {"caching.change_stream.ChangeStream": {"is_up_to_date": property(lambda _: True)}},
    "intents": {"storage.intents.Intents": {"open": _noop, "close": _always_true}},
}


def disable_guard(guard: str) -> None:
    """Disable a consistency mechanism by replacing its methods with stubs."""
    for class_path, methods in STUBS[guard].items():
        module, _, name = class_path.rpartition(".")
        owner = getattr(importlib.import_module(f"services.kit.{module}"), name)
        for method, stub in methods.items():
            assert hasattr(owner, method), f"{class_path}.{method} does not exist"
            setattr(owner, method, stub)


if __name__ == "__main__":
    disable_guard(sys.argv[1])
    crash_points.install(Path(os.environ["CRASH_POINTS"]))
    from services.__main__ import main

    sys.exit(main(sys.argv[2:]))
