"""Who owns what stands outside the cluster: owner marks on it, and the resources that declare it.

Made and adopted are two facts. Both are kept in the status and in the mark, and only what this very
resource made is ever deleted; what another living resource owns is not even adopted.
"""

from collections.abc import Collection, Mapping
from typing import Any, Literal, Protocol

import msgspec

from eventonight_operator.engine.annotations import OWNER_GONE
from eventonight_operator.engine.inventory import key_of
from eventonight_operator.engine.plan import Action, Objects

ATTRIBUTE = "eventonight.io/owner"
KIND = "owner"
SHOWN = 5

Servers = frozenset[str]


class Mark(msgspec.Struct, frozen=True):
    """What an object outside says of its owner.

    Args:
        name: namespace and name of the resource.
        uid: of the resource; another one of the same name has another.
        cluster: identity of the cluster that the resource is in, empty where it is not known: then
            nobody can tell whether the resource still exists.
        made: whether the owner made the object, and did not find it.
        inside: the inventory's entries of what the owner made in it; all else there was found.
    """

    name: str
    uid: str = ""
    cluster: str = ""
    made: bool = False
    inside: tuple[str, ...] = ()

    @property
    def owner(self) -> str:
        """What tells one owner from another; on one machine, none has a uid."""
        return self.uid or self.name

    def document(self) -> dict[str, Any]:
        """Return the mark as it is stored."""
        found: dict[str, Any] = msgspec.to_builtins(self)
        return found


class Neighbour(msgspec.Struct, frozen=True):
    """An EvenToNight that exists.

    Args:
        name: namespace and name.
        uid: its own.
        created: when, as a text that sorts by time.
        declared: what it declares, and on which servers; ``None`` if it cannot be read.
        held: inventory's entries of what it has made or adopted.
    """

    name: str
    uid: str
    created: str
    declared: Mapping[str, Servers] | None
    held: frozenset[str]


class Census(msgspec.Struct, frozen=True):
    """The resources that exist.

    Args:
        neighbours: all that could be seen.
        everywhere: whether all namespaces were looked at, or only our own.
    """

    neighbours: tuple[Neighbour, ...] = ()
    everywhere: bool = True


class Neighbourhood(Protocol):
    """Tells of the resources that exist beside ours."""

    async def census(self) -> Census:
        """Return every resource that exists, ours among them."""
        ...

    async def cluster(self) -> str:
        """Return what tells this cluster from others, empty if that cannot be known."""
        ...


ONE_MACHINE = "one machine"


class Nobody:
    """There is one resource only: on one machine."""

    async def census(self) -> Census:
        """Return nobody."""
        return Census()

    async def cluster(self) -> str:
        """Return what no cluster is called: all that is there was made by this machine."""
        return ONE_MACHINE


class Marked(Protocol):
    """The part of a system that ownership is about."""

    name: str
    marked: bool

    def declared_entries(self) -> frozenset[str]:
        """Return the inventory's entries of what the resource declares."""
        ...

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        """Return the entries of declared objects that are there and not in the inventory."""
        ...

    def marks(self, observed: Objects) -> Mapping[str, Mark | None]:
        """Return the mark of each declared unit that can be marked now; pure."""
        ...

    def unit(self, claim: str) -> str:
        """Return the entry of the marked object that a claim is inside of, or that it is."""
        ...


class Rights(msgspec.Struct, frozen=True):
    """What may be done with what is there.

    Args:
        contested: sentences that say which object belongs to whom.
        unseen: owners among them of which nobody here can tell whether they exist.
        made: entries of what we made: what may be deleted.
        found: entries of our own earlier installation, which are no one else's.
        disowned: units that others own or have owned since.
    """

    contested: tuple[str, ...] = ()
    unseen: tuple[str, ...] = ()
    made: frozenset[str] = frozenset()
    found: frozenset[str] = frozenset()
    disowned: frozenset[str] = frozenset()

    @property
    def refusal(self) -> str:
        """Whose what is contested is, and the way out where that cannot be known; else empty."""
        words = "; ".join(self.contested[:SHOWN])
        if not self.unseen:
            return words
        mark = f"{OWNER_GONE}={','.join(self.unseen[:SHOWN])}"
        return (
            f"{words}; if whoever cannot be looked up is gone, annotate this resource with {mark}"
        )


class Verdict(msgspec.Struct, frozen=True):
    """Whose something is.

    Args:
        word: ours, nobody's any more, or somebody else's.
        whose: for people, if it is somebody else's.
        unseen: the owner, if nobody here can tell whether it exists.
    """

    word: Literal["mine", "free", "held"] = "mine"
    whose: str = ""
    unseen: str = ""


