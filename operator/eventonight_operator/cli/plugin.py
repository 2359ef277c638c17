"""``kubectl etn``: look at an installation, and give it the few orders that people give.

It only ever calls kubectl, so whatever logs kubectl in logs this in, too; and it needs nothing but
Python itself, so that `scripts/plugin` can make one file of it.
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
from eventonight_operator.engine.annotations import PAUSED, ROTATE

MAX_DEAD_LETTERS = 1_000

SECONDS = 20
ROTATION_POLLS = 20
POLL_SECONDS = 0.5
# What is asked of the operator, it asks of every system.
EXEC_SECONDS = 60
EXEC = ("exec", "--pod-running-timeout=5s")
OPERATOR = "app.kubernetes.io/name=eventonight-operator"
IN_POD = ("python", "-m", "eventonight_operator")
OVERVIEW = ("python", "-m", "eventonight_operator.cli.fetch_overview")
SALE = ("python", "-m", "services", "tonight")
OURS = "app.kubernetes.io/part-of=eventonight"
LOG_LINES = "2000"
Document = dict[str, Any]


class PluginError(Exception):
    """A command cannot be done; the message says why."""


class NoOperatorError(PluginError):
    """No operator runs; the message says what there is instead."""


class Cluster:
    """Calls kubectl with the caller's own options.

    Args:
        options: that go with every call, e.g. ``--context``.
    """

    def __init__(self, options: list[str]) -> None:
        self._options = options

    def call(self, *words: str, seconds: int = SECONDS) -> str:
        """Return what kubectl prints.

        Raises:
            PluginError: it fails, or takes too long.
        """
        try:
            done = subprocess.run(
                ["kubectl", *self._options, *words],
                check=False,
                capture_output=True,
                text=True,
                timeout=seconds,
            )
        except FileNotFoundError as error:
            raise PluginError("kubectl is not on the PATH") from error
        except subprocess.TimeoutExpired as error:
            raise PluginError(f"kubectl {words[0]}: no end within {seconds} s") from error
        if done.returncode != 0:
            raise PluginError(done.stderr.strip() or f"kubectl {words[0]} failed")
        return done.stdout

    def get(self, *words: str) -> Document:
        """Return an object, or a list of them."""
        found: Document = json.loads(self.call("get", *words, "-o", "json"))
        return found

    def resource(self, name: str) -> Document:
        """Return a resource; without a name, the only one there is.

        Raises:
            PluginError: there is none, or more than one to choose from.
        """
        if name:
            return self.get("eventonights.eventonight.io", name)
        found = self.get("eventonights.eventonight.io")["items"]
        if len(found) != 1:
            names = ", ".join(one["metadata"]["name"] for one in found)
            none = "there is no EvenToNight in this namespace: name another with --namespace"
            raise PluginError(f"name one of: {names}" if names else none)
        only: Document = found[0]
        return only

    def operator(self) -> str:
        """Return the Deployment of an operator that runs.

        Raises:
            NoOperatorError: none does.
        """
        found = self.get("deployments", "-l", OPERATOR)["items"]
        if not found:
            raise NoOperatorError("no operator runs: this namespace has no Deployment of it")
        for one in found:
            if (one.get("status") or {}).get("readyReplicas", 0):
                return str(one["metadata"]["name"])
        names = ", ".join(
            f"{one['metadata']['name']} 0 of {one['spec'].get('replicas', 1)}" for one in found
        )
        raise NoOperatorError(f"no operator runs: ready pods of deployment {names}")

    def in_operator(self, *words: str) -> str:
        """Return what a command in the operator's pod prints."""
        place = f"deployment/{self.operator()}"
        return self.call(*EXEC, place, "--", *IN_POD, *words, seconds=EXEC_SECONDS)

    def look(self, name: str) -> Document:
        """Return what the operator sees of an installation now."""
        found: Document = json.loads(self.in_operator("look", name))
        return found

    def overview(self, name: str, operator: str) -> Document:
        """Return the queues and members of a look, from the process that runs in a Deployment."""
        words = (*EXEC, f"deployment/{operator}", "--", *OVERVIEW, name)
        try:
            found: Document = json.loads(self.call(*words, seconds=EXEC_SECONDS))
        except PluginError:  # an older operator, or one that hangs
            return self.look(name)
        return found


