"""Runs the rounds of a scenario on one or two stacks and turns the samples into figures."""

from collections.abc import Awaitable, Callable, Sequence
from contextlib import AbstractAsyncContextManager, AsyncExitStack

from benchmarks.measuring import interleave
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Comparison, Figure

# The values of one round, by label and unit.
Sample = dict[tuple[str, str], float]
Round = Callable[[], Awaitable[Sample]]
# Prepares a stack and yields, by operation name, the function that measures one round.
Scenario = Callable[[Environment], AbstractAsyncContextManager[dict[str, Round]]]


async def run(scenario: Scenario, envs: Sequence[Environment], rounds: int) -> list[Figure]:
    """Measure each operation of a scenario, alternating between the stacks after a warm-up."""
    measured: list[Figure] = []
    async with AsyncExitStack() as stack:
        prepared = {
            str(env.servers.checkout): await stack.enter_async_context(scenario(env))
            for env in envs
        }
        for name in next(iter(prepared.values())):
            variants = {checkout: operations[name] for checkout, operations in prepared.items()}
            samples = await interleave.interleaved(variants, rounds)
            measured += figures(name, *samples.values())
    return measured


def figures(name: str, samples: Sequence[Sample], other: Sequence[Sample] = ()) -> list[Figure]:
    """Return one figure per label, compared with the other commit's samples if there are any."""
    measured: list[Figure] = []
    for key in sorted({key for sample in (*samples, *other) for key in sample}):
        label, unit = key
        values = [sample.get(key, 0) for sample in samples]
        if other:
            other_values = [sample.get(key, 0) for sample in other]
            measured.append(Comparison(f"{name}, {label}", values, unit, other=other_values))
        else:
            measured.append(Figure(f"{name}, {label}", values, unit))
    return measured
