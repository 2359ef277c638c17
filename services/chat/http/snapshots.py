"""The internal route from which the users service copies a reported chat message."""

from typing import Annotated

from litestar import get
from litestar.di import NamedDependency
from litestar.params import FromPath, QueryParameter

from services.chat.application.messages import MessageUseCases
from services.contracts.moderation import SNAPSHOT_PATH, Snapshot
from services.kit.http.app import BEARER, AnyRequest, Caller
from services.kit.http.personal_data import check_service


@get(SNAPSHOT_PATH.format(target_id="{target_id:str}"), include_in_schema=False, security=BEARER)
async def snapshot(
    request: AnyRequest,
    target_id: FromPath[str],
    caller: Caller,
    messages: NamedDependency[MessageUseCases],
    reporter_id: Annotated[str, QueryParameter(name="reporterId")] = "",
) -> Snapshot:
    """Return a message if the reporter participates in its conversation."""
    check_service(request, caller)
    return await messages.snapshot(target_id, reporter_id)
