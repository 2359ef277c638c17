"""A budget of writes: work that may be too much for one transaction is done in several passes.

Each step takes its rows from the budget around it. Once one step is cut short, all later ones get
nothing, so steps end in their order. Outside of `limited` nothing is cut.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Final, TypeVar

# A tenth of the time that a transaction has, on a slow machine.
ROWS_PER_PASS = 1_000
# Costs, in small rows of a bulk write: a row with many indexes, and one with commands of its own.
LARGE_ROW: Final = 5
ROUND_TRIPS: Final = 20
ROWS_PER_SHORT_PASS: Final = 2 * ROUND_TRIPS
T = TypeVar("T")


@dataclass
class Budget:
    """What is left to write, and whether more was asked for: then another pass has to follow."""

    left: int
    is_exceeded: bool = False


_current: ContextVar[Budget | None] = ContextVar("write_budget", default=None)
_is_short: ContextVar[bool] = ContextVar("write_budget_is_short", default=False)


@contextmanager
def shortened() -> Iterator[None]:
    """Make the passes inside short: a long one never gets to a busy row before somebody else."""
    token = _is_short.set(True)
    try:
        yield
    finally:
        _is_short.reset(token)


@contextmanager
def limited() -> Iterator[Budget]:
    """Yield the budget of one pass."""
    budget = Budget(ROWS_PER_SHORT_PASS if _is_short.get() else ROWS_PER_PASS)
    token = _current.set(budget)
    try:
        yield budget
    finally:
        _current.reset(token)


def affordable(cost: int) -> int | None:
    """Return how many rows of a cost may still be written, ``None`` for any number."""
    budget = _current.get()
    return None if budget is None else budget.left // cost


def take(rows: Sequence[T], cost: int) -> Sequence[T]:
    """Return the first rows that this pass can write; the next pass must not find them again."""
    taken = rows[: affordable(cost)]
    if budget := _current.get():
        budget.is_exceeded |= len(taken) < len(rows)
        budget.left = 0 if budget.is_exceeded else budget.left - cost * len(taken)
    return taken
