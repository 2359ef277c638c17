"""Seller details, and the onboarding of organizations at the payment provider."""

from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta

from msgspec.structs import replace

from services.contracts import phishing, texts
from services.contracts.errors import ConflictError, ForbiddenError, UnavailableError
from services.contracts.messages import VerificationRequested
from services.contracts.roles import ORGANIZATION
from services.contracts.security import NoticeKind
from services.kit import audit, security_notices
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica, Transaction
from services.ticketing.accounting.application.bank_payouts import BankPayoutMonitor
from services.ticketing.accounting.application.payout_guard import PayoutGuard
from services.ticketing.accounting.domain import vat_numbers
from services.ticketing.accounting.domain.sellers import Seller, SellerDetails
from services.ticketing.accounting.gateways.stripe_connect import StripeConnect
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.domain.events import User
from services.ticketing.payments.application.ports import ReturnUrls

# How long after issuing a link to the provider's pages the bank accounts are checked.
LINK_CHECK_DELAY = timedelta(minutes=15)


@dataclass(frozen=True, kw_only=True)
class SellerUseCases:
    """Manages sellers. `provider` and `bank_payouts` are None unless payouts use Connect."""

    sellers: MongoSellers
    settlements: MongoSettlements
    users: Replica[User]
    provider: StripeConnect | None
    bank_payouts: BankPayoutMonitor | None
    guard: PayoutGuard
    return_urls: ReturnUrls
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def get(self, caller: Identity, user_id: str) -> Seller | None:
        """Return the caller's seller, with the last known account state if the provider is down.

        Raises:
            ForbiddenError: the caller is not that organization.
        """
        check_organization(caller, user_id)
        seller = await self.sellers.find_by_user(user_id)
        if seller is not None and self.bank_payouts is not None:
            with suppress(UnavailableError):
                seller = await self.refresh(seller)
                seller = await self.guard.check_bank_accounts(seller)
                seller = await self.bank_payouts.check(seller)
        return seller

    async def set_details(self, caller: Identity, user_id: str, details: SellerDetails) -> Seller:
        """Set the details for future receipts. Changed legal details need a new verification.

        Any change pauses payouts, because an administrator pays and contacts the named seller.

        Raises:
            ForbiddenError: the caller may not control the payouts, or the account was deleted.
            InvalidError: a field is invalid.
        """
        check_organization(caller, user_id)
        self.guard.check_caller(caller)
        valid_details = details.validated()
        vat_numbers.check(valid_details.vat_number, valid_details.country)

        async def work() -> Seller:
            if await self.users.is_deleted(user_id):
                raise ForbiddenError("the account has been deleted")
            stored = await self.sellers.get_or_create(user_id)
            current = stored.details.legal_name if stored.details else ""
            phishing.check_name(
                "legalName", valid_details.legal_name, current=current, roles=caller.roles
            )
            seller = replace(stored, details=valid_details)
            user = await self.users.get(user_id) or User()
            seller = seller.with_changes_submitted(user, self.clock()).with_link_keys(user)
            if valid_details == stored.details:
                await self.sellers.save(seller)
            else:
                seller = await self.guard.save_change(
                    stored, seller, NoticeKind.SELLER_DETAILS_CHANGED, caller.actor_id
                )
            await announce_review(self.outbox, stored, seller)
            await audit.record_team_action(self.outbox, caller, "seller.update", user_id)
            return seller

        return await self.transaction(work)

    async def start_onboarding(self, caller: Identity, user_id: str, return_url: str) -> str:
        """Return the URL of the provider's onboarding page. Only a closed account is replaced.

        Raises:
            ForbiddenError: the caller may not control that organization's payouts.
            InvalidError: the URL is invalid, or the provider rejects the seller's details.
            ConflictError: payouts are manual, or the seller's details are missing.
            UnavailableError: the provider is unavailable.
        """
        check_organization(caller, user_id)
        return_url = self.return_urls.sanitize(texts.web_url("returnUrl", return_url))
        if self.provider is None:
            raise ConflictError("this installation needs no payout account", code="payouts-manual")
        seller = await self.sellers.find_by_user(user_id)
        if seller is None or seller.details is None:
            raise ConflictError("enter the seller's details first", code="seller-details-required")
        self.guard.check_caller(caller)
        seller = await self.refresh(seller)
        if seller.account_state in {"none", "closed"}:
            account_id = await self.provider.create_account(seller)
            seller = await self._set_account(caller, seller, account_id)
        else:
            await self._record_link(caller, seller, "seller.start-onboarding")
        return await self.provider.onboarding_url(seller.account_id, return_url)

    async def open_dashboard(self, caller: Identity, user_id: str) -> str:
        """Return a URL that signs the caller in to the provider's dashboard of the payout account.

        Raises:
            ForbiddenError: the caller may not control that organization's payouts.
            ConflictError: payouts are manual, or the onboarding is not complete.
            UnavailableError: the provider is unavailable.
        """
        check_organization(caller, user_id)
        if self.provider is None:
            raise ConflictError("this installation needs no payout account", code="payouts-manual")
        seller = await self.sellers.find_by_user(user_id)
        if seller is None or seller.account_state not in {"active", "restricted"}:
            raise ConflictError("set up the payout account first", code="payout-account-required")
        self.guard.check_caller(caller)
        await self._record_link(caller, seller, "seller.open-dashboard")
        return await self.provider.dashboard_url(seller.account_id)

    async def _record_link(self, caller: Identity, seller: Seller, action: str) -> None:
        """Notify the owners of a link with which its holder can change the bank account."""
        await self.guard.check_bank_accounts(seller, before_link=True)

        async def work() -> None:
            stored = await self.sellers.get(seller.id)
            if stored.bank_keys is None:  # Release 0.2.0 started this onboarding.
                await self.sellers.save(replace(stored, bank_keys=()))
            await self.sellers.schedule_bank_check(seller.id, self.clock() + LINK_CHECK_DELAY)
            await audit.record_team_action(self.outbox, caller, action, seller.user_id)
            await security_notices.request(
                self.outbox,
                NoticeKind.PAYOUT_ACCOUNT_OPENED,
                seller.user_id,
                actor_id=caller.actor_id,
            )

        await self.transaction(work)

    async def _set_account(self, caller: Identity, seller: Seller, account_id: str) -> Seller:
        async def work() -> Seller:
            await audit.record_team_action(
                self.outbox, caller, "seller.start-onboarding", seller.user_id
            )
            stored = await self.sellers.get(seller.id)
            if stored.account_id != seller.account_id:  # A concurrent request was first.
                return stored
            changed = replace(
                stored, account_id=account_id, account_state="onboarding", bank_keys=()
            )
            return await self.guard.save_change(
                stored, changed, NoticeKind.PAYOUT_ACCOUNT_CREATED, caller.actor_id
            )

        return await self.transaction(work)

    async def refresh(self, seller: Seller) -> Seller:
        """Fetch a seller's account and store its state. Nothing else changes that state.

        Raises:
            UnavailableError: the provider is unavailable.
        """
        if self.provider is None or not seller.account_id:
            return seller
        status = await self.provider.account_status(seller.account_id)
        if seller.with_account_status(status) == seller:
            return seller

        async def work() -> Seller:
            stored = await self.sellers.get(seller.id)
            if stored.account_id != seller.account_id:
                return stored
            changed = stored.with_account_status(status)
            await self.sellers.save(changed)
            if changed.account_state == "active":
                await self.settlements.wake_blocked(seller.id)
            return changed

        return await self.transaction(work)

    async def may_charge(self, user_id: str) -> bool:
        """Return whether a user may offer paid tickets.

        Raises:
            UnavailableError: the provider is unavailable, and the account was last seen inactive.
        """
        if self.provider is None:
            return True
        seller = await self.sellers.find_by_user(user_id)
        if seller is None:
            return False
        try:
            return (await self.refresh(seller)).account_state == "active"
        except UnavailableError:
            if seller.account_state == "active":
                return True
            raise


async def announce_review(outbox: Outbox, before: Seller, after: Seller) -> None:
    """Publish `VerificationRequested` if a change has added a seller to the review queue."""
    if after.awaits_review and not before.awaits_review:
        message = VerificationRequested(organization_id=after.user_id)
        await outbox.append(message, key=after.user_id, version=1)


def check_organization(caller: Identity, user_id: str) -> None:
    """Raise `ForbiddenError` unless the caller acts as this organization."""
    caller.check_self(user_id)
    if ORGANIZATION not in caller.roles:
        raise ForbiddenError("organizations only")
