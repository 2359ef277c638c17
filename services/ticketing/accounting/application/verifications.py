"""Requests for verification, their review by administrators, and the public badge."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.moderation import AdverseAction
from services.kit import audit, statements
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.statements import Reasons
from services.kit.storage.ports import Outbox, Replica, Restrictions, Transaction
from services.ticketing.accounting.application.seller_links import Link, SellerLinks
from services.ticketing.accounting.application.sellers import announce_review, check_organization
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.domain.verifications import (
    Decision,
    DenialReason,
    SellerIdentity,
    Verification,
)
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.core.domain.events import User


class Review(NamedTuple):
    """A seller with its verification and its current values."""

    seller: Seller
    verification: Verification
    current: SellerIdentity
    links: Sequence[Link] = ()


class PublicSeller(NamedTuple):
    """The badge, and the last approved values. Unreviewed legal details are never public."""

    is_verified: bool
    approved: SellerIdentity | None


@dataclass(frozen=True, kw_only=True)
class VerificationUseCases:
    """Manages verifications. Only administrators may call `list_reviews` and `decide`."""

    sellers: MongoSellers
    links: SellerLinks
    users: Replica[User]
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def request(self, caller: Identity, user_id: str) -> Seller:
        """Add an organization to the review queue, unless it is verified or already waiting.

        Raises:
            ForbiddenError: the caller is not that organization.
            ConflictError: the seller's details are missing.
        """
        check_organization(caller, user_id)

        async def work() -> Seller:
            seller = await self.sellers.find_by_user(user_id)
            if seller is None or seller.details is None:
                message = "enter the seller's details first"
                raise ConflictError(message, code="seller-details-required")
            user = await self._user(user_id)
            changed = seller.with_review_requested(user, self.clock()).with_link_keys(user)
            await self.sellers.save(changed)
            await announce_review(self.outbox, seller, changed)
            await audit.record_team_action(self.outbox, caller, "verification.request", user_id)
            return changed

        return await self.transaction(work)

    async def apply_profile_change(self, user_id: str) -> None:
        """Return a renamed organization to the review queue. This is idempotent."""

        async def work() -> None:
            seller = await self.sellers.find_by_user(user_id)
            if seller is not None:
                user = await self._user(user_id)
                changed = seller.with_changes_submitted(user, self.clock()).with_link_keys(user)
                await self.sellers.save(changed)
                await announce_review(self.outbox, seller, changed)

        await self.transaction(work)

    async def is_verified(self, user_id: str) -> bool:
        """Return whether an organization has the badge."""
        seller = await self.sellers.find_by_user(user_id)
        return seller is not None and seller.is_verified(await self._user(user_id))

    async def is_denied(self, user_id: str) -> bool:
        """Return whether the last decision on an organization was a rejection or revocation."""
        seller = await self.sellers.find_by_user(user_id)
        return seller is not None and seller.is_denied

    async def get_public(self, user_id: str) -> PublicSeller:
        """Return what visitors see, or raise `NotFoundError` for an unknown or hidden account."""
        user = await self.users.get(user_id)
        if user is None or user_id in self.restrictions.active.hidden_users:
            raise NotFoundError("no such organization")
        seller = await self.sellers.find_by_user(user_id)
        if seller is None or seller.verification is None:
            return PublicSeller(is_verified=False, approved=None)
        return PublicSeller(seller.is_verified(user), seller.verification.approved)

    async def list_reviews(
        self, state: str | None, user_id: str | None, window: Window
    ) -> Sequence[Review]:
        """Return up to one more than a page of verifications, oldest change first."""
        sellers = await self.sellers.list_verifications(state, user_id, window)
        users = await self.users.get_many([seller.user_id for seller in sellers])
        return [
            Review(
                seller,
                seller.verification,
                seller.identity(users.get(seller.user_id, User())),
                await self.links.find(seller),
            )
            for seller in sellers
            if seller.verification is not None
        ]

    async def decide(
        self,
        caller: Identity,
        user_id: str,
        decision: Decision,
        *,
        fingerprint: str,
        reason: DenialReason | None,
        facts: str | None = None,
        reference: str | None = None,
    ) -> Review:
        """Decide on the values that have this fingerprint. A repeat changes nothing.

        Raises:
            NotFoundError: the organization has not requested verification.
            InvalidError: a rejection or revocation has no reason.
            ConflictError: the values have changed, or the state does not allow the decision.
        """

        async def work() -> Review:
            seller = await self.sellers.find_by_user(user_id)
            if seller is None or seller.verification is None:
                raise NotFoundError("no such verification")
            identity = seller.identity(await self._user(user_id))
            if fingerprint != identity.fingerprint:
                message = "fingerprint: the details have changed: review them again"
                raise ConflictError(message, code="details-changed", field="fingerprint")
            approved = seller.verification.approved
            decided = seller.verification.decided(decision, identity, reason, self.clock())
            if decided != seller.verification:
                seller = replace(seller, verification=decided)
                await self.sellers.save(seller)
                await audit.record_admin_action(
                    self.outbox,
                    caller,
                    f"verification.{decision}",
                    user_id,
                    reason=decided.reason,
                    owner_id=user_id,
                )
                if decided.reason is not None:
                    action = AdverseAction.REJECT_VERIFICATION
                    denied = identity
                    if decision == "revoke":
                        action = AdverseAction.REVOKE_VERIFICATION
                        # A reversal must not approve later changes, which were never reviewed.
                        denied = approved or identity
                    await statements.request(
                        self.outbox,
                        caller,
                        action,
                        Reasons(decided.reason, facts, reference),
                        owner_id=user_id,
                        fingerprint=denied.fingerprint,
                    )
            return Review(seller, decided, identity)

        return await self.transaction(work)

    async def approve_after_reversal(self, user_id: str, fingerprint: str) -> None:
        """Approve a denied organization in the current transaction, if its values are unchanged."""
        seller = await self.sellers.find_by_user(user_id)
        if seller is None or not seller.is_denied:
            return
        identity = seller.identity(await self._user(user_id))
        if identity.fingerprint == fingerprint:
            verification = Verification(
                state="verified",
                fingerprint=fingerprint,
                changed_at=self.clock(),
                approved=identity,
            )
            await self.sellers.save(replace(seller, verification=verification))

    async def _user(self, user_id: str) -> User:
        return await self.users.get(user_id) or User()
