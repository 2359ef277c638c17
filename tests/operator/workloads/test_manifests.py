"""Tests for the Kubernetes manifests that the operator generates from a resource."""

import copy
from typing import Any

import pytest

from cluster.resource_samples import DOCUMENT, MAIL
from eventonight_operator import spec
from eventonight_operator.engine import environment
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.systems.workloads import manifests
from eventonight_operator.systems.workloads.flatten import flat, quantity

MAX_DNS_LOOKUP_SECONDS = 6


@pytest.mark.parametrize(
    ("first", "second"), [("1", "1000m"), ("0.5", "500m"), ("1Gi", "1024Mi"), ("128M", "128000k")]
)
def test_quantities_are_compared_by_value(first: str, second: str) -> None:
    assert quantity(first) == quantity(second)


def test_autoscaler_targets_are_compared_as_quantities() -> None:
    assert flat({"target": {"averageValue": "1000"}}) == flat({"target": {"averageValue": "1k"}})


def resource(**changes: Any) -> spec.EvenToNight:
    document = {**DOCUMENT, "metadata": {"name": "dev", "namespace": "ns", "uid": "u"}}
    document["spec"] = {**DOCUMENT["spec"], "defaults": {"image": "i:1", "replicas": 2}, **changes}
    return spec.decode(document)


def objects(**changes: Any) -> dict[str, Any]:
    generated = manifests.build_all(resource(**changes), {})
    return {
        f"{manifest['kind']}/{manifest['metadata']['name']}": manifest for manifest in generated
    }


def test_pods_have_restricted_security_context_and_explicit_command() -> None:
    for manifest in objects().values():
        assert manifest["metadata"]["ownerReferences"][0]["uid"] == "u"
        if manifest["kind"] != "Deployment":
            continue
        pod = manifest["spec"]["template"]["spec"]
        (container,) = pod["containers"]
        assert pod["automountServiceAccountToken"] is False
        assert pod["enableServiceLinks"] is False
        options = {option["name"]: option["value"] for option in pod["dnsConfig"]["options"]}
        assert int(options["timeout"]) * int(options["attempts"]) <= MAX_DNS_LOOKUP_SECONDS
        assert pod["securityContext"]["runAsNonRoot"] is True
        assert pod["securityContext"]["seccompProfile"] == {"type": "RuntimeDefault"}
        assert container["securityContext"] == {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        }
        assert container["command"] == ["python", "-m", "services"]
        assert container["args"] == ["run", manifest["metadata"]["name"]]
        assert container["resources"]["limits"]["memory"]


def test_environment_uses_secret_references_and_service_names() -> None:
    env = objects()["Deployment/users"]["spec"]["template"]["spec"]["containers"][0]["env"]
    names = [variable["name"] for variable in env]
    assert len(names) == len(set(names))
    variables = {variable["name"]: variable for variable in env}
    assert variables["MONGO_PASSWORD"]["valueFrom"]["secretKeyRef"]["name"] == "users-mongodb"
    assert "$(MONGO_USERNAME):$(MONGO_PASSWORD)@" in variables["MONGO_URL"]["value"]
    assert variables["EVENTS_URL"]["value"] == "http://events:9010"
    assert "BIND" in variables
    assert names.index("AMQP_PASSWORD") < names.index("AMQP_URL")


def test_pods_mount_declared_and_accepted_client_secrets() -> None:
    pods = {
        name: objects()[f"Deployment/{name}"]["spec"]["template"]["spec"]
        for name in ("users", "media")
    }
    (volume,) = (
        volume for volume in pods["users"]["volumes"] if volume["name"] == "client-secrets"
    )
    sources = [source["secret"] for source in volume["projected"]["sources"]]
    assert [source["name"] for source in sources] == ["users-client", "users-client-accepted"]
    assert all(source["optional"] for source in sources)
    (container,) = pods["users"]["containers"]
    env = {variable["name"]: variable.get("value") for variable in container["env"]}
    assert env["CLIENT_SECRET_FOLDER"] in {
        mount["mountPath"] for mount in container["volumeMounts"]
    }
    assert "client-secrets" not in str(pods["media"])


