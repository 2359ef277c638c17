"""Cross-field validation rules of the resource, each defined in both CEL and Python."""

import re
from collections.abc import Iterable, Mapping
from typing import Any

from eventonight_operator.spec.backup import BACKUP_RULES
from eventonight_operator.spec.branding import BRANDING_RULES
from eventonight_operator.spec.payments import PAYMENT_RULES
from eventonight_operator.spec.reserved_rules import RESERVED_RULES
from eventonight_operator.spec.rule import Node, Rule
from eventonight_operator.spec.service_rules import SERVICE_RULES
from eventonight_operator.spec.update import UPDATE_RULES

KIND = "EvenToNight"
MAX_LABEL = 63
# Name suffixes generated for dead-letter queues, partition exchanges and partitions.
RESERVED_ENDING = "[.](dlq|partitions|[0-9]+)$"
_USER_INFO = "^[a-z]+://[^/]*@"


def _names(items: Iterable[Node], key: str = "name") -> set[str]:
    return {str(item.get(key)) for item in items}


def _manages_members(replica_set: Node) -> bool:
    return bool(replica_set.get("management", "Full") == "Full")


def _immutable(path: str, field: str) -> Rule:
    return Rule(
        path=path,
        cel=f"self.{field} == oldSelf.{field}",
        message=f"{field} is immutable",
    )


def _declared(kind: str, plural: str) -> Rule:
    return Rule(
        path="spec.messaging",
        cel=f"self.bindings.all(b, self.{plural}.exists(x, x.name == b.{kind}))",
        items=f"self.bindings.filter(b, !self.{plural}.exists(x, x.name == b.{kind}))"
        f".map(b, b.{kind})",
        message=f"binding names {'an' if kind[0] == 'e' else 'a'} {kind} that is not declared",
        check=lambda node: all(b.get(kind) in _names(node[plural]) for b in node["bindings"]),
    )


def _own_secrets(path: str, accounts: str) -> Rule:
    others = f"self.{accounts}.exists_one(b, b.secretRef.name == a.secretRef.name)"
    return Rule(
        path=path,
        cel=f"self.{accounts}.all(a, {others})",
        items=f"self.{accounts}.filter(a, !{others}).map(a, a.secretRef.name)",
        message=f"two {accounts} share a Secret",
        check=lambda node: (
            len({a["secretRef"]["name"] for a in node[accounts]}) == len(node[accounts])
        ),
    )


def _unique_ignoring_case(path: str, items: str, message: str, key: str = "") -> Rule:
    """Build the rule that list items, or their keys, must be unique ignoring case."""
    name = f".{key}.lowerAscii()" if key else ".lowerAscii()"
    return Rule(
        path=path,
        cel=f"self.{items}.all(a, self.{items}.exists_one(b, b{name} == a{name}))",
        message=message,
        check=lambda node: _are_unique(
            (item[key] if key else item).lower() for item in node.get(items, [])
        ),
    )


def _without_user_info(path: str, field: str, reference: str = "") -> Rule:
    """Build the rule that a URL must not contain a username or password.

    URLs are visible in `kubectl get`, pod specs and logs. The rule is attached to the parent object
    so that the validation error does not quote the URL.
    """
    hint = f": put the credentials in the Secret of {reference}" if reference else ""
    return Rule(
        path=path,
        cel=f"!has(self.{field}) || !self.{field}.matches('{_USER_INFO}')",
        message=f"{field} must not contain a username or password{hint}",
        check=lambda node: not re.search(_USER_INFO, node.get(field, "")),
    )


def _valid_password_lengths() -> Rule:
    """Build the rule that a password policy's length <= maxLength, which Keycloak omits."""
    patterns = "length[(]([0-9]{1,9})", "maxLength[(]([0-9]{1,9})"
    minimum, maximum = (
        f"self.passwordPolicy.find('{pattern}').find('[0-9]+')" for pattern in patterns
    )

    def check(node: Node) -> bool:
        low, high = (re.search(pattern, node.get("passwordPolicy", "")) for pattern in patterns)
        return not (low and high and int(low[1]) > int(high[1]))

    return Rule(
        path="spec.identity.realm",
        cel=f"{minimum} == '' || {maximum} == '' || int({minimum}) <= int({maximum})",
        message="passwordPolicy: length must not be above maxLength",
        check=check,
    )


