"""Internal routes through which the events service controls access to posters."""

from litestar import Controller, delete, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts.pictures import POSTER_RESTRICTION_PATH
from services.kit.http.app import BEARER, AnyRequest, Caller
from services.kit.http.personal_data import check_service
from services.kit.http.schemas import Input
from services.media.application.poster_access import PosterAccess


class RestrictionInput(Input, frozen=True):
    """The token that a request needs to read a draft's poster."""

    preview_token: str


class PosterAccessController(Controller):
    """The access restriction on one event's poster."""

    path = POSTER_RESTRICTION_PATH.replace("}", ":str}")
    security = BEARER

    @put(status_code=204, include_in_schema=False)
    async def restrict(
        self,
        request: AnyRequest,
        event_id: FromPath[str],
        data: JSONBody[RestrictionInput],
        caller: Caller,
        poster_access: NamedDependency[PosterAccess],
    ) -> None:
        """Require the preview token to read the event's poster."""
        check_service(request, caller)
        await poster_access.restrict(event_id, data.preview_token)

    @delete(include_in_schema=False)
    async def make_public(
        self,
        request: AnyRequest,
        event_id: FromPath[str],
        caller: Caller,
        poster_access: NamedDependency[PosterAccess],
    ) -> None:
        """Make the event's poster public permanently."""
        check_service(request, caller)
        await poster_access.make_public(event_id)
