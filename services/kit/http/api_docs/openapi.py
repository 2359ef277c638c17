"""Builds a service's OpenAPI 3.1 document and adds the service's error response schemas."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any, get_type_hints

from litestar import Litestar
from litestar.handlers import HTTPRouteHandler
from litestar.openapi.datastructures import ResponseSpec
from litestar.routes import HTTPRoute

from services.contracts import idempotency
from services.kit.http import download_links, error_responses, teams
from services.kit.http.api_docs.error_codes import MEANINGS
from services.kit.http.api_docs.json_schema import StructSchemas, reference, simplified
from services.kit.http.error_responses import (
    ErrorFormat,
    Problem,
    plain_text,
    problem,
)
from services.kit.http.paging import DEFAULT_PAGE_SIZE, MAX_OFFSET, MAX_PAGE_SIZE

Parameters = Mapping[str, Mapping[str, Any]]

ADMIN_TAG = "administration"
# The error code that each status has unless a more specific code applies.
_GENERAL_CODES: dict[int, str] = {
    **{status: error.code for error, status in error_responses.STATUS.items()},
    416: "range-not-satisfiable",
    500: "internal",
}
# The errors of reading any request body.
BODY_ERRORS: Mapping[int, Sequence[str]] = {400: ["incomplete"], 408: [], 413: [], 503: ["busy"]}
# The errors of a request that a team member makes for an organization.
TEAM_ERRORS: Mapping[int, Sequence[str]] = {
    401: [],
    403: ["not-a-member", "permission-denied", "second-factor-required"],
    503: [],
}
KEY_ERRORS: Mapping[int, Sequence[str]] = {
    401: ["invalid-api-key"],
    403: [*TEAM_ERRORS[403], "api-key-paused"],
    429: [],
    503: [],
}
_RETRY_AFTER = {
    "description": "Seconds to wait before retrying.",
    "schema": {"type": "integer"},
}


@dataclass
class _StatusSpec(ResponseSpec):
    codes: Sequence[str] = ()


def documented(
    *statuses: int, codes: Mapping[int, Sequence[str]] | None = None
) -> dict[int, ResponseSpec]:
    """Declare the statuses that a route can return besides its success status.

    Args:
        statuses: HTTP status codes. Each error status implies its general code, such as `conflict`.
        codes: More specific error codes from `error_codes.MEANINGS`, by status. These statuses
            need not be repeated in `statuses`.
    """
    codes = codes or {}
    return {
        status: _StatusSpec(None, generate_examples=False, codes=codes.get(status, ()))
        for status in (*statuses, *codes)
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


_CURSOR_PARAMETERS: Parameters = {
    "limit": described(
        f"Maximum page size. The default is {DEFAULT_PAGE_SIZE}. Values above {MAX_PAGE_SIZE} "
        f"count as {MAX_PAGE_SIZE}.",
        DEFAULT_PAGE_SIZE,
    )
    | integer_parameter(1),
    "cursor": described(
        "The `nextCursor` of the previous page. Filters must be unchanged.", "", format="opaque"
    ),
}
_DOWNLOAD_PARAMETERS = (
    {"name": "Prefer", "in": "header"}
    | described(
        f"With `{download_links.PREFERENCE}`, the response is 202 with a short-lived link.",
        download_links.PREFERENCE,
        format="preferences",
    ),
)


def document(app: Litestar) -> dict[str, Any]:
    """Return the OpenAPI document. Handler docstrings become the operation descriptions."""
    spec: dict[str, Any] = simplified(app.openapi_schema.to_schema())
    error_types = (Problem, _body_type(app.state.legacy_error_format))
    schemas = app.plugins.get(StructSchemas).schemas(*error_types)
    spec["components"]["schemas"] = schemas
    handlers = {
        (route.path_format or "/", method.lower()): handler
        for route in app.routes
        if isinstance(route, HTTPRoute)
        for handler in route.route_handlers
        for method in handler.http_methods
    }
    for path, operations in spec["paths"].items():
        for method, operation in operations.items():
            _describe_operation(operation, handlers[path, method], app)
            _mark_optional_body(operation, schemas)
    return spec


def _describe_operation(
    operation: dict[str, Any], handler: HTTPRouteHandler, app: Litestar
) -> None:
    if error_responses.is_legacy(handler):
        operation["x-legacy"] = True
        _describe_responses(operation, handler, app.state.legacy_error_format)
        parameters = app.state.parameters
    else:
        _describe_responses(operation, handler, problem)
        parameters = {**app.state.parameters, **_CURSOR_PARAMETERS}
    for parameter in operation.get("parameters", []):
        parameter.update(parameters.get(parameter["name"], {}))
    if access := handler.opt.get(teams.OPTION):
        operation["x-team-permissions"] = sorted(map(str, access.permissions))
        operation["x-open-to-api-keys"] = access.allows_keys
    if handler.opt.get("is_open_to_guests"):
        operation["x-open-to-guests"] = True
    if download_links.OPTION in handler.opt:
        operation["parameters"] = [*operation.get("parameters", []), *_DOWNLOAD_PARAMETERS]
    if "visitor" in handler.parsed_fn_signature.parameters:
        # The token is optional. Generated clients send it only if the operation mentions it.
        operation["security"] = [{"bearer": []}, {}]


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


def _describe_responses(
    operation: dict[str, Any], handler: HTTPRouteHandler, error_format: ErrorFormat
) -> None:
    responses = operation["responses"]
    body_errors = BODY_ERRORS if "requestBody" in operation else {}
    auth_statuses = (401, 403, 503) if handler.resolve_security() else ()
    team_errors = _team_errors(handler)
    for status in sorted({*map(int, responses), *body_errors, *team_errors, *auth_statuses, 500}):
        if status >= HTTPStatus.BAD_REQUEST:
            codes = [
                _GENERAL_CODES[status],
                *body_errors.get(status, ()),
                *team_errors.get(status, ()),
            ]
            if status == HTTPStatus.FORBIDDEN:
                codes.extend(_moderation_codes(handler))
                if handler.opt.get("is_open_to_guests") and "GET" not in handler.http_methods:
                    codes.append("link-locked")
            if status == HTTPStatus.UNAUTHORIZED and handler.opt.get("is_open_to_guests"):
                codes.extend(("invalid-guest-token", "order-claimed"))
            if status == HTTPStatus.UNAUTHORIZED and download_links.OPTION in handler.opt:
                codes.append("invalid-download-link")
            declared = (handler.responses or {}).get(status)
            if isinstance(declared, _StatusSpec):
                codes.extend(code for code in declared.codes if code not in codes)
            if status == HTTPStatus.BAD_REQUEST and error_format is not problem:
                codes.append(error_responses.BAD_REQUEST)
            responses[str(status)] = _error_response(status, codes, error_format)
        elif status != HTTPStatus.MULTI_STATUS:
            _describe_success(responses[str(status)], HTTPStatus(status))
    _describe_missing_page(responses)


def _team_errors(handler: HTTPRouteHandler) -> Mapping[int, Sequence[str]]:
    if access := handler.opt.get(teams.OPTION):
        return KEY_ERRORS if access.allows_keys else TEAM_ERRORS
    return {}


def _describe_missing_page(responses: dict[str, Any]) -> None:
    """Add the 404 that a browser gets from a page's route. See `broken_link_page`."""
    page = responses.get("200", {}).get("content", {}).get("text/html")
    if page and "404" in responses:
        responses["404"]["content"]["text/html"] = page


