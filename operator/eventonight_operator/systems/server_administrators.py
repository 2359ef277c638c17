"""Rotates the passwords of the administrators of MongoDB, RabbitMQ and Keycloak (ADR 25).

One write stores the new password and keeps the old one as ``previousPassword``. The server is
changed afterwards, so the Secret holds a working password at every step.
"""

from collections import Counter
from collections.abc import Awaitable, Callable, Iterator
from functools import partial

from eventonight_operator.engine.errors import ObjectRejectedError, SystemFaultError
from eventonight_operator.engine.secretstore import credentials, new_password, references
from eventonight_operator.kube.secrets import KubeSecrets
from eventonight_operator.spec import Spec
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.mongodb import Mongo
from eventonight_operator.systems.rabbitmq import RabbitMQ

KIND = "administrator-rotation"
PREVIOUS = "previousPassword"
# Takes the previous password, gives the server the current one, and ends the account's sessions.
ChangePassword = Callable[[str], Awaitable[None]]


class ServerAdministrators:
    """Starts and completes rotations of the Secrets that ``adminSecretRef`` fields name."""

    def __init__(
        self,
        spec: Spec,
        secrets: KubeSecrets,
        *,
        database: Mongo,
        broker: RabbitMQ,
        keycloak: Keycloak,
    ) -> None:
        self._secrets = secrets
        self._references = Counter(references(spec))
        servers: dict[str, ChangePassword | None] = {
            spec.messaging.connection.admin_secret_ref.name: broker.change_admin_password,
            spec.identity.keycloak.admin_secret_ref.name: keycloak.change_admin_password,
        }
        for replica_set in spec.mongodb.replica_sets:
            is_managed = replica_set.manages_members and replica_set.keyfile_secret_ref
            change = partial(database.change_admin_password, replica_set.name)
            servers[replica_set.admin_secret_ref.name] = change if is_managed else None
        self._servers = servers
        # The operator never writes a user-provided Secret, so its previous password stays there.
        self._completed: set[tuple[str, str]] = set()

    def __iter__(self) -> Iterator[str]:
        """Yield the names of the administrators' Secrets."""
        return iter(self._servers)

    async def start(self, name: str) -> None:
        """Write a new password to an administrator's Secret.

        Raises:
            ObjectRejectedError: This Secret cannot be rotated. The message gives the reason.
            SystemFaultError: The Kubernetes API is unavailable.
        """
        data = await self._secrets.get(name) or {}
        problem = ""
        if self._servers[name] is None:
            problem = "belongs to an external server"
        elif self._references[name] > 1:
            problem = "is used for more than one purpose"
        elif PREVIOUS in data:
            # The server may still accept only that password, so it must not be overwritten.
            problem = "is still being rotated"
        elif "password" not in data:
            problem = "has no password"
        elif await self._secrets.update_generated(
            name, {"password": new_password(), PREVIOUS: data["password"]}
        ):
            return
        message = f"secret {name} {problem or 'is not managed by the operator'}"
        raise ObjectRejectedError("SecretInvalid", message)

    async def pending(self) -> list[str]:
        """Return the Secrets whose new password has not been confirmed on the server."""
        names = []
        for name, change in self._servers.items():
            previous = (await self._secrets.get(name) or {}).get(PREVIOUS)
            if change and previous and (name, previous) not in self._completed:
                names.append(name)
        return names

    async def complete(self, name: str) -> None:
        """Change the password on the server, and then discard the previous one. Idempotent.

        Raises:
            ObjectRejectedError: The server is unreachable or accepts neither password.
            SystemFaultError: The Kubernetes API is unavailable.
        """
        change = self._servers[name]
        if change is None:
            return
        try:
            (previous,) = await credentials(self._secrets, name, PREVIOUS)
            await change(previous)
        except SystemFaultError as error:
            # One unavailable server must not delay the rotation of the others.
            raise ObjectRejectedError(error.reason, error.message) from error
        if not await self._secrets.update_generated(name, {PREVIOUS: None}):
            self._completed.add((name, previous))
