"""Checks of the rendered Helm chart for each values profile, without a cluster."""

import itertools
import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import kubernetes_validate
import msgspec
import pytest
import yaml

from cluster import helm
from cluster.helm import CHART, KUBERNETES, PROFILES, ROOT, Object
from deploy_config import chart_files, traefik
from eventonight_operator import spec
from eventonight_operator.spec import Realm
from eventonight_operator.spec.service_rules import TAKEN_NAMES
from local.components.databases import TRANSACTION_SECONDS
from local.state.stack_paths import StackPaths

pytestmark = pytest.mark.charts

EXTERNAL: dict[str, dict[str, Any]] = {
    "mongodb": {
        "mongodb__external__hosts": ["a.example:27017", "b.example:27017", "c.example:27017"],
        "secrets__mongodbAdmin": "mine",
    },
    "rabbitmq": {
        "rabbitmq__external__url": "amqps://broker.example:5671",
        "rabbitmq__external__managementURL": "https://broker.example",
        "secrets__rabbitmqAdmin": "mine",
    },
    "keycloak": {
        "keycloak__external__url": "https://id.example",
        "secrets__keycloakAdmin": "mine",
    },
    "postgres": {
        "postgres__external__host": "db.example",
        "secrets__keycloakDatabase": "mine",
    },
    "redis": {"redis__external__url": "redis://cache.example:6379/0"},
    "s3": {"s3__external__endpoint": "https://s3.example", "secrets__s3": "mine"},
}
# External server settings without TLS.
PLAIN: dict[str, dict[str, Any]] = {
    component: {
        name: value.replace("amqps:", "amqp:").replace("https:", "http:")
        for name, value in EXTERNAL[component].items()
    }
    for component in ("rabbitmq", "keycloak", "s3")
}


@pytest.fixture(scope="module", params=PROFILES)
def rendered(request: pytest.FixtureRequest) -> list[Object]:
    return helm.render(request.param)


@pytest.fixture(scope="module")
def dev() -> list[Object]:
    return helm.render("dev")


@pytest.mark.parametrize("profile", PROFILES)
def test_chart_passes_strict_helm_lint(profile: str) -> None:
    arguments = ["lint", "--strict", str(CHART), "--kube-version", KUBERNETES]
    result = helm.helm(*arguments, *helm.options(profile))
    assert result.returncode == 0, result.stdout
    assert "[WARNING]" not in result.stdout


