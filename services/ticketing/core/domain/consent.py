"""The checkbox with which an organizer asks a buyer for consent to its emails (ADR 125)."""

import msgspec


class ConsentRequest(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One organizer's checkbox, as the buyer saw it."""

    organization_id: str
    language: str
    wording: str
