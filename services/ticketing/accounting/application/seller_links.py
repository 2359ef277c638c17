"""Links a seller under review to suspended and indebted accounts, also deleted ones (ADR 96)."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from services.kit.storage.ports import Replica, Restrictions, Transaction
from services.ticketing.accounting.domain import identities
from services.ticketing.accounting.domain.sellers import Seller, user_digest
from services.ticketing.accounting.storage.debts import MongoDebts
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.core.domain.events import User


class Link(NamedTuple):
    """Another account, and what it has in common with a seller."""

    seller: Seller
    name: str
    is_suspended: bool
    matches: Sequence[identities.LinkKind]


@dataclass(frozen=True, kw_only=True)
class SellerLinks:
    """Stores and compares link keys."""

    sellers: MongoSellers
    debts: MongoDebts
    users: Replica[User]
    restrictions: Restrictions
    transaction: Transaction

    async def prepare(self) -> None:
        """Store the keys of the sellers that are from release 0.2.0."""
        async for seller in self.sellers.iter_without_link_keys():
            await self.transaction(partial(self._store, seller.id))

    async def _store(self, seller_id: str) -> None:
        seller = await self.sellers.get(seller_id)
        await self.sellers.save(seller.with_link_keys(User()))

    async def find(self, seller: Seller) -> Sequence[Link]:
        """Return the suspended or indebted accounts that have a key in common with a seller."""
        suspended_ids = self.restrictions.active.suspended_users
        others = await self.debts.linked_sellers(seller, suspended_ids)
        if not others:
            return ()
        digests = {user_digest(user_id) for user_id in suspended_ids}
        users = await self.users.get_many([other.user_id for other in others])
        keys = {*seller.link_keys, *seller.identity_keys}
        return [
            Link(
                other,
                name=users.get(other.user_id, User()).name,
                is_suspended=other.user_id in suspended_ids or other.deleted_user_digest in digests,
                matches=identities.shared_link_kinds(
                    keys, {*other.link_keys, *other.identity_keys}
                ),
            )
            for other in others
        ]
