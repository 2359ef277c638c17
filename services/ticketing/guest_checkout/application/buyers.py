"""Opens and claims the orders of guest buyers (ADR 81)."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import ForbiddenError
from services.contracts.guest_buyers import GuestBuyerContact, order_id_of
from services.contracts.messages import DELETED_USER_ID, OrderClaimed
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Replica, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Events, GuestAudience, GuestHoldings, Orders
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.orders import Order
from services.ticketing.guest_checkout import domain
from services.ticketing.guest_checkout.application.addresses import GuestAddresses
from services.ticketing.guest_checkout.application.authenticator import CHECKOUT_CLIENT
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.guest_checkout.domain import ConfirmedAddress
from services.ticketing.guest_checkout.storage import MongoGuestBuyerOrders

# One request claims at most this many orders. The next request continues.
MAX_CLAIMED = 100
CLAIMED_ORDERS = Counter(
    "eventonight_claimed_orders_total", "Orders of guest buyers that accounts took over."
)


@dataclass(frozen=True, kw_only=True)
class GuestBuyerUseCases:
    """Limits depend on the buyer's mailbox, but access always depends on the exact address."""

    addresses: GuestAddresses
    events: Events
    users: Replica[User]
    orders: Orders
    guest_buyer_orders: MongoGuestBuyerOrders
    order_writer: OrderWriter
    revoked_links: Revocations
    audience: GuestAudience
    secrets: GuestSecrets
    transaction: Transaction
    holdings: Sequence[GuestHoldings] = ()
    clock: Clock = utc_now

    def authenticate(self, guest_token: str) -> ConfirmedAddress:
        """Return the address that a guest token proves, or raise `UnauthenticatedError`."""
        return self.secrets.confirmed_address(guest_token, self.clock())

    def token(self, order: Order) -> str:
        """Return the secret that opens a guest buyer's order."""
        generation = order.guest_buyer.link_generation if order.guest_buyer else 0
        return self.secrets.order_token(order.id, generation)

    async def list_orders(self, address: ConfirmedAddress, window: Window) -> Sequence[Order]:
        """Return up to one more than a page of an address's unclaimed orders, newest first."""
        return await self.guest_buyer_orders.list_by_email(address.email, window)

    async def own_order(self, caller: Identity) -> Order:
        """Return the order of the caller's order token.

        Raises:
            ForbiddenError: the caller has no order token.
        """
        order = await self.orders.get(order_id_of(caller.as_user()))
        if order is None or order.buyer_id != caller.user_id:
            raise ForbiddenError("Authorization: expected the token of a guest buyer's link")
        return order

    async def placed_order(self, caller: Identity) -> Order:
        """Return the order of the caller's checkout token.

        Raises:
            ForbiddenError: the caller has another token, such as the one in the emailed link.
        """
        if caller.client != CHECKOUT_CLIENT:
            raise ForbiddenError("Authorization: expected the order token of the checkout")
        return await self.own_order(caller)

    def exchange_return_token(self, token: str) -> str:
        """Return the checkout token for a return token, or raise `InvalidError`."""
        return self.secrets.exchange_return_token(token, self.clock())

    async def contact(self, order_id: str) -> GuestBuyerContact | None:
        """Return the recipient of the emails about an order, or None if there is none."""
        order = await self.orders.get(order_id)
        if order is None or order.user_id == DELETED_USER_ID:
            return None
        if order.guest_buyer is None:
            return GuestBuyerContact(account_id=order.user_id)
        if not domain.has_recipient(order):
            return None
        return GuestBuyerContact(
            email=order.guest_buyer.email, language=order.checkout.language, token=self.token(order)
        )

    async def claim(self, caller: Identity) -> int:
        """Move the orders of the caller's verified address to the account, and return their number.

        Unpaid orders are left, or claiming would reset the limit on unpaid tickets. So are orders
        whose address may be mistyped, because it was neither confirmed nor approved.

        Raises:
            ForbiddenError: the caller is a service account.
        """
        user_id = caller.as_user()
        email = caller.verified_email
        if email is None:
            return 0
        await self.audience.claim(email, user_id)
        count = 0
        for order_id in await self.guest_buyer_orders.claimable_ids(email, MAX_CLAIMED):
            count += await self.transaction(partial(self._claim, order_id, user_id, email))
        CLAIMED_ORDERS.inc(count)
        return count

    async def _claim(self, order_id: str, user_id: str, email: str) -> bool:
        order = await self.orders.get(order_id)
        if order is None or order.guest_buyer is None or order.guest_buyer.email != email:
            return False
        if await self.users.is_deleted(user_id):
            return False
        event = await self.events.get(order.event_id)
        message = OrderClaimed(
            order_id=order.id,
            order_number=order.number,
            user_id=user_id,
            event_id=order.event_id,
            event_name=order.checkout.title,
            creator_id=event.creator_id if event else None,
        )
        confirmed = await self.addresses.confirmed(order)
        changed = replace(domain.claimed(confirmed, user_id), version=order.version + 1)
        messages = [message] if holders.has_tickets(changed, user_id) else []
        await self.revoked_links.add(f"{order.id}:{order.guest_buyer.link_generation}")
        await self.order_writer.write(order, changed, *messages)
        for holding in self.holdings:
            await holding.claim(order.buyer_id, user_id)
        return True

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Invalidate the links that a claim or a reissue revoked after a restore's target."""
        async for subject in self.revoked_links.restored():
            order_id, _separator, generation = subject.rpartition(":")
            await self.transaction(partial(self._revoke_link, order_id, int(generation)))

    async def _revoke_link(self, order_id: str, generation: int) -> None:
        order = await self.orders.get(order_id)
        if order and order.guest_buyer and order.guest_buyer.link_generation <= generation:
            buyer = replace(order.guest_buyer, link_generation=generation + 1)
            changed = replace(order, guest_buyer=buyer, version=order.version + 1)
            await self.order_writer.write(order, changed)
