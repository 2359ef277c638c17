"""Handlers of the `python -m local` subcommands. Each returns the exit status."""

import argparse
import asyncio
import json
import os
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
from eventonight_operator.spec import Branding
from local import (
    backup,
    branding,
    conda,
    demo_administrator,
    demo_history,
    downloads,
    environment,
    fetch,
    lifecycle,
    map_source,
    payment_provider,
    ports,
    processes,
)
from local import logs as log_files
from local.components import prometheus
from local.configuration import ROOT, STATE, StackConfig
from local.lifecycle import CLEAR_SECONDS, DOWN_SECONDS
from local.portal import sale_health
from local.stack import (
    ENDED,
    PAYMENTS_DATA,
    Stack,
    infrastructure,
    provision,
    services,
    startup_only_sections,
    state_file,
)
from local.state import backup_options, data_versions

UP_SECONDS = 1800.0
RESTART_SECONDS = 180.0
SEED_SECONDS = 900
SEEDED = "seeded"
# Seed from a separate IP address, so demo accounts do not use up the browser's sign-up email quota.
SEED_SOURCE = "127.0.0.2"
COMMAND_TIMEOUT_SECONDS = 120
POLL_SECONDS = 0.2
PROBE_ATTEMPTS = 2
MONITORING = ("prometheus", "alertmanager")
MEGABYTE = 1_048_576

# Rich would read the square brackets in binding names as markup.
console = Console(highlight=False, markup=False, soft_wrap=True)


def up(args: argparse.Namespace) -> int:
    """Start the local stack if it is not running, load the demo data once, and print its URLs."""
    started = time.monotonic()
    with lifecycle.startup_lock(STATE, seconds=UP_SECONDS, report=console.print):
        _wait_until_stopped(lifecycle.current_config())
        if lifecycle.supervisor():
            _check_same_choices(args)
        elif backup_options.unfinished_restore(STATE):
            raise ValueError("The last restore did not finish. Run `make restore` or `make reset`.")
        else:
            save_options(args)
        return start(started, seed=not args.no_seed)


def save_options(args: argparse.Namespace) -> None:
    """Save the options of `make up` for the supervisor and for later commands."""
    branding.save_option(STATE, args.branding)
    payment_provider.save_option(STATE, args.payments or payment_provider.SIMULATED)
    map_source.save_options(STATE, vars(args))
    prometheus.save_option(STATE, enabled=args.monitoring)
    backup_options.save_archive_seconds(STATE, args.archive_seconds)


def start(started: float, *, seed: bool) -> int:
    """Start the stack with the saved options. The caller holds the startup lock."""
    config = lifecycle.startup_config()
    try:
        if not _is_up(config) and not _start(config, started):
            return 1
        return _seed_and_print_urls(config, seed=seed)
    except KeyboardInterrupt:
        console.print("\nStopping the stack ...")
        lifecycle.stop(config.paths)
        return 130


def _check_same_choices(args: argparse.Namespace) -> None:
    """Reject options that differ from the running stack's, since they only apply at startup."""
    in_use = {
        "payments": payment_provider.name(STATE),
        "monitoring": prometheus.is_enabled(STATE),
        "archive_seconds": backup_options.archive_seconds(STATE),
        **map_source.saved_options(STATE),
    }
    for name, value in in_use.items():
        if getattr(args, name) and getattr(args, name) != value:
            raise ValueError(
                f"{name}: the stack is running with {value or 'none'}. "
                "Run `make down` first, which preserves the data."
            )
    if args.branding and branding.read(args.branding) != branding.spec_overrides(STATE):
        raise ValueError(
            "branding: the stack is running with another branding. "
            "Run `make down` first, which preserves the data."
        )


def _wait_until_stopped(config: StackConfig) -> None:
    """Wait for a stopping stack to exit, because the next one may use different ports."""
    deadline = time.monotonic() + DOWN_SECONDS
    while _state(config).get("phase") == "stopping" and lifecycle.supervisor():
        if time.monotonic() > deadline:
            raise ValueError("timed out waiting for the stack to stop; see `make status`")
        time.sleep(POLL_SECONDS)


