"""Extracts the reason why a pod fails to start from its status."""

from collections.abc import Iterable, Iterator
from typing import Any

Document = dict[str, Any]

# Container waiting reasons that are part of a normal startup.
STARTUP_REASONS = frozenset({"ContainerCreating", "PodInitializing"})
# Container waiting reasons that indicate a permanent or repeated failure.
STUCK = (
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "CreateContainerConfigError",
    "CreateContainerError",
    "RunContainerError",
    "CrashLoopBackOff",
)
MAX_MESSAGE_LENGTH = 300


def latest_failure(pods: Iterable[Document], service: str) -> str:
    """Return the failure message of a service's newest failing pod, or an empty string."""
    service_pods = [
        pod
        for pod in pods
        if (pod["metadata"].get("labels") or {}).get("app.kubernetes.io/name") == service
    ]
    service_pods.sort(
        key=lambda pod: str(pod["metadata"].get("creationTimestamp", "")), reverse=True
    )
    return next(
        (message[:MAX_MESSAGE_LENGTH] for pod in service_pods for message in _pod_failures(pod)), ""
    )


def is_stuck(message: str) -> bool:
    """Return whether a pod failure message indicates a permanent or repeated failure."""
    return message.startswith(STUCK)


def _pod_failures(pod: Document) -> Iterator[str]:
    status = pod.get("status") or {}
    for condition in status.get("conditions") or []:
        if condition["type"] == "PodScheduled" and condition["status"] == "False":
            yield _format(condition.get("reason", "Unschedulable"), condition.get("message"))
    for kind, prefix in (("initContainerStatuses", "init container "), ("containerStatuses", "")):
        for container in status.get(kind) or []:
            yield from _container_failures(
                container, f"{prefix}{container['name']} " if prefix else ""
            )
    if status.get("phase") == "Failed":
        yield _format(status.get("reason", "Failed"), status.get("message"))


def _container_failures(status: Document, prefix: str) -> Iterator[str]:
    state = status.get("state") or {}
    last_exit = (status.get("lastState") or {}).get("terminated")
    waiting = state.get("waiting")
    terminated = state.get("terminated")
    if waiting and waiting.get("reason") not in STARTUP_REASONS:
        detail = _exit(last_exit) if last_exit else waiting.get("message")
        yield _format(
            waiting.get("reason", "Waiting"), f"{prefix}{detail}" if detail else prefix.strip()
        )
    elif terminated and terminated.get("exitCode"):
        yield _format(terminated.get("reason", "Error"), f"{prefix}{_exit(terminated)}")
    elif last_exit and not status.get("ready"):
        summary = f"{prefix}{_exit(last_exit)}, restarted {status.get('restartCount', 0)} times"
        yield _format(last_exit.get("reason", "Error"), summary)


def _exit(last_exit: Document) -> str:
    reason = last_exit.get("reason", "Terminated")
    code = last_exit.get("exitCode")
    detail = str(last_exit.get("message") or "").strip()
    return f"last exit {reason} {code}" + (f": {detail}" if detail else "")


def _format(reason: str, message: str | None) -> str:
    return f"{reason}: {message}" if message else reason
