"""Upgrade of a database file from release 0.1.0, which had no balance and no refund objects."""

from simulators.payments.sessions import SESSIONS, Sessions
from simulators.payments.store import Object, Store


def upgrade(store: Store) -> None:
    """Index old Checkout Sessions, and add their balance transactions with the current time."""
    sessions = Sessions(store, "")
    with store.transaction():
        for stripe_object in store.upgrade_schema():
            if stripe_object["object"] == "checkout.session":
                store.add_to_list(SESSIONS, stripe_object)
            elif stripe_object["object"] == "payment_intent":
                _upgrade_payment(store, sessions, stripe_object)


def _upgrade_payment(store: Store, sessions: Sessions, payment: Object) -> None:
    if "balance_transaction" in payment:  # The file was upgraded before a rollback.
        return
    store.put({**payment, "balance_transaction": None})
    if sessions.get(payment["session"])["payment_status"] != "paid":
        return
    sessions.charges.capture(payment["id"])
    # Release 0.1.0 stored the sum of the refunds and only the latest refund itself.
    latest = payment.get("last_refund")
    refunds = sessions.refunds
    if earlier := payment["amount_refunded"] - (latest["amount"] if latest else 0):
        refunds.debit(payment, refunds.build(payment["id"], earlier))
    if latest:
        refund = refunds.build(payment["id"], latest["amount"], payment["metadata"])
        refunds.debit(payment, {**refund, "id": latest["id"]})
    if dispute := payment["dispute"]:
        sessions.charges.withdraw(store.put(dispute))
        if dispute["status"] == "won":
            sessions.charges.reinstate(dispute)
