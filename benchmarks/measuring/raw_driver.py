"""PyMongo as it is shipped, for floors in a process that has imported the kit."""

from collections.abc import Iterator
from contextlib import contextmanager

from pymongo import network_layer
from pymongo.asynchronous import pool

from services.kit.storage import pymongo_patch


@contextmanager
def raw_driver() -> Iterator[None]:
    """Have the process send and receive commands without `pymongo_patch` for a block's length."""
    for name in ("async_sendall", "async_receive_message"):
        vars(pool)[name] = vars(network_layer)[name]
    try:
        yield
    finally:
        pymongo_patch.apply()
