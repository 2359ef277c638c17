"""The objects that the operator makes of a resource, with no server."""

import copy
from typing import Any

import pytest

from cluster.resource_samples import DOCUMENT, MAIL
from eventonight_operator import spec
from eventonight_operator.engine import environment
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.systems.workloads import manifests
from eventonight_operator.systems.workloads.flatten import flat, quantity

MAX_LOOKUP = 6


@pytest.mark.parametrize(
    ("one", "other"), [("1", "1000m"), ("0.5", "500m"), ("1Gi", "1024Mi"), ("128M", "128000k")]
)
def test_amounts_are_compared_by_value(one: str, other: str) -> None:
    assert quantity(one) == quantity(other)


def test_targets_of_autoscalers_are_amounts_too() -> None:
    assert flat({"target": {"averageValue": "1000"}}) == flat({"target": {"averageValue": "1k"}})


def resource(**changes: Any) -> spec.EvenToNight:
    document = {**DOCUMENT, "metadata": {"name": "dev", "namespace": "ns", "uid": "u"}}
    document["spec"] = {**DOCUMENT["spec"], "defaults": {"image": "i:1", "replicas": 2}, **changes}
    return spec.decode(document)


def objects(**changes: Any) -> dict[str, Any]:
    found = manifests.of_resource(resource(**changes), {})
    return {f"{one['kind']}/{one['metadata']['name']}": one for one in found}


def test_every_pod_is_restricted_and_says_what_it_runs() -> None:
    for one in objects().values():
        assert one["metadata"]["ownerReferences"][0]["uid"] == "u"
        if one["kind"] != "Deployment":
            continue
        pod = one["spec"]["template"]["spec"]
        (container,) = pod["containers"]
        assert pod["automountServiceAccountToken"] is False
        assert pod["enableServiceLinks"] is False
        options = {one["name"]: one["value"] for one in pod["dnsConfig"]["options"]}
        assert int(options["timeout"]) * int(options["attempts"]) <= MAX_LOOKUP
        assert pod["securityContext"]["runAsNonRoot"] is True
        assert pod["securityContext"]["seccompProfile"] == {"type": "RuntimeDefault"}
        assert container["securityContext"] == {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        }
        assert container["command"] == ["python", "-m", "services"]
        assert container["args"] == ["run", one["metadata"]["name"]]
        assert container["resources"]["limits"]["memory"]


def test_credentials_go_by_reference_and_addresses_by_name() -> None:
    env = objects()["Deployment/users"]["spec"]["template"]["spec"]["containers"][0]["env"]
    names = [one["name"] for one in env]
    assert len(names) == len(set(names))
    found = {one["name"]: one for one in env}
    assert found["MONGO_PASSWORD"]["valueFrom"]["secretKeyRef"]["name"] == "users-mongodb"
    assert "$(MONGO_USERNAME):$(MONGO_PASSWORD)@" in found["MONGO_URL"]["value"]
    assert found["EVENTS_URL"]["value"] == "http://events:9010"
    assert "BIND" in found
    assert names.index("AMQP_PASSWORD") < names.index("AMQP_URL")


def test_pods_have_the_declared_and_the_accepted_secret_of_their_client() -> None:
    pods = {
        name: objects()[f"Deployment/{name}"]["spec"]["template"]["spec"]
        for name in ("users", "media")
    }
    (volume,) = (one for one in pods["users"]["volumes"] if one["name"] == "client-secrets")
    sources = [one["secret"] for one in volume["projected"]["sources"]]
    assert [one["name"] for one in sources] == ["users-client", "users-client-accepted"]
    assert all(one["optional"] for one in sources)
    (container,) = pods["users"]["containers"]
    env = {one["name"]: one.get("value") for one in container["env"]}
    assert env["CLIENT_SECRET_FOLDER"] in {one["mountPath"] for one in container["volumeMounts"]}
    assert "client-secrets" not in str(pods["media"])


def test_the_password_of_redis_is_in_its_secret_only() -> None:
    cache = {"url": "rediss://cache.example:6380/0", "secretRef": {"name": "redis"}}
    env = objects(cache=cache)["Deployment/media"]["spec"]["template"]["spec"]["containers"][0][
        "env"
    ]
    found = {one["name"]: one for one in env}
    assert found["REDIS_PASSWORD"]["valueFrom"]["secretKeyRef"] == {
        "name": "redis",
        "key": "password",
    }
    address = "rediss://$(REDIS_USERNAME):$(REDIS_PASSWORD)@cache.example:6380/0"
    assert found["REDIS_URL"]["value"] == address


def test_only_what_serves_pages_knows_whose_tiles_the_map_has() -> None:
    tiles = "https://tiles.example/{z}/{x}/{y}.png"
    made = objects(map={"tiles": tiles, "attribution": "© Everybody"})
    found = {
        (name.partition("/")[2], one["name"], one["value"])
        for name, deployment in made.items()
        if name.startswith("Deployment/")
        for one in deployment["spec"]["template"]["spec"]["containers"][0]["env"]
        if one["name"].startswith("MAP_")
    }
    assert found == {
        ("frontend", "MAP_TILES", tiles),
        ("frontend", "MAP_ATTRIBUTION", "© Everybody"),
    }


