"""Flattens Kubernetes objects so that they can be compared field by field."""

from collections.abc import Iterator, Mapping
from typing import Any

from eventonight_operator.engine.plan import Fields
from eventonight_operator.spec.quantities import amount

Document = dict[str, Any]


def flat(document: Mapping[str, Any]) -> Fields:
    """Return an object's values by dotted path. List items are keyed by name or index."""
    return dict(_walk(document, ""))


def _walk(value: Any, path: str) -> Iterator[tuple[str, Any]]:
    if isinstance(value, Mapping) and value:
        for key, item in value.items():
            yield from _walk(item, f"{path}.{key}".lstrip("."))
    elif isinstance(value, list) and value and all(isinstance(item, Mapping) for item in value):
        # Key owner references by UID, because several owners can have the same name.
        key = "uid" if path.endswith("ownerReferences") else "name"
        for index, item in enumerate(value):
            yield from _walk(item, f"{path}[{item.get(key, index)}]")
    else:
        is_amount = ".resources." in path or path.endswith(".averageValue")
        yield path, quantity(value) if is_amount else value


def quantity(value: Any) -> Any:
    """Normalize a Kubernetes quantity so that ``1`` and ``1000m`` compare equal."""
    number = amount(str(value))
    return value if number is None else f"{number.normalize():f}"
