"""Tests that a duplicate resource cannot take over or delete the original's backend objects."""

import contextlib
import copy
import json
from collections.abc import AsyncIterator
from typing import Any

import pytest
from pymongo import AsyncMongoClient

from client import eventually
from cluster.installation import NAME, Installation
from eventonight_operator.engine.ownership import ATTRIBUTE
from eventonight_operator.systems.mongodb.accounts import MARKER_COLLECTION

pytestmark = pytest.mark.apiserver
COPY = "copy"
BACKEND_CONDITIONS = ("IdentityReady", "MessagingReady", "DatabaseReady")


@contextlib.asynccontextmanager
async def databases(installation: Installation) -> AsyncIterator[AsyncMongoClient[dict[str, Any]]]:
    keys = installation.servers.setup.paths.secrets.read("mongodb-admin") or {}
    client: AsyncMongoClient[dict[str, Any]] = AsyncMongoClient(
        f"127.0.0.1:{installation.servers.setup.paths.ports['mongod']}",
        directConnection=True,
        username=keys["username"],
        password=keys["password"],
    )
    async with client:
        yield client


def databases_of(installation: Installation) -> list[str]:
    (replica_set,) = installation.document["spec"]["mongodb"]["replicaSets"]
    return [database["name"] for database in replica_set["databases"]]


def events_of(installation: Installation) -> str:
    return next(name for name in databases_of(installation) if "events" in name)


async def seed_data(installation: Installation) -> None:
    """Add a realm user and a database document that must survive the test."""
    person = {"username": "kept", "enabled": True, "email": "kept@example.com"}
    async with installation.keycloak() as realms:
        response = await realms.post(f"/admin/realms/{installation.unique_name}/users", json=person)
        response.raise_for_status()
    async with databases(installation) as client:
        await client[events_of(installation)]["events"].insert_one({"title": "kept"})


async def assert_data_intact(installation: Installation) -> None:
    base = f"/admin/realms/{installation.unique_name}"
    async with installation.keycloak() as realms:
        assert len((await realms.get(f"{base}/users?username=kept")).json()) == 1
    async with databases(installation) as client:
        document = await client[events_of(installation)]["events"].find_one({})
        assert document is not None
    async with await installation.servers.rabbitmq() as broker:
        queues = {
            queue["name"]
            for queue in (await broker.get(f"queues/{installation.unique_name}")).json()
        }
        assert "users_queue" in queues
        assert (await broker.get(f"users/{installation.unique_name}-users")).is_success
    assert await installation.get("secrets", "users-rabbitmq") is not None


async def read_markers(installation: Installation) -> dict[str, dict[str, Any]]:
    """Return the owner markers of the realm, the vhost and the events database."""
    markers: dict[str, dict[str, Any]] = {}
    async with installation.keycloak() as realms:
        realm = (await realms.get(f"/admin/realms/{installation.unique_name}")).json()
        text = (realm.get("attributes") or {}).get(ATTRIBUTE)
        markers |= {"realm": json.loads(text)} if text else {}
    async with await installation.servers.rabbitmq() as broker:
        rows = {
            parameter["name"]: parameter["value"]
            for parameter in (await broker.get("global-parameters")).json()
        }
        vhost = rows.get(f"{ATTRIBUTE}/vhost/{installation.unique_name}")
        markers |= {"vhost": vhost} if vhost else {}
    async with databases(installation) as client:
        marker = await client[events_of(installation)][MARKER_COLLECTION].find_one(
            {}, {"_id": False}
        )
        markers |= {"database": marker} if marker else {}
    return markers


