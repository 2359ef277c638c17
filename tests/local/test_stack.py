"""The `python -m local` commands, run as subprocesses with their own ports and state."""

import asyncio
import contextlib
import json
import os
import re
import signal
import socket
import threading
import time
from collections.abc import Iterator
from typing import Any

import httpx
import pytest
from pymongo import MongoClient

from eventonight_operator.runtime import ca_bundles
from local import commands, ports, processes, stack, supervisor
from local.components import prometheus
from local.configuration import ROOT
from local.lifecycle import startup_lock, stop
from local_command import Command
from machine_speed import Deadline
from services import catalogue

pytestmark = pytest.mark.system

COMPONENTS = {"mongod", "rabbitmq", "redis", "keycloak", "s3", "gateway", *catalogue.CONTEXTS}


def wait_until(check: Any, seconds: float = 60) -> None:
    deadline = Deadline(seconds)
    while not check():
        assert not deadline.is_over(), check
        time.sleep(0.1)


@pytest.fixture
def command() -> Iterator[Command]:
    cli = Command()
    yield cli
    cli.clean_up()


@pytest.fixture(scope="module")
def running() -> Iterator[Command]:
    cli = Command()
    code, output = cli("up", "--no-seed")
    assert code == 0, output
    yield cli
    assert supervisor.orphans(str(cli.state))
    assert cli("down", fresh=True) == (0, "Everything is stopped.\n")
    assert supervisor.orphans(str(cli.state)) == []
    for subcommand in ("status", "diff", "reconcile"):
        assert cli(subcommand) == (1, "The stack is not running. Start it with: make up\n")
    assert cli("down") == (0, "Everything is stopped.\n")
    cli.clean_up()


@pytest.mark.long
def test_second_up_leaves_running_stack_unchanged(running: Command) -> None:
    code, table = running("status")
    assert code == 0, table
    assert all(name in table for name in COMPONENTS)
    before = {name: running.component(name)["pid"] for name in COMPONENTS}
    started = time.monotonic()
    code, output = running("up", "--no-seed")
    assert code == 0
    assert "running already" in output
    assert time.monotonic() - started < 45
    code, output = running("up", "--no-seed", "--payments", "none")
    assert code != 0
    assert "payments: the stack is running with simulated. Run `make down` first" in output
    assert {name: running.component(name)["pid"] for name in COMPONENTS} == before


@pytest.mark.long
def test_deleted_queue_and_binding_are_shown_by_diff_and_reconciled(running: Command) -> None:
    assert running("diff") == (0, "No differences.\n")
    assert running.broker("DELETE", "queues/eventonight/media_queue").is_success
    binding = "bindings/eventonight/e/eventonight/q/chat_queue/user.deleted"
    assert running.broker("DELETE", binding).is_success
    code, output = running("diff")
    assert code == 1
    assert sorted(output.splitlines()) == [
        "rabbitmq: create binding eventonight -> chat_queue [user.deleted]",
        "rabbitmq: create binding eventonight -> media_queue [chat.message.deleted]",
        "rabbitmq: create binding eventonight -> media_queue [event.deleted]",
        "rabbitmq: create binding eventonight -> media_queue [event.hidden-pictures.updated]",
        "rabbitmq: create binding eventonight -> media_queue [event.published]",
        "rabbitmq: create binding eventonight -> media_queue [user.deleted]",
        "rabbitmq: create queue media_queue",
    ]
    code, output = running("reconcile")
    assert code == 0
    assert "create queue media_queue" in output
    assert running("diff") == (0, "No differences.\n")
    assert running("reconcile") == (0, "Nothing to repair.\n")


@pytest.mark.long
def test_reconcile_reports_data_loss_for_recreated_database(running: Command) -> None:
    keys = running.config.paths.secret("mongodb-admin")
    port = running.ports["mongod"]
    login: Any = {"username": keys["username"], "password": keys["password"]}
    restarts = running.component("chat")["restarts"]
    with MongoClient[Any]("127.0.0.1", port, directConnection=True, **login) as client:
        (name,) = [database for database in client.list_database_names() if "chat" in database]
        client.drop_database(name)
    code, output = running("reconcile")
    assert code == 0
    assert re.search(rf"DATA LOST: database \S+/{name} was lost", output), output
    wait_until(lambda: running.component("chat")["restarts"] > restarts)
    wait_until(lambda: running.component("chat")["state"] == "running")


