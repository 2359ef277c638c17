"""Ensures that the declared RabbitMQ policies take precedence over undeclared ones.

RabbitMQ applies only the highest-priority policy and operator policy to an object. Undeclared
policies are not deleted. Instead, the declared ones get a higher priority. Objects without a
declared policy get a no-op guard policy for the same purpose.
"""

import re
from collections.abc import Iterable, Iterator

from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.systems.rabbitmq.topology import NAME, PRIORITY

GUARD = "eventonight-guard"
KINDS = ("policy", "operator-policy")
# Definition for a policy that exists only to override undeclared policies. RabbitMQ rejects empty
# definitions, so this sets a size limit that is never reached.
NO_EFFECT = {"max-length-bytes": 2**53 - 1}
QUEUE_TARGETS = frozenset({"queues", "quorum_queues", "all"})
EXCHANGE_TARGETS = frozenset({"exchanges", "all"})


def with_precedence(desired: Objects, observed: Objects) -> Objects:
    """Return the desired objects with policy priorities raised above any competing policies."""
    queues = [name for kind, name in desired if kind == "queue"]
    exchanges = [name for kind, name in desired if kind == "exchange"]
    adjusted = dict(desired)
    unguarded = set(queues)
    for key, fields in desired.items():
        if key[0] != "policy":
            continue
        matched = [queue for queue in queues if may_match(fields["pattern"], [queue])]
        priority = _priority_above(_competing("policy", matched, (), desired, observed))
        adjusted[key] = {**fields, "priority": priority}
        unguarded.difference_update(matched)
    adjusted |= _guard("policy", unguarded, exchanges, desired, observed)
    return adjusted | _guard("operator-policy", queues, (), desired, observed)


def notices(desired: Objects, observed: Objects) -> Iterator[Action]:
    """Yield a notice for each undeclared policy that matches a declared queue or exchange."""
    queues = [name for kind, name in desired if kind == "queue"]
    exchanges = [name for kind, name in desired if kind == "exchange"]
    for kind in KINDS:
        for policy in _competing(kind, queues, exchanges, desired, observed):
            details = (f"is not declared and matches declared objects: {policy['pattern']}",)
            yield Action(
                NAME,
                "notice",
                kind,
                str(policy["name"]),
                (*details, "overridden by a higher priority"),
            )


def may_match(pattern: str, names: Iterable[str]) -> bool:
    """Return whether a pattern matches any name. Assume it does if Python cannot parse it."""
    known = list(names)
    # Python would misread PCRE character classes such as [[:alpha:]].
    if "[:" in pattern:
        return bool(known)
    try:
        expression = re.compile(pattern)
    except (re.error, OverflowError, RecursionError):
        return bool(known)
    return any(expression.search(name) for name in known)


def _guard(
    kind: str, queues: Iterable[str], exchanges: Iterable[str], desired: Objects, observed: Objects
) -> dict[Key, Fields]:
    competing = _competing(kind, queues, exchanges, desired, observed)
    if not competing:
        return {}
    names = "|".join(re.escape(name) for name in sorted({*queues, *exchanges}))
    return {
        (kind, GUARD): {
            "pattern": f"^({names})$",
            "apply-to": "all" if exchanges else "queues",
            "priority": _priority_above(competing),
            "definition": NO_EFFECT,
        }
    }


def _competing(
    kind: str, queues: Iterable[str], exchanges: Iterable[str], desired: Objects, observed: Objects
) -> list[Fields]:
    """Return the undeclared policies that match any of the given queues or exchanges."""
    return [
        fields
        for key, fields in observed.items()
        if key[0] == kind
        and key not in desired
        and key[1] != GUARD
        and (
            (fields["apply-to"] in QUEUE_TARGETS and may_match(fields["pattern"], queues))
            or (fields["apply-to"] in EXCHANGE_TARGETS and may_match(fields["pattern"], exchanges))
        )
    ]


def _priority_above(competing: Iterable[Fields]) -> int:
    return max([PRIORITY, *(int(policy["priority"]) + 1 for policy in competing)])
