"""Maps exceptions to HTTP error responses.

Errors are RFC 9457 problem details. Routes that are declared with ``legacy=True`` keep the format
that the service's existing clients expect.
"""

from collections.abc import Callable, Mapping, Sequence
from http import HTTPStatus
from typing import Annotated, Any

import msgspec
from litestar import Request, Response
from litestar.exceptions import HTTPException, SerializationException, ValidationException
from litestar.exceptions.http_exceptions import RequestEntityTooLarge
from litestar.handlers import BaseRouteHandler
from litestar.types import Scope

from services.contracts import errors
from services.contracts.errors import RefusedError, TooManyRequestsError, UnavailableError
from services.kit.http import multipart, validation_messages
from services.kit.http.schemas import View, about
from services.kit.identity.verifier import Identity
from services.kit.runtime import logs, security_log
from services.kit.runtime.outages import is_outage

STATUS: dict[type[RefusedError], HTTPStatus] = {
    errors.InvalidError: HTTPStatus.BAD_REQUEST,
    errors.UnauthenticatedError: HTTPStatus.UNAUTHORIZED,
    errors.ForbiddenError: HTTPStatus.FORBIDDEN,
    errors.NotFoundError: HTTPStatus.NOT_FOUND,
    errors.ConflictError: HTTPStatus.CONFLICT,
    errors.KeyReusedError: HTTPStatus.UNPROCESSABLE_ENTITY,
    errors.TooLargeError: HTTPStatus.REQUEST_ENTITY_TOO_LARGE,
    errors.TooSlowError: HTTPStatus.REQUEST_TIMEOUT,
    errors.TooManyRequestsError: HTTPStatus.TOO_MANY_REQUESTS,
    errors.UnavailableError: HTTPStatus.SERVICE_UNAVAILABLE,
}
RETRY_AFTER_SECONDS = 2
# The code of Litestar's validation errors. Problem details report them as `invalid`.
BAD_REQUEST = "bad-request"
SECURITY_EVENTS = {
    HTTPStatus.UNAUTHORIZED: "authentication failed",
    HTTPStatus.FORBIDDEN: "access denied",
    HTTPStatus.TOO_MANY_REQUESTS: "request throttled",
}
_OUTAGE = "auth_outage"
_CALLER = "verified_caller"
# Litestar's field name for the whole request body, and its message for a missing body.
_BODY = "data"
_NO_BODY = "'data'"
_AUTH_ERRORS = (errors.UnauthenticatedError, errors.ForbiddenError, errors.NotFoundError)

ErrorCode = Annotated[str, about("Stable error code. Each operation lists its codes.")]
Explanation = Annotated[str, about("Explanation in English. The wording can change.")]
StatusCode = Annotated[int, about("HTTP status code of the response.")]

log = logs.get(__name__)


class FieldError(View, frozen=True):
    """An invalid part of a request."""

    field: Annotated[str, about("Name of the parameter or header, or path of the body field.")]
    detail: Annotated[str, about("Why the value was rejected, in English.")]


class Problem(View, frozen=True, kw_only=True):
    """Problem details (RFC 9457)."""

    type: Annotated[str, about("Always `about:blank`. Use `code` to distinguish errors.")]
    title: Annotated[str, about("Reason phrase of the HTTP status.")]
    status: StatusCode
    detail: Explanation
    code: ErrorCode
    errors: Annotated[list[FieldError] | None, about("The fields that caused the error.")] = None


class ErrorObject(View, frozen=True, kw_only=True):
    """An error of a legacy operation."""

    error: Annotated[str, about("Explanation in English, or the reason phrase for 401 and 403.")]
    message: Annotated[str | None, about("Explanation in English. Only for 401 and 403.")] = None
    code: ErrorCode


class StatusObject(View, frozen=True, kw_only=True):
    """An error of a legacy operation."""

    message: Explanation
    error: Annotated[str, about("Reason phrase of the HTTP status.")]
    status_code: StatusCode
    code: ErrorCode


