"""A helper for asserting on the field and message of a client error."""

from collections.abc import Callable

import pytest

from services.contracts.errors import RefusedError


def raised_error(call: Callable[[], object]) -> tuple[str | None, str]:
    """Assert that `call` raises `RefusedError`, and return the error's field and message."""
    with pytest.raises(RefusedError) as caught:
        call()
    return caught.value.field, caught.value.message
