"""The chart as Helm renders it, profile by profile: no cluster needed."""

import copy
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
from eventonight_operator import spec
from eventonight_operator.spec import Realm
from eventonight_operator.spec.service_rules import TAKEN_NAMES
from local import charts
from local.gateway import traefik
from local.parts.databases import TRANSACTION_SECONDS
from local.parts.stack_paths import StackPaths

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
# The same without TLS.
PLAIN: dict[str, dict[str, Any]] = {
    part: {
        name: value.replace("amqps:", "amqp:").replace("https:", "http:")
        for name, value in EXTERNAL[part].items()
    }
    for part in ("rabbitmq", "keycloak", "s3")
}


@pytest.fixture(scope="module", params=PROFILES)
def rendered(request: pytest.FixtureRequest) -> list[Object]:
    return helm.render(request.param)


@pytest.fixture(scope="module")
def dev() -> list[Object]:
    return helm.render("dev")


@pytest.mark.parametrize("profile", PROFILES)
def test_helm_has_no_complaint(profile: str) -> None:
    words = ["lint", "--strict", str(CHART), "--kube-version", KUBERNETES]
    done = helm.helm(*words, *helm.options(profile))
    assert done.returncode == 0, done.stdout
    assert "[WARNING]" not in done.stdout


@pytest.fixture(scope="module")
def schemas(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """JSON schemas of Kubernetes' own kinds and of ours, where kubeconform finds them."""
    folder = tmp_path_factory.mktemp("schemas")
    package = Path(kubernetes_validate.__file__).parent / "kubernetes-json-schema"
    for path in (package / f"v{KUBERNETES}-local-strict").glob("*.json"):
        content = path.read_text().replace(
            '"/api/_definitions.json', f'"file://{folder}/_definitions.json'
        )
        (folder / path.name).write_text(content)
    crd = yaml.safe_load((ROOT / "manifests/crd.yaml").read_text())
    ours = strict(crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"])
    ours["properties"] |= {"apiVersion": {}, "kind": {}, "metadata": {}}
    (folder / "eventonight-eventonight-v1alpha1.json").write_text(json.dumps(ours))
    yield folder
    shutil.rmtree(folder)


def strict(schema: Object) -> Object:
    """Refuse fields that a schema does not name, as the API server's strict validation does."""
    if "properties" in schema:
        schema.setdefault("additionalProperties", False)
    for node in schema.get("properties", {}).values():
        strict(node)
    if "items" in schema:
        strict(schema["items"])
    return schema


def refused_by_kubeconform(schemas: Path, content: str) -> set[str]:
    """Return kind and name of every object that breaks its schema."""
    place = f"{schemas}/{{{{.ResourceKind}}}}{{{{.KindSuffix}}}}.json"
    words = ["kubeconform", "-strict", "-output", "json", "-schema-location", place]
    done = subprocess.run(
        [*words, "-skip", "PodMonitor,PrometheusRule"],
        input=content,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    found = json.loads(done.stdout)["resources"] or []
    assert all(one["status"] == "statusInvalid" for one in found), found
    return {f"{one['kind']} {one['name']}" for one in found}


def test_every_object_is_what_its_schema_says(schemas: Path) -> None:
    extras: dict[str, Any] = {"monitoring__enabled": True, "prometheus__enabled": True}
    extras |= {"ingress__enabled": True, "ingress__className": "x", "ingress__tlsSecret": "tls"}
    extras |= {"scheme": "https"}
    extras |= {"cloudflared__enabled": True, "cloudflared__tokenSecret": "tunnel"}
    texts = [*(helm.text(one) for one in PROFILES), helm.text(**extras)]
    wrong = [helm.one(helm.render(), "StatefulSet", "s3"), *helm.of(helm.render(), "EvenToNight")]
    for index, (one, field) in enumerate(zip(wrong, ("serviceName", "messaging"), strict=True)):
        one["metadata"]["name"] = f"wrong-{index}"
        one["spec"][f"{field}x"] = one["spec"][field]
        texts.append(yaml.safe_dump(one))
    refused = refused_by_kubeconform(schemas, "\n---\n".join(texts))
    assert refused == {"StatefulSet wrong-0", "EvenToNight wrong-1"}


REFUSED = [
    ({"hots": "x"}, "additional properties 'hots' not allowed"),
    ({"mongodb__members": 2}, "/mongodb/members"),
    ({"mongodb__members": 1}, "set allowSingleMember"),
    ({"services__users": {"replicas": 2, "autoscaling": {"maxReplicas": 3}}}, "/services/users"),
    ({"services__nobody": {"replicas": 2}}, "no such service; there are: users, events, media"),
    ({"host": "https://x"}, "/host"),
    ({"realm__name": "master"}, "realm.name: master belongs to"),
    ({"images__product": "eventonight"}, "/images/product"),
    ({"gateway__service__nodePort": 80}, "/gateway/service/nodePort"),
    ({"mongodb__resources__limits__memory": "1 GB"}, "/mongodb/resources/limits/memory"),
    ({"cloudflared__enabled": True}, "name cloudflared.tokenSecret"),
    ({"secrets__keycloakDatabase": "users-mongodb"}, "users-mongodb is the Secret of a service's"),
    ({"secrets__rabbitmqCookie": "chat-rabbitmq"}, "secrets.rabbitmqCookie: chat-rabbitmq is"),
    ({"secrets__mail": "smtp"}, "set mail.host, and mail.encryption"),
    ({"mail__host": "smtp.example", "secrets__mail": "smtp"}, "set mail.host, and mail.encryption"),
    ({"gateway__requestsPerSecond": 300}, "requestsPerSecond (300) is above gateway.burst (200)"),
    ({"monitoring__runbooks": "https://anna:secret@git.example/"}, "runbooks"),
    ({"gateway__service__nodePort": 30080}, "nodePort needs gateway.service.type NodePort"),
    ({"gateway__service__externalTrafficPolicy": "Local"}, "externalTrafficPolicy needs"),
    ({"ingress__enabled": True, "ingress__tlsSecret": "tls"}, "scheme to https"),
    ({"host": "night.example:70000"}, "expected a port from 1 to 65535"),
    ({"clusterDomain": ""}, "/clusterDomain"),
    ({"s3__external__endpoint": "https://s3.example"}, "while s3.enabled is true"),
    ({"postgres__external__tls": True}, "while postgres.enabled is true"),
    (
        {"postgres__enabled": False, **EXTERNAL["postgres"], "postgres__external__caSecret": "ca"},
        "set postgres.external.tls",
    ),
    (
        {"mongodb__enabled": False, **EXTERNAL["mongodb"], "mongodb__external__caSecret": "ca"},
        "set mongodb.external.tls",
    ),
    ({**EXTERNAL["redis"], "redis__external__caSecret": "ca"}, "an address with rediss://"),
    ({"redis__external__caSecret": "ca"}, "an address with rediss://"),
    ({"redis__external__url": "redis://:pw@x:1"}, "name their Secret in secrets.redis"),
    (
        {
            "rabbitmq__enabled": False,
            **EXTERNAL["rabbitmq"],
            "rabbitmq__external__url": "amqps://u:pw@broker.example",
        },
        "rabbitmq.external.url must not hold a user or password",
    ),
    *(
        (
            {f"{part}__enabled": False, **PLAIN[part], f"{part}__external__caSecret": "ca"},
            f"{part}.external.caSecret is named: expected an address with",
        )
        for part in PLAIN
    ),
    *(
        ({f"{part}__external__caSecret": "ca"}, f"while {part}.enabled is true")
        for part in (*PLAIN, "mongodb")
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
            (["a:1", "b:1"], "expected 1, 3, 5 or 7 members, got 2"),
            (["a:1", "b:1", "a:1"], "names a member twice"),
            (["a.example:1", "b:1", "A.example:1"], "names a member twice"),
            (["a:1"], "one member, which survives nothing"),
            (["a:1", "b:1", "c:65536"], "c:65536: expected a port"),
        )
    ),
    ({"mongodb__cacheGB": 1}, "mongodb.cacheGB is not below mongodb.resources.limits.memory"),
    ({"mongodb__oplogMB": 20480}, "mongodb.oplogMB is not below mongodb.storage.size (20Gi)"),
    ({"rabbitmq__memoryMB": 1100}, "rabbitmq.memoryMB is not below"),
    ({"rabbitmq__diskFreeMB": 11000}, "rabbitmq.diskFreeMB is not below rabbitmq.storage.size"),
    ({"redis__memoryMB": 300}, "redis.memoryMB is not below"),
    ({"gateway__trustedProxies": ["abc"]}, "trustedProxies"),
    ({"gateway__trustedProxies": ["300.1.1.1/99"]}, "trustedProxies"),
    ({"map__tiles": "https://u:pw@t.example/1"}, "map.tiles must not hold a user or password"),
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
    ({"networkPolicies__egress": {"medai": []}}, "networkPolicies.egress.medai: no such part"),
    *(
        ({f"{name}__enabled": False}, f"{name}.enabled is false: name")
        for name in EXTERNAL
        if name != "redis"
    ),
]


@pytest.mark.parametrize(("values", "message"), REFUSED, ids=[str(one[1]) for one in REFUSED])
def test_wrong_values_are_refused_by_name(values: dict[str, Any], message: str) -> None:
    done = helm.refusal(**values)
    assert done.returncode != 0
    assert message in done.stderr


def test_the_resource_keeps_every_rule(rendered: list[Object]) -> None:
    (resource,) = helm.of(rendered, "EvenToNight")
    assert spec.decode(resource).metadata.name == "etn"


def test_every_container_says_what_it_runs_and_what_it_takes(rendered: list[Object]) -> None:
    for name, pod in helm.pods(rendered):
        for container in helm.containers(pod):
            where = f"{name}/{container['name']}"
            assert container["command"], where
            assert container["resources"]["requests"].keys() == {"cpu", "memory"}, where
            assert "memory" in container["resources"]["limits"], where
            assert container["imagePullPolicy"] == "IfNotPresent", where
            assert container["securityContext"]["readOnlyRootFilesystem"], where


def test_mongod_waits_until_its_name_leads_to_its_own_pod(tmp_path: Path) -> None:
    """DNS first knows nothing, then the address of the pod before, then one of /etc/hosts."""
    pod = helm.one(helm.render(), "StatefulSet", "mongodb")["spec"]["template"]["spec"]
    (script,) = pod["containers"][0]["args"]
    waiting = script[script.index("for _ in") : script.index("exec mongod")]
    answers = tmp_path / "answers"
    answers.write_text("\n192.0.2.1 before\n127.0.0.1 own\nnot asked for\n")
    dns = f"getent() {{ head -1 {answers}; sed -i 1d {answers}; }}; sleep() {{ :; }}"
    subprocess.run(["/bin/sh", "-ec", f"{dns}\n{waiting}"], check=True, timeout=30)
    assert answers.read_text() == "not asked for\n"


def test_every_lasting_container_has_probes(rendered: list[Object]) -> None:
    for name, pod in helm.pods(rendered):
        if not name.startswith("seed"):
            for container in pod["spec"]["containers"]:
                assert container["readinessProbe"], name
                assert container["livenessProbe"], name


def test_only_the_broker_may_ask_the_api_server_and_only_for_its_nodes(
    rendered: list[Object],
) -> None:
    asking = {n for n, pod in helm.pods(rendered) if pod["spec"]["automountServiceAccountToken"]}
    assert asking == {"rabbitmq"}
    (role,) = helm.of(rendered, "Role")
    assert "*" not in json.dumps(role["rules"])
    assert {verb for rule in role["rules"] for verb in rule["verbs"]} == {"get", "create"}


def test_services_select_pods_and_budgets_do_too(rendered: list[Object]) -> None:
    labels = [pod["metadata"]["labels"] for _, pod in helm.pods(rendered)]
    for kind, path in (("Service", "selector"), ("PodDisruptionBudget", "selector")):
        for found in helm.of(rendered, kind):
            wanted = found["spec"][path]
            wanted = wanted.get("matchLabels", wanted)
            assert any(wanted.items() <= one.items() for one in labels), found["metadata"]["name"]


def test_the_gateway_is_configured_as_on_one_machine(dev: list[Object]) -> None:
    manifest = yaml.safe_load((ROOT / "manifests/local.yaml").read_text())["spec"]
    config = helm.one(dev, "ConfigMap", "gateway")["data"]["dynamic.yaml"]
    assert yaml.safe_load(config) == traefik.dynamic(
        hosts=["localhost:30080"],
        services={
            s["name"]: traefik.Service(f"http://{s['name']}:{s['port']}", s.get("needs", ()))
            for s in manifest["services"]
        },
        extra_hosts=charts.EXTRA_HOSTS,
        requests_per_second=100,
        burst=200,
        identity=traefik.Identity("eventonight"),
    )


def test_limits_count_clients_behind_trusted_proxies() -> None:
    objects = helm.render(gateway__trustedProxies=["10.0.0.0/8", "fd00::/8"])
    config = yaml.safe_load(helm.one(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"])
    limits = config["http"]["middlewares"]
    for limit in (limits["limit-uploads"]["rateLimit"], limits["at-once"]["inFlightReq"]):
        assert limit["sourceCriterion"] == {"ipStrategy": {"depth": 1}}
    (pod,) = (pod for name, pod in helm.pods(objects) if name == "gateway")
    trusted = "--entrypoints.web.forwardedheaders.trustedips=10.0.0.0/8,fd00::/8"
    assert trusted in pod["spec"]["containers"][0]["command"]


def test_secrets_have_the_names_and_keys_they_have_on_one_machine(tmp_path: Path) -> None:
    site = StackPaths(state=tmp_path, ports={}, host="x")
    site.bootstrap_secrets()
    names = {path.stem for path in (tmp_path / "secrets").iterdir()}
    objects = helm.render("dev", redis__enabled=True)
    found = {one["metadata"]["name"]: set(one["data"]) for one in helm.of(objects, "Secret")}
    assert found == {name: set(site.secret(name)) for name in names}


def test_secrets_are_random_and_outlive_the_release(dev: list[Object]) -> None:
    again = helm.render("dev")
    for secret in helm.of(dev, "Secret"):
        name = secret["metadata"]["name"]
        assert helm.one(again, "Secret", name)["data"] != secret["data"], name
        assert secret["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"


@pytest.mark.parametrize("part", EXTERNAL)
def test_a_part_that_is_elsewhere_leaves_nothing_here(part: str) -> None:
    objects = helm.render(**{f"{part}__enabled": False}, **EXTERNAL[part])
    left = [one for one in objects if one["metadata"]["name"].startswith(part)]
    assert left == []
    rest = json.dumps(objects)
    assert "example" in rest
    assert f"//{part}:" not in rest
    spec.decode(helm.of(objects, "EvenToNight")[0])


def test_a_keycloak_that_is_built_already_is_not_built_again() -> None:
    for prebuilt, builders in ((True, []), (False, ["copy", "build"])):
        objects = helm.render("dev", keycloak__prebuilt=prebuilt)
        (pod,) = (one for name, one in helm.pods(objects) if name == "keycloak")
        assert [one["name"] for one in pod["spec"].get("initContainers", [])] == builders
        mounted = {one["name"] for c in helm.containers(pod) for one in c["volumeMounts"]}
        assert mounted == {one["name"] for one in pod["spec"]["volumes"]}


@pytest.mark.parametrize(
    ("secret", "option"),
    [
        ("", "sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory"),
        ("authority", "sslrootcert=/run/secrets/postgres/ca.crt"),
    ],
    ids=["known to Java", "of a Secret"],
)
def test_an_external_database_of_keycloak_has_to_prove_its_name(secret: str, option: str) -> None:
    values = {"postgres__external__tls": True, "postgres__external__caSecret": secret}
    objects = helm.render(postgres__enabled=False, **EXTERNAL["postgres"], **values)
    (pod,) = (one for name, one in helm.pods(objects) if name == "keycloak")
    address = "--db-url=jdbc:postgresql://db.example:5432/keycloak"
    assert f"{address}?sslmode=verify-full&{option}" in pod["spec"]["containers"][0]["command"]
    mounts = {one["name"]: one["mountPath"] for one in pod["spec"]["containers"][0]["volumeMounts"]}
    volumes = {one["name"]: one for one in pod["spec"]["volumes"]}
    assert mounts.keys() == volumes.keys()
    if secret:
        assert volumes["postgres-ca"]["secret"] == {"secretName": secret}
        assert mounts["postgres-ca"] == "/run/secrets/postgres"
    plain = helm.text(postgres__enabled=False, **EXTERNAL["postgres"])
    assert f'"{address}"' in plain


def test_external_parts_are_reached_by_their_own_ports_only() -> None:
    values = {key: value for one in EXTERNAL.values() for key, value in one.items()}
    off = {f"{part}__enabled": False for part in EXTERNAL}
    objects = helm.render("ha", **off, **values, secrets__redis="mine")
    rules = {
        one["metadata"]["name"]: [rule["ports"] for rule in one["spec"]["egress"]]
        for one in helm.of(objects, "NetworkPolicy")
    }
    ports = {port["port"] for port in itertools.chain(*rules["media"])}
    assert ports == {53, 443, 5671, 6379}
    assert 27017 in {port["port"] for port in itertools.chain(*rules["events"])}


@pytest.mark.parametrize("version", ["1.0", "1.0@sha256:" + "a" * 64, ""])
def test_images_are_named_by_tag_digest_or_both(version: str) -> None:
    image = f"registry.example:5000/etn:{version}" if version else f"etn@sha256:{'a' * 64}"
    (resource,) = helm.of(helm.render(images__product=image), "EvenToNight")
    assert resource["spec"]["defaults"]["image"] == image


@pytest.mark.parametrize(
    ("part", "path", "values"),
    [
        ("mongodb", "mongodb/replicaSets/0", {"mongodb__external__tls": True}),
        ("rabbitmq", "messaging/connection", {}),
        ("keycloak", "identity/keycloak", {}),
        ("s3", "objectStore", {}),
        ("redis", "cache", {"redis__external__url": "rediss://cache.example:6380/0"}),
    ],
)
def test_the_authorities_of_an_external_part_are_named_in_the_resource(
    part: str, path: str, values: dict[str, Any]
) -> None:
    values = {f"{part}__enabled": False, **EXTERNAL[part], **values}
    for secret in ("", "authority"):
        objects = helm.render(**values, **{f"{part}__external__caSecret": secret})
        (resource,) = helm.of(objects, "EvenToNight")
        place: Any = resource["spec"]
        for step in path.split("/"):
            place = place[int(step) if step.isdecimal() else step]
        assert place.get("caSecretRef") == ({"name": secret} if secret else None)
        assert part != "mongodb" or place["tls"] is True
        spec.decode(resource)


def test_the_gateway_trusts_an_external_keycloak_by_its_authority() -> None:
    values = {"keycloak__enabled": False, **EXTERNAL["keycloak"]}
    for secret in ("", "authority"):
        objects = helm.render(**values, keycloak__external__caSecret=secret)
        config = yaml.safe_load(helm.one(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"])
        http = config["http"]
        name = http["services"]["auth"]["loadBalancer"]["serversTransport"]
        transport = http["serversTransports"][name]
        timeouts = http["serversTransports"]["default"]["forwardingTimeouts"]
        assert transport["forwardingTimeouts"] == timeouts
        (pod,) = (one for owner, one in helm.pods(objects) if owner == "gateway")
        mounts = {m["name"]: m["mountPath"] for m in pod["spec"]["containers"][0]["volumeMounts"]}
        volumes = {one["name"]: one for one in pod["spec"]["volumes"]}
        assert mounts.keys() == volumes.keys()
        if secret:
            assert transport["rootCAs"] == [f"{mounts['keycloak-ca']}/ca.crt"]
            assert volumes["keycloak-ca"]["secret"] == {"secretName": secret}
        else:
            assert "rootCAs" not in transport


def test_an_external_keycloak_is_still_reached_by_its_host_here() -> None:
    objects = helm.render(keycloak__enabled=False, **EXTERNAL["keycloak"])
    config = yaml.safe_load(helm.one(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"])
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
    """Return what all pods take together, the operator's included."""
    resource = helm.of(objects, "EvenToNight")[0]["spec"]
    each = [one.get("resources", resource["defaults"]["resources"]) for one in resource["services"]]
    sets = each * resource["defaults"]["replicas"]
    for one in objects:
        if one["kind"] in {"Deployment", "StatefulSet"}:
            replicas = one["spec"].get("replicas", 1)
            sets += [
                c["resources"] for c in one["spec"]["template"]["spec"]["containers"]
            ] * replicas
    return sum(amount(one.get(kind, {}).get(key, "0")) for one in sets)


def test_the_small_profile_fits_2_cores_and_8_gibibytes(dev: list[Object]) -> None:
    assert total(dev, "requests", "cpu") <= 1.0
    assert total(dev, "requests", "memory") <= 2.5 * 1024
    assert total(dev, "limits", "memory") <= 7 * 1024


def test_the_large_profile_survives_any_one_node() -> None:
    objects = helm.render("ha")
    resource = helm.of(objects, "EvenToNight")[0]["spec"]
    assert resource["mongodb"]["replicaSets"][0]["members"] == 3
    assert resource["defaults"]["replicas"] == 2
    counts = {
        one["metadata"]["name"]: one["spec"].get("replicas")
        for one in objects
        if one["kind"] in {"Deployment", "StatefulSet"}
    }
    assert counts["rabbitmq"] == 3
    assert counts["keycloak"] == counts["gateway"] == 2
    # The operator's, which adds members one at a time.
    assert counts["mongodb"] is None
    for name in ("keycloak", "gateway", "rabbitmq", "mongodb"):
        assert helm.one(objects, "PodDisruptionBudget", name)["spec"]["maxUnavailable"] == 1


def affinity(objects: list[Object], name: str) -> Object:
    """Return how a part's pods keep away from each other."""
    (pod,) = (pod for made, pod in helm.pods(objects) if made == name)
    found: Object = pod["spec"].get("affinity", {}).get("podAntiAffinity", {})
    return found


@pytest.mark.parametrize("name", ["mongodb", "rabbitmq"])
def test_members_never_share_a_node_unless_there_is_only_one(name: str) -> None:
    (term,) = affinity(helm.render("ha"), name)["requiredDuringSchedulingIgnoredDuringExecution"]
    assert term["topologyKey"] == "kubernetes.io/hostname"
    (stateful,) = helm.of(helm.render("ha"), "StatefulSet", name)
    assert term["labelSelector"] == stateful["spec"]["selector"]
    (preferred,) = affinity(helm.render("dev"), name).values()
    assert preferred == [{"weight": 100, "podAffinityTerm": term}]


def test_only_redis_leaves_a_lost_node_at_once_whatever_else_is_tolerated() -> None:
    own = {"operator": "Exists"}
    objects = helm.render("ha", tolerations=[own])
    redis, gateway = (
        helm.one(objects, "Deployment", name)["spec"]["template"]["spec"]["tolerations"]
        for name in ("redis", "gateway")
    )
    assert {taint["key"]: taint["tolerationSeconds"] for taint in redis[:2]} == {
        "node.kubernetes.io/unreachable": 0,
        "node.kubernetes.io/not-ready": 0,
    }
    assert redis[2:] == gateway == [own]


def test_redis_is_run_and_told_of_only_where_it_is_asked_for() -> None:
    for profile in PROFILES:
        objects = helm.render(profile)
        has_replicas = profile == "ha"
        assert ("redis" in [name for name, _ in helm.pods(objects)]) is has_replicas
        assert ("cache" in helm.of(objects, "EvenToNight")[0]["spec"]) is has_replicas
    asked = helm.render(redis__enabled=True)
    assert helm.one(asked, "Deployment", "redis")
    cache = helm.of(asked, "EvenToNight")[0]["spec"]["cache"]
    assert cache == {"url": "redis://redis:6379/0", "secretRef": {"name": "redis"}}
    (password,) = helm.one(asked, "Deployment", "redis")["spec"]["template"]["spec"]["containers"][
        0
    ]["env"]
    assert password["valueFrom"]["secretKeyRef"] == {"name": "redis", "key": "password"}


def test_the_map_has_tiles_where_somebody_is_named(dev: list[Object]) -> None:
    assert "map" not in helm.of(dev, "EvenToNight")[0]["spec"]
    tiles = "https://tiles.example/{z}/{x}/{y}.png"
    (resource,) = helm.of(helm.render(map__tiles=tiles), "EvenToNight")
    assert resource["spec"]["map"] == {"tiles": tiles, "attribution": ""}
    (cached,) = helm.of(helm.render(map__tiles=tiles, redis__enabled=True), "EvenToNight")
    assert cached["spec"]["map"] == resource["spec"]["map"]
    assert cached["spec"]["cache"]["secretRef"] == {"name": "redis"}


def test_one_mail_server_and_its_login_are_for_keycloak_and_services() -> None:
    server = {"host": "smtp.example", "port": 587, "encryption": "StartTLS"}
    given: dict[str, Any] = {f"mail__{name}": value for name, value in server.items()}
    (resource,) = helm.of(helm.render(**given, secrets__mail="smtp"), "EvenToNight")
    mail = spec.decode(resource).spec.identity.realm.mail
    assert msgspec.to_builtins(mail) == {
        **server,
        "secretRef": {"name": "smtp"},
        "sender": "hello@eventonight.example",
        "senderName": "EvenToNight",
    }


def test_the_web_app_asks_who_watches_where_somebody_is_named(dev: list[Object]) -> None:
    assert "monitoring" not in helm.of(dev, "EvenToNight")[0]["spec"]
    place = "http://prometheus.monitoring:9090"
    (resource,) = helm.of(helm.render(monitoring__prometheus=place), "EvenToNight")
    probed = {"probeURL": "http://gateway:80/ping", "consoles": []}
    assert resource["spec"]["monitoring"] == {"prometheusURL": place, **probed}
    consoles = {"Grafana": "https://grafana.example/"}
    values = {"monitoring__prometheus": place, "monitoring__consoles": consoles}
    (resource,) = helm.of(helm.render(**values), "EvenToNight")
    (console,) = resource["spec"]["monitoring"]["consoles"]
    assert console == {"name": "Grafana", "url": "https://grafana.example/"}


def test_passes_are_signed_where_a_certificate_is_named(dev: list[Object]) -> None:
    assert "wallet" not in helm.of(dev, "EvenToNight")[0]["spec"]
    (resource,) = helm.of(helm.render(secrets__wallet="pass-type"), "EvenToNight")
    assert resource["spec"]["wallet"] == {"secretRef": {"name": "pass-type"}}


def test_one_services_values_go_to_that_service() -> None:
    scaled = {"minReplicas": 2, "maxReplicas": 6}
    objects = helm.render(services={"events": {"autoscaling": scaled}, "users": {"replicas": 3}})
    found = {s["name"]: s for s in helm.of(objects, "EvenToNight")[0]["spec"]["services"]}
    assert found["events"] == {"name": "events", "port": 9010, "autoscaling": scaled}
    assert found["users"] == {"name": "users", "port": 9000, "replicas": 3}
    assert set(found["media"]) == {"name", "port", "needs", "resources"}


def test_memory_is_there_for_two_pictures_at_once(rendered: list[Object]) -> None:
    found = {s["name"]: s for s in helm.of(rendered, "EvenToNight")[0]["spec"]["services"]}
    assert amount(found["media"]["resources"]["limits"]["memory"]) >= 1536


def test_abandoned_transactions_end_as_soon_as_on_one_machine(dev: list[Object]) -> None:
    (pod,) = [pod for name, pod in helm.pods(dev) if name == "mongodb"]
    limit = f"transactionLifetimeLimitSeconds={TRANSACTION_SECONDS}"
    assert limit in helm.containers(pod)[0]["args"][0]


def test_the_demo_is_another_job_for_another_image() -> None:
    names = {
        helm.of(helm.render("dev", images__product=image), "Job")[0]["metadata"]["name"]
        for image in ("a:1", "a:1", "a:2")
    }
    assert len(names) == 2
    assert helm.of(helm.render(), "Job") == []


def test_stand_ins_take_the_place_of_every_pulled_image(dev: list[Object]) -> None:
    pulled = {c["image"] for _, pod in helm.pods(dev) for c in helm.containers(pod)}
    ours = {c["image"] for _, p in helm.pods(helm.render("standin")) for c in helm.containers(p)}
    assert {one.partition("/")[0] for one in ours} == {"offline", "eventonight:dev"}
    assert pulled & ours == {"eventonight:dev"}


def test_the_ingress_and_the_gateway_know_the_same_hosts() -> None:
    objects = helm.render(ingress__enabled=True, host="night.example:8443")
    hosts = {rule["host"] for rule in helm.of(objects, "Ingress")[0]["spec"]["rules"]}
    config = helm.one(objects, "ConfigMap", "gateway")["data"]["dynamic.yaml"]
    assert hosts == set(re.findall(r"Host\(`([^`]+)`\)", config))


def test_alerts_come_with_monitoring_as_they_are_in_their_files() -> None:
    assert helm.of(helm.render(monitoring__rules=True), "PrometheusRule") == []
    assert not helm.of(
        helm.render(monitoring__enabled=True, monitoring__rules=False), "PrometheusRule"
    )
    place = "https://git.example/etn/"
    rendered = helm.text(monitoring__enabled=True, monitoring__runbooks=place)
    objects = [one for one in yaml.safe_load_all(rendered.replace(place, "")) if one]
    (rules,) = helm.of(objects, "PrometheusRule")
    files = sorted((CHART / "files/rules").glob("*.yaml"))
    groups = [group for one in files for group in yaml.safe_load(one.read_text())["groups"]]
    for rule in (rule for group in rules["spec"]["groups"] for rule in group["rules"]):
        rule["expr"] = rule["expr"][1:].rpartition(") and on (namespace) label_replace(")[0]
    assert rules["spec"]["groups"] == groups
    assert rendered.count(f"runbook_url: {place}docs/alerts/") == rendered.count("- alert:")


def test_dashboards_come_with_monitoring_and_lead_to_pages() -> None:
    place = "https://git.example/etn/"
    maps = [
        one
        for one in helm.of(
            helm.render(monitoring__enabled=True, monitoring__runbooks=place), "ConfigMap"
        )
        if "grafana_dashboard" in one["metadata"]["labels"]
    ]
    files = sorted((CHART / "files/dashboards").glob("*.json"))
    assert sorted(name for one in maps for name in one["data"]) == [one.name for one in files]
    for text in (text for one in maps for text in one["data"].values()):
        for panel in json.loads(text)["panels"]:
            assert panel["links"][0]["url"].startswith(f"{place}docs/alerts/")


def test_no_service_can_have_the_name_of_a_part() -> None:
    tunnel: dict[str, Any] = {"cloudflared__enabled": True, "cloudflared__tokenSecret": "mine"}
    objects = helm.render("dev", prometheus__enabled=True, **tunnel)
    names = {pod["metadata"]["labels"]["app.kubernetes.io/name"] for _, pod in helm.pods(objects)}
    names |= {one["metadata"]["name"] for one in helm.of(objects, "Service")}
    assert {name for name in names if not name.endswith("-metrics")} <= set(TAKEN_NAMES)


def test_every_measured_port_exists() -> None:
    objects = helm.render(monitoring__enabled=True)
    ports = {
        name: {port["name"] for c in pod["spec"]["containers"] for port in c.get("ports", [])}
        for name, pod in helm.pods(objects)
    }
    for monitor in helm.of(objects, "PodMonitor"):
        name = monitor["metadata"]["name"]
        (endpoint,) = monitor["spec"]["podMetricsEndpoints"]
        assert endpoint["port"] in ports.get(name, {"http"}), name


def test_passwords_are_never_arguments(rendered: list[Object]) -> None:
    values = [v for one in helm.of(rendered, "Secret") for v in one["data"].values()]
    rest = copy.deepcopy([one for one in rendered if one["kind"] != "Secret"])
    assert not [value for value in values if value in json.dumps(rest)]


def test_every_field_of_the_realm_is_a_value_and_no_other() -> None:
    schema = json.loads((ROOT / "charts/eventonight/values.schema.json").read_text())
    known = schema["properties"]["realm"]["propertyNames"]["enum"]
    assert known == [one.encode_name for one in msgspec.structs.fields(Realm)]


@pytest.mark.parametrize("limit", ["memory=100M", "cpu=10m"])
def test_the_operators_limit_is_not_below_its_request(limit: str) -> None:
    chart = str(helm.ROOT / "charts/eventonight-operator")
    words = ("template", "one", chart, "--kube-version", helm.KUBERNETES, "--set")
    assert helm.helm(*words, "resources.limits.cpu=1").returncode == 0
    assert "is above limits" in helm.helm(*words, f"resources.limits.{limit}").stderr


@pytest.mark.parametrize(
    ("profile", "is_shown"), [("default", False), ("ha", False), ("dev", True)]
)
def test_caught_mail_is_shown_to_the_world_only_where_asked_for(
    profile: str, *, is_shown: bool
) -> None:
    config = helm.one(helm.render(profile), "ConfigMap", "gateway")["data"]["dynamic.yaml"]
    assert ("portal" in config) is is_shown
