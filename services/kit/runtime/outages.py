"""Distinguishes temporary dependency outages from permanent failures."""

from functools import singledispatch


@singledispatch
def is_outage(error: BaseException) -> bool:
    """Return whether an error indicates a temporary outage, so that a retry may succeed.

    Driver modules register their own error types, so this module imports no driver.
    """
    return isinstance(error, TimeoutError)
