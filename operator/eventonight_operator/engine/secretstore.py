"""Reads, validates and generates the credentials stored in Secrets."""

import secrets
import ssl
from collections.abc import Iterable, Iterator, Mapping
from typing import Literal, Protocol

import msgspec

from eventonight_operator.engine.errors import (
    ObjectRejectedError,
    OtherAccountError,
    SystemFaultError,
)
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.plan import ROTATED, Action, Objects
from eventonight_operator.runtime import ca_bundles
from eventonight_operator.runtime.ca_bundles import CA_KEY
from eventonight_operator.spec import Spec
from eventonight_operator.spec.reserved import ACCEPTED
from eventonight_operator.spec.value_types import SecretRef

PASSWORD_BYTES = 24
ALTERNATE_SUFFIX = "~2"
PEM_KEYS = ("tls.crt", "tls.key")
Group = Literal["messaging", "identity", "mongodb"]


class SecretStore(Protocol):
    """Storage for secrets: Kubernetes Secrets in a cluster, private files on the local stack."""

    async def get(self, name: str) -> Mapping[str, str] | None:
        """Return a secret's data, or ``None`` if the secret does not exist."""
        ...

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        """Create or overwrite a secret."""
        ...


class ManagedSecret(msgspec.Struct, frozen=True):
    """Metadata of a Secret that the operator created.

    Args:
        account: Inventory entry of the Secret's account, or empty if none is recorded.
        immutable: Whether the Secret has since been marked immutable.
    """

    account: str = ""
    immutable: bool = False


class ManagedSecretStore(SecretStore, Protocol):
    """A secret store that modifies and deletes only Secrets created by the operator."""

    async def list_managed(self) -> Mapping[str, ManagedSecret]:
        """Return the Secrets created by the operator, by name."""
        ...

    async def create(self, name: str, data: Mapping[str, str], account: str) -> None:
        """Create a Secret for an account, unless one with that name already exists."""
        ...

    async def set_account(self, name: str, account: str) -> None:
        """Record which account an operator-created Secret belongs to."""
        ...

    async def remove(self, name: str) -> None:
        """Delete a Secret if the operator created it."""
        ...


class CredentialUsage(Protocol):
    """Checks which credentials the running service pods were started with."""

    async def are_current(self, secret: str) -> bool:
        """Return whether every pod that uses the Secret was started with its current data."""
        ...


def accepted_secret(name: str) -> str:
    """Return the name of the Kubernetes Secret that holds a Keycloak client's active secret.

    During a rotation, the Secret ``name`` holds the new value. ``<name>-accepted`` holds the value
    that Keycloak still accepts.
    """
    return f"{name}{ACCEPTED}"


def logins(name: str) -> tuple[str, str]:
    """Return the two account names that a MongoDB or RabbitMQ user alternates between.

    An account has only one password, so a rotation switches pods to the other account and deletes
    the old one afterwards. Declared names cannot contain a tilde, so the names never collide.
    """
    return name, f"{name}{ALTERNATE_SUFFIX}"


async def active_login(store: SecretStore, secret: str, name: str) -> str:
    """Return the username in a user's Secret, or ``name`` if it is missing or unexpected.

    Each credential rotation switches the username between ``name`` and ``name~2``.
    """
    stored_name = (await store.get(secret) or {}).get("username", name)
    return stored_name if stored_name in logins(name) else name


def other_login(name: str, login: str) -> str:
    """Return ``name~2`` if ``login`` is ``name``, and vice versa.

    Each credential rotation switches a user between these two account names.
    """
    first, second = logins(name)
    return first if login == second else second


def with_rotations(steps: Iterable[Action], observed: Objects) -> list[Action]:
    """Label the actions that create the new account of a credential rotation.

    Without the label, an operator restarted during a rotation would report the missing account as
    drift.
    """

    def is_next(step: Action) -> bool:
        before = observed.get(
            ("user", other_login(step.name.removesuffix(ALTERNATE_SUFFIX), step.name)), {}
        )
        return step.verb == "create" and step.kind in {"user", "permission"} and "used" in before

    return [
        msgspec.structs.replace(step, changes=(ROTATED,)) if is_next(step) else step
        for step in steps
    ]


# Error reasons that mean the Secret itself is unusable, rather than the API being down.
UNUSABLE = frozenset({"SecretMissing", "SecretInvalid"})


