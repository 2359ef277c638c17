"""Metadata-only watch that detects changes to objects without reading their contents."""

import asyncio
from collections.abc import AsyncIterator
from typing import Any

import msgspec

from eventonight_operator.kube.client import Kube, KubeError
from eventonight_operator.runtime import backoff, logs

BOOKMARK = "BOOKMARK"
ERROR = "ERROR"
DELETED = "DELETED"

log = logs.get(__name__)


class Change(msgspec.Struct, frozen=True):
    """Notification that a Kubernetes object was created, updated or deleted.

    Args:
        name: Name of the object.
        version: The object's resourceVersion.
        gone: Whether the object was deleted.
    """

    name: str
    version: str
    gone: bool


async def changes(kube: Kube, kind: str) -> AsyncIterator[Change]:
    """Yield all existing objects of a kind and then every change, reconnecting as needed."""
    version = ""
    failures = 0
    while True:
        # A watch counts as failed until its first event, so one that closes early is backed off.
        failures += 1
        try:
            async for event in kube.watch_metadata(kind, version):
                if event["type"] == ERROR:
                    # The resourceVersion has expired, so restart the watch from the current state.
                    version = ""
                    break
                version = str(event["object"]["metadata"]["resourceVersion"])
                failures = 0
                if event["type"] != BOOKMARK:
                    yield _change(event)
        except KubeError as error:
            log.warning("watch failed, will reconnect", kind=kind, error=repr(error))
        await asyncio.sleep(backoff.delay_after(failures))


def _change(event: dict[str, Any]) -> Change:
    metadata = event["object"]["metadata"]
    return Change(metadata["name"], metadata["resourceVersion"], event["type"] == DELETED)
