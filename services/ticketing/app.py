"""Wires the ticketing service."""

from services.kit.database_context import DatabaseContext
from services.kit.http.cursors import Cursors
from services.kit.service import Service
from services.kit.storage.shared_key import SharedKey
from services.ticketing import messaging
from services.ticketing.application.checkout import CheckoutUseCases
from services.ticketing.application.events import EventUseCases
from services.ticketing.application.orders import OrderUseCases
from services.ticketing.application.refunds import RefundUseCases
from services.ticketing.application.sales import SalesUseCases
from services.ticketing.application.ticket_types import TicketTypeUseCases
from services.ticketing.application.tickets import TicketUseCases
from services.ticketing.application.user_data import UserData
from services.ticketing.application.watch import SaleWatch
from services.ticketing.gateways.documents import documents
from services.ticketing.gateways.new_events import HttpNewEvents
from services.ticketing.gateways.provider import TicketingSettings as Settings
from services.ticketing.gateways.provider import provider
from services.ticketing.gateways.rates import CentralBankRates
from services.ticketing.http.addresses import ReturnAddress, SignedCancelLinks, TicketAddresses
from services.ticketing.http.api import API
from services.ticketing.storage.provider_news import MongoProviderNews
from services.ticketing.storage.rush import RushCommit
from services.ticketing.storage.sales import MongoSales
from services.ticketing.storage.stores import INDEXES, stores
from services.ticketing.storage.ticket_keys import TicketKeys


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    context = DatabaseContext("ticketing", settings)
    database = context.database
    app = f"{settings.public_scheme}://{settings.host}"
    ports = {**stores(database), "outbox": context.outbox, "transaction": database.transaction}
    keys = TicketKeys(database)
    link_key = SharedKey(database, "cancel-links")
    links = SignedCancelLinks(settings.public_url(context.name), Cursors(link_key))
    in_a_rush, beside = ({**ports, "transaction": RushCommit(database)} for _ in range(2))
    paid_by = provider(settings)
    news = MongoProviderNews(database)
    back = ReturnAddress(app)
    checkouts = CheckoutUseCases(
        **in_a_rush,
        provider=paid_by,
        links=links,
        news=news,
        back=back,
        require_verified_email=settings.require_verified_email,
    )
    events = EventUseCases(**ports)
    data = UserData(**ports)
    refunds = RefundUseCases(**beside)
    handled = messaging.UseCases(events, ports["users"], context.erasure(data))
    new = HttpNewEvents(settings.events_url, context)
    urls = TicketAddresses(app, keys)
    types = TicketTypeUseCases(
        **beside,
        rates=CentralBankRates(),
        new_events=new,
        provider=paid_by,
        require_verified_email=settings.require_verified_email,
    )
    watch = SaleWatch(**ports | {"transaction": database.snapshot})
    watches = {"refunds": refunds.run, "prices": types.run, "sale watch": watch.run}
    return context.service(
        API,
        context.consumers(messaging.subscriptions, handled),
        export=data.export,
        dependencies={
            "checkouts": checkouts,
            "events": events,
            "types": types,
            "refunds": refunds,
            "orders": OrderUseCases(
                orders=ports["orders"],
                order_search=MongoSales(database),
                events=ports["events"],
                users=ports["users"],
            ),
            "sales": SalesUseCases(**ports, books=MongoSales(database)),
            "tickets": TicketUseCases(**ports, **documents(settings), keys=keys, addresses=urls),
            "back": back,
        },
        checks={"payments": paid_by.ping} if paid_by else {},
        close=[paid_by.close] if paid_by else [],
        prepare=[link_key.prepare, keys.prepare],
        jobs={**checkouts.jobs, **watches, "ticket keys": keys.renew},
        indexes=INDEXES,
        cached={"ticket_types": "eventId", "events": ""},
    )