def tonight(cluster: Cluster) -> int:
    """Show how tonight's sale goes; the exit status is 0 only while all is well.

    The web app's pods ask Prometheus, so that this is what their page shows.
    """
    result = cluster.call(*EXEC, "deployment/frontend", "--", *SALE, seconds=EXEC_SECONDS)
    found = json.loads(result)
    _print(render.of_tonight(found, **_screen()))
    return 0 if found["state"] == "green" else 1


def status(cluster: Cluster, given: argparse.Namespace) -> int:
    """Show an installation; the exit status is 0 only while an operator keeps it Ready."""
    if given.tonight:
        return tonight(cluster)
    with ThreadPoolExecutor() as threads:
        operator = threads.submit(cluster.operator)
        resource = cluster.resource(given.name)
    look: Document | None = None
    running = True
    try:
        look = cluster.overview(resource["metadata"]["name"], operator.result())
    except NoOperatorError as error:
        running = False
        sys.stderr.write(f"{error}; this is what it wrote last\n")
    except PluginError as error:
        sys.stderr.write(f"the operator cannot be asked: {error}\n")
    _print(render.of_installation(resource, look, **_screen()))
    return 0 if running and render.is_ready(resource) else 1


def diff(cluster: Cluster, given: argparse.Namespace) -> int:
    """Show what the operator would do now; the exit status is 1 if that is anything."""
    look = cluster.look(cluster.resource(given.name)["metadata"]["name"])
    lines = [*look["faults"], *look["plan"], *look["told"]]
    _print("\n".join(lines) or "Nothing differs.")
    return 1 if look["faults"] or look["plan"] else 0


def report(cluster: Cluster, given: argparse.Namespace) -> int:
    """Write a bundle for whoever helps; credentials are left out."""
    resource = cluster.resource(given.name)
    name = resource["metadata"]["name"]
    secrets = cluster.get("secrets")["items"]
    files = {"resource.json": json.dumps(resource, indent=1)}
    asked = {
        "objects.txt": ("get", "all,pdb,hpa,pvc,networkpolicies", "-o", "wide"),
        "deployments.yaml": ("get", "deployments,statefulsets", "-l", OURS, "-o", "yaml"),
        "pods.yaml": ("get", "pods", "-l", OURS, "-o", "yaml"),
        "events.txt": ("get", "events", "--sort-by=.metadata.creationTimestamp"),
        "operator.log": ("logs", "-l", OPERATOR, "--prefix", "--tail", LOG_LINES),
    }
    for service in resource["spec"]["services"]:
        label = f"app.kubernetes.io/name={service['name']},app.kubernetes.io/instance={name}"
        asked[f"{service['name']}.log"] = ("logs", "-l", label, "--prefix", "--tail", LOG_LINES)
    for file, words in asked.items():
        files[file] = _or_why_not(cluster, *words)
    files["look.json"] = _look_or_why_not(cluster, name)
    path = Path(given.output or f"eventonight-report-{name}.tar.gz")
    support_bundle.write(path, files, secrets)
    _print(f"{path}: {len(files) + 1} files, credentials left out")
    return 0


def annotate(cluster: Cluster, given: argparse.Namespace) -> int:
    """Pause, resume or rotate by an annotation."""
    metadata = cluster.resource(given.name)["metadata"]
    name = metadata["name"]
    pending = metadata.get("annotations", {}).get(ROTATE)
    if given.command == "rotate" and pending not in {None, given.group}:
        raise PluginError(f"rotate: the order for {pending} still waits; try again when it is done")
    value = {"pause": f"{PAUSED}=true", "resume": f"{PAUSED}-"}.get(given.command)
    change = value or f"{ROTATE}={given.group}"
    words = ("annotate", "eventonights.eventonight.io", name, "--overwrite", change)
    _print(cluster.call(*words).strip())
    try:
        cluster.operator()
    except PluginError as error:
        sys.stderr.write(f"{error}; nothing happens until one does\n")
        return 0
    if given.command == "rotate" and not _rotation_begins(cluster, name):
        sys.stderr.write("the order waits, as for a pause or an earlier rotation to end\n")
    return 0


