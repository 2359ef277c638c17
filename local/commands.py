"""What a person types: up, down, restart, reset, status, logs, diff, reconcile."""

import argparse
import asyncio
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from rich.console import Console
from rich.table import Table

from eventonight_operator import reconcile as operator
from eventonight_operator.cli import render
from local import environment, fetch, map_source, ports, processes, running
from local import logs as log_files
from local.configuration import ROOT, STATE, StackConfig
from local.monitoring import prometheus
from local.payments import provider
from local.portal import tonight
from local.running import CLEAR_SECONDS, DOWN_SECONDS
from local.stack import ENDED, Stack, infrastructure, provision, read_at_start, services, state_file

UP_SECONDS = 1800.0
RESTART_SECONDS = 180.0
SEED_SECONDS = 300
# Not the browser's: the demo would use up the mails that new accounts of one address get.
SEED_SOURCE = "127.0.0.2"
LETTERS_SECONDS = 120
POLL_SECONDS = 0.2
TRIES = 2
MONITORING = ("prometheus", "alertmanager")
MEGABYTE = 1_048_576

# Names of bindings have brackets, which are markup otherwise.
console = Console(highlight=False, markup=False, soft_wrap=True)


def up(given: argparse.Namespace) -> int:
    """Bring the stack up; already up, change nothing."""
    started = time.monotonic()
    with running.alone(STATE, seconds=UP_SECONDS, say=console.print):
        _await_end(running.setup())
        if running.supervisor():
            _check_same_choices(given)
        else:
            provider.choose(STATE, given.payments or provider.SIMULATED)
            map_source.choose(STATE, given.tiles, given.attribution)
            prometheus.choose(STATE, wanted=given.monitoring)
        setup = running.to_start()
        try:
            if not _is_up(setup) and not _start(setup, started):
                return 1
            return _seed_and_greet(setup, given)
        except KeyboardInterrupt:
            console.print("\nStopping what was started ...")
            running.stop(setup.site)
            return 130


def _check_same_choices(given: argparse.Namespace) -> None:
    """Refuse what only a start would heed: who asks for the simulation must not pay at Stripe."""
    in_use = {
        "payments": provider.name(STATE),
        "monitoring": prometheus.is_wanted(STATE),
        "tiles": map_source.chosen(STATE).get("map", {}).get("tiles"),
    }
    for name, value in in_use.items():
        if getattr(given, name) and getattr(given, name) != value:
            raise ValueError(
                f"{name}: it runs with {value or 'none'}; `make down` first, which keeps the data"
            )


def _await_end(setup: StackConfig) -> None:
    """Wait for a stack that is just ending: the next one may have other ports."""
    deadline = time.monotonic() + DOWN_SECONDS
    while _state(setup).get("phase") == "stopping" and running.supervisor():
        if time.monotonic() > deadline:
            raise ValueError("what is stopping does not come to an end; see `make status`")
        time.sleep(POLL_SECONDS)


def _is_up(setup: StackConfig) -> bool:
    if _state(setup).get("phase") == "running" and running.supervisor():
        console.print("Everything is running already.")
        if unready := asyncio.run(_unready(setup, _state(setup)["parts"])):
            console.print(
                f"Not ready: {', '.join(unready)}. For what hangs: make restart part=NAME"
            )
        return True
    return False


def _start(setup: StackConfig, started: float) -> bool:
    """Start the supervisor, unless an earlier `up` that died has, and follow it until all runs."""
    if running.supervisor():
        console.print("It is starting already; following that.")
        return _print_progress(setup, lambda: bool(running.supervisor()), started)
    _fetch_missing()
    if prometheus.is_wanted(setup.site.state):
        fetch.install_packages(prometheus.PACKAGES, console.print)
    running.end_orphans(setup.site)
    _await_ports(setup)
    setup.site.bootstrap_secrets()
    daemon = _start_daemon(setup)
    return _print_progress(setup, lambda: daemon.poll() is None, started)


def fetch_parts(_: argparse.Namespace) -> int:
    """Install what is missing on this machine, and say so."""
    _fetch_missing()
    return 0


def fetch_browser(_: argparse.Namespace) -> int:
    """Install the browser that the web app is tested with, if there is none."""
    fetch.install_packages([fetch.BROWSER], console.print)
    return 0


