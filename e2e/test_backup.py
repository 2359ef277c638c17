"""Back up during a sale, delete the namespace, restore it from docs/backup.md, and run a drill.

The steps run in order after all other tests, because they delete the installation. They share
their state through .cache/e2e-backup, so ``-k step_4`` repeats one step. ``-s`` shows the progress.
A failure leaves the namespaces in place. With ``KEEP=1``, a successful run does so too.
"""

import asyncio
import contextlib
import hashlib
import json
import os
import shutil
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from urllib.parse import urlsplit

import httpx
import pytest
from pymongo import MongoClient
from pymongo.errors import OperationFailure

from client import local_date, picture
from e2e import backup_guide as guide
from e2e.cluster import PASSWORD, Cluster, GatewayClient, Object, assert_stays_true, wait_until
from e2e.installation import OPERATOR, Installation
from e2e.journey import prepare_purchase, publish_event
from e2e.measurements import Measurements
from e2e.release.releases import all_pods
from e2e.release.sale import Sale
from e2e.test_resource import plugin
from services.catalogue import SERVICES

pytestmark = pytest.mark.long

RESTORED = "restored"
DRILL_NAMESPACE = "eventonight-drill"
TICKETS = 1_000
OPLOG_INTERVAL_SECONDS = 60


@contextlib.contextmanager
def step(number: int, cluster: Cluster) -> Iterator[Object]:
    """Yield the state of the previous step. Save it on success, or log diagnostics on failure."""
    previous = guide.STATE / f"step-{number - 1}.json"
    assert number == 1 or previous.exists(), f"step {number - 1} has not passed"
    state: Object = json.loads(previous.read_text()) if number > 1 else {}
    result = guide.STATE / f"step-{number}.json"
    result.unlink(missing_ok=True)
    try:
        yield state
    except Exception:
        guide.log_diagnostics(cluster)
        raise
    result.write_text(json.dumps(state))


def auth(user: Object) -> dict[str, str]:
    return {"Authorization": f"Bearer {user['accessToken']}"}


def read(main_host: httpx.Client, path: str, user: Object) -> Object:
    return dict(main_host.get(f"/api{path}", headers=auth(user)).raise_for_status().json())


def sign_in(main_host: httpx.Client, user: Object) -> httpx.Response:
    return main_host.post(
        "/api/users/login", json={"username": user["username"], "password": PASSWORD}
    )


def poster_digest(main_host: httpx.Client, event: Object) -> str:
    response = main_host.get(f"/api/media{urlsplit(event['poster']).path}")
    return hashlib.sha256(response.raise_for_status().content).hexdigest()


async def prepare_sale(public: GatewayClient, main_host: httpx.Client) -> Object:
    """Return the users, the event and the checkout request of a sale whose check-in is open."""
    organizer = await public.register("organization")
    buyer = await public.register()
    event_id = await publish_event(public, organizer, "Notte", picture(), date=local_date(hours=5))
    checkout = await prepare_purchase(public, organizer, buyer, event_id, quantity=TICKETS)
    path = f"/api/ticketing/events/{event_id}/buyer-limit"
    response = await public("PUT", path, json={"buyerLimit": TICKETS}, headers=auth(organizer))
    response.raise_for_status()
    event = read(main_host, f"/events/{event_id}", buyer)
    return {"organizer": organizer, "buyer": buyer, "event": event, "checkout": checkout}


def pay(main_host: httpx.Client, state: Object) -> Object:
    """Pay for one ticket, and return the IDs of the order and the Checkout Session."""
    path = "/api/ticketing/checkout-sessions"
    response = main_host.post(path, json=state["checkout"], headers=auth(state["buyer"]))
    checkout = response.raise_for_status().json()
    page = urlsplit(checkout["redirectUrl"])
    payment = main_host.post(page.path, data={"do": "pay"}, headers={"Host": page.netloc})
    assert payment.status_code == 303
    return {"order_id": checkout["orderId"], "session_id": page.path.rpartition("/")[2]}


