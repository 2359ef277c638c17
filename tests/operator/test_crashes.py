"""Tests that the operator converges to the same state when it is killed between any two writes."""

import asyncio
import copy
import difflib
import json
import signal
from collections.abc import Callable
from typing import Any

import pytest
from pymongo import AsyncMongoClient

from client import eventually
from cluster.installation import Installation
from eventonight_operator.systems.keycloak.texts import LOCALES

pytestmark = pytest.mark.apiserver
MIN_POINTS = 20
# Each run completes one write, so this must exceed the number of writes of a first installation.
MAX_RUNS = 500
SERVICES = {"users", "events", "media"}
SERVER_FIELDS = ("uid", "resourceVersion", "creationTimestamp", "managedFields", "generation")


async def kubernetes_state(installation: Installation) -> dict[str, Any]:
    state: dict[str, Any] = {}
    for plural in ("deployments", "services", "poddisruptionbudgets"):
        for manifest in await installation.items(plural):
            metadata = {k: v for k, v in manifest["metadata"].items() if k not in SERVER_FIELDS}
            metadata["ownerReferences"] = [owner["name"] for owner in metadata["ownerReferences"]]
            metadata.pop("annotations")
            manifest["spec"].pop("clusterIP", None)
            manifest["spec"].pop("clusterIPs", None)
            manifest["spec"].get("template", {}).get("metadata", {}).pop("annotations", None)
            state[f"{plural}/{manifest['metadata']['name']}"] = [metadata, manifest["spec"]]
    for secret in await installation.items("secrets"):
        state[f"secrets/{secret['metadata']['name']}"] = sorted(secret["data"])
    resource = await installation.resource()
    state["finalizers"] = resource["metadata"]["finalizers"]
    state["inventory"] = resource["status"]["inventory"]
    return state


async def broker_state(installation: Installation) -> dict[str, Any]:
    async with await installation.servers.rabbitmq() as broker:
        state: dict[str, Any] = (await broker.get(f"definitions/{installation.unique_name}")).json()
        users = (await broker.get("users")).json()
        rights = (await broker.get(f"vhosts/{installation.unique_name}/permissions")).json()
    ours = [user for user in users if user["name"].startswith(installation.unique_name)]
    state["users"] = [(user["name"], user["tags"]) for user in ours]
    state["rights"] = rights
    return {
        key: item for key, item in state.items() if key not in {"rabbit_version", "product_name"}
    }


async def realm_state(installation: Installation) -> dict[str, Any]:
    base = f"/admin/realms/{installation.unique_name}"
    async with installation.keycloak() as realms:
        export = f"{base}/partial-export?exportClients=true&exportGroupsAndRoles=true"
        state = (await realms.post(export)).raise_for_status().json()
        profile = (await realms.get(f"{base}/users/profile")).json()
        texts = [(await realms.get(f"{base}/localization/{locale}")).json() for locale in LOCALES]
        accounts = {}
        for name in ("users-service", "events-service"):
            (client,) = (await realms.get(f"{base}/clients?clientId={name}")).json()
            path = f"{base}/clients/{client['id']}/service-account-user"
            account = (await realms.get(path)).json()
            mappings = (await realms.get(f"{base}/users/{account['id']}/role-mappings")).json()
            accounts[name] = sorted(
                [role["name"] for role in mappings["realmMappings"]]
                + [
                    role["name"]
                    for mapping in mappings.get("clientMappings", {}).values()
                    for role in mapping["mappings"]
                ]
            )
    return {
        "realm": state,
        "profile": profile,
        "texts": texts,
        "accounts": accounts,
    }


def _without_ids(value: Any) -> Any:
    """Return a document with generated fields removed and lists sorted."""
    drop = {"id", "containerId", "secret", "_id", "keycloakVersion", "components"}
    drop |= {
        "createdTimestamp",
        "client.secret.creation.time",
        "authenticationFlows",
        "authenticatorConfig",
    }
    if isinstance(value, dict):
        return {key: _without_ids(item) for key, item in value.items() if key not in drop}
    if isinstance(value, list):
        return sorted((_without_ids(item) for item in value), key=json.dumps)
    return value


