"""Wires add-ons. Their stock is part of `core`, because every order write can change it."""

from dataclasses import dataclass

from services.ticketing.add_ons.application.management import AddOnUseCases
from services.ticketing.add_ons.application.recounts import AddOnRecounts
from services.ticketing.add_ons.application.redemptions import Redemptions
from services.ticketing.add_ons.http import Dependencies
from services.ticketing.add_ons.storage import MongoAddOnOrders
from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.door.application.codes import TicketCodeReader
from services.ticketing.door.storage.devices import MongoDevices


@dataclass(frozen=True, kw_only=True)
class AddOns:
    """The add-on feature, and its use cases."""

    feature: Feature
    management: AddOnUseCases
    redemptions: Redemptions
    recounts: AddOnRecounts


def build(
    core: Core,
    *,
    order_writer: OrderWriter,
    ticket_types: TicketTypeUseCases,
    codes: TicketCodeReader,
) -> AddOns:
    """Build the use cases that offer, redeem and recount add-ons."""
    add_on_orders = MongoAddOnOrders(core.database)
    provider = ticket_types.provider
    management = AddOnUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        ticket_type_use_cases=ticket_types,
        add_ons=core.add_ons,
        add_on_orders=add_on_orders,
        devices=MongoDevices(core.database),
        min_charge=provider.min_charge if provider else lambda _: 0,
        require_verified_email=core.settings.require_verified_email,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    redemptions = Redemptions(codes=codes, order_writer=order_writer, transaction=core.transaction)
    recounts = AddOnRecounts(
        events=core.events,
        add_ons=core.add_ons,
        add_on_orders=add_on_orders,
        snapshot=core.database.snapshot,
        transaction=core.transaction,
        clock=core.clock,
    )
    feature = Feature(
        dependencies=Dependencies(add_ons=management, redemptions=redemptions),
        jobs={"add-on recounts": recounts.run},
    )
    return AddOns(
        feature=feature, management=management, redemptions=redemptions, recounts=recounts
    )
