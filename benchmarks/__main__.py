"""Run benchmarks by name, or all of them: ``python -m benchmarks [NAME ...]``."""

import argparse
import asyncio
import importlib
import signal
import sys
import time
import traceback
from contextlib import AsyncExitStack
from pathlib import Path
from subprocess import CalledProcessError

from benchmarks import ROOT
from benchmarks.measuring import checkouts, medians, results
from benchmarks.measuring.environment import Environment, running_environments
from benchmarks.measuring.results import Figure

COSTS = ("costs.reads", "costs.rush", "costs.writes", "costs.rest")
ONSALE = ("onsale.email", "onsale.replicas", "onsale.search", "onsale.crowd", "onsale.campaign")
GROUPS = {"costs": COSTS, "onsale": ONSALE}
# These benchmarks can run another commit side by side.
COMPARABLE = (*COSTS, "onsale.email")
NAMES = (
    "idle",
    "accounts",
    *COSTS,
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
    "reports",
    "rush",
    *ONSALE,
    "backup",
    "sizes",
)
# Stops a benchmark that hangs. It is not a performance threshold.
TIMEOUT_SECONDS = 30 * 60


async def run(names: list[str], source_trees: list[Path], *, breakdown: bool) -> list[str]:
    """Run benchmarks on one stack per source tree and return the names of those that failed."""
    if task := asyncio.current_task():
        # Without this handler, SIGTERM would leave the servers running.
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
    failed = []
    envs: list[Environment] = []
    async with AsyncExitStack() as stack:
        for name in names:
            _print(f"== {name}")
            medians.results_path(name).unlink(missing_ok=True)
            started = time.monotonic()
            try:
                if not envs:
                    await stack.aclose()
                    envs = await stack.enter_async_context(
                        running_environments(source_trees, breakdown=breakdown)
                    )
                    _print(f"stack started in {time.monotonic() - started:.0f} s")
                    started = time.monotonic()
                passed = await _run_benchmark(name, envs)
            except Exception:  # noqa: BLE001 - the remaining benchmarks must still run
                _print(traceback.format_exc())
                passed = False
                # A crash may leave the stack broken, so the next benchmark starts a new one.
                envs = []
            status = "passed" if passed else "FAILED"
            _print(f"{name} {status} in {time.monotonic() - started:.0f} s\n")
            if not passed:
                failed.append(name)
    return failed


async def _run_benchmark(name: str, envs: list[Environment]) -> bool:
    """Measure, store and print the figures of one benchmark. Return True if all passed."""
    module = importlib.import_module(f"benchmarks.{name}")
    recorded = medians.load().get(name, {})
    async with asyncio.timeout(TIMEOUT_SECONDS):
        await asyncio.gather(*(env.reset() for env in envs))
        figures: list[Figure] = await module.measure(*envs)
    medians.store_results(name, figures)
    verdicts = [results.evaluate(figure, recorded) for figure in figures]
    for figure, verdict in zip(figures, verdicts, strict=True):
        _print(results.describe(figure, verdict))
    return all(verdict.passed for verdict in verdicts)


def _print(line: str) -> None:
    print(line, flush=True)  # noqa: T201 - command-line output


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(NAMES))
    parser.add_argument(
        "--record",
        action="store_true",
        help="copy the medians of the latest run to medians.json instead of measuring",
    )
    parser.add_argument("--against", metavar="COMMIT", help="compare the figures with this commit")
    parser.add_argument(
        "--breakdown",
        action="store_true",
        help="list the MongoDB commands of the costs by service, name and collection",
    )
    return parser


def main() -> int:
    """Run the command. Return 1 if a benchmark crashed, regressed or failed a check."""
    parser = _parser()
    arguments = parser.parse_args()
    names: list[str] = []
    for name in arguments.names or NAMES:
        names += GROUPS.get(name, [name])
    if unknown := sorted(set(names) - set(NAMES)):
        parser.error(f"unknown benchmarks: {', '.join(unknown)} (choose from {', '.join(NAMES)})")
    if arguments.record:
        if missing := [name for name in names if not medians.results_path(name).exists()]:
            parser.error(f"no results to record, run these first: {' '.join(missing)}")
        medians.record(names)
        return 0
    source_trees = [ROOT]
    if arguments.against:
        if set(names) - set(COMPARABLE):
            parser.error(f"--against works only with these benchmarks: {', '.join(COMPARABLE)}")
        try:
            source_trees.append(checkouts.export(arguments.against))
        except CalledProcessError:
            parser.error(f"--against: cannot export the commit {arguments.against}")
    failed = asyncio.run(run(names, source_trees, breakdown=arguments.breakdown))
    if failed:
        _print(f"Failed: {' '.join(failed)}")
    _print(f"{len(names) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