def fetch_prometheus(_: argparse.Namespace) -> int:
    """Install Prometheus and Alertmanager with their tools, if there are none."""
    fetch.install_packages(prometheus.PACKAGES, console.print)
    return 0


def down(_: argparse.Namespace) -> int:
    """Stop the stack and leave nothing running."""
    with running.stopped(STATE, seconds=UP_SECONDS, say=console.print):
        console.print("Everything is stopped.")
    return 0


def restart(given: argparse.Namespace) -> int:
    """End a part, and wait until the supervisor has it running again.

    Raises:
        ValueError: there is no such part, it has no process now, or it does not come back.
    """
    setup = _provisioned()
    name = given.part
    rows = _state(setup)["parts"]
    if name not in rows:
        raise ValueError(f"part: expected one of {', '.join(rows)}")
    pid = rows[name]["pid"]
    if rows[name]["state"] not in {"starting", "running"}:
        raise ValueError(f"{name} is being started again already; see: make logs part={name}")
    processes.end(pid)
    deadline = time.monotonic() + RESTART_SECONDS
    while time.monotonic() < deadline:
        row = _state(setup).get("parts", {}).get(name, {})
        if row.get("state") == "running" and row["pid"] != pid:
            console.print(f"{name} runs anew.")
            return 0
        time.sleep(POLL_SECONDS)
    raise ValueError(f"{name} is not ready after {RESTART_SECONDS:g} s; see: make logs part={name}")


def reset(_: argparse.Namespace) -> int:
    """Stop the stack and forget everything it stored; downloads stay."""
    with running.stopped(STATE, seconds=UP_SECONDS, say=console.print) as site:
        shutil.rmtree(site.state, ignore_errors=True)
        shutil.rmtree(site.postgres_folder.parent, ignore_errors=True)
    console.print("Everything is forgotten; downloads stay in", str(fetch.cache()))
    return 0


def address(_: argparse.Namespace) -> int:
    """Print the address of the web app that runs, for scripts."""
    console.print(f"http://{running.needed().site.host}", highlight=False)
    return 0


def status(_: argparse.Namespace) -> int:
    """Show every part; the exit status is 0 only while all are running."""
    setup = running.needed()
    state = _state(setup)
    rows = state.get("parts", {})
    for name in asyncio.run(_unready(setup, rows)):
        rows[name]["state"] = "not ready"
    table = Table("part", "state", "pid", "port", "up for", "memory", "note", box=None)
    for name, row in rows.items():
        table.add_row(
            name,
            row["state"],
            str(row["pid"] or ""),
            str(row["port"] or ""),
            _age(row["since"]) if row["state"] == "running" else "",
            f"{processes.memory(row['pid']) / MEGABYTE:.0f} MiB",
            row["note"],
        )
    console.print(table)
    phase = state.get("phase", "starting")
    console.print(f"stack: {phase}, at http://{setup.site.host}")
    healthy = all(row["state"] == "running" for row in rows.values())
    return 0 if healthy and phase == "running" else 1


def show_sale(_: argparse.Namespace) -> int:
    """Show how tonight's sale goes; the exit status is 0 only while all is well."""
    found = tonight.look(environment.of_service(_provisioned(), "frontend"))
    console.print(render.of_tonight(found, width=console.width))
    return 0 if found["state"] == "green" else 1


async def _unready(setup: StackConfig, rows: dict[str, Any]) -> list[str]:
    """Return which of the parts that run do not answer now, or cannot work."""
    parts = infrastructure(setup) if rows else []
    if len(rows) > len(parts):  # services have no secrets to read before they are provisioned
        parts += services(setup)
    asked = [one for one in parts if rows.get(one.name, {}).get("state") == "running"]
    # On a busy machine, this process itself can take all the time that a part has to answer in.
    for _ in range(TRIES):
        answers = await asyncio.gather(*(one.ready() for one in asked), return_exceptions=True)
        asked = [one for one, answer in zip(asked, answers, strict=True) if answer is not None]
    return [one.name for one in asked]


def logs(given: argparse.Namespace) -> int:
    """Show the last lines of one part's log or of all, and go on if they are to be followed."""
    folder = running.setup().site.folder("logs")
    files = sorted(folder.glob("*.log"))
    if not files:
        raise running.NothingRunsError("There are no logs yet. Start with: make up")
    if given.part:
        known = {path.stem: path for path in files}
        if given.part not in known:
            raise ValueError(f"no part {given.part!r}; there are: {', '.join(known)}")
        files = [known[given.part]]
    if given.follow:
        running.needed()
    log_files.show(files, follow=given.follow, out=sys.stdout)
    return 0