class ErrorResponse(msgspec.Struct, frozen=True):
    """The status, code and message of an error, independent of the body format."""

    status: HTTPStatus
    code: str
    message: str
    field_errors: Sequence[FieldError] = ()


ErrorFormat = Callable[[ErrorResponse], object]


def plain_text(failure: ErrorResponse) -> str:
    """Format an error as its plain-text message."""
    return failure.message


def error_object(failure: ErrorResponse) -> ErrorObject:
    """Format an error in the legacy format of the events and notifications services."""
    if failure.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
        return ErrorObject(error=failure.status.phrase, message=failure.message, code=failure.code)
    return ErrorObject(error=failure.message, code=failure.code)


def status_object(failure: ErrorResponse) -> StatusObject:
    """Format an error in the legacy format of the chat, interactions and ticketing services."""
    return StatusObject(
        message=failure.message,
        error=failure.status.phrase,
        status_code=int(failure.status),
        code=failure.code,
    )


def problem(failure: ErrorResponse) -> Problem:
    """Format an error as RFC 9457 problem details."""
    return Problem(
        type="about:blank",
        title=failure.status.phrase,
        status=int(failure.status),
        detail=failure.message,
        code=errors.InvalidError.code if failure.code == BAD_REQUEST else failure.code,
        errors=list(failure.field_errors) or None,
    )


def error_response(error: Exception) -> ErrorResponse:
    """Map an exception to an HTTP status, an error code and a message."""
    if isinstance(error, RefusedError):
        status = next(STATUS[kind] for kind in type(error).__mro__ if kind in STATUS)
        detail = error.message.removeprefix(f"{error.field}: ")
        field_errors = [FieldError(error.field, detail)] if error.field else []
        return ErrorResponse(status, error.code, error.message, field_errors)
    if isinstance(error, HTTPException) and error.status_code < HTTPStatus.INTERNAL_SERVER_ERROR:
        status = HTTPStatus(error.status_code)
        field_errors, message = _field_errors_and_message(error)
        return ErrorResponse(status, status.phrase.lower().replace(" ", "-"), message, field_errors)
    if isinstance(error, RecursionError):
        return ErrorResponse(HTTPStatus.BAD_REQUEST, "invalid", "body: nested too deeply")
    if isinstance(error, UnicodeDecodeError):
        return ErrorResponse(HTTPStatus.BAD_REQUEST, "invalid", "body: expected UTF-8 text")
    if is_outage(error):
        log.warning("database unavailable", error=str(error))
        return ErrorResponse(
            HTTPStatus.SERVICE_UNAVAILABLE, "unavailable", "the database is unavailable"
        )
    return _internal_error(error)


def mark_auth_unavailable(request: Request, error: UnavailableError) -> None:  # type: ignore[type-arg]
    """Record that the token could not be verified, so that a 401, 403 or 404 becomes a 503."""
    request.scope["state"][_OUTAGE] = error


def remember_caller(scope: Scope, caller: Identity) -> None:
    """Record whose token was verified, so that a later denial is logged with the account's ID."""
    scope["state"][_CALLER] = caller


def _log_denial(scope: Scope, failure: ErrorResponse) -> None:
    """Log a 401, 403 or 429. The path and the message are omitted, as they can repeat input."""
    caller: Identity | None = scope["state"].get(_CALLER)
    security_log.event(
        SECURITY_EVENTS[failure.status],
        account_id=caller.user_id if caller else None,
        client=caller.client if caller else None,
        route=f"{scope.get('method')} {scope.get('path_template')}",
        code=failure.code,
    )


def _replace_auth_error(request: Request, error: Exception) -> Exception:  # type: ignore[type-arg]
    outage: UnavailableError | None = request.scope["state"].get(_OUTAGE)
    return outage if outage is not None and isinstance(error, _AUTH_ERRORS) else error


