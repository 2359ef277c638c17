"""Inspect and manage an EvenToNight installation.

This is the ``kubectl etn`` plugin. It reaches the cluster only through kubectl, so it supports the
same authentication methods. It uses only the standard library, so that `scripts/plugin` can package
it as a single file.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from eventonight_operator.cli import render, support_bundle
from eventonight_operator.engine.annotations import (
    BACKUP,
    BACKUP_REQUESTS,
    PAUSED,
    ROTATE,
    ROTATION_GROUPS,
    ROTATION_RESULT,
    UPDATE,
    UPDATE_REQUESTS,
)
from eventonight_operator.engine.manual_credentials import MANUAL_CREDENTIALS, OWN_SECRETS, RUNBOOK

MAX_DEAD_LETTERS = 1_000

TIMEOUT_SECONDS = 20
ROTATION_POLLS = 120
UPDATE_POLLS = 80
POLL_SECONDS = 0.5
BACKUP_POLLS = 1_800
BACKUP_POLL_SECONDS = 2
BACKUP_REQUEST_POLLS = 60
# Commands in the operator pod query every managed system, so they get a longer timeout.
EXEC_SECONDS = 60
EXEC = ("exec", "--pod-running-timeout=5s")
OPERATOR_SELECTOR = "app.kubernetes.io/name=eventonight-operator"
OPERATOR_COMMAND = ("python", "-m", "eventonight_operator")
OVERVIEW_COMMAND = ("python", "-m", "eventonight_operator.cli.fetch_overview")
SERVICES_COMMAND = ("python", "-m", "services")
SALE_HEALTH_COMMAND = (*SERVICES_COMMAND, "tonight")
PART_OF_SELECTOR = "app.kubernetes.io/part-of=eventonight"
LOG_LINES = "2000"
UPDATE_HELP = (
    "check: query the registry; now: update without waiting for the window, events or sales; "
    "retry: allow skipped versions again; revert: cancel a waiting or running update, or else "
    "return to the chart's version; resume: end the pause that follows a restore"
)
BACKUP_HELP = (
    "create: take a base backup; reclaim: take the repository back from another installation; "
    "acknowledge: stop reporting the loss of backups"
)
# The name, positional argument and help text of each action.
PAYOUT_ACTIONS = (
    ("list", "", "list the settlements that are due, sending, failed or unknown"),
    ("record", "EVENT_ID", "record a bank transfer to an organizer"),
    ("retry", "EVENT_ID", "retry a failed payout now"),
)
REFUND_ACTIONS = (("record", "ORDER_ID", "record a bank transfer to a buyer"),)
RECONCILIATION_ACTIONS = (
    ("list", "", "list the unmatched items"),
    ("run", "", "start a run now"),
    ("accept", "SUBJECT", "book an item's difference to the adjustments account"),
)
Document = dict[str, Any]


class PluginError(Exception):
    """A plugin command failed. The message is shown to the user."""


class NoOperatorError(PluginError):
    """The namespace has no operator Deployment with a ready pod."""


class Cluster:
    """Runs kubectl, passing the user's global options (such as ``--context``) to every call."""

    def __init__(self, options: list[str]) -> None:
        self._options = options

    def call(self, *command: str, seconds: int = TIMEOUT_SECONDS, stdin: str | None = None) -> str:
        """Run kubectl and return its standard output.

        Raises:
            PluginError: kubectl is missing, failed or timed out.
        """
        try:
            process = subprocess.run(
                ["kubectl", *self._options, *command],
                check=False,
                input=stdin,
                capture_output=True,
                text=True,
                timeout=seconds,
            )
        except FileNotFoundError as error:
            raise PluginError("kubectl is not on the PATH") from error
        except subprocess.TimeoutExpired as error:
            raise PluginError(f"kubectl {command[0]}: timed out after {seconds} s") from error
        if process.returncode != 0:
            raise PluginError(process.stderr.strip() or f"kubectl {command[0]} failed")
        return process.stdout

    def get(self, *command: str) -> Document:
        """Run ``kubectl get`` and return the parsed JSON."""
        document: Document = json.loads(self.call("get", *command, "-o", "json"))
        return document

    def resource(self, name: str) -> Document:
        """Return the named EvenToNight, or the namespace's only one if the name is empty.

        Raises:
            PluginError: kubectl failed, or not exactly one resource matches.
        """
        if name:
            return self.get("eventonights.eventonight.io", name)
        resources = self.get("eventonights.eventonight.io")["items"]
        if len(resources) != 1:
            names = ", ".join(resource["metadata"]["name"] for resource in resources)
            not_found = "no EvenToNight found in this namespace: select another with --namespace"
            raise PluginError(
                f"several resources found, specify one of: {names}" if names else not_found
            )
        only: Document = resources[0]
        return only

    def operator(self) -> str:
        """Return the name of an operator Deployment that has a ready pod.

        Raises:
            NoOperatorError: No operator pod is ready.
            PluginError: kubectl failed.
        """
        deployments = self.get("deployments", "-l", OPERATOR_SELECTOR)["items"]
        if not deployments:
            raise NoOperatorError(
                "the operator is not running: no Deployment found in this namespace"
            )
        for deployment in deployments:
            if (deployment.get("status") or {}).get("readyReplicas", 0):
                return str(deployment["metadata"]["name"])
        names = ", ".join(
            f"{deployment['metadata']['name']} 0 of {deployment['spec'].get('replicas', 1)}"
            for deployment in deployments
        )
        raise NoOperatorError(f"the operator is not running: ready pods of deployment {names}")

    def in_operator(self, *command: str) -> str:
        """Run an operator subcommand in the operator pod and return its output."""
        target = f"deployment/{self.operator()}"
        return self.call(*EXEC, target, "--", *OPERATOR_COMMAND, *command, seconds=EXEC_SECONDS)

    def inspect(self, name: str) -> Document:
        """Return an installation's state and planned changes from a dry run in the operator pod."""
        document: Document = json.loads(self.in_operator("inspect", name))
        return document

    def overview(self, name: str, operator: str) -> Document:
        """Fetch queue depths and MongoDB member states from the running operator.

        Falls back to the slower `inspect` if the request fails.
        """
        command = (*EXEC, f"deployment/{operator}", "--", *OVERVIEW_COMMAND, name)
        try:
            document: Document = json.loads(self.call(*command, seconds=EXEC_SECONDS))
        except PluginError:  # The operator process may be hung, so start a separate one.
            return self.inspect(name)
        return document


