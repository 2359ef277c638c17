"""The backup agent's HTTP endpoints."""

import asyncio
import hmac
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial

import msgspec
from aiohttp import web
from prometheus_client import CONTENT_TYPE_LATEST, generate_latest

from eventonight_operator.backup.agent import Agent
from eventonight_operator.backup.metrics import REGISTRY

BACKUP_PATH = "/backups/{name:[A-Za-z0-9._-]{1,253}}"


@asynccontextmanager
async def serving(agent: Agent, *, bind: str, port: int, token: str) -> AsyncIterator[None]:
    """Serve the endpoints for the duration of the context. Only monitoring needs no token."""

    async def health(_: web.Request) -> web.Response:
        return web.Response(text="alive\n")

    async def status(_: web.Request) -> web.Response:
        return web.json_response(msgspec.to_builtins(agent.status()))

    async def metrics(_: web.Request) -> web.Response:
        agent.update_metrics()
        headers = {"Content-Type": CONTENT_TYPE_LATEST}
        return web.Response(body=generate_latest(REGISTRY), headers=headers)

    async def reclaim(request: web.Request) -> web.Response:
        _authorize(request, token)
        agent.request_reclaim()
        return await status(request)

    async def acknowledge(request: web.Request) -> web.Response:
        _authorize(request, token)
        await agent.acknowledge_loss()
        return await status(request)

    app = web.Application()
    app.router.add_get("/health", health)
    app.router.add_get("/status", status)
    app.router.add_get("/metrics", metrics)
    app.router.add_get(BACKUP_PATH, partial(_backup, agent, token))
    app.router.add_put(BACKUP_PATH, partial(_backup, agent, token))
    app.router.add_post("/reclaim", reclaim)
    app.router.add_post("/acknowledge", acknowledge)
    runner = web.AppRunner(app, access_log=None, shutdown_timeout=1.0)
    await runner.setup()
    try:
        await web.TCPSite(runner, bind, port).start()
        yield
    finally:
        await runner.cleanup()


def _authorize(request: web.Request, token: str) -> None:
    authorization = request.headers.get("Authorization", "")
    if not (authorization.isascii() and hmac.compare_digest(authorization, f"Bearer {token}")):
        raise web.HTTPUnauthorized(headers={"WWW-Authenticate": "Bearer"})


async def _backup(agent: Agent, token: str, request: web.Request) -> web.Response:
    _authorize(request, token)
    name = request.match_info["name"]
    try:
        backup = agent.request_backup(name) if request.method == "PUT" else agent.find_backup(name)
    except asyncio.QueueFull:
        raise web.HTTPTooManyRequests from None
    if backup is None:
        raise web.HTTPNotFound
    return web.json_response(msgspec.to_builtins(backup))
