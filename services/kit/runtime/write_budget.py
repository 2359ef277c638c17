"""Limits the writes of one transaction, so that a large job runs in several passes.

Each step of a job takes its rows from the current budget. Once a step is truncated, later steps get
no rows, so the steps complete in order. There is no limit outside a `limited` block.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Final, TypeVar

# Writing this many rows takes about a tenth of the transaction timeout on a slow machine.
ROWS_PER_PASS = 1_000
# Costs relative to one small row in a bulk write. LARGE_ROW is for a row with many indexes, and
# ROUND_TRIPS for a row that needs its own database commands.
LARGE_ROW: Final = 5
ROUND_TRIPS: Final = 20
ROWS_PER_SHORT_PASS: Final = 2 * ROUND_TRIPS
T = TypeVar("T")


@dataclass
class Budget:
    """How many more rows a transaction may write. ``is_exceeded`` means work was left over."""

    left: int
    is_exceeded: bool = False


_current: ContextVar[Budget | None] = ContextVar("write_budget", default=None)
_is_short: ContextVar[bool] = ContextVar("write_budget_is_short", default=False)


@contextmanager
def shortened() -> Iterator[None]:
    """Use a smaller write budget in this block, because long transactions lose write conflicts."""
    token = _is_short.set(True)
    try:
        yield
    finally:
        _is_short.reset(token)


@contextmanager
def limited() -> Iterator[Budget]:
    """Limit how many rows bulk operations may write in the block, and yield the `Budget`."""
    budget = Budget(ROWS_PER_SHORT_PASS if _is_short.get() else ROWS_PER_PASS)
    token = _current.set(budget)
    try:
        yield budget
    finally:
        _current.reset(token)


def affordable(cost: int) -> int | None:
    """Return how many more rows the transaction may write, or ``None`` if there is no limit.

    `cost` is the weight of each row, where a small row in a bulk write weighs 1.
    """
    budget = _current.get()
    return None if budget is None else budget.left // cost


def take(rows: Sequence[T], cost: int) -> Sequence[T]:
    """Return the leading rows that fit in the write budget, and deduct their cost.

    The caller must update or delete the returned rows, so that the next pass skips them.
    """
    taken = rows[: affordable(cost)]
    if budget := _current.get():
        budget.is_exceeded |= len(taken) < len(rows)
        budget.left = 0 if budget.is_exceeded else budget.left - cost * len(taken)
    return taken
