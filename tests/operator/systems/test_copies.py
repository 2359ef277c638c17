"""A copy of a resource takes nothing from the first, whatever is done with it: on real systems."""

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
OUTSIDE = ("IdentityReady", "MessagingReady", "DatabaseReady")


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
    return [one["name"] for one in replica_set["databases"]]


def events_of(installation: Installation) -> str:
    return next(name for name in databases_of(installation) if "events" in name)


async def fill(installation: Installation) -> None:
    """Put into realm and database what must not be lost."""
    person = {"username": "kept", "enabled": True, "email": "kept@example.com"}
    async with installation.keycloak() as realms:
        answer = await realms.post(f"/admin/realms/{installation.mark}/users", json=person)
        answer.raise_for_status()
    async with databases(installation) as client:
        await client[events_of(installation)]["events"].insert_one({"title": "kept"})


async def everything_is_there(installation: Installation) -> None:
    base = f"/admin/realms/{installation.mark}"
    async with installation.keycloak() as realms:
        assert len((await realms.get(f"{base}/users?username=kept")).json()) == 1
    async with databases(installation) as client:
        found = await client[events_of(installation)]["events"].find_one({})
        assert found is not None
    async with await installation.servers.rabbitmq() as broker:
        queues = {one["name"] for one in (await broker.get(f"queues/{installation.mark}")).json()}
        assert "users_queue" in queues
        assert (await broker.get(f"users/{installation.mark}-users")).is_success
    assert await installation.get("secrets", "users-rabbitmq") is not None


async def marks(installation: Installation) -> dict[str, dict[str, Any]]:
    """Return what realm, vhost and a database say of their owner."""
    found: dict[str, dict[str, Any]] = {}
    async with installation.keycloak() as realms:
        realm = (await realms.get(f"/admin/realms/{installation.mark}")).json()
        text = (realm.get("attributes") or {}).get(ATTRIBUTE)
        found |= {"realm": json.loads(text)} if text else {}
    async with await installation.servers.rabbitmq() as broker:
        rows = {one["name"]: one["value"] for one in (await broker.get("global-parameters")).json()}
        vhost = rows.get(f"{ATTRIBUTE}/vhost/{installation.mark}")
        found |= {"vhost": vhost} if vhost else {}
    async with databases(installation) as client:
        kept = await client[events_of(installation)][MARKER_COLLECTION].find_one({}, {"_id": False})
        found |= {"database": kept} if kept else {}
    return found


async def unmark(installation: Installation) -> None:
    """Remove the owner marks by hand."""
    base = f"/admin/realms/{installation.mark}"
    async with installation.keycloak() as realms:
        attributes = (await realms.get(base)).json()["attributes"]
        del attributes[ATTRIBUTE]
        (await realms.put(base, json={"attributes": attributes})).raise_for_status()
    async with await installation.servers.rabbitmq() as broker:
        for one in (await broker.get("global-parameters")).json():
            if installation.mark in one["name"]:
                name = one["name"].replace("/", "%2F")
                (await broker.delete(f"global-parameters/{name}")).raise_for_status()
    async with databases(installation) as client:
        for name in databases_of(installation):
            await client[name].drop_collection(MARKER_COLLECTION)
    assert await marks(installation) == {}


async def ready(installation: Installation) -> None:
    await installation.create()
    installation.operator()
    await installation.holds("Ready", "True", seconds=300)
    await fill(installation)


def copied(installation: Installation, **spec: Any) -> dict[str, Any]:
    document = copy.deepcopy(installation.document)
    document["metadata"] = {"name": COPY}
    document["spec"] |= {"deletionPolicy": "Delete", **spec}
    return document


async def said(installation: Installation, name: str) -> dict[str, tuple[str, str]]:
    found = await installation.get("eventonights", name)
    rows = ((found or {}).get("status") or {}).get("conditions") or []
    return {one["type"]: (one["reason"], one["message"]) for one in rows}


async def refused(installation: Installation, owner: str, *kinds: str, name: str = COPY) -> None:
    """Wait until a resource says of each part whose it is."""

    async def check() -> bool:
        found = await said(installation, name)
        return all(found.get(kind, ("", ""))[0] == "AdoptionConflict" for kind in kinds)

    await eventually(check, seconds=120)
    found = await said(installation, name)
    for kind in kinds:
        assert f"belongs to EvenToNight {owner}" in found[kind][1]


async def gone(installation: Installation, name: str) -> None:
    await installation.delete("eventonights", name)

    async def check() -> bool:
        return await installation.get("eventonights", name) is None

    await eventually(check, seconds=150)


