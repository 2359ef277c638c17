"""What Kubernetes runs of each service: Deployment, Service, budget and autoscaler; pure."""

import hashlib
import hmac
import json
from collections.abc import Collection, Iterable, Mapping
from typing import Any

import msgspec

from eventonight_operator.engine.environment import (
    AUTHORITIES,
    Authority,
    Variable,
    authorities_of,
    variables_for,
)
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.secretstore import accepted_secret
from eventonight_operator.kube.client import KINDS
from eventonight_operator.runtime.authorities import CA_KEY
from eventonight_operator.spec import EvenToNight, ServiceSpec
from eventonight_operator.spec.services import Resources
from eventonight_operator.systems.workloads import autoscaler

Document = dict[str, Any]

PART_OF = "eventonight"
MANAGED_BY = "eventonight-operator"
APPLIED = "eventonight.io/applied"
# Name and uid of the resource that took over an object that was there before.
ADOPTED_BY = "eventonight.io/adopted-by"
CREDENTIALS = "eventonight.io/credentials"
METRICS_PATH = "/metrics"
# Where pods find the secrets of their client at Keycloak.
CLIENT_SECRETS = "/var/run/eventonight/client-secrets"
USER = 10_001
# Endpoints forget a pod within a few seconds, and the gateway ends connections to it that were idle
# for five. Until then it goes on answering, and ends each connection with the response.
LINGER_SECONDS = 10
DRAIN_SECONDS = 15
GRACE_SECONDS = LINGER_SECONDS + DRAIN_SECONDS + 10
# The drivers set no limit to a lookup, and by default one lost packet can cost half a minute: a
# name with fewer than five dots is asked for in every search domain first.
DNS = {"ndots": "2", "timeout": "2", "attempts": "3"}
PROGRESS_SECONDS = 180
START_SECONDS = 120
HISTORY = 3


def selector(resource: str) -> dict[str, str]:
    """Return the labels of everything that is made for a resource."""
    return {
        "app.kubernetes.io/part-of": PART_OF,
        "app.kubernetes.io/instance": resource,
        "app.kubernetes.io/managed-by": MANAGED_BY,
    }


def wanted_pods(resource: EvenToNight, service: ServiceSpec) -> int:
    """Return how many pods a service has at least."""
    if service.autoscaling is not None:
        return service.autoscaling.min_replicas
    default = resource.spec.defaults.replicas
    return default if service.replicas is None else service.replicas


