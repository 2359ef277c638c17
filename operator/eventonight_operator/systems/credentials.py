"""The Secrets of services' accounts: made when missing, looked over, never overwritten."""

import re
from collections.abc import Collection, Mapping
from typing import NamedTuple

import msgspec

from eventonight_operator.engine import ownership
from eventonight_operator.engine.errors import ObjectRefusedError
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.ownership import Mark
from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.engine.secretstore import (
    PEM_KEYS,
    SECOND,
    Account,
    Group,
    MadeSecret,
    OwnSecrets,
    Pods,
    accepted_secret,
    accounts,
    problem,
)
from eventonight_operator.runtime.authorities import CA_KEY
from eventonight_operator.spec import Spec
from eventonight_operator.spec.status import Reason
from eventonight_operator.spec.value_types import SecretRef

NAME = "secrets"
KIND = "secret"
MADE = "made"
FORMER = "former"
# What goes into an address must not need quoting there: Kubernetes puts it in as it is.
PLAIN = re.compile(r"[A-Za-z0-9._~-]+")
USABLE = "usable"
FIXED = "it is never rotated, and a node that has seen it goes on with its value"
GROUPS: tuple[Group, ...] = ("messaging", "identity", "mongodb")


class Rotation(NamedTuple):
    """The Secrets with a new password, and why others are as they were."""

    new: list[str]
    left: list[str]


