"""Validation rules that protect reserved names and user-provided Secrets."""

from collections.abc import Callable, Iterable

from eventonight_operator.spec import reserved
from eventonight_operator.spec.reserved import ACCEPTED
from eventonight_operator.spec.rule import Node, Rule

# CEL paths of the required user-provided Secrets. Replica set Secrets are checked separately.
PROVIDED_SECRETS = (
    "self.messaging.connection.adminSecretRef.name",
    "self.identity.keycloak.adminSecretRef.name",
    "self.objectStore.secretRef.name",
)
# CEL paths of the optional user-provided Secrets.
OPTIONAL_SECRETS = (
    "self.messaging.connection.caSecretRef",
    "self.identity.keycloak.caSecretRef",
    "self.identity.realm.mail.secretRef",
    "self.objectStore.caSecretRef",
    "self.cache.secretRef",
    "self.cache.caSecretRef",
    "self.payments.secretRef",
    "self.wallet.secretRef",
    "self.googleWallet.secretRef",
)
OPTIONAL_SECTIONS = (
    "self.identity.realm.mail",
    "self.cache",
    "self.payments",
    "self.wallet",
    "self.googleWallet",
)
Accounts = Callable[[Node], Iterable[Node]]
SET_REFERENCES = ("adminSecretRef", "keyfileSecretRef", "caSecretRef")


def _not_reserved(
    path: str, name: str, taken: str, message: str, check: Callable[[Node], bool]
) -> Rule:
    """Build a rule that rejects list items with reserved names.

    Args:
        path: Path of the list in the resource.
        name: CEL expression for the name of item ``x``.
        taken: CEL expression that is true if the name of ``x`` is reserved.
        message: Validation error message.
        check: Python predicate that returns True if an item's name is allowed.
    """
    parent, _, items = path.rpartition(".")
    return Rule(
        path=parent,
        cel=f"!self.{items}.exists(x, {taken})",
        items=f"self.{items}.filter(x, {taken}).map(x, {name})",
        message=message,
        check=lambda node: all(map(check, node.get(items, ()))),
    )


def _not_reserved_by_broker(path: str, name: str, kind: str, named: Callable[[Node], str]) -> Rule:
    return _not_reserved(
        path,
        name,
        f"{name}.startsWith('{reserved.BROKER_PREFIX}')",
        f"{kind} names starting with {reserved.BROKER_PREFIX} are reserved by RabbitMQ",
        lambda item: not reserved.is_broker_reserved(named(item)),
    )


def _own_secret(kind: str, accounts: str, declared: Accounts) -> Rule:
    """Build the rule that a service account must not reuse an admin, CA or integration Secret."""
    of_sets = " || ".join(_is_named(f"r.{field}") for field in SET_REFERENCES)
    taken = " || ".join(
        [
            f"x.secretRef.name in [{', '.join(PROVIDED_SECRETS)}]",
            *map(_is_named, OPTIONAL_SECRETS),
            f"self.mongodb.replicaSets.exists(r, {of_sets})",
        ]
    )
    return Rule(
        path="spec",
        cel=f"!{accounts.format(taken)}",
        message=f"{kind}: an account must not reuse an admin, CA or integration Secret",
        check=lambda spec: _provided_secrets(spec).isdisjoint(_secrets(declared(spec))),
    )


def _not_accepted(accounts: str, declared: Accounts) -> Rule:
    """Build the rule that an account's Secret name must not end in ``-accepted``.

    The operator uses that suffix for its own Secrets when it rotates Keycloak client secrets.
    """
    taken = f"x.secretRef.name.endsWith('{ACCEPTED}')"
    return Rule(
        path="spec",
        cel=f"!{accounts.format(taken)}",
        message=f"Secret names ending in {ACCEPTED} are reserved by the operator",
        check=lambda spec: not any(name.endswith(ACCEPTED) for name in _secrets(declared(spec))),
    )


def _is_named(reference: str) -> str:
    """Return a CEL test for whether an optional reference names the Secret of account ``x``."""
    parent = reference.rpartition(".")[0]
    guard = f"has({parent}) && " if parent in OPTIONAL_SECTIONS else ""
    return f"({guard}has({reference}) && {reference}.name == x.secretRef.name)"


