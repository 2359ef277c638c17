"""The chart's backup and restore values, starting from the examples in docs/backup.md."""

import pytest

from charts.test_production import examples
from charts.test_traffic import OUTSIDE, Pod, Policies, all_pods
from cluster import helm
from cluster.helm import Object
from eventonight_operator import spec

pytestmark = pytest.mark.charts

BACKUP, IDENTITY, DRILL = examples("backup.md")
RESTORE: Object = BACKUP | {"restore__enabled": True}
STORES = {("mongodb", 27017), ("s3", 8333)}
EXTERNAL_S3: Object = {
    "s3": {"enabled": False, "external": {"endpoint": "https://s3.example"}},
    "secrets__s3": "images",
}


def valid_spec(objects: list[Object]) -> Object:
    resource = helm.get(objects, "EvenToNight", "etn")
    spec.decode(resource)
    return dict(resource["spec"])


def test_restore_reads_backup_repository_and_skips_seed() -> None:
    objects = helm.render("dev", **RESTORE, restore__targetTime="2027-01-02T21:30:00Z")
    rendered = valid_spec(objects)
    assert rendered["restore"]["repository"] == rendered["backup"]["repository"]
    (restore,) = helm.find_all(objects, "EvenToNightRestore")
    assert restore["spec"] == {
        "installation": "etn",
        "targetTime": "2027-01-02T21:30:00Z",
        "orphanedPayments": "Refund",
    }
    assert not [name for name, _ in helm.pods(objects) if name.startswith("seed")]


def test_restore_repository_replaces_backup_repository() -> None:
    objects = helm.render(
        **RESTORE, restore__repository={"passwordSecret": "old", "volumeClaim": "nfs"}
    )
    assert valid_spec(objects)["restore"]["repository"] == {
        "passwordSecretRef": {"name": "old"},
        "volume": {"claimName": "nfs"},
    }


def test_backup_includes_cloudnative_pg_database() -> None:
    objects = helm.render(**BACKUP, postgres={"enabled": False, "cloudNativePG": {"enabled": True}})
    database = valid_spec(objects)["identity"]["keycloak"]["database"]
    assert (database["host"], database["tls"]) == ("keycloak-db-rw", True)
    assert database["secretRef"] == {"name": "keycloak-db-app"}


def test_backup_of_newer_postgres_than_its_tools_is_rejected() -> None:
    cluster = {"enabled": True, "image": "registry.example:5000/postgresql:99.1-minimal"}
    result = helm.run_template(**BACKUP, postgres={"enabled": False, "cloudNativePG": cluster})
    assert "postgres.cloudNativePG.image: backups need PostgreSQL" in result.stderr


def test_drill_has_only_restore_alert() -> None:
    objects = helm.render(**DRILL, monitoring__enabled=True)
    assert valid_spec(objects)["restore"]["drill"] == DRILL["restore"]["drill"]
    assert helm.find_all(objects, "EvenToNightRestore") == []
    (group,) = helm.get(objects, "PrometheusRule", "eventonight")["spec"]["groups"]
    assert [rule["alert"] for rule in group["rules"]] == ["EvenToNightRestoreFailed"]


def test_network_policies_limit_backup_and_restore_pods_to_their_stores() -> None:
    objects = helm.render(**RESTORE)
    policies = Policies(objects)
    peers = all_pods(objects)
    expected = {
        "backup": {*STORES, ("postgres", 5432)},
        "restore": {*STORES, ("postgres", 5432)},
        "recover": {*STORES, ("rabbitmq", 5672), ("keycloak", 8080), ("payments", 8090)},
    }
    for name, targets in expected.items():
        pod = Pod(
            name, (("app.kubernetes.io/name", name), ("app.kubernetes.io/part-of", "eventonight"))
        )
        assert targets == {
            (peer.name, port)
            for peer in peers
            for port in (25, 1025, 5432, 5672, 8080, 8090, 8333, 27017)
            if policies.allow(pod, peer, port)
        }
        assert policies.allow(pod, Pod(OUTSIDE, (), "elsewhere"), 443) is (name != "recover")
        clients = {peer.name for peer in peers if policies.allow(peer, pod, 9080)}
        assert clients == ({"operator", "monitoring"} if name == "backup" else set())


def test_workload_identity_gets_service_accounts_and_token_exchange() -> None:
    labels = {"labels": {"team": "night"}}
    objects = helm.render(**IDENTITY, restore={"enabled": True, "serviceAccount": labels})
    assert "secretRef" not in valid_spec(objects)["restore"]["repository"]["s3"]
    agent = helm.get(objects, "ServiceAccount", "eventonight-backup")["metadata"]
    assert agent["annotations"] == IDENTITY["backup"]["serviceAccount"]["annotations"]
    restore = helm.get(objects, "ServiceAccount", "eventonight-restore")["metadata"]
    assert (restore["labels"]["team"], restore.get("annotations")) == ("night", None)
    for name in ("backup", "restore"):
        rules = helm.get(objects, "NetworkPolicy", name)["spec"]["egress"]
        (http,) = (rule for rule in rules if rule["ports"][0]["port"] == 80)
        assert http["to"] == [{"ipBlock": {"cidr": "169.254.170.23/32"}}]


def test_external_payment_simulator_replaces_bundled_one() -> None:
    url = "http://payments.elsewhere:8090"
    objects = helm.render(payments__url=url, secrets__payments="provider")
    assert valid_spec(objects)["payments"]["url"] == url
    assert url in helm.get(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"]
    assert "payments" not in dict(helm.pods(objects))


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"backup__enabled": True}, "backup.repository.passwordSecret"),
        ({"restore__targetTime": "2027-01-02T21:30:00Z"}, "require restore.enabled"),
        ({"payments__url": "http://payments.elsewhere"}, "secrets.payments"),
        (BACKUP | {"backup__repository__volumeClaim": "nfs"}, "either s3.endpoint or volumeClaim"),
        (BACKUP | EXTERNAL_S3 | {"s3__bucket": "night-backups"}, "is the store of the images"),
        (IDENTITY | {"backup__repository__s3__secret": "key"}, "either secret or workloadIdentity"),
        (RESTORE | {"restore__targetTime": "2027-01-02 21:30"}, "targetTime"),
        (DRILL | BACKUP, "backup.enabled: must be false in a drill"),
        (DRILL | EXTERNAL_S3, "s3.enabled: must be true in a drill"),
        (DRILL | {"ingress__enabled": True}, "ingress.enabled: must be false in a drill"),
        (DRILL | {"gateway__service__type": "LoadBalancer"}, "must be ClusterIP in a drill"),
    ],
)
def test_invalid_backup_values_are_rejected(values: Object, message: str) -> None:
    assert message in helm.run_template(**values).stderr
