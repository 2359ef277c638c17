"""What can happen to a payment, and what the shop is told of it."""

import re
import time
import uuid
from typing import Final

from local.payments.store import Object, Store

MIN_SECONDS: Final = 30 * 60
MAX_SECONDS: Final = 24 * 3_600
# Clocks differ by some seconds.
LEEWAY_SECONDS: Final = 30
# What Stripe tells of a session on which slow money did not come is no different from before.
FAILED: Final = {"has_failed": True}
# Of one payment, in the minor unit. Stripe charges less than this in no currency, in most far more.
MIN_AMOUNT = 30
MAX_AMOUNT = 99_999_999
# Ours. Those of real payments look different, and are never called refunded here.
PAYMENT_ID: Final = re.compile(r"pi_[0-9a-f]{32}")


class RefusedError(Exception):
    """A call that the provider refuses.

    Args:
        message: why.
        code: as Stripe names it.
        status: of the response.
    """

    def __init__(self, message: str, *, code: str = "", status: int = 400) -> None:
        super().__init__(message)
        self.code = code
        self.status = status


class Sessions:
    """Checkout sessions and the payments that are made on them.

    Args:
        store: keeps them.
        address: the public address of their pages.
    """

    def __init__(self, store: Store, address: str) -> None:
        self._store = store
        self._address = address

    def create(self, wanted: Object) -> Object:
        """Return a new session."""
        now = int(time.time())
        lines = wanted["line_items"]
        expires = int(wanted.get("expires_at", now + MAX_SECONDS))
        least = MIN_SECONDS - LEEWAY_SECONDS
        most = MAX_SECONDS + LEEWAY_SECONDS
        if not least <= expires - now <= most:
            raise RefusedError("expires_at: expected 30 minutes to 24 hours from now")
        session_id = f"cs_test_{uuid.uuid4().hex}"
        prices = [(int(line["quantity"]), line["price_data"]) for line in lines]
        total = sum(count * int(price["unit_amount"]) for count, price in prices)
        if not MIN_AMOUNT <= total <= MAX_AMOUNT:
            raise RefusedError("The total is too small, or too large, for one payment")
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
            "url": f"{self._address}/{session_id}",
            **{key: wanted.get(key) for key in ("client_reference_id", "locale", "custom_text")},
            **{key: wanted.get(key) for key in ("metadata", "success_url", "cancel_url")},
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
        """Return a session, which ends by itself when its time is over."""
        session = self._store.get(session_id)
        if session is None or session["object"] != "checkout.session":
            raise RefusedError("No such checkout.session", code="resource_missing", status=404)
        if session["status"] == "open" and time.time() >= session["expires_at"]:
            return self._end(session)
        return session

    def expire(self, session_id: str) -> Object:
        """End an open session."""
        session = self.get(session_id)
        if session["status"] != "open":
            raise RefusedError(
                f"Only open sessions can be expired; this one is {session['status']}"
            )
        return self._end(session)

    def _end(self, session: Object) -> Object:
        ended = self._store.put({**session, "status": "expired"})
        self._store.tell("checkout.session.expired", ended)
        return ended

    def pay(self, session_id: str, *, late: bool = False) -> Object:
        """Take the money, once for two clicks; `late`: although the session has ended."""
        session = self.get(session_id)
        if session["status"] == "complete" or (session["status"] == "expired" and not late):
            return session
        return self._complete(session, "paid")

    def pay_slowly(self, session_id: str) -> Object:
        """Finish a session whose money comes, or does not, some days later."""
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
        self._store.tell("checkout.session.completed", changed)
        return changed

    def finish(self, session_id: str, *, comes: bool) -> Object:
        """Have slow money come, or not."""
        session = self.get(session_id)
        if session["status"] != "complete" or _is_decided(session):
            return session
        session = self._store.put({**session, **({"payment_status": "paid"} if comes else FAILED)})
        outcome = "succeeded" if comes else "failed"
        self._store.tell(f"checkout.session.async_payment_{outcome}", session)
        return session

    def refund(self, payment_id: str, amount: int | None = None) -> Object:
        """Pay money back, all that is left by default."""
        if self._is_forgotten(payment_id):
            return _refund(payment_id, amount)
        payment = self._payment(payment_id)
        if self.get(payment["session"])["payment_status"] != "paid":
            raise RefusedError("This payment has no successful charge to refund")
        left = payment["amount"] - payment["amount_refunded"]
        if left == 0:
            raise RefusedError("Charge has been refunded", code="charge_already_refunded")
        if not 0 < (amount or left) <= left:
            raise RefusedError(f"amount: expected at most what is left, {left}")
        refunded = payment["amount_refunded"] + (amount or left)
        refund = _refund(payment_id, amount or left) | {"currency": payment["currency"]}
        self._store.put({**payment, "amount_refunded": refunded, "last_refund": refund})
        self._store.tell("charge.refunded", self.charge(payment_id))
        return refund

    def fail_refund(self, payment_id: str) -> None:
        """Let the latest refund of a payment fail, as it does when the buyer's card is closed."""
        payment = self._payment(payment_id)
        if not (refund := payment.get("last_refund")):
            raise RefusedError("This payment has no refund that could fail")
        refunded = payment["amount_refunded"] - refund["amount"]
        self._store.put({**payment, "amount_refunded": refunded, "last_refund": None})
        failure = {"status": "failed", "failure_reason": "expired_or_canceled_card"}
        self._store.tell("refund.failed", {**refund, **failure, "metadata": payment["metadata"]})

    def payment_intent(self, payment_id: str) -> Object:
        """Return a payment, with whether its money has come, will not, or may yet."""
        session = self.get(self._payment(payment_id)["session"])
        unpaid = "requires_payment_method" if _is_decided(session) else "processing"
        status = "succeeded" if session["payment_status"] == "paid" else unpaid
        return {"id": payment_id, "object": "payment_intent", "status": status}

    def charges(self, payment_id: str) -> list[Object]:
        """Return the charges of a payment."""
        return [] if self._is_forgotten(payment_id) else [self.charge(payment_id)]

    def _is_forgotten(self, payment_id: str) -> bool:
        """Tell whether a payment went with an earlier pod; its refund would be owed for ever."""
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
        """Open a dispute, or have it won or lost by the shop; there is only one of a payment."""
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
        self._store.tell(f"charge.dispute.{event}", dispute)

    def _payment(self, payment_id: str) -> Object:
        payment = self._store.get(payment_id)
        if payment is None or payment["object"] != "payment_intent":
            raise RefusedError("No such payment_intent", code="resource_missing", status=404)
        return payment


def _refund(payment_id: str, amount: int | None) -> Object:
    made = {"id": f"re_{uuid.uuid4().hex}", "object": "refund", "status": "succeeded"}
    return {**made, "amount": amount, "payment_intent": payment_id}


def _is_decided(session: Object) -> bool:
    return session["payment_status"] == "paid" or "has_failed" in session
