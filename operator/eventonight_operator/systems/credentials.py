"""Generates, validates and rotates the Secrets of service accounts."""

import re
from collections.abc import Collection, Mapping
from typing import NamedTuple

import msgspec

from eventonight_operator.engine import ownership
from eventonight_operator.engine.annotations import ROTATION_GROUPS
from eventonight_operator.engine.errors import ObjectRejectedError
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.ownership import OwnerMarker
from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.engine.secretstore import (
    ALTERNATE_SUFFIX,
    PEM_KEYS,
    Account,
    CredentialUsage,
    Group,
    ManagedSecret,
    ManagedSecretStore,
    accepted_secret,
    accounts,
    validation_error,
)
from eventonight_operator.runtime.ca_bundles import CA_KEY
from eventonight_operator.spec import Spec
from eventonight_operator.spec.status import Reason
from eventonight_operator.spec.value_types import SecretRef
from eventonight_operator.systems import server_administrators
from eventonight_operator.systems.server_administrators import ServerAdministrators

NAME = "secrets"
KIND = "secret"
MANAGED = "made"
FORMER = "former"
# Kubernetes substitutes credentials into URLs without encoding, so they must be URL-safe.
URL_SAFE = re.compile(r"[A-Za-z0-9._~-]+")
USABLE = "usable"
IMMUTABLE_NOTICE = "it cannot be rotated, and nodes keep using its cached value"
GROUPS: tuple[Group, ...] = ("messaging", "identity", "mongodb")


class Rotation(NamedTuple):
    """Result of a credential rotation: the rotated Secrets and a message per skipped Secret."""

    new: list[str]
    skipped: list[str]