def test_step_1_enabling_backups_creates_first_backup(
    cluster: Cluster, public: GatewayClient, main_host: httpx.Client
) -> None:
    with step(1, cluster):
        etn = Installation(cluster, "etn")
        guide.write_files(json.loads(cluster.helm("get", "values", etn.name, "--output=json")))
        guide.start_outside_servers(cluster)
        guide.create_secrets(etn)
        guide.follow("Enable the agent", etn)
        etn.wait_for_condition("Ready")
        cluster.kubectl("rollout", "status", "deployments", seconds=180)
        wait_until(
            lambda: '"end"' in guide.follow("Show the restorable window", etn), seconds=150, every=5
        )
        cluster.wait_for_terminations()
        # The route to the outside simulator reaches the gateway with the kubelet's next sync.
        headers = public.at("payments")
        wait_until(
            lambda: main_host.get("/cs_unknown", headers=headers).status_code == 404, seconds=150
        )


def restic(cluster: Cluster, *arguments: str, password: str = guide.PASSWORD) -> str:
    command = ("env", f"RESTIC_PASSWORD={password}", "restic", "--no-cache", "--retry-lock=1m")
    return cluster.kubectl("exec", "deployment/backup", "--", *command, *arguments, seconds=120)


def replace(credential: str, etn: Installation, **variables: str) -> None:
    guide.run_commands(guide.code_block(f"Replace the {credential}", "console"), etn, variables)


def create_backup(etn: Installation) -> None:
    guide.follow("Create a backup now", etn)
    wait_until(lambda: plugin(etn.cluster, "backup")[0] == 0, seconds=90, every=5)


def test_step_1a_replaced_password_stops_working_and_retains_window(cluster: Cluster) -> None:
    etn = Installation(cluster, "etn")
    start = etn.get()["status"]["backup"]["windows"][0]["start"]
    # The second change returns to the password that the later steps use.
    for old, new in ((guide.PASSWORD, "replacement"), ("replacement", guide.PASSWORD)):
        replace("password", etn, BACKUP_PASSWORD=old, NEW_PASSWORD=new)
        create_backup(etn)
        cluster.wait_for_terminations()
        with pytest.raises(AssertionError, match="wrong password"):
            restic(cluster, "cat", "config", "--no-lock", password=old)
    assert etn.get()["status"]["backup"]["windows"][0]["start"] == start


def assert_only_backups_fail(etn: Installation, reason: str, column: str) -> None:
    etn.wait_for_condition("BackupsHealthy", "False", reason, seconds=420)
    assert etn.condition("Ready")[0] == "True"
    wait_until(lambda: etn.event_messages(reason), seconds=60)
    assert column in etn.cluster.kubectl("get", "etn", etn.name).split()
    assert plugin(etn.cluster, "status")[0] == 1


def test_step_1b_wrong_access_key_fails_backups_until_it_is_replaced(cluster: Cluster) -> None:
    etn = Installation(cluster, "etn")
    replace("access key", etn, BACKUP_ACCESS_KEY="revoked")
    assert_only_backups_fail(etn, "BackupsFailing", "Failing")
    replace("access key", etn)
    etn.wait_for_condition("BackupsHealthy", seconds=240)
    cluster.wait_for_terminations()


def test_step_1c_deleted_backups_are_reported_until_acknowledged(cluster: Cluster) -> None:
    etn = Installation(cluster, "etn")
    restic(cluster, "forget", "--tag=base", "--unsafe-allow-remove-all")
    assert_only_backups_fail(etn, "BackupsLost", "Lost")
    assert etn.metric("eventonight_operator_backups_lost") == 1
    code, output = plugin(cluster, "backup", "acknowledge")
    assert code == 0, output
    etn.wait_for_condition("BackupsHealthy", seconds=240)


