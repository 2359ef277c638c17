"""The operator's HTTP endpoints: liveness, readiness, metrics and installation overview."""

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from functools import partial

import msgspec
from aiohttp import web
from prometheus_client import CONTENT_TYPE_LATEST, generate_latest

from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.overview import overview_of
from eventonight_operator.controller.reconciler import KIND
from eventonight_operator.kube.client import Kube
from eventonight_operator.spec import decode

LivenessCheck = Callable[[], str]
LOOPBACK = frozenset({"127.0.0.1", "::1"})


@asynccontextmanager
async def serving(
    bind: str, port: int, liveness_error: LivenessCheck, kube: Kube
) -> AsyncIterator[None]:
    """Serve the health and metrics endpoints for the duration of the context.

    Args:
        bind: IP address to listen on.
        port: Port to listen on.
        liveness_error: Returns the reason to fail the liveness probe, or an empty string.
        kube: Kubernetes API client.
    """

    async def alive(_: web.Request) -> web.Response:
        message = liveness_error()
        return web.Response(status=503 if message else 200, text=f"{message or 'alive'}\n")

    async def ready(_: web.Request) -> web.Response:
        return web.Response(text="ready\n")

    async def metrics(_: web.Request) -> web.Response:
        return web.Response(body=generate_latest(), headers={"Content-Type": CONTENT_TYPE_LATEST})

    app = web.Application()
    app.add_routes(
        [web.get("/healthz", alive), web.get("/readyz", ready), web.get("/metrics", metrics)]
    )
    app.router.add_get("/overview/{name}", partial(_overview, kube))
    runner = web.AppRunner(app, access_log=None, shutdown_timeout=1.0)
    await runner.setup()
    try:
        await web.TCPSite(runner, bind, port).start()
        yield
    finally:
        await runner.cleanup()


async def _overview(kube: Kube, request: web.Request) -> web.Response:
    """Return an installation's overview. Loopback only, because it queries the backends."""
    if request.remote not in LOOPBACK:
        raise web.HTTPForbidden
    document = await kube.get(KIND, request.match_info["name"])
    if document is None:
        raise web.HTTPNotFound
    overview = await overview_of(Installation(decode(document), kube))
    return web.json_response(msgspec.to_builtins(overview))