def _is_up(config: StackConfig) -> bool:
    if _state(config).get("phase") == "running" and lifecycle.supervisor():
        console.print("Everything is running already.")
        if unready := asyncio.run(_unready(config, _state(config)["components"])):
            console.print(
                f"Not ready: {', '.join(unready)}. To restart one: make restart component=NAME"
            )
        return True
    return False


def _start(config: StackConfig, started: float) -> bool:
    """Start the supervisor if necessary and print progress. Return whether the stack came up."""
    if lifecycle.supervisor():
        console.print("The stack is starting already. Showing its progress.")
        return _print_progress(config, lambda: bool(lifecycle.supervisor()), started)
    _fetch_missing()
    data_versions.check_and_record(config.paths, fetch.store_versions())
    if prometheus.is_enabled(config.paths.state):
        fetch.install_packages(prometheus.PACKAGES, console.print)
    if backup_options.archive_seconds(config.paths.state):
        backup.prepare(config, console.print)
    lifecycle.kill_orphans(config.paths)
    _await_ports(config)
    config.paths.bootstrap_secrets()
    daemon = _start_daemon(config)
    return _print_progress(config, lambda: daemon.poll() is None, started)


def fetch_programs(_: argparse.Namespace) -> int:
    """Install the server programs that are missing on this machine."""
    _fetch_missing()
    return 0


def fetch_browser(_: argparse.Namespace) -> int:
    """Install the missing browsers and drivers. Without micromamba, geckodriver must be on PATH."""
    fetch.install_packages(fetch.BROWSERS, console.print)
    if conda.BROWSER.is_available():
        conda.BROWSER.install(console.print)
        conda.BROWSER.link(conda.LINKS, "geckodriver")
    return 0


def fetch_prometheus(_: argparse.Namespace) -> int:
    """Install Prometheus, Alertmanager, promtool and amtool, if they are missing."""
    fetch.install_packages(prometheus.PACKAGES, console.print)
    return 0


def down(_: argparse.Namespace) -> int:
    """Stop all processes of the stack."""
    with lifecycle.stopped(STATE, seconds=UP_SECONDS, report=console.print):
        console.print("Everything is stopped.")
    return 0


def restart(args: argparse.Namespace) -> int:
    """Terminate a component and wait until the supervisor has restarted it.

    Raises:
        StackNotRunningError: The stack is not running or is still starting.
        ValueError: The component is unknown, is already restarting, or does not become ready.
    """
    config = provisioned_config()
    name = args.component
    rows = _state(config)["components"]
    if name not in rows:
        raise ValueError(f"component: expected one of {', '.join(rows)}")
    pid = rows[name]["pid"]
    if rows[name]["state"] not in {"starting", "running"}:
        raise ValueError(f"{name} is already restarting; see: make logs component={name}")
    processes.terminate(pid)
    deadline = time.monotonic() + RESTART_SECONDS
    while time.monotonic() < deadline:
        row = _state(config).get("components", {}).get(name, {})
        if row.get("state") == "running" and row["pid"] != pid:
            console.print(f"{name} restarted.")
            return 0
        time.sleep(POLL_SECONDS)
    raise ValueError(
        f"{name} is not ready after {RESTART_SECONDS:g} s; see: make logs component={name}"
    )


def reset(args: argparse.Namespace) -> int:
    """Stop the stack and delete its data. Downloaded programs stay in the cache."""
    with lifecycle.stopped(STATE, seconds=UP_SECONDS, report=console.print) as paths:
        paths.delete_data(keep=[PAYMENTS_DATA] if args.keep_payments else [])
    console.print("All data deleted. Downloaded programs remain in", str(downloads.cache()))
    return 0


def address(_: argparse.Namespace) -> int:
    """Print the URL of the running web app, for use in scripts."""
    console.print(f"http://{lifecycle.require_running().paths.host}", highlight=False)
    return 0