async def remove_markers(installation: Installation) -> None:
    """Delete the owner markers directly on the servers."""
    base = f"/admin/realms/{installation.unique_name}"
    async with installation.keycloak() as realms:
        attributes = (await realms.get(base)).json()["attributes"]
        del attributes[ATTRIBUTE]
        (await realms.put(base, json={"attributes": attributes})).raise_for_status()
    async with await installation.servers.rabbitmq() as broker:
        for parameter in (await broker.get("global-parameters")).json():
            if installation.unique_name in parameter["name"]:
                name = parameter["name"].replace("/", "%2F")
                (await broker.delete(f"global-parameters/{name}")).raise_for_status()
    async with databases(installation) as client:
        for name in databases_of(installation):
            await client[name].drop_collection(MARKER_COLLECTION)
    assert await read_markers(installation) == {}


async def start_installation(installation: Installation) -> None:
    await installation.create()
    installation.operator()
    await installation.wait_for_condition("Ready", "True", seconds=300)
    await seed_data(installation)


def copied(installation: Installation, **spec: Any) -> dict[str, Any]:
    document = copy.deepcopy(installation.document)
    document["metadata"] = {"name": COPY}
    document["spec"] |= {"deletionPolicy": "Delete", **spec}
    return document


async def read_conditions(installation: Installation, name: str) -> dict[str, tuple[str, str]]:
    document = await installation.get("eventonights", name)
    rows = ((document or {}).get("status") or {}).get("conditions") or []
    return {row["type"]: (row["reason"], row["message"]) for row in rows}


async def wait_for_conflict(
    installation: Installation, owner: str, *kinds: str, name: str = COPY
) -> None:
    """Wait until each given condition reports an AdoptionConflict that names the owner."""

    async def check() -> bool:
        conditions = await read_conditions(installation, name)
        return all(conditions.get(kind, ("", ""))[0] == "AdoptionConflict" for kind in kinds)

    await eventually(check, seconds=120)
    conditions = await read_conditions(installation, name)
    for kind in kinds:
        assert f"belongs to EvenToNight {owner}" in conditions[kind][1]


async def delete_and_wait(installation: Installation, name: str) -> None:
    await installation.delete("eventonights", name)

    async def check() -> bool:
        return await installation.get("eventonights", name) is None

    await eventually(check, seconds=150)


@pytest.mark.parametrize("policy", ["IfMatching", "Always"])
async def test_duplicate_in_same_namespace_adopts_and_deletes_nothing(
    installation: Installation, policy: str
) -> None:
    await start_installation(installation)
    owner = f"{installation.namespace}/{NAME}"
    assert {
        kind: (marker["name"], marker["made"])
        for kind, marker in (await read_markers(installation)).items()
    } == {
        "realm": (owner, True),
        "vhost": (owner, True),
        "database": (owner, True),
    }
    # Missing markers must not allow adoption. Stop the operator first, or it would restore the
    # markers while they are being removed.
    installation.operators[-1].stop()
    await remove_markers(installation)
    body = copied(installation, reconciliation={"interval": "2s", "adoptionPolicy": policy})
    response = await installation.http.post(installation.path("eventonights"), json=body)
    assert response.is_success, response.text
    installation.operator()
    await wait_for_conflict(installation, owner, *BACKEND_CONDITIONS, "ServicesAvailable")
    document = await installation.get("eventonights", COPY)
    assert document is not None
    assert document["status"].get("inventory", []) == []
    await delete_and_wait(installation, COPY)
    await assert_data_intact(installation)
    await installation.wait_for_condition("Ready", "True")

    async def is_marked_again() -> bool:
        return [marker["name"] for marker in (await read_markers(installation)).values()] == [
            owner
        ] * 3

    await eventually(is_marked_again)


async def test_duplicate_in_another_namespace_adopts_and_deletes_nothing(
    installation: Installation,
) -> None:
    await start_installation(installation)
    owner = f"{installation.namespace}/{NAME}"
    async with Installation(installation.api, installation.servers) as other:
        other.document = copied(installation, reconciliation={"adoptionPolicy": "Always"})
        other.document["metadata"]["name"] = NAME
        await other.create()
        other.operator()
        await wait_for_conflict(other, owner, *BACKEND_CONDITIONS, name=NAME)
        await delete_and_wait(other, NAME)
        await assert_data_intact(installation)
        await installation.wait_for_condition("Ready", "True")
        # Deleting the original removes its objects, which resolves the conflict.
        await delete_and_wait(installation, NAME)
        await other.create()
        await other.wait_for_condition("Ready", "True", seconds=300)
        await delete_and_wait(other, NAME)


