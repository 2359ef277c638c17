"""Serves the API on every replica, leading or not: no autoscaler waits for an election."""

import asyncio
import json
import ssl
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from http import HTTPStatus

import msgspec
from aiohttp import web

from eventonight_operator.controller.reconciler import namespace_ends
from eventonight_operator.engine.fencing import LeadershipLostError
from eventonight_operator.external_metrics import front_proxy
from eventonight_operator.external_metrics.api import MetricsApi, failure
from eventonight_operator.external_metrics.certificate import Certificate, ServingCertificate
from eventonight_operator.external_metrics.front_proxy import FrontProxy
from eventonight_operator.external_metrics.readings import Readings
from eventonight_operator.kube.access import Access
from eventonight_operator.kube.client import Kube, KubeError
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.cancellation import cancel_and_wait
from eventonight_operator.spec import external_metric_names

# A certificate may be another one by now, and Helm makes the APIService last.
LOOK_SECONDS = 15.0
RETRY_SECONDS = 2.0

log = logs.get(__name__)
Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class TlsSettings(msgspec.Struct, frozen=True):
    """Both sides of a connection: our certificate, and whose a caller has to show."""

    own: Certificate
    caller: FrontProxy

    def context(self) -> ssl.SSLContext:
        """Return both as TLS wants them; it reads its own from a file only."""
        context = self.caller.context()
        with tempfile.NamedTemporaryFile("w", suffix=".pem") as file:
            file.write(self.own.certificate + self.own.key)
            file.flush()
            context.load_cert_chain(file.name)
        return context


class MetricsServer:
    """One replica's side of the API.

    Args:
        access: the way to the API server.
        kube: calls in our namespace.
        address: where to listen, and at which port.
        leading: tells whether this replica may write.
    """

    def __init__(
        self, access: Access, kube: Kube, address: tuple[str, int], leading: Callable[[], bool]
    ) -> None:
        self._access = access
        self._kube = kube
        self._address = address
        self._certificate = ServingCertificate(kube, leading)
        self._tls: TlsSettings | None = None
        self._trouble = ""

    async def run(self) -> None:
        """Serve until cancelled."""
        readings = Readings(self._kube)
        app = web.Application(middlewares=[self._only_the_api_server])
        app.add_routes(MetricsApi(self._kube.namespace, readings).routes)
        runner = web.AppRunner(app, access_log=None, shutdown_timeout=1.0)
        await runner.setup()
        try:
            await self._serve(runner)
        finally:
            await runner.cleanup()
            await readings.close()

    async def withdraw(self) -> None:
        """Have nobody ask here any more if the namespace itself ends.

        Where an APIService leads nowhere, Kubernetes ends no namespace, this one neither.
        """
        with suppress(KubeError, LeadershipLostError):
            found = await self._kube.get("APIService", external_metric_names.API_SERVICE)
            is_ours = found is not None and external_metric_names.is_served_here(
                found, self._kube.namespace
            )
            if is_ours and await namespace_ends(self._kube):
                await self._kube.delete("APIService", external_metric_names.API_SERVICE)

    async def _serve(self, runner: web.AppRunner) -> None:
        """Listen, and begin again whenever a certificate is another one."""
        site: web.TCPSite | None = None
        while True:
            tls = await self._look()
            if tls is not None and (site is None or tls != self._tls):
                if site is not None:
                    await site.stop()
                self._tls = tls
                site = web.TCPSite(runner, *self._address, ssl_context=tls.context())
                await site.start()
                log.info("serving external metrics", port=self._address[1])
            await asyncio.sleep(RETRY_SECONDS if tls is None else LOOK_SECONDS)

    async def _look(self) -> TlsSettings | None:
        """Return both certificates' sides as they are now, ``None`` while one cannot be had."""
        try:
            caller = await front_proxy.find(self._access)
            own = await self._certificate.get()
        except (KubeError, LeadershipLostError, json.JSONDecodeError) as error:
            self._warn(str(error))
            return None
        if caller is None:
            self._warn("the API server asks no others: it has no requestheader-client-ca-file")
        return TlsSettings(own, caller) if own and caller else None

    def _warn(self, trouble: str) -> None:
        """Log what is wrong, once for each thing: it is looked at every other second."""
        if trouble != self._trouble:
            log.warning("external metrics cannot be served as they should", error=trouble)
        self._trouble = trouble

    @web.middleware
    async def _only_the_api_server(
        self, request: web.Request, handler: Handler
    ) -> web.StreamResponse:
        if self._tls is None or not self._tls.caller.is_caller(request):
            words = "only the API server may ask here: kubectl get --raw asks it"
            return failure(HTTPStatus.UNAUTHORIZED, "Unauthorized", words)
        return await handler(request)


@asynccontextmanager
async def serving_metrics(server: MetricsServer | None) -> AsyncIterator[None]:
    """Serve for the length of a block, if there is something to serve."""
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
    """Serve again after whatever ended it: resources are kept all the same."""
    while True:
        try:
            await server.run()
        except Exception:
            log.exception("serving external metrics broke off")
        await asyncio.sleep(RETRY_SECONDS)
