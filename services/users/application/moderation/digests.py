"""Keyed hashes of email addresses, reports and notices."""

import hmac
from collections.abc import Callable
from dataclasses import dataclass

import msgspec

from services.users.domain import sign_in_name

DIGEST_BYTES = 16


@dataclass(frozen=True)
class Digests:
    """Computes HMACs with keys that all replicas share.

    Attributes:
        key: Returns the key of tokens and codes, which is replaced after a leak.
        hash_key: Returns the key of stored hashes, which never changes.
    """

    key: Callable[[], str]
    hash_key: Callable[[], str]

    def address(self, email: str) -> str:
        """Return the hash by which a case recognizes its owner's email address."""
        return _digest(self.hash_key(), "address", sign_in_name(email))

    def report_id(self, *content: object) -> str:
        """Derive a report's ID from its content, so that a repeated request is not stored again."""
        return _digest(self.hash_key(), "report", *content)

    def report_token(self, report_id: str) -> str:
        """Return the secret with which a reporter reads the status of a report."""
        return _digest(self.key(), "token", report_id)

    def objection_token(self, notice_id: str, user_id: str) -> str:
        """Return the secret with which a recipient objects to a security notice."""
        return _digest(self.key(), "objection", notice_id, user_id)

    def email_change_token(self, change_id: str) -> str:
        """Return the secret that proves access to the new address of an account."""
        return _digest(self.key(), "email-change", change_id)

    def step_up_code(self, code_id: str) -> str:
        """Return the secret that proves access to an account's mailbox during a step-up."""
        return _digest(self.key(), "step-up", code_id)


def _digest(key: str, *parts: object) -> str:
    return hmac.digest(key.encode(), msgspec.json.encode(parts), "sha256")[:DIGEST_BYTES].hex()
