"""Export and erasure of barred lists, and of the entries about a person."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

from services.contracts.messages import RetainedData
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.runtime.clock import instant_text
from services.kit.storage.ports import Replica
from services.ticketing.barred_list.domain import Bar
from services.ticketing.barred_list.storage import MongoBars
from services.ticketing.core.domain.events import User

RETENTION_REASON = (
    "an organizer has barred you, and retains its entry and a hash of your address until it expires"
)


@dataclass(frozen=True, kw_only=True)
class BarData:
    """Exports, erases and claims entries.

    An entry for a typed address is in no person's export, because an account's address can be
    unverified, or merely similar.
    """

    bars: MongoBars
    users: Replica[User]

    async def claim(self, guest_id: str, user_id: str) -> None:
        """Extend a guest buyer's bars to the account that has proven the same address."""
        user = await self.users.get(user_id) or User()
        await self.bars.add_account(user_id, guest_id, user.mailbox_key)

    async def erase(self, user_id: str) -> Erased:
        """Delete an organization's list. A barred person cannot lift a bar by an erasure."""
        removed = {"barred list": await self.bars.delete_by_organization(user_id)}
        count = await self.bars.remove_user(user_id)
        retained = RetainedData(kind="bars", count=count, reason=RETENTION_REASON)
        return Erased(removed, [retained] if count else [])

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield an organization's list, and the entries about a person."""
        yield Section(name="barred list", about="The people whom you have barred from your events.")
        async for bar in self.bars.iter_by("organizationId", user_id):
            yield Item({**_fields(bar), "email": bar.email, "username": bar.username})
        yield Section(name="bars", about="The organizers who have barred you from their events.")
        async for bar in self.bars.iter_by("subjectId", user_id):
            yield Item({**_fields(bar), "organizationId": bar.organization_id})


def _fields(bar: Bar) -> dict[str, str]:
    return {
        "name": bar.name,
        "reason": bar.reason,
        "createdAt": instant_text(bar.created_at),
        "expiresAt": instant_text(bar.expires_at),
    }
