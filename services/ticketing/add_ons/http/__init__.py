"""HTTP routes and schemas of the `add_ons` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.ticketing.add_ons.application.management import AddOnUseCases
from services.ticketing.add_ons.application.redemptions import Redemptions
from services.ticketing.add_ons.http.devices import RedemptionController
from services.ticketing.add_ons.http.events import AddOnController
from services.ticketing.core.http.schemas import EXAMPLE_ADD_ON

ROUTES = (AddOnController, RedemptionController)
PARAMETERS: Parameters = {"add_on_id": described("Add-on ID.", EXAMPLE_ADD_ON, format="id")}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    add_ons: AddOnUseCases
    redemptions: Redemptions
