"""The platform's simulated balance in each currency, and its balance transactions."""

from typing import Final

from simulators.payments.errors import DeclinedError
from simulators.payments.store import Object, Store

# Each currency starts with a top-up of this many minor units. Without it, fees would leave too
# little to refund a lone payment, and payouts would fail after the simulator lost its state.
OPENING_BALANCE: Final = 100_000_000
TRANSACTIONS: Final = "balance_transactions"
BALANCES: Final = "balances"


class Balance:
    """The platform's funds. Unlike at Stripe, new funds are available immediately.

    Amounts are in minor units, and currencies are in lower case.

    Args:
        store: Storage for the balances and their transactions.
    """

    def __init__(self, store: Store) -> None:
        self._store = store

    def available(self, currency: str) -> int:
        """Return the balance in a currency. Disputes can make it negative."""
        return int(self._get(currency)["amount"])

    def _get(self, currency: str) -> Object:
        balance_id = f"balance_{currency}"
        if balance := self._store.get(balance_id):
            return balance
        empty = {
            "id": balance_id,
            "object": "balance_amount",
            "amount": 0,
            "currency": currency,
            "created": self._store.now(),
        }
        self._store.add_to_list(BALANCES, self._store.put(empty))
        self.top_up(OPENING_BALANCE, currency)
        return self._get(currency)

    def summary(self) -> Object:
        """Return Stripe's Balance object, with the currencies that have been used."""
        available = [
            {"amount": balance["amount"], "currency": balance["currency"]}
            for balance in self._store.list_objects(BALANCES)
        ]
        pending = [{**balance, "amount": 0} for balance in available]
        return {"object": "balance", "livemode": False, "available": available, "pending": pending}

    def require_funds(self, amount: int, currency: str) -> None:
        """Decline the request if the balance is lower than `amount`."""
        if self.available(currency) < amount:
            message = "You have insufficient available funds in your Stripe account"
            raise DeclinedError(message, code="balance_insufficient")

    def record(self, kind: str, source: Object, amount: int, fee: int = 0) -> str:
        """Change the balance by `amount` minus `fee`, and return the balance transaction's ID.

        Incoming funds pay the refunds that are waiting for them.

        Args:
            kind: Stripe's type of the balance transaction.
            source: The object that caused the change. It determines the currency.
            amount: Positive for incoming funds.
            fee: The provider's fee.
        """
        currency = source["currency"]
        balance = self._get(currency)
        now = self._store.now()
        transaction = {
            "id": self._store.new_id("txn"),
            "object": "balance_transaction",
            "type": kind,
            "source": source["id"],
            "amount": amount,
            "fee": fee,
            "net": amount - fee,
            "currency": currency,
            "status": "available",
            "created": now,
            "available_on": now,
        }
        self._store.add_to_list(TRANSACTIONS, self._store.put(transaction))
        self._store.put({**balance, "amount": balance["amount"] + amount - fee})
        if amount > fee:
            self._pay_waiting_refunds(currency)
        return str(transaction["id"])

    def top_up(self, amount: int, currency: str) -> Object:
        """Add funds from the platform's bank account."""
        topup = self._bank_movement("tu", "topup", amount, currency)
        transaction_id = self.record("topup", topup, amount)
        return self._store.put(
            {**topup, "status": "succeeded", "balance_transaction": transaction_id}
        )

    def pay_out(self, amount: int, currency: str) -> Object:
        """Send funds to the platform's bank account."""
        self.require_funds(amount, currency)
        payout = self._bank_movement("po", "payout", amount, currency)
        transaction_id = self.record("payout", payout, -amount)
        return self._store.put({**payout, "status": "paid", "balance_transaction": transaction_id})

    def _bank_movement(self, prefix: str, kind: str, amount: int, currency: str) -> Object:
        return {
            "id": self._store.new_id(prefix),
            "object": kind,
            "amount": amount,
            "currency": currency,
            "created": self._store.now(),
        }

    def debit_refund(self, refund: Object) -> Object:
        """Store a new refund as succeeded, or as pending if the balance is too low."""
        if self.available(refund["currency"]) >= refund["amount"]:
            return self._pay_refund(refund)
        self._store.add_to_list(_waiting_refunds(refund["currency"]), refund)
        pending = {"status": "pending", "pending_reason": "insufficient_funds"}
        return self._store.put({**refund, **pending})

    def undo_refund(self, refund: Object) -> str | None:
        """Return a failed refund's funds. Return the transaction ID, or None if it was pending."""
        if refund["status"] == "pending":
            self._store.remove_from_list(_waiting_refunds(refund["currency"]), refund["id"])
            self._pay_waiting_refunds(refund["currency"])
            return None
        return self.record("refund_failure", refund, refund["amount"])

    def _pay_refund(self, refund: Object) -> Object:
        transaction_id = self.record("refund", refund, -refund["amount"])
        paid = {"status": "succeeded", "balance_transaction": transaction_id}
        return self._store.put({**refund, **paid, "pending_reason": None})

    def _pay_waiting_refunds(self, currency: str) -> None:
        """Pay pending refunds in the order of their creation, while the funds last."""
        waiting = _waiting_refunds(currency)
        while refund := self._store.oldest(waiting):
            if refund["amount"] > self.available(currency):
                return
            self._store.remove_from_list(waiting, refund["id"])
            self._store.enqueue_event("refund.updated", self._pay_refund(refund))


def _waiting_refunds(currency: str) -> str:
    return f"waiting_refunds:{currency}"
