"""Runs the runbook for leaked credentials, and checks that each old value stops working.

The development profile has no Valkey and only one member of MongoDB and RabbitMQ.
tests/faults/test_credential_procedures.py covers those cases with the same commands.
"""

import os
import subprocess
import sys
import uuid
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

import httpx
import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from obstore.exceptions import BaseError
from obstore.store import S3Store
from pymongo import MongoClient
from pymongo.errors import OperationFailure

from client import eventually, picture
from e2e import credentials_guide
from e2e.cluster import Cluster, GatewayClient, Object, run, wait_until
from e2e.installation import OPERATOR, Installation
from e2e.journey import prepare_purchase, publish_event

pytestmark = pytest.mark.long

CHART = credentials_guide.ROOT / "charts/eventonight"
ADMINISTRATORS = ("mongodb-admin", "rabbitmq-admin", "keycloak-admin")
Secret = dict[str, str]
Follow = Callable[..., str]


@pytest.fixture
def follow(etn: Installation, tmp_path: Path) -> Follow:
    """Runs a section's commands in `tmp_path` with shell variables, and returns their output."""
    cluster = etn.cluster
    kubeconfig = tmp_path / "kubeconfig"
    kubeconfig.write_text(cluster.kubectl("config", "view", "--minify", "--flatten"))
    kubeconfig.chmod(0o600)
    select = ["config", "set-context", cluster.context, f"--namespace={cluster.namespace}"]
    run(["kubectl", f"--kubeconfig={kubeconfig}", *select])
    environment = {
        **os.environ,
        "KUBECONFIG": str(kubeconfig),
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "NAME": etn.name,
        "SITE_CHART": str(CHART),
    }

    def follow_section(section: str, variables: str = "") -> str:
        script = "\n".join(
            [variables, *map(credentials_guide.commands, ("prepare-the-shell", section))]
        )
        result = subprocess.run(
            ["timeout", "600", "bash", "-uc", script],
            cwd=tmp_path,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        assert result.returncode == 0, f"{section}: {result.stdout}{result.stderr}"
        return result.stdout

    return follow_section


def mongodb_accepts(cluster: Cluster, username: str, password: str, source: str) -> bool:
    with (
        cluster.forward("pod/mongodb-0", 27017) as address,
        MongoClient[Object](
            f"mongodb://{address}/?directConnection=true&timeoutMS=30000&authSource={source}",
            username=username,
            password=password,
        ) as client,
    ):
        try:
            client.admin.command("connectionStatus")
        except OperationFailure:
            return False
        return True


def succeeds_in(cluster: Cluster, pod: str, script: str) -> bool:
    command = ("sh", "-c", f"if {script} >/dev/null 2>&1; then echo yes; fi")
    return cluster.kubectl("exec", pod, "--", *command).strip() == "yes"


def rabbitmq_accepts(cluster: Cluster, secret: Secret) -> bool:
    with cluster.forward("service/rabbitmq", 15672) as address:
        login = (secret["username"], secret["password"])
        return httpx.get(f"http://{address}/api/whoami", auth=login, timeout=30).is_success


def keycloak_accepts(cluster: Cluster, secret: Secret) -> bool:
    with cluster.forward("service/keycloak", 8080) as address:
        url = f"http://{address}/realms/master/protocol/openid-connect/token"
        form = {"grant_type": "password", "client_id": "admin-cli", **secret}
        return httpx.post(url, data=form, timeout=30).is_success


def postgres_accepts(cluster: Cluster, secret: Secret) -> bool:
    url = f"postgresql://{secret['username']}:{secret['password']}@127.0.0.1/postgres"
    return succeeds_in(cluster, "postgres-0", f"psql {url} -c 'SELECT 1'")


def payments_accepts(cluster: Cluster, secret: Secret) -> bool:
    with cluster.forward("service/payments", 8090) as address:
        url = f"http://{address}/v1/refunds?payment_intent=none"
        headers = {"Authorization": f"Bearer {secret['secretKey']}"}
        return httpx.get(url, headers=headers, timeout=30).status_code != 401


def object_store_accepts(cluster: Cluster, secret: Secret) -> bool:
    with cluster.forward("service/s3", 8333) as address:
        store = S3Store(
            cluster.field("etn", "", "{.items[0].spec.objectStore.bucket}"),
            endpoint=f"http://{address}",
            access_key_id=secret["accessKey"],
            secret_access_key=secret["secretKey"],
            client_options={"allow_http": True},
        )
        try:
            store.list_with_delimiter()
        except BaseError:
            return False
        return True


# Whether a server accepts the content of a Secret, by the Secret's name.
ACCEPTS: dict[str, Callable[[Cluster, Secret], bool]] = {
    "mongodb-admin": lambda cluster, secret: mongodb_accepts(
        cluster, secret["username"], secret["password"], "admin"
    ),
    "mongodb-keyfile": lambda cluster, secret: mongodb_accepts(
        cluster, "__system", secret["key"], "local"
    ),
    "rabbitmq-admin": rabbitmq_accepts,
    "rabbitmq-cookie": lambda cluster, secret: succeeds_in(
        cluster, "rabbitmq-0", f"rabbitmqctl --erlang-cookie {secret['cookie']} eval ok."
    ),
    "keycloak-admin": keycloak_accepts,
    "postgres-keycloak": postgres_accepts,
    "object-store": object_store_accepts,
    "payments": payments_accepts,
}


def internal_keys(etn: Installation) -> set[str]:
    """Return the shared keys and the ticket signing keys of all services."""
    keys: set[str] = set()
    with etn.mongodb() as client:
        for declared in etn.get()["spec"]["mongodb"]["replicaSets"][0]["databases"]:
            database = client[declared["name"]]
            keys |= set(database.shared_keys.distinct("value", {"_id": {"$ne": "identity"}}))
            keys |= set(database.ticket_keys.distinct("seed"))
    return keys


def write_new_credentials(folder: Path) -> str:
    """Write what Stripe and the owner of the release key would issue. Return the public key."""
    (folder / "new").mkdir()
    (folder / "new/secretKey").write_text(f"sk_test_{uuid.uuid4().hex}")
    (folder / "new/webhookSecret").write_text(f"whsec_{uuid.uuid4().hex}")
    key = ec.generate_private_key(ec.SECP256R1()).public_key()
    pem = key.public_bytes(
        serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
    )
    (folder / "cosign.pub").write_bytes(pem)
    return pem.decode()


async def tickets_of(public: GatewayClient, member: Object) -> httpx.Response:
    headers = {"Authorization": f"Bearer {member['accessToken']}"}
    path = f"/users/{member['id']}/tickets"
    return await public("GET", path, service="ticketing", headers=headers)


async def sell_ticket(public: GatewayClient) -> None:
    organizer = await public.register("organization")
    member = await public.register()
    event_id = await publish_event(public, organizer, "Notte", picture())
    body = await prepare_purchase(public, organizer, member, event_id, quantity=1)
    headers = {"Authorization": f"Bearer {member['accessToken']}"}
    checkout = await public(
        "POST", "/checkout-sessions", service="ticketing", json=body, headers=headers
    )
    assert checkout.status_code == 201, checkout.text
    page = urlsplit(checkout.json()["redirectUrl"]).path
    assert (await public("POST", page, service="payments", data={"do": "pay"})).status_code == 303

    async def has_ticket() -> bool:
        tickets = (await tickets_of(public, member)).json()["items"]
        return any(ticket["status"]["value"] == "ACTIVE" for ticket in tickets)

    await eventually(has_ticket, seconds=60)


async def test_runbook_replaces_every_credential_and_site_sells(
    etn: Installation, public: GatewayClient, follow: Follow, tmp_path: Path
) -> None:
    cluster = etn.cluster
    leaked = {name: cluster.secret(name) for name in ACCEPTS}
    leaked_keys = internal_keys(etn)
    serving_key = (f"{OPERATOR}-serving", r"{.data.tls\.key}")
    leaked_serving_key = cluster.field("secret", *serving_key)
    member = await public.register()
    assert (await tickets_of(public, member)).status_code == 200
    release_key = write_new_credentials(tmp_path)

    # The services' later restarts also empty their caches of the realm's keys.
    assert "master: replaced" in follow("realm-keys")
    rotated, _, left_out = follow("rotate-all").partition("Not rotated")
    assert all(f"secret {name}\n" in rotated for name in ADMINISTRATORS), rotated
    assert "#mongodb-keyfile" in left_out
    before = cluster.secret("rabbitmq-admin")
    follow("secrets-that-you-provide", "SECRET=rabbitmq-admin")
    assert not rabbitmq_accepts(cluster, before)
    for section in ("mongodb-keyfile", "erlang-cookie", "postgresql", "object-store"):
        follow(section)
    follow("service-keys")
    follow("ticket-signing-keys")
    follow("credentials-from-a-provider", "SECRET=payments WORKLOAD=deployment/payments")
    follow("operator")
    replaced = {name: cluster.secret(name) for name in ACCEPTS}
    try:
        follow("credentials-in-the-values")
        assert etn.get()["spec"]["update"]["publicKey"] == release_key
    finally:
        cluster.helm("upgrade", etn.name, str(CHART), "--reuse-values", "--set=update.publicKey=")

    assert {name: cluster.secret(name) for name in ACCEPTS} == replaced
    cluster.wait_for_terminations()
    for name, accepts in ACCEPTS.items():
        assert replaced[name].keys() == leaked[name].keys(), name
        assert accepts(cluster, replaced[name]), name
        assert not accepts(cluster, leaked[name]), name
    assert leaked_keys
    assert not leaked_keys & internal_keys(etn)
    wait_until(
        lambda: cluster.field("secret", *serving_key) not in {"", leaked_serving_key}, seconds=90
    )
    assert (await tickets_of(public, member)).status_code == 401
    etn.wait_for_condition("Ready")
    await sell_ticket(public)
