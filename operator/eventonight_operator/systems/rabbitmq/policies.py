"""Declared policies kept above everybody else's, since only the highest has an effect: pure.

A broker applies one policy and one operator policy to a queue or exchange. What others declared
stays; it is outranked where it would reach a declared object. Objects without a policy of their own
(exchanges, and everything as for operator policies) get a guard then: a policy
that does nothing but outrank.
"""

import re
from collections.abc import Iterable, Iterator

from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.systems.rabbitmq.topology import NAME, PRIORITY

GUARD = "eventonight-guard"
KINDS = ("policy", "operator-policy")
# A bound that no queue reaches: a broker refuses policies that say nothing.
NO_EFFECT = {"max-length-bytes": 2**53 - 1}
OF_QUEUES = frozenset({"queues", "quorum_queues", "all"})
OF_EXCHANGES = frozenset({"exchanges", "all"})


def with_precedence(desired: Objects, observed: Objects) -> Objects:
    """Return the desired objects with policies that outrank the observed ones of others."""
    queues = [name for kind, name in desired if kind == "queue"]
    exchanges = [name for kind, name in desired if kind == "exchange"]
    adjusted = dict(desired)
    unguarded = set(queues)
    for key, fields in desired.items():
        if key[0] != "policy":
            continue
        own = [one for one in queues if may_match(fields["pattern"], [one])]
        priority = _above(_rivals("policy", own, (), desired, observed))
        adjusted[key] = {**fields, "priority": priority}
        unguarded.difference_update(own)
    adjusted |= _guard("policy", unguarded, exchanges, desired, observed)
    return adjusted | _guard("operator-policy", queues, (), desired, observed)


def notices(desired: Objects, observed: Objects) -> Iterator[Action]:
    """Yield a line about each policy of others that would reach a declared object."""
    queues = [name for kind, name in desired if kind == "queue"]
    exchanges = [name for kind, name in desired if kind == "exchange"]
    for kind in KINDS:
        for rival in _rivals(kind, queues, exchanges, desired, observed):
            words = (f"is not declared and would reach declared objects: {rival['pattern']}",)
            yield Action(NAME, "notice", kind, str(rival["name"]), (*words, "it is outranked"))


def may_match(pattern: str, names: Iterable[str]) -> bool:
    """Tell whether a policy's pattern may match a name; what only the broker can read, may."""
    known = list(names)
    # Classes as in [[:alpha:]] are words of PCRE, which Python reads as something else.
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
    rivals = _rivals(kind, queues, exchanges, desired, observed)
    if not rivals:
        return {}
    names = "|".join(re.escape(one) for one in sorted({*queues, *exchanges}))
    return {
        (kind, GUARD): {
            "pattern": f"^({names})$",
            "apply-to": "all" if exchanges else "queues",
            "priority": _above(rivals),
            "definition": NO_EFFECT,
        }
    }


def _rivals(
    kind: str, queues: Iterable[str], exchanges: Iterable[str], desired: Objects, observed: Objects
) -> list[Fields]:
    """Return the policies of others that would apply to one of these, did ours not outrank them."""
    return [
        fields
        for key, fields in observed.items()
        if key[0] == kind
        and key not in desired
        and key[1] != GUARD
        and (
            (fields["apply-to"] in OF_QUEUES and may_match(fields["pattern"], queues))
            or (fields["apply-to"] in OF_EXCHANGES and may_match(fields["pattern"], exchanges))
        )
    ]


def _above(rivals: Iterable[Fields]) -> int:
    return max([PRIORITY, *(int(one["priority"]) + 1 for one in rivals)])
