"""Changes of an EvenToNight spec that together cover its fields, as in Acto (SOSP 2023).

A path separates keys with slashes. In a list, a key selects an item by name, and ``+`` appends
one. The value ``None`` removes a field. ``UNIQUE`` stands for the installation's virtual host,
which makes names unique on shared servers.
"""

import copy
import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

from cluster.resource_samples import BRANDING

Document = dict[str, Any]
# lasting: the site still sells, so any operation may follow.
# disruptive: the operator can apply it, but it stops sales, updates or backups in the tests.
# unsatisfiable: the API server accepts it, and the operator must report that it is not Ready.
# invalid: the API server must reject it.
Effect = Literal["lasting", "disruptive", "unsatisfiable", "invalid"]


@dataclass(frozen=True)
class Mutation:
    """A change of some fields.

    Args:
        effect: What the change does to the installation.
        fields: The new values, by path.
        on_kind: Whether it also has this effect with the chart's resource and NetworkPolicies.
    """

    effect: Effect
    fields: Mapping[str, Any]
    on_kind: bool = False


REALM = "identity/realm"
CLIENT = "identity/clients/chat-service"
SET = "mongodb/replicaSets/rs0"
QUEUE = "messaging/queues/chat_queue"
MISSING = {"name": "missing"}
NOWHERE = "http://127.0.0.1:1"
RESOURCES = {
    "requests": {"cpu": "10m", "memory": "100Mi"},
    "limits": {"cpu": "2", "memory": "500Mi"},
}
POD = {
    "annotations": {"example.org/team": "night"},
    "labels": {"team": "night"},
    "env": [
        {"name": "TEAM", "value": "night"},
        {"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
        {
            "name": "FROM_SECRET",
            "valueFrom": {"secretKeyRef": {"name": "env-a", "key": "a", "optional": True}},
        },
        {
            "name": "FROM_CONFIG_MAP",
            "valueFrom": {"configMapKeyRef": {"name": "a", "key": "a", "optional": True}},
        },
    ],
    "nodeSelector": {"kubernetes.io/os": "linux"},
    "tolerations": [
        {
            "key": "team",
            "operator": "Equal",
            "value": "night",
            "effect": "NoExecute",
            "tolerationSeconds": 60,
        }
    ],
    "zoneSpread": "Preferred",
    "securityContext": {
        "runAsNonRoot": True,
        "runAsUser": 10_002,
        "runAsGroup": 10_002,
        "fsGroup": 10_002,
        "fsGroupChangePolicy": "OnRootMismatch",
        "supplementalGroups": [10_003],
        "seccompProfile": {"type": "RuntimeDefault"},
    },
}
AFFINITY = {
    "nodeAffinity": {
        "requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{"matchExpressions": [{"key": "team", "operator": "Exists"}]}]
        }
    }
}
S3 = {
    "endpoint": "https://s3.example",
    "bucket": "backups",
    "prefix": "night",
    "region": "eu-south-1",
    "secretRef": MISSING,
    "caSecretRef": MISSING,
}

