"""Hashes by which a seller is recognized in another account, even after its erasure (ADR 87)."""

import hashlib
from collections.abc import Collection, Iterable
from typing import Final, Literal, get_args

from services.contracts import texts
from services.contracts.addresses import mailbox

IdentityKind = Literal["name", "vat-number", "bank-account"]
# An administrator also sees common mailboxes. They hold no payout, since anyone can enter one.
LinkKind = Literal["mailbox", IdentityKind]
# A VAT number with this many digits is compared without its letters, such as the country prefix.
MIN_VAT_DIGITS: Final = 6


def legal_keys(*, legal_name: str, country: str, vat_number: str) -> set[str]:
    """Return the keys of a legal entity. Case, accents, spaces and punctuation do not matter."""
    keys = set()
    # Without a country, the name is only a profile name.
    if country and (name := _normalized(legal_name)):
        keys.add(_key("name", f"{country}:{name}"))
    if number := _normalized(vat_number):
        digits = "".join(filter(str.isdigit, number))
        keys.add(_key("vat-number", digits if len(digits) >= MIN_VAT_DIGITS else number))
    return keys


def bank_keys(fingerprints: Iterable[str]) -> set[str]:
    """Return the keys of bank accounts, given the payment provider's fingerprints."""
    return {_key("bank-account", fingerprint) for fingerprint in fingerprints}


def mailbox_key(email: str) -> str:
    """Return the key of an email address. Case, dots and a "+tag" do not matter."""
    return _key("mailbox", mailbox(email))


def shared_link_kinds(first: Collection[str], second: Collection[str]) -> list[LinkKind]:
    """Return the kinds of the keys that two sellers have in common, including mailboxes."""
    has_mailbox = any(key.startswith("mailbox:") and key in second for key in first)
    kinds: list[LinkKind] = ["mailbox"] if has_mailbox else []
    return [*kinds, *shared_kinds(first, second)]


def shared_kinds(first: Iterable[str], second: Iterable[str]) -> list[IdentityKind]:
    """Return the kinds of the keys that two sellers have in common."""
    kinds = {key.partition(":")[0] for key in set(first).intersection(second)}
    return [kind for kind in get_args(IdentityKind) if kind in kinds]


def _normalized(text: str) -> str:
    return "".join(filter(str.isalnum, texts.folded(text)))


def _key(kind: LinkKind, value: str) -> str:
    return f"{kind}:{hashlib.sha256(value.encode()).hexdigest()}"
