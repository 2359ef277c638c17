"""``GET /internal/people/{userId}``: everything a service keeps of one person, for other services.

A context declares what it keeps as an asynchronous iterator of lines; this is the route around it.
The gateway routes nothing under /internal; here a token of a service is asked for besides.
"""

from collections.abc import AsyncIterator, Callable
from typing import Any

from litestar import Request, get
from litestar.params import FromPath
from litestar.response import Stream

from services.contracts import personal_data
from services.contracts.errors import NotFoundError
from services.contracts.personal_data import End, ExportLine
from services.kit.http.app import BEARER, Caller
from services.kit.http.error_responses import exception_handler, problem
from services.kit.identity.verifier import Identity

Source = Callable[[str], AsyncIterator[ExportLine]]


def check_service(request: Request[Any, Any, Any], caller: Identity) -> None:
    """Check that a request comes from a service, and not through the gateway.

    Raises:
        NotFoundError: through the gateway.
        ForbiddenError: anybody else's token.
    """
    if "x-forwarded-for" in request.headers:
        raise NotFoundError("no such page")
    caller.check_service()


def personal_data_route(source: Source) -> Any:
    """Return the route that exports what `source` yields about a person."""

    @get(
        "/internal/people/{user_id:str}",
        include_in_schema=False,
        security=BEARER,
        exception_handlers={Exception: exception_handler(problem)},
    )
    async def people(
        request: Request[Any, Any, Any], user_id: FromPath[str], caller: Caller
    ) -> Stream:
        check_service(request, caller)
        return Stream(_encoded(source(user_id)), media_type=personal_data.MEDIA_TYPE)

    return people


async def _encoded(lines: AsyncIterator[ExportLine]) -> AsyncIterator[bytes]:
    count = 0
    async for line in lines:
        count += 1
        yield personal_data.encode(line)
    yield personal_data.encode(End(count))
