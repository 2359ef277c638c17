"""Reconciles the services' Kubernetes objects using server-side apply."""

import asyncio
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import product
from typing import Any

from msgspec.structs import replace

from eventonight_operator.engine.errors import ObjectRejectedError, SystemFaultError
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.ownership import OwnerMarker
from eventonight_operator.engine.plan import Action, Fields, Key, Objects, diff
from eventonight_operator.engine.secretstore import SecretStore
from eventonight_operator.kube.client import (
    CONFLICT,
    FORBIDDEN,
    KINDS,
    MANAGER,
    NOT_FOUND,
    UNAVAILABLE,
    Kube,
    KubeError,
)
from eventonight_operator.spec import KIND, EvenToNight
from eventonight_operator.spec.update import UpdateRecord
from eventonight_operator.systems.workloads import (
    backup_manifests,
    dns_check,
    manifests,
    metrics_api,
    normal_form,
    pod_credentials,
    pod_failures,
    pods,
    rollout,
)
from eventonight_operator.systems.workloads.flatten import flat
from eventonight_operator.systems.workloads.normal_form import NormalForms

Document = dict[str, Any]

NAME = "workloads"
SCALER = "HorizontalPodAutoscaler"
FOREIGN_SCALER_NOTICE = "it scales {}; set the service's externalAutoscaler field"
FOREIGN_POD_NOTICE = "it has the labels of {} and receives its traffic"
NO_METRICS_NOTICE = "scales {} up on CPU only and cannot scale down"
REPLICAS = "spec.replicas"
CHILDREN = ("Service", SCALER, "PodDisruptionBudget", "Deployment")
MONITOR = "ServiceMonitor"
HANDOVER = "autoscaling-handover"
REPLACE_ATTEMPTS = 3


