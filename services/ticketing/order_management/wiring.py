"""Wires the organizer's order search, resends, reissues and messages."""

from dataclasses import dataclass

from services.kit.runtime.bulkhead import Bulkhead
from services.kit.storage.revocations import Revocations
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.guest_checkout.application.contacts import GuestContacts
from services.ticketing.order_management.application.messages import OrganizerMessageUseCases
from services.ticketing.order_management.application.personal_data import MessageData
from services.ticketing.order_management.application.reissues import ReissueUseCases
from services.ticketing.order_management.application.resends import ResendUseCases
from services.ticketing.order_management.application.search import OrganizerOrderUseCases
from services.ticketing.order_management.application.ticket_emails import TicketEmails
from services.ticketing.order_management.http import Dependencies
from services.ticketing.order_management.storage.messages import INDEXES, MongoOrganizerMessages
from services.ticketing.order_management.storage.search import INDEXES as SEARCH_INDEXES
from services.ticketing.order_management.storage.search import MongoOrganizerOrders
from services.ticketing.reports.storage.summaries import MongoSummaries
from services.ticketing.tickets.application import TicketUseCases
from services.ticketing.tickets.gateways.flyers import HttpFlyers
from services.ticketing.tickets.storage.revoked_codes import RevokedTicketCodes
from services.ticketing.transfers.storage import MongoTicketTransfers


@dataclass(frozen=True, kw_only=True)
class OrderManagement:
    """The order management feature."""

    feature: Feature


def build(  # noqa: PLR0913 - each dependency is a named argument
    core: Core,
    *,
    order_writer: OrderWriter,
    transfers: MongoTicketTransfers,
    revoked_codes: RevokedTicketCodes,
    revoked_links: Revocations,
    guest_contacts: GuestContacts,
    tickets: TicketUseCases,
    flyers: HttpFlyers,
    sellers: MongoSellers,
) -> OrderManagement:
    """Build the use cases with which organizers look up orders and contact their buyers."""
    summaries = MongoSummaries(core.database, core.changed_events)
    messages = MongoOrganizerMessages(core.database)
    dependencies = Dependencies(
        organizer_orders=OrganizerOrderUseCases(
            events=core.events,
            queries=MongoOrganizerOrders(core.database, summaries),
            read_audit=core.read_audit,
        ),
        resends=ResendUseCases(
            events=core.events,
            orders=core.orders,
            order_writer=order_writer,
            outbox=core.outbox,
            transaction=core.transaction,
            clock=core.clock,
        ),
        reissues=ReissueUseCases(
            events=core.events,
            orders=core.orders,
            order_writer=order_writer,
            transfers=transfers,
            record_revocation=revoked_codes.add,
            revoked_links=revoked_links,
            guest_links=core.guest_links,
            outbox=core.outbox,
            transaction=core.transaction,
            clock=core.clock,
        ),
        ticket_emails=TicketEmails(
            tickets=tickets,
            sellers=sellers,
            flyers=flyers,
            guest_contacts=guest_contacts,
            is_simulated=core.settings.is_simulated,
            # A long wait would block a worker that other emails need. The email is retried later.
            large_emails=Bulkhead(
                "large ticket emails", 1, share=core.settings.expensive_read_share, wait_seconds=1
            ),
            clock=core.clock,
        ),
        messages=OrganizerMessageUseCases(
            events=core.events,
            users=core.users,
            messages=messages,
            outbox=core.outbox,
            restrictions=core.restrictions,
            transaction=core.transaction,
            require_verified_email=core.settings.require_verified_email,
            clock=core.clock,
        ),
    )
    return OrderManagement(
        feature=Feature(
            dependencies=dependencies,
            indexes=[INDEXES, SEARCH_INDEXES],
            personal_data=[MessageData(sent_messages=messages)],
        )
    )