class Credentials:
    """Creates missing account Secrets and reports invalid ones.

    Args:
        spec: The resource spec.
        secrets: The secret store.
        pods: Checks which credentials the running pods use.
        administrators: Rotates the servers' administrators. If unset, they are left out.
    """

    name = NAME
    uses_markers = False

    def __init__(
        self,
        spec: Spec,
        secrets: ManagedSecretStore,
        pods: CredentialUsage,
        administrators: ServerAdministrators | None = None,
    ) -> None:
        self._accounts = {account.secret: account for account in accounts(spec)}
        self._provided = provided_secrets(spec)
        self._broker_admin = spec.messaging.connection.admin_secret_ref.name
        # Redis credentials are the only user-provided values that are embedded in a URL.
        cache = spec.cache and spec.cache.secret_ref
        self._used_in_url = {cache.name} if cache else set[str]()
        self._secrets = secrets
        self._pods = pods
        self._administrators = administrators

    async def desired(self) -> Objects:
        """Return all Secrets that should exist.

        A broker user with the administrator's name is never created, so it gets no Secret.
        """
        administrator = (await self._secrets.get(self._broker_admin) or {}).get("username")
        names = [
            name
            for name, account in self._accounts.items()
            if account.group != "messaging" or administrator not in account.names
        ]
        return {(KIND, name): {"state": USABLE} for name in [*self._provided, *names]}

    async def observe(self) -> Objects:
        """Return the existing Secrets and whether each one is valid."""
        observed: dict[Key, Fields] = {}
        for name, keys in self._provided.items():
            data = await self._secrets.get(name)
            if data is not None:
                plain = keys if name in self._used_in_url else ()
                observed[KIND, name] = {"state": _state(data, keys, plain)}
        for name, account in self._accounts.items():
            data = await self._secrets.get(name)
            if data is not None:
                observed[KIND, name] = {"state": _account_state(data, account)}
        managed = await self._secrets.list_managed()
        for name, secret in managed.items():
            observed[MANAGED, name] = msgspec.structs.asdict(secret)
        for name, account in self._former(managed).items():
            data = await self._secrets.get(name) or {}
            observed[FORMER, name] = {
                "successor": account.secret,
                "whole": _account_state(data, account) == USABLE,
                "used": not await self._pods.are_current(account.secret),
            }
        for name in await self._administrators.pending() if self._administrators else ():
            observed[server_administrators.KIND, name] = {}
        return observed

    def _former(self, managed: Mapping[str, ManagedSecret]) -> dict[str, Account]:
        """Return the generated Secrets that are obsolete because a ``secretRef`` was renamed."""
        known = {*self._provided, *self._accounts, *map(accepted_secret, self._accounts)}
        holders = {account.entry: account for account in self._accounts.values()}
        return {
            name: holders[secret.account]
            for name, secret in managed.items()
            if name not in known and secret.account in holders
        }

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:  # noqa: ARG002 - Secrets are tracked by label.
        """Plan the creation and cleanup of account Secrets, and report unusable Secrets."""
        steps = []
        former = {name: fields for (kind, name), fields in observed.items() if kind == FORMER}
        origins = {fields["successor"]: name for name, fields in former.items() if fields["whole"]}
        for key in desired:
            state = observed.get(key, {}).get("state")
            if state is None and key[1] in self._accounts:
                # Copy the password from the renamed Secret so that running pods keep working.
                origin = {"origin": origins[key[1]]} if key[1] in origins else {}
                steps.append(Action(NAME, "create", *key, fields=origin))
            elif state is None:
                steps.append(
                    _blocked(key, "SecretMissing", "is missing and must be created manually")
                )
            elif state != USABLE:
                steps.append(_blocked(key, "SecretInvalid", state))
        steps += [
            Action(NAME, "delete", KIND, name)
            for name, fields in former.items()
            if (KIND, fields["successor"]) in observed and not fields["used"]
        ]
        steps += [
            Action(NAME, "update", *key) for key in observed if key[0] == server_administrators.KIND
        ]
        return [*steps, *self._annotation_updates(observed), *self._immutable_notices(observed)]

    def _annotation_updates(self, observed: Objects) -> list[Action]:
        """Return the actions that correct the account annotation of generated Secrets."""
        return [
            Action(NAME, "update", ownership.KIND, name, fields={"account": account.entry})
            for name, account in self._accounts.items()
            if observed.get((MANAGED, name), {}).get("account", account.entry) != account.entry
        ]

    def _immutable_notices(self, observed: Objects) -> list[Action]:
        """Return a notice for each immutable Secret, which cannot be rotated."""
        return [
            Action(NAME, "notice", KIND, name, ("is immutable", IMMUTABLE_NOTICE))
            for name in self._accounts
            if observed.get((MANAGED, name), {}).get("immutable")
        ]

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:  # noqa: ARG002 - Required by System.
        """Return no actions, because each Secret is deleted together with its account."""
        return []

    def declared_entries(self) -> frozenset[str]:
        """Return an empty set: Secrets are tracked by label, not in ``status.inventory``."""
        return frozenset()

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:  # noqa: ARG002 - Required by System.
        """Return an empty set: the operator reads user-provided Secrets but never adopts them."""
        return frozenset()

    def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:
        """Map the ID of each missing account Secret to ``None``, meaning that it has no owner.

        If several EvenToNight resources declare the Secret, the ownership check then allows only
        the oldest to create it.
        """
        names = [name for name in self._accounts if (KIND, name) not in observed]
        return dict.fromkeys(entry(NAME, KIND, name) for name in names)

    def marker_entry(self, entry_id: str) -> str:
        """Return the ID of the object that records who owns a Secret: the Secret's own ID."""
        return entry_id

    def owning_entry(self, action: Action) -> str | None:  # noqa: ARG002 - Required by System.
        """Return ``None``, because Secrets are not subject to the adoption policy."""
        return None

    def health(self, observed: Objects) -> SystemHealth:
        """Return the number of valid Secrets and the number required."""
        usable = sum(fields.get("state") == USABLE for fields in observed.values())
        return SystemHealth(usable, len(self._accounts) + len(self._provided))

    async def check(self, action: Action) -> None:
        """Do nothing, because actions on Secrets need no dry-run validation."""

    async def apply(self, action: Action) -> None:
        """Create, annotate or delete a Secret, or complete an administrator's rotation."""
        if self._administrators and action.kind == server_administrators.KIND:
            await self._administrators.complete(action.name)
            return
        if action.verb == "delete":
            await self._secrets.remove(action.name)
            return
        account = self._accounts[action.name]
        if action.kind == ownership.KIND:
            await self._secrets.set_account(action.name, account.entry)
        else:
            origin = action.fields.get("origin")
            data = await self._secrets.get(origin) if origin else None
            await self._secrets.create(action.name, data or account.fresh(), account.entry)

    async def delete_secrets(self, entries: frozenset[str]) -> None:
        """Delete the operator-generated Secrets of accounts that have been deleted.

        Args:
            entries: ``system/kind/name`` IDs of the deleted accounts.
        """
        # Rotation switches a username between `name` and `name~2`, so match either form.
        users = {entry_id.removesuffix(ALTERNATE_SUFFIX) for entry_id in entries}
        for name, managed in (await self._secrets.list_managed() if entries else {}).items():
            account = self._accounts.get(name)
            if account is None:
                gone = managed.account in users
            else:
                gone = account.entry_of(await self._secrets.get(name) or {}) in entries
            if gone:
                await self._secrets.remove(name)

    def secret_names(self, groups: Collection[str]) -> list[str]:
        """Return the names of the credential Secrets declared in the given sections of the spec.

        Args:
            groups: Any of ``messaging``, ``identity`` and ``mongodb``.
        """
        return [account.secret for account in self._accounts.values() if account.group in groups]

    def is_rotating(self, owned: Collection[str]) -> bool:
        """Return whether a rotation is in progress: a user's old and new account both exist."""
        users = [account for account in self._accounts.values() if len(account.names) > 1]
        return any(set(user.entries) <= set(owned) for user in users)

    async def rotate(
        self, group: str, adopted: Collection[str] = (), owned: Collection[str] = ()
    ) -> Rotation:
        """Write new passwords to the Secrets of a group of accounts.

        Args:
            group: One of `ROTATION_GROUPS`.
            adopted: Inventory entries of adopted accounts. These are never deleted, so their
                password is changed in place.
            owned: All inventory entries. A Secret that already names the alternate account was
                rotated by an interrupted attempt. Rotating it again would overwrite the account
                that pods are using.

        Raises:
            ValueError: The group is unknown.
            SystemFaultError: The secret store is unavailable.
        """
        if group not in ROTATION_GROUPS:
            raise ValueError(f"expected one of {', '.join(ROTATION_GROUPS)}, got {group!r}")
        managed = await self._secrets.list_managed()
        rotation = Rotation([], [])
        for name in self.secret_names(GROUPS if group == "all" else (group,)):
            if name not in managed:
                rotation.skipped.append(f"secret {name} is not managed by the operator")
                continue
            account = self._accounts[name]
            data = await self._secrets.get(name) or {}
            if account.entry_of(data) not in owned and not set(account.entries).isdisjoint(owned):
                rotation.new.append(name)
                continue
            is_adopted = account.entry_of(data) in adopted
            try:
                await self._secrets.put(
                    name, account.fresh() if is_adopted else account.rotated(data)
                )
            except ObjectRejectedError as error:
                rotation.skipped.append(error.message)
            else:
                rotation.new.append(name)
        if self._administrators and group in {"administrators", "all"}:
            await _start_rotations(self._administrators, rotation)
        return rotation