class Account(msgspec.Struct, frozen=True):
    """A service account declared in the spec and the Secret that holds its credentials.

    Args:
        group: Section of the spec that declares the account.
        entry: Inventory entry of the account.
        secret: Name of the Secret.
        identity: Secret key and expected value of the username or client ID.
        password_key: Secret key of the password or client secret.
    """

    group: Group
    entry: str
    secret: str
    identity: tuple[str, str]
    password_key: str

    @property
    def names(self) -> tuple[str, ...]:
        """The valid names in the Secret: a client ID, or a username and its ``~2`` variant."""
        name = self.identity[1]
        return (name,) if self.group == "identity" else logins(name)

    def check(self, key: str, value: str) -> None:
        """Check that a username or client ID from the Secret matches this account.

        Raises:
            SystemFaultError: The Secret names a different account.
        """
        if key == self.identity[0] and value not in self.names:
            message = f"secret {self.secret}: {key} must be {self.identity[1]}"
            raise SystemFaultError("SecretInvalid", message)

    def fresh(self) -> dict[str, str]:
        """Return the Secret's content with a new random password."""
        return {self.identity[0]: self.identity[1], self.password_key: new_password()}

    def rotated(self, data: Mapping[str, str]) -> dict[str, str]:
        """Return the Secret's data for a credential rotation, with a new random password.

        MongoDB and RabbitMQ usernames also switch between ``name`` and ``name~2``, so that running
        pods can keep using the old account.
        """
        key, name = self.identity
        others = [candidate for candidate in self.names if candidate != data.get(key, name)]
        return {**self.fresh(), key: others[0] if others else name}

    @property
    def entries(self) -> list[str]:
        """The account's ``system/kind/name`` IDs, including the ``~2`` variant for rotation."""
        return [self.entry.removesuffix(self.identity[1]) + name for name in self.names]

    def entry_of(self, data: Mapping[str, str]) -> str:
        """Return the inventory entry of the account named in the Secret data."""
        stored_name = data.get(self.identity[0])
        return self.entries[self.names.index(stored_name) if stored_name in self.names else 0]


def accounts(spec: Spec) -> Iterator[Account]:
    """Yield every RabbitMQ user, Keycloak client and MongoDB user declared in the spec."""
    for user in spec.messaging.users:
        entry_id = entry("rabbitmq", "user", user.name)
        name = user.secret_ref.name
        yield Account("messaging", entry_id, name, ("username", user.name), "password")
    for client in spec.identity.clients:
        entry_id = entry("keycloak", "client", client.client_id)
        name = client.secret_ref.name
        yield Account("identity", entry_id, name, ("clientId", client.client_id), "clientSecret")
    for replica_set in spec.mongodb.replica_sets:
        for database in replica_set.databases:
            name = database.secret_ref.name
            user_path = f"{replica_set.name}/{database.name}/{database.user}"
            entry_id = entry("mongodb", "user", user_path)
            yield Account("mongodb", entry_id, name, ("username", database.user), "password")


def references(section: object) -> Iterator[str]:
    """Recursively yield the name of every Secret referenced in a section of the spec."""
    if isinstance(section, SecretRef):
        yield section.name
    elif isinstance(section, list):
        for item in section:
            yield from references(item)
    elif isinstance(section, msgspec.Struct):
        for name in section.__struct_fields__:
            yield from references(getattr(section, name))


async def credentials(store: SecretStore, name: str, *keys: str) -> tuple[str, ...]:
    """Return the values of the given keys of a Secret.

    Raises:
        SystemFaultError: The Secret or a key is missing, or a value is invalid.
    """
    data = await store.get(name)
    if data is None:
        raise SystemFaultError("SecretMissing", f"secret {name} is missing")
    for key in keys:
        message = validation_error(data, key)
        if message:
            raise SystemFaultError("SecretInvalid", f"secret {name}: {message}")
    return tuple(data[key] for key in keys)


async def account_password(store: SecretStore, secret: str, name: str) -> str:
    """Read the password of a MongoDB or RabbitMQ account from its Secret.

    Raises:
        ObjectRejectedError: The Secret is missing, is invalid, or names another account.
        SystemFaultError: The secret store could not be read.
    """
    try:
        username, password = await credentials(store, secret, "username", "password")
    except SystemFaultError as error:
        if error.reason not in UNUSABLE:
            raise
        raise ObjectRejectedError(error.reason, error.message) from error
    if username == name:
        return password
    declared = name.removesuffix(ALTERNATE_SUFFIX)
    if username in logins(declared):
        message = f"secret {secret} was rotated during reconciliation"
        raise OtherAccountError("Progressing", message, actual_name=username)
    message = f"secret {secret}: username must be {declared}"
    raise OtherAccountError("SecretInvalid", message, actual_name=username)


def validation_error(data: Mapping[str, str], key: str) -> str:
    """Return an error message if the value of a Secret key is invalid, else an empty string.

    Only PEM and JSON values may contain line breaks. In a password, one is almost always a mistake.
    """
    value = data.get(key)
    if not value:
        return f"key {key} is missing or not text"
    if key == CA_KEY:
        message = ca_bundles.validation_error(value)
        return f"{key}: {message}" if message else ""
    if key in PEM_KEYS or key.endswith(".json"):
        return ""
    return f"{key} has stray whitespace" if value != value.strip() or "\n" in value else ""


async def read_ca_bundle(store: SecretStore, reference: SecretRef | None) -> str:
    """Return the PEM CA bundle in the referenced Secret, or an empty string if none is set."""
    if reference is None:
        return ""
    (pem,) = await credentials(store, reference.name, CA_KEY)
    return pem


async def tls_context(store: SecretStore, reference: SecretRef | None) -> ssl.SSLContext:
    """Return a TLS context that trusts the referenced CA bundle, or by default the public CAs."""
    pem = await read_ca_bundle(store, reference)
    return ca_bundles.context(pem) if pem else ca_bundles.public()


async def ensure_secrets(spec: Spec, store: SecretStore) -> list[str]:
    """Generate the missing Secrets of declared accounts and return their names."""
    created = []
    for account in accounts(spec):
        if await store.get(account.secret) is None:
            await store.put(account.secret, account.fresh())
            created.append(account.secret)
    return created


def new_password() -> str:
    """Return a random, URL-safe password."""
    return secrets.token_urlsafe(PASSWORD_BYTES)
