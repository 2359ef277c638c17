"""Validation rules that reject service settings which Kubernetes would reject or never satisfy."""

from collections.abc import Callable
from decimal import Decimal

from msgspec.structs import replace

from eventonight_operator.spec.quantities import amount
from eventonight_operator.spec.rule import Node, Rule

# These defaults must match spec.services.Resources.
REQUESTS = {"cpu": "50m", "memory": "160Mi"}
LIMITS = {"memory": "384Mi"}
# Python alone needs more memory than this, so a lower limit is probably missing its unit.
MIN_MEMORY = "32Mi"
TAKEN_NAMES = (
    # These names would collide with existing <NAME>_URL environment variables.
    *("amqp", "keycloak", "mongo", "redis"),
    # The gateway already uses these subdomains.
    *("auth", "mail", "payments"),
    # The chart's Services and network policies would select pods with these component names.
    *("alertmanager", "cloudflared", "eventonight-operator", "gateway", "mongodb", "portal"),
    *("postgres", "prometheus", "rabbitmq", "rabbitmq-nodes", "s3", "seed", "create-secrets"),
    *("backup", "recover", "restore"),
)


def _for_each_service(cel: str, message: str, check: Callable[[Node, Node], bool]) -> Rule:
    """Build a rule that checks every service ``s`` and lists the offending names in its error."""
    return Rule(
        path="spec",
        cel=f"self.services.all(s, {cel})",
        items=f"self.services.filter(s, !({cel})).map(s, s.name)",
        message=message,
        check=lambda spec: all(check(spec, service) for service in spec["services"]),
    )


def _within_limits_cel(at: str) -> str:
    """Return a CEL test that resource requests do not exceed limits."""
    return " && ".join(
        f"(!has({at}.requests.{kind}) || !has({at}.limits.{kind}) || "
        f"quantity({at}.requests.{kind}).compareTo(quantity({at}.limits.{kind})) <= 0)"
        for kind in ("cpu", "memory")
    )


def _enough_memory_cel(at: str) -> str:
    """Return a CEL test that the memory limit is at least `MIN_MEMORY`."""
    limit = f"{at}.limits.memory"
    return f"(!has({limit}) || quantity({limit}).compareTo(quantity('{MIN_MEMORY}')) >= 0)"


def _amount(resources: Node, section: str, kind: str) -> Decimal | None:
    quantities = resources.get(section, REQUESTS if section == "requests" else LIMITS)
    return amount(quantities[kind]) if kind in quantities else None


def is_within_limits(resources: Node) -> bool:
    """Return whether the CPU and memory requests are within their limits."""
    for kind in ("cpu", "memory"):
        minimum = _amount(resources, "requests", kind)
        maximum = _amount(resources, "limits", kind)
        if minimum is not None and maximum is not None and minimum > maximum:
            return False
    return True


def has_enough_memory(resources: Node) -> bool:
    """Return whether the memory limit is unset or at least `MIN_MEMORY`."""
    minimum = amount(MIN_MEMORY)
    maximum = _amount(resources, "limits", "memory")
    return minimum is None or maximum is None or maximum >= minimum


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
    if service.get("externalAutoscaler"):
        return True
    pods = _pods(spec, service)
    minimum: int = service.get("podDisruptionBudget", {}).get("minAvailable", 1)
    return "podDisruptionBudget" not in service or pods == 0 or minimum <= pods


def _resources(spec: Node, service: Node) -> Node:
    resources: Node = service.get("resources", spec.get("defaults", {}).get("resources", {}))
    return resources


def _has_cpu_request(spec: Node, service: Node) -> bool:
    resources = _resources(spec, service)
    amounts = _amount(resources, "requests", "cpu"), _amount(resources, "limits", "cpu")
    return "autoscaling" not in service or any(amounts)


def _is_scaled_by(metric: str) -> str:
    """Return a CEL test for whether service ``s`` autoscales on the metric."""
    return f"has(s.autoscaling) && s.autoscaling.metrics.exists(m, m.name == '{metric}')"


def _scaling_needs(
    metric: str, cel: str, requirement: str, check: Callable[[Node, Node], bool]
) -> Rule:
    """Build the rule that a service may autoscale on a metric only if it provides that metric."""

    def holds(spec: Node, service: Node) -> bool:
        metrics = service.get("autoscaling", {}).get("metrics", [])
        return all(candidate["name"] != metric for candidate in metrics) or check(spec, service)

    message = f"autoscaling.metrics: {metric}: expected {requirement}"
    return _for_each_service(f"!({_is_scaled_by(metric)}) || {cel}", message, holds)


def _has_partitions(spec: Node, service: Node) -> bool:
    return any(
        queue["owner"] == service["name"] and queue.get("partitions", 1) > 1
        for queue in spec["messaging"]["queues"]
    )


