"""Rotation of client secrets without a refusal: pods have the next secret before Keycloak does.

Keycloak takes one secret of a client at a time. Which one that is stays in a Secret of our own that
pods read, too, until each of them was started with the declared one; then Keycloak is given that.
"""

import msgspec

from eventonight_operator.engine.errors import (
    ObjectRefusedError,
    OtherAccountError,
    SystemFaultError,
)
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.secretstore import OwnSecrets, Pods, SecretStore, accepted_secret
from eventonight_operator.spec import Client
from eventonight_operator.systems.keycloak.realm import NAME, client_secret

KIND = "client-rotation"
KEY = "clientSecret"


class Rotation(msgspec.Struct, frozen=True):
    """The secrets of one client.

    Args:
        declared: as in the client's Secret.
        due: what Keycloak should take now.
        accepted: what we gave Keycloak last, empty where that is not known.
        recorded: whether ``accepted`` is kept for pods at all.
    """

    declared: str
    due: str
    accepted: str = ""
    recorded: bool = False

    def is_own(self, present: str) -> bool:
        """Tell whether Keycloak has a secret of ours; of a public client it has none."""
        return bool(present) and present in {self.due, self.accepted}

    def is_due(self, present: str) -> bool:
        """Tell whether Keycloak or the record is to be changed now."""
        return present != self.due or (self.recorded and self.accepted != self.due)

    @property
    def is_waiting(self) -> bool:
        """Whether some pods only have the secret of before."""
        return self.due != self.declared


class ClientSecrets:
    """Decides which secret Keycloak should take.

    Args:
        secrets: where credentials live.
        own: where the accepted secrets are kept for pods; ``None`` where there are no pods.
        pods: tells which credentials they have.
    """

    def __init__(
        self, secrets: SecretStore, own: OwnSecrets | None = None, pods: Pods | None = None
    ) -> None:
        self._secrets = secrets
        self._own = own
        self._pods = pods

    async def of(self, client: Client) -> Rotation:
        """Return how far a client's rotation is.

        Raises:
            ObjectRefusedError: its Secret is missing, or cannot be used.
        """
        try:
            name, declared = await client_secret(self._secrets, client)
        except SystemFaultError as error:
            raise ObjectRefusedError(error.reason, error.message) from error
        if name != client.client_id:
            secret = client.secret_ref.name
            words = f"secret {secret}: clientId must be {client.client_id}"
            raise OtherAccountError("SecretInvalid", words, found=name)
        if self._own is None or self._pods is None:
            return Rotation(declared, declared)
        kept = await self._own.get(accepted_secret(client.secret_ref.name)) or {}
        accepted = kept.get(KEY, "")
        if accepted in {"", declared} or await self._pods.are_current(client.secret_ref.name):
            return Rotation(declared, declared, accepted, recorded=True)
        return Rotation(declared, accepted, accepted, recorded=True)

    async def record(self, client: Client, secret: str) -> None:
        """Keep the secret that Keycloak takes now where pods read it."""
        if self._own is None:
            return
        name = accepted_secret(client.secret_ref.name)
        if await self._own.get(name) is None:
            await self._own.create(name, {KEY: secret}, entry(NAME, "client", client.client_id))
        else:
            await self._own.put(name, {KEY: secret})