def show_diff(_: argparse.Namespace) -> int:
    """Show what provisioning would change; writes nothing. The exit status is 1 if anything would.

    Raises:
        NothingRunsError: there is nothing to compare with.
    """
    setup = _provisioned()
    site = setup.site
    outcomes = asyncio.run(operator.dry_run(setup.resource, site.secrets, site.inventory))
    lines = [str(action) for one in outcomes for action in one.left]
    lines += _outdated(setup)
    faults = [f"{one.system}: {one.reason} {one.message}" for one in outcomes if one.message]
    console.print("\n".join([*faults, *lines]) or "Nothing differs.")
    return 1 if faults or lines else 0


def _outdated(setup: StackConfig) -> list[str]:
    """Return what tells of parts of the resource that changed since the stack was started."""
    before = _state(setup).get("startedWith", {})
    return [
        f"{name}: changed since the start, takes effect after: make down, make up"
        for name, part in read_at_start(setup).items()
        if before.get(name) != part
    ]


def dead_letters(given: argparse.Namespace) -> int:
    """Look after the messages that failed, as the broker's administrator."""
    setup = _provisioned()
    keys = setup.site.secret("rabbitmq-admin")
    vhost = setup.resource.spec.messaging.vhost
    place = f"127.0.0.1:{setup.site.ports['rabbitmq']}/{vhost}"
    address = f"amqp://{keys['username']}:{keys['password']}@{place}"
    words = [sys.executable, "-m", "services", "dlq", *given.words]
    variables = {**os.environ, "AMQP_URL": address}
    done = subprocess.run(words, cwd=ROOT, env=variables, timeout=LETTERS_SECONDS, check=False)
    return done.returncode


def statement(given: argparse.Namespace) -> int:
    """Print what was sold for an event, and whether it adds up."""
    setup = _provisioned()
    variables = {**os.environ, "MONGO_URL": environment.of_service(setup, "ticketing")["MONGO_URL"]}
    words = [sys.executable, "-m", "services", "statement", given.event]
    return subprocess.run(
        words, cwd=ROOT, env=variables, timeout=LETTERS_SECONDS, check=False
    ).returncode


def _provisioned() -> StackConfig:
    """Return the setup of a stack that is past its own provisioning.

    Raises:
        NothingRunsError: none runs, or it is only just starting.
    """
    setup = running.needed()
    phase = _state(setup).get("phase", "starting")
    if phase in {"starting", "provisioning"}:
        raise running.NothingRunsError(f"The stack is still {phase}; see: make status")
    return setup


def reconcile(_: argparse.Namespace) -> int:
    """Bring everything back to what the resource says.

    Raises:
        NothingRunsError: there is nothing to repair.
    """
    setup = _provisioned()
    outcomes = asyncio.run(provision(setup, console.print))
    for one in outcomes:
        for action in one.done:
            console.print(f"done: {action}")
        for action in one.left:
            console.print(f"left: {action}")
        if one.message:
            console.print(f"{one.system}: {one.reason} {one.message}")
    outdated = _outdated(setup)
    for line in outdated:
        console.print(f"left: {line}")
    if not outdated and not any(one.done or one.left or one.message for one in outcomes):
        console.print("Nothing to repair.")
    return 0 if not outdated and all(one.ready for one in outcomes) else 1


def supervise(_: argparse.Namespace) -> int:
    """Keep the stack running until SIGTERM."""
    setup = running.to_start()

    async def main() -> None:
        stop = asyncio.Event()
        for number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(number, stop.set)
        await Stack(setup).run(stop)

    with running.announced(setup):
        asyncio.run(main())
    return 0


def _fetch_missing() -> None:
    wanted = fetch.missing()
    if wanted:
        console.print("To be fetched once, kept in", str(fetch.cache()))
        for words in wanted:
            console.print(f"  {words}")
        console.print("That takes some 2 to 5 minutes on a usual line.")
    fetch.fetch_all(lambda words: console.print(f"  {words}"))


def _start_daemon(setup: StackConfig) -> subprocess.Popen[bytes]:
    state_file(setup).unlink(missing_ok=True)
    log = (setup.site.folder("logs") / "supervisor.log").open("ab")
    with log:
        return subprocess.Popen(
            [sys.executable, "-m", "local", "supervise"],
            cwd=ROOT,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )


