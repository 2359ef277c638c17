"""One attempt at one system: observe, plan purely, apply; each system fails alone."""

import asyncio
import random
from collections.abc import Awaitable, Callable, Collection, Coroutine, Sequence
from itertools import filterfalse

import msgspec

from eventonight_operator.engine import adoption
from eventonight_operator.engine.errors import (
    ObjectRefusedError,
    SystemFaultError,
)
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import (
    InMemoryInventory,
    Inventory,
    entry,
    key_of,
    of_system,
)
from eventonight_operator.engine.ownership import Ownership, Rights, sees_all_marks
from eventonight_operator.engine.plan import Action, Objects
from eventonight_operator.engine.secretstore import SecretStore, ensure_secrets
from eventonight_operator.engine.system import System
from eventonight_operator.refusals import Refusals
from eventonight_operator.spec import AdoptionPolicy, EvenToNight
from eventonight_operator.spec.status import Reason
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.mongodb import Mongo
from eventonight_operator.systems.rabbitmq import RabbitMQ

ROUNDS = 4
TRIES = 5
INITIAL_BACKOFF = 0.5
SYSTEM_SECONDS = 120.0
SHOWN = 5
MAX_MESSAGE = 30_000
OnStep = Callable[[Action], None]
Forget = Callable[[frozenset[str]], Awaitable[None]]


async def nothing(_: object) -> None:
    """Do nothing: the default of a hook."""


class Outcome(msgspec.Struct, frozen=True):
    """How an attempt at one system ended.

    Args:
        system: its name.
        done: steps taken.
        left: steps not taken, or in vain, and what is only told of.
        reason: why it is not ready, or ``AllReady``.
        message: for people.
        health: how it fares, where it was observed.
        adopted: entries of what was taken over, or up again.
        fault: whether it was given up on an error, and is to be left alone for a while.
    """

    system: str
    done: tuple[Action, ...] = ()
    left: tuple[Action, ...] = ()
    reason: Reason = "AllReady"
    message: str = ""
    health: SystemHealth | None = None
    adopted: tuple[str, ...] = ()
    fault: bool = False

    @property
    def settled(self) -> bool:
        """Whether the system is as desired."""
        return self.reason == "AllReady" and all(one.verb == "notice" for one in self.left)

    @property
    def ready(self) -> bool:
        """Whether the system is as desired and fares well."""
        return self.settled and (self.health is None or self.health.reason == "AllReady")


class Terms(msgspec.Struct, frozen=True):
    """The terms of an attempt: whose it is, what it may take over, who is told.

    Args:
        inventory: what is ours.
        ownership: who we are, and who else there is.
        policy: what to do with what is not ours.
        others: the resource's other systems: nothing is adopted while one of them is in conflict.
        on_step: is told each step when it is done, or refused.
        forget: is told what was made and is gone, before that is forgotten.
        has_moved: tells whether a system's entries were written at another address.
        arrived: is told the system whose entries have been checked at this one.
    """

    inventory: Inventory
    ownership: Ownership
    policy: AdoptionPolicy = "Always"
    others: Collection[System] = ()
    on_step: OnStep = lambda _: None
    forget: Forget = nothing
    has_moved: Callable[[str], bool] = lambda _: False
    arrived: Callable[[str], Awaitable[None]] = nothing


def systems(resource: EvenToNight, secrets: SecretStore) -> list[System]:
    """Return the outside systems of a resource that is not run by Kubernetes."""
    spec = resource.spec
    return [
        Mongo(spec.mongodb, secrets, namespace=resource.metadata.namespace),
        RabbitMQ(spec.messaging, spec.unsafe, secrets),
        Keycloak(spec.identity, secrets),
    ]


async def dry_run(
    resource: EvenToNight, secrets: SecretStore, inventory: Inventory | None = None
) -> list[Outcome]:
    """Return what an attempt at each system would do; writes nothing."""
    terms = Terms(inventory or InMemoryInventory(), alone(resource))
    found = systems(resource, secrets)
    return list(await asyncio.gather(*(attempt(one, terms, apply=False) for one in found)))