def tonight(cluster: Cluster) -> int:
    """Print the health of ticket sales. Return exit status 0 only if the state is green.

    A frontend pod queries Prometheus, so the output matches the sales health page.
    """
    result = cluster.call(
        *EXEC, "deployment/frontend", "--", *SALE_HEALTH_COMMAND, seconds=EXEC_SECONDS
    )
    document = json.loads(result)
    _print(render.format_sales_health(document, **_terminal_options()))
    return 0 if document["state"] == "green" else 1


def status(cluster: Cluster, args: argparse.Namespace) -> int:
    """Print an installation's status. Return 0 only if it is Ready, Selling and has an operator.

    Backups must be healthy if they are enabled. With ``--tonight``, report the health of ticket
    sales instead.
    """
    if args.tonight:
        return tonight(cluster)
    with ThreadPoolExecutor() as threads:
        operator = threads.submit(cluster.operator)
        resource = cluster.resource(args.name)
    snapshot: Document | None = None
    running = True
    try:
        snapshot = cluster.overview(resource["metadata"]["name"], operator.result())
    except NoOperatorError as error:
        running = False
        sys.stderr.write(f"{error}; showing the last recorded status\n")
    except PluginError as error:
        sys.stderr.write(f"cannot query the operator: {error}\n")
    _print(render.format_installation(resource, snapshot, **_terminal_options()))
    if render.has_backup_problem(resource):
        return 1
    return 0 if running and render.is_ready(resource) and render.is_selling(resource) else 1


