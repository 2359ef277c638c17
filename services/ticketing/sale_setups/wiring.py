"""Wires sale setups."""

from dataclasses import dataclass

from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.door.application.management import DoorManagement
from services.ticketing.guest_hosts.storage import MongoHosts
from services.ticketing.promo_codes.application.management import PromoCodeManagement
from services.ticketing.promoters.application.management import PromoterUseCases
from services.ticketing.sale_setups.application.duplicates import Duplicates
from services.ticketing.sale_setups.application.merger import SetupMerger
from services.ticketing.sale_setups.application.series import SeriesSetups, SetupData
from services.ticketing.sale_setups.http import Dependencies
from services.ticketing.sale_setups.storage import INDEXES, MongoSaleSetups


@dataclass(frozen=True, kw_only=True)
class SaleSetups:
    """The sale setup feature."""

    feature: Feature
    series: SeriesSetups


def build(
    core: Core,
    *,
    ticket_types: TicketTypeUseCases,
    door: DoorManagement,
    promo_codes: PromoCodeManagement,
    promoters: PromoterUseCases,
) -> SaleSetups:
    """Build the use cases that copy an event's setup."""
    setups = MongoSaleSetups(core.database)
    merger = SetupMerger(
        events=core.events,
        ticket_types=core.ticket_types,
        ticket_type_writer=ticket_types.ticket_type_writer,
        orders=core.orders,
        add_ons=core.add_ons,
        door_settings=door.settings,
        door=door,
        setups=setups,
        payment_settings=core.payment_settings,
        clock=core.clock,
    )
    series = SeriesSetups(
        events=core.events,
        users=core.users,
        setups=setups,
        merger=merger,
        ticket_type_use_cases=ticket_types,
        transaction=core.transaction,
    )
    duplicates = Duplicates(
        events=core.events,
        merger=merger,
        ticket_type_use_cases=ticket_types,
        promo_codes=promo_codes,
        promoters=promoters,
        hosts=MongoHosts(core.database),
        door_access=core.door_access,
        outbox=core.outbox,
        transaction=core.transaction,
        require_verified_email=core.settings.require_verified_email,
        clock=core.clock,
    )
    return SaleSetups(
        feature=Feature(
            dependencies=Dependencies(series_setups=series, duplicates=duplicates),
            indexes=[INDEXES],
            personal_data=[SetupData(setups=setups)],
        ),
        series=series,
    )