@pytest.mark.parametrize("policy", ["IfMatching", "Always"])
async def test_a_copy_in_the_namespace_takes_nothing_and_loses_nothing(
    installation: Installation, policy: str
) -> None:
    await ready(installation)
    owner = f"{installation.namespace}/{NAME}"
    assert {
        kind: (one["name"], one["made"]) for kind, one in (await marks(installation)).items()
    } == {
        "realm": (owner, True),
        "vhost": (owner, True),
        "database": (owner, True),
    }
    # Marks that somebody removed are no invitation, and are put back; a running operator does so
    # before the last of them is off.
    installation.operators[-1].stop()
    await unmark(installation)
    body = copied(installation, reconciliation={"interval": "2s", "adoptionPolicy": policy})
    answer = await installation.http.post(installation.path("eventonights"), json=body)
    assert answer.is_success, answer.text
    installation.operator()
    await refused(installation, owner, *OUTSIDE, "ServicesAvailable")
    found = await installation.get("eventonights", COPY)
    assert found is not None
    assert found["status"].get("inventory", []) == []
    await gone(installation, COPY)
    await everything_is_there(installation)
    await installation.holds("Ready", "True")

    async def is_marked_again() -> bool:
        return [one["name"] for one in (await marks(installation)).values()] == [owner] * 3

    await eventually(is_marked_again)


async def test_a_copy_in_another_namespace_takes_nothing(installation: Installation) -> None:
    await ready(installation)
    owner = f"{installation.namespace}/{NAME}"
    async with Installation(installation.api, installation.servers) as other:
        other.document = copied(installation, reconciliation={"adoptionPolicy": "Always"})
        other.document["metadata"]["name"] = NAME
        await other.create()
        other.operator()
        await refused(other, owner, *OUTSIDE, name=NAME)
        await gone(other, NAME)
        await everything_is_there(installation)
        await installation.holds("Ready", "True")
        # The first one goes, and with it what it made: now nobody stands in the way.
        await gone(installation, NAME)
        await other.create()
        await other.holds("Ready", "True", seconds=300)
        await gone(other, NAME)


async def test_of_two_at_once_the_first_has_everything(installation: Installation) -> None:
    await installation.create()
    answer = await installation.http.post(
        installation.path("eventonights"), json=copied(installation)
    )
    assert answer.is_success, answer.text
    rows = [await installation.get("eventonights", name) for name in (NAME, COPY)]
    ages = [(one["metadata"]["creationTimestamp"], one["metadata"]["uid"]) for one in rows if one]
    first, second = (NAME, COPY) if ages[0] < ages[1] else (COPY, NAME)
    installation.operator()
    await refused(installation, f"{installation.namespace}/{first}", *OUTSIDE, name=second)

    async def whole() -> bool:
        return (await said(installation, first)).get("Ready", ("", ""))[0] == "AllReady"

    await eventually(whole, seconds=300)
    await fill(installation)
    await gone(installation, second)
    await everything_is_there(installation)
    assert await eventually(whole, seconds=60)


async def test_what_was_there_before_is_released_and_not_deleted(
    installation: Installation,
) -> None:
    mark = installation.mark
    async with installation.keycloak() as realms:
        body = {"realm": mark, "enabled": True}
        (await realms.post("/admin/realms", json=body)).raise_for_status()
    async with await installation.servers.rabbitmq() as broker:
        (await broker.put(f"vhosts/{mark}")).raise_for_status()
    async with databases(installation) as client:
        await client[events_of(installation)]["events"].insert_one({"title": "kept"})
    installation.document["spec"]["reconciliation"]["adoptionPolicy"] = "Always"
    await ready(installation)
    assert {one["made"] for one in (await marks(installation)).values()} == {False}
    adopted = (await installation.resource())["status"]["adopted"]
    assert {f"keycloak/realm/{mark}", f"rabbitmq/vhost/{mark}"} <= set(adopted)
    assert "keycloak/role/member" not in adopted
    await gone(installation, NAME)
    assert await marks(installation) == {}
    async with installation.keycloak() as realms:
        base = f"/admin/realms/{mark}"
        assert len((await realms.get(f"{base}/users?username=kept")).json()) == 1
        # What was made in it goes.
        assert (await realms.get(f"{base}/clients?clientId=users-service")).json() == []
    async with await installation.servers.rabbitmq() as broker:
        assert (await broker.get(f"vhosts/{mark}")).is_success
        assert (await broker.get(f"users/{mark}-users")).status_code == 404
    async with databases(installation) as client:
        assert await client[events_of(installation)]["events"].find_one({}) is not None
        await client.drop_database(events_of(installation))


async def test_what_we_left_is_known_as_ours_though_it_differs(installation: Installation) -> None:
    spec = installation.document["spec"]
    spec["deletionPolicy"] = "Retain"
    await ready(installation)
    await gone(installation, NAME)
    spec["messaging"]["queues"][0]["deliveryLimit"] = 77
    spec["identity"]["realm"]["tokens"] = {"accessTokenLifespan": 777}
    spec["deletionPolicy"] = "Delete"
    await installation.create()
    await installation.holds("Ready", "True", seconds=300)
    await everything_is_there(installation)
    assert {one["made"] for one in (await marks(installation)).values()} == {True}
    assert (await installation.resource())["status"].get("adopted", []) == []
    await gone(installation, NAME)
    assert await marks(installation) == {}
    async with await installation.servers.rabbitmq() as broker:
        assert (await broker.get(f"vhosts/{installation.mark}")).status_code == 404
