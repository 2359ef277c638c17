"""Decides redemptions online, and stores those that devices have decided themselves."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ForbiddenError, InvalidError
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Transaction
from services.ticketing.add_ons.domain import redemptions
from services.ticketing.add_ons.domain.redemptions import MAX_REDEMPTIONS, RedemptionVerdict
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.domain.add_ons import Redemption, TicketAddOn
from services.ticketing.core.domain.check_ins import is_premature
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.door.application.codes import Found, NotFound, TicketCodeReader
from services.ticketing.door.application.scanning import UploadResult, invalid_scan
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.domain.projection import ticket_state
from services.ticketing.door.domain.scans import corrected_time
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.domain.verdicts import Verdict

REDEMPTIONS = Counter(
    "eventonight_add_on_redemptions_total",
    "Stored redemptions of add-ons, by whether the server or the device decided.",
    ["mode"],
)
# With these problems, the unit may not have gone to the ticket's holder, who therefore keeps it.
UNCOUNTED = frozenset(
    {"replaced", "too-early", "not-permitted", "revoked-device", "expired-device"}
)


class RedemptionReport(msgspec.Struct, frozen=True, kw_only=True):
    """A redemption as a device sends it. See docs/door-protocol.md."""

    id: str
    add_on_id: str
    device_time: int
    clock_offset: int
    code: str | None = None
    ticket_id: str | None = None
    is_undone: bool = False


class RedemptionResult(msgspec.Struct, frozen=True):
    """The verdict of an online redemption, with the ticket and its order afterwards."""

    verdict: RedemptionVerdict
    order: Order | None = None
    ticket: Ticket | None = None


@dataclass(frozen=True, kw_only=True)
class Redemptions:
    """Every redemption writes the order, so concurrent ones conflict and devices learn of it."""

    codes: TicketCodeReader
    order_writer: OrderWriter
    transaction: Transaction

    async def redeem(self, session: DeviceSession, report: RedemptionReport) -> RedemptionResult:
        """Redeem one unit. Repeating an accepted redemption redeems nothing more.

        Raises:
            UnauthenticatedError: the device is revoked or expired.
            InvalidError: the redemption is undone.
            ForbiddenError: there is no code, and the device is no lead.
            TooManyRequestsError: the device has sent too many short codes.
        """
        session.check_active()
        if report.is_undone:
            raise InvalidError("isUndone: expected only in an upload", field="isUndone")
        if not _is_permitted(session, report):
            raise ForbiddenError("only a lead can redeem an add-on without a code")
        await self.codes.count_if_typed(session, report.code)
        result, is_stored = await self.transaction(partial(self._decide, session, report))
        if is_stored:
            REDEMPTIONS.labels("online").inc()
        return result

    async def _decide(
        self, session: DeviceSession, report: RedemptionReport
    ) -> tuple[RedemptionResult, bool]:
        found = await self.codes.find(session, report.code, report.ticket_id)
        if isinstance(found, NotFound):
            return RedemptionResult(found.verdict), False
        add_on = redemptions.find_add_on(found.ticket, report.add_on_id)
        if add_on and (stored := redemptions.find_redemption(add_on, report.id)):
            if stored not in add_on.counted_redemptions:
                raise InvalidError("id: expected a new ID for each redemption", field="id")
            return RedemptionResult("accepted", found.order, found.ticket), False
        verdict: RedemptionVerdict = _judge(session, found, session.now)
        if verdict == "accepted" and add_on and add_on.redeemed < add_on.quantity:
            order = await self._write(found, add_on, _redemption(session, report, session.now))
            return RedemptionResult(verdict, order, order.ticket(found.ticket.id)), True
        if verdict == "accepted":
            verdict = "redeemed" if add_on else "not-bought"
        return RedemptionResult(verdict, found.order, found.ticket), False

    async def upload(
        self,
        session: DeviceSession,
        reports: Sequence[RedemptionReport | UploadResult],
        device_time: int,
    ) -> Sequence[UploadResult]:
        """Store each redemption or undo in its own transaction, like `ScanUploads.upload`."""
        current_offset = to_millis(session.now) - device_time
        results = []
        for report in reports:
            if isinstance(report, UploadResult):
                results.append(report)
                continue
            offsets = (report.clock_offset, current_offset)
            at = corrected_time(report.device_time, offsets, session.now)
            results.append(await self.transaction(partial(self._store, session, report, at)))
            if results[-1].status == "stored" and not report.is_undone:
                REDEMPTIONS.labels("offline").inc()
        return results

    async def _store(
        self, session: DeviceSession, report: RedemptionReport, at: datetime
    ) -> UploadResult:
        found = await self.codes.find(session, report.code, report.ticket_id)
        add_on = None
        if isinstance(found, Found):
            add_on = redemptions.find_add_on(found.ticket, report.add_on_id)
        problem: str | None = session.upload_problem(at)
        if not _is_permitted(session, report):
            problem = problem or "not-permitted"
        stored = redemptions.find_redemption(add_on, report.id) if add_on else None
        # An undo needs a redemption that is in effect, and any other report needs a new ID.
        if (stored is None or stored.is_undone) if report.is_undone else stored is not None:
            return UploadResult(id=report.id, status="duplicate")
        if add_on is None or isinstance(found, NotFound):
            return invalid_scan(report.id, "addOnId: expected an add-on of a ticket of this event")
        if stored is not None:
            device = session.device
            may_undo = device.is_lead or redemptions.is_own_recent(stored, device.id, at)
            if problem or not may_undo or len(add_on.redemptions) >= MAX_REDEMPTIONS:
                return invalid_scan(report.id, "isUndone: this redemption cannot be undone")
            await self._write(found, add_on, replace(stored, is_undone=True, undone_by=device.id))
            return UploadResult(id=report.id, status="stored")
        if problem is None and (verdict := _judge(session, found, at)) != "accepted":
            problem = verdict
        is_counted = problem not in UNCOUNTED
        uses_unit = is_counted and add_on.redeemed < add_on.quantity
        if len(add_on.redemptions) >= MAX_REDEMPTIONS and not uses_unit:
            return invalid_scan(report.id, "the ticket has too many redemptions")
        redemption = replace(
            _redemption(session, report, at), problem=problem, is_counted=is_counted
        )
        await self._write(found, add_on, redemption)
        return UploadResult(id=report.id, status="stored")

    async def _write(self, found: Found, add_on: TicketAddOn, redemption: Redemption) -> Order:
        changed = redemptions.with_redemption(found.order, found.ticket, add_on, redemption)
        await self.order_writer.write(found.order, changed)
        return changed


def _is_permitted(session: DeviceSession, report: RedemptionReport) -> bool:
    return report.code is not None or session.device.is_lead


def _judge(session: DeviceSession, found: Found, at: datetime) -> Verdict:
    if is_premature(session.event, at):
        return "too-early"
    state = ticket_state(found.order, found.ticket)
    return redemptions.ticket_verdict(
        session.rules, state, generation=found.generation, at=to_millis(at)
    )


def _redemption(session: DeviceSession, report: RedemptionReport, at: datetime) -> Redemption:
    return Redemption(
        id=report.id, at=at, device_id=session.device.id, without_code=report.code is None
    )