def _rotation_begins(cluster: Cluster, name: str) -> bool:
    """Wait until the operator takes the order: before that, Ready speaks of the old accounts."""
    for _ in range(ROTATION_POLLS):
        if ROTATE not in cluster.resource(name)["metadata"].get("annotations", {}):
            return True
        time.sleep(POLL_SECONDS)
    return False


def dead_letters(cluster: Cluster, given: argparse.Namespace) -> int:
    """List dead letters per queue, or send some back to theirs."""
    name = cluster.resource(given.name)["metadata"]["name"]
    if given.action == "list":
        for queue, (_, dead) in cluster.look(name)["queues"].items():
            _print(f"{queue}\t{'?' if dead is None else dead}")
        return 0
    if not given.queue:
        raise PluginError("dlq replay: name the queue")
    limit = str(given.limit)
    _print(cluster.in_operator("replay", name, given.queue, "--limit", limit).strip())
    return 0


def _screen() -> dict[str, Any]:
    colored = sys.stdout.isatty() and "NO_COLOR" not in os.environ
    return {"width": shutil.get_terminal_size().columns, "colored": colored}


def _print(text: str) -> None:
    sys.stdout.write(f"{text}\n")


def _or_why_not(cluster: Cluster, *words: str) -> str:
    try:
        return cluster.call(*words)
    except PluginError as error:
        return f"kubectl {' '.join(words)}: {error}\n"


def _look_or_why_not(cluster: Cluster, name: str) -> str:
    try:
        return json.dumps(cluster.look(name), indent=1)
    except PluginError as error:
        return f"{error}\n"


def _add_place(parser: argparse.ArgumentParser, default: str) -> None:
    for option in ("--namespace", "--context", "--kubeconfig"):
        short = ["-n"] if option == "--namespace" else []
        parser.add_argument(*short, option, default=default, help="as for kubectl")


def _limit(text: str) -> int:
    if not text.isdecimal() or not 1 <= int(text) <= MAX_DEAD_LETTERS:
        raise argparse.ArgumentTypeError(f"expected a number from 1 to {MAX_DEAD_LETTERS}")
    return int(text)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="kubectl etn", description=__doc__.partition("\n")[0])
    _add_place(parser, default="")
    commands = parser.add_subparsers(dest="command", required=True)
    for name, words, handler in (
        ("status", "show an installation; exit status 0 only while it is Ready", status),
        ("diff", "show what the operator would do now; writes nothing", diff),
        ("report", "write a bundle for whoever helps, credentials left out", report),
        ("pause", "let the operator do nothing", annotate),
        ("resume", "let the operator go on", annotate),
        ("rotate", "give accounts new passwords", annotate),
        ("dlq", "look after dead letters", dead_letters),
    ):
        one = commands.add_parser(name, help=words)
        one.set_defaults(handler=handler)
        # Behind the command, too, as people type it; not given there, it takes nothing back.
        _add_place(one, default=argparse.SUPPRESS)
        if name == "rotate":
            one.add_argument("group", choices=("messaging", "identity", "mongodb", "all"))
        if name == "dlq":
            one.add_argument("action", choices=("list", "replay"))
            one.add_argument("queue", nargs="?", default="")
            one.add_argument("--limit", type=_limit, default=100, metavar="1..1000")
        if name == "status":
            sale = "show whether tonight's sale is healthy instead"
            one.add_argument("--tonight", action="store_true", help=sale)
        if name == "report":
            one.add_argument("--output", "-o", default="", help="the bundle's path")
        hint = "the resource, if there are several"
        if name in {"dlq", "rotate"}:
            one.add_argument("--name", default="", help=hint)
        else:
            one.add_argument("name", nargs="?", default="", help=hint)
    return parser


def main(arguments: list[str] | None = None) -> int:
    """Run the command line and return its exit status."""
    given = _parser().parse_args(arguments)
    options = [
        f"--{name}={getattr(given, name)}"
        for name in ("namespace", "context", "kubeconfig")
        if getattr(given, name)
    ]
    try:
        code: int = given.handler(Cluster(options), given)
        sys.stdout.flush()
    except BrokenPipeError:
        # Who read has enough, as `head` has; what is left must not be flushed at the end either.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0
    except PluginError as error:
        sys.stderr.write(f"{error}\n")
        return 2
    return code


if __name__ == "__main__":
    sys.exit(main())