class Credentials:
    """Makes the Secrets that are missing and tells of those that cannot be used.

    Args:
        spec: the resource.
        secrets: where they are.
        pods: tells which of them are in use.
    """

    name = NAME
    marked = False

    def __init__(self, spec: Spec, secrets: OwnSecrets, pods: Pods) -> None:
        self._accounts = {one.secret: one for one in accounts(spec)}
        self._given = given(spec)
        self._broker_admin = spec.messaging.connection.admin_secret_ref.name
        # Of what others give, only Redis' credentials go into an address.
        cache = spec.cache and spec.cache.secret_ref
        self._in_address = {cache.name} if cache else set[str]()
        self._secrets = secrets
        self._pods = pods

    async def desired(self) -> Objects:
        """Return every Secret that should be there.

        None is for a user that is called like the broker's administrator: it is never made.
        """
        administrator = (await self._secrets.get(self._broker_admin) or {}).get("username")
        names = [
            name
            for name, one in self._accounts.items()
            if one.group != "messaging" or administrator not in one.names
        ]
        return {(KIND, name): {"state": USABLE} for name in [*self._given, *names]}

    async def observe(self) -> Objects:
        """Return every declared Secret that is there, and whether it can be used."""
        found: dict[Key, Fields] = {}
        for name, keys in self._given.items():
            data = await self._secrets.get(name)
            if data is not None:
                plain = keys if name in self._in_address else ()
                found[KIND, name] = {"state": _state(data, keys, plain)}
        for name, account in self._accounts.items():
            data = await self._secrets.get(name)
            if data is not None:
                found[KIND, name] = {"state": _account_state(data, account)}
        made = await self._secrets.made()
        for name, one in made.items():
            found[MADE, name] = msgspec.structs.asdict(one)
        for name, account in self._former(made).items():
            data = await self._secrets.get(name) or {}
            found[FORMER, name] = {
                "successor": account.secret,
                "whole": _account_state(data, account) == USABLE,
                "used": not await self._pods.are_current(account.secret),
            }
        return found

    def _former(self, made: Mapping[str, MadeSecret]) -> dict[str, Account]:
        """Return the Secrets that accounts had before the resource named another for them."""
        known = {*self._given, *self._accounts, *map(accepted_secret, self._accounts)}
        holders = {account.entry: account for account in self._accounts.values()}
        return {
            name: holders[one.account]
            for name, one in made.items()
            if name not in known and one.account in holders
        }

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:  # noqa: ARG002 - Secrets carry our label instead
        """Return what makes missing Secrets; those that others give are only told of; pure."""
        steps = []
        former = {name: fields for (kind, name), fields in observed.items() if kind == FORMER}
        origins = {one["successor"]: name for name, one in former.items() if one["whole"]}
        for key in desired:
            state = observed.get(key, {}).get("state")
            if state is None and key[1] in self._accounts:
                # With the password of before, pods that have it go on.
                origin = {"origin": origins[key[1]]} if key[1] in origins else {}
                steps.append(Action(NAME, "create", *key, fields=origin))
            elif state is None:
                steps.append(_blocked(key, "SecretMissing", "is missing; it is not made here"))
            elif state != USABLE:
                steps.append(_blocked(key, "SecretInvalid", state))
        steps += [
            Action(NAME, "delete", KIND, name)
            for name, one in former.items()
            if (KIND, one["successor"]) in observed and not one["used"]
        ]
        return [*steps, *self._notes(observed), *self._fixed(observed)]

    def _notes(self, observed: Objects) -> list[Action]:
        """Return what notes the account of each Secret that was made here."""
        return [
            Action(NAME, "update", ownership.KIND, name, fields={"account": account.entry})
            for name, account in self._accounts.items()
            if observed.get((MADE, name), {}).get("account", account.entry) != account.entry
        ]

    def _fixed(self, observed: Objects) -> list[Action]:
        """Return what tells of Secrets that no rotation can change."""
        return [
            Action(NAME, "notice", KIND, name, ("is immutable", FIXED))
            for name in self._accounts
            if observed.get((MADE, name), {}).get("immutable")
        ]

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:  # noqa: ARG002 - a Secret goes with its account
        """Return nothing: a Secret goes with its account."""
        return []

    def declared_entries(self) -> frozenset[str]:
        """Return nothing for the inventory: Secrets carry our label instead."""
        return frozenset()

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:  # noqa: ARG002 - Secrets given by others are used as they are
        """Return nothing: what others give is used and left as it is."""
        return frozenset()

    def marks(self, observed: Objects) -> Mapping[str, Mark | None]:
        """Return the Secrets to be made, of which none has a mark: who declared them first has."""
        names = [name for name in self._accounts if (KIND, name) not in observed]
        return dict.fromkeys(entry(NAME, KIND, name) for name in names)

    def unit(self, claim: str) -> str:
        """Return that each Secret stands for itself."""
        return claim

    def owning_entry(self, action: Action) -> str | None:  # noqa: ARG002 - never disputed
        """Return that no Secret is disputed."""
        return None

    def health(self, observed: Objects) -> SystemHealth:
        """Return how many Secrets can be used; pure."""
        usable = sum(fields.get("state") == USABLE for fields in observed.values())
        return SystemHealth(usable, len(self._accounts) + len(self._given))

    async def check(self, action: Action) -> None:
        """Refuse nothing: no step here needs an account."""

    async def apply(self, action: Action) -> None:
        """Make a Secret, note which account it is for, or remove it."""
        if action.verb == "delete":
            await self._secrets.remove(action.name)
            return
        account = self._accounts[action.name]
        if action.kind == ownership.KIND:
            await self._secrets.note(action.name, account.entry)
        else:
            origin = action.fields.get("origin")
            data = await self._secrets.get(origin) if origin else None
            await self._secrets.create(action.name, data or account.fresh(), account.entry)

    async def forget(self, entries: frozenset[str]) -> None:
        """Remove the Secrets that were made here for accounts that are gone.

        Args:
            entries: the inventory's entries of what is gone.
        """
        # Of a user that is no longer declared, either account may have been in force.
        users = {one.removesuffix(SECOND) for one in entries}
        for name, made in (await self._secrets.made() if entries else {}).items():
            account = self._accounts.get(name)
            if account is None:
                gone = made.account in users
            else:
                gone = account.entry_of(await self._secrets.get(name) or {}) in entries
            if gone:
                await self._secrets.remove(name)

    def of_groups(self, groups: Collection[str]) -> list[str]:
        """Return the names of the accounts' Secrets in these groups."""
        return [one.secret for one in self._accounts.values() if one.group in groups]

    def is_rotating(self, held: Collection[str]) -> bool:
        """Tell whether pods may still have the accounts of before the last rotation.

        Args:
            held: the inventory's entries of what there is.
        """
        users = [one for one in self._accounts.values() if len(one.names) > 1]
        return any(set(one.entries) <= set(held) for one in users)

    async def rotate(
        self, group: str, adopted: Collection[str] = (), held: Collection[str] = ()
    ) -> Rotation:
        """Give every account of a group, or of ``all``, a new password; each stands for itself.

        Args:
            group: which accounts.
            adopted: entries of accounts that were there before us: as these are never deleted, they
                keep their name, and their password changes at once.
            held: the inventory's entries. A Secret that names the other account than it has was
                rotated by an attempt that broke off: once more would take the account of the pods.

        Raises:
            ValueError: there is no such group.
        """
        if group not in {*GROUPS, "all"}:
            raise ValueError(f"expected one of {', '.join(GROUPS)} or all, got {group!r}")
        made = await self._secrets.made()
        done = Rotation([], [])
        for name in self.of_groups(GROUPS if group == "all" else (group,)):
            if name not in made:
                done.left.append(f"secret {name} was not made here")
                continue
            account = self._accounts[name]
            data = await self._secrets.get(name) or {}
            if account.entry_of(data) not in held and not set(account.entries).isdisjoint(held):
                done.new.append(name)
                continue
            stays = account.entry_of(data) in adopted
            try:
                await self._secrets.put(name, account.fresh() if stays else account.rotated(data))
            except ObjectRefusedError as error:
                done.left.append(error.message)
            else:
                done.new.append(name)
        return done


