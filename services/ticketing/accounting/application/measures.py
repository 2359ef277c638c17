"""Applies moderation measures to open checkouts and pending payouts (ADR 76)."""

from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.messages import RestrictionUpdated
from services.contracts.moderation import MeasureType, TargetType
from services.kit.storage.ports import Replica, Restrictions
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain.events import User

STOP_SALES = frozenset({MeasureType.STOP_SALES, MeasureType.HIDE, MeasureType.SUSPEND})


@dataclass(frozen=True, kw_only=True)
class MeasureUseCases:
    """Stores measures, and updates the background work that they affect."""

    events: Events
    users: Replica[User]
    orders: Orders
    sellers: MongoSellers
    settlements: MongoSettlements
    restrictions: Restrictions

    async def apply(self, message: RestrictionUpdated, version: int) -> None:
        """Apply a target's measures, in the caller's transaction.

        Waking a settlement resumes its payout after a hold. The write also conflicts with a
        concurrent payout transaction, which is then retried and reads the new hold.
        """
        await self.restrictions.apply(message, version)
        if message.target_type not in {TargetType.EVENT, TargetType.PROFILE}:
            return
        target_id = message.target_id
        # The message can be outdated, so the stored measures decide.
        measures = await self.restrictions.measures(TargetType(message.target_type), target_id)
        if message.target_type == TargetType.EVENT:
            event_ids = [target_id]
            await self.settlements.wake(target_id)
        else:
            event_ids = list(await self.events.published_ids([target_id]))
            await self._set_payout_hold(target_id, is_held=MeasureType.HOLD_PAYOUTS in measures)
            if MeasureType.SUSPEND in measures:
                await self._remember_mailbox(target_id)
        if measures & STOP_SALES:
            await self.orders.expire_holds(*event_ids)

    async def _remember_mailbox(self, user_id: str) -> None:
        """Make a suspended account recognizable in the review queue, even if it never sold."""
        if user := await self.users.get(user_id):
            seller = await self.sellers.get_or_create(user_id)
            await self.sellers.save(seller.with_link_keys(user))

    async def _set_payout_hold(self, user_id: str, *, is_held: bool) -> None:
        """Copy an account's payout hold to its seller, which outlives the account."""
        seller = await self.sellers.find_including_deleted(user_id)
        if seller is None and is_held and not await self.users.is_deleted(user_id):
            seller = await self.sellers.get_or_create(user_id)
        if seller is not None and seller.has_payout_hold != is_held:
            await self.sellers.save(replace(seller, has_payout_hold=is_held))
            await self.settlements.wake_unpaid(seller.id)
