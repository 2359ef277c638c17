"""Routes for table zones and bookings."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters
from services.ticketing.tables.application.bookings import BookingUseCases
from services.ticketing.tables.application.zones import ZoneUseCases
from services.ticketing.tables.http.bookings import TableBookingController
from services.ticketing.tables.http.zones import ZoneController

ROUTES = (ZoneController, TableBookingController)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    table_zones: ZoneUseCases
    table_bookings: BookingUseCases