def alone(resource: EvenToNight) -> Ownership:
    """Return the ownership of a resource that is the only one."""
    metadata = resource.metadata
    return Ownership(f"{metadata.namespace}/{metadata.name}")


async def reconcile(
    resource: EvenToNight,
    secrets: SecretStore,
    only: Collection[str] = (),
    inventory: Inventory | None = None,
) -> list[Outcome]:
    """Bring every system, or only those named, to its desired state; return how each fared."""
    await ensure_secrets(resource.spec, secrets)
    terms = Terms(inventory or InMemoryInventory(), alone(resource))
    found = [one for one in systems(resource, secrets) if not only or one.name in only]
    return list(await asyncio.gather(*(_until_ready(one, terms) for one in found)))


async def _until_ready(system: System, terms: Terms) -> Outcome:
    done: list[Action] = []
    for number in range(TRIES):
        outcome = await attempt(system, terms)
        done += outcome.done
        if outcome.ready or any(one.verb == "blocked" for one in outcome.left):
            break
        if number + 1 < TRIES:
            await asyncio.sleep(INITIAL_BACKOFF * 2 ** (number + 1) * random.uniform(0.5, 1))  # noqa: S311
    return msgspec.structs.replace(outcome, done=tuple(done))


async def attempt(
    system: System,
    terms: Terms,
    *,
    apply: bool = True,
    skip: Callable[[Action], bool] = lambda _: False,
    seconds: float = SYSTEM_SECONDS,
) -> Outcome:
    """Observe a system and, unless told otherwise, bring it to its desired state.

    Whatever the system refuses is told in the outcome, never raised.

    Args:
        system: what is looked at.
        terms: what it may do, and who is told.
        apply: whether steps are taken at all.
        skip: names steps that are left.
        seconds: after which it is given up.
    """
    work = _Attempt(system, terms, writes=apply)
    run = work.run(skip)
    return await _run_and_report(work, run, seconds=seconds)


async def removal(system: System, terms: Terms, seconds: float) -> Outcome:
    """Remove what we made of a system, as far as that may be done now; never raises."""
    work = _Attempt(system, terms, writes=True)
    return await _run_and_report(work, work.remove(), seconds=seconds)


async def _run_and_report(
    work: "_Attempt",
    run: Coroutine[None, None, None],
    *,
    seconds: float = SYSTEM_SECONDS,
) -> Outcome:
    reason: Reason
    fault = True
    try:
        async with asyncio.timeout(seconds):
            await run
    except TimeoutError:
        reason = "DependencyTimeout"
        message = f"no end within {seconds:g} s"
    except SystemFaultError as error:
        reason = error.reason
        message = error.message
        if reason == "AdoptionConflict":
            work.left = []
    else:
        fault = False
        reason, message = _verdict(work.left) if work.writes else ("AllReady", "")
    return Outcome(
        work.system.name,
        tuple(work.done),
        # After an error nobody has looked again at what was done before it.
        tuple(one for one in work.left if not fault or one not in work.done),
        reason,
        message,
        work.health,
        tuple(work.adopted),
        fault,
    )