SCALING_RULES = (
    # Each queue has one active consumer, whatever the number of pods.
    _scaling_needs(
        "queueDepth",
        "self.messaging.queues.exists(q, q.owner == s.name && q.partitions > 1)",
        "a queue with partitions, because each partition has only one active consumer",
        _has_partitions,
    ),
    _scaling_needs(
        "sockets",
        "'sockets' in s.needs",
        "sockets in needs",
        lambda _, service: "sockets" in service.get("needs", []),
    ),
    _scaling_needs(
        "holdsPerSecond",
        "'payments' in s.needs",
        "payments in needs",
        lambda _, service: "payments" in service.get("needs", []),
    ),
    _scaling_needs(
        "emailBacklog",
        "'mail' in s.needs",
        "mail in needs",
        lambda _, service: "mail" in service.get("needs", []),
    ),
)


def _without_keys(field: str, *prefixes: str) -> Rule:
    """Build the rule that no key of a pod's labels or annotations has a reserved prefix."""
    is_reserved = " || ".join(f"k.startsWith('{prefix}')" for prefix in prefixes)
    return Rule(
        path="spec.services[].pod",
        cel=f"!has(self.{field}) || !self.{field}.exists(k, {is_reserved})",
        message=f"{field} must not start with {' or '.join(prefixes)}",
        check=lambda pod: not any(key.startswith(prefixes) for key in pod.get(field, {})),
    )


POD_RULES = (
    _without_keys("labels", "eventonight.io/", "pod-template-hash"),
    # The AppArmor annotation can turn off a container's confinement.
    _without_keys("annotations", "eventonight.io/", "container.apparmor.security."),
    Rule(
        path="spec.services[].pod",
        cel="!has(self.priorityClassName) || !self.priorityClassName.startsWith('system-')",
        message="priorityClassName must not start with system-",
        check=lambda pod: not (pod.get("priorityClassName") or "").startswith("system-"),
    ),
    Rule(
        path="spec.services[].pod.securityContext",
        cel="!has(self.runAsNonRoot) || self.runAsNonRoot",
        message="runAsNonRoot must be true",
        check=lambda context: context.get("runAsNonRoot") is not False,
    ),
)

_HAS_CPU = "(has({0}.requests.cpu) || has({0}.limits.cpu))"
_OWN = _HAS_CPU.format("s.resources")
_DEFAULT = _HAS_CPU.format("self.defaults.resources")
_LIMITS_MESSAGE = "requests must not be above limits"
_MEMORY_MESSAGE = f"limits.memory must be at least {MIN_MEMORY}"

SERVICE_RULES: tuple[Rule, ...] = (
    Rule(
        path="spec.defaults.resources",
        cel=_within_limits_cel("self"),
        message=_LIMITS_MESSAGE,
        check=is_within_limits,
    ),
    Rule(
        path="spec.defaults.resources",
        cel=_enough_memory_cel("self"),
        message=_MEMORY_MESSAGE,
        check=has_enough_memory,
    ),
    _for_each_service(
        f"!has(s.resources) || ({_within_limits_cel('s.resources')})",
        f"{_LIMITS_MESSAGE} (by default requests are 50m and 160Mi, the limit 384Mi)",
        lambda _, service: (
            is_within_limits(service["resources"]) if "resources" in service else True
        ),
    ),
    _for_each_service(
        f"!has(s.resources) || {_enough_memory_cel('s.resources')}",
        f"resources: {_MEMORY_MESSAGE}",
        lambda _, service: (
            has_enough_memory(service["resources"]) if "resources" in service else True
        ),
    ),
    _for_each_service(
        f"s.externalAutoscaler || !has({_BUDGET}) || "
        f"{_PODS} == 0 || {_BUDGET}.minAvailable <= {_PODS}",
        "podDisruptionBudget.minAvailable must not exceed the number of pods",
        _is_satisfiable,
    ),
    _for_each_service(
        f"!has(s.autoscaling) || (has(s.resources) ? {_OWN} : {_DEFAULT})",
        "autoscaling needs requests.cpu to calculate CPU utilization",
        _has_cpu_request,
    ),
    _for_each_service(
        f"!(s.name in {list(TAKEN_NAMES)})",
        f"services cannot be named {', '.join(TAKEN_NAMES)}",
        lambda _, service: service["name"] not in TAKEN_NAMES,
    ),
    _for_each_service(
        "!s.name.endsWith('-metrics')",
        "service names must not end in -metrics, which is reserved for metrics Services",
        lambda _, service: not service["name"].endswith("-metrics"),
    ),
    Rule(
        path="spec.services[]",
        cel="!self.externalAutoscaler || !(has(self.replicas) || has(self.autoscaling))",
        message="externalAutoscaler cannot be combined with replicas or autoscaling",
        check=lambda service: (
            not (
                service.get("externalAutoscaler")
                and ("replicas" in service or "autoscaling" in service)
            )
        ),
    ),
    *SCALING_RULES,
    *POD_RULES,
    *(
        replace(rule, path=rule.path.replace("services[]", section))
        for section in ("backup", "restore")
        for rule in POD_RULES
    ),
)
