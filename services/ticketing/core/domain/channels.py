"""The channel of an order: how its tickets were issued (ADR 131).

Channels are plain strings, so that this release can read the channels that a later one adds.
"""

from typing import Final

from services.ticketing.core.domain.orders import Order

ONLINE: Final = "online"
DOOR: Final = "door"
GUEST_LIST: Final = "guest-list"
IMPORTED: Final = "imported"


def channel_of(order: Order) -> str:
    """Return the channel of an order. Complimentary tickets belong to the guest list."""
    return GUEST_LIST if order.guest else order.channel or ONLINE