def diff(cluster: Cluster, args: argparse.Namespace) -> int:
    """Print the changes the operator would apply. Return 1 if there are changes or errors."""
    snapshot = cluster.inspect(cluster.resource(args.name)["metadata"]["name"])
    lines = [*snapshot["faults"], *snapshot["plan"], *snapshot["notices"]]
    _print("\n".join(lines) or "No differences.")
    return 1 if snapshot["faults"] or snapshot["plan"] else 0


def report(cluster: Cluster, args: argparse.Namespace) -> int:
    """Write a support bundle (manifests, events and logs) with credentials redacted."""
    resource = cluster.resource(args.name)
    name = resource["metadata"]["name"]
    secrets = cluster.get("secrets")["items"]
    files = {"resource.json": json.dumps(resource, indent=1)}
    commands = {
        "objects.txt": ("get", "all,pdb,hpa,pvc,networkpolicies", "-o", "wide"),
        "deployments.yaml": (
            "get",
            "deployments,statefulsets",
            "-l",
            PART_OF_SELECTOR,
            "-o",
            "yaml",
        ),
        "pods.yaml": ("get", "pods", "-l", PART_OF_SELECTOR, "-o", "yaml"),
        "events.txt": ("get", "events", "--sort-by=.metadata.creationTimestamp"),
        "operator.log": ("logs", "-l", OPERATOR_SELECTOR, "--prefix", "--tail", LOG_LINES),
    }
    components = [service["name"] for service in resource["spec"]["services"]]
    components += ["backup"] if "backup" in resource["spec"] else []
    components += ["restore", "recover"] if "restore" in resource["spec"] else []
    for component in components:
        label = f"app.kubernetes.io/name={component},app.kubernetes.io/instance={name}"
        commands[f"{component}.log"] = ("logs", "-l", label, "--prefix", "--tail", LOG_LINES)
    for file, command in commands.items():
        files[file] = _output_or_error(cluster, *command)
    files["inspection.json"] = _inspection_or_error(cluster, name)
    path = Path(args.output or f"eventonight-report-{name}.tar.gz")
    support_bundle.write(path, files, secrets)
    _print(f"{path}: {len(files) + 1} files, credentials redacted")
    return 0


def pause_or_resume(cluster: Cluster, args: argparse.Namespace) -> int:
    """Annotate the resource to pause or resume reconciliation."""
    name = cluster.resource(args.name)["metadata"]["name"]
    _request(cluster, name, f"{PAUSED}=true" if args.command == "pause" else f"{PAUSED}-")
    return 0


def _request(cluster: Cluster, name: str, *changes: str) -> bool:
    """Change annotations of the resource. Return whether an operator is running."""
    command = ("annotate", "eventonights.eventonight.io", name, "--overwrite", *changes)
    _print(cluster.call(*command).strip())
    try:
        cluster.operator()
    except PluginError as error:
        sys.stderr.write(f"{error}; the request takes effect when the operator starts\n")
        return False
    return True


def rotate(cluster: Cluster, args: argparse.Namespace) -> int:
    """Request a rotation. Print the rotated Secrets and every credential that is left out."""
    metadata = cluster.resource(args.name)["metadata"]
    name = metadata["name"]
    pending = metadata.get("annotations", {}).get(ROTATE)
    if pending not in {None, args.group}:
        raise PluginError(
            f"rotate: the rotation of {pending} is still pending; try again when it is done"
        )
    is_running = _request(cluster, name, f"{ROTATE}={args.group}", f"{ROTATION_RESULT}-")
    result = _wait_for_rotation_start(cluster, name) if is_running else {}
    if result.get("new"):
        _print("Rotated. The old values stop working by the time the resource is Ready:")
        _print("\n".join(f"  secret {secret}" for secret in result["new"]))
    _print(f"Not rotated. Follow these sections of {RUNBOOK}:")
    rows = [(OWN_SECRETS, message) for message in result.get("skipped", ())]
    if args.group != "all":
        rows.append(("rotate-all", f"the groups other than {args.group}"))
    rows += [(manual.section, manual.description) for manual in MANUAL_CREDENTIALS]
    width = max(len(section) for section, _ in rows)
    _print("\n".join(f"  #{section:{width}}  {text}" for section, text in rows))
    return 0


