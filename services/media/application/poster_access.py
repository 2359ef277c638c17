"""Hides the poster of a draft from requests without the draft's preview token (ADR 52)."""

import hashlib
import hmac
from dataclasses import dataclass

from services.media import domain
from services.media.application.ports import Store


@dataclass(frozen=True)
class PosterAccess:
    """Controls who can read an event's poster: a draft's poster requires a preview token.

    The media service has no database, so the state is stored in the S3 bucket. An event's ``token``
    object holds the hash of the preview token. Its ``public`` object marks the event as published
    and overrides the token.
    """

    store: Store

    async def restrict(self, event_id: str, preview_token: str) -> None:
        """Require a token to read an event's poster, unless it was already made public."""
        prefix = domain.parse_owner("events", event_id).access_prefix
        await self.store.put(f"{prefix}token", _digest(preview_token), "application/octet-stream")

    async def make_public(self, event_id: str) -> None:
        """Let everyone read an event's poster. A later call of `restrict` has no effect."""
        prefix = domain.parse_owner("events", event_id).access_prefix
        await self.store.put(f"{prefix}public", b"public", "text/plain")
        await self.store.delete(f"{prefix}token")

    async def allows(self, owner: domain.Owner, preview_token: str) -> bool:
        """Return whether a picture may be read. Only a draft's poster needs `preview_token`."""
        prefix = owner.access_prefix
        rule = await self.store.get(f"{prefix}token") if owner.kind == "events" else None
        if rule is None:
            return True
        expected = b"".join([chunk async for chunk in rule.content])
        if hmac.compare_digest(expected, _digest(preview_token)):
            return True
        return await self.store.head(f"{prefix}public") is not None


def _digest(token: str) -> bytes:
    return hashlib.sha256(token.encode(errors="replace")).digest()