class Workloads:
    """Reconciles the Deployments, Services, autoscalers and disruption budgets of a resource."""

    name = NAME
    uses_markers = False

    def __init__(
        self, resource: EvenToNight, kube: Kube, secrets: SecretStore, *, fenced: bool = False
    ) -> None:
        self._fenced = fenced
        self._update_record = UpdateRecord()
        self._resource = resource
        self._name = f"{resource.metadata.namespace}/{resource.metadata.name}"
        self._kube = kube
        self._secrets = secrets
        self._manifests: dict[Key, Document] = {}
        self._live: dict[Key, Document] = {}
        self._normal: dict[Key, Fields | None] = {}
        self._normal_forms = NormalForms(kube)
        self._config_errors: dict[str, SystemFaultError] = {}
        self._pods: list[Document] = []
        self._scalers: dict[str, str] = {}
        self._adopted: frozenset[Key] = frozenset()
        self._unknown_hosts: Sequence[tuple[str, str]] = ()
        self._metrics_errors: Mapping[str, str] = {}

    @property
    def resource(self) -> EvenToNight:
        """The resource, with the running image as ``defaults.image``."""
        return self._resource

    def use_release(self, image: str, record: UpdateRecord) -> bool:
        """Set the running image and the update state to back up. Return whether either changed."""
        spec = self._resource.spec
        defaults = replace(spec.defaults, image=image or None)
        self._resource = replace(self._resource, spec=replace(spec, defaults=defaults))
        is_changed = defaults != spec.defaults or record != self._update_record
        self._update_record = record
        return is_changed

    async def desired(self) -> Objects:
        """Return the desired objects, omitting Deployments that lack an image or valid Secrets.

        Raises:
            SystemFaultError: A Kubernetes API request failed.
        """
        resource = self._resource
        credentials = dict[str, dict[str, str]]()
        self._config_errors = {}
        for service in resource.spec.services:
            try:
                manifests.image_of(resource, service)
                credentials[service.name] = await pod_credentials.read_secret_values(
                    self._secrets, resource, service
                )
            except KubeError:
                raise
            except SystemFaultError as error:
                self._config_errors[service.name] = error
        documents = manifests.build_all(resource, credentials, self._config_errors)
        if self._fenced:
            # Without Deployments, neither an autoscaler nor `kubectl scale` can start a service.
            documents = [document for document in documents if document["kind"] == "Service"]
        else:
            documents += await self._backup_agent()
        self._manifests = {
            (document["kind"], document["metadata"]["name"]): document for document in documents
        }
        return {key: flat(manifest) for key, manifest in self._manifests.items()}

    async def _backup_agent(self) -> list[Document]:
        backup = self._resource.spec.backup
        if backup is None:
            return []
        try:
            return await backup_manifests.agent(
                self._resource, backup, self._secrets, self._update_record
            )
        except KubeError:
            raise
        except SystemFaultError as error:
            self._config_errors[backup_manifests.AGENT] = error
            return []

    async def observe(self) -> Objects:
        """Read the Kubernetes objects that the resource owns or that have a desired name.

        Raises:
            SystemFaultError: A Kubernetes API request failed.
        """
        kinds = [*CHILDREN, MONITOR]
        lists = await asyncio.gather(*(self._list(kind) for kind in kinds))
        # Items in a Kubernetes list response may lack apiVersion and kind.
        all_objects = {
            (kind, item["metadata"]["name"]): {"apiVersion": KINDS[kind][0], "kind": kind, **item}
            for kind, items in zip(kinds, lists, strict=True)
            for item in items
        }
        self._scalers = self._foreign_scalers(all_objects)
        named = {*self._manifests, *(("Deployment", name) for name in self._config_errors)}
        self._live = {
            key: document
            for key, document in all_objects.items()
            if key in named or self._is_ours(document)
        }
        existing = [key for key in self._manifests if key in self._live]
        self._adopted = frozenset(key for key in existing if not self._was_created(self._live[key]))
        self._manifests |= {
            key: manifests.without_owner(self._manifests[key]) for key in self._adopted
        }
        forms = await asyncio.gather(
            *(
                self._normal_forms.get(key, self._manifests[key], self._live[key])
                for key in existing
            )
        )
        self._normal = dict(zip(existing, forms, strict=True))
        # The only pods that the resource owns directly are the canaries of an update.
        self._pods = [pod for pod in await self._list_pods() if not self._was_created(pod)]
        self._unknown_hosts = await dns_check.unresolvable_hosts(self._resource)
        self._metrics_errors = await metrics_api.errors_by_service(self._resource, self._kube)
        return {
            key: normal_form.masked(flat(document), self._normal.get(key))
            for key, document in self._live.items()
        }

    def _foreign_scalers(self, all_objects: Mapping[Key, Document]) -> dict[str, str]:
        """Map each managed Deployment to the undeclared autoscaler that scales it, if any.

        These Deployments keep their current replica count, so that the operator does not fight the
        autoscaler.
        """
        services = self._resource.spec.services
        delegated = {service.name for service in services if service.external_autoscaler}
        autoscalers = {}
        for (kind, name), document in all_objects.items():
            if kind != SCALER or (kind, name) in self._manifests or self._is_ours(document):
                continue
            target = document["spec"]["scaleTargetRef"]
            key = target["kind"], target["name"]
            replicas = all_objects.get(key, {}).get("spec", {}).get("replicas")
            # An autoscaler never scales up from zero, so the operator restores that case.
            if key in self._manifests and replicas and target["name"] not in delegated:
                autoscalers[target["name"]] = name
                self._manifests[key]["spec"]["replicas"] = replicas
        return autoscalers

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:  # noqa: ARG002 - Required by System.
        """Return the actions that update the workloads, including removing undeclared fields."""
        desired = {**desired, **{key: flat(self._manifests[key]) for key in self._adopted}}
        expected = {
            key: normal_form.expected(fields, self._normal.get(key), observed.get(key, {}))
            for key, fields in desired.items()
        }
        for service in self._scalers:
            key = "Deployment", service
            expected[key] = {**expected[key], REPLICAS: observed.get(key, {}).get(REPLICAS)}
        retained = {*desired, *product(("Deployment", "Service"), self._config_errors)}
        obsolete = [
            key for key in observed if key not in retained and self._was_created(self._live[key])
        ]
        return [
            *diff(NAME, expected, observed),
            *(_delete(key) for key in sorted(obsolete)),
            *(
                Action(NAME, "blocked", "Deployment", name, (error.message,), reason=error.reason)
                for name, error in self._config_errors.items()
                # BackupsHealthy reports the agent's errors, so that they block no update.
                if name != backup_manifests.AGENT
            ),
            *self._notices(),
        ]

    def _notices(self) -> Iterator[Action]:
        """Yield warnings about problems that the operator reports but does not fix.

        These are undeclared pods and autoscalers, unavailable external metrics, and host names that
        do not resolve.
        """
        for name, service in self._foreign_pods():
            yield _notice("Pod", name, "is not declared", FOREIGN_POD_NOTICE.format(service))
        for service, scaler in self._scalers.items():
            yield _notice(SCALER, scaler, "is not declared", FOREIGN_SCALER_NOTICE.format(service))
        for service, message in self._metrics_errors.items():
            yield _notice(SCALER, service, NO_METRICS_NOTICE.format(service), message)
        for field, host in self._unknown_hosts:
            yield _notice("address", field, f"the host name {host} cannot be resolved")

    def _foreign_pods(self) -> Iterator[tuple[str, str]]:
        """Yield (pod, service) names for unmanaged pods that match a service's selector."""
        for service in self._resource.spec.services:
            labels = manifests.pod_labels(self._resource, service).items()
            for pod in self._pods:
                named = labels <= (pod["metadata"].get("labels") or {}).items()
                if named and not pods.belongs_to(pod, service.name) and not pods.has_ended(pod):
                    yield pod["metadata"]["name"], service.name

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:  # noqa: ARG002 - Required by System.
        """Return the actions that delete created Kubernetes objects. Adopted ones are retained."""
        return [_delete(key) for key in sorted(observed) if self._was_created(self._live[key])]

    def declared_entries(self) -> frozenset[str]:
        """Return the IDs of the pre-existing Kubernetes objects to list in ``status.inventory``.

        Objects that the operator created are not listed, because owner references identify them.
        """
        return frozenset(entry(NAME, *key) for key in self._adopted)

    def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:  # noqa: ARG002 - Required by System.
        """Return each desired object's owner, from its owner reference or adoption annotation."""
        owners = {
            key: self._owners(self._live[key]) for key in self._manifests if key in self._live
        }
        return {entry(NAME, *key): next(iter(owners.get(key, [])), None) for key in self._manifests}

    def marker_entry(self, entry_id: str) -> str:
        """Return the ID of the object that stores the ownership record for the given object.

        Every Kubernetes object names its owner in its own metadata, so this is ``entry_id`` itself.
        """
        return entry_id

    def owning_entry(self, action: Action) -> str | None:
        """Return the inventory entry of the Kubernetes object that an action affects."""
        return entry(NAME, action.kind, action.name)

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:  # noqa: ARG002 - Required by System.
        """Return the entries of desired objects that exist but are not owned by the resource."""
        return frozenset(
            entry(NAME, *key)
            for key in self._manifests
            if key in observed and not self._is_ours(self._live[key], past=True)
        )

    def health(self, observed: Objects) -> SystemHealth:  # noqa: ARG002 - Required by System.
        """Return the combined rollout health of all services."""
        if self._fenced:
            message = "the services do not run while the installation is fenced"
            return SystemHealth(
                0, len(self._resource.spec.services), "Fenced", message, working=False
            )
        return rollout.health(self._rollouts())

    def _rollouts(self) -> list[rollout.Rollout]:
        return [
            rollout.compute_progress(
                service.name,
                self._live.get(("Deployment", service.name)),
                manifests.desired_pods(self._resource, service),
                pod_failures.latest_failure(self._pods, service.name),
            )
            for service in self._resource.spec.services
        ]

    def pods(self) -> int:
        """Return the total number of service pods at the last observation."""
        names = {service.name for service in self._resource.spec.services}
        deployments = [
            document
            for (kind, name), document in self._live.items()
            if kind == "Deployment" and name in names
        ]
        return sum(
            int((deployment.get("status") or {}).get("replicas", 0)) for deployment in deployments
        )

    async def check(self, action: Action) -> None:
        """Do nothing, because workload actions need no dry-run validation."""

    async def apply(self, action: Action) -> None:
        """Apply or delete one Kubernetes object.

        Raises:
            ObjectRejectedError: The API server rejected the object.
            SystemFaultError: The API server is unavailable.
        """
        key = action.kind, action.name
        try:
            if action.verb == "delete":
                await self._kube.delete(*key)
            else:
                await self._put(key)
        except KubeError as error:
            if error.status in UNAVAILABLE:
                raise
            if error.status == NOT_FOUND and action.kind == MONITOR:
                message = "monitoring.serviceMonitor: the ServiceMonitor CRD is not installed"
                raise ObjectRejectedError("InvalidReference", message) from error
            raise ObjectRejectedError("ObjectRefused", error.message) from error

    async def _put(self, key: Key) -> None:
        document = self._manifests[key]
        live = self._live.get(key)
        normal = self._normal.get(key)
        if (
            live is not None
            and normal is not None
            and normal_form.has_foreign_fields(flat(document), normal, flat(live))
        ):
            await self._reset(document, live)
        if key[0] == "Deployment" and "replicas" not in document["spec"]:
            await self._hand_over(live)
        await self._kube.apply(document)

    async def _reset(self, document: Document, live: Document | None) -> None:
        """Replace an object to remove undeclared fields, retrying on update conflicts."""
        for number in range(REPLACE_ATTEMPTS):
            if live is None:
                return
            try:
                await self._kube.update(normal_form.replacement(document, live))
            except KubeError as error:
                if error.status != CONFLICT or number + 1 == REPLACE_ATTEMPTS:
                    raise
                live = await self._kube.get(document["kind"], document["metadata"]["name"])
            else:
                return

    async def _hand_over(self, live: Document | None) -> None:
        """Transfer ``spec.replicas`` to another field manager when autoscaling is enabled.

        Otherwise, omitting the field from server-side apply would reset it to 1.
        """
        if live is None or not _owns_replicas(live):
            return
        replicas_only: Document = {
            "apiVersion": live["apiVersion"],
            "kind": live["kind"],
            "metadata": {"name": live["metadata"]["name"]},
            "spec": {"replicas": live["spec"]["replicas"]},
        }
        await self._kube.apply(replicas_only, manager=HANDOVER)

    async def _list_pods(self) -> list[Document]:
        """List the service pods, or return an empty list if RBAC forbids it."""
        labels = manifests.selector(self._resource.metadata.name)
        selector = ",".join(f"{key}={value}" for key, value in labels.items())
        try:
            return await self._kube.items("Pod", selector)
        except KubeError as error:
            if error.status == FORBIDDEN:
                return []
            raise

    async def _list(self, kind: str) -> list[Document]:
        try:
            return await self._kube.items(kind)
        except KubeError as error:
            if error.status == NOT_FOUND and kind == MONITOR:
                return []
            raise

    def _is_ours(self, document: Document, *, past: bool = False) -> bool:
        """Return whether this resource created or adopted a Kubernetes object.

        Args:
            document: The Kubernetes object.
            past: Also accept a deleted resource with the same name, whose objects are about to be
                garbage collected.
        """
        own = self._resource.metadata
        return any(
            owner.uid == own.uid or (past and owner.name == self._name)
            for owner in self._owners(document)
        )

    def _was_created(self, document: Document) -> bool:
        """Return whether an object has an owner reference to a resource with this name."""
        return any(owner.made and owner.name == self._name for owner in self._owners(document))

    def _owners(self, document: Document) -> list[OwnerMarker]:
        """Return an object's owners from its owner references or its adoption annotation."""
        metadata = document["metadata"]
        namespace = self._resource.metadata.namespace
        owners = [
            OwnerMarker(f"{namespace}/{owner['name']}", owner["uid"], made=True)
            for owner in metadata.get("ownerReferences") or []
            if owner["kind"] == KIND
        ]
        adopter = (metadata.get("annotations") or {}).get(manifests.ADOPTED_BY, "")
        name, _, uid = adopter.partition("/")
        return owners or ([OwnerMarker(f"{namespace}/{name}", uid)] if uid else [])


def _owns_replicas(live: Mapping[str, Any]) -> bool:
    return any(
        field_set.get("manager") == MANAGER
        and "f:replicas" in field_set.get("fieldsV1", {}).get("f:spec", {})
        for field_set in live["metadata"].get("managedFields") or []
    )


def _notice(kind: str, name: str, *details: str) -> Action:
    return Action(NAME, "notice", kind, name, details)


def _delete(key: Key) -> Action:
    return Action(NAME, "delete", *key)