def _wait_for_rotation_start(cluster: Cluster, name: str) -> Document:
    """Wait for the operator to remove the rotate annotation, and return its result, if any.

    Until the annotation is removed, the Ready condition still describes the old credentials.
    """
    for _ in range(ROTATION_POLLS):
        annotations = cluster.resource(name)["metadata"].get("annotations", {})
        if ROTATE not in annotations:
            return dict(json.loads(annotations.get(ROTATION_RESULT, "{}")))
        if annotations.get(PAUSED, "false").lower() != "false":
            break
        time.sleep(POLL_SECONDS)
    sys.stderr.write(
        "rotation is pending: reconciliation may be paused or another rotation in progress. "
        f"The annotation {ROTATION_RESULT} will list the rotated and skipped Secrets\n"
    )
    return {}


def update(cluster: Cluster, args: argparse.Namespace) -> int:
    """Send an update request to the operator, if one is given, and print the update state."""
    resource = cluster.resource(args.name)
    if args.action != "show":
        name = resource["metadata"]["name"]
        is_off = resource["spec"].get("update", {}).get("policy", "off") == "off"
        if is_off and args.action not in {"revert", "resume"}:
            raise PluginError(f"update {args.action}: spec.update.policy is off")
        if args.action == "now" and (resource.get("status") or {}).get("update", {}).get("paused"):
            raise PluginError("update now: updates are paused. Run `kubectl etn update resume`.")
        change = f"{UPDATE}={args.action}"
        cluster.call("annotate", "eventonights.eventonight.io", name, "--overwrite", change)
        resource = _wait_for_update_request(cluster, name)
    _print(render.format_update(resource))
    return 0


def _wait_for_update_request(cluster: Cluster, name: str) -> Document:
    """Return the resource after the operator has taken the request and checked the registry."""
    is_taken = False
    for _ in range(UPDATE_POLLS):
        resource = cluster.resource(name)
        state = (resource.get("status") or {}).get("update", {})
        expects_check = (
            state.get("phase") != "RollingBack" and state.get("reason") != "UpdatesDisabled"
        )
        if is_taken and ("lastCheckTime" in state or not expects_check):
            return resource
        # The operator writes the status just after removing the annotation, so poll once more.
        is_taken = UPDATE not in resource["metadata"].get("annotations", {})
        time.sleep(POLL_SECONDS)
    raise PluginError("the request is pending: the operator may be paused or not running")


def backup(cluster: Cluster, args: argparse.Namespace) -> int:
    """Print the restorable windows, or send a request. Return 1 if backups are failing."""
    resource = cluster.resource(args.name)
    name = resource["metadata"]["name"]
    if "backup" not in resource["spec"]:
        raise PluginError("backup: spec.backup is not set")
    if args.action == "show":
        state = (resource.get("status") or {}).get("backup", {})
        _print(render.format_backup(state, **_terminal_options()))
        return 0 if state.get("windows") and not (state.get("error") or state.get("loss")) else 1
    if args.action in BACKUP_REQUESTS:
        return _resolve_backup_problem(cluster, resource, args)
    request = {
        "apiVersion": resource["apiVersion"],
        "kind": "EvenToNightBackup",
        "metadata": {"generateName": f"{name}-"},
        "spec": {"installation": name},
    }
    created = cluster.call("create", "-f", "-", "-o", "name", stdin=json.dumps(request)).strip()
    _print(f"{created} created")
    return 0 if args.no_wait else _wait_for_backup(cluster, created)


