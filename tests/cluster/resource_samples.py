"""A sample EvenToNight resource, with lists of valid and invalid edits."""

import base64
import copy
import io
from pathlib import Path
from typing import Any

import yaml
from PIL import Image

ROOT = Path(__file__).parents[2]
DOCUMENT = yaml.safe_load((ROOT / "manifests/local.yaml").read_text())
REPOSITORY = {"passwordSecretRef": {"name": "backup"}, "volume": {"claimName": "backups"}}


def changed(path: str, value: Any) -> dict[str, Any]:
    """Return a copy of the sample resource with the value at a slash-separated path replaced."""
    document: dict[str, Any] = copy.deepcopy(DOCUMENT)
    *steps, last = [int(segment) if segment.isdecimal() else segment for segment in path.split("/")]
    node: Any = document
    for step in steps:
        node = node[step]
    node[last] = value
    return document


def scaled(*metrics: dict[str, Any]) -> dict[str, Any]:
    """Return a spec for the users service that autoscales on the given metrics."""
    autoscaling = {"minReplicas": 1, "maxReplicas": 4, "metrics": list(metrics)}
    return {"name": "users", "port": 9000, "autoscaling": autoscaling}


def logo(size: tuple[int, int] = (512, 512), image_format: str = "PNG") -> str:
    """Return a base64-encoded image of one colour."""
    content = io.BytesIO()
    Image.new("RGB", size, "#e4007c").save(content, image_format)
    return base64.b64encode(content.getvalue()).decode()


# The name has the characters that need escaping in HTML and in Keycloak's messages.
BRANDING: dict[str, Any] = {
    "name": "L'Onda & Città",
    "logo": logo(),
    "accentColor": "#0B3D91",
    "defaultCity": "Forlì",
    "defaultLanguage": "it",
    "languages": ["de", "it"],
}

_SET = DOCUMENT["spec"]["mongodb"]["replicaSets"][0]
TWO_SETS = [
    {
        **_SET,
        "name": name,
        "hosts": [],
        "statefulSet": {"name": "mongodb"},
        "keyfileSecretRef": {"name": "key"},
    }
    for name in ("a", "b")
]

_SHARDED = {"replicaSets": [{**_SET, "management": "DatabasesAndUsers", "sharded": True}]}

MAIL = {"host": "smtp.example", "port": 587, "encryption": "StartTLS", "sender": "a@b.example"}