class _Attempt:
    """What an attempt has come to so far, kept where an error does not lose it."""

    def __init__(self, system: System, terms: Terms, *, writes: bool) -> None:
        self.system = system
        self.writes = writes
        self._terms = terms
        self._inventory = terms.inventory
        self._ownership = terms.ownership
        self._refusals = Refusals(system)
        self.done: list[Action] = []
        self.left: list[Action] = []
        self.adopted: list[str] = []
        self.health: SystemHealth | None = None
        self._kept: frozenset[str] = frozenset()

    async def run(self, skip: Callable[[Action], bool]) -> None:
        """Look and apply in rounds: a step may show further ones, as a new realm its clients."""
        for number in range(ROUNDS):
            todo = [one for one in await self._look() if one.doable and not skip(one)]
            if not self.writes:
                await self._foresee(todo)
                break
            if not todo and not self.adopted:
                break
            # Before anything is made: after a crash it would look like somebody else's.
            await self._claim()
            if not todo:
                break
            # The last round only looks, so that the outcome tells what is there.
            if number + 1 < ROUNDS:
                await self._apply(todo)
        if self.writes and all(one.verb == "notice" for one in self.left):
            await self._settle()

    async def remove(self) -> None:
        """Remove what was made; take our marks off what was adopted, and forget it."""
        for number in range(ROUNDS):
            observed = await self.system.observe()
            made = await self._made(observed)
            self.left = self._refusals.applied_to(self.system.removal(observed, made))
            if number + 1 == ROUNDS or not any(one.doable for one in self.left):
                break
            if self._is_unconfirmed(observed):
                raise SystemFaultError("Progressing", "owner marks cannot be read at this address")
            await self._apply([one for one in self.left if one.doable])
        if not self.left:
            units = map(key_of, sorted(made.intersection(self.system.marks(observed))))
            name = self.system.name
            words = ("stays, as it holds what was not made here",)
            self.left = [Action(name, "notice", *key, words) for key in units if key in observed]
            await self._terms.forget(made)
            await self._apply(self._ownership.release(self.system, observed))
            await self._write(frozenset(), frozenset())

    async def check(self) -> None:
        """Look without writing.

        Raises:
            SystemFaultError: the system is in conflict, or cannot be looked at.
        """
        await self._examine()

    async def _made(self, observed: Objects) -> frozenset[str]:
        """Return what we made and, as its marks say, still own."""
        held, adopted = await self._held(observed)
        rights = await self._ownership.rights(self.system, observed, held, adopted)
        return frozenset(one for one in rights.made if self.system.unit(one) not in rights.disowned)

    async def _look(self) -> list[Action]:
        unmanaged, rights = await self._examine()
        if unmanaged and self._terms.others:
            await self._wait_for_others(min(unmanaged))
        self.adopted += sorted((unmanaged | rights.found).difference(self.adopted))
        self._kept |= unmanaged | (rights.found - rights.made)
        return self.left

    async def _examine(self) -> tuple[frozenset[str], Rights]:
        """Plan; return what would be adopted, and what may be done with what is there."""
        system = self.system
        desired = await system.desired()
        observed = await system.observe()
        held, adopted = await self._held(observed)
        rights = await self._ownership.rights(system, observed, held, adopted)
        if rights.contested:
            raise SystemFaultError("AdoptionConflict", rights.refusal)
        self.health = system.health(observed)
        unmanaged = system.unmanaged(observed, held | rights.found)
        steps = system.plan(desired, observed, rights.made)
        if self._is_unconfirmed(observed):
            # What is made before its unit can be marked would be taken for somebody else's.
            steps = [one for one in steps if self._can_be_marked(one, observed)]
        if system.marked:
            adoption.check(self._terms.policy, steps, unmanaged, system.owning_entry)
        else:
            steps, unmanaged = self._without_conflicts(steps, unmanaged)
        kept = adopted | self._kept | unmanaged | (rights.found - rights.made)
        marks = await self._ownership.marking(system, observed, held, kept)
        # A unit is marked as soon as it is there: a neighbour could adopt an unmarked one.
        units = system.marks(observed)
        first = [one for one in steps if one.prerequisite]
        first += [one for one in steps if entry(system.name, one.kind, one.name) in units]
        rest = [one for one in steps if one not in first]
        self.left = self._refusals.applied_to([*first, *marks, *rest])
        return unmanaged, rights

    def _without_conflicts(
        self, steps: list[Action], unmanaged: frozenset[str]
    ) -> tuple[list[Action], frozenset[str]]:
        """Return the steps that a conflict does not hold up, and what may be adopted beside it.

        In the cluster each object names its own owner. One that is somebody else's therefore holds
        up only the making of what has its name, and nothing is adopted before that is settled.
        """
        system = self.system
        found = adoption.conflicts(self._terms.policy, steps, unmanaged, system.owning_entry)
        if not found:
            return steps, unmanaged
        names = {key_of(one)[1] for one in unmanaged}
        refused = [
            Action(system.name, "blocked", *key_of(claim), (words,), reason="AdoptionConflict")
            for claim, words in found.items()
        ]
        free = [
            one
            for one in steps
            if system.owning_entry(one) not in unmanaged
            and (one.verb != "create" or one.name not in names)
        ]
        return [*refused, *free], frozenset()

    async def _wait_for_others(self, claim: str) -> None:
        """Adopt nothing before every system can be seen, and none is in conflict."""
        for other in self._terms.others:
            look = _Attempt(other, self._terms, writes=False)
            try:
                await look.check()
            except SystemFaultError as error:
                words = f"{' '.join(key_of(claim))} is not taken over before {other.name} is clear"
                reason: Reason = (
                    "AdoptionConflict" if error.reason == "AdoptionConflict" else "Progressing"
                )
                raise SystemFaultError(reason, f"{words}: {error.message}") from error

    async def _held(self, observed: Objects) -> tuple[frozenset[str], frozenset[str]]:
        """Return our entries, and the adopted ones; at a new address, as far as marks agree."""
        system = self.system
        held = await self._own()
        adopted = await self._adopted()
        if not self._terms.has_moved(system.name):
            return held, adopted
        held, adopted = self._ownership.confirmed(system, observed, held, adopted)
        if self.writes:
            await self._write(held, adopted)
            if sees_all_marks(system, observed):
                await self._terms.arrived(system.name)
        return held, adopted

    def _is_unconfirmed(self, observed: Objects) -> bool:
        """Tell whether some entries may still speak of another server."""
        return self._terms.has_moved(self.system.name) and not sees_all_marks(self.system, observed)

    def _can_be_marked(self, step: Action, observed: Objects) -> bool:
        itself = entry(step.system, step.kind, step.name)
        is_declared = itself in self.system.declared_entries()
        owner = itself if is_declared else self.system.owning_entry(step)
        return owner is None or self.system.unit(owner) in self.system.marks(observed)

    async def _own(self) -> frozenset[str]:
        return of_system(await self._inventory.entries(), self.system.name)

    async def _adopted(self) -> frozenset[str]:
        return frozenset(filter(adoption.was_found, await self._inventory.adopted()))

    async def _claim(self) -> None:
        adopted = of_system(await self._adopted(), self.system.name)
        await self._write(await self._own() | self.system.declared_entries(), adopted | self._kept)

    async def _settle(self) -> None:
        """Forget what was ours, is no longer declared and, as nothing is left to do, gone."""
        claims = self.system.declared_entries()
        adopted = await self._adopted()
        await self._terms.forget(await self._own() - claims - adopted)
        await self._write(claims, (adopted | self._kept) & claims)

    async def _write(self, own: frozenset[str], adopted: frozenset[str]) -> None:
        name = self.system.name
        known = of_system(await self._inventory.adopted(), name)
        if (own, adopted) != (await self._own(), known):
            await self._inventory.replace(name, own, adopted)

    async def _foresee(self, todo: Sequence[Action]) -> None:
        """Find which steps would be refused; Secrets that are missing are made before."""
        for action in todo:
            try:
                await self.system.check(action)
            except ObjectRefusedError as error:
                if error.reason != "SecretMissing":
                    self._refusals.note(action, error)
        self.left = self._refusals.applied_to(self.left)

    async def _apply(self, todo: Sequence[Action]) -> None:
        """Take steps; one that is refused holds up no other."""
        for action in filterfalse(self._refusals.holds_up, todo):
            try:
                with self._refusals.following():
                    await self.system.apply(action)
            except ObjectRefusedError as error:
                self._terms.on_step(self._refusals.note(action, error))
            else:
                self.done.append(action)
                self._terms.on_step(action)


def _verdict(left: Sequence[Action]) -> tuple[Reason, str]:
    for verb in ("blocked", "create", "update", "delete", "waiting"):
        found = [one for one in left if one.verb == verb]
        if found:
            shown = found if verb == "blocked" else found[:SHOWN]
            return found[0].reason, "; ".join(str(one) for one in shown)[:MAX_MESSAGE]
    return "AllReady", ""
