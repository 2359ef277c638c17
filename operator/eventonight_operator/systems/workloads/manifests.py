"""Builds the Deployment, Service, disruption budget and autoscaler manifests of each service."""

import hashlib
import hmac
import json
from collections.abc import Collection, Iterable, Mapping
from typing import Any

import msgspec

from eventonight_operator.engine.environment import (
    CA_DIRECTORY,
    CaBundle,
    Variable,
    ca_bundles_of,
    variables_for,
)
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.secretstore import accepted_secret
from eventonight_operator.kube.client import KINDS
from eventonight_operator.runtime.ca_bundles import CA_KEY
from eventonight_operator.spec import EvenToNight, ServiceSpec
from eventonight_operator.spec.services import Resources
from eventonight_operator.systems.workloads import autoscaler, pod_settings

Document = dict[str, Any]

PART_OF = "eventonight"
MANAGED_BY = "eventonight-operator"
APPLIED = "eventonight.io/applied"
# Annotation with the name and UID of the resource that adopted a pre-existing object.
ADOPTED_BY = "eventonight.io/adopted-by"
CREDENTIALS = "eventonight.io/credentials"
METRICS_PATH = "/metrics"
# Directory in which the Keycloak client secrets are mounted in service pods.
CLIENT_SECRETS = "/var/run/eventonight/client-secrets"
LEGAL_DIRECTORY = "/var/run/eventonight/legal"
USER = 10_001
# A terminating pod keeps serving for this long, closing each connection after its response. This
# covers the gateway's five-second idle timeout and the update of kube-proxy, which has needed more
# than 10 s on a node that was busy with a rollout.
LINGER_SECONDS = 25
DRAIN_SECONDS = 15
GRACE_SECONDS = LINGER_SECONDS + DRAIN_SECONDS + 10
# The drivers have no DNS timeout. With the default ndots of 5, every search domain is tried first,
# and one lost packet can delay a lookup by 30 seconds.
DNS = {"ndots": "2", "timeout": "2", "attempts": "3"}
PROGRESS_SECONDS = 180
# If all services start together on one busy node, ticketing can need more than two minutes.
START_SECONDS = 300
HISTORY = 3


def selector(resource: str) -> dict[str, str]:
    """Return the labels shared by all objects created for a resource."""
    return {
        "app.kubernetes.io/part-of": PART_OF,
        "app.kubernetes.io/instance": resource,
        "app.kubernetes.io/managed-by": MANAGED_BY,
    }


def desired_pods(resource: EvenToNight, service: ServiceSpec) -> int:
    """Return a service's fixed replica count, or its minimum if it is autoscaled."""
    if service.autoscaling is not None:
        return service.autoscaling.min_replicas
    if service.external_autoscaler:
        return 1
    default = resource.spec.defaults.replicas
    return default if service.replicas is None else service.replicas


def image_of(resource: EvenToNight, service: ServiceSpec) -> str:
    """Return the container image of a service.

    Raises:
        SystemFaultError: Neither the service nor the defaults specify an image.
    """
    image = service.image or resource.spec.defaults.image
    if not image:
        raise SystemFaultError(
            "InvalidReference",
            f"services[{service.name}].image: expected an image here or in defaults.image",
        )
    return image


def environment(resource: EvenToNight, service: ServiceSpec) -> list[Variable]:
    """Return the environment of a service's pods."""
    variables = variables_for(
        resource.spec,
        service.name,
        address=lambda peer: f"http://{peer.name}:{peer.port}",
        namespace=resource.metadata.namespace,
    )
    extra = {
        "BIND": "0.0.0.0",  # noqa: S104 - Listens inside the pod's network namespace.
        "LINGER_SECONDS": str(LINGER_SECONDS),
        "DRAIN_SECONDS": str(DRAIN_SECONDS),
    }
    if _client_secret(variables):
        extra["CLIENT_SECRET_FOLDER"] = CLIENT_SECRETS
    return [*variables, *(Variable(name, value) for name, value in extra.items())]


def build_all(
    resource: EvenToNight,
    credentials: Mapping[str, Mapping[str, str]],
    skipped: Collection[str] = (),
) -> list[Document]:
    """Return the manifests of all desired Kubernetes objects in creation order.

    Args:
        resource: The EvenToNight resource.
        credentials: Secret values by service. Their checksum triggers a rollout on change.
        skipped: Services whose Deployment is omitted because of a configuration error.

    Raises:
        SystemFaultError: A service has no image.
    """
    documents: list[Document] = []
    for service in resource.spec.services:
        documents.append(build_service(resource, service))
        if service.autoscaling is not None:
            documents.append(_autoscaler(resource, service))
        if _has_budget(resource, service):
            documents.append(_budget(resource, service))
        if service.name not in skipped:
            credentials_hash = checksum(resource.metadata.uid, credentials.get(service.name, {}))
            documents.append(_deployment(resource, service, credentials_hash))
    if resource.spec.monitoring.service_monitor:
        documents.append(_monitor(resource))
    return [with_hash(document) for document in documents]


