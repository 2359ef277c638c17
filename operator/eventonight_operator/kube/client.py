"""Calls to the Kubernetes API: read, apply as one field manager, patch, delete."""

import asyncio
from collections.abc import AsyncIterator, Iterator
from contextlib import contextmanager
from typing import Any, Self

import msgspec
from aiohttp import ClientError
from kubernetes.aio.client import ApiClient
from kubernetes.aio.config import ConfigException
from kubernetes.aio.dynamic import DynamicClient, Resource, Subresource
from kubernetes.aio.dynamic.exceptions import DynamicApiError

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.kube.access import Access

NAME = "kubernetes"
MANAGER = "eventonight-operator"
TIMEOUT_SECONDS = 10.0
WATCH_SECONDS = 300
PAGE = 250
CONFLICT = 409
NOT_FOUND = 404
FORBIDDEN = 403
# No answer, or one that says nothing about the object; every other error is its refusal.
UNAVAILABLE = frozenset({0, 401, 408, 429, 500, 502, 503, 504})
MERGE = "application/merge-patch+json"
METADATA = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"

Document = dict[str, Any]

# apiVersion and plural of every kind that is dealt with.
KINDS: dict[str, tuple[str, str]] = {
    "EvenToNight": ("eventonight.io/v1alpha1", "eventonights"),
    "Deployment": ("apps/v1", "deployments"),
    "StatefulSet": ("apps/v1", "statefulsets"),
    "Service": ("v1", "services"),
    "Secret": ("v1", "secrets"),
    "PodDisruptionBudget": ("policy/v1", "poddisruptionbudgets"),
    "HorizontalPodAutoscaler": ("autoscaling/v2", "horizontalpodautoscalers"),
    "ServiceMonitor": ("monitoring.coreos.com/v1", "servicemonitors"),
    "Pod": ("v1", "pods"),
    "Lease": ("coordination.k8s.io/v1", "leases"),
    "Event": ("events.k8s.io/v1", "events"),
    "Namespace": ("v1", "namespaces"),
    "ConfigMap": ("v1", "configmaps"),
    "APIService": ("apiregistration.k8s.io/v1", "apiservices"),
}
# Those whose objects are in no namespace.
OF_CLUSTER = frozenset({"Namespace", "APIService"})


class KubeError(SystemFaultError):
    """The API server does not answer or refuses.

    Args:
        status: HTTP status, 0 without an answer.
        message: for people.
    """

    def __init__(self, status: int, message: str) -> None:
        super().__init__("Progressing" if status else "DependencyTimeout", message)
        self.status = status