def test_redis_password_is_passed_only_by_secret_reference() -> None:
    cache = {"url": "rediss://cache.example:6380/0", "secretRef": {"name": "redis"}}
    env = objects(cache=cache)["Deployment/media"]["spec"]["template"]["spec"]["containers"][0][
        "env"
    ]
    variables = {variable["name"]: variable for variable in env}
    assert variables["REDIS_PASSWORD"]["valueFrom"]["secretKeyRef"] == {
        "name": "redis",
        "key": "password",
    }
    address = "rediss://$(REDIS_USERNAME):$(REDIS_PASSWORD)@cache.example:6380/0"
    assert variables["REDIS_URL"]["value"] == address


def test_map_and_geocoder_settings_reach_only_their_services() -> None:
    style = "https://tiles.example/style.json?key=1"
    generated = objects(
        map={"style": style, "extraOrigins": ["https://a.example", "https://b.example"]},
        geocoder={"url": "https://geocoder.example", "api": "photon"},
    )
    variables = {
        (name.partition("/")[2], variable["name"], variable["value"])
        for name, deployment in generated.items()
        if name.startswith("Deployment/")
        for variable in deployment["spec"]["template"]["spec"]["containers"][0]["env"]
        if variable["name"].startswith(("MAP_", "GEOCODER_"))
    }
    assert variables == {
        ("frontend", "MAP_STYLE", style),
        ("frontend", "MAP_DARK_STYLE", style),
        ("frontend", "MAP_EXTRA_ORIGINS", "https://a.example https://b.example"),
        ("events", "GEOCODER_URL", "https://geocoder.example"),
        ("events", "GEOCODER_API", "photon"),
    }


@pytest.mark.parametrize("monitoring", [{}, {"otlpURL": "http://collector:4318"}])
def test_all_services_receive_otlp_endpoint_if_configured(monitoring: dict[str, str]) -> None:
    endpoints = {
        {variable["name"]: variable.get("value") for variable in container["env"]}.get(
            "OTEL_EXPORTER_OTLP_ENDPOINT"
        )
        for name, deployment in objects(monitoring=monitoring).items()
        if name.startswith("Deployment/")
        for container in deployment["spec"]["template"]["spec"]["containers"]
    }
    assert endpoints == {monitoring.get("otlpURL")}


def test_only_frontend_receives_monitoring_settings() -> None:
    consoles = [{"name": "Grafana", "url": "https://grafana.example/d/1"}]
    url = "http://prometheus.monitoring:9090"
    generated = objects(monitoring={"prometheusURL": url, "consoles": consoles})
    variables = {
        (name.partition("/")[2], variable["name"]): variable["value"]
        for name, deployment in generated.items()
        if name.startswith("Deployment/")
        for variable in deployment["spec"]["template"]["spec"]["containers"][0]["env"]
        if variable["name"] in {"PROMETHEUS_URL", "PROMETHEUS_NAMESPACE", "CONSOLES"}
    }
    assert variables == {
        ("frontend", "PROMETHEUS_URL"): url,
        ("frontend", "PROMETHEUS_NAMESPACE"): resource().metadata.namespace,
        ("frontend", "CONSOLES"): "Grafana=https://grafana.example/d/1",
    }


@pytest.mark.parametrize(
    "style",
    [
        "https://tiles.example/{z}/{x}/{y}.png",
        "https://tiles.example; script-src https://evil.example/style.json",
        "https://*/style.json",
    ],
)
def test_invalid_map_style_url_is_rejected(style: str) -> None:
    with pytest.raises(spec.ResourceError, match=r"spec\.map\.style"):
        objects(map={"style": style})


def test_only_ticketing_receives_wallet_certificate() -> None:
    generated = objects(wallet={"secretRef": {"name": "pass-type"}})
    keys = {
        (name.partition("/")[2], variable["valueFrom"]["secretKeyRef"]["key"])
        for name, deployment in generated.items()
        if name.startswith("Deployment/")
        for variable in deployment["spec"]["template"]["spec"]["containers"][0]["env"]
        if variable.get("valueFrom", {}).get("secretKeyRef", {}).get("name") == "pass-type"
    }
    assert keys == {("ticketing", "tls.crt"), ("ticketing", "tls.key")}


