"""Rules of the services: what Kubernetes would refuse, or would take and never make true."""

from collections.abc import Callable
from decimal import Decimal

from eventonight_operator.spec.quantities import amount
from eventonight_operator.spec.rule import Node, Rule

# What the schema completes resources with; see spec.services.Resources.
REQUESTS = {"cpu": "50m", "memory": "160Mi"}
LIMITS = {"memory": "384Mi"}
# The interpreter alone needs more: less is an amount without its unit.
MIN_MEMORY = "32Mi"
TAKEN_NAMES = (
    # <NAME>_URL of these is told to every service already.
    *("amqp", "keycloak", "mongo", "redis"),
    # The gateway's own hosts.
    *("auth", "mail", "payments"),
    # Parts of the charts: their Services and network policies would select its pods.
    *("alertmanager", "cloudflared", "eventonight-operator", "gateway", "mongodb", "portal"),
    *("postgres", "prometheus", "rabbitmq", "rabbitmq-nodes", "s3", "seed"),
)


def _of_each(cel: str, message: str, check: Callable[[Node, Node], bool]) -> Rule:
    """Return a rule of every service ``s`` that names those that break it."""
    return Rule(
        path="spec",
        cel=f"self.services.all(s, {cel})",
        items=f"self.services.filter(s, !({cel})).map(s, s.name)",
        message=message,
        check=lambda spec: all(check(spec, one) for one in spec["services"]),
    )


def _fit(at: str) -> str:
    """Return CEL: requests are not above limits."""
    return " && ".join(
        f"(!has({at}.requests.{kind}) || !has({at}.limits.{kind}) || "
        f"quantity({at}.requests.{kind}).compareTo(quantity({at}.limits.{kind})) <= 0)"
        for kind in ("cpu", "memory")
    )


def _suffice(at: str) -> str:
    """Return CEL: a process can start under the limit."""
    limit = f"{at}.limits.memory"
    return f"(!has({limit}) || quantity({limit}).compareTo(quantity('{MIN_MEMORY}')) >= 0)"


def _amount(resources: Node, part: str, kind: str) -> Decimal | None:
    given = resources.get(part, REQUESTS if part == "requests" else LIMITS)
    return amount(given[kind]) if kind in given else None


def fits(resources: Node) -> bool:
    """Tell whether requests are not above limits."""
    for kind in ("cpu", "memory"):
        least = _amount(resources, "requests", kind)
        most = _amount(resources, "limits", kind)
        if least is not None and most is not None and least > most:
            return False
    return True


def suffices(resources: Node) -> bool:
    """Tell whether a process can start under the limit."""
    least = amount(MIN_MEMORY)
    most = _amount(resources, "limits", "memory")
    return least is None or most is None or most >= least


_PODS = (
    "(has(s.autoscaling) ? s.autoscaling.minReplicas"
    " : has(s.replicas) ? s.replicas : self.defaults.replicas)"
)
_BUDGET = "s.podDisruptionBudget"


def _pods(spec: Node, service: Node) -> int:
    if "autoscaling" in service:
        return int(service["autoscaling"].get("minReplicas", 2))
    return int(service.get("replicas", spec.get("defaults", {}).get("replicas", 2)))


def _is_satisfiable(spec: Node, service: Node) -> bool:
    pods = _pods(spec, service)
    least: int = service.get("podDisruptionBudget", {}).get("minAvailable", 1)
    return "podDisruptionBudget" not in service or pods == 0 or least <= pods


def _resources(spec: Node, service: Node) -> Node:
    found: Node = service.get("resources", spec.get("defaults", {}).get("resources", {}))
    return found


def _is_measured(spec: Node, service: Node) -> bool:
    found = _resources(spec, service)
    amounts = _amount(found, "requests", "cpu"), _amount(found, "limits", "cpu")
    return "autoscaling" not in service or any(amounts)


def _is_scaled_by(metric: str) -> str:
    """Return CEL: pods of the service ``s`` are added for a metric."""
    return f"has(s.autoscaling) && s.autoscaling.metrics.exists(m, m.name == '{metric}')"


def _scaling_needs(metric: str, cel: str, what: str, check: Callable[[Node, Node], bool]) -> Rule:
    """Return the rule that only services are scaled by a metric that have it."""

    def holds(spec: Node, service: Node) -> bool:
        metrics = service.get("autoscaling", {}).get("metrics", [])
        return all(one["name"] != metric for one in metrics) or check(spec, service)

    message = f"autoscaling.metrics: {metric}: expected {what}"
    return _of_each(f"!({_is_scaled_by(metric)}) || {cel}", message, holds)


def _has_partitions(spec: Node, service: Node) -> bool:
    return any(
        one["owner"] == service["name"] and one.get("partitions", 1) > 1
        for one in spec["messaging"]["queues"]
    )


SCALING_RULES = (
    # Each queue has one active consumer, whatever the number of pods.
    _scaling_needs(
        "queueDepth",
        "self.messaging.queues.exists(q, q.owner == s.name && q.partitions > 1)",
        "a queue with partitions, as one pod reads each",
        _has_partitions,
    ),
    _scaling_needs(
        "sockets",
        "'sockets' in s.needs",
        "sockets among needs",
        lambda _, service: "sockets" in service.get("needs", []),
    ),
    _scaling_needs(
        "holdsPerSecond",
        "'payments' in s.needs",
        "payments among needs",
        lambda _, service: "payments" in service.get("needs", []),
    ),
)

_MEASURED = "(has({0}.requests.cpu) || has({0}.limits.cpu))"
_OWN = _MEASURED.format("s.resources")
_DEFAULT = _MEASURED.format("self.defaults.resources")
_FITS = "requests must not be above limits"
_SUFFICES = f"limits.memory below {MIN_MEMORY}, no service starts with that"

SERVICE_RULES: tuple[Rule, ...] = (
    Rule(path="spec.defaults.resources", cel=_fit("self"), message=_FITS, check=fits),
    Rule(path="spec.defaults.resources", cel=_suffice("self"), message=_SUFFICES, check=suffices),
    _of_each(
        f"!has(s.resources) || ({_fit('s.resources')})",
        f"{_FITS} (by default requests are 50m and 160Mi, the limit 384Mi)",
        lambda _, service: fits(service["resources"]) if "resources" in service else True,
    ),
    _of_each(
        f"!has(s.resources) || {_suffice('s.resources')}",
        f"resources: {_SUFFICES}",
        lambda _, service: suffices(service["resources"]) if "resources" in service else True,
    ),
    _of_each(
        f"!has({_BUDGET}) || {_PODS} == 0 || {_BUDGET}.minAvailable <= {_PODS}",
        "podDisruptionBudget.minAvailable is above the number of pods",
        _is_satisfiable,
    ),
    _of_each(
        f"!has(s.autoscaling) || (has(s.resources) ? {_OWN} : {_DEFAULT})",
        "autoscaling needs requests.cpu, which the load is measured against",
        _is_measured,
    ),
    _of_each(
        f"!(s.name in {list(TAKEN_NAMES)})",
        f"services cannot be named {', '.join(TAKEN_NAMES)}",
        lambda _, service: service["name"] not in TAKEN_NAMES,
    ),
    _of_each(
        "!s.name.endsWith('-metrics')",
        "names of services must not end in -metrics, as do the Services that Prometheus asks",
        lambda _, service: not service["name"].endswith("-metrics"),
    ),
    *SCALING_RULES,
)
