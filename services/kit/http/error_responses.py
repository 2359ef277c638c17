"""Maps exceptions to HTTP error responses. Each service chooses one of the body formats."""

from collections.abc import Callable, Mapping
from http import HTTPStatus

import msgspec
from litestar import Request, Response
from litestar.exceptions import HTTPException, SerializationException, ValidationException
from litestar.exceptions.http_exceptions import RequestEntityTooLarge

from services.contracts import errors
from services.contracts.errors import RefusedError, TooManyRequestsError, UnavailableError
from services.kit.http import multipart, validation_messages
from services.kit.runtime import logs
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
_OUTAGE = "auth_outage"
# Litestar's field name for the whole request body, and its message for a missing body.
_BODY = "data"
_NO_BODY = "'data'"
_AUTH_ERRORS = (errors.UnauthenticatedError, errors.ForbiddenError, errors.NotFoundError)

log = logs.get(__name__)


class ErrorResponse(msgspec.Struct, frozen=True):
    """The status, code and message of an error, independent of the body format."""

    status: HTTPStatus
    code: str
    message: str
    field: str | None = None


ErrorFormat = Callable[[ErrorResponse], object]


def plain_text(failure: ErrorResponse) -> str:
    """Format an error as its plain-text message."""
    return failure.message


def error_object(failure: ErrorResponse) -> dict[str, str]:
    """Format an error as ``{"error", "code"}``.

    For 401 and 403, ``error`` is the reason phrase and a ``message`` field is added.
    """
    if failure.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
        return {"error": failure.status.phrase, "message": failure.message, "code": failure.code}
    return {"error": failure.message, "code": failure.code}


def status_object(failure: ErrorResponse) -> dict[str, object]:
    """Format an error as ``{"message", "error", "statusCode", "code"}``."""
    return {
        "message": failure.message,
        "error": failure.status.phrase,
        "statusCode": int(failure.status),
        "code": failure.code,
    }


def problem(failure: ErrorResponse) -> dict[str, object]:
    """Format an error as RFC 9457 problem details with a stable ``code``."""
    body: dict[str, object] = {
        "type": "about:blank",
        "title": failure.status.phrase,
        "status": int(failure.status),
        "detail": failure.message,
        "code": failure.code,
    }
    return body if failure.field is None else {**body, "field": failure.field}


def error_response(error: Exception) -> ErrorResponse:
    """Map an exception to an HTTP status, an error code and a message."""
    if isinstance(error, RefusedError):
        status = next(STATUS[kind] for kind in type(error).__mro__ if kind in STATUS)
        return ErrorResponse(status, error.code, error.message, error.field)
    if isinstance(error, HTTPException) and error.status_code < HTTPStatus.INTERNAL_SERVER_ERROR:
        status = HTTPStatus(error.status_code)
        field, message = _field_and_message(error)
        return ErrorResponse(status, status.phrase.lower().replace(" ", "-"), message, field)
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


def _replace_auth_error(request: Request, error: Exception) -> Exception:  # type: ignore[type-arg]
    outage: UnavailableError | None = request.scope["state"].get(_OUTAGE)
    return outage if outage is not None and isinstance(error, _AUTH_ERRORS) else error


def _with_size_limit(request: Request, error: Exception) -> Exception:  # type: ignore[type-arg]
    """Replace Litestar's 413 error with an error that states the size limit."""
    if isinstance(error, RequestEntityTooLarge):
        return multipart.too_large(request.route_handler)
    return error


def exception_handler(
    error_format: ErrorFormat,
) -> Callable[[Request, Exception], Response[object]]:  # type: ignore[type-arg]
    """Return a Litestar exception handler that renders errors in the given format."""

    def handle(request: Request, error: Exception) -> Response[object]:  # type: ignore[type-arg]
        failure = error_response(_replace_auth_error(request, _with_size_limit(request, error)))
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
            media_type=_media_type(error_format),
        )

    return handle


def _allowing_head(headers: Mapping[str, str]) -> dict[str, str]:
    """Add HEAD to the Allow header of a 405 response if GET is allowed."""
    return {
        name: f"{text}, HEAD" if name.lower() == "allow" and "GET" in text else text
        for name, text in headers.items()
    }


def _media_type(error_format: ErrorFormat) -> str:
    if error_format is plain_text:
        return "text/plain"
    return "application/problem+json" if error_format is problem else "application/json"


def _field_and_message(error: HTTPException) -> tuple[str | None, str]:
    """Return the invalid field, if there is exactly one, and the message of a Litestar error."""
    if isinstance(error.__cause__, SerializationException):
        return None, validation_messages.not_json("body", error.detail)
    if not isinstance(error, ValidationException) or not isinstance(error.extra, list):
        return None, error.detail
    field_errors = [_field_error(item) for item in error.extra if isinstance(item, dict)]
    message = "; ".join(f"{field}: {expected}" for field, expected in field_errors)
    return field_errors[0][0] if len(field_errors) == 1 else None, message or error.detail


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