INVALID_EDITS: list[tuple[str, Any, str]] = [
    ("spec/services/0/replicas", -1, "replicas"),
    *(
        ("spec/branding", {"name": name}, "branding.name")
        for name in ("", " a", "a" * 41, "<b>", "a\nBcc: b@c", "$(MONGO_PASSWORD)", "{0}")
    ),
    *(
        ("spec/branding", {"logo": text}, "logo must be a complete, base64-encoded PNG")
        for text in (
            base64.b64encode(b"<svg onload='alert(1)'/>").decode(),
            logo(image_format="JPEG"),
            logo((512, 256)),
            logo()[:-40],
            f"{logo()[:60]}$(HOST) {logo()[60:]}",
        )
    ),
    ("spec/branding", {"accentColor": "red;}"}, "branding.accentColor"),
    ("spec/branding", {"defaultCity": "$(HOST)"}, "branding.defaultCity"),
    ("spec/branding", {"languages": ["pl"]}, "branding.languages"),
    ("spec/branding", {"languages": ["it", "it"]}, "languages must be unique"),
    ("spec/branding", {**BRANDING, "defaultLanguage": "en"}, "defaultLanguage must be one of"),
    ("spec/backup", {"repository": {"passwordSecretRef": {"name": "a"}}}, "exactly one of s3"),
    (
        "spec/backup",
        {
            "repository": {
                "passwordSecretRef": {"name": "a"},
                "s3": {"endpoint": "https://s3", "bucket": "night"},
            }
        },
        "exactly one of secretRef",
    ),
    (
        "spec/restore",
        {"repository": REPOSITORY, "pod": {"securityContext": {"runAsNonRoot": False}}},
        "runAsNonRoot must be true",
    ),
    ("spec/services/0/externalAutoscaler", True, "cannot be combined"),
    *(
        ("spec/services/0/pod", pod, message)
        for pod, message in (
            ({"labels": {"eventonight.io/canary": "a"}}, "labels must not"),
            (
                {"annotations": {"container.apparmor.security.beta.kubernetes.io/users": "x"}},
                "annotations must not",
            ),
            ({"priorityClassName": "system-node-critical"}, "must not start with system-"),
            ({"securityContext": {"runAsNonRoot": False}}, "must be true"),
            ({"securityContext": {"runAsUser": 0}}, "runAsUser"),
            ({"securityContext": {"seccompProfile": {"type": "Unconfined"}}}, "seccompProfile"),
            ({"serviceAccountName": "admin"}, "serviceAccountName"),
            (
                {
                    "env": [
                        {"name": "A", "valueFrom": {"secretKeyRef": {"name": "a", "key": "token"}}}
                    ]
                },
                "^env-",
            ),
        )
    ),
    ("spec/mongodb/replicaSets/0/srvHost", "db.corp.example", "srvHost needs"),
    (
        "spec/mongodb/replicaSets/0",
        {**TWO_SETS[0], "management": "DatabasesAndUsers"},
        "need management: Full",
    ),
    ("spec/mongodb/replicaSets/0/sharded", True, "sharded needs management"),
    ("spec/mongodb/replicaSets/0/databases/0/shard", "a", "shard needs sharded: true"),
    *[
        (
            "spec",
            {**DOCUMENT["spec"], "mongodb": _SHARDED, section: {"repository": REPOSITORY}},
            "do not support a sharded MongoDB cluster",
        )
        for section in ("backup", "restore")
    ],
    ("spec/services/0/port", 70_000, "port"),
    ("spec/update", {"policy": "patch"}, "update.policy needs version"),
    ("spec/update", {"registry": "https://registry.example"}, "registry"),
    ("spec/messaging/queues/0/name", "", "name"),
    ("spec/messaging/nonsense", 1, "nonsense"),
    ("spec/messaging/connection/caSecretRef", {"name": "ca"}, "amqps:// or https://"),
    ("spec/identity/keycloak/caSecretRef", {"name": "ca"}, "caSecretRef needs TLS"),
    ("spec/objectStore/caSecretRef", {"name": "ca"}, "caSecretRef needs TLS"),
    ("spec/cache", {"url": "redis://a", "caSecretRef": {"name": "ca"}}, "rediss://"),
    ("spec/cache", {"url": "redis://:hunter2@a"}, "put the credentials in the Secret of secretRef"),
    ("spec/cache", {"url": "redis://a b"}, "url"),
    (
        "spec/cache",
        {"url": "redis://a", "secretRef": {"name": "users-rabbitmq"}},
        "messaging.users: an account",
    ),
    ("spec/identity/realm/applicationURL", "https://u:p@a/", "applicationURL must not contain"),
    ("spec/identity/realm/applicationURL", 'https://a/"><script>', "applicationURL"),
    (
        "spec/identity/clients/0/secretRef",
        {"name": "events-rabbitmq"},
        "messaging.users and identity.clients share a Secret",
    ),
    (
        "spec/messaging/users/0/secretRef",
        {"name": "events-mongodb"},
        "messaging.users and databases share a Secret",
    ),
    (
        "spec/identity/clients/0/secretRef",
        {"name": "events-mongodb"},
        "identity.clients and databases share a Secret",
    ),
    (
        "spec/identity/clients/0/secretRef",
        {"name": "users-client-accepted"},
        "Secret names ending in -accepted are reserved by the operator",
    ),
    (
        "spec/messaging/connection/managementURL",
        "http://u:p@a",
        (
            "managementURL must not contain a username or password: "
            "put the credentials in the Secret of adminSecretRef"
        ),
    ),
    ("spec/mongodb/replicaSets/0/caSecretRef", {"name": "ca"}, "caSecretRef needs tls"),
    ("spec/mongodb/replicaSets/0/caSecretRef", {"name": "users-mongodb"}, "databases: an account"),
    ("spec/services/0/autoscaling", {"maxReplicas": 3}, "not both"),
    (
        "spec/services/0",
        {"name": "users", "port": 9000, "autoscaling": {"maxReplicas": 1}},
        "minReplicas",
    ),
    *[
        ("spec/services/0", scaled(metric), message)
        for metric, message in (
            ({"name": "queueDepth"}, "queueDepth: expected a queue with partitions"),
            ({"name": "sockets"}, "sockets: expected sockets in needs"),
            ({"name": "holdsPerSecond"}, "holdsPerSecond: expected payments in needs"),
            ({"name": "emailBacklog"}, "emailBacklog: expected mail in needs"),
            ({"name": "luck"}, "metrics"),
            ({"name": "sockets", "target": 0}, "target"),
        )
    ],
    ("spec/services/1/port", 9000, "share a port"),
    ("spec/mongodb/replicaSets/0/members", 4, "members must be 1, 3, 5 or 7"),
    ("spec/mongodb/replicaSets/0/members", 9, "members"),
    ("spec/unsafe", {}, "allowSingleMember"),
    ("spec/mongodb/replicaSets/0/hosts", ["a:1", "b:2"], "every member"),
    ("spec/mongodb/replicaSets/0/hosts", ["a:1", "A:1"], "hosts must be unique"),
    ("spec/mongodb/replicaSets/0/hosts", [], "hosts or statefulSet is required"),
    ("spec/mongodb/replicaSets/0/statefulSet", {"name": "mongodb"}, "keyfileSecretRef"),
    ("spec/mongodb/replicaSets/0/databases/1/user", "users", "share a user"),
    ("spec/mongodb/replicaSets/0/databases/1/secretRef/name", "users-mongodb", "databases share"),
    ("spec/messaging/users/1/secretRef/name", "users-rabbitmq", "two users share"),
    ("spec/messaging/users/1/secretRef/name", "rabbitmq-admin", "messaging.users: an account"),
    ("spec/messaging/users/1/secretRef/name", "object-store", "must not reuse an admin"),
    ("spec/identity/clients/0/secretRef/name", "keycloak-admin", "identity.clients: an account"),
    ("spec/identity/clients/0/secretRef/name", "mongodb-admin", "must not reuse an admin"),
    (
        "spec/mongodb/replicaSets/0/databases/0/secretRef/name",
        "mongodb-admin",
        "databases: an account",
    ),
    (
        "spec/mongodb/replicaSets/0/databases/0/secretRef/name",
        "rabbitmq-admin",
        "must not reuse an admin",
    ),
    ("spec/messaging/users/1/secretRef/name", "x-accepted", "reserved by the operator"),
    (
        "spec/identity/clients/0/backchannelLogoutURL",
        "http://u:p@logout",
        "must not contain a username or password",
    ),
    ("spec/messaging/exchanges/0/name", "amq.topic", "exchange names starting with amq."),
    ("spec/messaging/queues/0/name", "amq.gen-x", "queue names starting with amq."),
    (
        "spec/messaging/queues/0/deadLetter",
        {"exchange": "amq.direct"},
        "dead letter exchange names starting with amq.",
    ),
    ("spec/identity/roles/0", "offline_access", "built-in Keycloak roles"),
    ("spec/identity/roles/0", "default-roles-eventonight", "built-in Keycloak roles"),
    ("spec/identity/clients/0/clientId", "realm-management", "built-in Keycloak clients"),
    ("spec/mongodb/replicaSets/0/databases/0/name", "Admin", "MongoDB system databases"),
    ("spec/mongodb/replicaSets/0/databases/0/name", "local", "MongoDB system databases"),
    ("spec/identity/clients/1/secretRef/name", "users-client", "two clients share"),
    ("spec/messaging/bindings/0/queue", "nowhere", "queue that is not declared"),
    ("spec/messaging/bindings/0/exchange", "nowhere", "exchange that is not declared"),
    ("spec/messaging/exchanges/0/name", "eventonight.dlx", "dead letter exchange"),
    ("spec/identity/roles", ["member", "service"], "administrators requires admin in roles"),
    ("spec/identity/roles", ["service", "admin"], "supportAgents requires support in roles"),
    ("spec/messaging/queues/0/name", "x.dlq", "reserved"),
    ("spec/messaging/queues/0/groupSize", 2, "groupSize"),
    ("spec/messaging/queues/0/owner", "nobody", "owner"),
    ("spec/messaging/users/0/permissions/configure", ".*", "configure"),
    ("spec/identity/clients/0/serviceAccountRoles", ["king"], "role that is not declared"),
    ("spec/identity/realm/name", "master", "master realm"),
    ("spec/identity/realm", {"name": "x", "verifyEmail": True}, "needs mail"),
    ("spec/identity/realm/tokens", {"accessTokenLifespan": 60_000}, "accessTokenLifespan"),
    ("spec/identity/realm/tokens", {"sessionIdleTimeout": 900_000}, "sessionIdleTimeout"),
    ("spec/gateway/burst", 5, "burst"),
    ("spec/payments", {"provider": "stripe"}, "secretRef"),
    (
        "spec/payments",
        {"provider": "stripe", "secretRef": {"name": "stripe"}, "url": "http://payments:8090"},
        "url is required for provider simulated",
    ),
    (
        "spec/payments",
        {
            "provider": "simulated",
            "secretRef": {"name": "payments"},
            "url": "http://user:secret@payments:8090",
        },
        "url must not contain",
    ),
    (
        "spec/payments",
        {"payouts": {"mode": "connect"}, "currencies": ["EUR"]},
        "connect needs provider",
    ),
    ("spec/payments/currencies", [], "connect needs at least one entry in currencies"),
    ("spec/payments/currencies", ["USD", "EUR", "USD"], "currencies must be unique"),
    ("spec/payments/currencies", ["USD", "EUR", "gbp"], "currencies"),
    ("spec/payments/payouts/delayDays", 91, "delayDays"),
    ("spec/payments/payouts/debtLimit", -1, "debtLimit"),
    *[("spec/payments/fee/percent", percent, "percent") for percent in ("50.01", "2.555", "-1", 2)],
    ("spec/payments/fee/fixed", {"EUR": "0,37"}, "fixed"),
    ("spec/payments/fee/fixed", {"CHF": "0.37"}, "not in currencies"),
    ("spec/payments", {"fee": {"fixed": {"eur": "0.37"}}}, "ISO 4217"),
    ("metadata/name", "n" * 64, "metadata.name"),
    # Kubernetes rejects these as names of Services, containers or labels.
    *[
        ("spec/services/0/name", name, "services[0].name")
        for name in ("9x", "a.b", "n" * 64, "Users", "-a", "a-", "a_b", "")
    ],
    ("spec/identity/realm/passwordPolicy", "maxLength(9) and length(10)", "not be above maxLength"),
    ("spec/services/0/name", "redis", "services cannot be named"),
    ("spec/services/0/name", "chat-metrics", "must not end in -metrics"),
    ("spec/identity/clients/1/clientId", "Users-Service", "client IDs must be unique"),
    ("spec/services/0/resources", {"requests": {"memory": "1Gi"}}, "requests must not be above"),
    ("spec/services/0/resources", {"limits": {"cpu": "10m"}}, "requests must not be above"),
    (
        "spec/services/0/resources",
        {"limits": {"memory": "512"}, "requests": {}},
        "must be at least 32Mi",
    ),
    ("spec/defaults", {"resources": {"limits": {"memory": "100Mi"}}}, "requests must not be above"),
    (
        "spec/defaults",
        {"resources": {"limits": {"memory": "384"}, "requests": {}}},
        "must be at least 32Mi",
    ),
    *[
        ("spec/services/0/resources", {"limits": {kind: text}}, kind)
        for kind, text in (("memory", "512m"), ("memory", "1 Gi"), ("cpu", "1Gi"), ("cpu", "-1"))
    ],
    ("spec/services/0/podDisruptionBudget", {"minAvailable": 5}, "minAvailable must not exceed"),
    (
        "spec/services/0",
        {
            "name": "users",
            "port": 9000,
            "autoscaling": {"maxReplicas": 3},
            "resources": {"requests": {"memory": "200Mi"}},
        },
        "autoscaling needs requests.cpu",
    ),
    *[
        ("spec/services/0/image", image, "image")
        for image in (
            "a b",
            "",
            "Repo",
            "Registry/a",
            "a:",
            "a:b:c",
            "http://r/a",
            "r:99999/a",
            "a@sha256:12",
            "a/",
        )
    ],
    ("spec/defaults", {"image": "a b"}, "image"),
    ("spec/defaults", {"imagePullSecrets": [{"name": "a..b"}]}, "imagePullSecrets"),
    *[
        ("spec/gateway/host", host, "host")
        for host in ("a..b", "a:0", "a:65536", "-a", "a b", "http://a", "")
    ],
    *[
        (field_path, url, field_path.rpartition("/")[2])
        for field_path in ("spec/identity/keycloak/url", "spec/objectStore/endpoint")
        for url in ("http://a b", "http://a:99999", "http://u:p@a", "http://a?x=1", "ftp://a", "a")
    ],
    ("spec/messaging/connection/url", "amqp://a:0", "url"),
    (
        "spec/messaging/connection/url",
        "amqp://u:p@a",
        "url must not contain a username or password",
    ),
    ("spec/messaging/connection/adminSecretRef/name", "a.-b", "name"),
    ("spec/messaging/queues/0/name", "x.7", "reserved"),
    ("spec/messaging/exchanges/0/name", "x.partitions", "exchange names"),
    ("spec/messaging/bindings/0/routingKey", "k" * 256, "routingKey"),
    ("spec/messaging/bindings/0/routingKey", "naïve key", "routingKey"),
    ("spec/messaging/users/0/permissions/read", "(", "regular expression"),
    ("spec/objectStore/bucket", "ab", "bucket"),
    ("spec/objectStore/bucket", "a..b", "bucket"),
    ("spec/objectStore/bucket", "10.0.0.1", "IP address"),
    ("spec/mongodb/replicaSets/0/databases/0/name", "a.b", "name"),
    ("spec/mongodb/replicaSets/0/databases/0/name", "d" * 64, "name"),
    ("spec/mongodb/replicaSets/0/databases/1/name", "USERS_DB", "database names must be unique"),
    ("spec/mongodb/replicaSets/0/hosts", ["a:70000"], "hosts"),
    ("spec/mongodb/replicaSets/0/statefulSet", {"name": "s" * 53}, "statefulSet"),
    ("spec/mongodb/replicaSets", TWO_SETS, "share a statefulSet"),
    ("spec/identity/clients/0/realmManagementRoles", ["manage-everything"], "realmManagementRoles"),
    *[
        ("spec/identity/clients/0/redirectURIs", [uri], "redirectURIs")
        for uri in ("*", "javascript:alert(1)", "https://a/#x", "https://a/*/b", "https://*.a/", "")
    ],
    *[
        ("spec/identity/realm/mail/sender", sender, "sender")
        for sender in ("nobody", "a@b c", "a@b@c", "@b", "A <a@b>")
    ],
    ("spec/identity/realm/mail/connections", {"codes": 0}, "codes"),
    ("spec/identity/realm/mail/senderName", "a\nBcc: b@c", "senderName"),
    ("spec/identity/realm/mail/host", "smtp host", "host"),
    ("spec/identity/realm/mail/encryption", "SSL", "encryption"),
    ("spec/identity/realm/mail/secretRef", {"name": "smtp"}, "secretRef needs encryption"),
    (
        "spec/identity/realm/mail",
        {**MAIL, "secretRef": {"name": "users-rabbitmq"}},
        "messaging.users: an account",
    ),
    *[
        ("spec/reconciliation", {"interval": text}, "interval")
        for text in ("0s", "1m", "30", "-1s")
    ],
]