class Ownership:
    """Judges what a resource owns.

    Args:
        name: namespace and name of the resource.
        uid: of the resource.
        created: when it was created.
        declared: what it declares, and on which servers.
        neighbourhood: tells of other resources.
        gone: owners that are gone, as somebody says who can know.
    """

    def __init__(
        self,
        name: str,
        uid: str = "",
        created: str = "",
        declared: Mapping[str, Servers] | None = None,
        neighbourhood: Neighbourhood | None = None,
        gone: Collection[str] = (),
    ) -> None:
        self._name = name
        self._uid = uid
        self._age = created, uid
        self._declared = declared or {}
        self._neighbourhood = neighbourhood or Nobody()
        self._gone = gone

    async def rights(
        self, system: Marked, observed: Objects, held: Collection[str], adopted: Collection[str]
    ) -> Rights:
        """Return what may be done with a system's objects.

        Args:
            system: whose objects.
            observed: what is there.
            held: inventory's entries of what was made or adopted.
            adopted: those of them that were adopted.
        """
        marks = system.marks(observed)
        verdicts = await self._verdicts(marks, held, here=not system.marked)
        disowned = {unit for unit, verdict in verdicts.items() if verdict.word != "mine"}
        found = _own_before(system, observed, marks, held, disowned)
        return Rights(
            contested=tuple(
                f"{' '.join(key_of(unit))} belongs to {verdicts[unit].whose}"
                for unit in sorted(verdicts)
                if verdicts[unit].word == "held"
            ),
            unseen=tuple(sorted({one.unseen for one in verdicts.values()} - {""})),
            made=frozenset(held) - frozenset(adopted)
            | {one for one in found if _was_made(one, system.unit(one), marks)},
            found=found,
            disowned=frozenset(disowned),
        )

    async def marking(
        self, system: Marked, observed: Objects, held: Collection[str], adopted: Collection[str]
    ) -> list[Action]:
        """Return the steps that mark what is ours, and whether it was made or adopted."""
        steps = []
        made = sorted(system.declared_entries().union(held).difference(adopted))
        for unit, mark in system.marks(observed).items() if system.marked else ():
            inside = tuple(one for one in made if system.unit(one) == unit != one)
            desired = await self._mark(mark, inside, made=unit not in adopted)
            change = _change(mark, desired, observed)
            if change:
                verb: Literal["create", "update"] = "update" if mark else "create"
                name = "/".join(key_of(unit))
                fields = desired.document()
                steps.append(Action(system.name, verb, KIND, name, (change,), fields))
        return steps

    def confirmed(
        self, system: Marked, observed: Objects, held: frozenset[str], adopted: frozenset[str]
    ) -> tuple[frozenset[str], frozenset[str]]:
        """Return what of another address's inventory holds at this one, and what of it is adopted.

        On another server, a realm or database of the same name is somebody else's: only our marks
        tell that it is the same one. Entries whose marks cannot be read yet stay as they are.
        """
        marks = system.marks(observed)
        ours = {unit for unit, mark in marks.items() if mark and self._is_mine(mark)}
        unread = frozenset(one for one in held if system.unit(one) not in marks)
        marked = frozenset(one for one in held if system.unit(one) in ours)
        if sees_all_marks(system, observed) and (not ours or unread | marked != held):
            # No longer declared, so no mark is read: it may be on the server that is not ours.
            unread = frozenset()
        found = {one for one in marked if not _was_made(one, system.unit(one), marks)}
        return unread | marked, (adopted & unread) | found

    def release(self, system: Marked, observed: Objects) -> list[Action]:
        """Return the steps that take our marks off what stays."""
        return [
            Action(system.name, "delete", KIND, "/".join(key_of(unit)))
            for unit, mark in (system.marks(observed) if system.marked else {}).items()
            if mark is not None and self._is_mine(mark)
        ]

    async def _mark(self, known: Mark | None, inside: tuple[str, ...], *, made: bool) -> Mark:
        """Return our mark; a cluster that was known once is not forgotten."""
        cluster = await self._neighbourhood.cluster()
        if not cluster and known is not None and self._is_mine(known):
            cluster = known.cluster
        return Mark(self._name, self._uid, cluster, made, inside)

    def _is_mine(self, mark: Mark) -> bool:
        return (mark.name, mark.uid) == (self._name, self._uid)

    async def _verdicts(
        self, marks: Mapping[str, Mark | None], held: Collection[str], *, here: bool
    ) -> dict[str, Verdict]:
        """Judge each unit; ``here``: they stand in the cluster itself, as do their owners."""
        doubtful = {k: mark for k, mark in marks.items() if mark is None or not self._is_mine(mark)}
        found: dict[str, Verdict] = dict.fromkeys(marks, Verdict())
        if not doubtful:
            return found
        census = await self._neighbourhood.census()
        cluster = await self._neighbourhood.cluster()
        for unit, mark in doubtful.items():
            found[unit] = (
                self._by_mark(unit, mark, census, cluster, here=here)
                if mark
                else self._by_declaration(unit, census, held=unit in held)
            )
        return found

    def _by_mark(
        self, unit: str, mark: Mark, census: Census, cluster: str, *, here: bool
    ) -> Verdict:
        """Judge an object that says it belongs to somebody else."""
        whose = f"EvenToNight {mark.name}"
        living = next((one for one in census.neighbours if one.uid == mark.uid), None)
        if living is not None:
            kept = living.declared is None or unit in living.declared or unit in living.held
            return Verdict("held", whose) if kept else Verdict("free")
        # An owner in the cluster itself is one of the same namespace, which can always be seen.
        gone = here or mark.owner in self._gone or self._would_be_seen(mark, census, cluster)
        if not gone:
            place = _elsewhere(mark.cluster, cluster)
            words = f"{whose} of {place}, which cannot be looked up from here"
            return Verdict("held", words, mark.owner)
        return Verdict("mine" if mark.name == self._name else "free")

    def _would_be_seen(self, mark: Mark, census: Census, cluster: str) -> bool:
        """Tell whether the census would show an owner if it existed: else its death is unproved."""
        if not cluster or mark.cluster != cluster:
            return False
        return census.everywhere or _namespace(mark.name) == _namespace(self._name)

    def _by_declaration(self, unit: str, census: Census, *, held: bool) -> Verdict:
        """Judge an object without a mark, or that is not there: who holds it, else who is first."""
        for one in census.neighbours:
            same = (one.declared or {}).get(unit, frozenset()) & self._declared.get(
                unit, frozenset()
            )
            if one.uid == self._uid or not same:
                continue
            older = (one.created, one.uid) < self._age
            if (unit in one.held and (older or not held)) or (older and not held):
                return Verdict("held", f"EvenToNight {one.name}")
        return Verdict()


