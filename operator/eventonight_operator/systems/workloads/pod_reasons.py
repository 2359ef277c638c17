"""Why pods do not start, as scheduler, kubelet and the container's last exit tell it; pure."""

from collections.abc import Iterable, Iterator
from typing import Any

Document = dict[str, Any]

# What a container waits for in the usual course of things.
USUAL = frozenset({"ContainerCreating", "PodInitializing"})
# What does not pass by itself, or has failed more than once.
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
MAX_WORDS = 300


def of_pods(pods: Iterable[Document], service: str) -> str:
    """Return why a service's newest pod that does not start does not, empty if none tells."""
    own = [
        one
        for one in pods
        if (one["metadata"].get("labels") or {}).get("app.kubernetes.io/name") == service
    ]
    own.sort(key=lambda one: str(one["metadata"].get("creationTimestamp", "")), reverse=True)
    return next((words[:MAX_WORDS] for one in own for words in _of_pod(one)), "")


def is_stuck(words: str) -> bool:
    """Tell whether a reason does not pass by itself."""
    return words.startswith(STUCK)


def _of_pod(pod: Document) -> Iterator[str]:
    status = pod.get("status") or {}
    for one in status.get("conditions") or []:
        if one["type"] == "PodScheduled" and one["status"] == "False":
            yield _words(one.get("reason", "Unschedulable"), one.get("message"))
    for kind, prefix in (("initContainerStatuses", "init container "), ("containerStatuses", "")):
        for one in status.get(kind) or []:
            yield from _of_container(one, f"{prefix}{one['name']} " if prefix else "")
    if status.get("phase") == "Failed":
        yield _words(status.get("reason", "Failed"), status.get("message"))


def _of_container(status: Document, who: str) -> Iterator[str]:
    state = status.get("state") or {}
    ended = (status.get("lastState") or {}).get("terminated")
    waiting = state.get("waiting")
    now = state.get("terminated")
    if waiting and waiting.get("reason") not in USUAL:
        said = _exit(ended) if ended else waiting.get("message")
        yield _words(waiting.get("reason", "waits"), f"{who}{said}" if said else who.strip())
    elif now and now.get("exitCode"):
        yield _words(now.get("reason", "Error"), f"{who}{_exit(now)}")
    elif ended and not status.get("ready"):
        again = f"{who}{_exit(ended)}, started again {status.get('restartCount', 0)} times"
        yield _words(ended.get("reason", "Error"), again)


def _exit(ended: Document) -> str:
    reason = ended.get("reason", "ended")
    code = ended.get("exitCode")
    said = str(ended.get("message") or "").strip()
    return f"last exit {reason} {code}" + (f": {said}" if said else "")


def _words(reason: str, message: str | None) -> str:
    return f"{reason}: {message}" if message else reason
