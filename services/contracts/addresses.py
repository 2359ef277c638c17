"""The forms in which services send to and compare email addresses (ADR 126)."""

import idna


def with_ascii_domain(address: str) -> str:
    """Return an address as it is sent: with an IDNA-encoded domain, if that is possible."""
    name, _, domain = address.rpartition("@")
    if domain.isascii():
        return f"{name}@{domain.lower()}"
    try:
        return f"{name}@{idna.encode(domain, uts46=True).decode()}"
    except idna.IDNAError:
        return address


def canonical(address: str) -> str:
    """Return the form that all spellings of an address share. Compare and hash only this form.

    It does not undo quotes and comments, because no validator accepts them.
    """
    return with_ascii_domain(address).lower().rstrip(".") if address else ""


def mailbox(address: str) -> str:
    """Return the canonical address without the dots and the "+tag" that many providers ignore."""
    local_part, _, domain = canonical(address).rpartition("@")
    return f"{local_part.partition('+')[0].replace('.', '')}@{domain}"
