"""A service's OpenAPI 3.1 document: what the framework tells, with the true bodies of errors."""

import ast
import inspect
import textwrap
from collections.abc import Callable, Mapping
from http import HTTPStatus
from typing import Any, cast

import msgspec
from litestar import Litestar
from litestar.openapi.datastructures import ResponseSpec
from litestar.routes import HTTPRoute

from services.contracts import idempotency
from services.kit.http.error_responses import ErrorFormat, error_object, plain_text, status_object
from services.kit.http.paging import MAX_OFFSET

Parameters = Mapping[str, Mapping[str, Any]]

_STATUS_OBJECT: dict[str, Any] = {
    "type": "object",
    "required": ["message", "statusCode"],
    "properties": {
        "message": {"type": "string"},
        "error": {"type": "string"},
        "statusCode": {"type": "integer"},
        "code": {"type": "string"},
    },
}
PROBLEM_TYPE = "application/problem+json"

_WORDS: dict[str, Any] = {"type": "string"}
_OBJECT: dict[str, Any] = {
    "type": "object",
    "required": ["error"],
    "properties": {"error": _WORDS, "message": _WORDS, "code": _WORDS},
}


class Problem(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """RFC 9457 problem details with a stable ``code``."""

    type: str
    title: str
    status: int
    detail: str
    code: str
    field: str | None = None


def documented(*statuses: int, problem: bool = False) -> dict[int, ResponseSpec]:
    """Return OpenAPI entries for further statuses; `problem`: the handler answers in that shape."""
    return {
        status: ResponseSpec(
            data_container=Problem if problem else None,
            media_type=PROBLEM_TYPE if problem else "application/json",
            description=HTTPStatus(status).phrase,
            generate_examples=False,
        )
        for status in statuses
    }


def described(meaning: str, example: object, **schema: object) -> dict[str, Any]:
    """Return what a document tells of a parameter; a text unless the schema has another type."""
    return {"description": meaning, "example": example, "schema": {"type": "string", **schema}}


def idempotency_key(request: str) -> dict[str, Any]:
    """Return the description of that header, given what one request is called."""
    words = f"A text of your choice, new for each {request}: sent again with it, that counts once."
    return described(words, "2f6e1a7b-9d10", maxLength=idempotency.MAX_LENGTH)


def whole_number(least: int, most: int = MAX_OFFSET) -> dict[str, Any]:
    """Return what a document tells of a number that may be left out, or empty."""
    schema = {"type": "integer", "minimum": least, "maximum": most}
    return {"schema": schema, "allowEmptyValue": True}


def document(app: Litestar) -> dict[str, Any]:
    """Return an application's document; an operation is described by its handler's docstring."""
    for route in app.routes:
        for handler in route.route_handlers if isinstance(route, HTTPRoute) else ():
            if handler.resolve_include_in_schema():
                handler.description = handler.description or _docstring(handler.fn)
    found: dict[str, Any] = app.openapi_schema.to_schema()
    content = _content(app.state.error_format)
    for operations in found["paths"].values():
        for operation in operations.values():
            _tell_errors(operation, content)
            for parameter in operation.get("parameters", []):
                parameter.update(app.state.parameters.get(parameter["name"], {}))
            _tell_whether_a_body_is_needed(operation, found["components"]["schemas"])
    return found


def _docstring(function: Callable[..., object]) -> str | None:
    """Return a docstring as the source has it: services run with ``-OO``, which drops them."""
    (definition,) = ast.parse(textwrap.dedent(inspect.getsource(function))).body
    return ast.get_docstring(cast("ast.FunctionDef", definition))


def _tell_whether_a_body_is_needed(operation: dict[str, Any], schemas: dict[str, Any]) -> None:
    """Have a body without required fields be optional: none at all is read as an empty one."""
    body = operation.get("requestBody", {})
    for media_type, content in body.get("content", {}).items():
        schema = content["schema"]
        if {"type": "null"} in schema.get("oneOf", []):
            content["schema"] = schema["oneOf"][0]
            body["required"] = False
        elif media_type == "multipart/form-data":
            named = schemas.get(schema.get("$ref", "").rpartition("/")[2], schema)
            body["required"] = bool(named.get("required"))


def _tell_errors(operation: dict[str, Any], content: dict[str, Any]) -> None:
    responses = operation["responses"]
    if "requestBody" in operation:
        responses.setdefault("408", {})
        responses.setdefault("413", {})
    for status, response in responses.items():
        phrase = HTTPStatus(int(status)).phrase
        if int(status) == HTTPStatus.NO_CONTENT:
            response.pop("content", None)
        if int(status) < HTTPStatus.BAD_REQUEST:
            if int(status) != HTTPStatus.MULTI_STATUS:
                response["description"] = phrase
        elif PROBLEM_TYPE not in response.get("content", {}):
            responses[status] = {"description": phrase, "content": content}


def _content(error_format: ErrorFormat) -> dict[str, Any]:
    if error_format is plain_text:
        return {"text/plain": {"schema": _WORDS}}
    if error_format in (error_object, status_object):
        schema = _OBJECT if error_format is error_object else _STATUS_OBJECT
        return {"application/json": {"schema": schema}}
    schema = msgspec.json.schema_components([Problem])[1]["Problem"]
    return {PROBLEM_TYPE: {"schema": schema}}
