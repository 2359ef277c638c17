"""HTTP routes and schemas of the `night_report` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters
from services.ticketing.night_report.application import NightReports
from services.ticketing.night_report.http.routes import NightReportController

ROUTES = (NightReportController,)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    night_reports: NightReports
