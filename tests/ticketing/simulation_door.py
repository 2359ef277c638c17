"""The ticket screens and the door of the simulation, on ticketing's real use cases."""

from contextlib import suppress
from datetime import datetime
from typing import Literal, cast
from unittest.mock import Mock

from services.ticketing.core.domain import ticket_codes
from services.ticketing.door import wiring as door_wiring
from services.ticketing.door.application.admissions import AdmissionUseCases
from services.ticketing.door.application.use_cases import DoorUseCases
from services.ticketing.door.domain.scans import ScanReport
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.tickets import wiring as tickets_wiring
from services.ticketing.tickets.application import TicketUseCases
from ticketing.money_harness import Platform, as_user
from ticketing.money_simulation import Listing

Scanner = Literal["device", "account"]


class _RollbackError(Exception):
    pass


class Entrance:
    """Shows codes to holders, and scans them with one device per event or with an account."""

    def __init__(self, platform: Platform) -> None:
        self._platform = platform
        self._tokens: dict[str, str] = {}

    async def connect(self) -> None:
        """Build the use cases of the current pod."""
        pod = self._platform.pod
        tickets = tickets_wiring.build(
            pod.core,
            http_client=Mock(),
            gate_names=door_wiring.build_gate_names(pod.core),
            entry_rules=door_wiring.build_entry_rules(pod.core),
        )
        await tickets.keys.prepare()
        door = door_wiring.build(
            pod.core, order_writer=pod.order_writer, keys=tickets.keys, bars=pod.bars
        )
        self.tickets = cast("TicketUseCases", tickets.feature.dependencies["tickets"])
        self.door = cast("DoorUseCases", door.feature.dependencies["door"])
        self.admissions = cast("AdmissionUseCases", door.feature.dependencies["admissions"])

    async def display(self, holder_id: str, ticket_id: str) -> str | None:
        """Return the content of the QR code that a holder sees in the app."""
        held = await self.tickets.get(as_user(holder_id), ticket_id)
        codes = (await self.tickets.get_codes([held])).get(ticket_id)
        return codes.qr_url if codes else None

    async def _token(self, listing: Listing) -> str:
        if listing.id not in self._tokens:
            _, url = await self.door.management.add_device(
                as_user(listing.seller), listing.id, name="Phone", kind="scanner", gate_id="main"
            )
            self._tokens[listing.id], _ = await self.door.sessions.pair(url.partition("#")[2])
        return self._tokens[listing.id]

    async def scan(
        self, listing: Listing, code: str, scanner: Scanner, action: Literal["in", "out"] = "in"
    ) -> str:
        """Scan a code now, and return the verdict. Only a device can check a guest out."""
        if scanner == "account":
            parsed = ticket_codes.parse(code)
            assert parsed is not None, code
            admission = await self.admissions.admit(as_user(listing.seller), parsed, listing.id)
            return admission.rejection_reason or "accepted"
        session = await self.door.sessions.authenticate(await self._token(listing))
        number = self._platform.next_number()
        report = ScanReport(
            id=f"scan-{number}",
            sequence=number,
            action=action,
            device_time=to_millis(session.now),
            clock_offset=0,
            code=code,
        )
        return (await self.door.online_scans.scan(session, report)).verdict

    async def preview(self, listing: Listing, code: str, scanner: Scanner, at: datetime) -> str:
        """Return the verdict of a check-in at another time, in a transaction that is aborted."""
        clock = self._platform.clock
        now = clock.now
        verdict = ""

        async def work() -> None:
            nonlocal verdict
            verdict = await self.scan(listing, code, scanner)
            raise _RollbackError

        if scanner == "device":
            await self._token(listing)
        clock.now = at
        try:
            with suppress(_RollbackError):
                await self._platform.database.transaction(work)
        finally:
            clock.now = now
        return verdict
