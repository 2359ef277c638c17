"""Builds the managed systems (MongoDB, RabbitMQ, Keycloak, Secrets, workloads) of a resource."""

import hashlib
import json

from eventonight_operator.engine import declared
from eventonight_operator.engine.annotations import OWNER_GONE, PAUSED
from eventonight_operator.engine.backup_environment import without_mail
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.secretstore import accounts, references
from eventonight_operator.engine.system import System
from eventonight_operator.kube.client import Kube
from eventonight_operator.kube.installation_lister import KubeInstallationLister
from eventonight_operator.kube.scaling import KubeScaler
from eventonight_operator.kube.secrets import KubeSecrets
from eventonight_operator.spec import EvenToNight
from eventonight_operator.spec.backup_resources import RestoreStatus
from eventonight_operator.spec.update import UpdateStatus
from eventonight_operator.systems.credentials import Credentials
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.keycloak.client_secrets import ClientSecrets
from eventonight_operator.systems.mongodb import Mongo
from eventonight_operator.systems.rabbitmq import RabbitMQ
from eventonight_operator.systems.server_administrators import ServerAdministrators
from eventonight_operator.systems.volumes import VolumeClaims
from eventonight_operator.systems.workloads import Workloads
from eventonight_operator.systems.workloads.manifests import selector
from eventonight_operator.systems.workloads.pod_credentials import PodCredentials
from eventonight_operator.update import machine

FINALIZER = "eventonight.io/operator"


class Installation:
    """One generation of an EvenToNight resource and the systems that it configures."""

    def __init__(
        self, resource: EvenToNight, kube: Kube, restore: RestoreStatus | None = None
    ) -> None:
        self.resource = resource
        self.is_fenced = _is_fenced(restore)
        self._is_restored = _is_restored(restore)
        # Set when the spec has changed again. Pending actions of this generation are then skipped,
        # because they could delete objects that the new spec needs.
        self.is_superseded = False
        self.secrets = KubeSecrets(kube, selector(resource.metadata.name))
        spec = without_mail(resource.spec) if self.is_fenced else resource.spec
        self.references = frozenset(references(spec))
        self._declared = declared.servers_by_object(resource)
        self.servers = declared.servers(self._declared)
        self._lister = KubeInstallationLister(kube)
        pods = PodCredentials(resource, kube, self.secrets)
        self.workloads = Workloads(resource, kube, self.secrets, fenced=self.is_fenced)
        self.database = Mongo(
            spec.mongodb,
            self.secrets,
            namespace=resource.metadata.namespace,
            scaler=KubeScaler(kube, resource.metadata.uid),
            pods=pods,
        )
        self.volumes = VolumeClaims(spec.volumes, kube)
        self.broker = RabbitMQ(spec.messaging, spec.unsafe, self.secrets, pods=pods)
        self.keycloak = Keycloak(
            spec.identity,
            self.secrets,
            ClientSecrets(self.secrets, self.secrets, pods),
            branding=spec.branding,
        )
        self._administrators = ServerAdministrators(
            spec, self.secrets, database=self.database, broker=self.broker, keycloak=self.keycloak
        )
        self.credentials = Credentials(spec, self.secrets, pods, self._administrators)
        self.outside: dict[str, System] = {
            "mongodb": self.database,
            "rabbitmq": self.broker,
            "keycloak": self.keycloak,
        }
        self.systems: dict[str, System] = {
            self.credentials.name: self.credentials,
            **self.outside,
            self.workloads.name: self.workloads,
        }

    def matches(self, restore: RestoreStatus | None) -> bool:
        """Return whether the systems were built for this state of the fence."""
        return self.is_fenced == _is_fenced(restore) and self._is_restored == _is_restored(restore)

    def follow_update(self, stored: UpdateStatus | None) -> bool:
        """Set the workloads' image from ``status.update``. Return whether it changed."""
        state = machine.current(self.resource, stored)
        return self.workloads.use_release(machine.desired_image(state), machine.record(state))

    def others(self, system: System) -> list[System]:
        """Return all managed systems except the given one."""
        return [other for other in self.systems.values() if other is not system]

    @property
    def ownership(self) -> Ownership:
        """The helper that decides whether an object belongs to this resource or to another.

        Built on each access to pick up the ``owner-gone`` annotation, in which an administrator
        lists former owners that no longer exist.
        """
        metadata = self.resource.metadata
        return Ownership(
            f"{metadata.namespace}/{metadata.name}",
            metadata.uid,
            metadata.creation_timestamp,
            self._declared,
            self._lister,
            metadata.annotations.get(OWNER_GONE, "").replace(",", " ").split(),
            restored=self._is_restored,
        )

    @property
    def generation(self) -> int:
        """The resource's generation."""
        return self.resource.metadata.generation

    @property
    def interval(self) -> float:
        """Seconds between periodic reconcile passes."""
        return float(self.resource.spec.reconciliation.interval.removesuffix("s"))

    @property
    def paused(self) -> bool:
        """Whether reconciliation is paused by annotation."""
        value = self.resource.metadata.annotations.get(PAUSED)
        return value is not None and value.lower() != "false"

    def to_delete(self) -> list[str]:
        """Return the names of the external systems whose deletion policy is Delete."""
        spec = self.resource.spec
        policies = {
            "mongodb": spec.mongodb.deletion_policy,
            "rabbitmq": spec.messaging.deletion_policy,
            "keycloak": spec.identity.deletion_policy,
        }
        return [
            name
            for name, policy in policies.items()
            if (policy or spec.deletion_policy) == "Delete"
        ]

    async def credentials_hash(self) -> str:
        """Return a SHA-256 hash of the credentials that servers store, to detect changes."""
        spec = self.resource.spec
        names = [account.secret for account in accounts(spec)]
        names += [*self._administrators, *references(spec.identity.realm.mail)]
        data_by_secret = {name: dict(await self.secrets.get(name) or {}) for name in names}
        return hashlib.sha256(json.dumps(data_by_secret, sort_keys=True).encode()).hexdigest()


def _is_fenced(restore: RestoreStatus | None) -> bool:
    return restore is not None and restore.fenced


def _is_restored(restore: RestoreStatus | None) -> bool:
    return restore is not None and restore.fenced and restore.stores != "Unchanged"