def _moderation_codes(handler: HTTPRouteHandler) -> list[str]:
    """Return the codes with which the kit's guards deny administrators and suspended accounts."""
    if ADMIN_TAG in handler.resolve_tags():
        return ["account-suspended", "second-factor-required"]
    is_write = bool(handler.resolve_security()) and "GET" not in handler.http_methods
    if teams.OPTION in handler.opt or (is_write and not handler.opt.get("allows_suspended")):
        return ["account-suspended"]
    return []


def _describe_success(response: dict[str, Any], status: HTTPStatus) -> None:
    response["description"] = status.phrase
    if status in {HTTPStatus.NO_CONTENT, HTTPStatus.NOT_MODIFIED}:
        response.pop("content", None)
    for media_type, content in response.get("content", {}).items():
        if media_type.startswith("text/"):
            content["schema"] = {"type": "string"}
        elif media_type != "application/json":
            content["schema"] = {"type": "string", "format": "binary"}


def _error_response(status: int, codes: Sequence[str], error_format: ErrorFormat) -> dict[str, Any]:
    response: dict[str, Any] = {}
    if error_format is plain_text:  # This format does not send the code.
        schema = {"type": "string"}
        response["description"] = "\n".join(f"- {MEANINGS[code]}" for code in codes)
    else:
        schema = {"$ref": reference(_body_type(error_format))}
        response["description"] = "\n".join(f"- `{code}`: {MEANINGS[code]}" for code in codes)
        response["x-error-codes"] = codes
    response["content"] = {error_responses.media_type(error_format): {"schema": schema}}
    if status in {HTTPStatus.TOO_MANY_REQUESTS, HTTPStatus.SERVICE_UNAVAILABLE}:
        response["headers"] = {"Retry-After": _RETRY_AFTER}
    return response


def _body_type(error_format: ErrorFormat) -> type:
    body_type: type = get_type_hints(error_format)["return"]
    return body_type
