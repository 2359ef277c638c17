"""The internal route that reports a service's version and outbox backlog for the admin area."""

from litestar import get

from services.contracts.service_status import STATUS_PATH, ServiceStatus
from services.kit.http.app import API_VERSION, BEARER, AnyRequest, Caller
from services.kit.http.personal_data import check_service


@get(STATUS_PATH, include_in_schema=False, security=BEARER)
async def get_service_status(request: AnyRequest, caller: Caller) -> ServiceStatus:
    """Return the service's status. Requires a service token."""
    check_service(request, caller)
    outbox = request.app.state.get("outbox")
    return ServiceStatus(version=API_VERSION, outbox=await outbox.backlog() if outbox else None)
