"""Transport-independent errors that are reported to API clients.

Domain and application code raise these errors. `services.kit.http.error_responses` maps them to
HTTP responses.
"""


class RefusedError(Exception):
    """Base class of errors that reject a request with a message for the client.

    Args:
        message: Human-readable message that names the field and the expected value.
        code: Stable, machine-readable error code in kebab-case.
        field: API name of the invalid field, if any.
    """

    code = "refused"

    def __init__(self, message: str, *, code: str | None = None, field: str | None = None) -> None:
        super().__init__(message)
        self.message = message
        self.field = field
        if code is not None:
            self.code = code


class InvalidError(RefusedError):
    """The input failed validation."""

    code = "invalid"


class UnauthenticatedError(RefusedError):
    """The request has no valid credentials."""

    code = "unauthenticated"


class ForbiddenError(RefusedError):
    """The caller is authenticated but lacks permission for the operation."""

    code = "forbidden"


class NotFoundError(RefusedError):
    """The resource does not exist or is hidden from the caller."""

    code = "not-found"


class ConflictError(RefusedError):
    """The request conflicts with the current state of the resource."""

    code = "conflict"


class KeyReusedError(RefusedError):
    """The idempotency key was already used for a different request."""

    code = "key-reused"


class TooLargeError(RefusedError):
    """The request body exceeds the size limit."""

    code = "too-large"


class TooSlowError(RefusedError):
    """The request body did not arrive in time."""

    code = "too-slow"


class UnavailableError(RefusedError):
    """A dependency is unavailable. The request may succeed if it is retried later."""

    code = "unavailable"


class TooManyRequestsError(RefusedError):
    """The client exceeded a rate limit or a concurrency limit.

    Args:
        message: Human-readable error message.
        retry_after: Seconds that the client should wait before retrying.
        code: Error code that replaces the default.
    """

    code = "too-many-requests"

    def __init__(self, message: str, *, retry_after: int, code: str | None = None) -> None:
        super().__init__(message, code=code)
        self.retry_after = retry_after