def test_only_ticketing_receives_google_wallet_settings() -> None:
    generated = objects(googleWallet={"issuerId": "3388", "secretRef": {"name": "google"}})
    variables = {
        (name, variable["name"])
        for name, deployment in generated.items()
        if name.startswith("Deployment/")
        for variable in deployment["spec"]["template"]["spec"]["containers"][0]["env"]
        if variable["name"].startswith("GOOGLE_WALLET")
    }
    names = ("GOOGLE_WALLET_ISSUER_ID", "GOOGLE_WALLET_KEY")
    assert variables == {("Deployment/ticketing", name) for name in names}


def test_only_notifications_receives_smtp_settings() -> None:
    identity = copy.deepcopy(DOCUMENT["spec"]["identity"])
    identity["realm"]["mail"] = {**MAIL, "secretRef": {"name": "smtp"}, "connections": {"codes": 2}}
    variables = {
        (service.name, variable.name, variable.value or f"{variable.secret}/{variable.key}")
        for resource_spec in [resource(identity=identity).spec]
        for service in resource_spec.services
        for variable in environment.variables_for(
            resource_spec, service.name, address=lambda peer: peer.name
        )
        if variable.name.startswith("SMTP_")
    }
    assert variables == {
        ("notifications", "SMTP_HOST", MAIL["host"]),
        ("notifications", "SMTP_PORT", "587"),
        ("notifications", "SMTP_ENCRYPTION", "StartTLS"),
        ("notifications", "SMTP_USERNAME", "smtp/username"),
        ("notifications", "SMTP_PASSWORD", "smtp/password"),
        ("notifications", "SMTP_CODE_CONNECTIONS", "2"),
        ("notifications", "SMTP_TICKET_CONNECTIONS", "8"),
        ("notifications", "SMTP_BULK_CONNECTIONS", "4"),
        ("notifications", "SMTP_CAMPAIGN_CONNECTIONS", "2"),
    }


def test_mongodb_url_is_independent_of_member_count() -> None:
    def address(members: int) -> str:
        declared_spec = {
            "name": "rs0",
            "members": members,
            "statefulSet": {"name": "mongodb"},
            "keyfileSecretRef": {"name": "key"},
            "adminSecretRef": {"name": "admin"},
            "databases": [{"name": "d", "user": "users", "secretRef": {"name": "s"}}],
        }
        variables = environment.variables_for(
            resource(mongodb={"replicaSets": [declared_spec]}).spec,
            "users",
            address=lambda peer: peer.name,
            namespace="ns",
        )
        return next(variable.value for variable in variables if variable.name == "MONGO_URL")

    assert address(1) == address(3) == address(5)
    assert "mongodb-2.mongodb.ns.svc:27017" in address(1)


def test_autoscaled_service_omits_replicas_and_single_pod_has_no_disruption_budget() -> None:
    scaled = [{"name": "users", "port": 9000, "autoscaling": {"maxReplicas": 4}}]
    rest = DOCUMENT["spec"]["services"][1:]
    generated = objects(services=[*scaled, *rest])
    assert "replicas" not in generated["Deployment/users"]["spec"]
    assert "HorizontalPodAutoscaler/users" in generated
    assert "PodDisruptionBudget/users" in generated
    assert "PodDisruptionBudget/events" not in generated


def test_deployment_annotations_change_only_with_spec() -> None:
    def annotations(**changes: Any) -> str:
        return str(objects(**changes)["Deployment/users"]["metadata"]["annotations"])

    assert annotations() == annotations()
    other = {"image": "i:2", "replicas": 2}
    assert annotations() != annotations(defaults=other)


def test_missing_image_error_names_service() -> None:
    with pytest.raises(SystemFaultError, match=r"services\[users\].image"):
        objects(defaults={"replicas": 2})


def test_named_list_items_are_compared_regardless_of_order() -> None:
    first = {"env": [{"name": "A", "value": "1"}, {"name": "B", "value": "2"}]}
    second = {"env": [{"name": "B", "value": "2"}, {"name": "A", "value": "1"}]}
    assert flat(first) == flat(second)
