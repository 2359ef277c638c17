"""Lets a lead approve or reject the voids that cashiers request."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from services.contracts.errors import ConflictError, ForbiddenError, NotFoundError
from services.contracts.folding import search_words
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.box_office.application.payments import TableBalances, TicketSales
from services.ticketing.box_office.application.shift_writer import ShiftWriter
from services.ticketing.box_office.domain.entries import Decision, Entry
from services.ticketing.box_office.domain.shifts import Shift
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.core.application.event_replica import get_own_event
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.events import User
from services.ticketing.door.application.device_audit import device_entry
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.storage.devices import MongoDevices


class PendingVoid(NamedTuple):
    """A void that waits for a decision, and its shift."""

    entry: Entry
    shift: Shift


@dataclass(frozen=True, kw_only=True)
class Voids:
    """Decides voids. A decision is final, and repeating it has no effect.

    Deciding raises `NotFoundError` for an unknown void, and `ConflictError` if the opposite has
    been decided. Methods with a caller raise `ForbiddenError` unless the caller created the event.
    Approving raises it too if the approver added the selling device or has the cashier's name.

    Args:
        decisions: logs each decision, so that a restore cannot reopen the void.
    """

    events: Events
    devices: MongoDevices
    shifts: MongoShifts
    shift_writer: ShiftWriter
    decisions: Revocations
    users: Replica[User]
    ticket_sales: TicketSales
    table_balances: TableBalances
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def list_pending(self, caller: Identity, event_id: str) -> Sequence[PendingVoid]:
        """Return the oldest voids that wait for a decision."""
        await get_own_event(self.events, event_id, caller.user_id)
        return await self._pending(event_id)

    async def list_decidable(self, session: DeviceSession) -> Sequence[PendingVoid]:
        """Return the pending voids that a device may decide."""
        if not _may_decide(session):
            return []
        pending = await self._pending(session.device.event_id)
        return [void for void in pending if not _is_own(session.device.id, void)]

    async def _pending(self, event_id: str) -> Sequence[PendingVoid]:
        entries = await self.shifts.list_pending_voids(event_id)
        shifts = await self.shifts.list_by_event(event_id) if entries else ()
        by_id = {shift.shift_id: shift for shift in shifts}
        return [
            PendingVoid(item, by_id[item.shift_id]) for item in entries if item.shift_id in by_id
        ]

    async def decide(
        self, caller: Identity, event_id: str, void_id: str, *, is_approved: bool
    ) -> None:
        """Decide a void in the workspace."""
        await get_own_event(self.events, event_id, caller.user_id)
        decision = Decision(is_approved=is_approved, at=self.clock(), user_id=caller.acting_user())

        async def work() -> None:
            if shift := await self._decide(event_id, void_id, decision):
                await audit.record_team_action(
                    self.outbox, caller, _action(decision), shift.shift_id, event_id=event_id
                )

        await self.transaction(work)

    async def decide_on_device(
        self, session: DeviceSession, void_id: str, *, is_approved: bool, name: str
    ) -> None:
        """Decide a void on a lead device.

        Raises:
            UnauthenticatedError: the device is revoked or expired.
            ForbiddenError: the device is not a lead of the event's creator, or requested the void.
        """
        session.check_active()
        device = session.device
        if not _may_decide(session):
            raise ForbiddenError("only a lead device of the event's creator can decide a void")
        decision = Decision(
            is_approved=is_approved,
            at=session.now,
            device_id=device.id,
            user_id=device.responsible_id,
            name=name,
        )

        async def work() -> None:
            if shift := await self._decide(device.event_id, void_id, decision):
                entry = device_entry(device, session.event, _action(decision), shift.shift_id)
                await audit.record(self.outbox, entry)

        await self.transaction(work)

    async def _decide(self, event_id: str, void_id: str, decision: Decision) -> Shift | None:
        """Return the void's shift, or None if the void already has this decision."""
        void = await self.shifts.get_entry(event_id, void_id)
        shift = await self.shifts.get(event_id, void.shift_id) if void else None
        if void is None or shift is None or void.void_state is None:
            raise NotFoundError("no such void")
        if _is_own(decision.device_id, PendingVoid(void, shift)):
            message = "a void cannot be decided on the device that requested it"
            raise ForbiddenError(message, code="own-void")
        if void.decision is not None:
            if void.decision.is_approved != decision.is_approved:
                raise ConflictError(f"the void is already {void.void_state}", code="void-decided")
            return None
        if decision.is_approved:
            await self._check_not_cashier(decision, shift)
            await self._check_independent(decision, void)
            await self.table_balances.check_voidable(void)
        await self._apply(shift, void, decision)
        return shift

    async def reapply_decisions(self, _: Restore, __: Report) -> None:
        """Repeat the decisions that were made after a restore's target."""
        async for subject in self.decisions.restored():
            event_id, _separator, void_id = subject.rsplit(":", 2)[0].partition(":")
            await self.transaction(partial(self.repeat_decision, event_id, void_id))

    async def repeat_decision(self, event_id: str, void_id: str) -> None:
        """Decide a pending void as before the latest restore, in the caller's transaction."""
        void = await self.shifts.get_entry(event_id, void_id)
        if void is None or void.void_state != "pending":
            return
        for is_approved in (False, True):
            decision = Decision(is_approved=is_approved, at=self.clock())
            is_logged = await self.decisions.is_restored(_log_subject(void, decision))
            if is_logged and (shift := await self.shifts.get(event_id, void.shift_id)):
                await self._apply(shift, void, decision)
                return

    async def _apply(self, shift: Shift, void: Entry, decision: Decision) -> None:
        await self.shift_writer.decide(shift, void, replace(void, decision=decision))
        await self.decisions.add(_log_subject(void, decision))
        if decision.is_approved and void.target_kind == "sale":
            await self.ticket_sales.void(void)
        elif decision.is_approved:
            await self.table_balances.void(void)

    async def _check_not_cashier(self, decision: Decision, shift: Shift) -> None:
        """Check the typed name, and that of the member who decides or added the lead device."""
        names: list[str | None] = [decision.name]
        if decision.user_id != shift.organization_id:
            user = await self.users.get(decision.user_id or "") or User()
            names += [user.name, user.username]
        cashier = set(search_words(shift.cashier))
        if any(name and set(search_words(name)) == cashier for name in names):
            raise ForbiddenError(
                "the cashier of a shift cannot approve its voids", code="own-shift"
            )

    async def _check_independent(self, decision: Decision, void: Entry) -> None:
        """Check that the approver cannot be the cashier. The owner cannot steal its own money."""
        if decision.user_id == void.organization_id:
            return
        payment = await self.shifts.get_entry(void.event_id, void.target_id or "") or void
        for device_id in {void.device_id, payment.device_id}:
            device = await self.devices.get(void.event_id, device_id or "")
            if device is not None and device.responsible_id == decision.user_id:
                message = "the member who added the selling device cannot approve its voids"
                raise ForbiddenError(message, code="own-device")


def _may_decide(session: DeviceSession) -> bool:
    return session.device.is_lead and session.device.organization_id == session.event.creator_id


def _is_own(device_id: str | None, void: PendingVoid) -> bool:
    return device_id in {void.entry.device_id, void.shift.device_id}


def _log_subject(void: Entry, decision: Decision) -> str:
    # The amount keeps a device from uploading a larger void under the ID of an approved one.
    return f"{void.id}:{void.amount}:{'approved' if decision.is_approved else 'rejected'}"


def _action(decision: Decision) -> str:
    return "shift.approve-void" if decision.is_approved else "shift.reject-void"
