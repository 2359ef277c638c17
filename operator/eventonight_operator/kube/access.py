"""Loads Kubernetes credentials from a kubeconfig or from the pod's service account."""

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
# An exec credential plugin may wait for interactive input.
LOGIN_SECONDS = 120.0


class AccessError(Exception):
    """Kubernetes credentials could not be loaded."""


class Access(NamedTuple):
    """Connection settings for a Kubernetes API server.

    Args:
        configuration: URL, certificates and token. The token is refreshed on demand.
        namespace: Namespace that the operator works in.
    """

    configuration: Configuration
    namespace: str


async def find(environ: Mapping[str, str] = os.environ) -> Access:
    """Load credentials from ``KUBECONFIG``, the service account or ~/.kube/config, in order.

    Raises:
        AccessError: The selected configuration is unusable.
    """
    paths = environ.get("KUBECONFIG", "")
    if paths or "KUBERNETES_SERVICE_HOST" not in environ:
        return await from_kubeconfig(paths or "~/.kube/config")
    return _from_service_account()


def _from_service_account() -> Access:
    configuration = Configuration()
    try:
        load_incluster_config(configuration)
    except ConfigException as error:
        raise AccessError(f"cannot load the pod's service account: {error}") from error
    return Access(configuration, NAMESPACE.read_text().strip())


async def from_kubeconfig(paths: str) -> Access:
    """Load the current context of a kubeconfig. ``paths`` has the format of ``KUBECONFIG``.

    An exec credential plugin is run now and again whenever its credentials expire.

    Raises:
        AccessError: The kubeconfig is incomplete or the login returned no credentials.
    """
    configuration = Configuration()
    try:
        async with asyncio.timeout(LOGIN_SECONDS):
            loader = await load_kube_config(paths, client_configuration=configuration)
    except ConfigException as error:
        raise AccessError(f"{paths}: {error}") from error
    except TimeoutError as error:
        raise AccessError(f"{paths}: login for the current context timed out") from error
    # The `kubernetes` library only logs a failed exec plugin and continues without credentials.
    if configuration.host.startswith("https:") and not (
        configuration.api_key or configuration.cert_file
    ):
        raise AccessError(f"{paths}: login for the current context returned no credentials")
    renewal = _Renewal(loader.load_and_set)
    configuration.refresh_api_key_hook = renewal.run  # type: ignore[assignment]  # typed as None
    if configuration.cert_file:
        configuration.client_session_kwargs = {
            "middlewares": [_certificate_middleware(configuration, renewal)]
        }
    return Access(configuration, loader.current_context["context"].get("namespace") or "default")


def session_of(access: Access) -> ClientSession:
    """Return an aiohttp session for kopf that always uses the latest Kubernetes credentials.

    The session must never expire. kopf would close it while other watchers are reconnecting, which
    stops them permanently.
    """
    configuration = access.configuration

    async def call(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
        if credentials := await configuration.get_api_key_with_prefix("BearerToken"):
            request.headers["Authorization"] = credentials
        request.server_hostname = configuration.tls_server_name
        return await send(request)

    middlewares = (configuration.client_session_kwargs or {}).get("middlewares", ())
    return ClientSession(
        connector=TCPConnector(ssl=RESTClientObject(configuration).ssl_context),
        proxy=configuration.proxy,
        trust_env=True,
        middlewares=[*middlewares, call],
    )


class _Renewal:
    """Refreshes Kubernetes credentials in a separate task, at most once a minute.

    The usual caller is the leader election, whose five-second timeout would cancel a slow login.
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
        with suppress(TimeoutError):  # Requests fail with 401 if the old token has expired.
            async with asyncio.timeout(LOGIN_SECONDS):
                await self._log_in(configuration)


def _certificate_middleware(
    configuration: Configuration, renewal: _Renewal
) -> ClientMiddlewareType:
    """Return aiohttp middleware that sends each request with the latest client certificate.

    The `kubernetes` library keeps using its first certificate even after it expires. aiohttp has no
    public way to change a request's TLS context, so this sets ``_ssl``. Remove the middleware when
    tests/operator/kube/test_access.py passes without it.
    """

    # Each renewed certificate has a new file name. A new TLS context forces new connections.
    @functools.lru_cache(maxsize=1)
    def context_of(_file: str | None) -> ssl.SSLContext:
        return RESTClientObject(configuration).ssl_context

    async def call(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
        await renewal.run(configuration)
        request._ssl = context_of(configuration.cert_file)  # noqa: SLF001 - No public setter.
        return await send(request)

    return call
