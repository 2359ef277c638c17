"""Wires waiting lists and resale."""

from dataclasses import dataclass

from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Bars, GuestIds, SellerApprovals
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.waiting_list.application.entries import WaitingListUseCases
from services.ticketing.waiting_list.application.entry_writer import EntryWriter
from services.ticketing.waiting_list.application.first_chance import FirstChance
from services.ticketing.waiting_list.application.offer_tracker import TakenOffers
from services.ticketing.waiting_list.application.offers import OfferJob
from services.ticketing.waiting_list.application.personal_data import WaitingListData
from services.ticketing.waiting_list.application.resales import ResaleUseCases
from services.ticketing.waiting_list.http import Dependencies
from services.ticketing.waiting_list.storage import INDEXES, MongoListings, MongoWaitingList


@dataclass(frozen=True, kw_only=True)
class Tracking:
    """The repository of entries, and the tracker through which `OrderWriter` updates them."""

    entries: MongoWaitingList
    offer_tracker: TakenOffers


@dataclass(frozen=True, kw_only=True)
class WaitingList:
    """The waiting list feature, and its use cases."""

    feature: Feature
    use_cases: WaitingListUseCases
    offers: OfferJob
    resales: ResaleUseCases
    holdings: WaitingListData


def build_tracking(core: Core) -> Tracking:
    """Build the offer tracker. `OrderWriter` needs it before the waiting list can be built."""
    entries = MongoWaitingList(core.database)
    return Tracking(
        entries=entries,
        offer_tracker=TakenOffers(entries=entries, stock=core.stock, clock=core.clock),
    )


def build(
    core: Core,
    tracking: Tracking,
    *,
    order_writer: OrderWriter,
    seller_approvals: SellerApprovals,
    guest_ids: GuestIds,
    bars: Bars,
) -> WaitingList:
    """Build the use cases and jobs of waiting lists and resale."""
    entries = tracking.entries
    entry_writer = EntryWriter(
        entries=entries, allotments=core.allotments, stock=core.stock, outbox=core.outbox
    )
    use_cases = WaitingListUseCases(
        events=core.events,
        users=core.users,
        ticket_types=core.ticket_types,
        orders=core.orders,
        entries=entries,
        entry_writer=entry_writer,
        restrictions=core.restrictions,
        outbox=core.outbox,
        read_audit=core.read_audit,
        transaction=core.transaction,
        join_transaction=core.sales_commit,
        require_verified_email=core.settings.require_verified_email,
        guest_links=core.guest_links,
        guest_ids=guest_ids,
        bars=bars,
        clock=core.clock,
    )
    first_chance = FirstChance(
        events=core.events,
        ticket_types=core.ticket_types,
        entries=entries,
        entry_writer=entry_writer,
        transaction=core.transaction,
        clock=core.clock,
    )
    offers = OfferJob(
        events=core.events,
        users=core.users,
        ticket_types=core.ticket_types,
        orders=core.orders,
        entries=entries,
        entry_writer=entry_writer,
        first_chance=first_chance,
        bars=bars,
        restrictions=core.restrictions,
        seller_approvals=seller_approvals,
        requires_seller_approval=core.payment_settings.requires_seller_approval,
        transaction=core.transaction,
        clock=core.clock,
    )
    resales = ResaleUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        orders=core.orders,
        allotments=core.allotments,
        listings=MongoListings(core.database),
        entries=entries,
        stock=core.stock,
        order_writer=order_writer,
        entry_writer=entry_writer,
        restrictions=core.restrictions,
        transaction=core.transaction,
        clock=core.clock,
    )
    personal_data = WaitingListData(entries=entries, entry_writer=entry_writer, clock=core.clock)
    return WaitingList(
        feature=Feature(
            dependencies=Dependencies(waiting_list=use_cases, resales=resales),
            indexes=[INDEXES],
            jobs={"waiting lists": offers.run, "resales": resales.run},
            personal_data=[personal_data],
        ),
        use_cases=use_cases,
        offers=offers,
        resales=resales,
        holdings=personal_data,
    )
