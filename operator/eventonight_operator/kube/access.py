"""Where the API server is and who we are to it: a kubeconfig, or the pod's own account."""

import asyncio
import functools
import os
import ssl
import time
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from aiohttp import (
    ClientHandlerType,
    ClientMiddlewareType,
    ClientRequest,
    ClientResponse,
    ClientSession,
    TCPConnector,
)
from kubernetes.aio.client import Configuration
from kubernetes.aio.client.rest import RESTClientObject
from kubernetes.aio.config import ConfigException, load_incluster_config, load_kube_config

NAMESPACE = Path("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
RENEW_SECONDS = 60.0
# A login program may wait for a person.
LOGIN_SECONDS = 120.0


class AccessError(Exception):
    """There is no way to the API server; the message says what is missing."""


class Access(NamedTuple):
    """A way to an API server.

    Args:
        configuration: address, certificates, and the token, which is renewed when it is asked for.
        namespace: where we are.
    """

    configuration: Configuration
    namespace: str


async def find(environ: Mapping[str, str] = os.environ) -> Access:
    """Return the way that ``KUBECONFIG`` names, else the pod's own, else the user's usual one.

    Raises:
        AccessError: it cannot be used.
    """
    paths = environ.get("KUBECONFIG", "")
    if paths or "KUBERNETES_SERVICE_HOST" not in environ:
        return await of_kubeconfig(paths or "~/.kube/config")
    return _of_pod()


def _of_pod() -> Access:
    configuration = Configuration()
    try:
        load_incluster_config(configuration)
    except ConfigException as error:
        raise AccessError(f"the pod's own account: {error}") from error
    return Access(configuration, NAMESPACE.read_text().strip())


async def of_kubeconfig(paths: str) -> Access:
    """Return the way of the current context; ``paths`` are joined as in ``KUBECONFIG``.

    A login program is run, and run again when what it gave ends.

    Raises:
        AccessError: something is missing, or the login gives no credentials.
    """
    configuration = Configuration()
    try:
        async with asyncio.timeout(LOGIN_SECONDS):
            loader = await load_kube_config(paths, client_configuration=configuration)
    except ConfigException as error:
        raise AccessError(f"{paths}: {error}") from error
    except TimeoutError as error:
        raise AccessError(f"{paths}: the login of the current context does not end") from error
    # The package logs why a login program fails, and goes on without credentials.
    if configuration.host.startswith("https:") and not (
        configuration.api_key or configuration.cert_file
    ):
        raise AccessError(f"{paths}: the login of the current context gives no credentials")
    renewal = _Renewal(loader.load_and_set)
    configuration.refresh_api_key_hook = renewal.run  # type: ignore[assignment]  # typed as None
    if configuration.cert_file:
        configuration.client_session_kwargs = {"middlewares": [_certified(configuration, renewal)]}
    return Access(configuration, loader.current_context["context"].get("namespace") or "default")


def session_of(access: Access) -> ClientSession:
    """Return a session that makes each call with the newest credentials, and so never expires.

    kopf closes an expired one while its other watchers reconnect, which ends them for good.
    """
    configuration = access.configuration

    async def call(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
        if credentials := await configuration.get_api_key_with_prefix("BearerToken"):
            request.headers["Authorization"] = credentials
        request.server_hostname = configuration.tls_server_name
        return await send(request)

    certified = (configuration.client_session_kwargs or {}).get("middlewares", ())
    return ClientSession(
        connector=TCPConnector(ssl=RESTClientObject(configuration).ssl_context),
        proxy=configuration.proxy,
        trust_env=True,
        middlewares=[*certified, call],
    )


class _Renewal:
    """Logs in again, at most once a minute, in a task of its own.

    Mostly the election asks, which gives a call five seconds: a slower login would never end.
    """

    def __init__(self, log_in: Callable[[Configuration], Awaitable[object]]) -> None:
        self._log_in = log_in
        self._due = time.monotonic() + RENEW_SECONDS
        self._task: asyncio.Task[None] | None = None

    async def run(self, configuration: Configuration) -> None:
        if time.monotonic() >= self._due and (self._task is None or self._task.done()):
            self._due = time.monotonic() + RENEW_SECONDS
            self._task = asyncio.create_task(self._renew(configuration))
            await asyncio.shield(self._task)

    async def _renew(self, configuration: Configuration) -> None:
        with suppress(TimeoutError):  # the API server tells if the old token has ended
            async with asyncio.timeout(LOGIN_SECONDS):
                await self._log_in(configuration)


def _certified(configuration: Configuration, renewal: _Renewal) -> ClientMiddlewareType:
    """Return what makes each call with the newest certificate; the package keeps its first."""

    # Each certificate of a login program has a file of its own; each context, its connections.
    @functools.lru_cache(maxsize=1)
    def context_of(_file: str | None) -> ssl.SSLContext:
        return RESTClientObject(configuration).ssl_context

    async def call(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
        await renewal.run(configuration)
        request._ssl = context_of(configuration.cert_file)  # noqa: SLF001 - it has no setter
        return await send(request)

    return call