def _provided_secrets(spec: Node) -> set[str]:
    refs = [
        spec["messaging"]["connection"]["adminSecretRef"],
        spec["identity"]["keycloak"]["adminSecretRef"],
    ]
    for section in (spec["messaging"]["connection"], spec["identity"]["keycloak"]):
        refs += [section["caSecretRef"]] if "caSecretRef" in section else []
    for section in (
        spec["objectStore"],
        spec["identity"].get("realm", {}).get("mail", {}),
        *(spec.get(key, {}) for key in ("cache", "payments", "wallet", "googleWallet")),
    ):
        refs += [section[key] for key in ("secretRef", "caSecretRef") if key in section]
    for replica_set in spec["mongodb"]["replicaSets"]:
        refs += [replica_set[key] for key in SET_REFERENCES if key in replica_set]
    return {str(ref["name"]) for ref in refs}


def _listed(names: Iterable[str]) -> str:
    return ", ".join(f"'{name}'" for name in names)


def _no_shared_secret(
    first: str, second: str, shared_cel: str, groups: tuple[Accounts, Accounts]
) -> Rule:
    """Build the rule that two kinds of account, such as users and clients, share no Secret."""
    return Rule(
        path="spec",
        cel=f"!({shared_cel})",
        message=f"{first} and {second} share a Secret: a rotation would overwrite it",
        check=lambda spec: _secrets(groups[0](spec)).isdisjoint(_secrets(groups[1](spec))),
    )


def _secrets(accounts: Iterable[Node]) -> set[str]:
    return {str(account["secretRef"]["name"]) for account in accounts}


def _users(spec: Node) -> Iterable[Node]:
    return list(spec["messaging"]["users"])


def _clients(spec: Node) -> Iterable[Node]:
    return list(spec["identity"]["clients"])


def _databases(spec: Node) -> Iterable[Node]:
    return [
        database
        for replica_set in spec["mongodb"]["replicaSets"]
        for database in replica_set["databases"]
    ]


_SAME = "x.secretRef.name == y.secretRef.name"
_IN_DATABASES = f"self.mongodb.replicaSets.exists(s, s.databases.exists(y, {_SAME}))"

RESERVED_RULES: tuple[Rule, ...] = (
    _no_shared_secret(
        "messaging.users",
        "identity.clients",
        f"self.messaging.users.exists(x, self.identity.clients.exists(y, {_SAME}))",
        (_users, _clients),
    ),
    _no_shared_secret(
        "messaging.users",
        "databases",
        f"self.messaging.users.exists(x, {_IN_DATABASES})",
        (_users, _databases),
    ),
    _no_shared_secret(
        "identity.clients",
        "databases",
        f"self.identity.clients.exists(x, {_IN_DATABASES})",
        (_clients, _databases),
    ),
    _not_accepted("self.identity.clients.exists(x, {})", _clients),
    _not_accepted("self.messaging.users.exists(x, {})", _users),
    _not_accepted("self.mongodb.replicaSets.exists(s, s.databases.exists(x, {}))", _databases),
    _own_secret(
        "messaging.users",
        "self.messaging.users.exists(x, {})",
        _users,
    ),
    _own_secret(
        "identity.clients",
        "self.identity.clients.exists(x, {})",
        _clients,
    ),
    _own_secret(
        "databases",
        "self.mongodb.replicaSets.exists(s, s.databases.exists(x, {}))",
        _databases,
    ),
    _not_reserved_by_broker(
        "spec.messaging.exchanges", "x.name", "exchange", lambda item: str(item["name"])
    ),
    _not_reserved_by_broker(
        "spec.messaging.queues", "x.name", "queue", lambda item: str(item["name"])
    ),
    _not_reserved_by_broker(
        "spec.messaging.queues",
        "x.deadLetter.exchange",
        "dead letter exchange",
        lambda item: str(item.get("deadLetter", {}).get("exchange", "")),
    ),
    _not_reserved(
        "spec.identity.roles",
        "x",
        f"x in [{_listed(reserved.ROLES)}] || x.startsWith('{reserved.DEFAULT_ROLES}')",
        "built-in Keycloak roles must not be declared",
        lambda name: not reserved.is_keycloak_built_in("role", str(name)),
    ),
    _not_reserved(
        "spec.identity.clients",
        "x.clientId",
        f"x.clientId in [{_listed(reserved.CLIENTS)}]",
        "built-in Keycloak clients must not be declared",
        lambda item: not reserved.is_keycloak_built_in("client", str(item["clientId"])),
    ),
    _not_reserved(
        "spec.mongodb.replicaSets[].databases",
        "x.name",
        f"x.name.lowerAscii() in [{_listed(reserved.DATABASES)}]",
        "MongoDB system databases must not be declared",
        lambda item: not reserved.is_system_database(str(item["name"])),
    ),
)
