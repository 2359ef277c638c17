"""Translates decoders' validation errors into messages for people.

The decoder names Python's types in backticks; whoever fills in a form does not know them.
"""

import re

import msgspec

from services.contracts.errors import InvalidError

_KINDS = {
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
_KIND = re.compile(r"`([^`]+)`")
_PATH = re.compile(r"(?P<words>.*) - at `\$\.?(?P<path>[^`]*)`", re.DOTALL)
_LIMITS = {"<=": "at most", ">=": "at least", "<": "less than", ">": "more than"}
_MAX_NAME_LENGTH = 100
_MISSING = re.compile(r"Object missing required field `(.+)`")


def megabytes(size: int) -> str:
    """Return a size as people read it: ``5 MB``."""
    return f"{size / 1_000_000:g} MB"


def shortened(name: str) -> str:
    """Return what a client called something, cut where an answer would repeat too much of it."""
    return name if len(name) <= _MAX_NAME_LENGTH else f"{name[:_MAX_NAME_LENGTH]}..."


def expectation(words: str) -> str:
    """Return a decoder's words about one value with everyday names in them."""
    words = _LENGTH.sub(_length, words)
    words = _BOUND.sub(lambda found: f"{_KINDS[found[1]]}, {_LIMITS[found[2]]} {found[3]}", words)
    words = _KIND.sub(lambda found: _kinds(found[1]), words)
    return words[:1].lower() + words[1:]


def missing_field(words: str) -> str | None:
    """Return the field that a decoder misses, ``None`` where it says something else."""
    found = _MISSING.fullmatch(words)
    return None if found is None else found[1]


def invalid_error(error: msgspec.DecodeError, whole: str) -> InvalidError:
    """Return a decoder's error as a refusal that names the field.

    Args:
        error: the decoder's.
        whole: what the decoded text is called, for an error about all of it.
    """
    if not isinstance(error, msgspec.ValidationError):
        return InvalidError(not_json(whole, str(error)), field=whole)
    text = _without_middle(str(error))
    found = _PATH.fullmatch(text)
    words, path = (found["words"], found["path"]) if found else (text, "")
    if (name := missing_field(words)) is not None:
        field = f"{path}.{name}" if path else name
        return InvalidError(f"{field}: is required", field=field)
    return InvalidError(f"{path or whole}: {expectation(words)}", field=path or whole)


def _without_middle(words: str) -> str:
    """Return a decoder's words without most of a long name or value that they quote."""
    kept = 2 * _MAX_NAME_LENGTH
    return words if len(words) <= 2 * kept else f"{words[:kept]}...{words[-kept:]}"


def not_json(whole: str, words: str) -> str:
    """Return why a text is no JSON; the decoder's place in it is no field's name."""
    found = _PATH.fullmatch(words)
    return f"{whole}: expected JSON: {found['words'] if found else words}"


def _length(found: re.Match[str]) -> str:
    kind, unit = ("text", "characters") if found[0].startswith("`str") else ("a list", "items")
    return f"{kind} of {_LIMITS[found[1]]} {found[2]} {unit}"


def _kinds(names: str) -> str:
    return " or ".join(_KINDS.get(name, f"'{shortened(name)}'") for name in names.split(" | "))
