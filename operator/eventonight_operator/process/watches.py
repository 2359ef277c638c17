"""Watches of the namespace, opened and kept open by kopf, which writes nothing here.

Secrets are watched by ourselves, whoever made them, as kopf would read all that is in them: we only
read their metadata.
"""

import asyncio
from collections.abc import Callable
from typing import Any, Protocol

import kopf

from eventonight_operator.kube.access import Access, session_of
from eventonight_operator.kube.client import KINDS, WATCH_SECONDS, Kube
from eventonight_operator.kube.metadata import Change, changes
from eventonight_operator.spec import GROUP, PLURAL, VERSION
from eventonight_operator.systems.workloads import CHILDREN
from eventonight_operator.systems.workloads.manifests import MANAGED_BY

CALL_SECONDS = 10.0
LOOK_SECONDS = 5.0
CANCEL_SECONDS = 1.0
WATCHER = "watcher for "
OURS = f"app.kubernetes.io/managed-by={MANAGED_BY}"
# A finalizer that kopf never sets, as nothing here asks it to hold resources back.
UNUSED_FINALIZER = "eventonight.io/unused"
SECRET = "Secret"  # noqa: S105 - a kind
Document = dict[str, Any]


class WatchLostError(Exception):
    """A watch has ended that should go on for ever."""


class Listener(Protocol):
    """Whoever wants to know that something has become different."""

    def resource_event(self, document: Document) -> None:
        """Take notice of an event of a resource."""

    def child_event(self, kind: str, document: Document, *, gone: bool) -> None:
        """Take notice of an event of something that was made for a resource."""

    def secret_event(self, change: Change) -> None:
        """Take notice of a Secret that was made, changed or deleted, whoever's it is."""


async def watch(
    access: Access, listener: Listener, ended: asyncio.Event, ready: Callable[[], None]
) -> None:
    """Watch the namespace with kopf until ended: its events only say when to look.

    Args:
        access: the way to the API server.
        listener: told of events.
        ended: set to end.
        ready: called when kopf is set up.
    """
    secrets = asyncio.create_task(_watch_secrets(access, listener))
    before = set(asyncio.all_tasks())
    tasks = await kopf.spawn_tasks(
        registry=registry(access, listener),
        settings=kopf_settings(),
        namespaces=[access.namespace],
        standalone=True,
        stop_flag=ended,
    )
    ready()
    listening = asyncio.create_task(_detect_lost_watches())
    running = asyncio.create_task(kopf.run_tasks(tasks, ignored={*before, listening}))
    parts = {listening, running, secrets}
    try:
        await asyncio.wait(parts, return_when=asyncio.FIRST_COMPLETED)
        for one in (listening, secrets):
            if one.done():
                await one
        await running
    finally:
        await _cancel(parts)


async def _cancel(parts: set[asyncio.Task[None]]) -> None:
    """Cancel tasks and wait for them; a watcher of kopf's can swallow its first cancellation."""
    for one in parts:
        one.cancel()
    ended = asyncio.gather(*parts, return_exceptions=True)
    while not ended.done():
        await asyncio.wait([ended], timeout=CANCEL_SECONDS)
        for one in _watchers():
            one.cancel()


def _watchers() -> list[asyncio.Task[Any]]:
    return [task for task in asyncio.all_tasks() if task.get_name().startswith(WATCHER)]


async def _watch_secrets(access: Access, listener: Listener) -> None:
    async with Kube(access) as kube:
        async for change in changes(kube, SECRET):
            listener.secret_event(change)


async def _detect_lost_watches() -> None:
    """Raise when fewer watches are open than there were: kopf itself goes on without them."""
    most = 0
    while True:
        count = len(_watchers())
        if count < most:
            raise WatchLostError(f"{most - count} of {most} watches ended")
        most = count
        await asyncio.sleep(LOOK_SECONDS)


def registry(access: Access, listener: Listener) -> kopf.OperatorRegistry:
    """Return what is watched: the resources, and what was made for them."""
    found = kopf.OperatorRegistry()

    @kopf.on.login(registry=found)
    async def login(**_: Any) -> kopf.AiohttpSession:
        server = access.configuration.host
        return kopf.AiohttpSession(server=server, aiohttp_session=session_of(access))

    @kopf.on.event(GROUP, VERSION, PLURAL, registry=found)
    async def resource(*, event: kopf.RawEvent, **_: Any) -> None:
        listener.resource_event(dict(event["object"]))

    for kind in CHILDREN:
        _watch_children(found, kind, listener)
    return found


def _watch_children(found: kopf.OperatorRegistry, kind: str, listener: Listener) -> None:
    group, _, version = KINDS[kind][0].rpartition("/")

    @kopf.on.event(group, version, KINDS[kind][1], registry=found, id=f"children-{kind}")
    async def child(*, event: kopf.RawEvent, **_: Any) -> None:
        listener.child_event(kind, dict(event["object"]), gone=event["type"] == "DELETED")


def kopf_settings() -> kopf.OperatorSettings:
    """Return kopf's settings: it watches narrowly, and writes nothing at all."""
    settings = kopf.OperatorSettings()
    settings.scanning.disabled = True
    settings.posting.enabled = False
    settings.persistence.finalizer = UNUSED_FINALIZER
    settings.networking.request_timeout = CALL_SECONDS
    settings.networking.connect_timeout = CALL_SECONDS
    settings.watching.server_timeout = WATCH_SECONDS
    settings.watching.client_timeout = WATCH_SECONDS + CALL_SECONDS
    settings.watching.connect_timeout = CALL_SECONDS
    settings.process.ultimate_exiting_timeout = None
    for kind in CHILDREN:
        settings.watching.label_selectors[KINDS[kind][1]] = OURS
    return settings
