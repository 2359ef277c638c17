"""Reconciles one system: observe, plan, apply. A failure does not affect other systems."""

import asyncio
import random
from collections.abc import Awaitable, Callable, Collection, Coroutine, Sequence
from itertools import filterfalse

import msgspec

from eventonight_operator.engine import adoption
from eventonight_operator.engine.errors import (
    ObjectRejectedError,
    SystemFaultError,
)
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import (
    InMemoryInventory,
    Inventory,
    entries_for_system,
    entry,
    key_of,
)
from eventonight_operator.engine.ownership import Ownership, OwnershipResult, all_markers_readable
from eventonight_operator.engine.plan import Action, Objects
from eventonight_operator.engine.secretstore import SecretStore, ensure_secrets
from eventonight_operator.engine.system import System
from eventonight_operator.rejected_actions import RejectedActions
from eventonight_operator.spec import AdoptionPolicy, EvenToNight
from eventonight_operator.spec.status import Reason
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.mongodb import Mongo
from eventonight_operator.systems.rabbitmq import RabbitMQ

ROUNDS = 4
TRIES = 5
INITIAL_BACKOFF = 0.5
SYSTEM_SECONDS = 120.0
MAX_LISTED = 5
MAX_MESSAGE = 30_000
OnStep = Callable[[Action], None]
OnDeleted = Callable[[frozenset[str]], Awaitable[None]]


async def noop(_: object) -> None:
    """Do nothing. Used as the default for optional callbacks."""


class Outcome(msgspec.Struct, frozen=True):
    """Result of one reconcile attempt for one system.

    Args:
        system: Name of the system.
        done: Actions that were applied.
        remaining: Actions still needed, including blocked, waiting and informational ones.
        reason: Condition reason why the system is not ready, or ``AllReady``.
        message: Human-readable explanation of the reason.
        health: Health of the system, or ``None`` if it could not be observed.
        adopted: Inventory entries that were adopted or reclaimed from an earlier installation.
        fault: Whether the attempt failed with an error and should be retried with backoff.
    """

    system: str
    done: tuple[Action, ...] = ()
    remaining: tuple[Action, ...] = ()
    reason: Reason = "AllReady"
    message: str = ""
    health: SystemHealth | None = None
    adopted: tuple[str, ...] = ()
    fault: bool = False

    @property
    def settled(self) -> bool:
        """Whether the system matches the spec."""
        return self.reason == "AllReady" and all(
            action.verb == "notice" for action in self.remaining
        )

    @property
    def ready(self) -> bool:
        """Whether the system matches the spec and is healthy."""
        return self.settled and (self.health is None or self.health.reason == "AllReady")


class ReconcileContext(msgspec.Struct, frozen=True):
    """Ownership data, adoption policy and callbacks for a reconcile attempt.

    Args:
        inventory: Record of the objects that the resource owns.
        ownership: Resolves ownership conflicts with other resources.
        policy: Whether pre-existing objects may be adopted.
        others: The resource's other systems. A conflict in any of them prevents adoption.
        on_step: Called for each applied or rejected action.
        on_deleted: Called with the entries of deleted objects before they leave the inventory.
        has_moved: Returns whether a system's inventory was recorded for different servers.
        confirm_servers: Called after a system's inventory was verified on the current servers.
    """

    inventory: Inventory
    ownership: Ownership
    policy: AdoptionPolicy = "Always"
    others: Collection[System] = ()
    on_step: OnStep = lambda _: None
    on_deleted: OnDeleted = noop
    has_moved: Callable[[str], bool] = lambda _: False
    confirm_servers: Callable[[str], Awaitable[None]] = noop


def systems(resource: EvenToNight, secrets: SecretStore) -> list[System]:
    """Return the MongoDB, RabbitMQ and Keycloak systems for use without Kubernetes."""
    spec = resource.spec
    return [
        Mongo(spec.mongodb, secrets, namespace=resource.metadata.namespace),
        RabbitMQ(spec.messaging, spec.unsafe, secrets),
        Keycloak(spec.identity, secrets, branding=spec.branding),
    ]


async def dry_run(
    resource: EvenToNight, secrets: SecretStore, inventory: Inventory | None = None
) -> list[Outcome]:
    """Plan the changes for each external system without applying them."""
    context = ReconcileContext(inventory or InMemoryInventory(), local_ownership(resource))
    selected = systems(resource, secrets)
    return list(
        await asyncio.gather(*(attempt(system, context, apply=False) for system in selected))
    )


