"""The internal route from which the users service copies a reported review."""

from litestar import get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.moderation import SNAPSHOT_PATH, Snapshot
from services.interactions.application.reviews import ReviewUseCases
from services.kit.http.app import BEARER, AnyRequest, Caller
from services.kit.http.personal_data import check_service


@get(SNAPSHOT_PATH.format(target_id="{target_id:str}"), include_in_schema=False, security=BEARER)
async def snapshot(
    request: AnyRequest,
    target_id: FromPath[str],
    caller: Caller,
    reviews: NamedDependency[ReviewUseCases],
) -> Snapshot:
    """Return a review with its reply."""
    check_service(request, caller)
    return await reviews.snapshot(target_id)
