"""Pauses payouts after a change of the payout details, so that an owner can object (ADR 98)."""

import uuid
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import ForbiddenError
from services.contracts.messages import ActionAudited
from services.contracts.security import OBJECTION_GRACE, NoticeKind
from services.kit import audit, security_notices
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica, Transaction
from services.ticketing.accounting.domain import identities
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.gateways.stripe_recovery import StripeRecovery
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.application.upgrade import Upgrade
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.fees import PaymentSettings


@dataclass(frozen=True, kw_only=True)
class PayoutGuard:
    """Protects the destination of payouts. `provider` is None unless payouts use Connect."""

    sellers: MongoSellers
    settlements: MongoSettlements
    users: Replica[User]
    provider: StripeRecovery | None
    payment_settings: PaymentSettings
    upgrade: Upgrade
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    def check_caller(self, caller: Identity) -> None:
        """Check that the caller has authenticated strongly enough to control payouts.

        Raises:
            ForbiddenError: the second factor or the step-up token is missing.
        """
        if self.payment_settings.requires_second_factor and not caller.has_second_factor:
            message = "set up a second factor and sign in with it to manage payouts"
            raise ForbiddenError(message, code="second-factor-required")
        caller.check_step_up()

    async def save_change(
        self, before: Seller, after: Seller, kind: NoticeKind, actor_id: str | None = None
    ) -> Seller:
        """Store new payout details, pause payouts and notify the owners, in the transaction."""
        deadline = None
        if period := self.payment_settings.objection_period:
            now = self.clock()
            deadline = now + period
            after = after.paused(before, now, until=deadline + OBJECTION_GRACE)
            if not after.user_id:  # A deleted organization has no owner who could object.
                after = after.with_objection()
        await self._save(after)
        if after.user_id:
            await security_notices.request(
                self.outbox, kind, after.user_id, actor_id=actor_id, objection_deadline=deadline
            )
        return after

    async def _save(self, seller: Seller) -> None:
        await self.sellers.save(seller)
        if seller.is_paused(self.clock()):
            await self.upgrade.block_rollback("payout pause")
        # This write conflicts with a concurrent payout, whose retry then reads the pause.
        await self.settlements.wake_unpaid(seller.id)

    async def check_bank_accounts(self, seller: Seller, *, before_link: bool = False) -> Seller:
        """Fetch a seller's bank accounts, and treat a new one as a change of the payout details.

        Args:
            seller: the seller, with its current account state.
            before_link: a link to the provider's pages follows. If the provider does not reveal
                the bank accounts, that link counts as a change.

        Raises:
            UnavailableError: the provider is unavailable.
        """
        if self.provider is None or seller.account_state not in {"active", "restricted"}:
            return seller
        fingerprints = await self.provider.bank_fingerprints(seller.account_id)
        is_unknown = before_link and not fingerprints
        keys = identities.bank_keys([uuid.uuid4().hex] if is_unknown else fingerprints)
        if not keys or keys == set(seller.bank_keys or ()):
            return seller

        async def work() -> Seller:
            stored = await self.sellers.get(seller.id)
            if stored.account_id != seller.account_id:
                return stored
            changed = stored.with_bank_keys(keys)
            if stored.bank_keys not in {None, changed.bank_keys} and not is_unknown:
                # The provider does not reveal who made the change, so the entry has no actor.
                entry = ActionAudited(
                    organization_id=stored.user_id or None,
                    action="seller.change-bank-account",
                    target_id=stored.user_id or stored.id,
                )
                await audit.record(self.outbox, entry)
            # Release 0.2.0 stored no bank accounts, so the first ones that are seen are trusted.
            is_trusted = stored.bank_keys is None or keys.issubset(stored.bank_keys)
            if is_trusted and not is_unknown:
                await self._save(changed)
                return changed
            return await self.save_change(stored, changed, NoticeKind.BANK_ACCOUNT_CHANGED)

        return await self.transaction(work)

    async def apply_objection(self, user_id: str) -> None:
        """Undo every change of the current pause as far as possible, in the transaction."""
        seller = await self.sellers.find_including_deleted(user_id)
        if seller is not None:
            user = await self.users.get(user_id) or User()
            await self._save(seller.with_objection().with_approval_restored(user, self.clock()))

    async def resume(self, caller: Identity, seller_id: str) -> None:
        """End a pause on an administrator's request. This is idempotent.

        Raises:
            ForbiddenError: the step-up token is missing.
        """
        caller.check_step_up()

        async def work() -> None:
            seller = await self.sellers.get(seller_id)
            if not seller.is_paused(self.clock()):
                return
            await self._save(seller.resumed(self.clock()))
            await audit.record_admin_action(
                self.outbox,
                caller,
                "seller.resume-payouts",
                seller.user_id or seller.id,
                owner_id=seller.user_id or None,
            )
            if seller.user_id:
                await security_notices.request(
                    self.outbox, NoticeKind.PAYOUTS_RESUMED, seller.user_id
                )

        await self.transaction(work)

    async def restart_pauses(self, restore: Restore, report: Report) -> None:
        """Ask the owners again, because a restore can lose an objection."""

        async def work(seller_id: str) -> None:
            seller = await self.sellers.get(seller_id)
            # The pause can have expired during the outage. It must keep its earlier details.
            pause = seller.pause and replace(seller.pause, ends_at=self.clock() + OBJECTION_GRACE)
            running = replace(seller, pause=pause)
            await self.save_change(running, running, NoticeKind.PAYOUT_CHANGE_RESTORED)

        for seller_id in await self.sellers.paused_ids(restore.target):
            await self.transaction(partial(work, seller_id))
            await report(Finding(kind="payout pause restarted", subject=seller_id))
