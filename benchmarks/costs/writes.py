"""The cost of a draft, a published event, a like and a chat message, until the queues are empty.

One client sends each request as soon as the previous one has completed.
"""

import statistics
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from functools import partial

from benchmarks.costs import rounds
from benchmarks.costs.meter import Meter, open_meter
from benchmarks.costs.rounds import Round, Sample
from benchmarks.live import message_latency
from benchmarks.measuring import http_client
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Figure
from benchmarks.writes import draft_requests
from realtime_client import connected_client

ROUNDS = 3
DRAFTS = 100
PUBLISHED_EVENTS = 20
MESSAGES = 50


async def measure(*envs: Environment) -> list[Figure]:
    """Measure the cost of each write and the latency of a chat message."""
    return await rounds.run(_scenario, envs, ROUNDS)


@asynccontextmanager
async def _scenario(env: Environment) -> AsyncIterator[dict[str, Round]]:
    event_ids: list[str] = []
    async with open_meter(env) as meter:
        yield {
            "create a draft": partial(_create_drafts, env, meter),
            "publish an event": partial(_publish_events, env, meter, event_ids),
            "like": partial(_like, env, meter, event_ids),
            "chat message": partial(_chat, env, meter),
        }


async def _create_drafts(env: Environment, meter: Meter) -> Sample:
    requests = draft_requests(env.organizer.id, env.organizer.auth, DRAFTS)
    return await _send(meter, env.port("events"), requests)


async def _publish_events(env: Environment, meter: Meter, event_ids: list[str]) -> Sample:
    """Create published events with a poster, and append their IDs to `event_ids`."""
    start = await meter.start()
    event_ids += [await env.client.create_event(env.organizer) for _ in range(PUBLISHED_EVENTS)]
    return meter.cost(start, await meter.until_drained(), PUBLISHED_EVENTS)


async def _like(env: Environment, meter: Meter, event_ids: Sequence[str]) -> Sample:
    member = await env.client.register()
    paths = [f"/events/{event_id}/likes" for event_id in event_ids]
    requests = [http_client.request("POST", path, member.auth) for path in paths]
    return await _send(meter, env.port("interactions"), requests)


async def _send(meter: Meter, port: int, requests: Sequence[bytes]) -> Sample:
    start = await meter.start()
    async with http_client.connections(port, 1) as pool:
        await http_client.send_all(pool, requests, 201)
    return meter.cost(start, await meter.until_drained(), len(requests))


async def _chat(env: Environment, meter: Meter) -> Sample:
    """Send each message after the recipient's socket has received the previous one."""
    member = await env.client.register()
    conversation_id = await env.client.start_conversation(member, env.organizer)
    path = f"/users/{member.id}/conversations/{conversation_id}/messages"
    await meter.until_drained()
    url = env.servers.url("notifications")
    async with connected_client(url, token=env.organizer.access) as socket:
        start = await meter.start()
        latencies = [await message_latency(env, member, path, [socket]) for _ in range(MESSAGES)]
        sample = meter.cost(start, await meter.until_drained(), MESSAGES)
    return sample | {("POST to socket, p50", "ms"): statistics.median(latencies)}