def local_ownership(resource: EvenToNight) -> Ownership:
    """Return an ownership resolver that assumes no other EvenToNight resources exist."""
    metadata = resource.metadata
    return Ownership(f"{metadata.namespace}/{metadata.name}")


async def reconcile(
    resource: EvenToNight,
    secrets: SecretStore,
    only: Collection[str] = (),
    inventory: Inventory | None = None,
) -> list[Outcome]:
    """Reconcile MongoDB, RabbitMQ and Keycloak without Kubernetes and return the outcomes.

    Missing Secrets are generated first. Each system is tried up to `TRIES` times until it is ready.
    If ``only`` is not empty, only the systems that it names are reconciled.
    """
    await ensure_secrets(resource.spec, secrets)
    context = ReconcileContext(inventory or InMemoryInventory(), local_ownership(resource))
    selected = [system for system in systems(resource, secrets) if not only or system.name in only]
    return list(await asyncio.gather(*(_until_ready(system, context) for system in selected)))


async def _until_ready(system: System, context: ReconcileContext) -> Outcome:
    done: list[Action] = []
    for number in range(TRIES):
        outcome = await attempt(system, context)
        done += outcome.done
        if outcome.ready or any(action.verb == "blocked" for action in outcome.remaining):
            break
        if number + 1 < TRIES:
            await asyncio.sleep(INITIAL_BACKOFF * 2 ** (number + 1) * random.uniform(0.5, 1))  # noqa: S311
    return msgspec.structs.replace(outcome, done=tuple(done))


async def attempt(
    system: System,
    context: ReconcileContext,
    *,
    apply: bool = True,
    skip: Callable[[Action], bool] = lambda _: False,
    seconds: float = SYSTEM_SECONDS,
) -> Outcome:
    """Run one reconcile attempt for a system.

    System errors and timeouts are returned in the outcome instead of being raised.

    Args:
        system: The system to reconcile.
        context: Ownership data, adoption policy and callbacks.
        apply: Set to False for a dry run.
        skip: Returns True for actions that must not be applied.
        seconds: Timeout for the whole attempt.
    """
    work = _Attempt(system, context, writes=apply)
    run = work.run(skip)
    return await _run_and_report(work, run, seconds=seconds)


async def removal(system: System, context: ReconcileContext, seconds: float) -> Outcome:
    """Delete the objects the resource created in a system. Errors are returned in the outcome."""
    work = _Attempt(system, context, writes=True)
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
        message = f"timed out after {seconds:g} s"
    except SystemFaultError as error:
        reason = error.reason
        message = error.message
        if reason == "AdoptionConflict":
            work.remaining = []
    else:
        fault = False
        reason, message = _reason_and_message(work.remaining) if work.writes else ("AllReady", "")
    return Outcome(
        work.system.name,
        tuple(work.done),
        # After an error the plan was not refreshed, so drop the actions already applied.
        tuple(action for action in work.remaining if not fault or action not in work.done),
        reason,
        message,
        work.health,
        tuple(work.adopted),
        fault,
    )


