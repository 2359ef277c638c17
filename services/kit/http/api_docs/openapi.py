"""Builds a service's OpenAPI 3.1 document and adds the service's error response schemas."""

from collections.abc import Mapping
from http import HTTPStatus
from typing import Any

import msgspec
from litestar import Litestar
from litestar.openapi.datastructures import ResponseSpec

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

_STRING: dict[str, Any] = {"type": "string"}
_ERROR_OBJECT: dict[str, Any] = {
    "type": "object",
    "required": ["error"],
    "properties": {"error": _STRING, "message": _STRING, "code": _STRING},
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
    """Return OpenAPI responses for extra status codes, as problem details if `problem` is set."""
    return {
        status: ResponseSpec(
            data_container=Problem if problem else None,
            media_type=PROBLEM_TYPE if problem else "application/json",
            description=HTTPStatus(status).phrase,
            generate_examples=False,
        )
        for status in statuses
    }


def described(description: str, example: object, **schema: object) -> dict[str, Any]:
    """Return the OpenAPI description of a parameter. The schema type defaults to string."""
    return {"description": description, "example": example, "schema": {"type": "string", **schema}}


def idempotency_key(request: str) -> dict[str, Any]:
    """Describe the `Idempotency-Key` header. `request` is a noun such as ``message``."""
    description = (
        f"Unique key for each {request}. Retrying with the same key does not create a duplicate."
    )
    return described(description, "2f6e1a7b-9d10", maxLength=idempotency.MAX_LENGTH)


def integer_parameter(minimum: int, maximum: int = MAX_OFFSET) -> dict[str, Any]:
    """Return the OpenAPI schema of an integer parameter that may be omitted or empty."""
    schema = {"type": "integer", "minimum": minimum, "maximum": maximum}
    return {"schema": schema, "allowEmptyValue": True}


def document(app: Litestar) -> dict[str, Any]:
    """Return the OpenAPI document. Handler docstrings become the operation descriptions."""
    spec: dict[str, Any] = app.openapi_schema.to_schema()
    content = _error_content(app.state.error_format)
    for operations in spec["paths"].values():
        for operation in operations.values():
            _describe_responses(operation, content)
            for parameter in operation.get("parameters", []):
                parameter.update(app.state.parameters.get(parameter["name"], {}))
            _mark_optional_body(operation, spec["components"]["schemas"])
    return spec


def _mark_optional_body(operation: dict[str, Any], schemas: dict[str, Any]) -> None:
    """Mark request bodies that are nullable, or are forms without required fields, as optional."""
    body = operation.get("requestBody", {})
    for media_type, content in body.get("content", {}).items():
        schema = content["schema"]
        if {"type": "null"} in schema.get("oneOf", []):
            content["schema"] = schema["oneOf"][0]
            body["required"] = False
        elif media_type == "multipart/form-data":
            resolved = schemas.get(schema.get("$ref", "").rpartition("/")[2], schema)
            body["required"] = bool(resolved.get("required"))


def _describe_responses(operation: dict[str, Any], content: dict[str, Any]) -> None:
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


def _error_content(error_format: ErrorFormat) -> dict[str, Any]:
    if error_format is plain_text:
        return {"text/plain": {"schema": _STRING}}
    if error_format in (error_object, status_object):
        schema = _ERROR_OBJECT if error_format is error_object else _STATUS_OBJECT
        return {"application/json": {"schema": schema}}
    schema = msgspec.json.schema_components([Problem])[1]["Problem"]
    return {PROBLEM_TYPE: {"schema": schema}}
