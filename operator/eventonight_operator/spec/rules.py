"""Rules between fields, once: as CEL for the API server and as Python for everybody else."""

import re
from collections.abc import Iterable, Mapping
from typing import Any

from eventonight_operator.spec.reserved_rules import RESERVED_RULES
from eventonight_operator.spec.rule import Node, Rule
from eventonight_operator.spec.service_rules import SERVICE_RULES

KIND = "EvenToNight"
MAX_LABEL = 63
# What partitions, their exchange and the dead letters of a queue are called.
RESERVED_ENDING = "[.](dlq|partitions|[0-9]+)$"
_USER_INFO = "^[a-z]+://[^/]*@"


def _names(items: Iterable[Node], key: str = "name") -> set[str]:
    return {str(item.get(key)) for item in items}


def _unchanged(path: str, field: str) -> Rule:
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


def _unlike_in_any_case(path: str, items: str, message: str, key: str = "") -> Rule:
    """Return the rule that no two items, or their keys, differ in case only."""
    name = f".{key}.lowerAscii()" if key else ".lowerAscii()"
    return Rule(
        path=path,
        cel=f"self.{items}.all(a, self.{items}.exists_one(b, b{name} == a{name}))",
        message=message,
        check=lambda node: _are_unlike(
            (one[key] if key else one).lower() for one in node.get(items, [])
        ),
    )


def _without_user_info(path: str, field: str, reference: str = "") -> Rule:
    """Return the rule that an address has no user and password in it.

    Addresses are shown by `kubectl get`, by pods and in logs. The rule is the parent object's, so
    that the refusal does not quote the address.
    """
    way_out = f": name their Secret in {reference}" if reference else ""
    return Rule(
        path=path,
        cel=f"!has(self.{field}) || !self.{field}.matches('{_USER_INFO}')",
        message=f"{field} must not hold a user or password{way_out}",
        check=lambda node: not re.search(_USER_INFO, node.get(field, "")),
    )


def _some_password_fits() -> Rule:
    """Return the rule that a policy's least length is not above its most; Keycloak takes that."""
    patterns = "length[(]([0-9]{1,9})", "maxLength[(]([0-9]{1,9})"
    least, most = (f"self.passwordPolicy.find('{one}').find('[0-9]+')" for one in patterns)

    def check(node: Node) -> bool:
        low, high = (re.search(one, node.get("passwordPolicy", "")) for one in patterns)
        return not (low and high and int(low[1]) > int(high[1]))

    return Rule(
        path="spec.identity.realm",
        cel=f"{least} == '' || {most} == '' || int({least}) <= int({most})",
        message="passwordPolicy: length must not be above maxLength",
        check=check,
    )


def _authority_needs_tls(path: str, addresses: Mapping[str, str]) -> Rule:
    """Return the rule that authorities are named where some address begins with a TLS scheme."""
    given = " || ".join(f"self.{one}.startsWith('{start}')" for one, start in addresses.items())
    return Rule(
        path=path,
        cel=f"!has(self.caSecretRef) || {given}",
        message="caSecretRef needs TLS: expected an address with "
        + " or ".join(addresses.values()),
        check=lambda node: (
            "caSecretRef" not in node
            or any(str(node[one]).startswith(start) for one, start in addresses.items())
        ),
    )