@pytest.mark.long
def test_keycloak_is_reported_down_while_postgres_hangs(running: Command) -> None:
    def is_up() -> bool:
        url = f"http://127.0.0.1:{running.ports['users']}"
        with httpx.Client(verify=ca_bundles.public(), timeout=30) as http:
            http.get(f"{url}/health/ready")
            return 'dependency="keycloak",service="users"} 1.0' in http.get(f"{url}/metrics").text

    wait_until(is_up)
    postgres = processes.tree(running.component("postgres")["pid"])
    try:
        for pid in postgres:
            os.kill(pid, signal.SIGSTOP)
        wait_until(lambda: not is_up(), seconds=20)
    finally:
        for pid in postgres:
            os.kill(pid, signal.SIGCONT)
    wait_until(lambda: running("status")[0] == 0)


@pytest.mark.long
def test_hung_component_is_reported_by_up_and_can_be_restarted(running: Command) -> None:
    os.kill(running.component("redis")["pid"], signal.SIGSTOP)
    try:
        assert "Not ready: redis" in running("up", "--no-seed")[1]
    finally:
        assert running("restart", "redis") == (0, "redis restarted.\n")
    wait_until(lambda: running("status")[0] == 0)
    code, output = running("restart", "nothing")
    assert (code, "expected one of" in output) == (1, True)


@pytest.mark.long
@pytest.mark.parametrize("name", ["users", "redis", "mongod", "rabbitmq", "gateway", "s3"])
def test_killed_component_is_restarted_and_shown_in_status(running: Command, name: str) -> None:
    restarts = running.component(name)["restarts"]
    os.kill(running.component(name)["pid"], signal.SIGKILL)
    wait_until(lambda: running.component(name)["restarts"] > restarts)
    wait_until(lambda: running.component(name)["state"] == "running")

    def status_is_healthy() -> bool:
        # Dependent services take a moment to notice the outage and the recovery.
        code, table = running("status")
        row = next(line for line in table.splitlines() if line.split()[0] == name)
        assert f"restarted {restarts + 1} time" in row
        return code == 0

    wait_until(status_is_healthy)
    host = running.config.paths.host
    health = f"http://127.0.0.1:{running.ports['gateway']}/health/ready"
    trusted = ca_bundles.public()

    def services_are_ready() -> bool:
        with contextlib.suppress(httpx.TransportError), httpx.Client(verify=trusted) as http:
            return all(
                http.get(health, headers={"Host": f"{service}.{host}"}, timeout=5).is_success
                for service in catalogue.CONTEXTS
            )
        return False

    wait_until(services_are_ready)


@pytest.mark.long
def test_commands_find_running_stack_without_port_variables(running: Command) -> None:
    code, table = running("status", fresh=True)
    assert code == 0, table
    assert f"at http://localhost:{running.ports['gateway']}" in table
    assert running("diff", fresh=True) == (0, "No differences.\n")
    assert running("reconcile", fresh=True) == (0, "Nothing to repair.\n")
    code, output = running("up", "--no-seed", fresh=True)
    assert code == 0
    assert f"runs at http://localhost:{running.ports['gateway']}" in output


@pytest.mark.long
def test_up_after_supervisor_crash_restarts_stack_on_saved_ports(
    running: Command,
) -> None:
    registration = json.loads((running.state / "supervisor.json").read_text())
    os.kill(registration["pid"], signal.SIGKILL)
    code, output = running("up", "--no-seed", offset="5")
    assert code != 0
    assert "the existing data was created with" in output
    both = [running.start("up", "--no-seed", fresh=True) for _ in range(2)]
    outputs = [process.communicate(timeout=300)[0] for process in both]
    assert [process.returncode for process in both] == [0, 0], outputs
    assert sum("is starting already" in text for text in outputs) == 1
    assert sum("Everything is running already." in text for text in outputs) == 1
    address = f"runs at http://localhost:{running.ports['gateway']}"
    assert all(address in text for text in outputs)
    assert running("status", fresh=True)[0] == 0