def _resolve_backup_problem(cluster: Cluster, resource: Document, args: argparse.Namespace) -> int:
    """Reclaim the repository or acknowledge a loss, and wait until the status confirms it."""
    name = resource["metadata"]["name"]
    is_reclaim = args.action == "reclaim"
    state = (resource.get("status") or {}).get("backup", {})
    if not (state.get("state") == "Conflict" if is_reclaim else state.get("loss")):
        _print(f"nothing to {args.action}")
        return 0
    change = f"{BACKUP}={args.action}"
    cluster.call("annotate", "eventonights.eventonight.io", name, "--overwrite", change)
    if args.no_wait:
        return 0
    for _ in range(BACKUP_REQUEST_POLLS):
        state = cluster.resource(name)["status"].get("backup", {})
        if not state.get("error" if is_reclaim else "loss"):
            _print(render.format_backup(state, **_terminal_options()))
            return 0
        time.sleep(BACKUP_POLL_SECONDS)
    cause = state.get("error") or "the operator may be paused or not running"
    raise PluginError(f"backup {args.action}: not confirmed: {cause}")


def _wait_for_backup(cluster: Cluster, reference: str) -> int:
    """Print each change of a backup's progress, and return the exit status."""
    previous = ""
    for _ in range(BACKUP_POLLS):
        progress = cluster.get(reference).get("status") or {}
        phase = progress.get("phase", "Pending")
        line = f"{phase} {progress.get('message', '')}".strip()
        if line != previous:
            _print(line)
        if phase in {"Completed", "Failed"}:
            return 0 if phase == "Completed" else 1
        previous = line
        time.sleep(BACKUP_POLL_SECONDS)
    raise PluginError(f"the backup has not finished yet: see `kubectl get {reference}`")


def dead_letters(cluster: Cluster, args: argparse.Namespace) -> int:
    """Print the dead-letter count of each queue, or replay the dead letters of one queue."""
    name = cluster.resource(args.name)["metadata"]["name"]
    if args.action == "list":
        for queue, (_, dead) in cluster.inspect(name)["queues"].items():
            _print(f"{queue}\t{'?' if dead is None else dead}")
        return 0
    if not args.queue:
        raise PluginError("dlq replay: a queue name is required")
    limit = str(args.limit)
    _print(cluster.in_operator("replay", name, args.queue, "--limit", limit).strip())
    return 0


def run_in_ticketing(cluster: Cluster, args: argparse.Namespace) -> int:
    """Run a command about money in a ticketing pod, which has the database URL."""
    command = [*SERVICES_COMMAND, args.command, args.action]
    if "target" in args:
        command.append(args.target)
    if args.action == "record":
        command += [f"--amount={args.amount}", f"--reference={args.reference}"]
    output = cluster.call(*EXEC, "deployment/ticketing", "--", *command, seconds=EXEC_SECONDS)
    sys.stdout.write(output)
    return 0


def _terminal_options() -> dict[str, Any]:
    colored = sys.stdout.isatty() and "NO_COLOR" not in os.environ
    return {"width": shutil.get_terminal_size().columns, "colored": colored}


def _print(text: str) -> None:
    sys.stdout.write(f"{text}\n")


def _output_or_error(cluster: Cluster, *command: str) -> str:
    try:
        return cluster.call(*command)
    except PluginError as error:
        return f"kubectl {' '.join(command)}: {error}\n"


def _inspection_or_error(cluster: Cluster, name: str) -> str:
    try:
        return json.dumps(cluster.inspect(name), indent=1)
    except PluginError as error:
        return f"{error}\n"


def _add_kubectl_options(parser: argparse.ArgumentParser, default: str) -> None:
    for option in ("--namespace", "--context", "--kubeconfig"):
        short = ["-n"] if option == "--namespace" else []
        parser.add_argument(*short, option, default=default, help="passed to kubectl")


def _limit(text: str) -> int:
    if not text.isdecimal() or not 1 <= int(text) <= MAX_DEAD_LETTERS:
        raise argparse.ArgumentTypeError(f"expected a number from 1 to {MAX_DEAD_LETTERS}")
    return int(text)