async def _start_rotations(administrators: ServerAdministrators, rotation: Rotation) -> None:
    for name in administrators:
        try:
            await administrators.start(name)
        except ObjectRejectedError as error:
            rotation.skipped.append(error.message)
        else:
            rotation.new.append(name)


def provided_secrets(spec: Spec) -> dict[str, tuple[str, ...]]:
    """Return the required keys of each user-provided Secret, by Secret name."""
    login = ("username", "password")
    broker = spec.messaging.connection
    keycloak = spec.identity.keycloak
    store = spec.object_store
    cache = spec.cache
    required: list[tuple[SecretRef | None, tuple[str, ...]]] = [
        (broker.admin_secret_ref, login),
        (keycloak.admin_secret_ref, login),
        (store.secret_ref, ("accessKey", "secretKey")),
        *((replica_set.admin_secret_ref, login) for replica_set in spec.mongodb.replica_sets),
        *((server.ca_secret_ref, (CA_KEY,)) for server in (broker, keycloak, store)),
        *((replica_set.ca_secret_ref, (CA_KEY,)) for replica_set in spec.mongodb.replica_sets),
    ]
    if spec.payments.provider != "none":
        required.append((spec.payments.secret_ref, ("secretKey", "webhookSecret")))
    if spec.wallet is not None:
        required.append((spec.wallet.secret_ref, PEM_KEYS))
    if spec.google_wallet is not None:
        required.append((spec.google_wallet.secret_ref, ("key.json",)))
    if cache is not None:
        required += [(cache.secret_ref, login), (cache.ca_secret_ref, (CA_KEY,))]
    keys_by_secret: dict[str, tuple[str, ...]] = {}
    for reference, keys in required:
        if reference is not None:
            # Merge the required keys, because several dependencies may share one Secret.
            known = keys_by_secret.get(reference.name, ())
            keys_by_secret[reference.name] = (*known, *(key for key in keys if key not in known))
    return keys_by_secret


def _state(data: Mapping[str, str], keys: tuple[str, ...], plain: tuple[str, ...] = ()) -> str:
    """Return `USABLE` or a Secret's first validation error. ``plain`` keys must be URL-safe."""
    problems = [validation_error(data, key) for key in keys]
    problems += [_url_safety_error(key, data.get(key, "")) for key in plain if key != CA_KEY]
    return next(filter(None, problems), USABLE)


def _url_safety_error(key: str, value: str) -> str:
    """Return an error message if a Secret value is not URL-safe, else an empty string."""
    return (
        "" if URL_SAFE.fullmatch(value) else f"{key} may only contain letters, digits and . _ ~ -"
    )


def _account_state(data: Mapping[str, str], account: Account) -> str:
    key, value = account.identity
    state = _state(data, (key, account.password_key), (account.password_key,))
    if state == USABLE and data[key] not in account.names:
        return f"{key} must be {value}"
    return state


def _blocked(key: Key, reason: Reason, message: str) -> Action:
    return Action(NAME, "blocked", *key, (message,), reason=reason)