RULES: tuple[Rule, ...] = (
    Rule(
        path="",
        cel=f"size(self.metadata.name) <= {MAX_LABEL}",
        message=f"metadata.name must not be above {MAX_LABEL} characters: it is a label",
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
        message="members must be 1, 3, 5 or 7 (at most 7 vote)",
        check=lambda node: node.get("members", 3) in {1, 3, 5, 7},
    ),
    Rule(
        path="spec",
        cel="self.unsafe.allowSingleMember || self.mongodb.replicaSets.all(r, r.members > 1)",
        message="one member survives nothing; set unsafe.allowSingleMember to accept that",
        check=lambda node: (
            bool(node.get("unsafe", {}).get("allowSingleMember"))
            or all(r.get("members", 3) > 1 for r in node["mongodb"]["replicaSets"])
        ),
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="size(self.hosts) == 0 || size(self.hosts) == self.members",
        message="hosts must be empty or name every member",
        check=lambda node: len(node.get("hosts", [])) in {0, node.get("members", 3)},
    ),
    _unlike_in_any_case(
        "spec.mongodb.replicaSets[]",
        "hosts",
        "hosts names a member twice: case makes no other host",
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="size(self.hosts) > 0 || has(self.statefulSet)",
        message="name the members' hosts or the statefulSet that runs them",
        check=lambda node: bool(node.get("hosts")) or "statefulSet" in node,
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="!has(self.statefulSet) || has(self.keyfileSecretRef)",
        message="a statefulSet needs keyfileSecretRef: its members trust who knows their key",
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
    _declared("queue", "queues"),
    _declared("exchange", "exchanges"),
    Rule(
        path="spec.messaging",
        cel="self.queues.all(q, !self.exchanges.exists(e, e.name == q.deadLetter.exchange))",
        message="a dead letter exchange must not be declared as an exchange of its own",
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
        message="services must not configure the broker; the operator does",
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
        cel="self.realm.name != 'master'",
        message="the master realm belongs to Keycloak's administrators",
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
        message="secretRef needs encryption: others could read the password on its way",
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
        check=lambda node: node.get("requestsPerSecond", 100) <= node.get("burst", 200),
    ),
    _authority_needs_tls(
        "spec.messaging.connection", {"url": "amqps://", "managementURL": "https://"}
    ),
    _authority_needs_tls("spec.identity.keycloak", {"url": "https://"}),
    _authority_needs_tls("spec.objectStore", {"endpoint": "https://"}),
    _authority_needs_tls("spec.cache", {"url": "rediss://"}),
    _some_password_fits(),
    _without_user_info("spec.messaging.connection", "url", "adminSecretRef"),
    _without_user_info("spec.messaging.connection", "managementURL", "adminSecretRef"),
    _without_user_info("spec.identity.keycloak", "url", "adminSecretRef"),
    _without_user_info("spec.identity.realm", "applicationURL"),
    Rule(
        path="spec.identity",
        cel="!self.clients.exists(x, has(x.backchannelLogoutURL) && "
        f"x.backchannelLogoutURL.matches('{_USER_INFO}'))",
        message="backchannelLogoutURL must not hold a user or password",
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
        path="spec.payments",
        cel="self.provider == 'none' || has(self.secretRef)",
        message="provider needs secretRef",
        check=lambda node: node.get("provider", "none") == "none" or "secretRef" in node,
    ),
    Rule(
        path="spec.payments",
        cel="(self.provider == 'simulated') == has(self.url)",
        message="url is that of the simulation: expected with provider simulated, and only then",
        check=lambda node: (node.get("provider") == "simulated") == ("url" in node),
    ),
    Rule(
        path="spec.mongodb.replicaSets[]",
        cel="!has(self.caSecretRef) || self.tls",
        message="caSecretRef needs tls: true",
        check=lambda node: "caSecretRef" not in node or bool(node.get("tls")),
    ),
    _own_secrets("spec.messaging", "users"),
    _own_secrets("spec.identity", "clients"),
    _own_secrets("spec.mongodb.replicaSets[]", "databases"),
    _unchanged("spec.messaging", "vhost"),
    _unchanged("spec.objectStore", "bucket"),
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
        message="expected regular expressions",
        check=lambda node: all(_is_pattern(node.get(key, "^$")) for key in ("write", "read")),
    ),
    Rule(
        path="spec.objectStore",
        cel="!self.bucket.matches('^[0-9]+([.][0-9]+){3}$')",
        message="bucket must not look like an IP address",
        check=lambda node: not re.search(r"^[0-9]+([.][0-9]+){3}$", node.get("bucket", "")),
    ),
    _unlike_in_any_case(
        "spec.mongodb.replicaSets[]",
        "databases",
        "databases must not differ in the case of their names only",
        key="name",
    ),
    _unlike_in_any_case(
        "spec.identity",
        "clients",
        "clients must not differ in the case of their ids only",
        key="clientId",
    ),
    Rule(
        path="spec.mongodb",
        cel="self.replicaSets.all(r, !has(r.statefulSet) || self.replicaSets.exists_one(o, "
        "has(o.statefulSet) && o.statefulSet.name == r.statefulSet.name))",
        message="two replica sets share a statefulSet",
        check=lambda node: _are_unlike(
            one["statefulSet"]["name"] for one in node["replicaSets"] if "statefulSet" in one
        ),
    ),
    *RESERVED_RULES,
    *SERVICE_RULES,
)


def _is_pattern(text: str) -> bool:
    """Tell whether this is a regular expression, whichever escapes its reader knows."""
    try:
        re.compile(re.sub(r"\\.", "x", text))
    except re.error:
        return False
    return True


def _are_unlike(names: Iterable[str]) -> bool:
    found = list(names)
    return len(set(found)) == len(found)


def violations(document: Node) -> list[str]:
    """Return a line per broken rule, with the place it is broken at."""
    return [
        f"{place or KIND}: {rule.message}"
        for rule in RULES
        if rule.check is not None
        for place, node in _places(document, rule.path)
        if not rule.check(node)
    ]


def _places(document: Node, path: str) -> list[tuple[str, Any]]:
    places: list[tuple[str, Any]] = [("", document)]
    for step in filter(None, path.split(".")):
        name = step.removesuffix("[]")
        found = [(f"{at}.{name}".lstrip("."), node[name]) for at, node in places if name in node]
        if step.endswith("[]"):
            found = [(f"{at}[{i}]", item) for at, items in found for i, item in enumerate(items)]
        places = found
    return places