def checksum(key: str, values: Mapping[str, str]) -> str:
    """Return an HMAC of the credentials, which detects changes without revealing them."""
    text = json.dumps(dict(values), sort_keys=True).encode()
    return hmac.new(key.encode(), text, hashlib.sha256).hexdigest()[:16]


def with_hash(document: Document) -> Document:
    """Annotate a manifest with its hash, so that removing a field is detected as a change."""
    text = json.dumps(document, sort_keys=True).encode()
    document["metadata"]["annotations"] = {APPLIED: hashlib.sha256(text).hexdigest()[:16]}
    return document


def without_owner(document: Document) -> Document:
    """Replace the owner reference with an adoption annotation to prevent garbage collection."""
    metadata = dict(document["metadata"])
    annotations = dict(metadata["annotations"])
    for owner in metadata.pop("ownerReferences", []):
        annotations[ADOPTED_BY] = f"{owner['name']}/{owner['uid']}"
    return {**document, "metadata": {**metadata, "annotations": annotations}}


def owned_object(kind: str, resource: EvenToNight, name: str, spec: Document) -> Document:
    """Return the manifest of an object that the resource owns."""
    owner = {
        "apiVersion": resource.api_version,
        "kind": resource.kind,
        "name": resource.metadata.name,
        "uid": resource.metadata.uid,
        "controller": True,
        "blockOwnerDeletion": True,
    }
    return {
        "apiVersion": KINDS[kind][0],
        "kind": kind,
        "metadata": {
            "name": name,
            "labels": {"app.kubernetes.io/name": name, **selector(resource.metadata.name)},
            "ownerReferences": [owner],
        },
        "spec": spec,
    }


def pod_labels(resource: EvenToNight, service: ServiceSpec) -> dict[str, str]:
    """Return the labels of a service's pods."""
    return {"app.kubernetes.io/name": service.name, **selector(resource.metadata.name)}


def build_service(resource: EvenToNight, service: ServiceSpec) -> Document:
    """Return the Kubernetes Service of a component."""
    port = {"name": "http", "port": service.port, "targetPort": "http", "appProtocol": "http"}
    spec = {"selector": pod_labels(resource, service), "ports": [port]}
    return owned_object("Service", resource, service.name, spec)


def _has_budget(resource: EvenToNight, service: ServiceSpec) -> bool:
    return (
        service.pod_disruption_budget is not None
        or service.external_autoscaler
        or desired_pods(resource, service) > 1
    )


def _budget(resource: EvenToNight, service: ServiceSpec) -> Document:
    budget = service.pod_disruption_budget
    limit = {"minAvailable": budget.min_available if budget else 1}
    if budget is None and service.external_autoscaler:
        # The service may have only one pod, and minAvailable would then block node drains.
        limit = {"maxUnavailable": 1}
    spec = {
        **limit,
        "selector": {"matchLabels": pod_labels(resource, service)},
        "unhealthyPodEvictionPolicy": "AlwaysAllow",
    }
    return owned_object("PodDisruptionBudget", resource, service.name, spec)


def _autoscaler(resource: EvenToNight, service: ServiceSpec) -> Document:
    spec = autoscaler.spec_of(resource.metadata.name, service)
    return owned_object("HorizontalPodAutoscaler", resource, service.name, spec)


def _monitor(resource: EvenToNight) -> Document:
    spec = {
        "selector": {"matchLabels": selector(resource.metadata.name)},
        "endpoints": [{"port": "http", "path": METRICS_PATH}],
    }
    return owned_object("ServiceMonitor", resource, resource.metadata.name, spec)


def _deployment(resource: EvenToNight, service: ServiceSpec, credentials_hash: str) -> Document:
    labels = pod_labels(resource, service)
    spec: Document = {
        "selector": {"matchLabels": labels},
        "revisionHistoryLimit": HISTORY,
        "progressDeadlineSeconds": PROGRESS_SECONDS,
        "strategy": {
            "type": "RollingUpdate",
            "rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0},
        },
        "template": {
            "metadata": {"labels": labels, "annotations": {CREDENTIALS: credentials_hash}},
            "spec": _pod(resource, service),
        },
    }
    if service.pod is not None:
        pod_settings.customize(spec["template"], service.pod)
    if service.autoscaling is None and not service.external_autoscaler:
        spec["replicas"] = desired_pods(resource, service)
    return owned_object("Deployment", resource, service.name, spec)