async def test_step_2_backup_during_sale_fails_no_request(
    cluster: Cluster, public: GatewayClient, main_host: httpx.Client, measurements: Measurements
) -> None:
    with step(2, cluster) as state:
        state.update(await prepare_sale(public, main_host))
        buyer = state["buyer"]
        erased = await public.register()
        sale = Sale(main_host, buyer, state["event"], state["checkout"])
        with sale.running("sale during a backup", measurements):
            guide.follow("Create a backup now", Installation(cluster, "etn"))
        assert sale.failures == []

        # The last order follows the base backup, so only the oplog contains it.
        order = read(main_host, f"/ticketing/orders/{sale.paid_order_ids[-1]}", buyer)
        ticket = read(main_host, f"/ticketing/tickets/{order['ticketIds'][0]}", buyer)
        # Targets have a resolution of one second.
        target = datetime.now(UTC) + timedelta(seconds=1)
        await asyncio.sleep(2)

        step_up = await public(
            "POST", "/api/users/step-up", json={"password": PASSWORD}, headers=auth(erased)
        )
        headers = {**auth(erased), "X-Step-Up-Token": step_up.json()["stepUpToken"]}
        deletion = await public("DELETE", f"/api/users/{erased['id']}", headers=headers)
        assert deletion.status_code == 204, deletion.text
        state.update(
            target=f"{target:%FT%TZ}",
            erased=erased,
            late_payment=pay(main_host, state),
            order_ids=sale.paid_order_ids,
            code=ticket["code"],
            poster=poster_digest(main_host, state["event"]),
            secrets={name: cluster.secret(name) for name in ("mongodb-admin", "keycloak-admin")},
        )
        age = guide.wait_for_archive(cluster, datetime.now(UTC))
        measurements.record("data lost at the worst moment", age, OPLOG_INTERVAL_SECONDS)


def test_step_3_target_beyond_archive_is_rejected(cluster: Cluster) -> None:
    with step(3, cluster):
        # An APIService without a backend would block the deletion of the namespace.
        cluster.kubectl(
            "delete", "apiservice", "v1beta1.external.metrics.k8s.io", "--ignore-not-found"
        )
        guide.destroy(cluster)
        etn = Installation(cluster, RESTORED)
        guide.follow("Prepare the namespace", etn)
        cluster.kubectl(
            "label", "namespace", cluster.namespace, "pod-security.kubernetes.io/enforce=restricted"
        )
        guide.create_secrets(etn)
        guide.follow("Start the restore", etn, target=f"{datetime.now(UTC):%FT%TZ}")
        status = guide.wait_for_restore(cluster)
        assert status["phase"] == "Failed", status
        assert "targetTime: is after the end of the archive" in status["message"]
        etn.wait_for_condition("Fenced", seconds=30)


def test_step_4_restore_stays_fenced_until_completed(
    cluster: Cluster, measurements: Measurements
) -> None:
    with step(4, cluster) as state:
        etn = Installation(cluster, RESTORED)
        guide.follow("Retry a failed restore", etn, target=state["target"])
        status = guide.wait_for_restore(cluster)
        assert status["phase"] == "Completed", status
        seconds = etn.wait_for_condition("Ready")
        measurements.lines.append(
            f"restore: {status['durationSeconds']} s, Ready {seconds:.0f} s later"
        )


def assert_refunded(cluster: Cluster, session_id: str) -> None:
    headers = {"Authorization": f"Bearer {guide.PROVIDER_KEYS['secretKey']}"}
    with (
        cluster.other(guide.OUTSIDE).forward("service/payments", 8090) as address,
        httpx.Client(base_url=f"http://{address}/v1", headers=headers, timeout=30) as provider,
    ):
        session = provider.get(f"/checkout/sessions/{session_id}").raise_for_status().json()

        def is_refunded() -> bool:
            query = {"payment_intent": session["payment_intent"]}
            (charge,) = provider.get("/charges", params=query).raise_for_status().json()["data"]
            return bool(charge["amount_refunded"] == session["amount_total"])

        wait_until(is_refunded, seconds=90)


