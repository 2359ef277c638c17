"""Credentials live in Secrets; what is missing is made once and never changed by itself."""

import secrets
import ssl
from collections.abc import Iterable, Iterator, Mapping
from typing import Literal, Protocol

import msgspec

from eventonight_operator.engine.errors import (
    ObjectRefusedError,
    OtherAccountError,
    SystemFaultError,
)
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.plan import ROTATED, Action, Objects
from eventonight_operator.runtime import authorities
from eventonight_operator.runtime.authorities import CA_KEY
from eventonight_operator.spec import Spec
from eventonight_operator.spec.reserved import ACCEPTED
from eventonight_operator.spec.value_types import SecretRef

PASSWORD_BYTES = 24
SECOND = "~2"
PEM_KEYS = ("tls.crt", "tls.key")
Group = Literal["messaging", "identity", "mongodb"]


class SecretStore(Protocol):
    """Secrets by name: in Kubernetes the namespace's, on one machine private files."""

    async def get(self, name: str) -> Mapping[str, str] | None:
        """Return a secret's keys and values, ``None`` where there is no such secret."""
        ...

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        """Store a secret whole."""
        ...


class MadeSecret(msgspec.Struct, frozen=True):
    """A Secret that was made here.

    Args:
        account: the account that it is for, as in the inventory, empty where none is noted.
        immutable: whether somebody made it so since.
    """

    account: str = ""
    immutable: bool = False


class OwnSecrets(SecretStore, Protocol):
    """A secret store that tells what was made here: nothing else is ever written or deleted."""

    async def made(self) -> Mapping[str, MadeSecret]:
        """Return the Secrets that were made here, by their names."""
        ...

    async def create(self, name: str, data: Mapping[str, str], account: str) -> None:
        """Make a Secret for an account; one of its name that is there stays as it is."""
        ...

    async def note(self, name: str, account: str) -> None:
        """Note which account a Secret that was made here is for."""
        ...

    async def remove(self, name: str) -> None:
        """Delete a Secret that was made here; others' stay."""
        ...


class Pods(Protocol):
    """Tells of the services' pods, which keep the credentials that they were started with."""

    async def are_current(self, secret: str) -> bool:
        """Tell whether every pod that reads a Secret was started with what it holds now."""
        ...


def accepted_secret(name: str) -> str:
    """Return the name of the Secret with the client secret that Keycloak accepts now.

    Args:
        name: the client's own Secret, which says what it should accept.
    """
    return f"{name}{ACCEPTED}"


def logins(name: str) -> tuple[str, str]:
    """Return the two accounts of a database's or broker's user, of which one is in force.

    Each takes one password. So a rotation gives pods the other account, and the one of before is
    removed when no pod has it any more. No declared name can have a tilde.
    """
    return name, f"{name}{SECOND}"


async def login_in_force(store: SecretStore, secret: str, name: str) -> str:
    """Return which of a user's two accounts its Secret names."""
    named = (await store.get(secret) or {}).get("username", name)
    return named if named in logins(name) else name


def other_login(name: str, login: str) -> str:
    """Return the account of a user that is not in force."""
    first, second = logins(name)
    return first if login == second else second


def with_rotations(steps: Iterable[Action], observed: Objects) -> list[Action]:
    """Return the steps, of which those that make the next account of a rotation say so.

    An operator that starts in the middle of one would else take the missing account for drift.
    """

    def is_next(step: Action) -> bool:
        before = observed.get(("user", other_login(step.name.removesuffix(SECOND), step.name)), {})
        return step.verb == "create" and step.kind in {"user", "permission"} and "used" in before

    return [
        msgspec.structs.replace(one, changes=(ROTATED,)) if is_next(one) else one for one in steps
    ]


# Why credentials cannot be had, where the store itself answers.
UNUSABLE = frozenset({"SecretMissing", "SecretInvalid"})


class Account(msgspec.Struct, frozen=True):
    """Somebody that the resource declares, and the Secret they log in with.

    Args:
        group: part of the resource.
        entry: the inventory's entry of the account.
        secret: name of the Secret.
        identity: key and value that say who it is.
        proof: key of the password.
    """

    group: Group
    entry: str
    secret: str
    identity: tuple[str, str]
    proof: str

    @property
    def names(self) -> tuple[str, ...]:
        """Who the Secret may say they are: see `logins`."""
        name = self.identity[1]
        return (name,) if self.group == "identity" else logins(name)

    def check(self, key: str, value: str) -> None:
        """Check a value of the Secret.

        Raises:
            SystemFaultError: it says that they are somebody else.
        """
        if key == self.identity[0] and value not in self.names:
            words = f"secret {self.secret}: {key} must be {self.identity[1]}"
            raise SystemFaultError("SecretInvalid", words)

    def fresh(self) -> dict[str, str]:
        """Return the Secret's content with a new random password."""
        return {self.identity[0]: self.identity[1], self.proof: _password()}

    def rotated(self, data: Mapping[str, str]) -> dict[str, str]:
        """Return the Secret's next content: a new password, of the account whose turn it is."""
        key, name = self.identity
        others = [one for one in self.names if one != data.get(key, name)]
        return {**self.fresh(), key: others[0] if others else name}

    @property
    def entries(self) -> list[str]:
        """The inventory's entry of each name."""
        return [self.entry.removesuffix(self.identity[1]) + name for name in self.names]

    def entry_of(self, data: Mapping[str, str]) -> str:
        """Return the inventory's entry of the account that the Secret's content names."""
        named = data.get(self.identity[0])
        return self.entries[self.names.index(named) if named in self.names else 0]


