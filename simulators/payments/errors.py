"""The errors of the simulated Stripe API."""


class InvalidRequestError(Exception):
    """The equivalent of Stripe's `invalid_request_error`.

    Args:
        message: Reason for rejecting the request.
        code: Stripe's error code.
        status: HTTP status of the response.
    """

    def __init__(self, message: str, *, code: str = "", status: int = 400) -> None:
        super().__init__(message)
        self.code = code
        self.status = status

    @property
    def body(self) -> dict[str, str]:
        """The `error` object of the response."""
        return {"type": "invalid_request_error", "message": str(self), "code": self.code}


class DeclinedError(InvalidRequestError):
    """A valid request that cannot be executed, for example because the balance is too low.

    Unlike a validation error, it is stored under the idempotency key and replayed, as at Stripe.
    """


class IdempotencyError(Exception):
    """An idempotency key was reused with different parameters."""
