"""A validation rule, written in CEL for the API server and in Python for local validation."""

from collections.abc import Callable, Mapping
from typing import Any

import msgspec

Node = Mapping[str, Any]
Check = Callable[[Any], bool]


class Rule(msgspec.Struct, frozen=True, kw_only=True):
    """A validation rule for one path in the resource.

    Args:
        path: Dotted path to validate. ``[]`` selects every list item. Empty selects the root.
        cel: CEL expression. Expressions that use ``oldSelf`` apply only to updates.
        message: Validation error message.
        items: CEL expression that lists the offending names, appended to the message.
        check: The same rule in Python, or ``None`` for update-only rules.
    """

    path: str
    cel: str
    message: str
    items: str = ""
    check: Check | None = None

    def validation(self) -> dict[str, str]:
        """Return the rule as an entry of ``x-kubernetes-validations``."""
        validation = {"rule": self.cel, "message": self.message}
        if self.items:
            # Only format() stays within the API server's CEL cost budget for any list size.
            validation["messageExpression"] = f"'{self.message}: %s'.format([{self.items}])"
        return validation
