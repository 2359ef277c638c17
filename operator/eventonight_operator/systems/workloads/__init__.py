"""The services in Kubernetes: applied server-side, never against an autoscaler."""

import asyncio
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from eventonight_operator.engine.errors import ObjectRefusedError, SystemFaultError
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.ownership import Mark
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
from eventonight_operator.systems.workloads import (
    addresses,
    manifests,
    metrics_api,
    normal_form,
    pod_credentials,
    pod_reasons,
    pods,
    rollout,
)
from eventonight_operator.systems.workloads.flatten import flat
from eventonight_operator.systems.workloads.normal_form import NormalForms

Document = dict[str, Any]

NAME = "workloads"
SCALER = "HorizontalPodAutoscaler"
SCALES = "it sets the pods of {}; better say so by the service's autoscaling"
REACHED = "it has the labels of {}, so that requests reach it"
UNTOLD = "adds pods of {} by processor time alone, and takes none away"
REPLICAS = "spec.replicas"
CHILDREN = ("Service", SCALER, "PodDisruptionBudget", "Deployment")
MONITOR = "ServiceMonitor"
HANDOVER = "autoscaling-handover"
RESETS = 3


class Workloads:
    """Observes and changes the Kubernetes objects of a resource's services.

    Args:
        resource: the installation.
        kube: the API.
        secrets: where credentials live.
    """

    name = NAME
    marked = False

    def __init__(self, resource: EvenToNight, kube: Kube, secrets: SecretStore) -> None:
        self._resource = resource
        self._name = f"{resource.metadata.namespace}/{resource.metadata.name}"
        self._kube = kube
        self._secrets = secrets
        self._wanted: dict[Key, Document] = {}
        self._live: dict[Key, Document] = {}
        self._normal: dict[Key, Fields | None] = {}
        self._normal_forms = NormalForms(kube)
        self._unclear: dict[str, SystemFaultError] = {}
        self._pods: list[Document] = []
        self._scalers: dict[str, str] = {}
        self._adopted: frozenset[Key] = frozenset()
        self._unknown_hosts: Sequence[tuple[str, str]] = ()
        self._untold: Mapping[str, str] = {}

    async def desired(self) -> Objects:
        """Return every object that should be there, but Deployments that cannot be said now.

        Raises:
            SystemFaultError: the API server does not answer or refuses.
        """
        resource = self._resource
        found = dict[str, dict[str, str]]()
        self._unclear = {}
        for service in resource.spec.services:
            try:
                manifests.image_of(resource, service)
                found[service.name] = await pod_credentials.of_service(
                    self._secrets, resource, service
                )
            except KubeError:
                raise
            except SystemFaultError as error:
                self._unclear[service.name] = error
        documents = manifests.of_resource(resource, found, self._unclear)
        self._wanted = {(one["kind"], one["metadata"]["name"]): one for one in documents}
        return {key: flat(one) for key, one in self._wanted.items()}

    async def observe(self) -> Objects:
        """Return the objects that are there: those that are ours, and any of a desired name.

        Raises:
            SystemFaultError: the API server does not answer or refuses.
        """
        kinds = [*CHILDREN, MONITOR]
        lists = await asyncio.gather(*(self._list(kind) for kind in kinds))
        # Items of a list do not say what they are.
        everything = {
            (kind, one["metadata"]["name"]): {"apiVersion": KINDS[kind][0], "kind": kind, **one}
            for kind, found in zip(kinds, lists, strict=True)
            for one in found
        }
        self._scalers = self._foreign_scalers(everything)
        named = {*self._wanted, *(("Deployment", name) for name in self._unclear)}
        self._live = {
            key: one for key, one in everything.items() if key in named or self._is_ours(one)
        }
        there = [key for key in self._wanted if key in self._live]
        self._adopted = frozenset(key for key in there if not self._was_made(self._live[key]))
        self._wanted |= {key: manifests.without_owner(self._wanted[key]) for key in self._adopted}
        forms = await asyncio.gather(
            *(self._normal_forms.of(key, self._wanted[key], self._live[key]) for key in there)
        )
        self._normal = dict(zip(there, forms, strict=True))
        self._pods = await self._list_pods()
        self._unknown_hosts = await addresses.unknown(self._resource)
        self._untold = await metrics_api.trouble(self._resource, self._kube)
        return {
            key: normal_form.masked(flat(one), self._normal.get(key))
            for key, one in self._live.items()
        }

    def _foreign_scalers(self, everything: Mapping[Key, Document]) -> dict[str, str]:
        """Return the autoscalers of others, by the Deployment of ours whose pods each sets.

        These keep the number that they have, as neither side would ever give way.
        """
        found = {}
        for (kind, name), one in everything.items():
            if kind != SCALER or (kind, name) in self._wanted or self._is_ours(one):
                continue
            target = one["spec"]["scaleTargetRef"]
            key = target["kind"], target["name"]
            replicas = everything.get(key, {}).get("spec", {}).get("replicas")
            # Of none, an autoscaler makes none.
            if key in self._wanted and replicas:
                found[target["name"]] = name
                self._wanted[key]["spec"]["replicas"] = replicas
        return found

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:  # noqa: ARG002 - owner references are this system's inventory
        """Return the steps from observed to desired; fields that others added are taken out."""
        desired = {**desired, **{key: flat(self._wanted[key]) for key in self._adopted}}
        expected = {
            key: normal_form.expected(fields, self._normal.get(key), observed.get(key, {}))
            for key, fields in desired.items()
        }
        for service in self._scalers:
            key = "Deployment", service
            expected[key] = {**expected[key], REPLICAS: observed.get(key, {}).get(REPLICAS)}
        kept = {*desired, *(("Deployment", name) for name in self._unclear)}
        gone = [key for key in observed if key not in kept and self._was_made(self._live[key])]
        return [
            *diff(NAME, expected, observed),
            *(_delete(key) for key in sorted(gone)),
            *(
                Action(NAME, "blocked", "Deployment", name, (error.message,), reason=error.reason)
                for name, error in self._unclear.items()
            ),
            *self._notices(),
        ]

    def _notices(self) -> Iterator[Action]:
        """Yield what holds nothing up, and people should know."""
        for name, service in self._strangers():
            yield _notice("Pod", name, "is not declared", REACHED.format(service))
        for service, scaler in self._scalers.items():
            yield _notice(SCALER, scaler, "is not declared", SCALES.format(service))
        for service, words in self._untold.items():
            yield _notice(SCALER, service, UNTOLD.format(service), words)
        for field, host in self._unknown_hosts:
            yield _notice("address", field, f"the host name {host} is not known")

    def _strangers(self) -> Iterator[tuple[str, str]]:
        """Yield the pods of others that have a service's labels, each with the service."""
        for service in self._resource.spec.services:
            labels = manifests.pod_labels(self._resource, service).items()
            for pod in self._pods:
                named = labels <= (pod["metadata"].get("labels") or {}).items()
                if named and not pods.is_of(pod, service.name) and not pods.has_ended(pod):
                    yield pod["metadata"]["name"], service.name

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:  # noqa: ARG002 - owner references are this system's inventory
        """Return the steps that remove what was made; what was adopted stays."""
        return [_delete(key) for key in sorted(observed) if self._was_made(self._live[key])]

    def declared_entries(self) -> frozenset[str]:
        """Return what was adopted: what was made in the cluster names its owner."""
        return frozenset(entry(NAME, *key) for key in self._adopted)

    def marks(self, observed: Objects) -> Mapping[str, Mark | None]:  # noqa: ARG002 - owner references are in the objects themselves
        """Return whose the desired objects are, by their owner references."""
        owners = {key: self._owners(self._live[key]) for key in self._wanted if key in self._live}
        return {entry(NAME, *key): next(iter(owners.get(key, [])), None) for key in self._wanted}

    def unit(self, claim: str) -> str:
        """Return that each object stands for itself."""
        return claim

    def owning_entry(self, action: Action) -> str | None:
        """Return the object itself."""
        return entry(NAME, action.kind, action.name)

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:  # noqa: ARG002 - owner references are this system's inventory
        """Return the desired objects that are there and not ours."""
        return frozenset(
            entry(NAME, *key)
            for key in self._wanted
            if key in observed and not self._is_ours(self._live[key], past=True)
        )

    def health(self, observed: Objects) -> SystemHealth:  # noqa: ARG002 - the status is in the objects themselves
        """Return how many services have all their pods."""
        return rollout.health(self._rollouts())

    def _rollouts(self) -> list[rollout.Rollout]:
        return [
            rollout.of_deployment(
                one.name,
                self._live.get(("Deployment", one.name)),
                manifests.wanted_pods(self._resource, one),
                pod_reasons.of_pods(self._pods, one.name),
            )
            for one in self._resource.spec.services
        ]

    def pods(self) -> int:
        """Return how many pods were there at the last look."""
        names = {one.name for one in self._resource.spec.services}
        found = [
            one
            for (kind, name), one in self._live.items()
            if kind == "Deployment" and name in names
        ]
        return sum(int((one.get("status") or {}).get("replicas", 0)) for one in found)

    async def check(self, action: Action) -> None:
        """Refuse nothing: no step here needs an account."""

    async def apply(self, action: Action) -> None:
        """Do one step; doing it again changes nothing.

        Raises:
            ObjectRefusedError: the API server refuses this object.
            SystemFaultError: the API server does not answer.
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
                words = "monitoring.serviceMonitor: the cluster knows no ServiceMonitor"
                raise ObjectRefusedError("InvalidReference", words) from error
            raise ObjectRefusedError("ObjectRefused", error.message) from error

    async def _put(self, key: Key) -> None:
        document = self._wanted[key]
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
        """Replace an object by its normal form, whoever writes to it meanwhile."""
        for number in range(RESETS):
            if live is None:
                return
            try:
                await self._kube.update(normal_form.whole(document, live))
            except KubeError as error:
                if error.status != CONFLICT or number + 1 == RESETS:
                    raise
                live = await self._kube.get(document["kind"], document["metadata"]["name"])
            else:
                return

    async def _hand_over(self, live: Document | None) -> None:
        """Keep the number of pods when it stops being ours: else it would fall back to one."""
        if live is None or not _owns_replicas(live):
            return
        kept: Document = {
            "apiVersion": live["apiVersion"],
            "kind": live["kind"],
            "metadata": {"name": live["metadata"]["name"]},
            "spec": {"replicas": live["spec"]["replicas"]},
        }
        await self._kube.apply(kept, manager=HANDOVER)

    async def _list_pods(self) -> list[Document]:
        """Return the services' pods; where they may not be seen, they tell nothing."""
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
        """Tell whether this resource made or adopted an object.

        Args:
            document: the object.
            past: whether a resource of this name that is gone will do, as what it left behind is
                about to be collected.
        """
        own = self._resource.metadata
        return any(
            one.uid == own.uid or (past and one.name == self._name)
            for one in self._owners(document)
        )

    def _was_made(self, document: Document) -> bool:
        """Tell whether a resource of this name made an object: Kubernetes deletes it with that."""
        return any(one.made and one.name == self._name for one in self._owners(document))

    def _owners(self, document: Document) -> list[Mark]:
        """Return the resources that made an object, or the one that adopted it."""
        metadata = document["metadata"]
        namespace = self._resource.metadata.namespace
        found = [
            Mark(f"{namespace}/{one['name']}", one["uid"], made=True)
            for one in metadata.get("ownerReferences") or []
            if one["kind"] == KIND
        ]
        adopter = (metadata.get("annotations") or {}).get(manifests.ADOPTED_BY, "")
        name, _, uid = adopter.partition("/")
        return found or ([Mark(f"{namespace}/{name}", uid)] if uid else [])


def _owns_replicas(live: Mapping[str, Any]) -> bool:
    return any(
        one.get("manager") == MANAGER and "f:replicas" in one.get("fieldsV1", {}).get("f:spec", {})
        for one in live["metadata"].get("managedFields") or []
    )


def _notice(kind: str, name: str, *words: str) -> Action:
    return Action(NAME, "notice", kind, name, words)


def _delete(key: Key) -> Action:
    return Action(NAME, "delete", *key)
