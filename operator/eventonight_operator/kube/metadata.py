"""Watch of the metadata of a kind's objects: it tells that one changed, never what is in it."""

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
    """An object that was made, changed or deleted.

    Args:
        name: the object's name.
        version: its resourceVersion.
        gone: whether it was deleted.
    """

    name: str
    version: str
    gone: bool


async def changes(kube: Kube, kind: str) -> AsyncIterator[Change]:
    """Yield what there is, then every change for ever; a watch that ends goes on where it was."""
    version = ""
    failures = 0
    while True:
        # Until it has told of something: one that ends at once is not opened again and again.
        failures += 1
        try:
            async for event in kube.watch_metadata(kind, version):
                if event["type"] == ERROR:
                    # The version is too old to go on from: begin with what there is now.
                    version = ""
                    break
                version = str(event["object"]["metadata"]["resourceVersion"])
                failures = 0
                if event["type"] != BOOKMARK:
                    yield _change(event)
        except KubeError as error:
            log.warning("a watch broke off", kind=kind, error=repr(error))
        await asyncio.sleep(backoff.pause(failures))


def _change(event: dict[str, Any]) -> Change:
    metadata = event["object"]["metadata"]
    return Change(metadata["name"], metadata["resourceVersion"], event["type"] == DELETED)