def _add_ticketing_actions(
    parser: argparse.ArgumentParser, actions: tuple[tuple[str, str, str], ...]
) -> None:
    parser.set_defaults(handler=run_in_ticketing)
    _add_kubectl_options(parser, default=argparse.SUPPRESS)
    subparsers = parser.add_subparsers(dest="action", required=True)
    for name, target, help_text in actions:
        subparser = subparsers.add_parser(name, help=help_text)
        _add_kubectl_options(subparser, default=argparse.SUPPRESS)
        if target:
            subparser.add_argument("target", metavar=target)
        if name == "record":
            subparser.add_argument("--amount", required=True, help="in major units, e.g. 64.50")
            subparser.add_argument("--reference", required=True, help="the bank's reference")


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="kubectl etn", description=__doc__.partition("\n")[0])
    _add_kubectl_options(parser, default="")
    commands = parser.add_subparsers(dest="command", required=True)
    for name, help_text, handler in (
        ("status", "show the installation's status (exit status 0 only if Ready)", status),
        ("diff", "show the changes the operator would apply (read-only)", diff),
        ("report", "write a support bundle with credentials redacted", report),
        ("pause", "pause reconciliation", pause_or_resume),
        ("resume", "resume reconciliation", pause_or_resume),
        ("rotate", "rotate passwords, and list the credentials that are left out", rotate),
        ("update", "show or control automatic updates", update),
        ("backup", "show the restorable windows, or manage backups", backup),
        ("dlq", "list or replay dead-lettered messages", dead_letters),
    ):
        subparser = commands.add_parser(name, help=help_text)
        subparser.set_defaults(handler=handler)
        # Accept kubectl options after the subcommand too. SUPPRESS preserves earlier values.
        _add_kubectl_options(subparser, default=argparse.SUPPRESS)
        if name == "rotate":
            subparser.add_argument("group", choices=ROTATION_GROUPS)
        if name == "dlq":
            subparser.add_argument("action", choices=("list", "replay"))
            subparser.add_argument("queue", nargs="?", default="")
            subparser.add_argument("--limit", type=_limit, default=100, metavar="1..1000")
        if name == "update":
            subparser.add_argument(
                "action",
                nargs="?",
                default="show",
                choices=("show", *UPDATE_REQUESTS),
                help=UPDATE_HELP,
            )
        if name == "backup":
            actions = ("show", "create", *BACKUP_REQUESTS)
            subparser.add_argument(
                "action", nargs="?", default="show", choices=actions, help=BACKUP_HELP
            )
            subparser.add_argument("--no-wait", action="store_true", help="return immediately")
        if name == "status":
            tonight_help = "show the health of ticket sales instead"
            subparser.add_argument("--tonight", action="store_true", help=tonight_help)
        if name == "report":
            subparser.add_argument("--output", "-o", default="", help="path of the support bundle")
        name_help = "name of the EvenToNight resource (required if there are several)"
        if name in {"backup", "dlq", "rotate", "update"}:
            subparser.add_argument("--name", default="", help=name_help)
        else:
            subparser.add_argument("name", nargs="?", default="", help=name_help)
    payouts = commands.add_parser("payouts", help="list, record or retry payouts to organizers")
    _add_ticketing_actions(payouts, PAYOUT_ACTIONS)
    refunds = commands.add_parser("refunds", help="record a refund by bank transfer")
    _add_ticketing_actions(refunds, REFUND_ACTIONS)
    reconciliation = commands.add_parser(
        "reconciliation", help="compare the ledger with the payment provider's balance"
    )
    _add_ticketing_actions(reconciliation, RECONCILIATION_ACTIONS)
    return parser


def main(arguments: list[str] | None = None) -> int:
    """Run the command line and return its exit status."""
    args = _parser().parse_args(arguments)
    options = [
        f"--{name}={getattr(args, name)}"
        for name in ("namespace", "context", "kubeconfig")
        if getattr(args, name)
    ]
    try:
        code: int = args.handler(Cluster(options), args)
        sys.stdout.flush()
    except BrokenPipeError:
        # The reader (such as `head`) closed the pipe. Redirect so that the final flush succeeds.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0
    except PluginError as error:
        sys.stderr.write(f"{error}\n")
        return 2
    return code


if __name__ == "__main__":
    sys.exit(main())
