"""Builds the manifests of the backup agent and of the two Jobs of a restore."""

from typing import Any

import msgspec
from msgspec.structs import replace

from eventonight_operator.engine.backup_environment import (
    BackupPaths,
    agent_variables,
    recover_variables,
    restore_variables,
)
from eventonight_operator.engine.environment import Variable
from eventonight_operator.engine.secretstore import SecretStore, references
from eventonight_operator.kube.requests import Request
from eventonight_operator.spec import EvenToNight, ServiceSpec, Spec
from eventonight_operator.spec.backup import Backup, RepositoryClient, Restore
from eventonight_operator.spec.backup_resources import (
    RESTORE_KIND,
    RestoreRequest,
    RestoreStatus,
)
from eventonight_operator.spec.quantities import amount
from eventonight_operator.spec.update import UpdateRecord
from eventonight_operator.systems.workloads import manifests, pod_credentials, pod_settings

Document = dict[str, Any]

AGENT = "backup"
RESTORE = "restore"
RECOVER = "recover"
AGENT_PORT = 9080
# Covers stopping the running programs and the last archive pass.
AGENT_GRACE_SECONDS = 60
REJECTED_EXIT_CODE = 2
JOB_RETRIES = 3
BACKUP_COMMAND = ("python", "-m", "eventonight_operator.backup")
REPOSITORY_MOUNT = "/repository"
PATHS = BackupPaths(
    repository=f"{REPOSITORY_MOUNT}/restic",
    scratch="/scratch",
    secrets="/var/run/eventonight/secrets",
)
RESULT_FILE = Variable("RESULT_FILE", "/dev/termination-log")
# Mounting whole Secrets would let an editor of the resource export any Secret of the namespace,
# such as a service account token or a CA's private key.
SECRET_KEYS = frozenset(
    {
        *("username", "password", "clientId", "clientSecret", "accessKey", "secretKey"),
        *("webhookSecret", "key", "cookie", "ca.crt", "tls.crt", "tls.key", "key.json"),
    }
)


def label_selector(installation: str, *components: str) -> str:
    """Return the label selector for the pods and Jobs of an installation's components."""
    labels = [f"{key}={value}" for key, value in manifests.selector(installation).items()]
    return ",".join([*labels, f"app.kubernetes.io/name in ({','.join(components)})"])


async def agent(
    resource: EvenToNight, backup: Backup, secrets: SecretStore, updates: UpdateRecord
) -> list[Document]:
    """Return the Service and the Deployment of the backup agent.

    Raises:
        SystemFaultError: The resource has no default image, or a Secret is missing or invalid.
    """
    variables = [
        # A change restarts the agent, which archives it immediately. The record precedes all
        # credentials, so that the text of a failure cannot refer to one as $(NAME).
        Variable("UPDATE_RECORD", msgspec.json.encode(updates).decode()),
        *agent_variables(resource.spec, namespace=resource.metadata.namespace, paths=PATHS),
        Variable("BIND", "0.0.0.0"),  # noqa: S104 - Listens inside the pod's network namespace.
        Variable("PORT", str(AGENT_PORT)),
        Variable("SCRATCH_BYTES", str(int(amount(backup.scratch_size) or 0))),
    ]
    values = await pod_credentials.read_variables(secrets, resource, variables)
    template = _template(resource, AGENT, backup, [*BACKUP_COMMAND, "agent"], variables)
    checksum = manifests.checksum(resource.metadata.uid, values)
    template["metadata"]["annotations"][manifests.CREDENTIALS] = checksum
    pod = template["spec"]
    pod["terminationGracePeriodSeconds"] = AGENT_GRACE_SECONDS
    pod["containers"][0] |= {
        "ports": [{"name": "http", "containerPort": AGENT_PORT}],
        "livenessProbe": manifests.probe("/health", period=20, failures=9),
        "readinessProbe": manifests.probe("/health", period=5, failures=6),
    }
    _attach_repository(pod, AGENT, backup)
    _mount(pod, await _secrets_volume(resource.spec, backup, secrets), PATHS.secrets)
    component = _component(AGENT, backup)
    spec = {
        "replicas": 1,
        # The repository must have only one writer.
        "strategy": {"type": "Recreate"},
        "revisionHistoryLimit": manifests.HISTORY,
        "selector": {"matchLabels": manifests.pod_labels(resource, component)},
        "template": template,
    }
    return [
        manifests.with_hash(manifests.build_service(resource, component)),
        manifests.with_hash(manifests.owned_object("Deployment", resource, AGENT, spec)),
    ]


async def extra_secrets_error(backup: Backup, secrets: SecretStore) -> str:
    """Describe the first extra Secret that is not fully backed up, or return an empty string."""
    for reference in backup.extra_secrets:
        data = await secrets.get(reference.name)
        if data is None:
            return f"backup.extraSecrets: there is no Secret {reference.name}"
        if keys := ", ".join(sorted(data.keys() - SECRET_KEYS)):
            return f"backup.extraSecrets: these keys of {reference.name} are not backed up: {keys}"
    return ""


