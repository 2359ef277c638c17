"""Logs the bank transfers that administrators record, so that a restore cannot lose them.

The provider knows nothing of these transfers. They are therefore written to the revocation log,
which a restore takes from the newest backup whatever its target is (ADR 88).
"""

from datetime import datetime
from typing import Literal

import msgspec

from services.kit.storage.mongo import Mongo
from services.kit.storage.revocations import RevocationRecords


class BankTransfer(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A transfer from or to the platform's bank account. The amount is in minor units.

    Args:
        subject_id: the order ID of a refund, the event ID of a payout, or the seller ID of a
            repaid debt.
        currency: set only for a repaid debt, because a seller can have several.
    """

    subject_id: str
    amount: int
    reference: str
    recorded_at: datetime
    currency: str = ""


class BankTransferLog(RevocationRecords[BankTransfer]):
    """The logged bank transfers of one kind."""

    def __init__(self, database: Mongo, kind: Literal["refund", "payout", "repayment"]) -> None:
        super().__init__(database, f"bank {kind}", BankTransfer)
