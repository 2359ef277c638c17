"""Lets an owner keep or revoke what team members added (ADR 94)."""

from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import InvalidError
from services.contracts.leftovers import (
    MAX_LEFTOVERS,
    Leftover,
    LeftoverAction,
    LeftoverKey,
    LeftoverKind,
    check_reviewed,
)
from services.contracts.personal_data import ExportLine
from services.contracts.teams import Permission
from services.kit import audit
from services.kit.delegations import Delegations
from services.kit.erasure import Erased
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.scopes import Standing, from_key
from services.ticketing.door.application.management import DoorManagement
from services.ticketing.guest_list.application import GuestListUseCases
from services.ticketing.leftovers.storage import MongoLeftovers, Records
from services.ticketing.outside_tickets.application import OutsideTicketUseCases
from services.ticketing.promo_codes.application.management import PromoCodeManagement
from services.ticketing.promoters.application.management import PromoterUseCases

REVOCATIONS_PER_DECISION = 100
# The permission with which a member creates each kind.
PERMISSIONS: Mapping[LeftoverKind, Permission] = {
    "lead-device": Permission.MANAGE_DOOR,
    "scanner": Permission.MANAGE_DOOR,
    "promoter-link": Permission.EDIT_EVENTS,
    "promo-code": Permission.EDIT_EVENTS,
    "guest-list": Permission.MANAGE_DOOR,
    "complimentary": Permission.EDIT_EVENTS,
    "outside-tickets": Permission.EDIT_EVENTS,
}


@dataclass(frozen=True, kw_only=True)
class LeftoverReview:
    """Lists and decides leftovers.

    All methods raise `ForbiddenError` unless the caller acts as that organization.
    """

    events: Events
    records: MongoLeftovers
    delegations: Delegations
    door: DoorManagement
    promoters: PromoterUseCases
    promo_codes: PromoCodeManagement
    guests: GuestListUseCases
    outside_tickets: OutsideTicketUseCases
    outbox: Outbox
    transaction: Transaction

    async def leftovers(
        self, caller: Identity, organization_id: str, member_id: str | None
    ) -> list[Leftover]:
        """Return a member's items and those without an author, or else those of former members."""
        caller.check_self(organization_id)
        delegations = self.delegations.snapshot()
        listed = []
        async for event_id, item in self.records.iter_by_organization(organization_id, member_id):
            if member_id or await delegations.is_lapsed(
                organization_id, item.key.added_by, PERMISSIONS[item.key.kind], event_id
            ):
                listed.append((event_id, item))
        listed.sort(key=lambda pair: pair[1].key.added_by is None)
        del listed[MAX_LEFTOVERS + 1 :]
        events = await self.events.get_many(list({event_id for event_id, _ in listed}))
        return [
            item
            if isinstance(from_key(event_id), Standing)
            else replace(item, event_titles=[events.get(event_id, Event()).title or ""])
            for event_id, item in listed
        ]

    async def decide(
        self,
        caller: Identity,
        organization_id: str,
        key: LeftoverKey,
        action: LeftoverAction,
        count: int,
    ) -> bool:
        """Keep or revoke an item. Return whether records remain for another call. Idempotent.

        Raises:
            InvalidError: the item is a co-host.
            ConflictError: an item to keep has more than `count` records.
        """
        caller.check_self(organization_id)
        if key.kind not in PERMISSIONS:
            raise InvalidError("kind: send a co-host to the events service", field="kind")
        if action == "keep":
            await self.transaction(lambda: self._keep(caller, key, count))
            return False
        records = await self.records.find(organization_id, key)
        if records is None:
            return False
        batch = Records(records.event_id, records.ids[:REVOCATIONS_PER_DECISION])
        await self._revoke(caller, key.kind, batch)
        return len(records.ids) > len(batch.ids)

    async def _keep(self, caller: Identity, key: LeftoverKey, count: int) -> None:
        records = await self.records.find(caller.as_user(), key)
        if records is None:
            return
        check_reviewed(len(records.ids), count)
        await self.records.set_author(key.kind, records.ids, caller.acting_user())
        event = await self.events.get(records.event_id)
        await audit.record_team_action(
            self.outbox,
            caller,
            "leftover.keep",
            key.id,
            owner_id=event.creator_id if event else None,
            event_id=None if isinstance(from_key(records.event_id), Standing) else records.event_id,
        )

    async def _revoke(self, caller: Identity, kind: LeftoverKind, records: Records) -> None:
        event_id = records.event_id
        match kind:
            case "promo-code":
                await self.promo_codes.disable(caller, from_key(event_id), records.ids)
            case "promoter-link":
                await self.promoters.revoke_secret(caller, from_key(event_id), records.ids[0])
            case "guest-list" | "complimentary":
                for order_id in records.ids:
                    await self.guests.revoke(caller, event_id, order_id, kind)
            case "outside-tickets":
                await self.outside_tickets.cancel_orders(caller, event_id, records.ids)
            case _:
                await self.door.revoke_device(caller, event_id, records.ids[0])


@dataclass(frozen=True, kw_only=True)
class AuthorData:
    """Erases a user as the author of records, which then count as left behind."""

    records: MongoLeftovers

    async def erase(self, user_id: str) -> Erased:
        """Anonymize the author, up to the transaction's write limit."""
        await self.records.forget_author(user_id)
        return Erased({})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:  # noqa: ARG002
        """Yield nothing, because the export of the audit log lists what a user added."""
        lines: tuple[ExportLine, ...] = ()
        for line in lines:
            yield line