def _pod(resource: EvenToNight, service: ServiceSpec) -> Document:
    pod = restricted_pod(resource, service, environment(resource, service))
    pod["containers"][0] |= {
        "command": ["python", "-m", "services"],
        "args": ["run", service.name],
        "ports": [{"name": "http", "containerPort": service.port}],
        "startupProbe": probe("/health/live", period=2, failures=START_SECONDS // 2),
        "livenessProbe": probe("/health/live", period=10, failures=6),
        "readinessProbe": probe("/health/serving", period=5, failures=3),
    }
    legal = resource.spec.legal
    if legal and legal.config_map_name and "host" in service.needs:
        _mount_legal_texts(pod, legal.config_map_name)
    return pod


def _mount_legal_texts(pod: Document, config_map_name: str) -> None:
    """Mount the ConfigMap. It is optional, so that missing texts do not stop the web app."""
    source = {"name": config_map_name, "optional": True}
    pod["volumes"].append({"name": "legal", "configMap": source})
    container = pod["containers"][0]
    mount = {"name": "legal", "mountPath": LEGAL_DIRECTORY, "readOnly": True}
    container["volumeMounts"].append(mount)
    container["env"].append({"name": "LEGAL_DIRECTORY", "value": LEGAL_DIRECTORY})


def restricted_pod(
    resource: EvenToNight, service: ServiceSpec, variables: list[Variable]
) -> Document:
    """Return a pod spec, without a command, that meets the restricted Pod Security Standard."""
    labels = pod_labels(resource, service)
    defaults = resource.spec.defaults
    spread = {
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": labels},
    }
    pod: Document = {
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "dnsConfig": {"options": [{"name": name, "value": value} for name, value in DNS.items()]},
        "terminationGracePeriodSeconds": GRACE_SECONDS,
        "securityContext": {
            "runAsNonRoot": True,
            "runAsUser": USER,
            "runAsGroup": USER,
            "fsGroup": USER,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "topologySpreadConstraints": [spread],
        "containers": [_container(resource, service, variables)],
        "volumes": [{"name": "tmp", "emptyDir": {"sizeLimit": "256Mi"}}],
    }
    bundles = ca_bundles_of(variables)
    client_secret = _client_secret(variables)
    if bundles:
        pod["volumes"].append(_ca_volume(bundles))
    if client_secret:
        pod["volumes"].append(_client_secrets(client_secret))
    if defaults.image_pull_secrets:
        pod["imagePullSecrets"] = [{"name": secret.name} for secret in defaults.image_pull_secrets]
    return pod


def _container(resource: EvenToNight, service: ServiceSpec, variables: list[Variable]) -> Document:
    defaults = resource.spec.defaults
    return {
        "name": service.name,
        "image": image_of(resource, service),
        "imagePullPolicy": defaults.image_pull_policy,
        "env": [_variable(variable) for variable in variables],
        "resources": _amounts(service.resources or defaults.resources),
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        },
        "volumeMounts": _mounts(variables),
    }


def _mounts(variables: list[Variable]) -> list[Document]:
    mounts: list[Document] = [{"name": "tmp", "mountPath": "/tmp"}]  # noqa: S108 - An emptyDir volume.
    if ca_bundles_of(variables):
        mounts.append({"name": "authorities", "mountPath": CA_DIRECTORY, "readOnly": True})
    if _client_secret(variables):
        mounts.append({"name": "client-secrets", "mountPath": CLIENT_SECRETS, "readOnly": True})
    return mounts


def _ca_volume(bundles: list[CaBundle]) -> Document:
    """Return the projected volume with one CA bundle file per dependency."""
    items = [(bundle.secret, {"key": CA_KEY, "path": bundle.file_name}) for bundle in bundles]
    sources = [{"secret": {"name": secret, "items": [item]}} for secret, item in items]
    return {"name": "authorities", "projected": {"sources": sources, "defaultMode": 0o440}}


def _client_secret(variables: Iterable[Variable]) -> str:
    """Return the name of a service's Keycloak client Secret, or an empty string."""
    return next((variable.secret for variable in variables if variable.name == "CLIENT_SECRET"), "")


def _client_secrets(name: str) -> Document:
    """Return the projected volume with both versions of a service's Keycloak client secret.

    During a rotation, the file ``declared`` holds the new value, and ``accepted`` holds the value
    that Keycloak still accepts.
    """
    sources = [
        {"secret": {"name": secret, "items": [item], "optional": True}}
        for secret, item in (
            (name, {"key": "clientSecret", "path": "declared"}),
            (accepted_secret(name), {"key": "clientSecret", "path": "accepted"}),
        )
    ]
    return {"name": "client-secrets", "projected": {"sources": sources, "defaultMode": 0o440}}


def probe(path: str, *, period: int, failures: int) -> Document:
    """Return an HTTP probe of the port named ``http``."""
    return {
        "httpGet": {"path": path, "port": "http"},
        "periodSeconds": period,
        "timeoutSeconds": 5,
        "failureThreshold": failures,
    }


def _variable(variable: Variable) -> Document:
    if variable.secret:
        reference: Document = {"name": variable.secret, "key": variable.key}
        if variable.optional:
            reference["optional"] = True
        return {"name": variable.name, "valueFrom": {"secretKeyRef": reference}}
    return {"name": variable.name, "value": variable.value}


def _amounts(resources: Resources) -> Document:
    sections = {
        name: {k: v for k, v in msgspec.to_builtins(amounts).items() if v is not None}
        for name, amounts in (("requests", resources.requests), ("limits", resources.limits))
    }
    return {name: amounts for name, amounts in sections.items() if amounts}