def status(_: argparse.Namespace) -> int:
    """Print a table of components. Return 0 only if all of them are running and ready."""
    config = lifecycle.require_running()
    state = _state(config)
    rows = state.get("components", {})
    for name in asyncio.run(_unready(config, rows)):
        rows[name]["state"] = "not ready"
    table = Table("component", "state", "pid", "port", "up for", "memory", "note", box=None)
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
    console.print(f"stack: {phase}, at http://{config.paths.host}")
    healthy = all(row["state"] == "running" for row in rows.values())
    return 0 if healthy and phase == "running" else 1


def show_sale(_: argparse.Namespace) -> int:
    """Print the health of ticket sales. Return 0 only if the state is green."""
    report = sale_health.fetch_report(
        environment.service_variables(provisioned_config(), "frontend")
    )
    console.print(render.format_sales_health(report, width=console.width))
    return 0 if report["state"] == "green" else 1


async def _unready(config: StackConfig, rows: dict[str, Any]) -> list[str]:
    """Return the names of running components that fail their readiness probe."""
    components = infrastructure(config) if rows else []
    if len(rows) > len(components):  # The services' secrets exist only after provisioning.
        components += services(config)
    unready = [
        component
        for component in components
        if rows.get(component.name, {}).get("state") == "running"
    ]
    # On a busy machine this process can cause a probe timeout itself, so retry.
    for _ in range(PROBE_ATTEMPTS):
        errors = await asyncio.gather(
            *(component.ready() for component in unready), return_exceptions=True
        )
        unready = [
            component for component, error in zip(unready, errors, strict=True) if error is not None
        ]
    return [component.name for component in unready]


def logs(args: argparse.Namespace) -> int:
    """Print the end of one component's log, or of all logs, and optionally follow them."""
    folder = lifecycle.current_config().paths.folder("logs")
    files = sorted(folder.glob("*.log"))
    if not files:
        raise lifecycle.StackNotRunningError("There are no logs yet. Start with: make up")
    if args.component:
        known = {path.stem: path for path in files}
        if args.component not in known:
            raise ValueError(
                f"unknown component {args.component!r}; choose from: {', '.join(known)}"
            )
        files = [known[args.component]]
    if args.follow:
        lifecycle.require_running()
    log_files.show(files, follow=args.follow, out=sys.stdout)
    return 0


def show_diff(_: argparse.Namespace) -> int:
    """Print the changes that provisioning would make. Return 1 if there are any.

    Raises:
        StackNotRunningError: The stack is not running.
    """
    config = provisioned_config()
    paths = config.paths
    outcomes = asyncio.run(operator.dry_run(config.resource, paths.secrets, paths.inventory))
    lines = [str(action) for outcome in outcomes for action in outcome.remaining]
    lines += _outdated(config)
    faults = [
        f"{outcome.system}: {outcome.reason} {outcome.message}"
        for outcome in outcomes
        if outcome.message
    ]
    console.print("\n".join([*faults, *lines]) or "No differences.")
    return 1 if faults or lines else 0


def _outdated(config: StackConfig) -> list[str]:
    """Return a message for each spec section that has changed and needs a stack restart."""
    before = _state(config).get("startedWith", {})
    return [
        f"{name}: changed since the start, takes effect after: make down, make up"
        for name, section in startup_only_sections(config).items()
        if before.get(name) != section
    ]


def dead_letters(args: argparse.Namespace) -> int:
    """Run the dead-letter queue command with the RabbitMQ administrator's credentials."""
    config = provisioned_config()
    credentials = config.paths.secret("rabbitmq-admin")
    vhost = config.resource.spec.messaging.vhost
    location = f"127.0.0.1:{config.paths.ports['rabbitmq']}/{vhost}"
    address = f"amqp://{credentials['username']}:{credentials['password']}@{location}"
    command = [sys.executable, "-m", "services", "dlq", *args.arguments]
    variables = {**os.environ, "AMQP_URL": address}
    result = subprocess.run(
        command, cwd=ROOT, env=variables, timeout=COMMAND_TIMEOUT_SECONDS, check=False
    )
    return result.returncode


def statement(args: argparse.Namespace) -> int:
    """Print an event's sales statement and its consistency checks."""
    return _run_ticketing_command("statement", args.event)


