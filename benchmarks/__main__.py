"""Run benchmarks by name, or all of them: ``python -m benchmarks [NAME ...]``."""

import argparse
import asyncio
import importlib
import signal
import sys
import time

from benchmarks import ROOT
from benchmarks.measuring import results
from benchmarks.measuring.environment import running_environment
from benchmarks.measuring.results import Figure

NAMES = (
    "idle",
    "accounts",
    "commands",
    "reads",
    "cached",
    "tokens",
    "writes",
    "outbox",
    "search",
    "search.costs",
    "feed",
    "interactions",
    "interactions.erasure",
    "sockets",
    "live",
    "sales",
    "rush",
)
RESULTS = ROOT / ".cache" / "benchmarks"


async def run(names: list[str]) -> list[Figure]:
    """Run benchmarks on one set of servers and show what they find."""
    if task := asyncio.current_task():  # or `timeout` would leave the servers' children running
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
    every: list[Figure] = []
    async with running_environment() as env:
        for name in names:
            module = importlib.import_module(f"benchmarks.{name}")
            started = time.monotonic()
            found: list[Figure] = await module.measure(env)
            results.show(f"{name}, {time.monotonic() - started:.0f} s", found)
            results.store(RESULTS / f"{name}.json", found)
            every += found
    return every


def main() -> int:
    """Return 0 if every figure keeps to its bar."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(NAMES))
    given = parser.parse_args().names
    unknown = sorted(set(given) - set(NAMES))
    if unknown:
        parser.error(f"unknown: {', '.join(unknown)}; there are {', '.join(NAMES)}")
    broken = [one for one in asyncio.run(run(given or list(NAMES))) if not one.holds]
    for one in broken:
        sys.stderr.write(f"{one.name}: {one.median:.3g} breaks the bar\n")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
