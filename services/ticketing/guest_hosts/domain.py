"""Hosts, who may each put a limited number of people on an event's guest list."""

import uuid
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

import msgspec

from services.contracts.errors import ConflictError, InvalidError
from services.contracts.folding import fold

MAX_NAME: Final = 60
MAX_ALLOWANCE: Final = 10_000
# The limit for one event, one series or one organization.
MAX_HOSTS: Final = 100

_ID_NAMESPACE = uuid.UUID("c2d94b7a-0e61-5f3c-8a47-1b5e9d6f2c83")


class Host(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A person who invites guests, such as a DJ. Entries refer to a host by name.

    Args:
        event_id: the key of the host's scope. See `scopes.key_of`.
        allowance: how many people the host may have on the list of each event, including
            plus-ones. None means no limit.
    """

    id: str
    event_id: str
    organization_id: str
    name: str
    allowance: int | None = None


class HostUsage(NamedTuple):
    """A host's entries at one event, their valid tickets, and the tickets that were checked in."""

    host: Host
    entries: int
    people: int
    arrived: int


def name_key(name: str) -> str:
    """Return what identifies a name, without case, accents and spacing."""
    return " ".join(fold(name).split())


def host_id(scope_key: str, name: str) -> str:
    """Return the ID of the only host that a scope can have with a name."""
    return f"host_{uuid.uuid5(_ID_NAMESPACE, f'{scope_key}:{name_key(name)}')}"


class Allowances:
    """The hosts of one event, and how much of their allowances they have used.

    Args:
        hosts: the hosts, widest scope first. Of two with the same name, the later one applies.
        totals: a host's name as entries store it, with the figures of `HostUsage`.
    """

    def __init__(self, hosts: Sequence[Host], totals: Iterable[tuple[str, int, int, int]]) -> None:
        self._hosts = {name_key(host.name): host for host in hosts}
        self._entries: Counter[str] = Counter()
        self._people: Counter[str] = Counter()
        self._arrived: Counter[str] = Counter()
        for name, entries, people, arrived in totals:
            self._entries[name_key(name)] += entries
            self._people[name_key(name)] += people
            self._arrived[name_key(name)] += arrived

    def usage(self) -> list[HostUsage]:
        """Return the event's hosts in the order of their names."""
        return [
            HostUsage(host, self._entries[key], self._people[key], self._arrived[key])
            for key, host in sorted(self._hosts.items())
        ]

    def check(self, name: str, added: int) -> str:
        """Check that a host can invite more people, and return the host's spelling of the name.

        An entry that adds no people is always accepted, also if its host was removed.

        Raises:
            InvalidError: the event has no such host.
            ConflictError: the host's allowance would be exceeded.
        """
        key = name_key(name)
        host = self._hosts.get(key)
        if not name or added <= 0:
            return host.name if host else name
        if host is None:
            message = "host: expected the name of one of the event's hosts"
            raise InvalidError(message, code="unknown-host", field="host")
        if host.allowance is not None and self._people[key] + added > host.allowance:
            message = f"host: can have at most {host.allowance} people on the list"
            raise ConflictError(message, code="allowance-used", field="host")
        return host.name

    def count(self, name: str, added: int) -> None:
        """Record a change that is planned, so that `check` includes it."""
        self._people[name_key(name)] += added
