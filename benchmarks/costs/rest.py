"""MongoDB commands and CPU time per second of a stack that receives no requests."""

import asyncio
import time

from benchmarks.costs import rounds
from benchmarks.costs.meter import open_meter
from benchmarks.costs.rounds import Sample
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Figure

# Polling loops need this long to back off to their longest interval.
SETTLE_SECONDS = 30
# In older commits, a new outbox relay watches for other replicas during its first two minutes.
MIN_UPTIME_SECONDS = 130
# A shorter round would miss the jobs that run once a minute.
ROUND_SECONDS = 60


async def measure(*envs: Environment) -> list[Figure]:
    """Measure all stacks during the same minute."""
    uptime = time.time() - envs[-1].servers.supervisor.states["events"].since
    await asyncio.sleep(max(SETTLE_SECONDS, MIN_UPTIME_SECONDS - uptime))
    samples = await asyncio.gather(*map(_at_rest, envs))
    return rounds.figures("one second at rest", *([sample] for sample in samples))


async def _at_rest(env: Environment) -> Sample:
    async with open_meter(env) as meter:
        start = await meter.snapshot()
        await asyncio.sleep(ROUND_SECONDS)
        end = await meter.snapshot()
        return meter.cost(start, end, end.seconds - start.seconds)