def _ca_needs_tls(path: str, addresses: Mapping[str, str]) -> Rule:
    """Build the rule that ``caSecretRef`` requires at least one URL with a TLS scheme."""
    uses_tls = " || ".join(
        f"self.{field}.startsWith('{start}')" for field, start in addresses.items()
    )
    return Rule(
        path=path,
        cel=f"!has(self.caSecretRef) || {uses_tls}",
        message="caSecretRef needs TLS: expected a URL starting with "
        + " or ".join(addresses.values()),
        check=lambda node: (
            "caSecretRef" not in node
            or any(str(node[field]).startswith(start) for field, start in addresses.items())
        ),
    )


RULES: tuple[Rule, ...] = (
    Rule(
        path="",
        cel=f"size(self.metadata.name) <= {MAX_LABEL}",
        message=f"metadata.name must not be above {MAX_LABEL} characters because it is used as a "
        "label value",
        check=lambda node: len(node["metadata"]["name"]) <= MAX_LABEL,
    ),
    Rule(
        path="spec.services[]",
        cel="!(has(self.replicas) && has(self.autoscaling))",
        message="set replicas or autoscaling, not both",
        check=lambda node: not ("replicas" in node and "autoscaling" in node),
    ),
    Rule(
        path="spec.services[].autoscaling",
        cel="self.minReplicas <= self.maxReplicas",
        message="minReplicas must not be above maxReplicas",
        check=lambda node: node.get("minReplicas", 2) <= node["maxReplicas"],
    ),
    Rule(
        path="spec",
        cel="self.services.all(s, self.services.exists_one(t, t.port == s.port))",
        items="self.services.filter(s, !self.services.exists_one(t, t.port == s.port))"
        ".map(s, s.name)",
        message="two services share a port",
        check=lambda node: len({s["port"] for s in node["services"]}) == len(node["services"]),
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="self.members in [1, 3, 5, 7]",
        message="members must be 1, 3, 5 or 7 (MongoDB allows at most 7 voting members)",
        check=lambda node: node.get("members", 3) in {1, 3, 5, 7},
    ),
    Rule(
        path="spec",
        cel="self.unsafe.allowSingleMember || self.mongodb.replicaSets.all(r, r.members > 1)",
        message="a single member has no redundancy; set unsafe.allowSingleMember to allow it",
        check=lambda node: (
            bool(node.get("unsafe", {}).get("allowSingleMember"))
            or all(r.get("members", 3) > 1 for r in node["mongodb"]["replicaSets"])
        ),
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="self.management != 'Full' || size(self.hosts) in [0, self.members]",
        message="hosts must be empty or list every member",
        check=lambda node: (
            not _manages_members(node) or len(node.get("hosts", [])) in {0, node.get("members", 3)}
        ),
    ),
    _unique_ignoring_case(
        "spec.mongodb.replicaSets[]",
        "hosts",
        "hosts must be unique, ignoring case",
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="size(self.hosts) > 0 || has(self.statefulSet) || has(self.srvHost)",
        message="one of srvHost, hosts or statefulSet is required",
        check=lambda node: bool(node.get("hosts")) or "statefulSet" in node or "srvHost" in node,
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="!has(self.srvHost) || self.management != 'Full' && self.tls && size(self.hosts) == 0",
        message="srvHost needs management: DatabasesAndUsers, tls: true and no hosts",
        check=lambda node: (
            "srvHost" not in node
            or (not _manages_members(node) and bool(node.get("tls")) and not node.get("hosts"))
        ),
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="self.management == 'Full' || !(has(self.statefulSet) || has(self.keyfileSecretRef))",
        message="statefulSet and keyfileSecretRef need management: Full",
        check=lambda node: (
            _manages_members(node) or not ("statefulSet" in node or "keyfileSecretRef" in node)
        ),
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="!has(self.statefulSet) || has(self.keyfileSecretRef)",
        message="a statefulSet needs keyfileSecretRef for authentication between members",
        check=lambda node: "statefulSet" not in node or "keyfileSecretRef" in node,
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="self.databases.all(d, self.databases.exists_one(e, e.user == d.user))",
        items="self.databases.filter(d, !self.databases.exists_one(e, e.user == d.user))"
        ".map(d, d.user)",
        message="two databases share a user",
        check=lambda node: len(_names(node["databases"], "user")) == len(node["databases"]),
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="!self.sharded || self.management != 'Full'",
        message="sharded needs management: DatabasesAndUsers",
        check=lambda node: not (node.get("sharded") and _manages_members(node)),
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="self.sharded || !self.databases.exists(d, has(d.shard))",
        message="a database's shard needs sharded: true",
        check=lambda node: (
            bool(node.get("sharded")) or not any(d.get("shard") for d in node["databases"])
        ),
    ),
    Rule(
        path="spec",
        cel="!(has(self.backup) || has(self.restore)) || "
        "!self.mongodb.replicaSets.exists(r, r.sharded)",
        message="backup and restore do not support a sharded MongoDB cluster: remove them, and use "
        "the cluster's own backup tool",
        check=lambda node: (
            not (node.get("backup") or node.get("restore"))
            or not any(r.get("sharded") for r in node["mongodb"]["replicaSets"])
        ),
    ),
    _declared("queue", "queues"),
    _declared("exchange", "exchanges"),
    Rule(
        path="spec.messaging",
        cel="self.queues.all(q, !self.exchanges.exists(e, e.name == q.deadLetter.exchange))",
        message="a dead letter exchange must not also be listed in exchanges",
        check=lambda node: (
            not any(
                q.get("deadLetter", {}).get("exchange", "eventonight.dlx")
                in _names(node["exchanges"])
                for q in node["queues"]
            )
        ),
    ),
    Rule(
        path="spec.messaging",
        cel=f"self.queues.all(q, !q.name.matches('{RESERVED_ENDING}'))",
        items=f"self.queues.filter(q, q.name.matches('{RESERVED_ENDING}')).map(q, q.name)",
        message="queue names ending in .dlq, .partitions or a dot and a number are reserved",
        check=lambda node: not any(re.search(RESERVED_ENDING, q["name"]) for q in node["queues"]),
    ),
    Rule(
        path="spec.messaging",
        cel="self.exchanges.all(e, !e.name.endsWith('.partitions'))",
        items="self.exchanges.filter(e, e.name.endsWith('.partitions')).map(e, e.name)",
        message="exchange names ending in .partitions are reserved",
        check=lambda node: not any(e["name"].endswith(".partitions") for e in node["exchanges"]),
    ),
    Rule(
        path="spec.messaging.queues[]",
        cel="self.groupSize in [1, 3, 5, 7]",
        message="groupSize must be 1, 3, 5 or 7",
        check=lambda node: node.get("groupSize", 3) in {1, 3, 5, 7},
    ),
    Rule(
        path="spec.messaging.users[].permissions",
        cel="self.configure == '^$'",
        message="configure must be ^$ because only the operator may configure the broker",
        check=lambda node: node.get("configure", "^$") == "^$",
    ),
    Rule(
        path="spec",
        cel="self.messaging.queues.all(q, self.services.exists(s, s.name == q.owner))",
        items="self.messaging.queues.filter(q, !self.services.exists(s, s.name == q.owner))"
        ".map(q, q.owner)",
        message="queue owner is not a declared service",
        check=lambda node: all(
            q["owner"] in _names(node["services"]) for q in node["messaging"]["queues"]
        ),
    ),
    Rule(
        path="spec.identity",
        cel="self.clients.all(c, c.serviceAccountRoles.all(r, r in self.roles))",
        items="self.clients.filter(c, !c.serviceAccountRoles.all(r, r in self.roles))"
        ".map(c, c.clientId)",
        message="serviceAccountRoles names a role that is not declared",
        check=lambda node: all(
            role in node["roles"]
            for client in node["clients"]
            for role in client.get("serviceAccountRoles", [])
        ),
    ),
    Rule(
        path="spec.identity",
        cel="!has(self.administrators) || 'admin' in self.roles",
        message="administrators requires admin in roles",
        check=lambda node: node.get("administrators") is None or "admin" in node["roles"],
    ),
    Rule(
        path="spec.identity",
        cel="!has(self.supportAgents) || 'support' in self.roles",
        message="supportAgents requires support in roles",
        check=lambda node: node.get("supportAgents") is None or "support" in node["roles"],
    ),
    Rule(
        path="spec.identity",
        cel="self.realm.name != 'master'",
        message="the master realm is reserved for Keycloak administration",
        check=lambda node: node.get("realm", {}).get("name") != "master",
    ),
    Rule(
        path="spec.identity",
        cel="!self.realm.verifyEmail || has(self.realm.mail)",
        message="verifyEmail needs mail",
        check=lambda node: not node.get("realm", {}).get("verifyEmail") or "mail" in node["realm"],
    ),
    Rule(
        path="spec.identity.realm.mail",
        cel="!has(self.secretRef) || self.encryption != 'None'",
        message="secretRef needs encryption, or the password would be sent in plain text",
        check=lambda node: "secretRef" not in node or node.get("encryption", "None") != "None",
    ),
    Rule(
        path="spec.identity.realm.tokens",
        cel="self.accessTokenLifespan <= self.sessionIdleTimeout",
        message="accessTokenLifespan must not be above sessionIdleTimeout",
        check=lambda node: (
            node.get("accessTokenLifespan", 3_600) <= node.get("sessionIdleTimeout", 28_800)
        ),
    ),
    Rule(
        path="spec.identity.realm.tokens",
        cel="self.sessionIdleTimeout <= self.sessionMaxLifespan",
        message="sessionIdleTimeout must not be above sessionMaxLifespan",
        check=lambda node: (
            node.get("sessionIdleTimeout", 28_800) <= node.get("sessionMaxLifespan", 864_000)
        ),
    ),
    Rule(
        path="spec.gateway",
        cel="self.requestsPerSecond <= self.burst",
        message="requestsPerSecond must not be above burst",
        check=lambda node: node.get("requestsPerSecond", 300) <= node.get("burst", 600),
    ),
    _ca_needs_tls("spec.messaging.connection", {"url": "amqps://", "managementURL": "https://"}),
    _ca_needs_tls("spec.identity.keycloak", {"url": "https://"}),
    _ca_needs_tls("spec.objectStore", {"endpoint": "https://"}),
    _ca_needs_tls("spec.cache", {"url": "rediss://"}),
    _valid_password_lengths(),
    _without_user_info("spec.messaging.connection", "url", "adminSecretRef"),
    _without_user_info("spec.messaging.connection", "managementURL", "adminSecretRef"),
    _without_user_info("spec.identity.keycloak", "url", "adminSecretRef"),
    _without_user_info("spec.identity.realm", "applicationURL"),
    Rule(
        path="spec.identity",
        cel="!self.clients.exists(x, has(x.backchannelLogoutURL) && "
        f"x.backchannelLogoutURL.matches('{_USER_INFO}'))",
        message="backchannelLogoutURL must not contain a username or password",
        check=lambda node: (
            not any(
                re.search(_USER_INFO, x.get("backchannelLogoutURL", "")) for x in node["clients"]
            )
        ),
    ),
    _without_user_info("spec.objectStore", "endpoint", "secretRef"),
    _without_user_info("spec.cache", "url", "secretRef"),
    _without_user_info("spec.payments", "url", "secretRef"),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="!has(self.caSecretRef) || self.tls",
        message="caSecretRef needs tls: true",
        check=lambda node: "caSecretRef" not in node or bool(node.get("tls")),
    ),
    _own_secrets("spec.messaging", "users"),
    _own_secrets("spec.identity", "clients"),
    _own_secrets("spec.mongodb.replicaSets[]", "databases"),
    _immutable("spec.messaging", "vhost"),
    _immutable("spec.objectStore", "bucket"),
    Rule(
        path="spec.identity",
        cel="self.realm.name == oldSelf.realm.name",
        message="realm.name is immutable",
    ),
    Rule(
        path="spec.mongodb",
        cel="oldSelf.replicaSets.all(o, self.replicaSets.all(n, n.name == o.name || !("
        "(has(o.statefulSet) && has(n.statefulSet) && o.statefulSet.name == n.statefulSet.name) || "
        "(has(o.hosts) && has(n.hosts) && o.hosts.exists(h, h in n.hosts)))))",
        message="a replica set's name is immutable",
    ),
    Rule(
        path="spec.messaging",
        cel="oldSelf.exchanges.all(o, self.exchanges.all(e, e.name != o.name || e.type == o.type))",
        message="an exchange's type is immutable",
    ),
    Rule(
        path="spec.messaging.users[].permissions",
        cel="[self.write, self.read].all(p, ''.matches(p) in [true, false])",
        message="write and read must be valid regular expressions",
        check=lambda node: all(_is_pattern(node.get(key, "^$")) for key in ("write", "read")),
    ),
    Rule(
        path="spec.objectStore",
        cel="!self.bucket.matches('^[0-9]+([.][0-9]+){3}$')",
        message="bucket must not look like an IP address",
        check=lambda node: not re.search(r"^[0-9]+([.][0-9]+){3}$", node.get("bucket", "")),
    ),
    _unique_ignoring_case(
        "spec.mongodb.replicaSets[]",
        "databases",
        "database names must be unique, ignoring case",
        key="name",
    ),
    _unique_ignoring_case(
        "spec.identity",
        "clients",
        "client IDs must be unique, ignoring case",
        key="clientId",
    ),
    Rule(
        path="spec.mongodb",
        cel="self.replicaSets.all(r, !has(r.statefulSet) || self.replicaSets.exists_one(o, "
        "has(o.statefulSet) && o.statefulSet.name == r.statefulSet.name))",
        message="two replica sets share a statefulSet",
        check=lambda node: _are_unique(
            replica_set["statefulSet"]["name"]
            for replica_set in node["replicaSets"]
            if "statefulSet" in replica_set
        ),
    ),
    *RESERVED_RULES,
    *SERVICE_RULES,
    *UPDATE_RULES,
    *BACKUP_RULES,
    *PAYMENT_RULES,
    *BRANDING_RULES,
)


def _is_pattern(text: str) -> bool:
    """Return whether the text is a valid regular expression, ignoring engine-specific escapes."""
    try:
        re.compile(re.sub(r"\\.", "x", text))
    except re.error:
        return False
    return True


def _are_unique(names: Iterable[str]) -> bool:
    values = list(names)
    return len(set(values)) == len(values)


def violations(document: Node) -> list[str]:
    """Validate a resource and return one ``path: message`` line per violated rule."""
    return [
        f"{location or KIND}: {rule.message}"
        for rule in RULES
        if rule.check is not None
        for location, node in _nodes_at(document, rule.path)
        if not rule.check(node)
    ]


def _nodes_at(document: Node, path: str) -> list[tuple[str, Any]]:
    nodes: list[tuple[str, Any]] = [("", document)]
    for step in filter(None, path.split(".")):
        name = step.removesuffix("[]")
        children = [(f"{at}.{name}".lstrip("."), node[name]) for at, node in nodes if name in node]
        if step.endswith("[]"):
            children = [
                (f"{at}[{i}]", item) for at, items in children for i, item in enumerate(items)
            ]
        nodes = children
    return nodes