def _with_size_limit(request: Request, error: Exception) -> Exception:  # type: ignore[type-arg]
    """Replace Litestar's 413 error with an error that states the size limit."""
    if isinstance(error, RequestEntityTooLarge):
        return multipart.too_large(request.route_handler)
    return error


def is_legacy(handler: BaseRouteHandler) -> bool:
    """Return whether a route belongs to the contract with existing clients."""
    return bool(handler.opt.get("legacy"))


def api_exception_handler(
    legacy_format: ErrorFormat,
) -> Callable[[Request[Any, Any, Any], Exception], Response[object]]:
    """Return an exception handler that picks the error format by route.

    Requests that match no route also receive the legacy format, as the contract requires.
    """

    def handle(request: Request[Any, Any, Any], error: Exception) -> Response[object]:
        handler: BaseRouteHandler | None = request.scope.get("route_handler")
        error_format = legacy_format if handler is None or is_legacy(handler) else problem
        return exception_handler(error_format)(request, error)

    return handle


def exception_handler(
    error_format: ErrorFormat,
) -> Callable[[Request, Exception], Response[object]]:  # type: ignore[type-arg]
    """Return a Litestar exception handler that renders errors in the given format."""

    def handle(request: Request, error: Exception) -> Response[object]:  # type: ignore[type-arg]
        failure = error_response(_replace_auth_error(request, _with_size_limit(request, error)))
        if failure.status in SECURITY_EVENTS:
            _log_denial(request.scope, failure)
        headers: dict[str, str] = {}
        if failure.status == HTTPStatus.UNAUTHORIZED:
            headers["WWW-Authenticate"] = "Bearer"
        if failure.status == HTTPStatus.SERVICE_UNAVAILABLE:
            headers["Retry-After"] = str(RETRY_AFTER_SECONDS)
        if isinstance(error, TooManyRequestsError):
            headers["Retry-After"] = str(error.retry_after)
        if failure.status == HTTPStatus.METHOD_NOT_ALLOWED and isinstance(error, HTTPException):
            headers.update(_allowing_head(error.headers or {}))
        return Response(
            error_format(failure),
            status_code=failure.status,
            headers=headers,
            media_type=media_type(error_format),
        )

    return handle


def _allowing_head(headers: Mapping[str, str]) -> dict[str, str]:
    """Add HEAD to the Allow header of a 405 response if GET is allowed."""
    return {
        name: f"{text}, HEAD" if name.lower() == "allow" and "GET" in text else text
        for name, text in headers.items()
    }


def media_type(error_format: ErrorFormat) -> str:
    """Return the Content-Type of an error format."""
    if error_format is plain_text:
        return "text/plain"
    return "application/problem+json" if error_format is problem else "application/json"


def _field_errors_and_message(error: HTTPException) -> tuple[list[FieldError], str]:
    """Return the invalid fields and the message of a Litestar error."""
    if isinstance(error.__cause__, SerializationException):
        return [], validation_messages.not_json("body", error.detail)
    if not isinstance(error, ValidationException) or not isinstance(error.extra, list):
        return [], error.detail
    field_errors = [_field_error(item) for item in error.extra if isinstance(item, dict)]
    message = "; ".join(f"{field}: {expected}" for field, expected in field_errors)
    return [
        FieldError(field, expected) for field, expected in field_errors
    ], message or error.detail


def _field_error(item: dict[str, object]) -> tuple[str, str]:
    """Return the field name and the message of one Litestar validation error."""
    key = str(item.get("key", _BODY))
    message = str(item["message"])
    if (missing := validation_messages.missing_field(message)) is not None:
        return missing if key == _BODY else f"{key}.{missing}", "is required"
    if message == _NO_BODY:
        message = "is required"
    elif message.startswith("Unsupported type:"):
        message = "expected a file"
    return "body" if key == _BODY else key, validation_messages.expectation(message)


def _internal_error(error: Exception) -> ErrorResponse:
    log.error("request failed", exc_info=error)
    return ErrorResponse(HTTPStatus.INTERNAL_SERVER_ERROR, "internal", "internal error")
