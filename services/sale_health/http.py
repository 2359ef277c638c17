"""Tonight's sale over HTTP, for those who run the product alone."""

from litestar import Router, get
from litestar.di import NamedDependency

from services.kit.http import app
from services.kit.http.app import Caller
from services.sale_health.application import SaleNights
from services.sale_health.domain import SaleNight


@get("/tonight.json", security=app.BEARER)
async def tonight(caller: Caller, sale_nights: NamedDependency[SaleNights]) -> SaleNight:
    """Return how tonight's sale goes."""
    caller.check_platform()
    return await sale_nights.look()


def router(sale_nights: SaleNights) -> Router:
    """Return the route; the application that has it also has the verifier of tokens."""
    return Router(
        "/",
        route_handlers=[tonight],
        guards=[app.check_caller],
        dependencies={"caller": app.CALLERS["caller"], "sale_nights": app.provided(sale_nights)},
    )
