"""Secret store backed by the Kubernetes Secrets of the operator's namespace."""

import base64
import binascii
from collections.abc import Mapping
from contextlib import suppress

from eventonight_operator.engine.errors import ObjectRejectedError, SystemFaultError
from eventonight_operator.engine.secretstore import ManagedSecret
from eventonight_operator.kube import server_secrets
from eventonight_operator.kube.client import CONFLICT, MANAGER, Document, Kube, KubeError
from eventonight_operator.runtime import logs
from eventonight_operator.spec import KIND

# Annotation that holds the inventory entry of the account a Secret belongs to.
ACCOUNT = "eventonight.io/account"
# Label that names the EvenToNight resource a Secret was created for.
INSTANCE = "app.kubernetes.io/instance"
# HTTP 403 and 422 concern only one Secret, so the other Secrets can still be written.
REJECTED_STATUSES = frozenset({403, 422})

log = logs.get(__name__)


class KubeSecrets:
    """Reads and writes Kubernetes Secrets. Reads are cached until `refresh` is called.

    Args:
        kube: Kubernetes API client.
        labels: Labels that identify the Secrets created for this resource.
    """

    def __init__(self, kube: Kube, labels: Mapping[str, str]) -> None:
        self._kube = kube
        self._labels = dict(labels)
        self._shared = {key: value for key, value in labels.items() if key != INSTANCE}
        self._cache: dict[str, Mapping[str, str] | None] = {}

    def refresh(self) -> None:
        """Clear the Secret cache. Reads already in flight do not repopulate it."""
        self._cache = {}

    async def get(self, name: str) -> Mapping[str, str] | None:
        """Return a Secret's decoded data, or ``None`` if the Secret does not exist."""
        cache = self._cache
        if name not in cache:
            secret = await self._kube.get("Secret", name)
            cache[name] = None if secret is None else decoded(secret)
        return cache[name]

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        """Create a Secret, or update one that the operator created.

        Raises:
            SystemFaultError: The Secret exists but was not created by the operator.
            KubeError: An API request failed.
            ObjectRejectedError: The update was rejected, for example for an immutable Secret.
        """
        secret = await self._kube.get("Secret", name)
        if secret is None:
            await self.create(name, data, "")
            return
        if not await self._is_managed(secret):
            raise SystemFaultError("SecretInvalid", f"secret {name} is not managed by the operator")
        await self._write(secret, _encoded(data), self._labels)
        self._cache[name] = dict(data)

    async def is_generated(self, name: str) -> bool:
        """Return whether the ``create-secrets`` Job generated a Secret."""
        secret = await self._kube.get("Secret", name)
        return secret is not None and _is_written_with(secret, server_secrets.LABELS)

    async def update_generated(self, name: str, change: Mapping[str, str | None]) -> bool:
        """Change keys of a Secret that the ``create-secrets`` Job generated. ``None`` removes one.

        Returns:
            False, without writing, if the Secret is missing or was provided by the user.

        Raises:
            KubeError: An API request failed, or the Secret has changed since `get` read it.
            ObjectRejectedError: The update was rejected, for example for an immutable Secret.
        """
        known = await self.get(name)
        secret = await self._kube.get("Secret", name)
        if secret is None or not _is_written_with(secret, server_secrets.LABELS):
            return False
        if decoded(secret) != known:
            raise KubeError(CONFLICT, f"secret {name} was changed during the rotation")
        values = {key: value for key, value in change.items() if value is not None}
        await self._write(secret, {**dict.fromkeys(change), **_encoded(values)}, {})
        self._cache.pop(name, None)
        return True

    async def _write(
        self, secret: Document, data: Mapping[str, str | None], labels: Mapping[str, str]
    ) -> None:
        name = secret["metadata"]["name"]
        # Lock on resourceVersion, in case the Secret was replaced after the ownership check.
        metadata = {"resourceVersion": secret["metadata"]["resourceVersion"], "labels": labels}
        try:
            await self._kube.merge("Secret", name, {"metadata": metadata, "data": data})
        except KubeError as error:
            if error.status not in REJECTED_STATUSES:
                raise
            raise ObjectRejectedError("ObjectRefused", f"secret {name}: {error.message}") from error
        log.info("Secret written", secret=name)

    async def create(self, name: str, data: Mapping[str, str], account: str) -> None:
        """Create a Secret for an account, unless one with that name already exists."""
        document: Document = {
            "apiVersion": "v1",
            "kind": "Secret",
            "type": "Opaque",
            "metadata": {
                "name": name,
                "labels": self._labels,
                "annotations": {ACCOUNT: account},
            },
            "data": _encoded(data),
        }
        if await self._kube.create(document):
            log.info("Secret written", secret=name)
        self._cache.pop(name, None)

    async def list_managed(self) -> Mapping[str, ManagedSecret]:
        """Return the Secrets created by the operator, by name."""
        label = ",".join(f"{key}={value}" for key, value in self._shared.items())
        return {
            secret["metadata"]["name"]: ManagedSecret(
                (secret["metadata"].get("annotations") or {}).get(ACCOUNT, ""),
                immutable=bool(secret.get("immutable")),
            )
            for secret in await self._kube.items("Secret", label)
            if await self._is_managed(secret)
        }

    async def set_account(self, name: str, account: str) -> None:
        """Annotate a Secret with the account it belongs to."""
        change = {"metadata": {"annotations": {ACCOUNT: account}}}
        await self._kube.merge("Secret", name, change)

    async def remove(self, name: str) -> None:
        """Delete a Secret if the operator created it."""
        secret = await self._kube.get("Secret", name)
        if secret is not None and await self._is_managed(secret):
            await self._kube.delete("Secret", name)
            log.info("Secret deleted", secret=name)
        self._cache.pop(name, None)

    async def _is_managed(self, secret: Document) -> bool:
        """Return whether the operator created the Secret for this resource or a deleted one."""
        if not _is_written_with(secret, self._shared):
            return False
        instance = secret["metadata"]["labels"].get(INSTANCE, "")
        if instance == self._labels[INSTANCE]:
            return True
        return bool(instance) and await self._kube.get(KIND, instance) is None


def _is_written_with(secret: Document, labels: Mapping[str, str]) -> bool:
    """Return whether the operator's code wrote a Secret with these labels.

    Labels are easily copied, so ``managedFields`` must also name the operator.
    """
    metadata = secret["metadata"]
    writers = {field_set.get("manager") for field_set in metadata.get("managedFields") or []}
    return MANAGER in writers and labels.items() <= (metadata.get("labels") or {}).items()


def _encoded(data: Mapping[str, str]) -> dict[str, str]:
    return {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}


def decoded(document: Document) -> dict[str, str]:
    """Decode a Secret's base64 data, skipping binary values such as keystores."""
    data = {}
    for key, value in (document.get("data") or {}).items():
        with suppress(binascii.Error, UnicodeDecodeError):
            data[key] = base64.b64decode(value).decode()
    return data