def sees_all_marks(system: Marked, observed: Objects) -> bool:
    """Tell whether each declared unit was looked at; a replica set that is down hides its own."""
    return set(map(system.unit, system.declared_entries())) <= set(system.marks(observed))


def _own_before(
    system: Marked,
    observed: Objects,
    marks: Mapping[str, Mark | None],
    held: Collection[str],
    disowned: Collection[str],
) -> frozenset[str]:
    """Return the claims that an earlier installation of ours left, of which the status is gone."""
    units = {
        unit
        for unit, mark in marks.items()
        if mark is not None and unit not in held and unit not in disowned
    }
    claims = system.declared_entries()
    there = system.unmanaged(observed, ()).union(one for one in claims if key_of(one) in observed)
    inside = {one for one in there if system.unit(one) in units}
    return frozenset(inside | (units & claims))


def _elsewhere(theirs: str, ours: str) -> str:
    if not theirs or not ours:
        return "a cluster that is not known"
    return "another namespace" if theirs == ours else "another cluster"


def _was_made(claim: str, unit: str, marks: Mapping[str, Mark | None]) -> bool:
    mark = marks[unit]
    return mark is not None and (mark.made if claim == unit else claim in mark.inside)


def _change(mark: Mark | None, desired: Mark, observed: Objects) -> str:
    """Return what is wrong with a mark, empty if nothing; to name what is gone does no harm."""
    if mark is None or msgspec.structs.replace(mark, inside=desired.inside) != desired:
        return f"{KIND}: {mark.name if mark else None} -> {desired.name}"
    listed = set(mark.inside)
    made = set(desired.inside)
    is_wrong = made - listed or any(key_of(one) in observed for one in listed - made)
    return "what was made in it" if is_wrong else ""


def _namespace(name: str) -> str:
    return name.partition("/")[0]


def read(stored: object) -> Mark | None:
    """Return a mark as it is stored, as text or as a document; ``None`` if it is none."""
    try:
        if isinstance(stored, str):
            return msgspec.json.decode(stored, type=Mark)
        return msgspec.convert(stored, Mark)
    except (msgspec.ValidationError, msgspec.DecodeError):
        return None
