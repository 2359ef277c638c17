"""Simulated Checkout Sessions, and the outcomes that the checkout page offers."""

from typing import Final

from simulators.payments import parameters, session_rules
from simulators.payments.balance import Balance
from simulators.payments.charges import Charges, charge_of
from simulators.payments.errors import InvalidRequestError
from simulators.payments.refunds import Refunds
from simulators.payments.store import Object, Store

SESSIONS: Final = "sessions"
# Simulator-only flag: a Stripe session has no field that shows a failed delayed payment.
FAILED: Final = {"has_failed": True}
# Limits per payment, in minor units. 30 is Stripe's lowest minimum in any currency.
MIN_AMOUNT = 30
MAX_AMOUNT = 99_999_999
ENTERED_EMAIL: Final = "buyer@example.com"


class Sessions:
    """Checkout Sessions and their payments.

    Args:
        store: Storage for sessions, payments and webhook events.
        public_url: Base URL of the checkout pages.
        opening_balance: The platform's own funds in each currency, in minor units.
    """

    def __init__(self, store: Store, public_url: str, opening_balance: int = 0) -> None:
        self._store = store
        self.public_url = public_url
        self.balance = Balance(store, opening_balance)
        self.charges = Charges(store, self.balance)
        self.refunds = Refunds(store, self.balance)

    def create(self, params: Object) -> Object:
        """Create a Checkout Session from Stripe API parameters."""
        now = self._store.now()
        lines = parameters.required(params, "line_items")
        expires = session_rules.expiry(params, now)
        session_id = self._store.new_id("cs_test")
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
            "url": f"{self.public_url}/{session_id}",
            **{key: params.get(key) for key in ("client_reference_id", "locale", "custom_text")},
            **{key: params.get(key) for key in ("success_url", "cancel_url")},
            "metadata": session_rules.metadata(params),
            "customer_details": None,
            "customer_email": session_rules.customer_email(params),
            "payment_method_types": session_rules.payment_methods(params),
            "statement_descriptor_suffix": session_rules.statement_descriptor_suffix(params),
            "lines": [
                {
                    "name": price["product_data"]["name"],
                    "description": price["product_data"].get("description", ""),
                    "count": count,
                    "unit": price["unit_amount"],
                }
                for count, price in prices
            ],
        }
        self._store.add_to_list(SESSIONS, session)
        return self._store.put(session)

    def get(self, session_id: str) -> Object:
        """Return a Checkout Session, expiring it first if it is open and overdue."""
        session = self._store.require("checkout.session", session_id)
        if session["status"] == "open" and self._store.clock() >= session["expires_at"]:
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
        is_possible = session["status"] == "open" and allows_delayed_payment(session)
        return self._complete(session, "unpaid") if is_possible else session

    def _complete(self, session: Object, payment_status: str) -> Object:
        payment_id = self.charges.create(session)["id"]
        if payment_status == "paid":
            self.charges.capture(payment_id)
        paid: Object = {"status": "complete", "payment_status": payment_status}
        # Stripe's page asks for an address unless the session has one. The simulated page does not.
        paid["customer_details"] = {"email": session.get("customer_email") or ENTERED_EMAIL}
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
        if succeeded:
            self.charges.capture(session["payment_intent"])
        outcome = "succeeded" if succeeded else "failed"
        self._store.enqueue_event(f"checkout.session.async_payment_{outcome}", session)
        return session

    def refund(self, payment_id: str, amount: int | None = None) -> Object:
        """Refund `amount` minor units of a payment, by default the remaining balance."""
        return self.refunds.create(payment_id, amount)

    def fail_refund(self, payment_id: str) -> None:
        """Let the latest refund of a payment fail, as it does when the buyer's card is closed."""
        self.refunds.fail_latest(payment_id)

    def payment_intent(self, payment_id: str) -> Object:
        """Return a PaymentIntent whose status is derived from its Checkout Session."""
        session_id = self._payment(payment_id)["session"]
        if session_id is None:  # A test payment method was charged directly.
            return {"id": payment_id, "object": "payment_intent", "status": "succeeded"}
        session = self.get(session_id)
        unpaid = "requires_payment_method" if _is_decided(session) else "processing"
        status = "succeeded" if session["payment_status"] == "paid" else unpaid
        return {"id": payment_id, "object": "payment_intent", "status": status}

    def charge(self, payment_id: str) -> Object:
        """Return the one charge of a payment."""
        return charge_of(self._payment(payment_id))

    def dispute(self, payment_id: str, status: str) -> None:
        """Move a payment's dispute to a Stripe status. See `Charges.dispute`."""
        self.charges.dispute(payment_id, status)

    def _payment(self, payment_id: str) -> Object:
        return self._store.require("payment_intent", payment_id)


def allows_delayed_payment(session: Object) -> bool:
    """Return whether a Checkout Session offers a bank debit."""
    return session_rules.DELAYED_METHOD in session["payment_method_types"]


def _is_decided(session: Object) -> bool:
    return session["payment_status"] == "paid" or "has_failed" in session
