"""HTTP routes and schemas of the `imports` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters
from services.ticketing.imports.application import Importer
from services.ticketing.imports.http.routes import import_contacts, import_guests, import_tickets

ROUTES = (import_tickets, import_guests, import_contacts)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    importer: Importer