_LASTING: dict[str, Mapping[str, Any]] = {
    "deletion-policy": {
        "deletionPolicy": "Retain",
        "messaging/deletionPolicy": "Retain",
        "identity/deletionPolicy": "Retain",
        "mongodb/deletionPolicy": "Retain",
    },
    "report-drift": {"reconciliation/driftPolicy": "Report", "reconciliation/interval": "20s"},
    "never-adopt": {"reconciliation/adoptionPolicy": "Never"},
    "delete-full-queues": {"unsafe/allowNonEmptyQueueDeletion": True},
    "default-resources": {"defaults/resources": RESOURCES},
    "image-pull": {
        "defaults/imagePullPolicy": "Always",
        "services/frontend/replicas": None,
        "defaults/replicas": 2,
    },
    "update-timing": {
        "update/checkIntervalSeconds": 6,
        "update/analysisSeconds": 6,
        "update/progressDeadlineSeconds": 300,
        "update/maxDelaySeconds": 0,
        "update/window": {
            "days": ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"],
            "start": "00:00",
            "end": "00:00",
            "timeZone": "Europe/Rome",
        },
    },
    "backup-schedule": {
        "backup/schedule": "0 4 * * *",
        "backup/retentionDays": 7,
        "backup/oplogIntervalSeconds": 6,
        "backup/scratchSize": "5Gi",
        "backup/resources": RESOURCES,
        "backup/extraSecrets": [{"name": "payments"}],
    },
    "gateway-limits": {
        "gateway/requestsPerSecond": 400,
        "gateway/burst": 800,
        "gateway/identityAdmin": True,
        "gateway/trustedHops": 1,
    },
    "replicas": {
        "services/chat/replicas": 2,
        "services/chat/podDisruptionBudget": {"minAvailable": 2},
        "services/chat/resources": RESOURCES,
    },
    "autoscaling": {
        "services/events/replicas": None,
        "services/events/autoscaling": {
            "minReplicas": 1,
            "maxReplicas": 2,
            "targetCPUUtilizationPercentage": 90,
            "metrics": [{"name": "queueDepth", "target": 500}],
        },
    },
    "external-autoscaler": {
        "services/media/replicas": None,
        "services/media/externalAutoscaler": True,
    },
    "pod": {"services/interactions/pod": POD},
    "needs": {"services/chat/needs": ["mail"]},
    "extra-service": {"services/+": {"name": "extra", "port": 9_999, "image": "extra:1"}},
    "extra-queue": {
        "messaging/exchanges/+": {"name": "extra", "type": "direct"},
        "messaging/queues/+": {"name": "extra", "owner": "chat", "partitions": 2, "groupSize": 1},
        "messaging/bindings/+": {"exchange": "extra", "queue": "extra", "routingKey": "extra"},
    },
    "extra-binding": {
        "messaging/bindings/+": {
            "exchange": "eventonight",
            "queue": "media_queue",
            "routingKey": "extra.#",
        }
    },
    "queue-policy": {
        f"{QUEUE}/deliveryLimit": 5,
        f"{QUEUE}/maxLength": 5_000,
        f"{QUEUE}/deadLetter": {"exchange": "other.dlx", "strategy": "at-most-once"},
    },
    "group-size": {"messaging/queues/users_queue/groupSize": 1},
    "extra-broker-user": {
        "messaging/users/+": {
            "name": "UNIQUE-extra",
            "service": "extra",
            "permissions": {"write": "^extra$", "read": "^extra$"},
            "secretRef": {"name": "extra-rabbitmq"},
        }
    },
    "broker-permissions": {"messaging/users/chat/permissions/read": ".*"},
    "renamed-broker-user": {
        "messaging/users/media/service": "media",
        "messaging/users/media/name": "UNIQUE-renamed",
        "messaging/users/media/secretRef/name": "other-rabbitmq",
    },
    "renamed-secrets": {
        "messaging/users/ticketing/secretRef/name": "renamed-rabbitmq",
        "identity/clients/ticketing-service/secretRef/name": "renamed-client",
        f"{SET}/databases/ticketing/secretRef/name": "renamed-mongodb",
    },
    "realm-options": {
        f"{REALM}/registrationAllowed": True,
        f"{REALM}/resetPasswordAllowed": True,
        f"{REALM}/bruteForceProtected": True,
        f"{REALM}/passwordPolicy": "length(10)",
        f"{REALM}/tokens": {
            "accessTokenLifespan": 1_800,
            "sessionIdleTimeout": 7_200,
            "sessionMaxLifespan": 86_400,
        },
    },
    "account-theme": {f"{REALM}/accountTheme": "keycloak.v3"},
    "no-themes": {f"{REALM}/loginTheme": None, f"{REALM}/emailTheme": None},
    "no-application-url": {
        f"{REALM}/applicationURL": None,
        "identity/clients/users-service/redirectURIs": None,
    },
    "audience": {"identity/audience": "other"},
    "extra-client": {
        "identity/roles/+": "extra",
        "identity/clients/+": {
            "clientId": "extra",
            "secretRef": {"name": "extra-client"},
            "serviceAccountRoles": ["extra"],
        },
    },
    "client-options": {
        f"{CLIENT}/directAccessGrants": True,
        f"{CLIENT}/serviceAccountRoles/+": "member",
        f"{CLIENT}/realmManagementRoles": ["view-users"],
        f"{CLIENT}/redirectURIs": ["https://chat.example/*"],
        f"{CLIENT}/backchannelLogoutURL": "https://chat.example/logout",
    },
    "no-staff": {"identity/administrators": None, "identity/supportAgents": None},
    "extra-database": {
        f"{SET}/databases/+": {
            "name": "UNIQUE_extra",
            "user": "extra",
            "secretRef": {"name": "extra-mongodb"},
        }
    },
    "unmanaged-members": {f"{SET}/management": "DatabasesAndUsers"},
    "volumes": {"volumes": [{"statefulSet": "none", "size": "1Gi", "storageClassName": "fast"}]},
    "fees": {
        "payments/fee": {"percent": "5", "fixed": {"USD": "0.50"}},
        "payments/currencies": ["USD", "EUR"],
        "payments/payouts/delayDays": 7,
        "payments/payouts/objectionHours": 24,
        "payments/payouts/debtLimit": 100,
    },
    "chat-limits": {
        "abuseProtection/messagesPer10Seconds": 10,
        "abuseProtection/conversationsPerHour": 10,
        "abuseProtection/unansweredMessagesPerDay": 10,
        "abuseProtection/expensiveReadPercent": 50,
    },
    "branding": {"branding": BRANDING},
    "legal": {"legal": {"contactEmail": "legal@example.org", "configMapName": "other-legal"}},
    "map": {
        "map": {
            "style": "https://tiles.example/light.json",
            "darkStyle": "https://tiles.example/dark.json",
            "extraOrigins": ["https://fonts.example"],
        },
        "geocoder": {"url": "https://geocoder.example", "api": "photon"},
    },
    "monitoring": {
        "monitoring/prometheusURL": NOWHERE,
        "monitoring/probeURL": NOWHERE,
        "monitoring/consoles": [{"name": "Grafana", "url": "https://grafana.example"}],
    },
}
_DISRUPTIVE: dict[str, Mapping[str, Any]] = {
    "host": {"gateway/host": "night.example", "gateway/scheme": "https"},
    "port": {"services/chat/port": 9_998},
    "pinned-image": {"services/ticketing/image": "eventonight:pinned"},
    "placement": {"services/chat/pod": {"affinity": AFFINITY, "priorityClassName": ""}},
    "pull-secret": {"defaults/imagePullSecrets": [{"name": "payments"}]},
    "no-updates": {"update": None},
    "other-registry": {
        "update/policy": "minor",
        "update/registry": "127.0.0.1:1/other",
        "update/publicKey": "-----BEGIN PUBLIC KEY-----",
        "update/insecure": False,
        "update/caSecretRef": MISSING,
    },
    "no-backup": {"backup": None},
    "missing-repository": {"backup/repository": {"passwordSecretRef": MISSING, "s3": S3}},
    "workload-identity": {
        "backup/repository": {
            "passwordSecretRef": MISSING,
            "s3": {"endpoint": "https://s3.example", "bucket": "backups", "workloadIdentity": True},
        }
    },
    "missing-accounts-database": {
        "identity/keycloak/deployment": "missing",
        "identity/keycloak/database": {
            "host": "127.0.0.1",
            "port": 1,
            "name": "keycloak",
            "secretRef": MISSING,
            "tls": True,
            "caSecretRef": MISSING,
        },
    },
    "late-restore": {
        "restore": {
            "repository": {"passwordSecretRef": MISSING, "volume": {"claimName": "other"}},
            "drill": {"schedule": "0 5 * * 1"},
            "timeoutSeconds": 600,
            "scratchSize": "5Gi",
            "resources": RESOURCES,
        }
    },
    "no-mail": {f"{REALM}/mail": None},
    "mail-login": {
        f"{REALM}/mail": {
            "host": "localhost",
            "port": 587,
            "encryption": "StartTLS",
            "secretRef": {"name": "redis"},
            "sender": "night@example.org",
            "senderName": "Night",
            "connections": {"codes": 1, "tickets": 2, "bulk": 3, "campaigns": 4},
            "campaigns": {
                "emailsPerMinute": 60,
                "sender": "news@news.example.org",
                "bounceAddress": "bounces@news.example.org",
            },
        }
    },
    "strict-sign-in": {f"{REALM}/verifyEmail": True, f"{REALM}/otpRequired": True},
    "strict-selling": {
        "abuseProtection/requireVerifiedEmail": True,
        "abuseProtection/requireSellerApproval": True,
        "payments/payouts/mode": "connect",
        "payments/payouts/requireSecondFactor": True,
        "payments/currencies": ["USD", "EUR"],
    },
    "no-payments": {"payments": None},
    "more-partitions": {"messaging/queues/media_queue/partitions": 2},
    "fewer-partitions": {"messaging/queues/interactions_queue/partitions": 1},
    "no-cache": {"cache": None},
    "no-client": {CLIENT: None},
    "no-broker-user": {"messaging/users/chat": None},
    "no-database": {f"{SET}/databases/chat": None},
    "tracing": {"monitoring/otlpURL": NOWHERE},
    "other-object-store": {"objectStore/endpoint": NOWHERE},
    "other-amqp-url": {"messaging/connection/url": "amqp://127.0.0.1:1"},
}
_UNSATISFIABLE: dict[str, Mapping[str, Any]] = {
    "missing-image": {"defaults/image": "eventonight:missing"},
    "no-pods": {"services/ticketing/replicas": 0},
    "invalid-label": {"services/chat/pod": {"labels": {"not a key": "a"}}},
    "user-not-in-secret": {"messaging/users/events/name": "UNIQUE-other"},
    "no-monitor-crd": {"monitoring/serviceMonitor": True},
    "unreachable-broker": {"messaging/connection/managementURL": NOWHERE},
    "unreachable-keycloak": {"identity/keycloak/url": NOWHERE},
    "unreachable-database": {f"{SET}/hosts": ["127.0.0.1:1"]},
    "missing-stateful-set": {
        f"{SET}/management": "Full",
        f"{SET}/hosts": None,
        f"{SET}/members": 3,
        f"{SET}/statefulSet": {"name": "missing", "serviceName": "missing", "port": 1},
        f"{SET}/keyfileSecretRef": MISSING,
    },
    "wrong-administrators": {
        "messaging/connection/adminSecretRef/name": "redis",
        "identity/keycloak/adminSecretRef/name": "redis",
        f"{SET}/adminSecretRef/name": "redis",
    },
    "missing-secrets": {
        "objectStore/secretRef": MISSING,
        "cache/secretRef": MISSING,
        "payments": {"provider": "stripe", "secretRef": MISSING},
        "wallet": {"secretRef": MISSING},
        "googleWallet": {"issuerId": "1", "secretRef": MISSING},
    },
    "missing-certificates": {
        "messaging/connection/url": "amqps://127.0.0.1:1",
        "messaging/connection/caSecretRef": MISSING,
        "identity/keycloak/url": "https://127.0.0.1:1",
        "identity/keycloak/caSecretRef": MISSING,
        f"{SET}/tls": True,
        f"{SET}/caSecretRef": MISSING,
        "objectStore/endpoint": "https://127.0.0.1:1",
        "objectStore/caSecretRef": MISSING,
        "cache/url": "rediss://127.0.0.1:1",
        "cache/caSecretRef": MISSING,
    },
    "unknown-password-policy": {f"{REALM}/passwordPolicy": "unknown(1)"},
}
_INVALID: dict[str, Mapping[str, Any]] = {
    "default-language-not-offered": {"branding": {"defaultLanguage": "en", "languages": ["it"]}},
    "other-vhost": {"messaging/vhost": "other"},
    "other-realm": {f"{REALM}/name": "other"},
    "other-bucket": {"objectStore/bucket": "other"},
    "other-replica-set": {f"{SET}/name": "other"},
    "exchange-type": {"messaging/exchanges/eventonight/type": "fanout"},
    "configure-permission": {"messaging/users/chat/permissions/configure": ".*"},
    "unsafe-single-member": {"unsafe/allowSingleMember": False},
    "srv-with-hosts": {f"{SET}/srvHost": "mongodb.example"},
    "sharded-with-members": {f"{SET}/management": "Full", f"{SET}/sharded": True},
    "shard-without-cluster": {f"{SET}/databases/ticketing/shard": "sales"},
}
_ON_KIND = {
    *("report-drift", "pod", "extra-queue", "queue-policy", "renamed-secrets"),
    *("realm-options", "account-theme", "extra-client", "client-options", "extra-database"),
    *("no-backup", "no-mail", "no-pods", "invalid-label", "unknown-password-policy", "other-vhost"),
}
_BY_EFFECT: dict[Effect, dict[str, Mapping[str, Any]]] = {
    "lasting": _LASTING,
    "disruptive": _DISRUPTIVE,
    "unsatisfiable": _UNSATISFIABLE,
    "invalid": _INVALID,
}
MUTATIONS = {
    name: Mutation(effect, fields, on_kind=name in _ON_KIND)
    for effect, mutations in _BY_EFFECT.items()
    for name, fields in mutations.items()
}
# The fields that no mutation needs to change, with the reason. A path covers the fields below it.
NOT_MUTATED = {
    "version": "Changing it is a chart upgrade, which e2e/release/test_upgrade.py tests.",
    "services/pod/affinity": "It is copied into the pod template as a whole, and one term is set.",
    "backup/pod": "It has the type and the code of services/pod.",
    "restore/pod": "It has the type and the code of services/pod.",
    "restore/repository/s3": "It has the type and the code of backup/repository/s3.",
}


def mutated(spec: Document, names: Iterable[str]) -> Document:
    """Return a copy of a spec with the named mutations, applied in order."""
    result = copy.deepcopy(spec)
    for name in names:
        fields = json.dumps(MUTATIONS[name].fields).replace("UNIQUE", spec["messaging"]["vhost"])
        for path, value in json.loads(fields).items():
            _put(result, path.split("/"), value)
    return result


def _put(node: Any, keys: list[str], value: Any) -> None:
    if keys == ["+"]:
        node.append(value)
        return
    key: Any = _index(node, keys[0]) if isinstance(node, list) else keys[0]
    if keys[1:]:
        child = node[key] if isinstance(node, list) else node.setdefault(key, {})
        _put(child, keys[1:], value)
    elif value is not None:
        node[key] = value
    elif isinstance(node, list) or key in node:
        del node[key]


def _index(items: list[Document], name: str) -> int:
    keys = ("name", "clientId", "service", "user")
    (index,) = (i for i, item in enumerate(items) if name in (item.get(key) for key in keys))
    return index
