"""Wires ticket transfers."""

from dataclasses import dataclass

from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Bars, GuestIds
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.tickets.storage.revoked_codes import RevokedTicketCodes
from services.ticketing.transfers.application.personal_data import TransferData
from services.ticketing.transfers.application.recovery import TransferRecovery
from services.ticketing.transfers.application.transfers import TransferUseCases
from services.ticketing.transfers.http import Dependencies
from services.ticketing.transfers.storage import (
    INDEXES,
    MongoReceivedTickets,
    MongoTicketTransfers,
    MongoTransferLog,
)


@dataclass(frozen=True, kw_only=True)
class Transfers:
    """The transfers feature, and the objects that other features use."""

    feature: Feature
    repository: MongoTicketTransfers
    use_cases: TransferUseCases
    recovery: TransferRecovery
    holdings: TransferData


def build(
    core: Core,
    *,
    order_writer: OrderWriter,
    revoked_codes: RevokedTicketCodes,
    guest_ids: GuestIds,
    bars: Bars,
) -> Transfers:
    """Build the use cases that offer, accept and expire ticket transfers."""
    repository = MongoTicketTransfers(core.database)
    transfer_log = MongoTransferLog(core.database, revoked_codes)
    use_cases = TransferUseCases(
        events=core.events,
        users=core.users,
        ticket_types=core.ticket_types,
        orders=core.orders,
        order_writer=order_writer,
        transfers=repository,
        transfer_log=transfer_log,
        tokens=core.link_tokens,
        restrictions=core.restrictions,
        outbox=core.outbox,
        transaction=core.transaction,
        require_verified_email=core.settings.require_verified_email,
        guest_links=core.guest_links,
        guest_ids=guest_ids,
        bars=bars,
        sends_email=core.settings.sends_email,
        clock=core.clock,
    )
    recovery = TransferRecovery(
        events=core.events,
        users=core.users,
        orders=core.orders,
        order_writer=order_writer,
        transfers=repository,
        transfer_log=transfer_log,
        guest_links=core.guest_links,
        transaction=core.transaction,
        clock=core.clock,
    )
    personal_data = TransferData(
        transfers=repository,
        received_tickets=MongoReceivedTickets(core.database),
        events=core.events,
        orders=core.orders,
        order_writer=order_writer,
    )
    return Transfers(
        feature=Feature(
            dependencies=Dependencies(transfers=use_cases),
            indexes=[INDEXES],
            jobs={"ticket transfers": use_cases.run},
            personal_data=[personal_data],
            reapply_revocations=[recovery.reapply],
        ),
        repository=repository,
        use_cases=use_cases,
        recovery=recovery,
        holdings=personal_data,
    )
