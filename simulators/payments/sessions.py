"""Simulated Checkout Sessions, payments, refunds and disputes, with their webhook events."""

import re
import time
import uuid
from typing import Final

from simulators.payments.store import Object, Store

MIN_SECONDS: Final = 30 * 60
MAX_SECONDS: Final = 24 * 3_600
# Tolerance for clock skew between the caller and the simulator.
LEEWAY_SECONDS: Final = 30
# Simulator-only flag: a Stripe session has no field that shows a failed delayed payment.
FAILED: Final = {"has_failed": True}
# Limits per payment, in minor units. 30 is Stripe's lowest minimum in any currency.
MIN_AMOUNT = 30
MAX_AMOUNT = 99_999_999
# Matches only simulated payment IDs, so a real Stripe payment is never reported as refunded.
PAYMENT_ID: Final = re.compile(r"pi_[0-9a-f]{32}")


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


class Sessions:
    """Checkout Sessions and their payments.

    Args:
        store: Storage for sessions, payments and webhook events.
        public_url: Base URL of the checkout pages.
    """

    def __init__(self, store: Store, public_url: str) -> None:
        self._store = store
        self._public_url = public_url

    def create(self, params: Object) -> Object:
        """Create a Checkout Session from Stripe API parameters."""
        now = int(time.time())
        lines = params["line_items"]
        expires = int(params.get("expires_at", now + MAX_SECONDS))
        min_seconds = MIN_SECONDS - LEEWAY_SECONDS
        max_seconds = MAX_SECONDS + LEEWAY_SECONDS
        if not min_seconds <= expires - now <= max_seconds:
            raise InvalidRequestError("expires_at: expected 30 minutes to 24 hours from now")
        session_id = f"cs_test_{uuid.uuid4().hex}"
        prices = [(int(line["quantity"]), line["price_data"]) for line in lines]
        total = sum(count * int(price["unit_amount"]) for count, price in prices)
        if not MIN_AMOUNT <= total <= MAX_AMOUNT:
            raise InvalidRequestError("The total is too small, or too large, for one payment")
        session = {
            "id": session_id,
            "object": "checkout.session",
            "livemode": False,
            "mode": "payment",
            "status": "open",
            "payment_status": "unpaid",
            "payment_intent": None,
            "amount_total": total,
            "currency": prices[0][1]["currency"],
            "created": now,
            "expires_at": expires,
            "url": f"{self._public_url}/{session_id}",
            **{key: params.get(key) for key in ("client_reference_id", "locale", "custom_text")},
            **{key: params.get(key) for key in ("metadata", "success_url", "cancel_url")},
            "lines": [
                {
                    "name": price["product_data"]["name"],
                    "count": count,
                    "unit": price["unit_amount"],
                }
                for count, price in prices
            ],
        }
        return self._store.put(session)

    def get(self, session_id: str) -> Object:
        """Return a Checkout Session, expiring it first if it is open and overdue."""
        session = self._store.get(session_id)
        if session is None or session["object"] != "checkout.session":
            raise InvalidRequestError(
                "No such checkout.session", code="resource_missing", status=404
            )
        if session["status"] == "open" and time.time() >= session["expires_at"]:
            return self._mark_expired(session)
        return session

    def expire(self, session_id: str) -> Object:
        """Expire an open Checkout Session."""
        session = self.get(session_id)
        if session["status"] != "open":
            raise InvalidRequestError(
                f"Only open sessions can be expired; this one is {session['status']}"
            )
        return self._mark_expired(session)

    def _mark_expired(self, session: Object) -> Object:
        expired = self._store.put({**session, "status": "expired"})
        self._store.enqueue_event("checkout.session.expired", expired)
        return expired

    def pay(self, session_id: str, *, late: bool = False) -> Object:
        """Pay a Checkout Session, idempotently. With `late`, pay it even if it has expired."""
        session = self.get(session_id)
        if session["status"] == "complete" or (session["status"] == "expired" and not late):
            return session
        return self._complete(session, "paid")

    def pay_slowly(self, session_id: str) -> Object:
        """Complete a Checkout Session with a delayed payment method, leaving it unpaid."""
        session = self.get(session_id)
        return self._complete(session, "unpaid") if session["status"] == "open" else session

    def _complete(self, session: Object, payment_status: str) -> Object:
        payment_id = f"pi_{uuid.uuid4().hex}"
        payment = {
            "id": payment_id,
            "object": "payment_intent",
            "charge": f"ch_{uuid.uuid4().hex}",
            "amount": session["amount_total"],
            "amount_refunded": 0,
            "currency": session["currency"],
            "metadata": session["metadata"],
            "session": session["id"],
            "dispute": None,
        }
        self._store.put(payment)
        paid = {"status": "complete", "payment_status": payment_status}
        changed = self._store.put({**session, **paid, "payment_intent": payment_id})
        self._store.enqueue_event("checkout.session.completed", changed)
        return changed

    def finish(self, session_id: str, *, succeeded: bool) -> Object:
        """Settle a delayed payment as succeeded or failed."""
        session = self.get(session_id)
        if session["status"] != "complete" or _is_decided(session):
            return session
        session = self._store.put(
            {**session, **({"payment_status": "paid"} if succeeded else FAILED)}
        )
        outcome = "succeeded" if succeeded else "failed"
        self._store.enqueue_event(f"checkout.session.async_payment_{outcome}", session)
        return session

    def refund(self, payment_id: str, amount: int | None = None) -> Object:
        """Refund `amount` minor units of a payment, by default the remaining balance."""
        if self._is_lost(payment_id):
            return _refund(payment_id, amount)
        payment = self._payment(payment_id)
        if self.get(payment["session"])["payment_status"] != "paid":
            raise InvalidRequestError("This payment has no successful charge to refund")
        remaining = payment["amount"] - payment["amount_refunded"]
        if remaining == 0:
            raise InvalidRequestError("Charge has been refunded", code="charge_already_refunded")
        if not 0 < (amount or remaining) <= remaining:
            raise InvalidRequestError(f"amount: expected at most what is left, {remaining}")
        refunded = payment["amount_refunded"] + (amount or remaining)
        refund = _refund(payment_id, amount or remaining) | {"currency": payment["currency"]}
        self._store.put({**payment, "amount_refunded": refunded, "last_refund": refund})
        self._store.enqueue_event("charge.refunded", self.charge(payment_id))
        return refund

    def fail_refund(self, payment_id: str) -> None:
        """Let the latest refund of a payment fail, as it does when the buyer's card is closed."""
        payment = self._payment(payment_id)
        if not (refund := payment.get("last_refund")):
            raise InvalidRequestError("This payment has no refund that could fail")
        refunded = payment["amount_refunded"] - refund["amount"]
        self._store.put({**payment, "amount_refunded": refunded, "last_refund": None})
        failure = {"status": "failed", "failure_reason": "expired_or_canceled_card"}
        self._store.enqueue_event(
            "refund.failed", {**refund, **failure, "metadata": payment["metadata"]}
        )

    def payment_intent(self, payment_id: str) -> Object:
        """Return a PaymentIntent whose status is derived from its Checkout Session."""
        session = self.get(self._payment(payment_id)["session"])
        unpaid = "requires_payment_method" if _is_decided(session) else "processing"
        status = "succeeded" if session["payment_status"] == "paid" else unpaid
        return {"id": payment_id, "object": "payment_intent", "status": status}

    def charges(self, payment_id: str) -> list[Object]:
        """Return the charges of a payment."""
        return [] if self._is_lost(payment_id) else [self.charge(payment_id)]

    def _is_lost(self, payment_id: str) -> bool:
        """Return whether a simulated payment was lost when the simulator's pod was replaced.

        Refunds of such payments succeed, because ticketing would otherwise retry them forever.
        """
        return bool(PAYMENT_ID.fullmatch(payment_id)) and self._store.get(payment_id) is None

    def charge(self, payment_id: str) -> Object:
        """Return the one charge of a payment."""
        payment = self._payment(payment_id)
        return {
            "id": payment["charge"],
            "object": "charge",
            "payment_intent": payment_id,
            "amount": payment["amount"],
            "amount_refunded": payment["amount_refunded"],
            "currency": payment["currency"],
            "metadata": payment["metadata"],
        }

    def dispute(self, payment_id: str, status: str) -> None:
        """Open a payment's dispute, or close it as won or lost. A closed dispute cannot change."""
        payment = self._payment(payment_id)
        if payment["dispute"] and payment["dispute"]["status"] in {"won", "lost"}:
            return
        dispute = payment["dispute"] or {
            "id": f"dp_{uuid.uuid4().hex}",
            "object": "dispute",
            "charge": payment["charge"],
            "payment_intent": payment_id,
            "amount": payment["amount"],
            "currency": payment["currency"],
        }
        dispute = {**dispute, "status": status}
        self._store.put({**payment, "dispute": dispute})
        event = "closed" if status in {"won", "lost"} else "created"
        self._store.enqueue_event(f"charge.dispute.{event}", dispute)

    def _payment(self, payment_id: str) -> Object:
        payment = self._store.get(payment_id)
        if payment is None or payment["object"] != "payment_intent":
            raise InvalidRequestError("No such payment_intent", code="resource_missing", status=404)
        return payment


def _refund(payment_id: str, amount: int | None) -> Object:
    refund = {"id": f"re_{uuid.uuid4().hex}", "object": "refund", "status": "succeeded"}
    return {**refund, "amount": amount, "payment_intent": payment_id}


def _is_decided(session: Object) -> bool:
    return session["payment_status"] == "paid" or "has_failed" in session