# Unusual values that validation must accept.
VALID_EDITS: list[tuple[str, Any]] = [
    ("spec/mongodb", _SHARDED),
    ("spec/branding", BRANDING),
    ("spec/branding", {"name": "夜", "defaultLanguage": "fr"}),
    ("spec/payments/fee", {"percent": "50.00"}),
    ("spec/payments", {"fee": {"fixed": {"JPY": "50"}}}),
    *[
        ("spec/services/0/image", image)
        for image in (
            "a",
            "registry.example:5000/team/a_b/c--d:v1.2-rc_1",
            "localhost/a@sha256:" + "0" * 64,
            "[::1]:5000/a:latest",
        )
    ],
    ("spec/services/0/podDisruptionBudget", {"minAvailable": 1}),
    ("spec/identity/realm/mail", {**MAIL, "secretRef": {"name": "smtp"}}),
    (
        "spec/services/0",
        {
            **scaled({"name": "sockets"}, {"name": "holdsPerSecond"}),
            "needs": ["payments", "sockets"],
        },
    ),
    ("spec/services/0/resources", {"limits": {"cpu": "0.5", "memory": "1G"}}),
    ("spec/services/0/resources", {"requests": {"cpu": "1000m"}, "limits": {"cpu": "1"}}),
    ("spec/gateway/host", "tonight.example:65535"),
    ("spec/identity/keycloak/url", "https://[2001:db8::1]:8443/auth"),
    (
        "spec/identity/clients/0/redirectURIs",
        ["https://a.example/back*", "/back", "com.example.app:/back", "http://localhost:5173/*"],
    ),
    ("spec/identity/realm/mail/sender", "a.b+c@d-e.example"),
    ("spec/identity/realm/mail/senderName", "Notte è già qui 🌙"),
    ("spec/cache", {"url": "rediss://a:6380/1", "secretRef": {"name": "redis"}}),
    ("spec/messaging/bindings/0/routingKey", "interaction.*.#"),
    ("spec/messaging/users/0/permissions/read", r"^\pL+\z"),
]
