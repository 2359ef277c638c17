"""Exports and erases the standing promo codes of an organization."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain.scopes import Standing
from services.ticketing.promo_codes.storage import MongoPromoCodes


@dataclass(frozen=True, kw_only=True)
class StandingCodeData:
    """The codes of one event name no organization, and end with that event."""

    codes: MongoPromoCodes

    async def erase(self, user_id: str) -> Erased:
        """Delete an organization's standing codes, up to the transaction's write limit."""
        return Erased({"standing promo codes": await self.codes.delete_standing(user_id)})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield an organization's standing codes."""
        about = "The promo codes for all your events, or for a series."
        yield Section(name="standing promo codes", about=about)
        async for code in self.codes.iter_standing(user_id):
            scope = code.scope
            yield Item(
                {
                    "code": code.text,
                    "seriesId": scope.series_id if isinstance(scope, Standing) else None,
                    "uses": code.uses,
                    "createdAt": instant_text(code.created_at),
                }
            )