def restore_job(
    resource: EvenToNight,
    restore: Restore,
    request: Request[RestoreRequest],
    state: RestoreStatus,
    version: str,
) -> Document:
    """Return the Job that restores MongoDB, PostgreSQL and the images for a running `version`."""
    variables = restore_variables(
        resource.spec,
        namespace=resource.metadata.namespace,
        paths=PATHS,
        restore_id=request.metadata.uid,
        target=request.spec.target_time,
        orphaned_payments=state.orphaned_payments,
    )
    variables += [RESULT_FILE, Variable("RESTORE_VERSION", version)]
    template = _template(resource, RESTORE, restore, [*BACKUP_COMMAND, "restore"], variables)
    _attach_repository(template["spec"], RESTORE, restore)
    return _job(resource, RESTORE, restore, request, template, state.attempt)


def recover_job(
    resource: EvenToNight,
    restore: Restore,
    request: Request[RestoreRequest],
    state: RestoreStatus,
) -> Document:
    """Return the Job that makes the restored stores consistent and checks the invariants."""
    variables = recover_variables(
        resource.spec,
        namespace=resource.metadata.namespace,
        orphaned_payments=state.orphaned_payments,
    )
    variables += [RESULT_FILE, Variable("RECOVERY_TIMEOUT_SECONDS", str(restore.timeout_seconds))]
    command = ["python", "-m", "services", "recover"]
    template = _template(resource, RECOVER, restore, command, variables)
    return _job(resource, RECOVER, restore, request, template, state.attempt)


def _job(
    resource: EvenToNight,
    name: str,
    restore: Restore,
    request: Request[RestoreRequest],
    template: Document,
    attempt: int,
) -> Document:
    template["spec"]["restartPolicy"] = "Never"
    rejection = {"containerName": name, "operator": "In", "values": [REJECTED_EXIT_CODE]}
    spec = {
        "backoffLimit": JOB_RETRIES,
        "activeDeadlineSeconds": restore.timeout_seconds,
        "podFailurePolicy": {"rules": [{"action": "FailJob", "onExitCodes": rejection}]},
        "template": template,
    }
    owner = {
        "apiVersion": resource.api_version,
        "kind": RESTORE_KIND,
        "name": request.metadata.name,
        "uid": request.metadata.uid,
    }
    job = manifests.owned_object("Job", resource, name, spec)
    suffix = request.metadata.uid[:8] + (f"-{attempt}" if attempt > 1 else "")
    job["metadata"] |= {"name": f"{name}-{suffix}", "ownerReferences": [owner]}
    return job


def _component(name: str, settings: RepositoryClient) -> ServiceSpec:
    return ServiceSpec(name=name, port=AGENT_PORT, resources=settings.resources)


def _template(
    resource: EvenToNight,
    name: str,
    settings: RepositoryClient,
    command: list[str],
    variables: list[Variable],
) -> Document:
    component = _component(name, settings)
    pod = manifests.restricted_pod(resource, component, variables)
    pod["containers"][0]["command"] = command
    metadata = {"labels": manifests.pod_labels(resource, component), "annotations": {}}
    template = {"metadata": metadata, "spec": pod}
    if settings.pod is not None:
        pod_settings.customize(template, settings.pod)
    # A single pod needs no spreading.
    del pod["topologySpreadConstraints"]
    return template


def _attach_repository(pod: Document, name: str, settings: RepositoryClient) -> None:
    """Give a pod its scratch space, and the repository's volume or ServiceAccount."""
    if settings.repository.s3 is not None and settings.repository.s3.workload_identity:
        # With a free choice of the name, an editor of the resource could act as any account.
        pod["serviceAccountName"] = f"eventonight-{name}"
    _mount(
        pod, {"name": "scratch", "emptyDir": {"sizeLimit": settings.scratch_size}}, PATHS.scratch
    )
    if settings.repository.volume is not None:
        claim = {"claimName": settings.repository.volume.claim_name}
        volume = {"name": "repository", "persistentVolumeClaim": claim}
        _mount(pod, volume, REPOSITORY_MOUNT, read_only=name != AGENT)
        pod["securityContext"].setdefault("fsGroupChangePolicy", "OnRootMismatch")


def _mount(pod: Document, volume: Document, path: str, *, read_only: bool = False) -> None:
    mount = {"name": volume["name"], "mountPath": path}
    if read_only:
        mount["readOnly"] = True
    pod["volumes"].append(volume)
    pod["containers"][0]["volumeMounts"].append(mount)


async def _secrets_volume(spec: Spec, backup: Backup, secrets: SecretStore) -> Document:
    """Return the volume with the Secrets to back up. The kubelet updates it after a rotation."""
    names = set(references([replace(spec, backup=None, restore=None), backup.extra_secrets]))
    sources = []
    for name in sorted(names):
        keys = SECRET_KEYS.intersection(await secrets.get(name) or {})
        items = [{"key": key, "path": f"{name}/{key}"} for key in sorted(keys)]
        if items:
            sources.append({"secret": {"name": name, "items": items, "optional": True}})
    return {"name": "secrets", "projected": {"sources": sources, "defaultMode": 0o440}}
