"""The one-machine stack as a person drives it: its own process, its own ports, its own state."""

import asyncio
import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest
from pymongo import MongoClient

from eventonight_operator.runtime import authorities
from local import commands, configuration, ports, processes, stack, supervisor
from local.configuration import ROOT
from local.monitoring import prometheus
from local.running import alone, stop
from machine_speed import Deadline
from services import catalogue

pytestmark = pytest.mark.system

PARTS = {"mongod", "rabbitmq", "redis", "keycloak", "s3", "gateway", *catalogue.CONTEXTS}


class Command:
    """Runs `python -m local` as another person on this machine would."""

    def __init__(self) -> None:
        self.state = Path(tempfile.mkdtemp(prefix="eventonight-cli-"))
        self.elsewhere = {**os.environ, "ETN_STATE": str(self.state)}
        self._offset = ports.free_offset()
        self.environment = {**self.elsewhere, ports.OFFSET: str(self._offset)}
        self.ports = ports.load(self.environment)
        self.setup = configuration.load(ports=self.ports, state=self.state)

    def start(self, *words: str, fresh: bool = False, offset: str = "") -> "subprocess.Popen[str]":
        """Start a command; in a fresh shell it is told of no port, or of another offset."""
        moved = {**self.elsewhere, ports.OFFSET: offset}
        return subprocess.Popen(
            [sys.executable, "-m", "local", *words],
            cwd=ROOT,
            env=moved if fresh or offset else self.environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def __call__(
        self, *words: str, seconds: float = 600, fresh: bool = False, offset: str = ""
    ) -> tuple[int, str]:
        process = self.start(*words, fresh=fresh, offset=offset)
        said, _ = process.communicate(timeout=seconds)
        return process.returncode, said

    def part(self, name: str) -> dict[str, Any]:
        found: dict[str, Any] = json.loads((self.state / "state.json").read_text())
        row: dict[str, Any] = found["parts"][name]
        return row

    def broker(self, method: str, path: str) -> httpx.Response:
        keys = self.setup.site.secret("rabbitmq-admin")
        url = f"http://127.0.0.1:{self.ports['rabbitmq_management']}/api/{path}"
        login = (keys["username"], keys["password"])
        return httpx.request(method, url, auth=login, timeout=10, verify=authorities.public())

    def forget(self) -> None:
        for pid in supervisor.orphans(str(self.state)):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        shutil.rmtree(self.state, ignore_errors=True)
        shutil.rmtree(self.setup.site.postgres_folder.parent, ignore_errors=True)
        ports.release_offset(self._offset)


def waited(check: Any, seconds: float = 60) -> None:
    deadline = Deadline(seconds)
    while not check():
        assert not deadline.is_over(), check
        time.sleep(0.1)


@pytest.fixture
def command() -> Iterator[Command]:
    made = Command()
    yield made
    made.forget()


@pytest.fixture(scope="module")
def running() -> Iterator[Command]:
    made = Command()
    code, said = made("up", "--no-seed")
    assert code == 0, said
    yield made
    assert supervisor.orphans(str(made.state))
    assert made("down", fresh=True) == (0, "Everything is stopped.\n")
    assert supervisor.orphans(str(made.state)) == []
    for word in ("status", "diff", "reconcile"):
        assert made(word) == (1, "Nothing runs. Start it with: make up\n")
    assert made("down") == (0, "Everything is stopped.\n")
    made.forget()


@pytest.mark.long
def test_every_part_runs_and_a_second_up_changes_nothing(running: Command) -> None:
    code, table = running("status")
    assert code == 0, table
    assert all(name in table for name in PARTS)
    before = {name: running.part(name)["pid"] for name in PARTS}
    started = time.monotonic()
    code, said = running("up", "--no-seed")
    assert code == 0
    assert "running already" in said
    assert time.monotonic() - started < 45
    code, said = running("up", "--no-seed", "--payments", "none")
    assert code != 0
    assert "payments: it runs with simulated; `make down` first" in said
    assert {name: running.part(name)["pid"] for name in PARTS} == before


@pytest.mark.long
def test_nothing_differs_and_what_is_taken_away_is_named_and_repaired(running: Command) -> None:
    assert running("diff") == (0, "Nothing differs.\n")
    assert running.broker("DELETE", "queues/eventonight/media_queue").is_success
    binding = "bindings/eventonight/e/eventonight/q/chat_queue/user.deleted"
    assert running.broker("DELETE", binding).is_success
    code, said = running("diff")
    assert code == 1
    assert sorted(said.splitlines()) == [
        "rabbitmq: create binding eventonight -> chat_queue [user.deleted]",
        "rabbitmq: create binding eventonight -> media_queue [chat.message.deleted]",
        "rabbitmq: create binding eventonight -> media_queue [event.deleted]",
        "rabbitmq: create binding eventonight -> media_queue [user.deleted]",
        "rabbitmq: create queue media_queue",
    ]
    code, said = running("reconcile")
    assert code == 0
    assert "create queue media_queue" in said
    assert running("diff") == (0, "Nothing differs.\n")
    assert running("reconcile") == (0, "Nothing to repair.\n")


@pytest.mark.long
def test_a_database_that_is_made_anew_is_told_of_as_lost(running: Command) -> None:
    keys = running.setup.site.secret("mongodb-admin")
    port = running.ports["mongod"]
    login: Any = {"username": keys["username"], "password": keys["password"]}
    restarts = running.part("chat")["restarts"]
    with MongoClient[Any]("127.0.0.1", port, directConnection=True, **login) as client:
        (name,) = [one for one in client.list_database_names() if "chat" in one]
        client.drop_database(name)
    code, said = running("reconcile")
    assert code == 0
    assert re.search(rf"DATA LOST: database \S+/{name} was lost", said), said
    waited(lambda: running.part("chat")["restarts"] > restarts)
    waited(lambda: running.part("chat")["state"] == "running")


@pytest.mark.long
def test_keycloak_counts_as_down_while_its_database_hangs(running: Command) -> None:
    def is_up() -> bool:
        place = f"http://127.0.0.1:{running.ports['users']}"
        with httpx.Client(verify=authorities.public(), timeout=30) as http:
            http.get(f"{place}/health/ready")
            return 'dependency="keycloak",service="users"} 1.0' in http.get(f"{place}/metrics").text

    waited(is_up)
    postgres = processes.tree(running.part("postgres")["pid"])
    try:
        for pid in postgres:
            os.kill(pid, signal.SIGSTOP)
        waited(lambda: not is_up(), seconds=20)
    finally:
        for pid in postgres:
            os.kill(pid, signal.SIGCONT)
    waited(lambda: running("status")[0] == 0)


@pytest.mark.long
def test_a_part_that_hangs_is_named_and_restarted(running: Command) -> None:
    os.kill(running.part("redis")["pid"], signal.SIGSTOP)
    try:
        assert "Not ready: redis" in running("up", "--no-seed")[1]
    finally:
        assert running("restart", "redis") == (0, "redis runs anew.\n")
    waited(lambda: running("status")[0] == 0)
    code, said = running("restart", "nothing")
    assert (code, "expected one of" in said) == (1, True)


@pytest.mark.long
@pytest.mark.parametrize("name", ["users", "redis", "mongod", "rabbitmq", "gateway", "s3"])
def test_a_killed_part_is_started_again_and_status_says_so(running: Command, name: str) -> None:
    restarts = running.part(name)["restarts"]
    os.kill(running.part(name)["pid"], signal.SIGKILL)
    waited(lambda: running.part(name)["restarts"] > restarts)
    waited(lambda: running.part(name)["state"] == "running")

    def is_told() -> bool:
        # Services that need the part notice its absence, and its return, a little later.
        code, table = running("status")
        row = next(line for line in table.splitlines() if line.split()[0] == name)
        assert f"restarted {restarts + 1} time" in row
        return code == 0

    waited(is_told)
    host = running.setup.site.host
    health = f"http://127.0.0.1:{running.ports['gateway']}/health/ready"
    trusted = authorities.public()

    def answers() -> bool:
        with contextlib.suppress(httpx.TransportError), httpx.Client(verify=trusted) as http:
            return all(
                http.get(health, headers={"Host": f"{one}.{host}"}, timeout=5).is_success
                for one in catalogue.CONTEXTS
            )
        return False

    waited(answers)


@pytest.mark.long
def test_a_fresh_shell_is_told_of_what_was_started(running: Command) -> None:
    code, table = running("status", fresh=True)
    assert code == 0, table
    assert f"at http://localhost:{running.ports['gateway']}" in table
    assert running("diff", fresh=True) == (0, "Nothing differs.\n")
    assert running("reconcile", fresh=True) == (0, "Nothing to repair.\n")
    code, said = running("up", "--no-seed", fresh=True)
    assert code == 0
    assert f"runs at http://localhost:{running.ports['gateway']}" in said


@pytest.mark.long
def test_after_the_supervisor_was_killed_up_starts_everything_anew_on_its_ports(
    running: Command,
) -> None:
    told = json.loads((running.state / "supervisor.json").read_text())
    os.kill(told["pid"], signal.SIGKILL)
    code, said = running("up", "--no-seed", offset="5")
    assert code != 0
    assert "the data here were made with" in said
    both = [running.start("up", "--no-seed", fresh=True) for _ in range(2)]
    said_by_each = [one.communicate(timeout=300)[0] for one in both]
    assert [one.returncode for one in both] == [0, 0], said_by_each
    assert sum("is starting already" in words for words in said_by_each) == 1
    assert sum("Everything is running already." in words for words in said_by_each) == 1
    address = f"runs at http://localhost:{running.ports['gateway']}"
    assert all(address in words for words in said_by_each)
    assert running("status", fresh=True)[0] == 0


@pytest.mark.long
def test_an_up_that_died_is_followed_by_the_next(command: Command) -> None:
    first = command.start("up", "--no-seed")
    waited((command.state / "state.json").exists)
    first.kill()
    first.communicate(timeout=10)
    # Parts that run are asked how they are, before the services have anything to log in with.
    waited(lambda: command.part("epmd")["state"] == "running")
    code, said = command("status")
    assert code == 1
    assert "stack: starting" in said
    code, said = command("diff")
    assert (code, said.splitlines()[0]) == (1, "The stack is still starting; see: make status")
    second = command.start("up", "--no-seed")
    assert second.stdout
    assert "It is starting already; following that.\n" in iter(second.stdout.readline, "")
    assert command("down")[0] == 0
    assert "was stopped before it was up" in second.communicate(timeout=60)[0]
    assert supervisor.orphans(str(command.state)) == []


@pytest.mark.long
def test_stalled_up_leaves_the_rest_running_and_can_be_continued(command: Command) -> None:
    first = command.start("up", "--no-seed")
    waited((command.state / "state.json").exists)

    def crash_keycloak() -> bool:
        keycloak = command.part("keycloak")
        if keycloak["state"] == "starting":
            with contextlib.suppress(ProcessLookupError):
                os.kill(keycloak["pid"], signal.SIGKILL)
        return bool(keycloak["restarts"] >= supervisor.MAX_RESTARTS)

    waited(crash_keycloak, seconds=240)
    assert "The healthy components keep running" in first.communicate(timeout=60)[0]
    assert first.returncode == 1
    mongod_pid = command.part("mongod")["pid"]
    code, output = command("up", "--no-seed")
    assert code == 0, output
    assert command.part("mongod")["pid"] == mongod_pid
    assert command("down")[0] == 0


@pytest.mark.long
def test_a_part_that_hangs_is_told_of(running: Command) -> None:
    pid = running.part("mongod")["pid"]
    os.kill(pid, signal.SIGSTOP)
    try:
        code, table = running("status")
    finally:
        os.kill(pid, signal.SIGCONT)
    unready = {line.split()[0] for line in table.splitlines() if "not ready" in line}
    # With it, those that need it.
    stored = {"users", "events", "interactions", "chat", "ticketing", "notifications"}
    assert (code, unready) == (1, {"mongod", *stored})


@pytest.mark.long
def test_logs_are_shown_and_an_unknown_part_is_named(running: Command) -> None:
    assert "info     serving  address=" in running("logs", "users", fresh=True)[1]
    code, said = running("logs", "nobody")
    assert code == 1
    assert "users" in said


@pytest.mark.long
def test_dead_letters_are_looked_after_by_queue(running: Command) -> None:
    code, said = running("dlq", "list", fresh=True)
    assert code == 0
    assert "users_queue\t0\n" in said
    code, said = running("dlq", "show", "user_queue")
    assert code == 2
    assert "no queue user_queue; there are users_queue, " in said


def test_down_ends_what_an_up_starts_after_its_downloads(command: Command) -> None:
    with alone(command.state, seconds=1, say=print):
        down = command.start("down")
        assert down.stdout
        assert "waiting" in down.stdout.readline()
        command.start("supervise").communicate(timeout=120)
    assert down.communicate(timeout=60)[0] == "Everything is stopped.\n"
    assert supervisor.orphans(str(command.state)) == []


def test_a_supervisor_that_hangs_is_killed(
    command: Command, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("local.running.DOWN_SECONDS", 0.5)
    with command.start("supervise") as process:
        waited((command.state / "state.json").exists)
        process.send_signal(signal.SIGSTOP)
        try:
            stop(command.setup.site)
            assert process.wait(timeout=30) == -signal.SIGKILL
        finally:
            process.kill()


def test_down_and_reset_do_without_a_readable_resource(command: Command) -> None:
    (command.state / "payments").write_text("")
    assert command("up", "--no-seed")[0] == 1
    assert command("down") == (0, "Everything is stopped.\n")
    assert command("reset")[0] == 0
    assert not command.state.exists()


async def test_a_state_that_cannot_be_written_is_written_later(command: Command) -> None:
    path = stack.state_file(command.setup)
    path.mkdir()
    stack.Stack(command.setup)._enter("stopping")
    path.rmdir()
    await asyncio.to_thread(waited, path.exists)
    assert json.loads(path.read_text())["phase"] == "stopping"


def test_the_ports_of_monitoring_count_only_where_it_is_wanted(command: Command) -> None:
    with socket.create_server(("127.0.0.1", command.ports["prometheus"])):
        commands._await_ports(command.setup)
        prometheus.choose(command.state, wanted=True)
        with pytest.raises(ports.PortsTakenError):
            commands._await_ports(command.setup)


def test_a_taken_port_is_named_with_what_moves_it(command: Command) -> None:
    with socket.create_server(("127.0.0.1", command.ports["redis"])):
        code, said = command("up", "--no-seed")
    assert code == 1
    assert "ETN_PORT_REDIS=<port>" in said
    assert "ETN_PORT_OFFSET=100" in said
    assert str(command.ports["redis"]) in said
    assert supervisor.orphans(str(command.state)) == []


def test_a_port_that_a_start_that_died_still_holds_is_waited_for(command: Command) -> None:
    with socket.create_server(("127.0.0.1", command.ports["redis"])) as held:
        with pytest.raises(ports.PortsTakenError):
            commands._await_ports(command.setup)
        (command.state / "state.json").write_text('{"phase": "running"}')
        let_go = threading.Timer(1.0, held.close)
        let_go.start()
        commands._await_ports(command.setup)
        let_go.join()


def test_what_is_read_only_at_the_start_and_changed_since_is_told_of(command: Command) -> None:
    started = stack.read_at_start(command.setup)
    state = command.setup.site.folder() / "state.json"
    state.write_text(json.dumps({"startedWith": started}))
    assert commands._outdated(command.setup) == []
    changed = {**started, "gateway": {**started["gateway"], "identityAdmin": True}}
    state.write_text(json.dumps({"startedWith": changed}))
    (line,) = commands._outdated(command.setup)
    assert line.startswith("gateway: changed since the start")


def test_a_wrong_port_is_named(command: Command) -> None:
    command.environment["ETN_PORT_USERS"] = "x"
    code, said = command("up", "--no-seed")
    assert code == 1
    assert said.startswith("ETN_PORT_USERS: expected a port")


@pytest.mark.long
def test_ctrl_c_leaves_nothing_running(command: Command) -> None:
    process = command.start("up", "--no-seed")
    waited((command.state / "state.json").exists)
    waited(lambda: command.part("redis")["state"] == "running")
    process.send_signal(signal.SIGINT)
    said, _ = process.communicate(timeout=120)
    assert process.returncode == 130, said
    assert supervisor.orphans(str(command.state)) == []


def dashboard_queries() -> Iterator[str]:
    """Yield every query of the dashboards, its variables chosen."""
    for path in (ROOT / "charts/eventonight/files/dashboards").glob("*.json"):
        for panel in json.loads(path.read_text())["panels"]:
            for target in panel["targets"]:
                chosen = target["expr"].replace("$namespace", ".*").replace("$service", "events")
                yield chosen.replace("$__rate_interval", "1m")


@pytest.mark.long
def test_an_idle_stack_alerts_nobody_and_a_service_that_hangs_does(command: Command) -> None:
    code, said = command("up", "--no-seed", "--monitoring")
    assert code == 0, said
    address = f"http://localhost:{command.ports['prometheus']}/"
    assert address in said

    def found(kind: str, key: str) -> list[dict[str, Any]]:
        answer = httpx.get(f"{address}api/v1/{kind}", verify=authorities.public())
        listed: list[dict[str, Any]] = answer.json()["data"][key]
        return listed

    def alerts() -> dict[str, str]:
        return {one["labels"]["alertname"]: one["state"] for one in found("alerts", "alerts")}

    waited(lambda: all(one["health"] == "up" for one in found("targets", "activeTargets")))
    # A rule may have looked while the last of them had not been asked yet.
    waited(lambda: alerts() == {})
    for expression in dashboard_queries():
        answer = httpx.get(f"{address}api/v1/query", params={"query": expression})
        assert answer.status_code == 200, (expression, answer.text)
    pid = command.part("events")["pid"]
    os.kill(pid, signal.SIGSTOP)
    waited(lambda: alerts().get("EvenToNightServiceGone") == "firing", seconds=300)
    assert {one["labels"].get("service") for one in found("alerts", "alerts")} <= {"events", None}
    os.kill(pid, signal.SIGCONT)
    waited(lambda: alerts() == {}, seconds=120)
    assert command("down")[0] == 0