def accounts(spec: Spec) -> Iterator[Account]:
    """Yield every account of services that the resource declares."""
    for user in spec.messaging.users:
        line = entry("rabbitmq", "user", user.name)
        name = user.secret_ref.name
        yield Account("messaging", line, name, ("username", user.name), "password")
    for client in spec.identity.clients:
        line = entry("keycloak", "client", client.client_id)
        name = client.secret_ref.name
        yield Account("identity", line, name, ("clientId", client.client_id), "clientSecret")
    for replica_set in spec.mongodb.replica_sets:
        for database in replica_set.databases:
            name = database.secret_ref.name
            place = f"{replica_set.name}/{database.name}/{database.user}"
            line = entry("mongodb", "user", place)
            yield Account("mongodb", line, name, ("username", database.user), "password")


def references(part: object) -> Iterator[str]:
    """Yield the name of every Secret that a part of the resource refers to, however deep."""
    if isinstance(part, SecretRef):
        yield part.name
    elif isinstance(part, list):
        for item in part:
            yield from references(item)
    elif isinstance(part, msgspec.Struct):
        for name in part.__struct_fields__:
            yield from references(getattr(part, name))


async def credentials(store: SecretStore, name: str, *keys: str) -> tuple[str, ...]:
    """Return values of a secret.

    Raises:
        SystemFaultError: the secret or a key is missing, or a value cannot be used; see `problem`.
    """
    data = await store.get(name)
    if data is None:
        raise SystemFaultError("SecretMissing", f"secret {name} is missing")
    for key in keys:
        words = problem(data, key)
        if words:
            raise SystemFaultError("SecretInvalid", f"secret {name}: {words}")
    return tuple(data[key] for key in keys)


async def account_password(store: SecretStore, secret: str, name: str) -> str:
    """Return the password of a database's or broker's account, as in its Secret.

    Raises:
        ObjectRefusedError: the Secret is missing, cannot be used or is about somebody else: this
            account stays as it is, and holds up no other.
    """
    try:
        username, password = await credentials(store, secret, "username", "password")
    except SystemFaultError as error:
        if error.reason not in UNUSABLE:
            raise
        raise ObjectRefusedError(error.reason, error.message) from error
    if username == name:
        return password
    declared = name.removesuffix(SECOND)
    if username in logins(declared):
        words = f"secret {secret} was rotated meanwhile"
        raise OtherAccountError("Progressing", words, found=username)
    words = f"secret {secret}: username must be {declared}"
    raise OtherAccountError("SecretInvalid", words, found=username)


def problem(data: Mapping[str, str], key: str) -> str:
    """Return why a key of a secret cannot be used, empty if it can.

    Only certificates and their keys have lines: in a credential a line break is a slip of whoever
    stored it.
    """
    value = data.get(key)
    if not value:
        return f"key {key} is missing, or no text"
    if key == CA_KEY:
        words = authorities.problem(value)
        return f"{key}: {words}" if words else ""
    if key in PEM_KEYS:
        return ""
    return f"{key} has stray white space" if value != value.strip() or "\n" in value else ""


async def authority(store: SecretStore, reference: SecretRef | None) -> str:
    """Return the authorities of a secret, PEM, empty where none is named; see `credentials`."""
    if reference is None:
        return ""
    (pem,) = await credentials(store, reference.name, CA_KEY)
    return pem


async def verification(store: SecretStore, reference: SecretRef | None) -> ssl.SSLContext:
    """Return what an HTTP client checks servers by: a secret's authorities, or the public ones."""
    pem = await authority(store, reference)
    return authorities.context(pem) if pem else authorities.public()


async def ensure_secrets(spec: Spec, store: SecretStore) -> list[str]:
    """Make the secrets of accounts that the resource declares; return the names of new ones."""
    made = []
    for account in accounts(spec):
        if await store.get(account.secret) is None:
            await store.put(account.secret, account.fresh())
            made.append(account.secret)
    return made


def _password() -> str:
    return secrets.token_urlsafe(PASSWORD_BYTES)