def image_of(resource: EvenToNight, service: ServiceSpec) -> str:
    """Return the image of a service.

    Raises:
        SystemFaultError: it has none.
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
    found = variables_for(
        resource.spec,
        service.name,
        address=lambda one: f"http://{one.name}:{one.port}",
        namespace=resource.metadata.namespace,
    )
    extra = {
        "BIND": "0.0.0.0",  # noqa: S104 - a pod's own network
        "LINGER_SECONDS": str(LINGER_SECONDS),
        "DRAIN_SECONDS": str(DRAIN_SECONDS),
    }
    if _client_secret(found):
        extra["CLIENT_SECRET_FOLDER"] = CLIENT_SECRETS
    return [*found, *(Variable(name, value) for name, value in extra.items())]


def of_resource(
    resource: EvenToNight,
    credentials: Mapping[str, Mapping[str, str]],
    left_alone: Collection[str] = (),
) -> list[Document]:
    """Return every object that is desired, in the order of creation.

    Args:
        resource: the installation.
        credentials: by service, the content of the Secrets its pods read, to see them change.
        left_alone: services whose Deployment cannot be said now.

    Raises:
        SystemFaultError: a service has no image.
    """
    found: list[Document] = []
    for service in resource.spec.services:
        found.append(_service(resource, service))
        if service.autoscaling is not None:
            found.append(_autoscaler(resource, service))
        if _has_budget(resource, service):
            found.append(_budget(resource, service))
        if service.name not in left_alone:
            mark = checksum(resource.metadata.uid, credentials.get(service.name, {}))
            found.append(_deployment(resource, service, mark))
    if resource.spec.monitoring.service_monitor:
        found.append(_monitor(resource))
    return [_marked(one) for one in found]


def checksum(key: str, values: Mapping[str, str]) -> str:
    """Return a mark that changes with the credentials and does not give them away."""
    text = json.dumps(dict(values), sort_keys=True).encode()
    return hmac.new(key.encode(), text, hashlib.sha256).hexdigest()[:16]


def _marked(document: Document) -> Document:
    """Annotate an object with its hash: a field that is no longer desired changes that, too."""
    text = json.dumps(document, sort_keys=True).encode()
    document["metadata"]["annotations"] = {APPLIED: hashlib.sha256(text).hexdigest()[:16]}
    return document


def without_owner(document: Document) -> Document:
    """Return an object that only notes who adopted it: Kubernetes deletes it with no owner."""
    metadata = dict(document["metadata"])
    annotations = dict(metadata["annotations"])
    for owner in metadata.pop("ownerReferences", []):
        annotations[ADOPTED_BY] = f"{owner['name']}/{owner['uid']}"
    return {**document, "metadata": {**metadata, "annotations": annotations}}


def _object(kind: str, resource: EvenToNight, name: str, spec: Document) -> Document:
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


def _service(resource: EvenToNight, service: ServiceSpec) -> Document:
    port = {"name": "http", "port": service.port, "targetPort": "http", "appProtocol": "http"}
    spec = {"selector": pod_labels(resource, service), "ports": [port]}
    return _object("Service", resource, service.name, spec)


def _has_budget(resource: EvenToNight, service: ServiceSpec) -> bool:
    return service.pod_disruption_budget is not None or wanted_pods(resource, service) > 1


def _budget(resource: EvenToNight, service: ServiceSpec) -> Document:
    budget = service.pod_disruption_budget
    spec = {
        "minAvailable": budget.min_available if budget else 1,
        "selector": {"matchLabels": pod_labels(resource, service)},
        "unhealthyPodEvictionPolicy": "AlwaysAllow",
    }
    return _object("PodDisruptionBudget", resource, service.name, spec)


def _autoscaler(resource: EvenToNight, service: ServiceSpec) -> Document:
    spec = autoscaler.spec_of(resource.metadata.name, service)
    return _object("HorizontalPodAutoscaler", resource, service.name, spec)


def _monitor(resource: EvenToNight) -> Document:
    spec = {
        "selector": {"matchLabels": selector(resource.metadata.name)},
        "endpoints": [{"port": "http", "path": METRICS_PATH}],
    }
    return _object("ServiceMonitor", resource, resource.metadata.name, spec)


def _deployment(resource: EvenToNight, service: ServiceSpec, mark: str) -> Document:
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
            "metadata": {"labels": labels, "annotations": {CREDENTIALS: mark}},
            "spec": _pod(resource, service, labels),
        },
    }
    if service.autoscaling is None:
        spec["replicas"] = wanted_pods(resource, service)
    return _object("Deployment", resource, service.name, spec)


def _pod(resource: EvenToNight, service: ServiceSpec, labels: Document) -> Document:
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
        "containers": [_container(resource, service)],
        "volumes": [{"name": "tmp", "emptyDir": {"sizeLimit": "256Mi"}}],
    }
    variables = environment(resource, service)
    authorities = authorities_of(variables)
    client_secret = _client_secret(variables)
    if authorities:
        pod["volumes"].append(_authorities(authorities))
    if client_secret:
        pod["volumes"].append(_client_secrets(client_secret))
    if defaults.image_pull_secrets:
        pod["imagePullSecrets"] = [{"name": one.name} for one in defaults.image_pull_secrets]
    if defaults.node_selector:
        pod["nodeSelector"] = defaults.node_selector
    if defaults.tolerations:
        pod["tolerations"] = msgspec.to_builtins(defaults.tolerations)
    return pod


def _container(resource: EvenToNight, service: ServiceSpec) -> Document:
    defaults = resource.spec.defaults
    return {
        "name": service.name,
        "image": image_of(resource, service),
        "imagePullPolicy": defaults.image_pull_policy,
        "command": ["python", "-OO", "-m", "services"],
        "args": ["run", service.name],
        "ports": [{"name": "http", "containerPort": service.port}],
        "env": [_variable(one) for one in environment(resource, service)],
        "resources": _amounts(service.resources or defaults.resources),
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        },
        "startupProbe": _probe("/health/live", period=2, failures=START_SECONDS // 2),
        "livenessProbe": _probe("/health/live", period=10, failures=6),
        "readinessProbe": _probe("/health/serving", period=5, failures=3),
        "volumeMounts": _mounts(resource, service),
    }


def _mounts(resource: EvenToNight, service: ServiceSpec) -> list[Document]:
    mounts: list[Document] = [{"name": "tmp", "mountPath": "/tmp"}]  # noqa: S108 - a folder of the pod's own
    variables = environment(resource, service)
    if authorities_of(variables):
        mounts.append({"name": "authorities", "mountPath": AUTHORITIES, "readOnly": True})
    if _client_secret(variables):
        mounts.append({"name": "client-secrets", "mountPath": CLIENT_SECRETS, "readOnly": True})
    return mounts


def _authorities(found: list[Authority]) -> Document:
    """Return the folder of the certificate authorities, a file for each part."""
    items = [(one.secret, {"key": CA_KEY, "path": one.file_name}) for one in found]
    sources = [{"secret": {"name": secret, "items": [item]}} for secret, item in items]
    return {"name": "authorities", "projected": {"sources": sources, "defaultMode": 0o440}}


def _client_secret(variables: Iterable[Variable]) -> str:
    """Return the name of the Secret of a service's client, empty if it has none."""
    return next((one.secret for one in variables if one.name == "CLIENT_SECRET"), "")


def _client_secrets(name: str) -> Document:
    """Return the folder of the secrets that Keycloak may accept: during a rotation they are two."""
    sources = [
        {"secret": {"name": secret, "items": [item], "optional": True}}
        for secret, item in (
            (name, {"key": "clientSecret", "path": "declared"}),
            (accepted_secret(name), {"key": "clientSecret", "path": "accepted"}),
        )
    ]
    return {"name": "client-secrets", "projected": {"sources": sources, "defaultMode": 0o440}}


def _probe(path: str, *, period: int, failures: int) -> Document:
    return {
        "httpGet": {"path": path, "port": "http"},
        "periodSeconds": period,
        "timeoutSeconds": 5,
        "failureThreshold": failures,
    }


def _variable(one: Variable) -> Document:
    if one.secret:
        reference = {"name": one.secret, "key": one.key}
        return {"name": one.name, "valueFrom": {"secretKeyRef": reference}}
    return {"name": one.name, "value": one.value}


def _amounts(wanted: Resources) -> Document:
    found = {
        name: {k: v for k, v in msgspec.to_builtins(amounts).items() if v is not None}
        for name, amounts in (("requests", wanted.requests), ("limits", wanted.limits))
    }
    return {name: amounts for name, amounts in found.items() if amounts}
