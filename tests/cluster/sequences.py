"""Draws sequences of operations from a seed, and plays them on an installation (ADR 113).

A sequence is written as words, such as ``change:audience& rotate:all@3 restore``. ``&`` starts the
next operation without waiting for the result. ``@3`` kills the operator during the operation, and
a higher number kills it later.
"""

import contextlib
import os
import random
import re
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Protocol, Self

import yaml

from client import eventually
from cluster.mutations import MUTATIONS, Document

WEIGHTS = {
    "change": 8,
    "revert": 3,
    "rotate": 3,
    "update": 2,
    "fail-update": 2,
    "backup": 1,
    "restore": 2,
    "kill": 1,
}
ROTATION_GROUPS = ("all", "messaging", "identity", "mongodb")
OVERLAP_SHARE = 0.3
KILL_SHARE = 0.3
LATEST_KILL = 12
WAIT_SECONDS = 480
_STEP = re.compile(rf"({'|'.join(WEIGHTS)})(?::([-a-z]+))?(?:@([1-9]\d*))?(&)?")


@dataclass(frozen=True)
class Step:
    """One operation. ``argument`` names a mutation or a group of credentials."""

    operation: str
    argument: str = ""
    kill_at: int = 0
    overlaps: bool = False

    @classmethod
    def parse(cls, word: str) -> Self:
        match = _STEP.fullmatch(word)
        assert match, f"SEQUENCE: {word!r} is not a step"
        return cls(match[1], match[2] or "", int(match[3] or 0), bool(match[4]))

    def __str__(self) -> str:
        argument = f":{self.argument}" if self.argument else ""
        kill = f"@{self.kill_at}" if self.kill_at else ""
        return f"{self.operation}{argument}{kill}{'&' if self.overlaps else ''}"


def draw(seed: int, length: int, *, on_kind: bool = False) -> str:
    """Return a sequence of at least ``length`` steps, after which only lasting changes remain."""
    generator = random.Random(seed)  # noqa: S311 - The sequence must be reproducible.
    names = [name for name, mutation in MUTATIONS.items() if mutation.on_kind or not on_kind]
    applied: list[str] = []
    steps: list[Step] = []

    def add(operation: str, argument: str = "") -> None:
        is_killed = operation != "kill" and generator.random() < KILL_SHARE
        kill_at = generator.randint(1, LATEST_KILL) if is_killed else 0
        steps.append(Step(operation, argument, kill_at, generator.random() < OVERLAP_SHARE))

    while len(steps) < length:
        (operation,) = generator.choices(list(WEIGHTS), list(WEIGHTS.values()))
        if operation == "change":
            name = generator.choice([name for name in names if name not in applied])
            add("change", name)
            if MUTATIONS[name].effect == "lasting":
                applied.append(name)
            elif MUTATIONS[name].effect != "invalid":
                if meanwhile := generator.choice(("", "rotate", "kill")):
                    add(meanwhile, "all" if meanwhile == "rotate" else "")
                add("revert", name)
        elif operation == "revert":
            if applied:
                add("revert", applied.pop(generator.randrange(len(applied))))
        else:
            add(operation, generator.choice(ROTATION_GROUPS) if operation == "rotate" else "")
    return " ".join(map(str, steps))


def selected(
    seeds: Sequence[int], length: int, written: Mapping[str, str], *, on_kind: bool = False
) -> dict[str, str]:
    """Return the written and drawn sequences by name, or those of SEQUENCE or SEQUENCE_SEEDS."""
    if sequence := os.environ.get("SEQUENCE"):
        return {"replay": sequence}
    if text := os.environ.get("SEQUENCE_SEEDS"):
        match = re.fullmatch(r"(\d+)(?:-(\d+))?", text)
        assert match, f"SEQUENCE_SEEDS: expected N or FIRST-LAST, got {text!r}"
        seeds = range(int(match[1]), int(match[2] or match[1]) + 1)
        written = {}
    return {**written, **{f"seed-{seed}": draw(seed, length, on_kind=on_kind) for seed in seeds}}


@contextlib.contextmanager
def replayable(name: str, sequence: str, command: str) -> Iterator[None]:
    """Add the sequence's name and the command that replays it to any failure."""
    try:
        yield
    except Exception as error:
        error.add_note(f"Sequence {name} failed. To replay it: SEQUENCE='{sequence}' {command}")
        raise


class Site(Protocol):
    """An installation with backups and automatic updates. No method waits for the operator."""

    async def resource(self) -> Document:
        """Return the EvenToNight resource."""

    async def annotate(self, **annotations: str | None) -> None:
        """Set annotations with the prefix ``eventonight.io/``."""

    async def configure(self, mutations: Sequence[str]) -> str:
        """Apply the original spec with these mutations. Return the API server's error, if any."""

    async def publish_release(self, version: str, *, is_broken: bool) -> None:
        """Publish a signed release."""

    async def kill_operator(self, at: int) -> None:
        """Kill the operator now, or later if ``at`` is positive. It is restarted."""

    async def back_up(self) -> None:
        """Request a base backup, and wait for it."""

    async def lose_and_restore(self, mutations: Sequence[str], kill_at: int) -> None:
        """Lose the namespace and the servers' data, and wait for the restore of the last state."""


