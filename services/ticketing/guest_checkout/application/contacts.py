"""Finds the recipients of the emails to guest buyers."""

from dataclasses import dataclass

from services.contracts.guest_buyers import GuestBuyerContact, is_order
from services.ticketing.guest_checkout.application.buyers import GuestBuyerUseCases
from services.ticketing.guest_checkout.application.links import GuestLinkUseCases


@dataclass(frozen=True, kw_only=True)
class GuestContacts:
    """Finds the recipient of an order or of another link."""

    buyers: GuestBuyerUseCases
    links: GuestLinkUseCases

    async def get(self, link_id: str) -> GuestBuyerContact | None:
        """Return the current recipient, or None if there is none."""
        return await (self.buyers if is_order(link_id) else self.links).contact(link_id)
