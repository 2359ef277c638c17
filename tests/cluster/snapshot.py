"""Reads the state of an installation in a form that can be compared with that of another."""

import difflib
import json
import re
from collections.abc import Iterable, Mapping
from typing import Any

import httpx
from pymongo import MongoClient

from eventonight_operator.engine import ownership
from eventonight_operator.engine.secretstore import ALTERNATE_SUFFIX
from eventonight_operator.systems.keycloak.texts import LOCALES
from eventonight_operator.systems.mongodb.accounts import MARKER_COLLECTION
from eventonight_operator.systems.workloads.manifests import MANAGED_BY

Document = dict[str, Any]

KINDS = (
    "deployments",
    "services",
    "poddisruptionbudgets",
    "horizontalpodautoscalers",
    "secrets",
    "pods",
)
# These fields are ignored wherever they occur. docs/adr/0113-sequences.md lists the differences.
IGNORED = frozenset(
    {
        # Kubernetes, Keycloak and the operator generate these IDs, addresses and credentials.
        *("uid", "id", "_id", "containerId", "clusterIP", "clusterIPs", "secret"),
        # These are hashes of generated values.
        *("eventonight.io/applied", "eventonight.io/credentials"),
        # These record when, how often and by whom an object was written.
        *("creationTimestamp", "createdTimestamp", "client.secret.creation.time", "created"),
        *("lastTransitionTime", "resourceVersion", "generation", "observedGeneration"),
        *("converged", "managedFields", "deployment.kubernetes.io/revision"),
        # A restore signs out all users.
        "notBefore",
        # Keycloak stores the default of this attribute when a realm is updated.
        "scimApiEnabled",
        # This argument is fixed when a queue is created. Members are added to the queue later.
        "x-quorum-initial-group-size",
    }
)
MAX_DIFFERENCE_LINES = 200


def kubernetes_state(resource: Document, objects: Mapping[str, Iterable[Document]]) -> Document:
    """Return the resource and the objects that the operator manages, given all of `KINDS`."""
    state = {"finalizers": resource["metadata"].get("finalizers", []), **_status(resource)}
    for kind, items in objects.items():
        for item in items:
            metadata = item["metadata"]
            labels = metadata.get("labels", {})
            if kind == "pods":
                if "eventonight.io/canary" in labels:
                    state[f"canary/{metadata['name']}"] = {}
            elif labels.get("app.kubernetes.io/managed-by") == MANAGED_BY:
                content = sorted(item["data"]) if kind == "secrets" else item["spec"]
                state[f"{kind}/{metadata['name']}"] = {"metadata": metadata, "content": content}
    return state


def _status(resource: Document) -> Document:
    """Return the status without the history of updates, backups and restores."""
    status = dict(resource["status"])
    status["conditions"] = {
        condition["type"]: condition
        for condition in status["conditions"]
        if not condition["type"].startswith("Updat")
    }
    status["update"] = status.get("update", {}).get("phase")
    status["backup"] = status.get("backup", {}).get("error")
    if status.get("restore", {}).get("phase") == "Completed":
        del status["restore"]
    return {"status": status}


def image_placeholder(resource: Document) -> dict[str, str]:
    """Map the image in ``status.update``, and no other, to the image of a fresh installation."""
    image = resource["spec"]["defaults"]["image"]
    return {resource["status"].get("update", {}).get("image") or image: image}


def broker_state(broker: httpx.Client, vhost: str, user_prefix: str) -> Document:
    """Return the virtual host's topology, and the users whose names start with the prefix."""
    state: Document = broker.get(f"definitions/{vhost}").raise_for_status().json()
    state["permissions"] = broker.get(f"vhosts/{vhost}/permissions").raise_for_status().json()
    state["users"] = [
        [user["name"], user["tags"]]
        for user in broker.get("users").raise_for_status().json()
        if user["name"].startswith(user_prefix)
    ]
    state["markers"] = [
        [parameter["name"], parameter["value"].get("made")]
        for parameter in broker.get("global-parameters").raise_for_status().json()
        if parameter["name"].startswith("eventonight") and f"/{user_prefix}" in parameter["name"]
    ]
    return state


def realm_state(keycloak: httpx.Client, realm: str) -> Document:
    """Return the realm's configuration, with its service accounts but without other users."""
    base = f"/admin/realms/{realm}"
    export = f"{base}/partial-export?exportClients=true&exportGroupsAndRoles=true"
    state: Document = keycloak.post(export).raise_for_status().json()
    # The components are the generated keys and the user profile, which is read below.
    del state["components"]
    marker = json.loads(state["attributes"][ownership.ATTRIBUTE])
    state["attributes"][ownership.ATTRIBUTE] = marker.get("made")
    state["profile"] = keycloak.get(f"{base}/users/profile").raise_for_status().json()
    state["texts"] = {
        locale: keycloak.get(f"{base}/localization/{locale}").raise_for_status().json()
        for locale in LOCALES
    }
    return state


def database_state(client: MongoClient[Document], database_prefix: str) -> Document:
    """Return the members, and the users of the databases whose names start with the prefix."""
    users = client.admin.command("usersInfo", {"forAllDBs": True})["users"]
    config = client.admin.command("replSetGetConfig")["config"]
    return {
        "users": {
            f"{user['db']}/{user['user']}": {
                "roles": user["roles"],
                "made": (client[user["db"]][MARKER_COLLECTION].find_one() or {}).get("made"),
            }
            for user in users
            if user["db"].startswith(database_prefix)
        },
        "members": [member["host"] for member in config["members"]],
    }


def as_text(state: Document, placeholders: Mapping[str, str]) -> str:
    """Return a state as sorted JSON, in which each key of ``placeholders`` is replaced."""
    # A rotation alternates between two account names. A leftover account remains as a duplicate.
    text = json.dumps(state).replace(ALTERNATE_SUFFIX, "")
    for value, placeholder in placeholders.items():
        text = text.replace(value, placeholder)
    document = json.loads(text, object_pairs_hook=_without_duplicates)
    return json.dumps(_normalized(document), sort_keys=True, indent=1)


def _without_duplicates(pairs: list[tuple[str, Any]]) -> Document:
    assert len(dict(pairs)) == len(pairs), f"an old account remains: {[key for key, _ in pairs]}"
    return dict(pairs)


def _normalized(value: Any) -> Any:
    if isinstance(value, dict):
        # This variable passes the history of updates to the backup agent.
        if value.get("name") == "UPDATE_RECORD":
            return {"name": value["name"]}
        # Keycloak stores a setting that was reset as an empty string.
        return {
            key: _normalized(item)
            for key, item in value.items()
            if key not in IGNORED and item != ""
        }
    if isinstance(value, list):
        return sorted(map(_normalized, value), key=lambda item: json.dumps(item, sort_keys=True))
    return value


def assert_equal(actual: str, fresh: str) -> None:
    """Assert that two results of `as_text` are equal, and show the difference otherwise."""
    lines = difflib.unified_diff(
        fresh.splitlines(), actual.splitlines(), "fresh", "actual", lineterm="", n=5
    )
    difference = [re.sub(r"^(.) +", r"\1 ", line) for line in lines][:MAX_DIFFERENCE_LINES]
    assert not difference, "\n".join(["differs from a fresh installation:", *difference])