class _Attempt:
    """One reconcile attempt. Progress is stored in attributes so that it survives an error."""

    def __init__(self, system: System, context: ReconcileContext, *, writes: bool) -> None:
        self.system = system
        self.writes = writes
        self._context = context
        self._inventory = context.inventory
        self._ownership = context.ownership
        self._rejections = RejectedActions(system)
        self.done: list[Action] = []
        self.remaining: list[Action] = []
        self.adopted: list[str] = []
        self.health: SystemHealth | None = None
        self._preexisting: frozenset[str] = frozenset()

    async def run(self, skip: Callable[[Action], bool]) -> None:
        """Plan and apply repeatedly, since creating one object can reveal further actions."""
        for number in range(ROUNDS):
            todo = [
                action for action in await self._plan() if action.is_executable and not skip(action)
            ]
            if not self.writes:
                await self._predict_rejections(todo)
                break
            if not todo and not self.adopted:
                break
            # Record objects before creating them, or they would appear unmanaged after a crash.
            await self._record_inventory()
            if not todo:
                break
            # The last round only observes, so that the outcome reflects the final state.
            if number + 1 < ROUNDS:
                await self._apply(todo)
        if self.writes and all(action.verb == "notice" for action in self.remaining):
            await self._prune_inventory()

    async def remove(self) -> None:
        """Delete the objects that the resource created in the system and stop tracking all.

        Adopted (pre-existing) objects stay in place and only lose their owner marker.
        """
        for number in range(ROUNDS):
            observed = await self.system.observe()
            made = await self._created(observed)
            self.remaining = self._rejections.applied_to(self.system.removal(observed, made))
            if number + 1 == ROUNDS or not any(action.is_executable for action in self.remaining):
                break
            if self._is_unconfirmed(observed):
                raise SystemFaultError("Progressing", "owner markers cannot be read on this server")
            await self._apply([action for action in self.remaining if action.is_executable])
        if not self.remaining:
            units = map(key_of, sorted(made.intersection(self.system.owner_markers(observed))))
            name = self.system.name
            message = ("retained because it contains objects that the operator did not create",)
            self.remaining = [
                Action(name, "notice", *key, message) for key in units if key in observed
            ]
            await self._context.on_deleted(made)
            await self._apply(self._ownership.release(self.system, observed))
            await self._write(frozenset(), frozenset())

    async def check(self) -> None:
        """Check the system for ownership conflicts without writing.

        Raises:
            SystemFaultError: The system has a conflict or is unreachable.
        """
        await self._examine()

    async def _created(self, observed: Objects) -> frozenset[str]:
        """Return the inventory entries of objects that this resource created and still owns."""
        owned, adopted = await self._verified_inventory(observed)
        resolved = await self._ownership.resolve(self.system, observed, owned, adopted)
        return frozenset(
            entry_id
            for entry_id in resolved.made
            if self.system.marker_entry(entry_id) not in resolved.disowned
        )

    async def _plan(self) -> list[Action]:
        unmanaged, resolved = await self._examine()
        if unmanaged and self._context.others:
            await self._wait_for_others(min(unmanaged))
        self.adopted += sorted((unmanaged | resolved.reclaimed).difference(self.adopted))
        self._preexisting |= unmanaged | (resolved.reclaimed - resolved.made)
        return self.remaining

    async def _examine(self) -> tuple[frozenset[str], OwnershipResult]:
        """Observe the system and plan actions. Return the entries to adopt and their ownership."""
        system = self.system
        desired = await system.desired()
        observed = await system.observe()
        owned, adopted = await self._verified_inventory(observed)
        resolved = await self._ownership.resolve(system, observed, owned, adopted)
        if resolved.conflicts:
            raise SystemFaultError("AdoptionConflict", resolved.conflict_message)
        self.health = system.health(observed)
        unmanaged = system.unmanaged(observed, owned | resolved.reclaimed)
        steps = system.plan(desired, observed, resolved.made)
        if self._is_unconfirmed(observed):
            # Postpone changes to objects whose owner cannot be recorded on the server yet. A later
            # pass would mistake them for objects that the operator did not create.
            steps = [step for step in steps if self._can_be_marked(step, observed)]
        if system.uses_markers:
            adoption.check(self._context.policy, steps, unmanaged, system.owning_entry)
        else:
            steps, unmanaged = self._without_conflicts(steps, unmanaged)
        preexisting = adopted | self._preexisting | unmanaged | (resolved.reclaimed - resolved.made)
        markers = await self._ownership.marker_actions(system, observed, owned, preexisting)
        # Write owner markers right after creation, before another resource can adopt the object.
        units = system.owner_markers(observed)
        first = [step for step in steps if step.prerequisite]
        first += [step for step in steps if entry(system.name, step.kind, step.name) in units]
        rest = [step for step in steps if step not in first]
        self.remaining = self._rejections.applied_to([*first, *markers, *rest])
        return unmanaged, resolved

    def _without_conflicts(
        self, steps: list[Action], unmanaged: frozenset[str]
    ) -> tuple[list[Action], frozenset[str]]:
        """Replace actions that have an adoption conflict with blocked ones.

        Kubernetes objects record their owners individually, so a conflict only blocks unmanaged
        objects and new objects with the same name. Return the actions and the entries to adopt,
        which are empty while there is any conflict.
        """
        system = self.system
        conflicts = adoption.conflicts(self._context.policy, steps, unmanaged, system.owning_entry)
        if not conflicts:
            return steps, unmanaged
        names = {key_of(entry_id)[1] for entry_id in unmanaged}
        rejected = [
            Action(system.name, "blocked", *key_of(entry_id), (message,), reason="AdoptionConflict")
            for entry_id, message in conflicts.items()
        ]
        allowed = [
            step
            for step in steps
            if system.owning_entry(step) not in unmanaged
            and (step.verb != "create" or step.name not in names)
        ]
        return [*rejected, *allowed], frozenset()

    async def _wait_for_others(self, entry_id: str) -> None:
        """Raise to postpone adoption if another system is unreachable or has a conflict."""
        for other in self._context.others:
            probe = _Attempt(other, self._context, writes=False)
            try:
                await probe.check()
            except SystemFaultError as error:
                message = (
                    f"{' '.join(key_of(entry_id))} cannot be adopted until {other.name} is free "
                    "of errors"
                )
                reason: Reason = (
                    "AdoptionConflict" if error.reason == "AdoptionConflict" else "Progressing"
                )
                raise SystemFaultError(reason, f"{message}: {error.message}") from error

    async def _verified_inventory(self, observed: Objects) -> tuple[frozenset[str], frozenset[str]]:
        """Return the IDs of the system's managed objects, and the subset that was adopted.

        If the spec now points to a different server, both sets are first checked against the owner
        markers on that server and, except in a dry run, saved.
        """
        system = self.system
        owned = await self._owned()
        adopted = await self._adopted()
        if not self._context.has_moved(system.name):
            return owned, adopted
        owned, adopted = self._ownership.confirmed(system, observed, owned, adopted)
        if self.writes:
            await self._write(owned, adopted)
            if all_markers_readable(system, observed):
                await self._context.confirm_servers(system.name)
        return owned, adopted

    def _is_unconfirmed(self, observed: Objects) -> bool:
        """Return whether the spec points to a new server where ownership is not verified yet."""
        return self._context.has_moved(self.system.name) and not all_markers_readable(
            self.system, observed
        )

    def _can_be_marked(self, step: Action, observed: Objects) -> bool:
        entry_id = entry(step.system, step.kind, step.name)
        is_declared = entry_id in self.system.declared_entries()
        owner = entry_id if is_declared else self.system.owning_entry(step)
        return owner is None or self.system.marker_entry(owner) in self.system.owner_markers(
            observed
        )

    async def _owned(self) -> frozenset[str]:
        return entries_for_system(await self._inventory.entries(), self.system.name)

    async def _adopted(self) -> frozenset[str]:
        return frozenset(filter(adoption.is_adoptable, await self._inventory.adopted()))

    async def _record_inventory(self) -> None:
        adopted = entries_for_system(await self._adopted(), self.system.name)
        await self._write(
            await self._owned() | self.system.declared_entries(), adopted | self._preexisting
        )

    async def _prune_inventory(self) -> None:
        """Drop undeclared objects from the inventory after all actions have been applied."""
        entries = self.system.declared_entries()
        adopted = await self._adopted()
        await self._context.on_deleted(await self._owned() - entries - adopted)
        await self._write(entries, (adopted | self._preexisting) & entries)

    async def _write(self, own: frozenset[str], adopted: frozenset[str]) -> None:
        name = self.system.name
        known = entries_for_system(await self._inventory.adopted(), name)
        if (own, adopted) != (await self._owned(), known):
            await self._inventory.replace(name, own, adopted)

    async def _predict_rejections(self, todo: Sequence[Action]) -> None:
        """Mark the actions that would be rejected as blocked, for a dry run.

        Missing Secrets are ignored, because a real run generates them first.
        """
        for action in todo:
            try:
                await self.system.check(action)
            except ObjectRejectedError as error:
                if error.reason != "SecretMissing":
                    self._rejections.record(action, error)
        self.remaining = self._rejections.applied_to(self.remaining)

    async def _apply(self, todo: Sequence[Action]) -> None:
        """Apply actions in order, continuing after an individual action is rejected."""
        for action in filterfalse(self._rejections.blocks, todo):
            try:
                with self._rejections.dependent_failures():
                    await self.system.apply(action)
            except ObjectRejectedError as error:
                self._context.on_step(self._rejections.record(action, error))
            else:
                self.done.append(action)
                self._context.on_step(action)


def _reason_and_message(remaining: Sequence[Action]) -> tuple[Reason, str]:
    for verb in ("blocked", "create", "update", "delete", "waiting"):
        actions = [action for action in remaining if action.verb == verb]
        if actions:
            shown = actions if verb == "blocked" else actions[:MAX_LISTED]
            return actions[0].reason, "; ".join(str(action) for action in shown)[:MAX_MESSAGE]
    return "AllReady", ""