def given(spec: Spec) -> dict[str, tuple[str, ...]]:
    """Return the Secrets that others give, and the keys that are read."""
    login = ("username", "password")
    broker = spec.messaging.connection
    keycloak = spec.identity.keycloak
    store = spec.object_store
    cache = spec.cache
    read: list[tuple[SecretRef | None, tuple[str, ...]]] = [
        (broker.admin_secret_ref, login),
        (keycloak.admin_secret_ref, login),
        (store.secret_ref, ("accessKey", "secretKey")),
        *((one.admin_secret_ref, login) for one in spec.mongodb.replica_sets),
        *((one.ca_secret_ref, (CA_KEY,)) for one in (broker, keycloak, store)),
        *((one.ca_secret_ref, (CA_KEY,)) for one in spec.mongodb.replica_sets),
    ]
    if spec.payments.provider != "none":
        read.append((spec.payments.secret_ref, ("secretKey", "webhookSecret")))
    if spec.wallet is not None:
        read.append((spec.wallet.secret_ref, PEM_KEYS))
    if cache is not None:
        read += [(cache.secret_ref, login), (cache.ca_secret_ref, (CA_KEY,))]
    found: dict[str, tuple[str, ...]] = {}
    for reference, keys in read:
        if reference is not None:
            # One Secret may serve several parts.
            known = found.get(reference.name, ())
            found[reference.name] = (*known, *(key for key in keys if key not in known))
    return found


def _state(data: Mapping[str, str], keys: tuple[str, ...], plain: tuple[str, ...] = ()) -> str:
    """Return why a Secret cannot be used, or that it can; ``plain`` keys go into addresses."""
    problems = [problem(data, key) for key in keys]
    problems += [_quoting(key, data.get(key, "")) for key in plain if key != CA_KEY]
    return next(filter(None, problems), USABLE)


def _quoting(key: str, value: str) -> str:
    """Return why a value cannot go into an address, empty if it can."""
    return "" if PLAIN.fullmatch(value) else f"{key} may only have letters, digits and . _ ~ -"


def _account_state(data: Mapping[str, str], account: Account) -> str:
    key, value = account.identity
    state = _state(data, (key, account.proof), (account.proof,))
    if state == USABLE and data[key] not in account.names:
        return f"{key} must be {value}"
    return state


def _blocked(key: Key, reason: Reason, words: str) -> Action:
    return Action(NAME, "blocked", *key, (words,), reason=reason)
