"""Status, code and message of every error in one place; each service picks the body's format."""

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
_OUTAGE = "put_off"
# The framework's words for the body as a whole and for one that is not there.
_BODY = "data"
_NO_BODY = "'data'"
_AUTH_ERRORS = (errors.UnauthenticatedError, errors.ForbiddenError, errors.NotFoundError)

log = logs.get(__name__)


class ErrorResponse(msgspec.Struct, frozen=True):
    """Status, code and message of an error, before they take a service's format."""

    status: HTTPStatus
    code: str
    message: str
    field: str | None = None


ErrorFormat = Callable[[ErrorResponse], object]


def plain_text(failure: ErrorResponse) -> str:
    """The message alone."""
    return failure.message


def error_object(failure: ErrorResponse) -> dict[str, str]:
    """``{"error"}``; for 401 and 403 the reason phrase there and the message beside it."""
    if failure.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
        return {"error": failure.status.phrase, "message": failure.message, "code": failure.code}
    return {"error": failure.message, "code": failure.code}


def status_object(failure: ErrorResponse) -> dict[str, object]:
    """``{"message", "error", "statusCode"}``, with a stable ``code`` beside them."""
    return {
        "message": failure.message,
        "error": failure.status.phrase,
        "statusCode": int(failure.status),
        "code": failure.code,
    }


def problem(failure: ErrorResponse) -> dict[str, object]:
    """RFC 9457 problem details with a stable ``code``."""
    body: dict[str, object] = {
        "type": "about:blank",
        "title": failure.status.phrase,
        "status": int(failure.status),
        "detail": failure.message,
        "code": failure.code,
    }
    return body if failure.field is None else {**body, "field": failure.field}


def error_response(error: Exception) -> ErrorResponse:
    """Return the response to an exception."""
    if isinstance(error, RefusedError):
        status = next(STATUS[kind] for kind in type(error).__mro__ if kind in STATUS)
        return ErrorResponse(status, error.code, error.message, error.field)
    if isinstance(error, HTTPException) and error.status_code < HTTPStatus.INTERNAL_SERVER_ERROR:
        status = HTTPStatus(error.status_code)
        field, words = _refused_field(error)
        return ErrorResponse(status, status.phrase.lower().replace(" ", "-"), words, field)
    if isinstance(error, RecursionError):
        return ErrorResponse(HTTPStatus.BAD_REQUEST, "invalid", "body: nested too deeply")
    if isinstance(error, UnicodeDecodeError):
        return ErrorResponse(HTTPStatus.BAD_REQUEST, "invalid", "body: expected UTF-8 text")
    if is_outage(error):
        log.warning("the database does not answer", error=str(error))
        return ErrorResponse(
            HTTPStatus.SERVICE_UNAVAILABLE, "unavailable", "the database does not answer"
        )
    return _internal(error)


def answer_503_instead(request: Request, error: UnavailableError) -> None:  # type: ignore[type-arg]
    """If this request ends in 401, 403 or 404, answer 503: its token could not be checked."""
    request.scope["state"][_OUTAGE] = error


def _instead(request: Request, error: Exception) -> Exception:  # type: ignore[type-arg]
    outage: UnavailableError | None = request.scope["state"].get(_OUTAGE)
    return outage if outage is not None and isinstance(error, _AUTH_ERRORS) else error


def _limit_named(request: Request, error: Exception) -> Exception:  # type: ignore[type-arg]
    """Return what the framework refuses as too large as a refusal that names the limit."""
    if isinstance(error, RequestEntityTooLarge):
        return multipart.too_large(request.route_handler)
    return error


def exception_handler(
    error_format: ErrorFormat,
) -> Callable[[Request, Exception], Response[object]]:  # type: ignore[type-arg]
    """Return the exception handler of a service whose errors have this format."""

    def handle(request: Request, error: Exception) -> Response[object]:  # type: ignore[type-arg]
        failure = error_response(_instead(request, _limit_named(request, error)))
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
    """Return the framework's headers of 405; what may be read may be asked about, too."""
    return {
        name: f"{text}, HEAD" if name.lower() == "allow" and "GET" in text else text
        for name, text in headers.items()
    }


def _media_type(error_format: ErrorFormat) -> str:
    if error_format is plain_text:
        return "text/plain"
    return "application/problem+json" if error_format is problem else "application/json"


def _refused_field(error: HTTPException) -> tuple[str | None, str]:
    """Return which field the framework refuses, if it is one, and the words about it."""
    if isinstance(error.__cause__, SerializationException):
        return None, validation_messages.not_json("body", error.detail)
    if not isinstance(error, ValidationException) or not isinstance(error.extra, list):
        return None, error.detail
    refused = [_refused(item) for item in error.extra if isinstance(item, dict)]
    words = "; ".join(f"{field}: {expected}" for field, expected in refused)
    return refused[0][0] if len(refused) == 1 else None, words or error.detail


def _refused(item: dict[str, object]) -> tuple[str, str]:
    """Return a field's name and what was expected of it; ``body`` is a body as a whole."""
    key = str(item.get("key", _BODY))
    words = str(item["message"])
    if (missing := validation_messages.missing_field(words)) is not None:
        return missing if key == _BODY else f"{key}.{missing}", "is required"
    if words == _NO_BODY:
        words = "is required"
    elif words.startswith("Unsupported type:"):
        words = "expected a file"
    return "body" if key == _BODY else key, validation_messages.expectation(words)


def _internal(error: Exception) -> ErrorResponse:
    log.error("a request failed", exc_info=error)
    return ErrorResponse(HTTPStatus.INTERNAL_SERVER_ERROR, "internal", "internal error")