async def database_state(installation: Installation) -> dict[str, Any]:
    keys = installation.servers.setup.paths.secrets.read("mongodb-admin") or {}
    client: AsyncMongoClient[dict[str, Any]] = AsyncMongoClient(
        f"127.0.0.1:{installation.servers.setup.paths.ports['mongod']}",
        username=keys["username"],
        password=keys["password"],
        directConnection=True,
    )
    async with client:
        state = await client.admin.command("usersInfo", {"forAllDBs": True})
        config = (await client.admin.command("replSetGetConfig"))["config"]
    users = [user for user in state["users"] if user["db"].startswith(installation.unique_name)]
    return {
        "users": [(user["user"], user["db"], user["roles"]) for user in users],
        "members": [member["host"] for member in config["members"]],
    }


async def snapshot(installation: Installation) -> str:
    """Return the installation's full state as JSON, with placeholders for its unique names."""
    state = {
        "cluster": await kubernetes_state(installation),
        "broker": await broker_state(installation),
        "realm": await realm_state(installation),
        "database": await database_state(installation),
    }
    text = json.dumps(state)
    uid = str((await installation.resource())["metadata"]["uid"])
    names = (
        (installation.namespace, "NAMESPACE"),
        (installation.unique_name, "MARK"),
        (uid, "UID"),
    )
    for own, placeholder in names:
        text = text.replace(own, placeholder)
    return json.dumps(_without_ids(json.loads(text)), sort_keys=True, indent=1)


def difference(actual: str, expected: str) -> list[str]:
    lines = difflib.unified_diff(expected.splitlines(), actual.splitlines(), lineterm="", n=8)
    return list(lines)[:60]


def smaller(document: dict[str, Any]) -> dict[str, Any]:
    """Reduce a resource to three services, which still covers every kind of write."""
    spec = copy.deepcopy(document["spec"])
    messaging = spec["messaging"]
    identity = spec["identity"]
    spec["services"] = [service for service in spec["services"] if service["name"] in SERVICES]
    messaging["queues"] = [queue for queue in messaging["queues"] if queue["owner"] in SERVICES]
    queues = {queue["name"] for queue in messaging["queues"]}
    messaging["bindings"] = [
        binding for binding in messaging["bindings"] if binding["queue"] in queues
    ]
    for section, accounts in (
        (messaging, "users"),
        (identity, "clients"),
        *((replica_set, "databases") for replica_set in spec["mongodb"]["replicaSets"]),
    ):
        section[accounts] = [
            account
            for account in section[accounts]
            if account["secretRef"]["name"].partition("-")[0] in SERVICES
        ]
    return {**document, "spec": spec}


async def test_operator_killed_between_writes_converges_to_same_state(
    installation: Installation, record_property: Callable[[str, object], None]
) -> None:
    installation.document = smaller(installation.document)
    await installation.create()
    points = 0
    for _ in range(MAX_RUNS):
        operator = installation.operator(CRASH_AT="2")
        if await survives(installation):
            break
        assert operator.process.wait() == -signal.SIGKILL
        points += 1
    else:
        raise AssertionError("the operator does not converge")
    record_property("points", points)
    assert points >= MIN_POINTS
    disturbed = await snapshot(installation)
    async with Installation(installation.api, installation.servers) as undisturbed:
        undisturbed.document = smaller(undisturbed.document)
        await undisturbed.create()
        undisturbed.operator()
        await undisturbed.wait_for_condition("Ready", "True")
        expected = await snapshot(undisturbed)
    assert not difference(disturbed, expected), "\n".join(difference(disturbed, expected))


async def survives(installation: Installation) -> bool:
    """Return whether the newest operator process converges without being killed."""
    process = installation.operators[-1].process

    async def is_finished() -> bool:
        status = (await installation.resource()).get("status") or {}
        ready = {
            condition["type"]: condition["status"] for condition in status.get("conditions") or []
        }.get("Ready")
        return process.poll() is not None or ready == "True"

    try:
        await eventually(is_finished, seconds=60, every=0.5)
    except AssertionError as error:
        status = (await installation.resource()).get("status") or {}
        tail = "\n".join(installation.operators[-1].log.read_text().splitlines()[-15:])
        raise AssertionError(f"neither killed nor converged:\n{status}\n{tail}") from error
    if process.poll() is None:
        # Allow time for any remaining write, which would kill the process.
        await asyncio.sleep(5)
    return process.poll() is None