@pytest.mark.long
def test_up_attaches_to_startup_begun_by_killed_up(command: Command) -> None:
    first = command.start("up", "--no-seed")
    wait_until((command.state / "state.json").exists)
    first.kill()
    first.communicate(timeout=10)
    # `status` must probe running components even before the services' credentials exist.
    wait_until(lambda: command.component("epmd")["state"] == "running")
    code, output = command("status")
    assert code == 1
    assert "stack: starting" in output
    code, output = command("diff")
    assert (code, output.splitlines()[0]) == (1, "The stack is still starting; see: make status")
    second = command.start("up", "--no-seed")
    assert second.stdout
    assert "The stack is starting already. Showing its progress.\n" in iter(
        second.stdout.readline, ""
    )
    assert command("down")[0] == 0
    assert "was stopped before it was up" in second.communicate(timeout=60)[0]
    assert supervisor.orphans(str(command.state)) == []


@pytest.mark.long
def test_stalled_up_leaves_the_rest_running_and_can_be_continued(command: Command) -> None:
    first = command.start("up", "--no-seed")
    wait_until((command.state / "state.json").exists)

    def crash_keycloak() -> bool:
        keycloak = command.component("keycloak")
        if keycloak["state"] == "starting":
            with contextlib.suppress(ProcessLookupError):
                os.kill(keycloak["pid"], signal.SIGKILL)
        return bool(keycloak["restarts"] >= supervisor.MAX_RESTARTS)

    wait_until(crash_keycloak, seconds=240)
    assert "The healthy components keep running" in first.communicate(timeout=60)[0]
    assert first.returncode == 1
    mongod_pid = command.component("mongod")["pid"]
    code, output = command("up", "--no-seed")
    assert code == 0, output
    assert command.component("mongod")["pid"] == mongod_pid
    assert command("down")[0] == 0


@pytest.mark.long
def test_status_shows_hung_component_and_its_dependents_as_not_ready(running: Command) -> None:
    pid = running.component("mongod")["pid"]
    os.kill(pid, signal.SIGSTOP)
    try:
        code, table = running("status")
    finally:
        os.kill(pid, signal.SIGCONT)
    unready = {line.split()[0] for line in table.splitlines() if "not ready" in line}
    # Services that depend on MongoDB are not ready either.
    stored = {"users", "events", "interactions", "chat", "ticketing", "notifications"}
    assert (code, unready) == (1, {"mongod", *stored})


@pytest.mark.long
def test_logs_shows_component_log_and_rejects_unknown_name(running: Command) -> None:
    assert "info     serving  address=" in running("logs", "users", fresh=True)[1]
    code, output = running("logs", "nobody")
    assert code == 1
    assert "users" in output


@pytest.mark.long
def test_dlq_lists_queues_and_rejects_unknown_queue(running: Command) -> None:
    code, output = running("dlq", "list", fresh=True)
    assert code == 0
    assert "users_queue\t0\n" in output
    code, output = running("dlq", "show", "user_queue")
    assert code == 2
    assert "no queue user_queue; known queues: users_queue, " in output


def test_down_stops_stack_started_by_concurrent_up(command: Command) -> None:
    with startup_lock(command.state, seconds=1, report=print):
        down = command.start("down")
        assert down.stdout
        assert "waiting" in down.stdout.readline()
        command.start("supervise").communicate(timeout=120)
    assert down.communicate(timeout=60)[0] == "Everything is stopped.\n"
    assert supervisor.orphans(str(command.state)) == []


