"""Liveness, readiness and metrics over HTTP; for the pod itself, an installation's overview."""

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

Answer = Callable[[], str]
LOOPBACK = frozenset({"127.0.0.1", "::1"})


@asynccontextmanager
async def serving(bind: str, port: int, trouble: Answer, kube: Kube) -> AsyncIterator[None]:
    """Serve for the length of a block.

    Args:
        bind: address to listen on.
        port: port to listen on.
        trouble: returns why the process should be started again, empty while all is well.
        kube: the API.
    """

    async def alive(_: web.Request) -> web.Response:
        words = trouble()
        return web.Response(status=503 if words else 200, text=f"{words or 'alive'}\n")

    async def ready(_: web.Request) -> web.Response:
        return web.Response(text="ready\n")

    async def measures(_: web.Request) -> web.Response:
        return web.Response(body=generate_latest(), headers={"Content-Type": CONTENT_TYPE_LATEST})

    app = web.Application()
    app.add_routes(
        [web.get("/healthz", alive), web.get("/readyz", ready), web.get("/metrics", measures)]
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
    """Answer who may enter the pod: whoever scrapes it must not have the systems asked."""
    if request.remote not in LOOPBACK:
        raise web.HTTPForbidden
    document = await kube.get(KIND, request.match_info["name"])
    if document is None:
        raise web.HTTPNotFound
    overview = await overview_of(Installation(decode(document), kube))
    return web.json_response(msgspec.to_builtins(overview))
