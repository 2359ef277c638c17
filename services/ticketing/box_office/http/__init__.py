"""HTTP routes and schemas of the `box_office` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.ticketing.box_office.application.use_cases import BoxOfficeUseCases
from services.ticketing.box_office.http.devices import BoxOfficeDeviceController
from services.ticketing.box_office.http.organizers import BoxOfficeController
from services.ticketing.core.http.money_schemas import EXAMPLE_ID

ROUTES = (BoxOfficeController, BoxOfficeDeviceController)
PARAMETERS: Parameters = {
    "shift_id": described("Shift ID.", EXAMPLE_ID, format="id"),
    "void_id": described("Void ID.", EXAMPLE_ID, format="id"),
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    box_office: BoxOfficeUseCases
