"""Docstrings in generated API documents."""

import inspect
from typing import Any


def dedented(schema: dict[str, Any]) -> dict[str, Any]:
    """Return a struct's JSON Schema without the indentation of its docstring.

    Python removes it only from version 3.13, and Markdown shows indented text as code.
    """
    if "description" not in schema:
        return schema
    return {**schema, "description": inspect.cleandoc(schema["description"])}
