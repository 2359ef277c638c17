"""Selects the sentences that explain refunds, disputes and payouts in emails."""

from collections.abc import Mapping
from typing import Any, Final

from services.notifications.application.translations import TEXTS
from services.notifications.domain import PAYOUT, Kind

_FIXED_SENTENCES: Final[Mapping[Kind, str]] = {
    "order-confirmed": "money.receipt",
    "payment-failed": "money.not-charged",
    "refund-failed": "money.refund-failed",
    "event-changed": "money.event-changed",
    # This email also reaches users who only received a ticket by transfer.
    "event-cancelled": "money.event-cancelled",
}


def sentence_keys(kind: Kind, metadata: Mapping[str, Any], *, is_before_payout: bool) -> list[str]:
    """Return the keys of the texts that explain what happens to the money, in reading order."""
    # Ticketing announces a refund before it decides whether to hold it (ADR 87).
    is_certain = is_before_payout or metadata.get("outcome") == "released"
    refund_key = "money.refund" if is_certain else "money.refund-may-be-held"
    if kind == "order-refunded":
        return _refund_sentence_keys(metadata, refund_key)
    if kind == PAYOUT:
        payout = f"money.payout.{payout_outcome(metadata)}"
        is_netted = metadata["outcome"] == "sent" and metadata["netted"] > 0
        return ["money.netted", payout] if is_netted else [payout]
    if kind == "payment-disputed":
        state = metadata.get("outcome") or "open"
        is_won_for_payer = state == "won" and not metadata.get("isOrganizer")
        keys = ["money.dispute.won-payer" if is_won_for_payer else f"money.dispute.{state}"]
        if state == "open" and metadata.get("isOrganizer"):
            keys.append("money.dispute.respond")
        if metadata.get("amount") and not metadata.get("isOrganizer"):
            keys.append(refund_key)
        return [key for key in keys if TEXTS.has(key)]
    if kind == "tickets-refunded" and metadata.get("amount"):
        return ["money.provider-refund"]
    return [_FIXED_SENTENCES[kind]] if kind in _FIXED_SENTENCES else []


def _refund_sentence_keys(metadata: Mapping[str, Any], refund_key: str) -> list[str]:
    if metadata.get("reason") == "bank-transfer":
        return ["money.bank-refund"]
    if metadata.get("reason") == "no-show" and metadata.get("retained"):
        return ["money.refund-reason.no-show", "money.retained-deposit"]
    keys = []
    if metadata.get("awaitsDispute") and metadata.get("amount"):
        keys.append("money.refund-awaits-dispute")
    elif "amount" in metadata:
        keys.append(refund_key if metadata["amount"] else "money.nothing-to-refund")
    if metadata.get("retained"):
        is_resale = metadata.get("reason") == "resold"
        keys.append("money.retained-after-resale" if is_resale else "money.retained")
    if metadata.get("redeemed"):
        keys.append("money.redeemed")
    reason = f"money.refund-reason.{metadata.get('reason')}"
    if TEXTS.has(reason):
        keys.append(reason)
    return keys


def payout_outcome(metadata: Mapping[str, Any]) -> str:
    """Return the outcome that selects a payout's texts: "offset" if a debt reduced it to 0."""
    outcome: str = metadata["outcome"]
    return "offset" if outcome == "sent" and not metadata["amount"] else outcome
