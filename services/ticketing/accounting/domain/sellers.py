"""Sellers: the legal details, payout account and debt of an organization."""

import hashlib
import re
from collections.abc import Collection, Mapping
from datetime import datetime
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.ticketing.accounting.domain import identities
from services.ticketing.accounting.domain.bank_payouts import BankPayout
from services.ticketing.accounting.domain.verifications import SellerIdentity, Verification
from services.ticketing.core.domain.events import User

AccountState = Literal["none", "onboarding", "active", "restricted", "closed"]
# What the provider reports. "incomplete" means that information is missing or under review.
AccountStatus = Literal["incomplete", "active", "rejected", "closed"]
MAX_NAME: Final = 200
MAX_ADDRESS: Final = 300
MAX_EMAIL: Final = 254
MAX_VAT_NUMBER: Final = 30
MAX_OLD_KEYS: Final = 100


class SellerDetails(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The seller as printed on receipts. `country` is an ISO 3166-1 alpha-2 code."""

    legal_name: str
    address: str = ""
    country: str = ""
    email: str = ""
    vat_number: str = ""

    def validated(self) -> "SellerDetails":
        """Return a copy with validated and trimmed values.

        Raises:
            InvalidError: a field is invalid.
        """
        if not re.fullmatch(r"[A-Z]{2}", self.country):
            raise InvalidError("country: expected a two-letter code such as IT", field="country")
        email = texts.plain("email", self.email, MAX_EMAIL)
        if not texts.EMAIL.fullmatch(email):
            raise InvalidError("email: expected an email address", field="email")
        vat_number = self.vat_number and texts.plain("vatNumber", self.vat_number, MAX_VAT_NUMBER)
        return SellerDetails(
            legal_name=texts.line("legalName", self.legal_name, MAX_NAME),
            address=texts.line("address", self.address, MAX_ADDRESS),
            country=self.country,
            email=email,
            vat_number=vat_number,
        )


class PayoutPause(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The pause of payouts after changes of the payout details (ADR 98).

    `details`, `account_id`, `account_state` and `bank_keys` are the seller's values before the
    first change. A further change only extends the pause, so an objection undoes all of them.

    Args:
        has_objection: whether an owner has objected to one of the changes.
        disputed_bank_keys: the bank accounts that were new at an objection.
        is_disputed: whether payouts stay paused after `ends_at`, because the objection left the
            seller without details or with a disputed bank account.
    """

    ends_at: datetime
    details: SellerDetails | None = None
    account_id: str = ""
    account_state: AccountState = "none"
    bank_keys: tuple[str, ...] | None = None
    has_objection: bool = False
    disputed_bank_keys: tuple[str, ...] = ()
    is_disputed: bool = False


class Seller(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """An organization that sells tickets.

    A seller has its own ID, so that its receipts and payouts outlive the user account.

    Args:
        user_id: the organization's user ID. It is empty after the account has been deleted.
        account_id: the ID of the connected account at the payment provider.
        debts: what the seller owes after refunding money that was paid out, in minor units by
            currency.
        deleted_user_digest: replaces `user_id` after the deletion, so that a payout hold on the
            deleted account can still be placed and lifted.
        has_payout_hold: whether an administrator holds all payouts of the organization.
        failed_bank_payouts: the connected account's last payout in each currency, if it failed.
        identity_keys: hashes of the names, VAT numbers and bank accounts that the seller had at
            its payouts. They outlive the account, so that a debt is recognized in a new one.
        unlinked_ids: sellers with a common key that an administrator found to be unrelated.
        link_keys: hashes of the mailboxes, names, VAT numbers and bank accounts that the seller has
            used. Unlike `identity_keys`, they only inform the administrator who reviews a seller.
        bank_keys: hashes of the connected account's bank accounts when they were last fetched.
            None for an account of release 0.2.0 that has not been checked yet.
        pause: the latest pause of payouts. It stays stored after its end.
        discarded_account_id: the last connected account that an owner has objected to.
    """

    id: str
    user_id: str = ""
    details: SellerDetails | None = None
    account_id: str = ""
    account_state: AccountState = "none"
    debts: Mapping[str, int] = {}
    deleted_user_digest: str = ""
    has_payout_hold: bool = False
    verification: Verification | None = None
    failed_bank_payouts: tuple[BankPayout, ...] = ()
    identity_keys: tuple[str, ...] = ()
    unlinked_ids: tuple[str, ...] = ()
    link_keys: tuple[str, ...] = ()
    bank_keys: tuple[str, ...] | None = None
    pause: PayoutPause | None = None
    discarded_account_id: str = ""

    @property
    def is_denied(self) -> bool:
        """Whether the verification was rejected or revoked, and has not been approved since."""
        return self.verification is not None and self.verification.is_denied

    @property
    def awaits_review(self) -> bool:
        """Whether the seller is in the administrators' review queue."""
        return self.verification is not None and self.verification.state == "pending"

    def receipt_details(self, user: User) -> SellerDetails:
        """Return the details for a receipt. Approved values take precedence over later edits."""
        details = self.details or SellerDetails(legal_name=user.name)
        approved = self.verification and self.verification.approved
        if not approved:
            return details
        return replace(
            details,
            legal_name=approved.legal_name,
            address=approved.address,
            country=approved.country,
            vat_number=approved.vat_number,
        )

    def reply_address(self, now: datetime) -> str:
        """Return where buyers' replies go. A new address waits until an owner could object."""
        previous = self.pause.details if self.pause and self.is_paused(now) else None
        details = previous or self.details
        return details.email if details else ""

    def identity(self, user: User) -> SellerIdentity:
        """Return the current values that a verification covers, given the seller's profile."""
        details = self.details or SellerDetails(legal_name="")
        return SellerIdentity(
            name=user.name,
            username=user.username,
            legal_name=details.legal_name,
            address=details.address,
            country=details.country,
            vat_number=details.vat_number,
        )

    def is_verified(self, user: User) -> bool:
        """Return whether an administrator has approved exactly the current details and names."""
        verification = self.verification
        if verification is None or verification.state != "verified":
            return False
        return verification.approved == self.identity(user)

    def with_link_keys(self, user: User) -> "Seller":
        """Return a copy that also has the keys of the current details, addresses and banks."""
        keys = {user.mailbox_key, *(self.bank_keys or ())} - {""}
        if details := self.details:
            keys.add(identities.mailbox_key(details.email))
            keys |= identities.legal_keys(
                legal_name=details.legal_name,
                country=details.country,
                vat_number=details.vat_number,
            )
        # The oldest keys stay, so that a seller cannot displace them by editing its details.
        added = sorted(keys.difference(self.link_keys))
        current = [key for key in self.link_keys[MAX_OLD_KEYS:] if key in keys]
        return replace(self, link_keys=(*self.link_keys[:MAX_OLD_KEYS], *current, *added))

    def with_changes_submitted(self, user: User, now: datetime) -> "Seller":
        """Return a copy that is in the review queue if its submitted values have changed."""
        if self.verification is None:
            return self
        return replace(self, verification=self.verification.with_identity(self.identity(user), now))

    def with_approval_restored(self, user: User, now: datetime) -> "Seller":
        """Return a copy that needs no review if it has its approved values again."""
        identity = self.identity(user)
        if self.verification is None or self.verification.approved != identity:
            return self.with_changes_submitted(user, now)
        return replace(self, verification=self.verification.decided("approve", identity, None, now))

    def with_review_requested(self, user: User, now: datetime) -> "Seller":
        """Return a copy that is in the review queue, unless it is already verified."""
        if self.verification is not None and self.verification.state in {"pending", "verified"}:
            return self.with_changes_submitted(user, now)
        fingerprint = self.identity(user).fingerprint
        pending = Verification(
            state="pending", fingerprint=fingerprint, changed_at=now, is_denied=self.is_denied
        )
        return replace(self, verification=pending)

    def erased(self) -> "Seller":
        """Return a copy without the user ID, the details and the verification."""
        digest = user_digest(self.user_id)
        return replace(
            self,
            user_id="",
            deleted_user_digest=digest,
            details=None,
            verification=None,
            pause=self.pause and replace(self.pause, details=None),
        )

    def is_paused(self, now: datetime) -> bool:
        """Return whether payouts are paused because the payout details have changed."""
        return self.pause is not None and (self.pause.is_disputed or now < self.pause.ends_at)

    def paused(self, before: "Seller", now: datetime, *, until: datetime) -> "Seller":
        """Return a copy whose payouts are paused, because it differs from `before`."""
        if before.pause is not None and before.is_paused(now):
            return self.with_pause(replace(before.pause, ends_at=until))
        pause = PayoutPause(
            ends_at=until,
            details=before.details,
            account_id=before.account_id,
            account_state=before.account_state,
            bank_keys=before.bank_keys,
        )
        return replace(self, pause=pause)

    def with_objection(self) -> "Seller":
        """Return a copy with the details and the connected account from before the pause.

        Only the provider's pages can change a bank account, so a new one becomes disputed.
        """
        pause = self.pause
        if pause is None:
            return self
        new_keys = set(self.bank_keys or ()) - set(pause.bank_keys or ())
        disputed_keys = new_keys.union(pause.disputed_bank_keys)
        restored = replace(self, details=pause.details)
        if self.account_id != pause.account_id:
            restored = replace(
                restored,
                account_id=pause.account_id,
                account_state=pause.account_state,
                bank_keys=pause.bank_keys,
                discarded_account_id=self.account_id,
            )
        return restored.with_pause(
            replace(pause, has_objection=True, disputed_bank_keys=tuple(sorted(disputed_keys)))
        )

    def with_bank_keys(self, keys: Collection[str]) -> "Seller":
        """Return a copy with the bank accounts that the provider has reported."""
        changed = replace(self, bank_keys=tuple(sorted(keys))).with_link_keys(User())
        return changed.with_pause(self.pause) if self.pause and self.pause.is_disputed else changed

    def resumed(self, now: datetime) -> "Seller":
        """Return a copy whose pause has ended, whatever the owners have objected to."""
        if self.pause is None:
            return self
        ended = replace(self.pause, ends_at=now, has_objection=False, disputed_bank_keys=())
        return self.with_pause(ended)

    def with_pause(self, pause: PayoutPause) -> "Seller":
        """Return a copy with a pause whose `is_disputed` matches the current payout details."""
        has_disputed_bank = not set(pause.disputed_bank_keys).isdisjoint(self.bank_keys or ())
        is_disputed = pause.has_objection and (self.details is None or has_disputed_bank)
        return replace(self, pause=replace(pause, is_disputed=is_disputed))

    def with_account_status(self, status: AccountStatus) -> "Seller":
        """Return a copy whose account state follows from the provider's status."""
        if status in {"active", "closed"}:
            return replace(self, account_state=status)
        is_onboarding = status == "incomplete" and self.account_state == "onboarding"
        return replace(self, account_state="onboarding" if is_onboarding else "restricted")

    def debt(self, currency: str) -> int:
        """Return the debt in one currency, in minor units."""
        return self.debts.get(currency, 0)

    def with_added_debt(self, currency: str, amount: int) -> "Seller":
        """Return a copy with a higher debt, or a lower one if `amount` is negative."""
        return replace(self, debts={**self.debts, currency: self.debt(currency) + amount})


def user_digest(user_id: str) -> str:
    """Return the SHA-256 hash by which a deleted account's seller can be found."""
    return hashlib.sha256(user_id.encode()).hexdigest()