def assert_old_passwords_fail(cluster: Cluster, secrets: Object) -> None:
    with cluster.forward("service/keycloak", 8080) as address:
        url = f"http://{address}/realms/master/protocol/openid-connect/token"
        form = {"grant_type": "password", "client_id": "admin-cli"}
        assert httpx.post(url, data=form | cluster.secret("keycloak-admin"), timeout=30).is_success
        assert httpx.post(url, data=form | secrets["keycloak-admin"], timeout=30).is_client_error
    with (
        cluster.forward("pod/mongodb-0", 27017) as address,
        MongoClient[Object](address, directConnection=True, **secrets["mongodb-admin"]) as client,
        pytest.raises(OperationFailure, match="Authentication failed"),
    ):
        client.list_database_names()


def test_step_5_restored_site_has_correct_tickets_accounts_and_payments(
    cluster: Cluster, main_host: httpx.Client
) -> None:
    with step(5, cluster) as state:
        etn = Installation(cluster, RESTORED)
        report = guide.follow("Check the result", etn)
        guide.log(report)
        assert not etn.get()["status"].get("dataLoss")
        assert state["late_payment"]["order_id"] in report
        assert_refunded(cluster, state["late_payment"]["session_id"])

        assert_old_passwords_fail(cluster, state["secrets"])
        path = f"/api/ticketing/orders/{state['order_ids'][0]}"
        assert main_host.get(path, headers=auth(state["buyer"])).status_code == 401

        buyer = sign_in(main_host, state["buyer"]).raise_for_status().json()
        sale = Sale(main_host, buyer, state["event"], state["checkout"])
        sale.paid_order_ids = state["order_ids"]
        sale.assert_no_data_lost()
        assert poster_digest(main_host, state["event"]) == state["poster"]

        assert sign_in(main_host, state["erased"]).is_client_error
        assert main_host.get(f"/api/users/{state['erased']['id']}").status_code == 404

        guide.wait_for_archive(
            cluster, datetime.fromisoformat(etn.get()["status"]["restore"]["completionTime"])
        )

        etn.wait_for_condition("BackupsHealthy", seconds=120)

        # The check-in is last, because it cannot be repeated.
        organizer = sign_in(main_host, state["organizer"]).raise_for_status().json()
        scan = main_host.post(
            "/api/ticketing/admission", json={"code": state["code"]}, headers=auth(organizer)
        )
        assert scan.raise_for_status().json()["admitted"], scan.text


def test_step_6_drill_reports_duration_and_stays_fenced(
    cluster: Cluster, measurements: Measurements
) -> None:
    scratch = cluster.other(DRILL_NAMESPACE)
    with step(6, scratch):
        # Two installations do not fit on two cores. The operator would restart the services.
        cluster.kubectl("scale", f"deployment/{OPERATOR}", "--replicas=0")
        wait_until(lambda: not all_pods(cluster, OPERATOR), seconds=60)
        cluster.kubectl("scale", "deployments,statefulsets", "--all", "--replicas=0")
        guide.destroy(scratch)

        drill = Installation(scratch, "drill")
        guide.follow("Prepare the drill", drill)
        guide.create_secrets(drill)
        guide.follow("Start the drill", drill)
        status = guide.wait_for_restore(scratch)
        assert status["phase"] == "Completed", status
        measurements.lines.append(f"drill: {status['durationSeconds']} s")
        wait_until(
            lambda: drill.metric("eventonight_operator_restore_duration_seconds"), seconds=60
        )
        assert_stays_true(lambda: not all_pods(scratch, *SERVICES, "backup"), seconds=10)
        assert drill.condition("Fenced")[0] == "True"
    if os.environ.get("KEEP") != "1":
        cluster.kubectl(
            "delete", "namespace", cluster.namespace, DRILL_NAMESPACE, guide.OUTSIDE, "--wait=false"
        )
        shutil.rmtree(guide.STATE)