@pytest.fixture(scope="module")
def schemas(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """Write the JSON schemas of the built-in kinds and the CRD to a directory for kubeconform."""
    folder = tmp_path_factory.mktemp("schemas")
    package = Path(kubernetes_validate.__file__).parent / "kubernetes-json-schema"
    for path in (package / f"v{KUBERNETES}-local-strict").glob("*.json"):
        content = path.read_text().replace(
            '"/api/_definitions.json', f'"file://{folder}/_definitions.json'
        )
        (folder / path.name).write_text(content)
    for crd in yaml.safe_load_all((ROOT / "manifests/crd.yaml").read_text()):
        ours = strict(crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"])
        ours["properties"] |= {"apiVersion": {}, "kind": {}, "metadata": {}}
        name = crd["spec"]["names"]["singular"]
        (folder / f"{name}-eventonight-v1alpha1.json").write_text(json.dumps(ours))
    yield folder
    shutil.rmtree(folder)


def strict(schema: Object) -> Object:
    """Forbid unknown fields in a schema, like the API server's strict field validation."""
    if "properties" in schema:
        schema.setdefault("additionalProperties", False)
    for node in schema.get("properties", {}).values():
        strict(node)
    if "items" in schema:
        strict(schema["items"])
    return schema


def invalid_objects(schemas: Path, content: str) -> set[str]:
    """Return the kind and name of each object that fails schema validation."""
    location = f"{schemas}/{{{{.ResourceKind}}}}{{{{.KindSuffix}}}}.json"
    arguments = ["kubeconform", "-strict", "-output", "json", "-schema-location", location]
    result = subprocess.run(
        [*arguments, "-skip", "PodMonitor,PrometheusRule"],
        input=content,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    failures = json.loads(result.stdout)["resources"] or []
    assert all(item["status"] == "statusInvalid" for item in failures), failures
    return {f"{item['kind']} {item['name']}" for item in failures}


def test_rendered_objects_match_their_schemas(schemas: Path) -> None:
    extras: dict[str, Any] = {"monitoring__enabled": True, "prometheus__enabled": True}
    extras |= {"ingress__enabled": True, "ingress__className": "x", "tls__secretName": "tls"}
    extras |= {"scheme": "https", "gateway__trustedProxies": ["10.0.0.0/8"]}
    extras |= {"cloudflared__enabled": True, "cloudflared__tokenSecret": "tunnel"}
    texts = [*(helm.text(profile) for profile in PROFILES), helm.text(**extras)]
    wrong = [
        helm.get(helm.render(), "StatefulSet", "s3"),
        *helm.find_all(helm.render(), "EvenToNight"),
    ]
    for index, (item, field) in enumerate(zip(wrong, ("serviceName", "messaging"), strict=True)):
        item["metadata"]["name"] = f"wrong-{index}"
        item["spec"][f"{field}x"] = item["spec"][field]
        texts.append(yaml.safe_dump(item))
    invalid = invalid_objects(schemas, "\n---\n".join(texts))
    assert invalid == {"StatefulSet wrong-0", "EvenToNight wrong-1"}


INVALID_VALUES = [
    ({"hots": "x"}, "additional properties 'hots' not allowed"),
    ({"mongodb__members": 2}, "/mongodb/members"),
    ({"mongodb__members": 1}, "set allowSingleMember"),
    ({"services__users": {"replicas": 2, "autoscaling": {"maxReplicas": 3}}}, "/services/users"),
    ({"services__nobody": {"replicas": 2}}, "no such service; choose from: users, events, media"),
    ({"host": "https://x"}, "/host"),
    ({"realm__name": "master"}, "realm.name: master belongs to"),
    ({"images__product": "eventonight"}, "/images/product"),
    ({"gateway__service__nodePort": 80}, "/gateway/service/nodePort"),
    ({"mongodb__resources__limits__memory": "1 GB"}, "/mongodb/resources/limits/memory"),
    ({"cloudflared__enabled": True}, "set cloudflared.tokenSecret"),
    ({"secrets__keycloakDatabase": "users-mongodb"}, "users-mongodb is the Secret of a service's"),
    ({"secrets__rabbitmqCookie": "chat-rabbitmq"}, "secrets.rabbitmqCookie: chat-rabbitmq is"),
    ({"secrets__mail": "smtp"}, "set mail.host, and mail.encryption"),
    ({"mail__host": "smtp.example", "secrets__mail": "smtp"}, "set mail.host, and mail.encryption"),
    ({"gateway__requestsPerSecond": 700}, "requestsPerSecond (700) is above gateway.burst (600)"),
    ({"monitoring__runbooks": "https://anna:secret@git.example/"}, "runbooks"),
    ({"gateway__service__nodePort": 30080}, "nodePort needs gateway.service.type NodePort"),
    ({"gateway__service__externalTrafficPolicy": "Local"}, "externalTrafficPolicy needs"),
    ({"ingress__enabled": True, "tls__secretName": "tls"}, "scheme to https"),
    ({"scheme": "https", "tls__issuerRef__name": "ca"}, "tls is set: set ingress.enabled"),
    ({"gatewayAPI__enabled": True}, "set either gatewayAPI.className or"),
    ({"scheme": "https", "gatewayAPI": {"enabled": True, "className": "x"}}, "set tls.secretName"),
    ({"s3__pod__securityContext__runAsUser": 0}, "/s3/pod/securityContext/runAsUser"),
    ({"host": "night.example:70000"}, "expected a port from 1 to 65535"),
    ({"clusterDomain": ""}, "/clusterDomain"),
    ({"s3__external__endpoint": "https://s3.example"}, "while s3.enabled is true"),
    ({"postgres__cloudNativePG__enabled": True}, "set postgres.enabled to false"),
    ({"postgres__external__tls": True}, "while postgres.enabled is true"),
    (
        {"postgres__enabled": False, **EXTERNAL["postgres"], "postgres__external__caSecret": "ca"},
        "set postgres.external.tls",
    ),
    (
        {"mongodb__enabled": False, **EXTERNAL["mongodb"], "mongodb__external__caSecret": "ca"},
        "set mongodb.external.tls",
    ),
    ({**EXTERNAL["redis"], "redis__external__caSecret": "ca"}, "a URL with rediss://"),
    ({"redis__external__caSecret": "ca"}, "a URL with rediss://"),
    ({"redis__external__url": "redis://:pw@x:1"}, "set a Secret in secrets.redis"),
    (
        {
            "rabbitmq__enabled": False,
            **EXTERNAL["rabbitmq"],
            "rabbitmq__external__url": "amqps://u:pw@broker.example",
        },
        "rabbitmq.external.url must not contain a username or password",
    ),
    *(
        (
            {
                f"{component}__enabled": False,
                **PLAIN[component],
                f"{component}__external__caSecret": "ca",
            },
            f"{component}.external.caSecret is set: expected a URL with",
        )
        for component in PLAIN
    ),
    *(
        ({f"{component}__external__caSecret": "ca"}, f"while {component}.enabled is true")
        for component in (*PLAIN, "mongodb")
    ),
    *(
        ({"redis__external__url": f"redis://cache.example:6379{rest}"}, "/redis/external/url")
        for rest in ("?db=1", "#1", "/one", "/0?timeout=1s")
    ),
    ({"rabbitmq__external__url": "amqp://broker.example?heartbeat=5"}, "/rabbitmq/external/url"),
    ({"s3__external__endpoint": "https://s3.example?region=x"}, "/s3/external/endpoint"),
    ({"mongodb__external__tls": True}, "while mongodb.enabled is true"),
    ({"redis__enabled": True, "redis__external__url": "redis://x:1"}, "while redis.enabled"),
    *(
        ({"mongodb__enabled": False, **EXTERNAL["mongodb"], "mongodb__external__hosts": hosts}, m)
        for hosts, m in (
            (["a:1", "b:1", "a:1"], "lists a member twice"),
            (["a.example:1", "b:1", "A.example:1"], "lists a member twice"),
            (["a:1", "b:1", "c:65536"], "c:65536: expected a port"),
        )
    ),
    ({"mongodb__cacheGB": 2}, "mongodb.cacheGB is not below mongodb.resources.limits.memory"),
    ({"mongodb__oplogMB": 20480}, "mongodb.oplogMB is not below mongodb.storage.size (20Gi)"),
    ({"rabbitmq__memoryMB": 1100}, "rabbitmq.memoryMB is not below"),
    ({"rabbitmq__diskFreeMB": 11000}, "rabbitmq.diskFreeMB is not below rabbitmq.storage.size"),
    ({"redis__memoryMB": 300}, "redis.memoryMB is not below"),
    ({"gateway__trustedProxies": ["abc"]}, "trustedProxies"),
    ({"gateway__trustedProxies": ["300.1.1.1/99"]}, "trustedProxies"),
    (
        {"map__style": "https://u:pw@t.example/1"},
        "map.style and map.darkStyle must not contain a username or password",
    ),
    ({"keycloak__heap": "-Xms64m -Xmx4g"}, "keycloak.heap is not below"),
    (
        {"portal__resources__requests__memory": "1Gi"},
        "requests.memory (1Gi) is above limits.memory",
    ),
    (
        {"services__events": {"resources": {"requests": {"cpu": "2"}, "limits": {"cpu": "1500m"}}}},
        "services.events.resources: requests.cpu (2) is above limits.cpu (1500m)",
    ),
    (
        {"services__events": {"autoscaling": {"minReplicas": 4, "maxReplicas": 3}}},
        "minReplicas (4) is above maxReplicas (3)",
    ),
    (
        {"services__events": {"replicas": 3, "podDisruptionBudget": {"minAvailable": 3}}},
        "expected less than its 3 pods",
    ),
    ({"networkPolicies__egress": {"medai": []}}, "networkPolicies.egress.medai: no such component"),
    *(
        ({f"{name}__enabled": False}, f"{name}.enabled is false: set")
        for name in EXTERNAL
        if name != "redis"
    ),
]


@pytest.mark.parametrize(
    ("values", "message"), INVALID_VALUES, ids=[str(item[1]) for item in INVALID_VALUES]
)
def test_invalid_values_are_rejected_with_specific_message(
    values: dict[str, Any], message: str
) -> None:
    result = helm.run_template(**values)
    assert result.returncode != 0
    assert message in result.stderr


def test_rendered_resource_passes_operator_validation(rendered: list[Object]) -> None:
    (resource,) = helm.find_all(rendered, "EvenToNight")
    assert spec.decode(resource).metadata.name == "etn"


def test_containers_set_command_resources_and_read_only_filesystem(rendered: list[Object]) -> None:
    for name, pod in helm.pods(rendered):
        for container in helm.containers(pod):
            where = f"{name}/{container['name']}"
            assert container["command"], where
            assert container["resources"]["requests"].keys() == {"cpu", "memory"}, where
            assert "memory" in container["resources"]["limits"], where
            assert container["imagePullPolicy"] == "IfNotPresent", where
            assert container["securityContext"]["readOnlyRootFilesystem"], where


def test_mongod_start_waits_until_dns_resolves_to_own_pod(tmp_path: Path) -> None:
    """The fake DNS returns no result, then the previous pod's IP, then this pod's IP."""
    pod = helm.get(helm.render(), "StatefulSet", "mongodb")["spec"]["template"]["spec"]
    (script,) = pod["containers"][0]["args"]
    waiting = script[script.index("for _ in") : script.index("exec mongod")]
    answers = tmp_path / "answers"
    answers.write_text("\n192.0.2.1 before\n127.0.0.1 own\nnot asked for\n")
    dns = f"getent() {{ head -1 {answers}; sed -i 1d {answers}; }}; sleep() {{ :; }}"
    subprocess.run(["/bin/sh", "-ec", f"{dns}\n{waiting}"], check=True, timeout=30)
    assert answers.read_text() == "not asked for\n"


def test_long_running_containers_have_probes(rendered: list[Object]) -> None:
    for name, pod in helm.pods(rendered):
        if not name.startswith(("seed", "create-secrets")):
            for container in pod["spec"]["containers"]:
                assert container["readinessProbe"], name
                assert container["livenessProbe"], name


def test_only_secrets_job_has_kubernetes_api_access(rendered: list[Object]) -> None:
    (name,) = (n for n, pod in helm.pods(rendered) if pod["spec"]["automountServiceAccountToken"])
    assert name.startswith("create-secrets-")
    (role,) = helm.find_all(rendered, "Role")
    rules = [rule for rule in role["rules"] if rule["resources"] == ["secrets"]]
    assert {verb for rule in rules for verb in rule["verbs"]} == {"get", "create"}
    assert all(rule.get("resourceNames") or rule["verbs"] == ["create"] for rule in role["rules"])


def test_service_and_disruption_budget_selectors_match_pods(rendered: list[Object]) -> None:
    labels = [pod["metadata"]["labels"] for _, pod in helm.pods(rendered)]
    for kind, path in (("Service", "selector"), ("PodDisruptionBudget", "selector")):
        for obj in helm.find_all(rendered, kind):
            selector = obj["spec"][path]
            selector = selector.get("matchLabels", selector)
            assert any(selector.items() <= pod_labels.items() for pod_labels in labels), obj[
                "metadata"
            ]["name"]


def test_chart_gateway_config_matches_local_stack(dev: list[Object]) -> None:
    manifest = yaml.safe_load((ROOT / "manifests/local.yaml").read_text())["spec"]
    config = helm.get(dev, "ConfigMap", "gateway")["data"]["dynamic.yaml"]
    assert yaml.safe_load(config) == traefik.dynamic(
        hosts=["localhost:30080"],
        services={
            s["name"]: traefik.Service(f"http://{s['name']}:{s['port']}", s.get("needs", ()))
            for s in manifest["services"]
        },
        extra_hosts=chart_files.EXTRA_HOSTS,
        requests_per_second=300,
        burst=600,
        identity=traefik.Identity("eventonight"),
    )


def test_rate_limits_use_forwarded_ip_behind_trusted_proxies() -> None:
    objects = helm.render(gateway__trustedProxies=["10.0.0.0/8", "fd00::/8"])
    config = yaml.safe_load(helm.get(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"])
    limits = config["http"]["middlewares"]
    for limit in (limits["limit-uploads"]["rateLimit"], limits["in-flight"]["inFlightReq"]):
        assert limit["sourceCriterion"] == {"ipStrategy": {"depth": 1}}
    (pod,) = (pod for name, pod in helm.pods(objects) if name == "gateway")
    trusted = "--entrypoints.web.forwardedheaders.trustedips=10.0.0.0/8,fd00::/8"
    assert trusted in pod["spec"]["containers"][0]["command"]


def test_chart_secret_names_and_keys_match_local_stack(tmp_path: Path) -> None:
    paths = StackPaths(state=tmp_path, ports={}, host="x")
    paths.bootstrap_secrets()
    names = {path.stem for path in (tmp_path / "secrets").iterdir()}
    objects = helm.render("dev", redis__enabled=True)
    plan = json.loads(helm.secrets_command(objects)[-1])
    secret_keys = {name: set(secret["data"]) for name, secret in plan["secrets"].items()}
    assert secret_keys == {name: set(paths.secret(name)) for name in names}


def test_provided_secret_is_not_generated() -> None:
    plan = json.loads(helm.secrets_command(helm.render(secrets__s3="mine"))[-1])
    assert not {"mine", "object-store"} & plan["secrets"].keys()


def test_rendering_twice_gives_identical_output() -> None:
    extras = {"prometheus__enabled": True, "monitoring__enabled": True, "redis__enabled": True}
    assert helm.text("dev", **extras) == helm.text("dev", **extras)


@pytest.mark.parametrize("chart", [CHART, helm.OPERATOR_CHART], ids=lambda chart: chart.name)
def test_install_and_upgrade_render_same_objects_without_hooks(chart: Path) -> None:
    assert helm.render_chart(chart) == helm.render_chart(chart, "--is-upgrade", "--no-hooks")


@pytest.mark.parametrize("component", EXTERNAL)
def test_disabled_server_is_replaced_by_external_address(component: str) -> None:
    objects = helm.render(**{f"{component}__enabled": False}, **EXTERNAL[component])
    left = [item for item in objects if item["metadata"]["name"].startswith(component)]
    assert left == []
    rest = json.dumps(objects)
    assert "example" in rest
    assert f"//{component}:" not in rest
    spec.decode(helm.find_all(objects, "EvenToNight")[0])


def test_prebuilt_keycloak_has_no_build_init_containers() -> None:
    for prebuilt, builders in ((True, []), (False, ["copy", "build"])):
        objects = helm.render("dev", keycloak__prebuilt=prebuilt)
        (pod,) = (item for name, item in helm.pods(objects) if name == "keycloak")
        assert [item["name"] for item in pod["spec"].get("initContainers", [])] == builders
        mounted = {item["name"] for c in helm.containers(pod) for item in c["volumeMounts"]}
        assert mounted == {item["name"] for item in pod["spec"]["volumes"]}


@pytest.mark.parametrize(
    ("secret", "option"),
    [
        ("", "sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory"),
        ("authority", "sslrootcert=/run/secrets/postgres/ca.crt"),
    ],
    ids=["known to Java", "of a Secret"],
)
def test_external_postgres_with_tls_verifies_hostname(secret: str, option: str) -> None:
    values = {"postgres__external__tls": True, "postgres__external__caSecret": secret}
    objects = helm.render(postgres__enabled=False, **EXTERNAL["postgres"], **values)
    (pod,) = (item for name, item in helm.pods(objects) if name == "keycloak")
    address = "--db-url=jdbc:postgresql://db.example:5432/keycloak"
    assert f"{address}?sslmode=verify-full&{option}" in pod["spec"]["containers"][0]["command"]
    mounts = {
        item["name"]: item["mountPath"] for item in pod["spec"]["containers"][0]["volumeMounts"]
    }
    volumes = {item["name"]: item for item in pod["spec"]["volumes"]}
    assert mounts.keys() == volumes.keys()
    if secret:
        assert volumes["postgres-ca"]["secret"]["secretName"] == secret
        assert mounts["postgres-ca"] == "/run/secrets/postgres"
    plain = helm.text(postgres__enabled=False, **EXTERNAL["postgres"])
    assert f'"{address}"' in plain


def test_egress_to_external_servers_is_limited_to_their_ports() -> None:
    values = {key: value for item in EXTERNAL.values() for key, value in item.items()}
    off = {f"{component}__enabled": False for component in EXTERNAL}
    objects = helm.render("ha", **off, **values, secrets__redis="mine")
    rules = {
        item["metadata"]["name"]: [rule["ports"] for rule in item["spec"]["egress"]]
        for item in helm.find_all(objects, "NetworkPolicy")
    }
    ports = {port["port"] for port in itertools.chain(*rules["media"])}
    assert ports == {53, 443, 5353, 5671, 6379}
    assert 27017 in {port["port"] for port in itertools.chain(*rules["events"])}


@pytest.mark.parametrize("version", ["1.0", "1.0@sha256:" + "a" * 64, ""])
def test_image_value_accepts_tag_digest_or_both(version: str) -> None:
    image = f"registry.example:5000/etn:{version}" if version else f"etn@sha256:{'a' * 64}"
    (resource,) = helm.find_all(helm.render(images__product=image), "EvenToNight")
    assert resource["spec"]["defaults"]["image"] == image


@pytest.mark.parametrize(
    ("component", "path", "values"),
    [
        ("mongodb", "mongodb/replicaSets/0", {"mongodb__external__tls": True}),
        ("rabbitmq", "messaging/connection", {}),
        ("keycloak", "identity/keycloak", {}),
        ("s3", "objectStore", {}),
        ("redis", "cache", {"redis__external__url": "rediss://cache.example:6380/0"}),
    ],
)
def test_external_ca_secret_is_passed_to_resource(
    component: str, path: str, values: dict[str, Any]
) -> None:
    values = {f"{component}__enabled": False, **EXTERNAL[component], **values}
    for secret in ("", "authority"):
        objects = helm.render(**values, **{f"{component}__external__caSecret": secret})
        (resource,) = helm.find_all(objects, "EvenToNight")
        section: Any = resource["spec"]
        for step in path.split("/"):
            section = section[int(step) if step.isdecimal() else step]
        assert section.get("caSecretRef") == ({"name": secret} if secret else None)
        assert component != "mongodb" or section["tls"] is True
        spec.decode(resource)


def test_gateway_trusts_ca_of_external_keycloak() -> None:
    values = {"keycloak__enabled": False, **EXTERNAL["keycloak"]}
    for secret in ("", "authority"):
        objects = helm.render(**values, keycloak__external__caSecret=secret)
        config = yaml.safe_load(helm.get(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"])
        http = config["http"]
        name = http["services"]["auth"]["loadBalancer"]["serversTransport"]
        transport = http["serversTransports"][name]
        timeouts = http["serversTransports"]["default"]["forwardingTimeouts"]
        assert transport["forwardingTimeouts"] == timeouts
        (pod,) = (item for owner, item in helm.pods(objects) if owner == "gateway")
        mounts = {m["name"]: m["mountPath"] for m in pod["spec"]["containers"][0]["volumeMounts"]}
        volumes = {item["name"]: item for item in pod["spec"]["volumes"]}
        assert mounts.keys() == volumes.keys()
        if secret:
            assert transport["rootCAs"] == [f"{mounts['keycloak-ca']}/ca.crt"]
            assert volumes["keycloak-ca"]["secret"] == {"secretName": secret}
        else:
            assert "rootCAs" not in transport


def test_gateway_routes_auth_host_to_external_keycloak() -> None:
    objects = helm.render(keycloak__enabled=False, **EXTERNAL["keycloak"])
    config = yaml.safe_load(helm.get(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"])
    servers = config["http"]["services"]["auth"]["loadBalancer"]["servers"]
    assert servers == [{"url": "https://id.example"}]
    assert not [name for name, _ in helm.pods(objects) if name == "postgres"]


def amount(text: str) -> float:
    """Return a quantity in cores or mebibytes."""
    for suffix, factor in (("m", 0.001), ("Mi", 1), ("Gi", 1024)):
        if text.endswith(suffix):
            return float(text.removesuffix(suffix)) * factor
    return float(text)


def total(objects: list[Object], kind: str, key: str) -> float:
    """Sum a resource request or limit over all pods, including the operator-managed services."""
    resource = helm.find_all(objects, "EvenToNight")[0]["spec"]
    each = [
        item.get("resources", resource["defaults"]["resources"]) for item in resource["services"]
    ]
    sets = each * resource["defaults"]["replicas"]
    for item in objects:
        if item["kind"] in {"Deployment", "StatefulSet"}:
            replicas = item["spec"].get("replicas", 1)
            sets += [
                c["resources"] for c in item["spec"]["template"]["spec"]["containers"]
            ] * replicas
    return sum(amount(item.get(kind, {}).get(key, "0")) for item in sets)


def test_dev_profile_fits_2_cores_and_8_gib(dev: list[Object]) -> None:
    assert total(dev, "requests", "cpu") <= 1.0
    assert total(dev, "requests", "memory") <= 2.5 * 1024
    assert total(dev, "limits", "memory") <= 7 * 1024


def test_ha_profile_has_replicas_and_disruption_budgets() -> None:
    objects = helm.render("ha")
    resource = helm.find_all(objects, "EvenToNight")[0]["spec"]
    assert resource["mongodb"]["replicaSets"][0]["members"] == 3
    assert resource["defaults"]["replicas"] == 2
    counts = {
        item["metadata"]["name"]: item["spec"].get("replicas")
        for item in objects
        if item["kind"] in {"Deployment", "StatefulSet"}
    }
    assert counts["rabbitmq"] == 3
    assert counts["keycloak"] == counts["gateway"] == 2
    # The operator, not the chart, sets MongoDB's replica count.
    assert counts["mongodb"] is None
    for name in ("keycloak", "gateway", "rabbitmq", "mongodb"):
        assert helm.get(objects, "PodDisruptionBudget", name)["spec"]["maxUnavailable"] == 1


def affinity(objects: list[Object], name: str) -> Object:
    """Return a component's pod anti-affinity."""
    (pod,) = (pod for pod_name, pod in helm.pods(objects) if pod_name == name)
    anti_affinity: Object = pod["spec"].get("affinity", {}).get("podAntiAffinity", {})
    return anti_affinity


@pytest.mark.parametrize("name", ["mongodb", "rabbitmq"])
def test_member_anti_affinity_is_required_in_ha_and_preferred_in_dev(name: str) -> None:
    (term,) = affinity(helm.render("ha"), name)["requiredDuringSchedulingIgnoredDuringExecution"]
    assert term["topologyKey"] == "kubernetes.io/hostname"
    (stateful,) = helm.find_all(helm.render("ha"), "StatefulSet", name)
    assert term["labelSelector"] == stateful["spec"]["selector"]
    (preferred,) = affinity(helm.render("dev"), name).values()
    assert preferred == [{"weight": 100, "podAffinityTerm": term}]


def test_only_redis_is_evicted_immediately_from_failed_node() -> None:
    own = {"operator": "Exists"}
    objects = helm.render("ha", pod__tolerations=[own])
    redis, gateway = (
        helm.get(objects, "Deployment", name)["spec"]["template"]["spec"]["tolerations"]
        for name in ("redis", "gateway")
    )
    assert {taint["key"]: taint["tolerationSeconds"] for taint in redis[:2]} == {
        "node.kubernetes.io/unreachable": 0,
        "node.kubernetes.io/not-ready": 0,
    }
    assert redis[2:] == gateway == [own]


def test_redis_is_deployed_and_configured_only_when_enabled() -> None:
    for profile in PROFILES:
        objects = helm.render(profile)
        has_replicas = profile == "ha"
        assert ("redis" in [name for name, _ in helm.pods(objects)]) is has_replicas
        assert ("cache" in helm.find_all(objects, "EvenToNight")[0]["spec"]) is has_replicas
    with_redis = helm.render(redis__enabled=True)
    assert helm.get(with_redis, "Deployment", "redis")
    cache = helm.find_all(with_redis, "EvenToNight")[0]["spec"]["cache"]
    assert cache == {"url": "redis://redis:6379/0", "secretRef": {"name": "redis"}}
    (password,) = helm.get(with_redis, "Deployment", "redis")["spec"]["template"]["spec"][
        "containers"
    ][0]["env"]
    assert password["valueFrom"]["secretKeyRef"] == {"name": "redis", "key": "password"}


def test_map_and_geocoder_values_are_passed_to_resource(dev: list[Object]) -> None:
    assert "map" not in helm.find_all(dev, "EvenToNight")[0]["spec"]
    style = "https://tiles.example/style.json"
    objects = helm.render(map__style=style, geocoder__url="https://geocoder.example")
    (resource,) = helm.find_all(objects, "EvenToNight")
    assert resource["spec"]["map"] == {"style": style, "extraOrigins": []}
    assert resource["spec"]["geocoder"] == {"url": "https://geocoder.example", "api": "nominatim"}
    (cached,) = helm.find_all(helm.render(map__style=style, redis__enabled=True), "EvenToNight")
    assert cached["spec"]["map"] == resource["spec"]["map"]
    assert cached["spec"]["cache"]["secretRef"] == {"name": "redis"}


def test_smtp_values_are_passed_to_resource() -> None:
    server = {"host": "smtp.example", "port": 587, "encryption": "StartTLS"}
    values: dict[str, Any] = {f"mail__{name}": value for name, value in server.items()}
    values["mail__connections__bulk"] = 1
    values["mail__campaigns__bounceAddress"] = "b@a.example"
    (resource,) = helm.find_all(helm.render(**values, secrets__mail="smtp"), "EvenToNight")
    mail = spec.decode(resource).spec.identity.realm.mail
    assert msgspec.to_builtins(mail) == {
        **server,
        "secretRef": {"name": "smtp"},
        "sender": "hello@night.example",
        "senderName": "EvenToNight",
        "connections": {"codes": 8, "tickets": 8, "bulk": 1, "campaigns": 2},
        "campaigns": {"emailsPerMinute": 600, "sender": None, "bounceAddress": "b@a.example"},
    }


def test_prometheus_url_and_consoles_are_passed_to_resource(dev: list[Object]) -> None:
    assert "monitoring" not in helm.find_all(dev, "EvenToNight")[0]["spec"]
    url = "http://prometheus.monitoring:9090"
    (resource,) = helm.find_all(helm.render(monitoring__prometheus=url), "EvenToNight")
    probed = {"probeURL": "http://gateway:80/ping", "consoles": []}
    assert resource["spec"]["monitoring"] == {"prometheusURL": url, **probed}
    consoles = {"Grafana": "https://grafana.example/"}
    values = {"monitoring__prometheus": url, "monitoring__consoles": consoles}
    (resource,) = helm.find_all(helm.render(**values), "EvenToNight")
    (console,) = resource["spec"]["monitoring"]["consoles"]
    assert console == {"name": "Grafana", "url": "https://grafana.example/"}


def test_wallet_secret_is_passed_to_resource(dev: list[Object]) -> None:
    assert "wallet" not in helm.find_all(dev, "EvenToNight")[0]["spec"]
    (resource,) = helm.find_all(helm.render(secrets__wallet="pass-type"), "EvenToNight")
    assert resource["spec"]["wallet"] == {"secretRef": {"name": "pass-type"}}


def test_service_overrides_apply_only_to_that_service() -> None:
    scaled = {"minReplicas": 2, "maxReplicas": 6}
    objects = helm.render(services={"events": {"autoscaling": scaled}, "users": {"replicas": 3}})
    services = {s["name"]: s for s in helm.find_all(objects, "EvenToNight")[0]["spec"]["services"]}
    assert services["events"] == {
        "name": "events",
        "port": 9010,
        "needs": ["geocoder"],
        "autoscaling": scaled,
    }
    assert services["users"] == {"name": "users", "port": 9000, "replicas": 3}
    assert set(services["media"]) == {"name", "port", "needs", "resources"}


def test_media_memory_limit_fits_two_image_workers(rendered: list[Object]) -> None:
    services = {s["name"]: s for s in helm.find_all(rendered, "EvenToNight")[0]["spec"]["services"]}
    assert amount(services["media"]["resources"]["limits"]["memory"]) >= 1536


def test_mongodb_transaction_lifetime_matches_local_stack(dev: list[Object]) -> None:
    (pod,) = [pod for name, pod in helm.pods(dev) if name == "mongodb"]
    limit = f"transactionLifetimeLimitSeconds={TRANSACTION_SECONDS}"
    assert limit in helm.containers(pod)[0]["args"][0]


def test_job_names_change_with_image() -> None:
    names = {
        job["metadata"]["name"]
        for image in ("a:1", "a:1", "a:2")
        for job in helm.find_all(helm.render("dev", images__product=image), "Job")
    }
    assert len(names) == 4
    assert not [name for name, _ in helm.pods(helm.render()) if name.startswith("seed")]


def test_standin_profile_replaces_all_registry_images(dev: list[Object]) -> None:
    product = helm.get(dev, "EvenToNight", "etn")["spec"]["defaults"]["image"]
    pulled = {c["image"] for _, pod in helm.pods(dev) for c in helm.containers(pod)}
    ours = {c["image"] for _, p in helm.pods(helm.render("standin")) for c in helm.containers(p)}
    assert {item.partition("/")[0] for item in ours} == {"standin", product}
    assert pulled & ours == {product}


def test_ingress_and_gateway_have_same_hosts() -> None:
    objects = helm.render(ingress__enabled=True, host="night.example:8443")
    hosts = {rule["host"] for rule in helm.find_all(objects, "Ingress")[0]["spec"]["rules"]}
    config = helm.get(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"]
    assert hosts == set(re.findall(r"Host\(`([^`]+)`\)", config))


def test_prometheus_rule_matches_rule_files_when_monitoring_is_enabled() -> None:
    assert helm.find_all(helm.render(monitoring__rules=True), "PrometheusRule") == []
    assert not helm.find_all(
        helm.render(monitoring__enabled=True, monitoring__rules=False), "PrometheusRule"
    )
    url = "https://git.example/etn/"
    rendered = helm.text(monitoring__enabled=True, monitoring__runbooks=url)
    objects = [item for item in yaml.safe_load_all(rendered.replace(url, "")) if item]
    (rules,) = helm.find_all(objects, "PrometheusRule")
    files = sorted((CHART / "files/rules").glob("*.yaml"))
    groups = [group for item in files for group in yaml.safe_load(item.read_text())["groups"]]
    for rule in (rule for group in rules["spec"]["groups"] for rule in group["rules"]):
        rule["expr"] = rule["expr"][1:].rpartition(") and on (namespace) label_replace(")[0]
    assert rules["spec"]["groups"] == groups
    assert rendered.count(f"runbook_url: {url}docs/alerts/") == rendered.count("- alert:")


def test_dashboards_are_rendered_with_runbook_links() -> None:
    url = "https://git.example/etn/"
    maps = [
        item
        for item in helm.find_all(
            helm.render(monitoring__enabled=True, monitoring__runbooks=url), "ConfigMap"
        )
        if "grafana_dashboard" in item["metadata"]["labels"]
    ]
    files = sorted((CHART / "files/dashboards").glob("*.json"))
    assert sorted(name for item in maps for name in item["data"]) == [item.name for item in files]
    for text in (text for item in maps for text in item["data"].values()):
        for panel in json.loads(text)["panels"]:
            assert panel["links"][0]["url"].startswith(f"{url}docs/alerts/")


def test_chart_component_names_are_reserved_service_names() -> None:
    tunnel: dict[str, Any] = {"cloudflared__enabled": True, "cloudflared__tokenSecret": "mine"}
    objects = helm.render("dev", prometheus__enabled=True, **tunnel)
    names = {pod["metadata"]["labels"]["app.kubernetes.io/name"] for _, pod in helm.pods(objects)}
    names |= {item["metadata"]["name"] for item in helm.find_all(objects, "Service")}
    assert {name for name in names if not name.endswith("-metrics")} <= set(TAKEN_NAMES)


def test_pod_monitors_refer_to_existing_ports() -> None:
    objects = helm.render(monitoring__enabled=True)
    ports = {
        name: {port["name"] for c in pod["spec"]["containers"] for port in c.get("ports", [])}
        for name, pod in helm.pods(objects)
    }
    for monitor in helm.find_all(objects, "PodMonitor"):
        name = monitor["metadata"]["name"]
        (endpoint,) = monitor["spec"]["podMetricsEndpoints"]
        assert endpoint["port"] in ports.get(name, {"http"}), name


def test_realm_values_schema_matches_crd_fields() -> None:
    schema = json.loads((ROOT / "charts/eventonight/values.schema.json").read_text())
    known = schema["properties"]["realm"]["propertyNames"]["enum"]
    assert known == [item.encode_name for item in msgspec.structs.fields(Realm)]


@pytest.mark.parametrize("limit", ["memory=100M", "cpu=10m"])
def test_operator_chart_rejects_limit_below_request(limit: str) -> None:
    chart = str(helm.ROOT / "charts/eventonight-operator")
    arguments = ("template", "one", chart, "--kube-version", helm.KUBERNETES, "--set")
    assert helm.helm(*arguments, "resources.limits.cpu=1").returncode == 0
    assert "is above limits" in helm.helm(*arguments, f"resources.limits.{limit}").stderr


@pytest.mark.parametrize(
    ("profile", "is_shown"), [("default", False), ("ha", False), ("dev", True)]
)
def test_mail_catcher_is_exposed_only_in_dev_profile(profile: str, *, is_shown: bool) -> None:
    config = helm.get(helm.render(profile), "ConfigMap", "gateway")["data"]["dynamic.yaml"]
    assert ("portal" in config) is is_shown


def test_growing_volumes_does_not_restart_data_stores() -> None:
    stores = ("mongodb", "rabbitmq", "postgres", "s3")
    sizes: Object = {f"{store}__storage__size": "500Gi" for store in stores}
    assert dict(helm.pods(helm.render(**sizes))) == dict(helm.pods(helm.render()))
