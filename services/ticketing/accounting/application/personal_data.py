"""Export and erasure of an organization's data as a seller."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

import msgspec
from msgspec.structs import replace

from services.contracts.messages import RetainedData
from services.contracts.moderation import MeasureType, TargetType
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.runtime.clock import instant_text
from services.kit.storage.ports import Restrictions
from services.ticketing.accounting.storage.receipts import MongoReceipts
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.domain.money import major

RETENTION_REASON = "accounting law requires us to retain these receipts, which name the seller"
IDENTITY_REASON = "a seller's debts and suspension must be recognized in a new account"


@dataclass(frozen=True, kw_only=True)
class SellerData:
    """Exports a seller's details and settlements, and separates them from a deleted account."""

    sellers: MongoSellers
    settlements: MongoSettlements
    receipts: MongoReceipts
    restrictions: Restrictions

    async def erase(self, user_id: str) -> Erased:
        """Delete a seller's details and user ID. Payouts and payout holds continue as usual."""
        seller = await self.sellers.find_by_user(user_id)
        if seller is None:
            return Erased({"seller details": 0})
        count = await self.receipts.count_by_seller(seller.id)
        measures = await self.restrictions.measures(TargetType.PROFILE, user_id)
        if not count and MeasureType.SUSPEND not in measures:
            seller = replace(seller, link_keys=())
        await self.sellers.save(seller.erased())
        retained = RetainedData(kind="receipts", count=count, reason=RETENTION_REASON)
        keys = RetainedData(
            kind="seller identity hashes",
            count=len({*seller.identity_keys, *seller.link_keys}),
            reason=IDENTITY_REASON,
        )
        return Erased({"seller details": 1}, [item for item in (retained, keys) if item.count])

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield a seller's details and settlements as export lines."""
        seller = await self.sellers.find_by_user(user_id)
        yield Section(name="seller details", about="Your details on receipts, and payout account.")
        if seller is not None:
            yield Item(
                {
                    "details": msgspec.to_builtins(seller.details),
                    "verification": msgspec.to_builtins(seller.verification),
                    "payoutsOnHold": seller.has_payout_hold,
                    "payoutPause": msgspec.to_builtins(seller.pause),
                    "bankAccountHashes": list(seller.bank_keys or ()),
                    "accountId": seller.account_id or None,
                    "accountState": seller.account_state,
                    "failedBankPayouts": msgspec.to_builtins(seller.failed_bank_payouts),
                    "debts": {code: major(debt, code) for code, debt in seller.debts.items()},
                    "identityHashes": sorted({*seller.identity_keys, *seller.link_keys}),
                }
            )
        yield Section(name="settlements", about="Your revenue and payouts for each event.")
        if seller is None:
            return
        async for settlement in self.settlements.iter_by_seller(seller.id):
            currency = settlement.currency
            yield Item(
                {
                    "eventId": settlement.id,
                    "state": settlement.state,
                    "dueAt": instant_text(settlement.payable_at),
                    "currency": currency,
                    "revenue": major(settlement.totals.revenue, currency),
                    "fee": major(settlement.totals.fee, currency),
                    "paid": major(settlement.paid, currency),
                    "owed": major(settlement.owed, currency),
                }
            )
