"""What an attempt makes of credentials that change while it is under way, and when it is logged."""

import asyncio
from types import SimpleNamespace
from typing import Any, cast
from unittest.mock import AsyncMock

import pytest

from client import eventually
from eventonight_operator.controller.system_runs import Run, SystemRuns, log_step
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import OwnerMarker, Ownership
from eventonight_operator.engine.plan import Action, Objects
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt, noop
from eventonight_operator.spec.status import Status
from eventonight_operator.status import conditions
from eventonight_operator.status.status_store import StatusStore


class Idle:
    """A system that is as it should be."""

    name = "x"
    uses_markers = True

    async def desired(self) -> Objects:
        return {}

    observe = desired

    def plan(self, *_: object) -> list[Action]:
        return []

    def declared_entries(self) -> frozenset[str]:
        return frozenset()

    def unmanaged(self, *_: object) -> frozenset[str]:
        return frozenset()

    def owner_markers(self, _: Objects) -> dict[str, OwnerMarker | None]:
        return {}

    def owning_entry(self, _: Action) -> None:
        return None

    def health(self, _: Objects) -> SystemHealth:
        return SystemHealth()


def installation(*marks: str) -> Any:
    """Return an installation whose credentials are read as these, one after the other."""
    policies = SimpleNamespace(adoption_policy="Always")
    return SimpleNamespace(
        resource=SimpleNamespace(spec=SimpleNamespace(reconciliation=policies)),
        credentials=SimpleNamespace(forget=noop),
        credentials_mark=AsyncMock(side_effect=marks),
        ownership=Ownership("default/test"),
        others=lambda _: [],
        servers=frozenset(),
        is_superseded=False,
    )


async def test_credentials_that_change_amid_an_attempt_are_no_drift_either() -> None:
    # As read before and after each of four runs: they change within the second.
    now = installation("old", "old", "old", "new", "new", "new", "new", "new")
    system: Any = Idle()
    store = StatusStore(AsyncMock(), "test", {})
    runs = SystemRuns(lambda: 0.0, AsyncMock())
    fresh = [(await runs._run_once(system, now, store, reporting=False))[1] for _ in range(4)]
    assert fresh == [False, True, True, False]


class Slow(Idle):
    """Its first step is taken, its second one never ends."""

    def plan(self, *_: object) -> list[Action]:
        return [Action("x", "create", "queue", "a"), Action("x", "create", "queue", "b")]

    async def apply(self, action: Action) -> None:
        if action.name == "b":
            await asyncio.Event().wait()


async def test_a_step_is_logged_when_it_is_taken_and_not_after_the_whole_attempt(
    capsys: pytest.CaptureFixture[str],
) -> None:
    system: Any = Slow()
    running = asyncio.create_task(
        attempt(
            system,
            ReconcileContext(InMemoryInventory(), Ownership("default/test"), on_step=log_step),
        )
    )

    async def logged() -> bool:
        return "create queue a" in capsys.readouterr().out

    await eventually(logged, seconds=5)
    assert not running.done()
    running.cancel()


class Stubborn(Idle):
    """It takes a setting, and has another."""

    step = Action("x", "update", "policy", "a", ("limit: 1 -> 2",))

    def plan(self, *_: object) -> list[Action]:
        return [self.step]

    async def apply(self, _: Action) -> None: ...


async def test_no_step_follows_a_look_during_which_a_later_generation_was_read() -> None:
    now = installation("same", "same")

    class Overtaken(Stubborn):
        async def observe(self) -> Objects:
            now.is_superseded = True
            return {}

    runs = SystemRuns(lambda: 0.0, AsyncMock())
    store = StatusStore(AsyncMock(), "test", {})
    outcome, _ = await runs._run_once(cast("Any", Overtaken()), now, store, reporting=False)
    assert (outcome.done, outcome.remaining) == ((), (Stubborn.step,))


