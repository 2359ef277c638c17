"""Tells a dependency that cannot serve for now from a failure that another try would not mend."""

from functools import singledispatch


@singledispatch
def is_outage(error: BaseException) -> bool:
    """Tell whether trying again later makes sense.

    The module that wraps a driver registers its errors here, so that a service without that driver
    does not import it.
    """
    return isinstance(error, TimeoutError)