def test_stop_kills_hung_supervisor(command: Command, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("local.lifecycle.DOWN_SECONDS", 0.5)
    with command.start("supervise") as process:
        wait_until((command.state / "state.json").exists)
        process.send_signal(signal.SIGSTOP)
        try:
            stop(command.config.paths)
            assert process.wait(timeout=30) == -signal.SIGKILL
        finally:
            process.kill()


def test_down_and_reset_work_with_invalid_configuration(command: Command) -> None:
    (command.state / "payments").write_text("")
    assert command("up", "--no-seed")[0] == 1
    assert command("down") == (0, "Everything is stopped.\n")
    assert command("reset")[0] == 0
    assert not command.state.exists()


async def test_failed_state_file_write_is_retried(command: Command) -> None:
    path = stack.state_file(command.config)
    path.mkdir()
    stack.Stack(command.config)._enter("stopping")
    path.rmdir()
    await asyncio.to_thread(wait_until, path.exists)
    assert json.loads(path.read_text())["phase"] == "stopping"


def test_monitoring_ports_are_checked_only_when_enabled(command: Command) -> None:
    with socket.create_server(("127.0.0.1", command.ports["prometheus"])):
        commands._await_ports(command.config)
        prometheus.save_option(command.state, enabled=True)
        with pytest.raises(ports.PortsTakenError):
            commands._await_ports(command.config)


def test_busy_port_error_names_override_variables(command: Command) -> None:
    with socket.create_server(("127.0.0.1", command.ports["redis"])):
        code, output = command("up", "--no-seed")
    assert code == 1
    assert "ETN_PORT_REDIS=<port>" in output
    assert "ETN_PORT_OFFSET=100" in output
    assert str(command.ports["redis"]) in output
    assert supervisor.orphans(str(command.state)) == []


def test_up_waits_for_port_held_by_crashed_stack(command: Command) -> None:
    with socket.create_server(("127.0.0.1", command.ports["redis"])) as held:
        with pytest.raises(ports.PortsTakenError):
            commands._await_ports(command.config)
        (command.state / "state.json").write_text('{"phase": "running"}')
        release = threading.Timer(1.0, held.close)
        release.start()
        commands._await_ports(command.config)
        release.join()


def test_changed_startup_settings_are_reported_as_needing_restart(command: Command) -> None:
    started = stack.startup_only_sections(command.config)
    state = command.config.paths.folder() / "state.json"
    state.write_text(json.dumps({"startedWith": started}))
    assert commands._outdated(command.config) == []
    changed = {**started, "gateway": {**started["gateway"], "identityAdmin": True}}
    state.write_text(json.dumps({"startedWith": changed}))
    (line,) = commands._outdated(command.config)
    assert line.startswith("gateway: changed since the start")


def test_invalid_port_variable_is_named_in_error(command: Command) -> None:
    command.environment["ETN_PORT_USERS"] = "x"
    code, output = command("up", "--no-seed")
    assert code == 1
    assert output.startswith("ETN_PORT_USERS: expected a port")


@pytest.mark.long
def test_ctrl_c_leaves_nothing_running(command: Command) -> None:
    process = command.start("up", "--no-seed")
    wait_until((command.state / "state.json").exists)
    wait_until(lambda: command.component("redis")["state"] == "running")
    process.send_signal(signal.SIGINT)
    output, _ = process.communicate(timeout=120)
    assert process.returncode == 130, output
    assert supervisor.orphans(str(command.state)) == []


def dashboard_queries() -> Iterator[str]:
    """Yield each dashboard query with its Grafana variables substituted."""
    for path in (ROOT / "charts/eventonight/files/dashboards").glob("*.json"):
        for panel in json.loads(path.read_text())["panels"]:
            for target in panel["targets"]:
                chosen = target["expr"].replace("$namespace", ".*").replace("$service", "events")
                yield chosen.replace("$__rate_interval", "1m")


@pytest.mark.long
def test_idle_stack_fires_only_the_watchdog_and_hung_service_raises_alert(command: Command) -> None:
    code, output = command("up", "--no-seed", "--monitoring")
    assert code == 0, output
    address = f"http://localhost:{command.ports['prometheus']}/"
    assert address in output

    def prometheus_list(kind: str, key: str) -> list[dict[str, Any]]:
        response = httpx.get(f"{address}api/v1/{kind}", verify=ca_bundles.public())
        listed: list[dict[str, Any]] = response.json()["data"][key]
        return listed

    def alerts() -> dict[str, str]:
        return {
            item["labels"]["alertname"]: item["state"]
            for item in prometheus_list("alerts", "alerts")
        }

    wait_until(
        lambda: all(item["health"] == "up" for item in prometheus_list("targets", "activeTargets"))
    )
    idle = {"Watchdog": "firing"}
    # Rules may have been evaluated before the last target was first scraped.
    wait_until(lambda: alerts() == idle)
    for expression in dashboard_queries():
        response = httpx.get(f"{address}api/v1/query", params={"query": expression})
        assert response.status_code == 200, (expression, response.text)
    pid = command.component("events")["pid"]
    os.kill(pid, signal.SIGSTOP)
    wait_until(lambda: alerts().get("EvenToNightServiceDown") == "firing", seconds=300)
    assert {item["labels"].get("service") for item in prometheus_list("alerts", "alerts")} <= {
        "events",
        None,
    }
    os.kill(pid, signal.SIGCONT)
    wait_until(lambda: alerts() == idle, seconds=120)
    assert command("down")[0] == 0
