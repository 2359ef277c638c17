"""Rewrites msgspec validation errors, which name Python types, as messages for end users."""

import re

import msgspec

from services.contracts.errors import InvalidError

_TYPE_NAMES = {
    "str": "text",
    "int": "a whole number",
    "float": "a number",
    "bool": "true or false",
    "object": "an object",
    "array": "a list",
    "null": "null",
    "bytes": "bytes",
    "datetime": "a date and time",
    "date": "a date",
    "UploadFile": "a file",
}
_LENGTH = re.compile(r"`(?:str|array)` of length (<=|>=) (\d+)")
_BOUND = re.compile(r"`(int|float)` (<=|>=|<|>) (\S+)")
_QUOTED_TYPE = re.compile(r"`([^`]+)`")
_PATH = re.compile(r"(?P<message>.*) - at `\$\.?(?P<path>[^`]*)`", re.DOTALL)
_LIMITS = {"<=": "at most", ">=": "at least", "<": "less than", ">": "more than"}
_MAX_NAME_LENGTH = 100
_MISSING = re.compile(r"Object missing required field `(.+)`")


def megabytes(size: int) -> str:
    """Format a byte count in megabytes, such as ``5 MB``."""
    return f"{size / 1_000_000:g} MB"


def shortened(name: str) -> str:
    """Truncate a client-supplied name for use in an error message."""
    return name if len(name) <= _MAX_NAME_LENGTH else f"{name[:_MAX_NAME_LENGTH]}..."


def expectation(message: str) -> str:
    """Replace the Python type names in a msgspec error message with plain English."""
    message = _LENGTH.sub(_describe_length, message)
    message = _BOUND.sub(
        lambda match: f"{_TYPE_NAMES[match[1]]}, {_LIMITS[match[2]]} {match[3]}", message
    )
    message = _QUOTED_TYPE.sub(lambda match: _describe_types(match[1]), message)
    return message[:1].lower() + message[1:]


def missing_field(message: str) -> str | None:
    """Return the field name from a "missing required field" error, or ``None`` for other errors."""
    match = _MISSING.fullmatch(message)
    return None if match is None else match[1]


def invalid_error(error: msgspec.DecodeError, root_name: str) -> InvalidError:
    """Convert a msgspec error to an `InvalidError` that names the invalid field.

    Args:
        error: The msgspec error.
        root_name: The field name to report if the error concerns the whole document.
    """
    if not isinstance(error, msgspec.ValidationError):
        return InvalidError(not_json(root_name, str(error)), field=root_name)
    text = _without_middle(str(error))
    match = _PATH.fullmatch(text)
    message, path = (match["message"], match["path"]) if match else (text, "")
    if (name := missing_field(message)) is not None:
        field = f"{path}.{name}" if path else name
        return InvalidError(f"{field}: is required", field=field)
    return InvalidError(f"{path or root_name}: {expectation(message)}", field=path or root_name)


def _without_middle(message: str) -> str:
    """Shorten a long error message by replacing its middle with an ellipsis."""
    edge_length = 2 * _MAX_NAME_LENGTH
    return (
        message
        if len(message) <= 2 * edge_length
        else f"{message[:edge_length]}...{message[-edge_length:]}"
    )


def not_json(root_name: str, message: str) -> str:
    """Return the error message for malformed JSON, without msgspec's field path."""
    match = _PATH.fullmatch(message)
    return f"{root_name}: expected JSON: {match['message'] if match else message}"


def _describe_length(match: re.Match[str]) -> str:
    kind, unit = ("text", "characters") if match[0].startswith("`str") else ("a list", "items")
    return f"{kind} of {_LIMITS[match[1]]} {match[2]} {unit}"


def _describe_types(names: str) -> str:
    return " or ".join(_TYPE_NAMES.get(name, f"'{shortened(name)}'") for name in names.split(" | "))
