"""Throughput of the outbox relay, relative to publishing the same messages directly."""

from functools import partial

from benchmarks.measuring import interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.processes import Program
from benchmarks.measuring.results import Figure, Ratio
from services.kit.messaging import outbox
from services.kit.storage.mongo import Mongo

ROWS = 1_000
VHOST = "bench"
QUEUE = "bench"


async def measure(env: Environment) -> list[Figure]:
    """Measure the throughput of the outbox relay and of direct publishing."""
    settings = {"MONGO_URL": await _database(env), "AMQP_URL": await _vhost(env)}
    async with processes.program("benchmarks.baselines.publishers", settings) as program:
        variants = {name: partial(_rate, program, name) for name in ("relay", "direct")}
        rates = await interleave.interleaved(variants)
    ratios = results.ratios(rates["relay"], rates["direct"])
    label = f"{ROWS:,} messages, throughput"
    return [
        Ratio(f"{label}, relay / direct publishing", ratios, key="relay", higher_is_better=True),
        Figure(f"{label}, relay", rates["relay"], "per s"),
        Figure(f"{label}, direct publishing", rates["direct"], "per s"),
    ]


async def _rate(program: Program, command: str) -> float:
    return ROWS / float(await program.send(f"{command} {ROWS}"))


async def _database(env: Environment) -> str:
    url = f"{await env.servers.mongodb()}/relays?authSource=admin&replicaSet=rs0"
    database = Mongo(url, service="bench")
    await database.ensure_indexes(outbox.INDEXES)
    await database.close()
    return url


async def _vhost(env: Environment) -> str:
    """Create a virtual host with a quorum queue bound to all messages. Return its AMQP URL."""
    topic = {"type": "topic", "durable": True}
    quorum = {"durable": True, "arguments": {"x-queue-type": "quorum"}}
    async with await env.servers.rabbitmq() as admin:
        for path, body in (
            (f"vhosts/{VHOST}", None),
            (f"exchanges/{VHOST}/eventonight", topic),
            (f"queues/{VHOST}/{QUEUE}", quorum),
        ):
            (await admin.put(path, json=body)).raise_for_status()
        binding = f"bindings/{VHOST}/e/eventonight/q/{QUEUE}"
        (await admin.post(binding, json={"routing_key": "#"})).raise_for_status()
    credentials = env.servers.setup.paths.secret("rabbitmq-admin")
    login = f"{credentials['username']}:{credentials['password']}"
    return f"amqp://{login}@127.0.0.1:{env.port('rabbitmq')}/{VHOST}"