def forward_to_ticketing(args: argparse.Namespace) -> int:
    """Run `payouts`, `refunds` or `reconciliation` against the stack's ticketing database."""
    return _run_ticketing_command(args.ticketing_command, *args.arguments)


def orphaned_payments(args: argparse.Namespace) -> int:
    """List or refund the payments whose orders a restore lost."""
    return _run_ticketing_command("orphaned-payments", *(["--refund"] if args.refund else []))


def _run_ticketing_command(*arguments: str) -> int:
    config = provisioned_config()
    variables = {**os.environ, **environment.service_variables(config, "ticketing")}
    command = [sys.executable, "-m", "services", *arguments]
    return subprocess.run(
        command, cwd=ROOT, env=variables, timeout=COMMAND_TIMEOUT_SECONDS, check=False
    ).returncode


def provisioned_config() -> StackConfig:
    """Return the configuration of the running, provisioned stack.

    Raises:
        StackNotRunningError: The stack is not running or is still starting.
    """
    config = lifecycle.require_running()
    phase = _state(config).get("phase", "starting")
    if phase in {"starting", "provisioning"} or backup_options.unfinished_restore(STATE):
        raise lifecycle.StackNotRunningError(f"The stack is still {phase}; see: make status")
    return config


def reconcile(_: argparse.Namespace) -> int:
    """Reconcile MongoDB, RabbitMQ and Keycloak with the manifest.

    Raises:
        StackNotRunningError: The stack is not running.
    """
    config = provisioned_config()
    outcomes = asyncio.run(provision(config, console.print))
    for outcome in outcomes:
        for action in outcome.done:
            console.print(f"done: {action}")
        for action in outcome.remaining:
            console.print(f"left: {action}")
        if outcome.message:
            console.print(f"{outcome.system}: {outcome.reason} {outcome.message}")
    outdated = _outdated(config)
    for line in outdated:
        console.print(f"left: {line}")
    if not outdated and not any(
        outcome.done or outcome.remaining or outcome.message for outcome in outcomes
    ):
        console.print("Nothing to repair.")
    return 0 if not outdated and all(outcome.ready for outcome in outcomes) else 1


def supervise(_: argparse.Namespace) -> int:
    """Run the supervisor until SIGTERM or SIGINT."""
    config = lifecycle.startup_config()

    async def main() -> None:
        stop = asyncio.Event()
        for signal_number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(signal_number, stop.set)
        await Stack(config).run(stop)

    with lifecycle.register_supervisor(config):
        asyncio.run(main())
    return 0


def _fetch_missing() -> None:
    missing = fetch.missing()
    if missing:
        console.print("Downloading these programs into", str(downloads.cache()))
        for line in missing:
            console.print(f"  {line}")
        console.print("This usually takes 2 to 5 minutes and is needed only once.")
    fetch.fetch_all(lambda line: console.print(f"  {line}"))
    if notice := fetch.fallback_notice():
        console.print(notice)


def _start_daemon(config: StackConfig) -> subprocess.Popen[bytes]:
    state_file(config).unlink(missing_ok=True)
    log = (config.paths.folder("logs") / "supervisor.log").open("ab")
    with log:
        return subprocess.Popen(
            [sys.executable, "-m", "local", "supervise"],
            cwd=ROOT,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )


def _print_progress(config: StackConfig, alive: Callable[[], bool], started: float) -> bool:
    """Print startup progress. Return whether the stack reached the `running` phase."""
    console.print("Starting (a first start takes about 2 minutes, mostly Keycloak's tables).")
    seen: set[str] = set()
    # If startup was already stalled, an earlier `make up` reported that, so wait for recovery.
    was_stalled = _state(config).get("phase") == "stalled"
    deadline = time.monotonic() + UP_SECONDS
    while time.monotonic() < deadline:
        # Check liveness before reading the state, so the supervisor's final state is not missed.
        ended = not alive()
        state = _state(config)
        for line in _progress_lines(state):
            if line not in seen:
                seen.add(line)
                console.print(f"{time.monotonic() - started:6.1f} s  {line}")
        if state.get("phase") == "running":
            return True
        if ended:
            console.print(_exit_message(config, state))
            return False
        if state.get("phase") == "stalled" and not was_stalled:
            break
        time.sleep(POLL_SECONDS)
    console.print(
        "The stack is not up yet. The healthy components keep running, and the start continues "
        "when the others become healthy.\n"
        "Continue with `make status`, `make restart component=NAME` and `make up`, "
        "or stop with `make down`."
    )
    return False