async def test_older_of_two_new_duplicates_owns_all_objects(installation: Installation) -> None:
    await installation.create()
    response = await installation.http.post(
        installation.path("eventonights"), json=copied(installation)
    )
    assert response.is_success, response.text
    rows = [await installation.get("eventonights", name) for name in (NAME, COPY)]
    ages = [(row["metadata"]["creationTimestamp"], row["metadata"]["uid"]) for row in rows if row]
    first, second = (NAME, COPY) if ages[0] < ages[1] else (COPY, NAME)
    installation.operator()
    await wait_for_conflict(
        installation, f"{installation.namespace}/{first}", *BACKEND_CONDITIONS, name=second
    )

    async def is_ready() -> bool:
        return (await read_conditions(installation, first)).get("Ready", ("", ""))[0] == "AllReady"

    await eventually(is_ready, seconds=300)
    await seed_data(installation)
    await delete_and_wait(installation, second)
    await assert_data_intact(installation)
    assert await eventually(is_ready, seconds=60)


async def test_adopted_objects_are_released_instead_of_deleted(
    installation: Installation,
) -> None:
    unique_name = installation.unique_name
    async with installation.keycloak() as realms:
        body = {"realm": unique_name, "enabled": True}
        (await realms.post("/admin/realms", json=body)).raise_for_status()
    async with await installation.servers.rabbitmq() as broker:
        (await broker.put(f"vhosts/{unique_name}")).raise_for_status()
    async with databases(installation) as client:
        await client[events_of(installation)]["events"].insert_one({"title": "kept"})
    installation.document["spec"]["reconciliation"]["adoptionPolicy"] = "Always"
    await start_installation(installation)
    assert {marker["made"] for marker in (await read_markers(installation)).values()} == {False}
    adopted = (await installation.resource())["status"]["adopted"]
    assert {f"keycloak/realm/{unique_name}", f"rabbitmq/vhost/{unique_name}"} <= set(adopted)
    assert "keycloak/role/member" not in adopted
    await delete_and_wait(installation, NAME)
    assert await read_markers(installation) == {}
    async with installation.keycloak() as realms:
        base = f"/admin/realms/{unique_name}"
        assert len((await realms.get(f"{base}/users?username=kept")).json()) == 1
        # Clients that the operator created in the adopted realm are deleted.
        assert (await realms.get(f"{base}/clients?clientId=users-service")).json() == []
    async with await installation.servers.rabbitmq() as broker:
        assert (await broker.get(f"vhosts/{unique_name}")).is_success
        assert (await broker.get(f"users/{unique_name}-users")).status_code == 404
    async with databases(installation) as client:
        assert await client[events_of(installation)]["events"].find_one({}) is not None
        await client.drop_database(events_of(installation))


async def test_recreated_resource_reclaims_retained_objects_despite_spec_change(
    installation: Installation,
) -> None:
    spec = installation.document["spec"]
    spec["deletionPolicy"] = "Retain"
    await start_installation(installation)
    await delete_and_wait(installation, NAME)
    spec["messaging"]["queues"][0]["deliveryLimit"] = 77
    spec["identity"]["realm"]["tokens"] = {"accessTokenLifespan": 777}
    spec["deletionPolicy"] = "Delete"
    await installation.create()
    await installation.wait_for_condition("Ready", "True", seconds=300)
    await assert_data_intact(installation)
    assert {marker["made"] for marker in (await read_markers(installation)).values()} == {True}
    assert (await installation.resource())["status"].get("adopted", []) == []
    await delete_and_wait(installation, NAME)
    assert await read_markers(installation) == {}
    async with await installation.servers.rabbitmq() as broker:
        assert (await broker.get(f"vhosts/{installation.unique_name}")).status_code == 404
