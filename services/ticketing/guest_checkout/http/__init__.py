"""HTTP routes and schemas of the `guest_checkout` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters
from services.ticketing.guest_checkout.application.addresses import GuestAddresses
from services.ticketing.guest_checkout.application.authenticator import GuestAuthenticator
from services.ticketing.guest_checkout.application.buyers import GuestBuyerUseCases
from services.ticketing.guest_checkout.application.confirmations import GuestConfirmations
from services.ticketing.guest_checkout.application.contacts import GuestContacts
from services.ticketing.guest_checkout.application.links import GuestLinkUseCases
from services.ticketing.guest_checkout.application.messages import GuestMessages
from services.ticketing.guest_checkout.application.personal_data import GuestBuyerData
from services.ticketing.guest_checkout.http.addresses import GuestAddressController
from services.ticketing.guest_checkout.http.messages import send_guest_message
from services.ticketing.guest_checkout.http.routes import (
    GuestCheckoutController,
    GuestDataController,
    guest_buyer_contact,
    guest_code_email,
)

ROUTES = (
    GuestCheckoutController,
    GuestAddressController,
    send_guest_message,
    GuestDataController,
    guest_buyer_contact,
    guest_code_email,
)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    guest_authenticator: GuestAuthenticator
    guest_addresses: GuestAddresses
    guest_confirmations: GuestConfirmations
    guest_buyers: GuestBuyerUseCases
    guest_contacts: GuestContacts
    guest_messages: GuestMessages
    guest_links: GuestLinkUseCases
    guest_buyer_data: GuestBuyerData