async def test_a_repair_in_vain_is_told_of_as_what_differs_and_waits_longer_each_time() -> None:
    system: Any = Stubborn()
    tell = AsyncMock()
    store = SimpleNamespace(status=Status())
    now: Any = SimpleNamespace(generation=1, interval=30.0)
    runs = SystemRuns(lambda: 0.0, tell)
    work = Run(1, settled=True, reporting=False, task=AsyncMock())
    rests = []
    for _ in range(4):
        outcome = await attempt(
            system, ReconcileContext(InMemoryInventory(), Ownership("default/test"))
        )
        assert (outcome.reason, outcome.message) == ("Progressing", str(Stubborn.step))
        await runs._record(work, outcome, now, cast("Any", store), secret_changed=False)
        rests.append(runs.schedule.next_in(["x"]))
    assert rests == sorted(rests)
    assert rests[-1] > 2 * rests[0] > 0
    tell.assert_not_awaited()


@pytest.mark.parametrize("settled", [True, False])
@pytest.mark.parametrize(
    ("made", "words", "condition"),
    [
        (("mongodb", "replica-set", "rs0"), "the data of replica set rs0 were", "DatabaseReady"),
        (("mongodb", "database", "rs0/events"), "database rs0/events was", "DatabaseReady"),
        (("keycloak", "realm", "night"), "realm night was", "IdentityReady"),
        (("rabbitmq", "vhost", "night"), "vhost night was", "MessagingReady"),
    ],
)
async def test_what_held_data_and_is_made_twice_is_told_of_as_lost(
    made: tuple[str, str, str], words: str, condition: str, *, settled: bool
) -> None:
    system, kind, name = made
    step = Action(system, "create", kind, name)
    outcome = Outcome(system, done=(step,), health=SystemHealth(1, 1))
    store: Any = SimpleNamespace(status=Status())
    now: Any = SimpleNamespace(generation=1, interval=30.0)
    tell = AsyncMock()
    runs = SystemRuns(lambda: 0.0, tell)
    work = Run(1, settled, reporting=False, task=AsyncMock())
    await runs._record(work, outcome, now, store, secret_changed=False)
    assert (f"{words} lost" in store.status.data_loss) is settled
    assert ("DataLost" in {call.args[1] for call in tell.await_args_list}) is settled
    loss = store.status.data_loss
    said = conditions.conditions_for(1, runs.last_results, data_loss=loss)
    (ready,) = [one for one in said if one.type == condition]
    assert (ready.status, ready.message) == ("True", loss)
    await runs._record(work, Outcome(system), now, store, secret_changed=False)
    assert store.status.data_loss == loss


@pytest.mark.parametrize("settled", [True, False])
async def test_a_dropped_database_that_its_service_brought_back_is_told_of_as_lost(
    *, settled: bool
) -> None:
    outcome = Outcome("mongodb", done=(Action("mongodb", "create", "owner", "database/rs0/chat"),))
    store: Any = SimpleNamespace(status=Status())
    now: Any = SimpleNamespace(generation=1, interval=30.0)
    own = frozenset({"mongodb/database/rs0/chat"})
    work = Run(1, settled, reporting=False, task=AsyncMock(), own=own)
    await SystemRuns(lambda: 0.0, AsyncMock())._record(
        work, outcome, now, store, secret_changed=False
    )
    assert ("database rs0/chat was lost" in store.status.data_loss) is settled


@pytest.mark.parametrize(
    ("system", "kind", "name", "own"),
    [
        ("mongodb", "replica-set", "rs0", "mongodb/database/rs0/events"),
        ("keycloak", "realm", "night", "keycloak/realm/night"),
        ("rabbitmq", "vhost", "night", "rabbitmq/vhost/night"),
    ],
)
@pytest.mark.parametrize("known", [True, False])
async def test_a_loss_is_told_of_whatever_else_was_changed_meanwhile(
    system: str, kind: str, name: str, own: str, *, known: bool
) -> None:
    outcome = Outcome(system, done=(Action(system, "create", kind, name),))
    store: Any = SimpleNamespace(status=Status())
    now: Any = SimpleNamespace(generation=2, interval=30.0)
    before = frozenset({own if known else own.replace(name, "other")})
    work = Run(2, settled=False, reporting=False, task=AsyncMock(), own=before)
    await SystemRuns(lambda: 0.0, AsyncMock())._record(
        work, outcome, now, store, secret_changed=False
    )
    assert (f"{name} w" in store.status.data_loss) is known
