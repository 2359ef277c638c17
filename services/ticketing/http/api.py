"""Defines the ticketing API: its routes, error format and parameter descriptions."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import (
    Parameters,
    described,
    idempotency_key,
    integer_parameter,
)
from services.kit.http.app import Api
from services.kit.http.client_address import TrustedProxies
from services.kit.http.cursors import Cursors
from services.kit.http.error_responses import status_object
from services.kit.http.report_parameters import REPORT_PARAMETERS
from services.ticketing.application.administration import AdminReports
from services.ticketing.application.checkout import CheckoutUseCases
from services.ticketing.application.door.use_cases import DoorUseCases
from services.ticketing.application.events import EventUseCases
from services.ticketing.application.guest_buyer_data import GuestBuyerData
from services.ticketing.application.guest_buyers import GuestBuyerUseCases
from services.ticketing.application.guest_confirmations import GuestConfirmations
from services.ticketing.application.guests import GuestUseCases
from services.ticketing.application.money_reports import MoneyReports
from services.ticketing.application.orders import OrderUseCases
from services.ticketing.application.organizer_messages import OrganizerMessageUseCases
from services.ticketing.application.organizer_orders import OrganizerOrderUseCases
from services.ticketing.application.payments import PaymentUseCases
from services.ticketing.application.promo_codes.management import CodeManagement
from services.ticketing.application.promoters import PromoterUseCases
from services.ticketing.application.quotes import QuoteUseCases
from services.ticketing.application.refunds import RefundUseCases
from services.ticketing.application.reissues import ReissueUseCases
from services.ticketing.application.resends import ResendUseCases
from services.ticketing.application.sale_settings import SaleSettings
from services.ticketing.application.sales import SalesUseCases
from services.ticketing.application.sales_overview import SalesOverviewUseCases
from services.ticketing.application.sellers import SellerUseCases
from services.ticketing.application.ticket_transfers import TransferUseCases
from services.ticketing.application.ticket_types import TicketTypeUseCases
from services.ticketing.application.tickets import TicketUseCases
from services.ticketing.application.verifications import VerificationUseCases
from services.ticketing.application.waiting_list.use_cases import WaitingList
from services.ticketing.application.webhooks import WebhookUseCases
from services.ticketing.domain.fees import PaymentSettings
from services.ticketing.domain.promo_codes import MAX_INPUT
from services.ticketing.http.admin import PAYOUT_STATES, AdminSalesController
from services.ticketing.http.booked_events import booked_event
from services.ticketing.http.door.devices import DoorDeviceController
from services.ticketing.http.door.organizers import DoorController, ticket_gate
from services.ticketing.http.guest_buyers import (
    GuestCheckoutController,
    GuestOrderController,
    guest_buyer_contact,
    guest_code_email,
)
from services.ticketing.http.guests import (
    ComplimentaryController,
    GuestListController,
    guest_recipient,
)
from services.ticketing.http.orders import (
    ORDER_STATUSES,
    OrderListController,
    confirmation_pdf,
    has_orders,
)
from services.ticketing.http.organizer_messages import OrganizerMessageController
from services.ticketing.http.organizer_orders import ORDER_STATES, OrganizerOrderController
from services.ticketing.http.parameters import MAX_LIMIT, STATUSES
from services.ticketing.http.payouts import (
    SellerController,
    SettlementController,
    get_payment_settings,
)
from services.ticketing.http.promo_codes import PromoCodeController, check_promo_code
from services.ticketing.http.promoters import PromoterController, promoter_sales
from services.ticketing.http.refund_schemas import EXAMPLE_ID, EXAMPLE_TICKET
from services.ticketing.http.refunds import MAX_LIST_LENGTH, RefundController
from services.ticketing.http.sale_settings import SaleSettingsController
from services.ticketing.http.sales import SalesController
from services.ticketing.http.sales_overview import SalesOverviewController
from services.ticketing.http.schemas import EXAMPLE_TYPE
from services.ticketing.http.ticket_codes import TicketCodeController
from services.ticketing.http.ticket_transfers import TicketTransferController, held_ticket_pdf
from services.ticketing.http.ticket_types import (
    EventController,
    TicketTypeController,
    register_event,
)
from services.ticketing.http.tickets import (
    CheckoutController,
    OrderController,
    TicketController,
    UserController,
    payment_webhook,
    ticket_keys,
)
from services.ticketing.http.urls import SameSiteReturnUrls
from services.ticketing.http.verifications import (
    VERIFICATION_STATES,
    AdminVerificationController,
    VerificationController,
)
from services.ticketing.http.waiting_list import WaitingListController

PRICE = "In major units of `currency`. Other currencies are converted at ECB reference rates."
PARAMETERS: Parameters = {
    "event_id": described("Event ID.", EXAMPLE_ID, format="id"),
    "type_id": described("Ticket type ID.", EXAMPLE_TYPE, format="id"),
    "order_id": described("Order ID.", f"order_{EXAMPLE_ID}", format="id"),
    "ticket_id": described("Ticket ID.", EXAMPLE_TICKET, format="id"),
    "transfer_id": described("Ticket transfer ID.", f"transfer_{EXAMPLE_ID}", format="id"),
    "entry_id": described("Waiting list entry ID.", f"entry_{EXAMPLE_ID}", format="id"),
    "device_id": described("Door device ID.", f"device_{EXAMPLE_ID}", format="id"),
    "promoter_id": described("Promoter ID.", f"promoter_{EXAMPLE_ID}", format="id"),
    "receipt_id": described("Receipt or credit note ID.", f"receipt_{EXAMPLE_ID}", format="id"),
    "code_id": described("Promo code ID.", f"code_{EXAMPLE_ID}", format="id"),
    "code": described("Promo code. Case is ignored.", "FRIENDS20", maxLength=MAX_INPUT),
    "prefix": described(
        "Only codes that start with this text.", "PRESS-", maxLength=MAX_INPUT, default=""
    ),
    "batchId": described("Only the codes of this batch.", f"batch_{EXAMPLE_ID}", maxLength=255),
    "tickets": described(
        "Comma-separated pairs of a ticket type ID, a colon and a quantity.",
        f"{EXAMPLE_TYPE}:2",
        maxLength=MAX_LIST_LENGTH,
    ),
    "ticketIds": described(
        "Comma-separated ticket IDs. The default is all unused tickets of the order.",
        EXAMPLE_TICKET,
        maxLength=MAX_LIST_LENGTH,
        default="",
    ),
    "user_id": described("User ID.", EXAMPLE_ID, format="id"),
    "organization_id": described("The organization's user ID.", EXAMPLE_ID, format="id"),
    **REPORT_PARAMETERS,
    "session_id": described("Checkout Session ID.", "cs_x", format="opaque"),
    "redirect_to": described(
        "URL to redirect the buyer to. A URL on another site is replaced by the home page.",
        "http://localhost:8080/x",
        maxLength=2_048,
        default="",
    ),
    "token": described(
        "Signed token that identifies the order to cancel.", "x", maxLength=2_000, default=""
    ),
    "eventId": described("Only records of this event.", EXAMPLE_ID, maxLength=255),
    "name": described(
        "An order number, or words of the attendee's or buyer's name. Ignores case and accents.",
        "ada",
        maxLength=200,
        default="",
    ),
    "query": described(
        "An order number, or words of an attendee's or buyer's name. Ignores case and accents.",
        "ada",
        maxLength=200,
        default="",
    ),
    "q": described(
        "An order number, or the ID of an order, ticket, payment, buyer, event or organizer.",
        "K7QM-4X2P",
        maxLength=255,
        default="",
    ),
    "organizerId": described("Only records of this organization.", EXAMPLE_ID, maxLength=255),
    "payoutState": described("Only settlements in this state.", "due", enum=[*PAYOUT_STATES, ""]),
    "verificationState": described(
        "Only verifications in this state.", "pending", enum=[*VERIFICATION_STATES, ""]
    ),
    "orderState": described(
        "Only orders in this state. A partially refunded order is both confirmed and refunded.",
        "confirmed",
        enum=[*ORDER_STATES, ""],
    ),
    "orderStatus": described(
        "Only orders with this status.", "PENDING", enum=[*ORDER_STATUSES, ""]
    ),
    "status": described("Only events with this status.", "PUBLISHED", enum=[*STATUSES, ""]),
    "order": described(
        "Sort direction by event date. The default is `asc`.", "asc", enum=["asc", "desc", ""]
    ),
    "minPrice": described(f"Minimum ticket price. {PRICE}", "0", format="number from 0 on"),
    "maxPrice": described(f"Maximum ticket price. {PRICE}", "20", format="number from 0 on"),
    "currency": described("ISO 4217 currency code. The default is USD.", "USD", format="currency"),
    "limit": described(f"Page size. The default and the maximum are {MAX_LIMIT}.", 20)
    | integer_parameter(1),
    "offset": described("Number of items to skip.", 0) | integer_parameter(0),
    "Idempotency-Key": idempotency_key("purchase, refund, check-in, guest or message"),
}

API = Api(
    summary="Ticket sales, payments, refunds, payouts, ticket PDFs and check-in.",
    routes=[
        TicketTypeController,
        EventController,
        SaleSettingsController,
        PromoterController,
        promoter_sales,
        SalesController,
        SalesOverviewController,
        CheckoutController,
        payment_webhook,
        OrderController,
        TicketController,
        TicketCodeController,
        TicketTransferController,
        held_ticket_pdf,
        DoorController,
        DoorDeviceController,
        ticket_gate,
        ticket_keys,
        UserController,
        booked_event,
        register_event,
        OrderListController,
        OrganizerOrderController,
        OrganizerMessageController,
        GuestListController,
        ComplimentaryController,
        guest_recipient,
        GuestCheckoutController,
        GuestOrderController,
        guest_buyer_contact,
        guest_code_email,
        RefundController,
        WaitingListController,
        PromoCodeController,
        check_promo_code,
        get_payment_settings,
        SellerController,
        SettlementController,
        VerificationController,
        AdminVerificationController,
        AdminSalesController,
        has_orders,
        confirmation_pdf,
    ],
    legacy_error_format=status_object,
    parameters=PARAMETERS,
    status="ok",
)


class RouteDependencies(TypedDict):
    """The objects that Litestar injects into route handlers, by argument name."""

    checkouts: CheckoutUseCases
    payments: PaymentUseCases
    webhooks: WebhookUseCases
    events: EventUseCases
    types: TicketTypeUseCases
    refunds: RefundUseCases
    orders: OrderUseCases
    organizer_orders: OrganizerOrderUseCases
    resends: ResendUseCases
    reissues: ReissueUseCases
    transfers: TransferUseCases
    messages: OrganizerMessageUseCases
    guests: GuestUseCases
    guest_confirmations: GuestConfirmations
    guest_buyers: GuestBuyerUseCases
    guest_buyer_data: GuestBuyerData
    cursors: Cursors
    sale_settings: SaleSettings
    promoters: PromoterUseCases
    sales: SalesUseCases
    sales_overview: SalesOverviewUseCases
    tickets: TicketUseCases
    door: DoorUseCases
    waiting_list: WaitingList
    quotes: QuoteUseCases
    promo_codes: CodeManagement
    trusted_proxies: TrustedProxies
    sellers: SellerUseCases
    reports: MoneyReports
    admin_reports: AdminReports
    verifications: VerificationUseCases
    payment_settings: PaymentSettings
    return_urls: SameSiteReturnUrls