class Kube:
    """Calls in one namespace, each with a timeout; a write is only made while we may write.

    Args:
        access: the way to the API server.
        agent: told to the server as who calls.
    """

    def __init__(self, access: Access, agent: str = MANAGER) -> None:
        self.namespace = access.namespace
        self._api = ApiClient(access.configuration)
        self._api.user_agent = agent
        # Not awaited, so that it discovers no kinds: that takes a call per group, and keeps in a
        # file what everybody may write to. `KINDS` has what it would find.
        self._client = DynamicClient(self._api)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._api.close()

    async def get(self, kind: str, name: str) -> Document | None:
        """Return an object, ``None`` where there is none."""
        return await self._call("get", kind, name=name, expected=NOT_FOUND) or None

    async def items(
        self, kind: str, selector: str = "", *, everywhere: bool = False
    ) -> list[Document]:
        """Return the objects of a kind; ``selector`` narrows by label, all namespaces or ours."""
        found: list[Document] = []
        options: Document = {"label_selector": selector, "limit": PAGE, "_continue": None}
        if everywhere:
            options["namespace"] = None
        while options["_continue"] != "":
            page = await self._call("get", kind, **options)
            found += page.get("items") or []
            options["_continue"] = page["metadata"].get("continue", "")
        return found

    async def watch_metadata(self, kind: str, version: str = "") -> AsyncIterator[Document]:
        """Yield watch events whose objects are metadata only, until the server ends the watch.

        Args:
            kind: whose objects.
            version: resourceVersion to go on from; empty: begin with an event per object.

        Raises:
            KubeError: the server refuses, or the connection broke.
        """
        response: Any = await self._call(
            "get",
            kind,
            watch=True,
            resource_version=version,
            timeout_seconds=WATCH_SECONDS,
            query_params=[("allowWatchBookmarks", "true")],
            header_params={"Accept": METADATA},
            serialize=False,
            _request_timeout=WATCH_SECONDS + TIMEOUT_SECONDS,
        )
        with self._in_words(f"watch {kind}"):
            async with response:
                async for line in response.content:
                    yield msgspec.json.decode(line)

    async def create(self, document: Document) -> bool:
        """Make an object; ``False`` when one of its name is there already."""
        return bool(await self._call("create", document["kind"], body=document, expected=CONFLICT))

    async def apply(self, document: Document, manager: str = MANAGER) -> None:
        """Make an object's fields ours and as they are here; leave all others alone."""
        options: Document = {"field_manager": manager, "force_conflicts": True}
        await self._call("server_side_apply", document["kind"], body=document, **options)

    async def merge(self, kind: str, name: str, change: Document, part: str = "") -> Document:
        """Merge a change into an object or a part of it (``status``, ``scale``).

        Raises:
            KubeError: status 409 when the change names a resourceVersion that is not the newest.
        """
        return await self._call("patch", kind, part, name=name, body=change, content_type=MERGE)

    async def delete(self, kind: str, name: str) -> None:
        """Delete an object and, in the background, what it owns; gone already is no error."""
        options: Document = {"propagation_policy": "Background", "expected": NOT_FOUND}
        await self._call("delete", kind, name=name, **options)

    async def update(self, document: Document, *, dry_run: bool = False) -> Document:
        """Replace an object, if its resourceVersion is the newest; a dry run stores nothing."""
        options = {"dry_run": "All"} if dry_run else {}
        return await self._call("replace", document["kind"], body=document, **options)

    async def _call(self, verb: str, kind: str, part: str = "", **options: Any) -> Document:
        """Call a method of the dynamic client; a status that is ``expected`` returns nothing.

        Leases decide who may write, so writing them does not ask whether we may.
        """
        expected = options.pop("expected", None)
        options = {"namespace": self.namespace, "serializer": _plain, **options}
        if verb != "get":
            options.setdefault("field_manager", MANAGER)
            if kind != "Lease" and "dry_run" not in options:
                FENCE.check(NAME)
        try:
            with self._in_words(f"{verb} {kind}"):
                async with asyncio.timeout(TIMEOUT_SECONDS):
                    call = getattr(self._client, verb)
                    found: Document = await call(_resource(kind, part), **options)
        except KubeError as error:
            if error.status != expected:
                raise
            return {}
        return found

    @contextmanager
    def _in_words(self, request: str) -> Iterator[None]:
        try:
            yield
        except DynamicApiError as error:
            raise KubeError(error.status, f"{request}: {error.summary()[:500]}") from error
        except (ClientError, ConfigException, OSError) as error:
            words = getattr(error, "strerror", None) or str(error) or "no response in time"
            host = self._api.configuration.host
            raise KubeError(0, f"{request}: {host}: {words}") from error


def _resource(kind: str, part: str) -> Resource:
    """Return a kind, or a part of its objects, as the dynamic client would discover it."""
    version, plural = KINDS[kind]
    group, _, number = version.rpartition("/")
    found = Resource(
        prefix="apis" if group else "api",
        group=group,
        api_version=number,
        kind=kind,
        name=plural,
        namespaced=kind not in OF_CLUSTER,
    )
    return (
        Subresource(found, kind=kind, name=f"{plural}/{part}", namespaced=True) if part else found
    )


def _plain(_: DynamicClient, document: Document) -> Document:
    return document
