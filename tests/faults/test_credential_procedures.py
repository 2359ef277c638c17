"""Runs the runbook's procedures for server credentials against real servers and clusters.

Files stand in for the Secrets, and the test restarts the servers as Kubernetes would.
"""

import asyncio
import dataclasses
import os
import shlex
import shutil
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from pathlib import Path

import aio_pika
import pytest
from pymongo import AsyncMongoClient, WriteConcern
from pymongo.errors import OperationFailure

from client import eventually
from cluster.helm import CHART, Object
from e2e import credentials_guide
from eventonight_operator.systems.mongodb import connection
from eventonight_operator.systems.mongodb.connection import Login
from local import fetch, ports
from local.components import broker, databases
from local.components.managed_process import ManagedProcess
from local.state.stack_paths import StackPaths
from local.supervisor import Supervisor

pytestmark = [pytest.mark.faults, pytest.mark.long]

FUNCTIONS = """
exec 8<&0
value() { cat "$1.$2" 2>/dev/null || true; }
store() { local name=$1; shift; while [ $# -gt 0 ]; do printf %s "$2" >"$name.$1"; shift 2; done; }
restart() { echo RESTART; read -r <&8; }
ready() { :; }
"""
Restart = Callable[[], Awaitable[None]]


class Site:
    """Server processes, and the Secrets that they read when they start."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.paths = StackPaths(state=folder, ports=ports.free_ports(), host="localhost")
        self.paths.bootstrap_secrets()
        for path in (folder / "secrets").glob("*.json"):
            for key, value in self.paths.secret(path.stem).items():
                (folder / f"{path.stem}.{key}").write_text(value)
        self._running: dict[str, Supervisor] = {}

    def value(self, secret: str, key: str) -> str:
        return (self.folder / f"{secret}.{key}").read_text()

    def member(self, name: str) -> StackPaths:
        shutil.copytree(self.folder / "secrets", self.folder / name / "secrets")
        own_ports = {**ports.free_ports(), "epmd": self.paths.ports["epmd"]}
        return StackPaths(state=self.folder / name, ports=own_ports, host="localhost")

    async def start(
        self, define: Callable[[StackPaths], ManagedProcess], paths: StackPaths
    ) -> None:
        """Start or restart a server with the current Secrets."""
        name = f"{paths.state.name}-{define.__name__}"
        if name in self._running:
            await self._running.pop(name).stop()
        for path in (self.folder / "secrets").glob("*.json"):
            keys = paths.secret(path.stem)
            await paths.secrets.put(path.stem, {key: self.value(path.stem, key) for key in keys})
        process = dataclasses.replace(define(paths), name=name, after=())
        supervisor = Supervisor(
            [process], logs=paths.folder("logs"), mark=str(self.folder / name), changed=lambda: None
        )
        self._running[name] = supervisor
        await supervisor.start([name])

    async def stop(self) -> None:
        await asyncio.gather(*(supervisor.stop() for supervisor in self._running.values()))
        shutil.rmtree(self.paths.postgres_folder.parent, ignore_errors=True)

    async def follow(self, section: str, restart: Restart | None, kubectl: str = "false") -> bool:
        """Run a section and return whether it succeeded. Without `restart`, it is interrupted."""
        script = credentials_guide.commands("prepare-the-shell") + FUNCTIONS
        script += f"kubectl() {{ {kubectl}\n}}\n{credentials_guide.commands(section)}"
        pipe = asyncio.subprocess.PIPE
        shell = await asyncio.create_subprocess_exec(
            "bash", "-uc", script, cwd=self.folder, stdin=pipe, stdout=pipe
        )
        assert shell.stdin
        assert shell.stdout
        try:
            async for line in shell.stdout:
                if line == b"RESTART\n":
                    if restart is None:
                        break
                    await restart()
                    shell.stdin.write(b"\n")
        finally:
            shell.stdin.close()
        return await shell.wait() == 0


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[Site]:
    site = Site(tmp_path)
    yield site
    await site.stop()


async def shell(script: str) -> bool:
    process = await asyncio.create_subprocess_exec("bash", "-c", script, cwd="/")
    return await process.wait() == 0


def with_variables(variables: Mapping[str, str]) -> str:
    return shlex.join(["env", *(f"{name}={value}" for name, value in variables.items())])


async def test_keyfile_is_replaced_while_three_members_replicate(site: Site) -> None:
    members = [site.member(f"mongodb-{number}") for number in range(3)]
    hosts = [f"127.0.0.1:{member.ports['mongod']}" for member in members]
    leaked = site.value("mongodb-keyfile", "key")
    for member in members:
        await site.start(databases.mongod, member)

    async def run_on(host: str, key: str, *command: str | Object) -> Object:
        login = Login.from_keyfile(key)
        async with AsyncMongoClient[Object](host, directConnection=True, **login) as client:
            return await client.admin.command(*command)  # type: ignore[call-overload, no-any-return]

    async def write_to_all_members() -> None:
        """Log in as the operator does, with whatever the Secret holds at the moment."""
        key = site.value("mongodb-keyfile", "key")
        for host in hosts:
            await run_on(host, key, "connectionStatus")
        options = {"replicaSet": "rs0", "timeoutMS": 90_000, **Login.from_keyfile(key)}
        async with AsyncMongoClient[Object](hosts, **options) as client:
            await client.test.rows.with_options(write_concern=WriteConcern(3)).insert_one({})

    async def restart() -> None:
        for member in reversed(members):
            await site.start(databases.mongod, member)
            await write_to_all_members()

    config = {"_id": "rs0", "members": [{"_id": n, "host": host} for n, host in enumerate(hosts)]}
    await run_on(hosts[0], leaked, {"replSetInitiate": config})
    await write_to_all_members()
    assert not await site.follow("mongodb-keyfile", None)
    assert await site.follow("mongodb-keyfile", restart)
    for host in hosts:
        with pytest.raises(OperationFailure) as error:
            await run_on(host, leaked, "connectionStatus")
        assert error.value.code == connection.AUTHENTICATION_FAILED


async def test_cookie_is_replaced_while_three_nodes_stay_one_cluster(site: Site) -> None:
    nodes = [site.member(f"rabbitmq-{number}") for number in range(3)]
    leaked = site.value("rabbitmq-cookie", "cookie")
    await site.start(broker.epmd, site.paths)
    await asyncio.gather(*(site.start(broker.rabbitmq, node) for node in nodes))
    environments = [broker.rabbitmq(node).environment for node in nodes]
    prefixes = [
        with_variables({**own, "PATH": f"{fetch.rabbitmq_bin()}:{own.get('PATH', os.defpath)}"})
        for own in environments
    ]
    for prefix in prefixes[1:]:
        seed = environments[0]["RABBITMQ_NODENAME"]
        assert await shell(f"{prefix} rabbitmqctl join_cluster {seed}")
    admin = site.paths.secret("rabbitmq-admin")

    async def publish(node: StackPaths) -> int | None:
        """Publish to a quorum queue, and return its earlier length."""
        url = f"amqp://{admin['username']}:{admin['password']}@127.0.0.1:{node.ports['rabbitmq']}"
        async with await aio_pika.connect(url, timeout=30) as amqp:
            channel = await amqp.channel()
            arguments: Object = {"x-queue-type": "quorum"}
            queue = await channel.declare_queue("orders", durable=True, arguments=arguments)
            await channel.default_exchange.publish(aio_pika.Message(b""), "orders", timeout=60)
            return queue.declaration_result.message_count

    async def restart() -> None:
        for node in reversed(nodes):
            await site.start(broker.rabbitmq, node)
            await publish(node)

    await publish(nodes[0])
    script = CHART / "files/members/rabbitmq.sh"
    cases = "".join(f"{n}) {prefix} bash {script} cookie ;; " for n, prefix in enumerate(prefixes))
    kubectl = f'if [ "$1" = get ]; then echo 0 1 2; else case $3 in {cases} esac; fi'
    assert await site.follow("erlang-cookie", restart, kubectl)
    assert await publish(nodes[0]) == 4
    assert await shell(f"{prefixes[0]} rabbitmqctl await_online_nodes 3")
    assert not await shell(f"{prefixes[0]} rabbitmqctl --erlang-cookie {leaked} eval ok.")


async def test_postgres_password_is_replaced_and_old_connections_end(site: Site) -> None:
    await site.start(databases.postgres, site.paths)
    variables = {
        "PATH": f"{fetch.postgres_bin()}:{os.defpath}",
        "PGPORT": str(site.paths.ports["postgres"]),
    }
    prefix = with_variables(variables)
    username = site.value("postgres-keycloak", "username")
    leaked = site.value("postgres-keycloak", "password")

    def query(password: str, text: str) -> Awaitable[bool]:
        url = f"postgresql://{username}:{password}@127.0.0.1/postgres"
        return shell(f"{prefix} psql {url} -c {shlex.quote(text)}")

    intruder = asyncio.ensure_future(query(leaked, "SELECT pg_sleep(120)"))
    # The division fails until the intruder is connected.
    is_connected = "SELECT 1 / count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
    await eventually(lambda: query(leaked, is_connected))
    kubectl = f'if [ "$1" = exec ]; then {prefix} "${{@:7}}"; else rm ./*.previousPassword; fi'
    assert not await site.follow("postgresql", None, kubectl)
    assert await site.follow("postgresql", lambda: asyncio.sleep(0), kubectl)
    assert not await intruder
    assert not await query(leaked, "SELECT 1")
    assert await query(site.value("postgres-keycloak", "password"), "SELECT 1")


async def test_valkey_password_is_replaced(site: Site) -> None:
    async def accepts(password: str) -> bool:
        reader, writer = await asyncio.open_connection("127.0.0.1", site.paths.ports["redis"])
        writer.write(f"AUTH {password}\r\n".encode())
        response = await reader.readline()
        writer.close()
        return response == b"+OK\r\n"

    leaked = site.value("redis", "password")
    await site.start(databases.redis, site.paths)
    assert await site.follow("valkey", lambda: site.start(databases.redis, site.paths))
    assert await accepts(site.value("redis", "password"))
    assert not await accepts(leaked)
