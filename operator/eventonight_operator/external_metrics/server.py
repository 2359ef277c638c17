"""Serves the external metrics API on every operator pod, so it survives leader changes."""

import asyncio
import json
import ssl
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from http import HTTPStatus

import msgspec
from aiohttp import web

from eventonight_operator.controller.reconciler import is_namespace_terminating
from eventonight_operator.engine.fencing import LeadershipLostError
from eventonight_operator.external_metrics import front_proxy
from eventonight_operator.external_metrics.api import MetricsApi, failure
from eventonight_operator.external_metrics.certificate import Certificate, ServingCertificate
from eventonight_operator.external_metrics.front_proxy import FrontProxy
from eventonight_operator.external_metrics.reader import MetricReader
from eventonight_operator.kube.access import Access
from eventonight_operator.kube.client import Kube, KubeError
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.cancellation import cancel_and_wait
from eventonight_operator.spec import external_metric_names

# Poll, because certificates are renewed and Helm creates the APIService after the operator.
POLL_SECONDS = 15.0
RETRY_SECONDS = 2.0

log = logs.get(__name__)
Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class TlsSettings(msgspec.Struct, frozen=True):
    """Mutual TLS settings: the serving certificate and the client certificate requirements."""

    own: Certificate
    caller: FrontProxy

    def context(self) -> ssl.SSLContext:
        """Build the server's TLS context. The `ssl` module can load keys only from a file."""
        context = self.caller.context()
        with tempfile.NamedTemporaryFile("w", suffix=".pem") as file:
            file.write(self.own.certificate + self.own.key)
            file.flush()
            context.load_cert_chain(file.name)
        return context


class MetricsServer:
    """HTTPS server for the external metrics API.

    Args:
        access: Kubernetes connection settings.
        kube: Kubernetes API client for the operator's namespace.
        address: Host and port to listen on.
        leading: Returns whether this replica is the leader and may write.
    """

    def __init__(
        self, access: Access, kube: Kube, address: tuple[str, int], leading: Callable[[], bool]
    ) -> None:
        self._access = access
        self._kube = kube
        self._address = address
        self._certificate = ServingCertificate(kube, leading)
        self._tls: TlsSettings | None = None
        self._last_error = ""

    async def run(self) -> None:
        """Serve the external metrics API until cancelled."""
        reader = MetricReader(self._kube)
        app = web.Application(middlewares=[self._authenticate])
        app.add_routes(MetricsApi(self._kube.namespace, reader).routes)
        runner = web.AppRunner(app, access_log=None, shutdown_timeout=1.0)
        await runner.setup()
        try:
            await self._serve(runner)
        finally:
            await runner.cleanup()
            await reader.close()

    async def withdraw(self) -> None:
        """Delete the APIService if the operator's namespace is terminating.

        An APIService without a backend blocks the deletion of every namespace in the cluster.
        """
        with suppress(KubeError, LeadershipLostError):
            api_service = await self._kube.get("APIService", external_metric_names.API_SERVICE)
            is_ours = api_service is not None and external_metric_names.is_served_here(
                api_service, self._kube.namespace
            )
            if is_ours and await is_namespace_terminating(self._kube):
                await self._kube.delete("APIService", external_metric_names.API_SERVICE)

    async def _serve(self, runner: web.AppRunner) -> None:
        """Listen for requests, and restart the listener whenever the TLS settings change."""
        site: web.TCPSite | None = None
        while True:
            tls = await self._load_tls()
            if tls is not None and (site is None or tls != self._tls):
                if site is not None:
                    await site.stop()
                self._tls = tls
                site = web.TCPSite(runner, *self._address, ssl_context=tls.context())
                await site.start()
                log.info("serving external metrics", port=self._address[1])
            await asyncio.sleep(RETRY_SECONDS if tls is None else POLL_SECONDS)

    async def _load_tls(self) -> TlsSettings | None:
        """Load the current TLS settings, or return ``None`` if a certificate is unavailable."""
        try:
            caller = await front_proxy.find(self._access)
            own = await self._certificate.get()
        except (KubeError, LeadershipLostError, json.JSONDecodeError) as error:
            self._warn(str(error))
            return None
        if caller is None:
            self._warn("API aggregation is not configured: requestheader-client-ca-file is missing")
        return TlsSettings(own, caller) if own and caller else None

    def _warn(self, error: str) -> None:
        """Log a TLS setup error unless it repeats the previous one."""
        if error != self._last_error:
            log.warning("external metrics TLS setup failed", error=error)
        self._last_error = error

    @web.middleware
    async def _authenticate(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        if self._tls is None or not self._tls.caller.is_caller(request):
            message = "only the API server may call this endpoint: use kubectl get --raw"
            return failure(HTTPStatus.UNAUTHORIZED, "Unauthorized", message)
        return await handler(request)


@asynccontextmanager
async def serving_metrics(server: MetricsServer | None) -> AsyncIterator[None]:
    """Run the external metrics server, if enabled, for the duration of the context."""
    if server is None:
        yield
        return
    running = asyncio.create_task(_supervised(server))
    try:
        yield
    finally:
        await cancel_and_wait(running)
        await server.withdraw()


async def _supervised(server: MetricsServer) -> None:
    """Restart the metrics server after any error, so that reconciliation is not affected."""
    while True:
        try:
            await server.run()
        except Exception:
            log.exception("external metrics server crashed, restarting")
        await asyncio.sleep(RETRY_SECONDS)