def _print_progress(setup: StackConfig, alive: Callable[[], bool], started: float) -> bool:
    """Print progress until the stack runs; ``False`` if it does not."""
    console.print("Starting (a first start takes about 2 minutes, mostly Keycloak's tables).")
    seen: set[str] = set()
    # The previous `up` has reported this stall, and the user has chosen to wait for the recovery.
    was_stalled = _state(setup).get("phase") == "stalled"
    deadline = time.monotonic() + UP_SECONDS
    while time.monotonic() < deadline:
        # Asked first, so that the last thing that was written is still read.
        ended = not alive()
        state = _state(setup)
        for line in _progress_lines(state):
            if line not in seen:
                seen.add(line)
                console.print(f"{time.monotonic() - started:6.1f} s  {line}")
        if state.get("phase") == "running":
            return True
        if ended:
            console.print(_why_ended(setup, state))
            return False
        if state.get("phase") == "stalled" and not was_stalled:
            break
        time.sleep(POLL_SECONDS)
    console.print(
        "The stack is not up yet. The healthy components keep running, and the start continues "
        "when the others become healthy.\n"
        "Use `make status`, `make restart part=NAME` and `make up` to continue, or `make down`."
    )
    return False


def _why_ended(setup: StackConfig, state: dict[str, Any]) -> str:
    if state.get("phase") == "stopped":
        return "The stack was stopped before it was up, by `make down` or a signal."
    return f"The stack did not start; see {setup.site.state / 'logs'}"


def _progress_lines(state: dict[str, Any]) -> list[str]:
    parts = [
        f"{name} is running"
        for name, row in state.get("parts", {}).items()
        if row["state"] == "running"
    ]
    troubles = [
        f"{name}: {row['note']}"
        for name, row in state.get("parts", {}).items()
        if row["state"] in {"failing", "restarting"}
    ]
    phase = [state["phase"]] if "phase" in state else []
    return [*parts, *troubles, *state.get("notes", []), *phase]


def _seed_and_greet(setup: StackConfig, given: argparse.Namespace) -> int:
    marker = setup.site.state / "seeded"
    base = f"http://{setup.site.host}"
    if not given.no_seed and not marker.exists():
        console.print("Filling in demo people and events ...")
        variables = {**os.environ, **environment.of_service(setup, "users")}
        for words in (
            ["services", "seed", "--gateway", base, "--source", SEED_SOURCE],
            tonight.GRANT,
        ):
            command = [sys.executable, "-m", *words]
            done = subprocess.run(
                command, cwd=ROOT, env=variables, timeout=SEED_SECONDS, check=False
            )
            if done.returncode != 0:
                return done.returncode
        marker.touch()
    console.print(f"\nEvenToNight runs at {base}")
    console.print(f"  demo accounts, API docs  {base}/dev")
    console.print(f"  caught mail              http://mail.{setup.site.host}/")
    if prometheus.is_wanted(setup.site.state):
        for name in MONITORING:
            console.print(f"  {name:<24} http://localhost:{setup.site.ports[name]}/")
    console.print("  make status, make logs, make down")
    return 0


def _await_ports(setup: StackConfig) -> None:
    """Check that the ports are free; what a start that died left behind gets time to end.

    A process that is being ended holds its sockets for a while after the kernel has forgotten whose
    it was, so that it is no stray any more.

    Raises:
        PortsTakenError: something else listens.
    """
    unused = () if prometheus.is_wanted(setup.site.state) else MONITORING
    needed = {name: port for name, port in setup.site.ports.items() if name not in unused}
    died = _state(setup).get("phase", "stopped") not in ENDED
    deadline = time.monotonic() + (CLEAR_SECONDS if died else 0.0)
    while True:
        try:
            ports.check_free(needed, stored=running.has_run(setup.site.state))
        except ports.PortsTakenError:
            if time.monotonic() > deadline:
                raise
            time.sleep(POLL_SECONDS)
        else:
            return


def _state(setup: StackConfig) -> dict[str, Any]:
    try:
        found: dict[str, Any] = json.loads(state_file(setup).read_text())
    except (OSError, ValueError):
        return {}
    return found


def _age(since: float) -> str:
    seconds = int(time.time() - since)
    return f"{seconds // 3600}:{seconds // 60 % 60:02}:{seconds % 60:02}"