class Player:
    """Performs steps, and checks that each has its expected result."""

    def __init__(self, site: Site, version: str) -> None:
        self.mutations: list[str] = []
        self.version = version
        self._site = site
        self._newest_version = version

    async def play(self, sequence: str) -> None:
        """Perform all steps, and wait until the installation has settled."""
        await self.settle()
        for step in map(Step.parse, sequence.split()):
            print(time.strftime("%T"), step, flush=True)  # noqa: T201 - shown if the test fails
            if not self._may_overlap(step):
                await self.settle()
            if step.kill_at and step.operation != "restore":
                await self._site.kill_operator(step.kill_at)
            await self._perform(step)
            if not step.overlaps:
                await self.settle()
        await self.settle()

    def _may_overlap(self, step: Step) -> bool:
        """Return whether the expected result is still certain if other work is in progress."""
        if step.operation == "change":
            return MUTATIONS[step.argument].effect == "lasting"
        return step.operation in {"revert", "rotate", "kill"}

    async def _perform(self, step: Step) -> None:
        site = self._site
        match step.operation:
            case "change" if MUTATIONS[step.argument].effect == "invalid":
                error = await site.configure([*self.mutations, step.argument])
                assert error, "the API server accepted an invalid spec"
            case "change" | "revert":
                edit = (
                    self.mutations.append if step.operation == "change" else self.mutations.remove
                )
                edit(step.argument)
                error = await site.configure(self.mutations)
                assert not error, error
            case "rotate":
                await site.annotate(rotate=step.argument)
            case "update" | "fail-update":
                minor, _, patch = self._newest_version.rpartition(".")
                self._newest_version = f"{minor}.{int(patch) + 1}"
                is_broken = step.operation == "fail-update"
                self.version = self.version if is_broken else self._newest_version
                await site.publish_release(self._newest_version, is_broken=is_broken)
            case "backup":
                await site.back_up()
            case "restore":
                await site.lose_and_restore(self.mutations, step.kill_at)
                await self.settle()
                await site.annotate(update="resume")
            case "kill":
                await site.kill_operator(0)

    async def settle(self) -> None:
        """Wait until the status shows the expected result of all steps so far."""
        effects = {MUTATIONS[name].effect for name in self.mutations}
        if "unsatisfiable" in effects:
            await self._wait(_reports_problem, "the operator reports a problem")
        elif "disruptive" in effects:
            await self._wait(_is_reconciled, "the spec is reconciled")
        else:
            expected = f"Ready with {self.version}, and {self._newest_version} is decided"
            await self._wait(self._is_settled, expected)

    def _is_settled(self, resource: Document) -> bool:
        update = resource.get("status", {}).get("update", {})
        return (
            _is_reconciled(resource)
            and _condition(resource, "Ready").get("status") == "True"
            and (update.get("phase"), update.get("version")) == ("Idle", self.version)
            and self._newest_version in {self.version, *update.get("skippedVersions", [])}
        )

    async def _wait(self, check: Callable[[Document], bool], expected: str) -> None:
        async def holds() -> bool:
            return check(await self._site.resource())

        try:
            await eventually(holds, seconds=WAIT_SECONDS, every=0.5)
        except AssertionError as error:
            resource = await self._site.resource()
            shown = {
                "annotations": resource["metadata"].get("annotations"),
                "generation": resource["metadata"]["generation"],
                "status": resource.get("status", {}) | {"inventory": "..."},
            }
            raise AssertionError(f"expected: {expected}\n{yaml.safe_dump(shown)}") from error


def is_archived(resource: Document, moment: datetime) -> bool:
    """Return whether backups are healthy, and the newest restorable window ends after a time."""
    windows = resource["status"].get("backup", {}).get("windows")
    # The operator updates the condition one pass after `status.backup`.
    if not windows or _condition(resource, "BackupsHealthy").get("status") != "True":
        return False
    return datetime.fromisoformat(windows[-1]["end"]) > moment


def _condition(resource: Document, kind: str) -> Document:
    """Return a condition, or an empty dictionary if it is missing or stale."""
    for condition in resource.get("status", {}).get("conditions", []):
        is_current = condition["observedGeneration"] == resource["metadata"]["generation"]
        if condition["type"] == kind and is_current:
            return dict(condition)
    return {}


def _is_reconciled(resource: Document) -> bool:
    annotations = resource["metadata"].get("annotations", {})
    has_request = not annotations.keys().isdisjoint(
        {"eventonight.io/rotate", "eventonight.io/update"}
    )
    return not has_request and _condition(resource, "Reconciled").get("status") == "True"


def _reports_problem(resource: Document) -> bool:
    ready = _condition(resource, "Ready")
    return ready.get("status") == "False" and ready["reason"] != "Progressing"
