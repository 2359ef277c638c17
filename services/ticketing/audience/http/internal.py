"""The internal routes of `services.contracts.audience`."""

from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts import audience as contract
from services.kit.http.app import BEARER, AnyRequest, Caller
from services.kit.http.personal_data import check_service
from services.ticketing.audience.application.sending import AudienceSending

Sending = NamedDependency[AudienceSending]


def _route(path: str) -> str:
    return path.replace("}", ":str}")


class InternalAudienceController(Controller):
    """Routes for the notifications service."""

    security = BEARER
    include_in_schema = False

    @get(_route(contract.SENDER_PATH))
    async def sender(
        self,
        request: AnyRequest,
        organization_id: FromPath[str],
        caller: Caller,
        audience_sending: Sending,
    ) -> contract.Sender | None:
        """Return an organization as the sender of emails."""
        check_service(request, caller)
        return await audience_sending.sender(organization_id)

    @post(_route(contract.SEGMENT_SIZE_PATH), status_code=200)
    async def size(
        self,
        request: AnyRequest,
        organization_id: FromPath[str],
        data: JSONBody[contract.Segment],
        caller: Caller,
        audience_sending: Sending,
    ) -> contract.SegmentSize:
        """Count the subscribers in a segment."""
        check_service(request, caller)
        return contract.SegmentSize(await audience_sending.count(organization_id, data))

    @post(_route(contract.CONTACT_IDS_PATH), status_code=200)
    async def contact_ids(
        self,
        request: AnyRequest,
        organization_id: FromPath[str],
        data: JSONBody[contract.ContactQuery],
        caller: Caller,
        audience_sending: Sending,
    ) -> contract.ContactIdPage:
        """Return a page of the IDs of the subscribers in a segment."""
        check_service(request, caller)
        return await audience_sending.contact_ids(organization_id, data)

    @post(_route(contract.RECIPIENTS_PATH), status_code=200)
    async def recipients(
        self,
        request: AnyRequest,
        organization_id: FromPath[str],
        data: JSONBody[contract.RecipientQuery],
        caller: Caller,
        audience_sending: Sending,
    ) -> list[contract.Recipient]:
        """Return the addresses of the contacts that are still subscribed."""
        check_service(request, caller)
        return await audience_sending.recipients(organization_id, data.contact_ids)

    @post(_route(contract.SUPPRESSIONS_PATH), status_code=204)
    async def suppress(
        self,
        request: AnyRequest,
        organization_id: FromPath[str],
        data: JSONBody[contract.SuppressionRequest],
        caller: Caller,
        audience_sending: Sending,
    ) -> None:
        """Suppress an address after a bounce or a complaint."""
        check_service(request, caller)
        await audience_sending.suppress(organization_id, data)