@pytest.mark.parametrize("monitoring", [{}, {"otlpURL": "http://collector:4318"}])
def test_every_service_traces_where_a_collector_is_named(monitoring: dict[str, str]) -> None:
    told = {
        {one["name"]: one.get("value") for one in container["env"]}.get(
            "OTEL_EXPORTER_OTLP_ENDPOINT"
        )
        for name, deployment in objects(monitoring=monitoring).items()
        if name.startswith("Deployment/")
        for container in deployment["spec"]["template"]["spec"]["containers"]
    }
    assert told == {monitoring.get("otlpURL")}


def test_only_what_serves_pages_knows_who_watches() -> None:
    consoles = [{"name": "Grafana", "url": "https://grafana.example/d/1"}]
    place = "http://prometheus.monitoring:9090"
    made = objects(monitoring={"prometheusURL": place, "consoles": consoles})
    found = {
        (name.partition("/")[2], one["name"]): one["value"]
        for name, deployment in made.items()
        if name.startswith("Deployment/")
        for one in deployment["spec"]["template"]["spec"]["containers"][0]["env"]
        if one["name"] in {"PROMETHEUS_URL", "PROMETHEUS_NAMESPACE", "CONSOLES"}
    }
    assert found == {
        ("frontend", "PROMETHEUS_URL"): place,
        ("frontend", "PROMETHEUS_NAMESPACE"): resource().metadata.namespace,
        ("frontend", "CONSOLES"): "Grafana=https://grafana.example/d/1",
    }


@pytest.mark.parametrize(
    "tiles",
    [
        "https://tiles.example/map.png",
        "https://tiles.example/{z}/{x}.png",
        "https://tiles.example; script-src https://evil.example/{z}/{x}/{y}.png",
        "https://*/{z}/{x}/{y}.png",
    ],
)
def test_an_address_that_is_no_tiles_is_refused(tiles: str) -> None:
    with pytest.raises(spec.ResourceError, match=r"spec\.map\.tiles"):
        objects(map={"tiles": tiles})


def test_only_what_signs_passes_is_given_the_certificate() -> None:
    made = objects(wallet={"secretRef": {"name": "pass-type"}})
    keys = {
        (name.partition("/")[2], one["valueFrom"]["secretKeyRef"]["key"])
        for name, found in made.items()
        if name.startswith("Deployment/")
        for one in found["spec"]["template"]["spec"]["containers"][0]["env"]
        if one.get("valueFrom", {}).get("secretKeyRef", {}).get("name") == "pass-type"
    }
    assert keys == {("ticketing", "tls.crt"), ("ticketing", "tls.key")}


def test_the_login_at_the_mail_server_is_told_to_who_sends_mails() -> None:
    identity = copy.deepcopy(DOCUMENT["spec"]["identity"])
    identity["realm"]["mail"] = {**MAIL, "secretRef": {"name": "smtp"}}
    told = {
        (service.name, one.name, one.value or f"{one.secret}/{one.key}")
        for wished in [resource(identity=identity).spec]
        for service in wished.services
        for one in environment.variables_for(wished, service.name, address=lambda one: one.name)
        if one.name.startswith("SMTP_")
    }
    assert told == {
        ("notifications", "SMTP_HOST", MAIL["host"]),
        ("notifications", "SMTP_PORT", "587"),
        ("notifications", "SMTP_ENCRYPTION", "StartTLS"),
        ("notifications", "SMTP_USERNAME", "smtp/username"),
        ("notifications", "SMTP_PASSWORD", "smtp/password"),
    }


def test_members_of_a_stateful_set_are_addressed_the_same_however_many_there_are() -> None:
    def address(members: int) -> str:
        wanted = {
            "name": "rs0",
            "members": members,
            "statefulSet": {"name": "mongodb"},
            "keyfileSecretRef": {"name": "key"},
            "adminSecretRef": {"name": "admin"},
            "databases": [{"name": "d", "user": "users", "secretRef": {"name": "s"}}],
        }
        found = environment.variables_for(
            resource(mongodb={"replicaSets": [wanted]}).spec,
            "users",
            address=lambda one: one.name,
            namespace="ns",
        )
        return next(one.value for one in found if one.name == "MONGO_URL")

    assert address(1) == address(3) == address(5)
    assert "mongodb-2.mongodb.ns.svc:27017" in address(1)


def test_what_is_autoscaled_has_no_replicas_of_ours_and_one_pod_has_no_budget() -> None:
    scaled = [{"name": "users", "port": 9000, "autoscaling": {"maxReplicas": 4}}]
    rest = DOCUMENT["spec"]["services"][1:]
    found = objects(services=[*scaled, *rest])
    assert "replicas" not in found["Deployment/users"]["spec"]
    assert "HorizontalPodAutoscaler/users" in found
    assert "PodDisruptionBudget/users" in found
    assert "PodDisruptionBudget/events" not in found


def test_a_wish_that_changes_marks_the_object_and_one_that_stays_does_not() -> None:
    def mark(**changes: Any) -> str:
        return str(objects(**changes)["Deployment/users"]["metadata"]["annotations"])

    assert mark() == mark()
    other = {"image": "i:2", "replicas": 2}
    assert mark() != mark(defaults=other)


def test_a_service_without_an_image_is_named() -> None:
    with pytest.raises(SystemFaultError, match=r"services\[users\].image"):
        objects(defaults={"replicas": 2})


def test_objects_are_compared_by_the_names_of_their_parts() -> None:
    one = {"env": [{"name": "A", "value": "1"}, {"name": "B", "value": "2"}]}
    other = {"env": [{"name": "B", "value": "2"}, {"name": "A", "value": "1"}]}
    assert flat(one) == flat(other)
