"""Workaround for a PyMongo deadlock on Python 3.11.

PyMongo waits on its conditions with `asyncio.wait_for`, which runs the wait in a separate task
before Python 3.12. If the caller is cancelled while that task re-acquires the condition's lock, the
lock is never released and every later database operation hangs.

tests/kit/storage/test_pymongo_patch.py reproduces the deadlock, and fails once PyMongo no longer
needs the workaround. Delete this module then, or when Python 3.11 is no longer supported.
"""

import sys

import pymongo.lock

from services.kit.runtime import cancellation


def apply() -> None:
    """Make PyMongo wait for locks in the calling task. Does nothing on Python 3.12 or newer."""
    if sys.version_info < (3, 12):
        vars(pymongo.lock)["wait_for"] = cancellation.wait_for
