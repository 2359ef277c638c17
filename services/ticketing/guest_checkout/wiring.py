"""Wires guest checkout."""

from collections.abc import Sequence
from dataclasses import dataclass

from services.kit.storage.revocations import Revocations
from services.kit.storage.shared_key import SharedKey
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Bars, GuestAudience, GuestHoldings
from services.ticketing.core.storage.counters import MongoHourlyCounters
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.guest_checkout.application.addresses import GuestAddresses
from services.ticketing.guest_checkout.application.authenticator import GuestAuthenticator
from services.ticketing.guest_checkout.application.buyers import GuestBuyerUseCases
from services.ticketing.guest_checkout.application.confirmations import GuestConfirmations
from services.ticketing.guest_checkout.application.contacts import GuestContacts
from services.ticketing.guest_checkout.application.links import GuestLinkUseCases
from services.ticketing.guest_checkout.application.messages import GuestMessages
from services.ticketing.guest_checkout.application.personal_data import GuestBuyerData
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.guest_checkout.http import Dependencies
from services.ticketing.guest_checkout.storage import (
    INDEXES,
    MongoConfirmations,
    MongoGuestBuyerOrders,
)
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.tickets.storage.revoked_codes import RevokedTicketCodes


@dataclass(frozen=True, kw_only=True)
class GuestKey:
    """The secret key of guest checkout, and the IDs and tokens that are derived from it."""

    key: SharedKey
    secrets: GuestSecrets


@dataclass(frozen=True, kw_only=True)
class GuestCheckout:
    """The guest checkout feature, and the objects that other features use."""

    feature: Feature
    revoked_links: Revocations
    contacts: GuestContacts


def build_key(core: Core) -> GuestKey:
    """Build the key. `checkout` needs its mailbox IDs before guest checkout can be built."""
    key = SharedKey(core.database, "guest-buyers")
    return GuestKey(key=key, secrets=GuestSecrets(key, key.original))


def build(
    core: Core,
    guest_key: GuestKey,
    *,
    order_writer: OrderWriter,
    revoked_codes: RevokedTicketCodes,
    payments: PaymentUseCases,
    holdings: Sequence[GuestHoldings],
    audience: GuestAudience,
    bars: Bars,
) -> GuestCheckout:
    """Build the use cases that confirm addresses, and open, claim and erase guest orders."""
    guest_buyer_orders = MongoGuestBuyerOrders(core.database)
    revoked_links = Revocations(core.database, "guest order link")
    confirmations = GuestConfirmations(
        confirmations=MongoConfirmations(core.database),
        events=core.events,
        secrets=guest_key.secrets,
        restrictions=core.restrictions,
        outbox=core.outbox,
        transaction=core.transaction,
        is_available=core.settings.sends_email,
        clock=core.clock,
    )
    addresses = GuestAddresses(
        events=core.events,
        ticket_types=core.ticket_types,
        orders=core.orders,
        order_writer=order_writer,
        bars=bars,
        revoke_code=revoked_codes.add,
        revoked_links=revoked_links,
        revoked_addresses=Revocations(core.database, "guest buyer address"),
        audience=audience,
        secrets=guest_key.secrets,
        transaction=core.transaction,
        clock=core.clock,
    )
    buyers = GuestBuyerUseCases(
        addresses=addresses,
        events=core.events,
        users=core.users,
        orders=core.orders,
        guest_buyer_orders=guest_buyer_orders,
        order_writer=order_writer,
        revoked_links=revoked_links,
        holdings=holdings,
        audience=audience,
        secrets=guest_key.secrets,
        transaction=core.transaction,
        clock=core.clock,
    )
    buyer_data = GuestBuyerData(
        events=core.events,
        orders=core.orders,
        guest_buyer_orders=guest_buyer_orders,
        order_writer=order_writer,
        payments=payments,
        holdings=holdings,
        audience=audience,
        erasures=Revocations(core.database, "guest buyer erasure"),
        transaction=core.transaction,
        clock=core.clock,
    )
    links = GuestLinkUseCases(
        links=core.guest_links,
        holdings=holdings,
        events=core.events,
        users=core.users,
        orders=core.orders,
        order_writer=order_writer,
        audience=audience,
        erasures=Revocations(core.database, "guest link erasure"),
        outbox=core.outbox,
        secrets=guest_key.secrets,
        transaction=core.transaction,
        clock=core.clock,
    )
    messages = GuestMessages(
        links=core.guest_links,
        events=core.events,
        orders=core.orders,
        counters=MongoHourlyCounters(core.database),
        secrets=guest_key.secrets,
        restrictions=core.restrictions,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    contacts = GuestContacts(buyers=buyers, links=links)
    return GuestCheckout(
        feature=Feature(
            dependencies=Dependencies(
                guest_authenticator=GuestAuthenticator(
                    orders=core.orders,
                    guest_links=core.guest_links,
                    addresses=addresses,
                    secrets=guest_key.secrets,
                    clock=core.clock,
                ),
                guest_addresses=addresses,
                guest_confirmations=confirmations,
                guest_buyers=buyers,
                guest_links=links,
                guest_contacts=contacts,
                guest_messages=messages,
                guest_buyer_data=buyer_data,
            ),
            indexes=[INDEXES],
            prepare=[guest_key.key.prepare],
            jobs={"guest buyer retention": buyer_data.run, "guest link retention": links.run},
            reapply_revocations=[
                buyers.reapply_revocations,
                addresses.reapply_corrections,
                buyer_data.reapply_erasures,
                links.reapply_revocations,
            ],
        ),
        revoked_links=revoked_links,
        contacts=contacts,
    )
