"""Run benchmarks by name, or all of them: ``python -m benchmarks [NAME ...]``."""

import argparse
import asyncio
import importlib
import signal
import sys
import time
import traceback
from contextlib import AsyncExitStack

from benchmarks.measuring import medians, results
from benchmarks.measuring.environment import Environment, running_environment
from benchmarks.measuring.results import Figure

NAMES = (
    "idle",
    "accounts",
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
# Stops a benchmark that hangs. It is not a performance threshold.
TIMEOUT_SECONDS = 30 * 60


async def run(names: list[str]) -> list[str]:
    """Run benchmarks on a shared stack and return the names of those that failed."""
    if task := asyncio.current_task():
        # Without this handler, SIGTERM would leave the servers running.
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
    failed = []
    env: Environment | None = None
    async with AsyncExitStack() as stack:
        for name in names:
            _print(f"== {name}")
            medians.results_path(name).unlink(missing_ok=True)
            started = time.monotonic()
            try:
                if env is None:
                    await stack.aclose()
                    env = await stack.enter_async_context(running_environment())
                    _print(f"stack started in {time.monotonic() - started:.0f} s")
                    started = time.monotonic()
                passed = await _run_benchmark(name, env)
            except Exception:  # noqa: BLE001 - the remaining benchmarks must still run
                _print(traceback.format_exc())
                passed = False
                # A crash may leave the stack broken, so the next benchmark starts a new one.
                env = None
            status = "passed" if passed else "FAILED"
            _print(f"{name} {status} in {time.monotonic() - started:.0f} s\n")
            if not passed:
                failed.append(name)
    return failed


async def _run_benchmark(name: str, env: Environment) -> bool:
    """Measure, store and print the figures of one benchmark. Return True if all passed."""
    module = importlib.import_module(f"benchmarks.{name}")
    recorded = medians.load().get(name, {})
    async with asyncio.timeout(TIMEOUT_SECONDS):
        await env.reset()
        figures: list[Figure] = await module.measure(env)
    medians.store_results(name, figures)
    verdicts = [results.evaluate(figure, recorded) for figure in figures]
    for figure, verdict in zip(figures, verdicts, strict=True):
        _print(results.describe(figure, verdict))
    return all(verdict.passed for verdict in verdicts)


def _print(line: str) -> None:
    print(line, flush=True)  # noqa: T201 - command-line output


def main() -> int:
    """Run the command. Return 1 if a benchmark crashed, regressed or failed a check."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(NAMES))
    parser.add_argument(
        "--record",
        action="store_true",
        help="copy the medians of the latest run to medians.json instead of measuring",
    )
    arguments = parser.parse_args()
    names = arguments.names or list(NAMES)
    if unknown := sorted(set(names) - set(NAMES)):
        parser.error(f"unknown benchmarks: {', '.join(unknown)} (choose from {', '.join(NAMES)})")
    if arguments.record:
        if missing := [name for name in names if not medians.results_path(name).exists()]:
            parser.error(f"no results to record, run these first: {' '.join(missing)}")
        medians.record(names)
        return 0
    failed = asyncio.run(run(names))
    if failed:
        _print(f"Failed: {' '.join(failed)}")
    _print(f"{len(names) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
