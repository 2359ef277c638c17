"""What held people's data, was found gone and had to be made anew: conditions tell of it."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final

from eventonight_operator.engine import ownership
from eventonight_operator.engine.plan import Action

# What holds people's data, by kind: the system, and what is said when it had to be made anew.
LOSSES: Final[Mapping[str, tuple[str, str]]] = {
    "replica-set": ("mongodb", "the data of replica set {} were lost"),
    "database": ("mongodb", "database {} was lost"),
    "realm": ("keycloak", "realm {} was lost with everybody in it"),
    "vhost": ("rabbitmq", "vhost {} was lost with its messages"),
}


def among(done: Iterable[Action], own: Collection[str]) -> list[Action]:
    """Return the steps that made anew what was there before, by what was the resource's own then.

    A single database is not told from one that was just declared.
    """
    return [one for one in done if _made(one)[0] != "database" and makes_anew(one, own)]


def makes_anew(step: Action, own: Collection[str]) -> bool:
    """Tell whether a step makes what holds data and is in the inventory already."""
    if step.verb != "create" or _made(step)[0] not in LOSSES:
        return False
    place = _place(step)
    return any(f"{entry}/".startswith(place) for entry in own)


def _made(step: Action) -> tuple[str, str]:
    """Return kind and name of what a step makes.

    A dropped database is back with its service's next write: only its missing mark tells of that.
    """
    kind, _, name = step.name.partition("/")
    is_mark = (step.kind, kind) == (ownership.KIND, "database")
    return (kind, name) if is_mark else (step.kind, step.name)


def _place(step: Action) -> str:
    """Return with what entries of an object begin; a replica set is known by its databases."""
    kind, name = _made(step)
    return f"{step.system}/{'database' if kind == 'replica-set' else kind}/{name}/"


def noted(repairs: Sequence[Action], now: str, old: str) -> str:
    """Return what was found gone with all that was in it, by what was done about it; for people.

    Args:
        repairs: steps that undid what others did.
        now: the time.
        old: what is known to have been lost before; the same again takes its place.
    """
    made = [_made(one) for one in repairs if one.verb == "create" and _made(one)[0] in LOSSES]
    lost = [
        LOSSES[kind][1].format(name)
        for kind, name in made
        if kind != "database" or ("replica-set", name.partition("/")[0]) not in made
    ]
    known = {one.partition(": ")[0]: one for one in old.split("; ") if one}
    known |= {one: f"{one}: it was made anew at {now}" for one in lost}
    return "; ".join(known.values())


def of_system(system: str, data_loss: str) -> str:
    """Return what of the lost things was a system's."""
    starts = tuple(words.partition("{")[0] for name, words in LOSSES.values() if name == system)
    return "; ".join(one for one in data_loss.split("; ") if starts and one.startswith(starts))
