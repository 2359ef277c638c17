"""Determines whether the service pods were started with the current credentials."""

from collections.abc import Iterable
from typing import Any

from eventonight_operator.engine.environment import Variable
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.secretstore import SecretStore, accounts, credentials
from eventonight_operator.kube.client import Kube, KubeError
from eventonight_operator.runtime.ca_bundles import CA_KEY
from eventonight_operator.spec import EvenToNight, ServiceSpec
from eventonight_operator.systems.workloads import manifests, pods, rollout


async def read_secret_values(
    secrets: SecretStore, resource: EvenToNight, service: ServiceSpec
) -> dict[str, str]:
    """Return the Secret values that a service's new pods receive, keyed by ``secret/key``.

    Raises:
        SystemFaultError: A Secret or key is missing or invalid.
    """
    return await read_variables(secrets, resource, manifests.environment(resource, service))


async def read_variables(
    secrets: SecretStore, resource: EvenToNight, variables: Iterable[Variable]
) -> dict[str, str]:
    """Return the validated Secret values that the variables refer to, keyed by ``secret/key``."""
    accounts_by_secret = {account.secret: account for account in accounts(resource.spec)}
    values: dict[str, str] = {}
    for variable in variables:
        if variable.optional and not (await secrets.get(variable.secret) or {}).get(variable.key):
            continue
        if variable.secret:
            (value,) = await credentials(secrets, variable.secret, variable.key)
            if variable.secret in accounts_by_secret:
                accounts_by_secret[variable.secret].check(variable.key, value)
            values[f"{variable.secret}/{variable.key}"] = value
        if variable.ca_bundle is not None:
            (value,) = await credentials(secrets, variable.ca_bundle.secret, CA_KEY)
            values[f"{variable.ca_bundle.secret}/{CA_KEY}"] = value
    return values


class PodCredentials:
    """Checks whether pods still use credentials from before a rotation."""

    def __init__(self, resource: EvenToNight, kube: Kube, secrets: SecretStore) -> None:
        self._resource = resource
        self._kube = kube
        self._secrets = secrets

    async def are_current(self, secret: str) -> bool:
        """Return whether every pod that uses the Secret was started with its current data."""
        for service in self._resource.spec.services:
            reads = {variable.secret for variable in manifests.environment(self._resource, service)}
            if secret in reads and not await self._is_current(service):
                return False
        return True

    async def _is_current(self, service: ServiceSpec) -> bool:
        try:
            values = await read_secret_values(self._secrets, self._resource, service)
        except KubeError:
            raise
        except SystemFaultError:
            # New pods cannot start with invalid Secrets, so the old pods keep running.
            return False
        checksum = manifests.checksum(self._resource.metadata.uid, values)
        deployment = await self._kube.get("Deployment", service.name)
        if deployment is not None:
            desired = manifests.desired_pods(self._resource, service)
            rolled = rollout.compute_progress(service.name, deployment, desired)
            if not rolled.done or _checksum_of(deployment["spec"]["template"]) != checksum:
                return False
        # The Deployment status omits terminating pods, but they still serve requests.
        labels = manifests.pod_labels(self._resource, service)
        selector = ",".join(f"{key}={value}" for key, value in labels.items())
        return all(
            _checksum_of(pod) == checksum
            for pod in await self._kube.items("Pod", selector)
            if pods.belongs_to(pod, service.name) and not pods.has_ended(pod)
        )


def _checksum_of(pod: dict[str, Any]) -> str:
    annotations = pod["metadata"].get("annotations") or {}
    return str(annotations.get(manifests.CREDENTIALS, ""))
