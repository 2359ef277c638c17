"""Stripe's rules for the parameters of a Checkout Session."""

import re
from typing import Final

from simulators.payments.errors import InvalidRequestError
from simulators.payments.store import Object

MIN_SECONDS: Final = 30 * 60
MAX_SECONDS: Final = 24 * 3_600
DELAYED_METHOD: Final = "sepa_debit"
# The payment methods that are enabled in the simulated dashboard.
METHODS: Final = ("card", DELAYED_METHOD)
# A descriptor has 22 characters. The account's prefix takes up to 10, and the separator takes 2.
MAX_SUFFIX: Final = 10
MAX_METADATA_KEYS: Final = 50
MAX_KEY_LENGTH: Final = 40
MAX_VALUE_LENGTH: Final = 500


def expiry(params: Object, now: int) -> int:
    """Return `expires_at`, which must be 30 minutes to 24 hours after the session's creation.

    See https://docs.stripe.com/api/checkout/sessions/create.
    """
    expires_at = int(params.get("expires_at", now + MAX_SECONDS))
    if not MIN_SECONDS <= expires_at - now <= MAX_SECONDS:
        message = "expires_at: expected 30 minutes to 24 hours from now"
        raise InvalidRequestError(message, param="expires_at")
    return expires_at


def payment_methods(params: Object) -> list[str]:
    """Return the enabled payment methods that the session allows and does not exclude.

    See https://docs.stripe.com/payments/payment-methods/dynamic-payment-methods.
    """
    allowed = params.get("allowed_payment_method_types", METHODS)
    excluded = params.get("excluded_payment_method_types", ())
    return [method for method in METHODS if method in allowed and method not in excluded]


def metadata(params: Object) -> dict[str, str]:
    """Return `metadata` without its empty values. See https://docs.stripe.com/api/metadata."""
    values: Object = params.get("metadata") or {}
    is_valid = len(values) <= MAX_METADATA_KEYS and all(
        len(key) <= MAX_KEY_LENGTH and isinstance(value, str) and len(value) <= MAX_VALUE_LENGTH
        for key, value in values.items()
    )
    if not is_valid:
        message = "metadata: expected up to 50 keys of 40 characters, with strings of up to 500"
        raise InvalidRequestError(message, param="metadata")
    return {key: value for key, value in values.items() if value}


def customer_email(params: Object) -> str | None:
    """Return `customer_email`. See `email_invalid` in https://docs.stripe.com/error-codes."""
    email: str | None = params.get("customer_email")
    if email is not None and not re.fullmatch(r"[^@\s]+@[^@\s.]+(\.[^@\s.]+)+", email):
        message = "Invalid email address"
        raise InvalidRequestError(message, code="email_invalid", param="customer_email")
    return email


def statement_descriptor_suffix(params: Object) -> str | None:
    """Return the text that follows the account's prefix on a card statement.

    See https://docs.stripe.com/get-started/account/statement-descriptors.
    """
    intent = params.get("payment_intent_data", {})
    if "statement_descriptor" in intent:
        raise InvalidRequestError("statement_descriptor: is not supported for card payments")
    suffix: str | None = intent.get("statement_descriptor_suffix")
    if suffix is None:
        return None
    has_letter = re.search("[A-Za-z]", suffix)
    has_forbidden = re.search(r"""[<>\\'"*]|[^ -~]""", suffix)
    if len(suffix) > MAX_SUFFIX or has_forbidden or not has_letter:
        message = f"statement_descriptor_suffix: expected up to {MAX_SUFFIX} Latin characters"
        raise InvalidRequestError(f"{message}, including a letter")
    return suffix