def _exit_message(config: StackConfig, state: dict[str, Any]) -> str:
    if state.get("phase") == "stopped":
        return "The stack was stopped before it was up, by `make down` or a signal."
    return f"The stack did not start; see {config.paths.state / 'logs'}"


def _progress_lines(state: dict[str, Any]) -> list[str]:
    components = [
        f"{name} is running"
        for name, row in state.get("components", {}).items()
        if row["state"] == "running"
    ]
    troubles = [
        f"{name}: {row['note']}"
        for name, row in state.get("components", {}).items()
        if row["state"] in {"failing", "restarting"}
    ]
    phase = [state["phase"]] if "phase" in state else []
    return [*components, *troubles, *state.get("notes", []), *phase]


def _seed_and_print_urls(config: StackConfig, *, seed: bool) -> int:
    marker = config.paths.state / SEEDED
    journal = config.paths.state / "seed-journal.jsonl"
    base = f"http://{config.paths.host}"
    if seed and not marker.exists():
        console.print("Loading demo users and events ...")
        variables = {**os.environ, **environment.service_variables(config, "users")}
        variables["SEED_ADMIN_TOKEN"] = demo_administrator.set_up(config, SEED_SOURCE)
        demo_administrator.set_up_organizer(config, SEED_SOURCE)
        for arguments in (
            [
                "services",
                "seed",
                "--gateway",
                base,
                "--source",
                SEED_SOURCE,
                f"--journal={journal}",
            ],
            sale_health.GRANT_PLATFORM_ROLE,
        ):
            command = [sys.executable, "-m", *arguments]
            result = subprocess.run(
                command, cwd=ROOT, env=variables, timeout=SEED_SECONDS, check=False
            )
            if result.returncode != 0:
                return result.returncode
        demo_history.run(config, journal)
        marker.touch()
    name = (config.resource.spec.branding or Branding()).name
    console.print(f"\n{name} runs at {base}")
    console.print(f"  demo accounts, API docs  {base}/dev")
    console.print(f"  caught mail              http://mail.{config.paths.host}/")
    if prometheus.is_enabled(config.paths.state):
        for name in MONITORING:
            console.print(f"  {name:<24} http://localhost:{config.paths.ports[name]}/")
    console.print("  make status, make logs, make down")
    return 0


def _await_ports(config: StackConfig) -> None:
    """Check that the stack's ports are free, waiting briefly if the previous stack crashed.

    A killed process can still hold its sockets after it has stopped appearing as an orphan.

    Raises:
        PortsTakenError: Another process is listening on a required port.
    """
    unused = [] if prometheus.is_enabled(config.paths.state) else [*MONITORING]
    if not backup_options.archive_seconds(config.paths.state):
        unused.append("backup")
    needed = {name: port for name, port in config.paths.ports.items() if name not in unused}
    died = _state(config).get("phase", "stopped") not in ENDED
    deadline = time.monotonic() + (CLEAR_SECONDS if died else 0.0)
    while True:
        try:
            ports.check_free(needed, has_data=lifecycle.has_run(config.paths.state))
        except ports.PortsTakenError:
            if time.monotonic() > deadline:
                raise
            time.sleep(POLL_SECONDS)
        else:
            return


def _state(config: StackConfig) -> dict[str, Any]:
    try:
        state: dict[str, Any] = json.loads(state_file(config).read_text())
    except (OSError, ValueError):
        return {}
    return state


def _age(since: float) -> str:
    seconds = int(time.time() - since)
    return f"{seconds // 3600}:{seconds // 60 % 60:02}:{seconds % 60:02}"
