"""Parsing and validation of Stripe's request parameters."""

import json
import re
from typing import Any
from urllib.parse import parse_qsl

from simulators.payments.errors import InvalidRequestError
from simulators.payments.store import Object

_KEY = re.compile(r"[^\[\]]+")


def parse_form(body: bytes) -> Object:
    """Parse Stripe's nested form encoding: `a[b][0]=c` becomes `{"a": {"b": ["c"]}}`."""
    form: Object = {}
    for name, value in parse_qsl(body.decode(), keep_blank_values=True):
        *path, last = _KEY.findall(name)
        parent = form
        for key in path:
            parent = parent.setdefault(key, {})
        parent[last] = value
    return {key: _convert_lists(value) for key, value in form.items()}


def _convert_lists(value: Any) -> Any:
    if not isinstance(value, dict):
        return value
    inner = {key: _convert_lists(child) for key, child in value.items()}
    return list(inner.values()) if all(key.isdecimal() for key in inner) else inner


def parse_json(body: bytes) -> Object:
    """Parse the body of an API v2 request."""
    try:
        params = json.loads(body)
    except ValueError as error:
        raise InvalidRequestError("Invalid JSON body", code="invalid_json") from error
    if not isinstance(params, dict):
        raise InvalidRequestError("Expected a JSON object", code="invalid_json")
    return params


def reject_unknown(params: Object, allowed: frozenset[str]) -> None:
    """Reject parameters that are not simulated, instead of silently ignoring them."""
    for name in params.keys() - allowed:
        raise InvalidRequestError(f"Received unknown parameter: {name}", code="parameter_unknown")


def required(params: Object, path: str) -> Any:
    """Return a parameter by its dotted path, or reject the request if it is missing."""
    value: Any = params
    for name in path.split("."):
        if not isinstance(value, dict) or name not in value:
            raise InvalidRequestError(f"Missing required param: {path}", code="parameter_missing")
        value = value[name]
    return value


def integer(params: Object, name: str, default: int | None = None) -> int:
    """Return a non-negative integer parameter. Without a default, it is required."""
    if default is not None and name not in params:
        return default
    text = str(required(params, name))
    if not re.fullmatch(r"[0-9]{1,15}", text):
        raise InvalidRequestError(f"Invalid integer: {name}", code="parameter_invalid_integer")
    return int(text)


def money(params: Object) -> tuple[int, str]:
    """Return the required `amount` in minor units, and the lower-case `currency`."""
    amount = integer(params, "amount")
    currency = str(required(params, "currency")).lower()
    if amount == 0:
        raise InvalidRequestError("amount: expected at least 1", code="parameter_invalid_integer")
    if not re.fullmatch(r"[a-z]{3}", currency):
        raise InvalidRequestError("currency: expected a three-letter ISO code")
    return amount, currency
