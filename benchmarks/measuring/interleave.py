"""Alternates between the variants of a benchmark, so that machine noise affects all equally."""

from collections.abc import Awaitable, Callable, Mapping
from typing import TypeVar

T = TypeVar("T")

ROUNDS = 7


async def interleaved(
    variants: Mapping[str, Callable[[], Awaitable[T]]], rounds: int = ROUNDS
) -> dict[str, list[T]]:
    """Measure each variant once per round, after one warm-up round.

    Returns:
        The results of all rounds, in order, by variant name.
    """
    measurements: dict[str, list[T]] = {name: [] for name in variants}
    for round_number in range(rounds + 1):
        for name, variant in variants.items():
            measured = await variant()
            if round_number:
                measurements[name].append(measured)
    return measurements
