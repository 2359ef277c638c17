"""Rotates Keycloak client secrets without downtime by updating pods before Keycloak.

Keycloak accepts one secret per client. The operator stores that secret in a ``<name>-accepted``
Secret, which pods mount next to the declared one. Keycloak is switched to the declared secret once
every pod has been restarted with it.
"""

import msgspec

from eventonight_operator.engine.errors import (
    ObjectRejectedError,
    OtherAccountError,
    SystemFaultError,
)
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.secretstore import (
    CredentialUsage,
    ManagedSecretStore,
    SecretStore,
    accepted_secret,
)
from eventonight_operator.spec import Client
from eventonight_operator.systems.keycloak.realm import NAME, client_secret

KIND = "client-rotation"
KEY = "clientSecret"


class Rotation(msgspec.Struct, frozen=True):
    """Rotation state of one client's secret.

    Args:
        declared: The value in the client's Kubernetes Secret.
        due: The value that Keycloak should accept now.
        accepted: The value last set in Keycloak, or empty if unknown.
        recorded: Whether ``accepted`` is stored in a Secret for pods.
    """

    declared: str
    due: str
    accepted: str = ""
    recorded: bool = False

    def is_own(self, present: str) -> bool:
        """Return whether the client secret found in Keycloak is one that the operator expects.

        Both the value to set now and the value last set are expected. Any other value is drift.
        """
        return bool(present) and present in {self.due, self.accepted}

    def is_due(self, present: str) -> bool:
        """Return whether the client secret is outdated in Keycloak or in the copy for pods.

        Args:
            present: The client secret that Keycloak currently has.
        """
        return present != self.due or (self.recorded and self.accepted != self.due)

    @property
    def is_waiting(self) -> bool:
        """Whether some pods still have only the previous client secret."""
        return self.due != self.declared


class ClientSecrets:
    """Decides which client secret Keycloak should accept during a rotation.

    Args:
        secrets: The secret store.
        managed: Store for the ``-accepted`` Secrets, or ``None`` outside Kubernetes.
        pods: Checks which credentials the running pods use.
    """

    def __init__(
        self,
        secrets: SecretStore,
        managed: ManagedSecretStore | None = None,
        pods: CredentialUsage | None = None,
    ) -> None:
        self._secrets = secrets
        self._managed = managed
        self._pods = pods

    async def rotation_state(self, client: Client) -> Rotation:
        """Return the rotation state of a client's secret.

        Raises:
            ObjectRejectedError: The client's Secret is missing or invalid.
        """
        try:
            name, declared = await client_secret(self._secrets, client)
        except SystemFaultError as error:
            raise ObjectRejectedError(error.reason, error.message) from error
        if name != client.client_id:
            secret = client.secret_ref.name
            message = f"secret {secret}: clientId must be {client.client_id}"
            raise OtherAccountError("SecretInvalid", message, actual_name=name)
        if self._managed is None or self._pods is None:
            return Rotation(declared, declared)
        stored = await self._managed.get(accepted_secret(client.secret_ref.name)) or {}
        accepted = stored.get(KEY, "")
        if accepted in {"", declared} or await self._pods.are_current(client.secret_ref.name):
            return Rotation(declared, declared, accepted, recorded=True)
        return Rotation(declared, accepted, accepted, recorded=True)

    async def record(self, client: Client, secret: str) -> None:
        """Store the client secret that Keycloak now accepts in the Secret mounted by pods."""
        if self._managed is None:
            return
        name = accepted_secret(client.secret_ref.name)
        if await self._managed.get(name) is None:
            await self._managed.create(name, {KEY: secret}, entry(NAME, "client", client.client_id))
        else:
            await self._managed.put(name, {KEY: secret})
