"""Defines the ticketing API from the routes and parameters of all features."""

from services.kit.http.app import Api
from services.kit.http.error_responses import status_object
from services.ticketing.accounting import http as accounting
from services.ticketing.add_ons import http as add_ons
from services.ticketing.admin import http as admin
from services.ticketing.audience import http as audience
from services.ticketing.barred_list import http as barred_list
from services.ticketing.box_office import http as box_office
from services.ticketing.catalog import http as catalog
from services.ticketing.checkout import http as checkout
from services.ticketing.core import http as core
from services.ticketing.core.wiring import merge_unique
from services.ticketing.disputes import http as disputes
from services.ticketing.door import http as door
from services.ticketing.google_wallet import http as google_wallet
from services.ticketing.guest_checkout import http as guest_checkout
from services.ticketing.guest_hosts import http as guest_hosts
from services.ticketing.guest_list import http as guest_list
from services.ticketing.imports import http as imports
from services.ticketing.leftovers import http as leftovers
from services.ticketing.night_report import http as night_report
from services.ticketing.order_management import http as order_management
from services.ticketing.outside_tickets import http as outside_tickets
from services.ticketing.payments import http as payments
from services.ticketing.promo_codes import http as promo_codes
from services.ticketing.promoters import http as promoters
from services.ticketing.questions import http as questions
from services.ticketing.refunds import http as refunds
from services.ticketing.reports import http as reports
from services.ticketing.sale_alerts import http as sale_alerts
from services.ticketing.sale_setups import http as sale_setups
from services.ticketing.tables import http as tables
from services.ticketing.tickets import http as tickets
from services.ticketing.transfers import http as transfers
from services.ticketing.waiting_list import http as waiting_list
from services.ticketing.webhooks import http as webhooks

HTTP_LAYERS = (
    core,
    payments,
    promo_codes,
    refunds,
    catalog,
    tickets,
    checkout,
    door,
    box_office,
    accounting,
    reports,
    guest_checkout,
    guest_list,
    add_ons,
    guest_hosts,
    outside_tickets,
    imports,
    promoters,
    google_wallet,
    transfers,
    waiting_list,
    tables,
    order_management,
    sale_setups,
    leftovers,
    audience,
    sale_alerts,
    questions,
    barred_list,
    webhooks,
    admin,
    disputes,
    night_report,
)

API = Api(
    summary="Ticket sales, payments, refunds, payouts, ticket PDFs and check-in.",
    routes=[route for layer in HTTP_LAYERS for route in layer.ROUTES],
    legacy_error_format=status_object,
    parameters=merge_unique("parameter", (layer.PARAMETERS for layer in HTTP_LAYERS)),
    status="ok",
)
