"""Client of the ticketing service's routes for the sale setup of a series."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TypeVar

import httpx
import msgspec

from services.contracts import sale_setup
from services.contracts.errors import ConflictError, UnavailableError
from services.contracts.messages import EventCreated
from services.contracts.sale_setup import Commitments, EventIds, NightChanges, PreviewRequest
from services.kit.identity.service_tokens import ServiceTokens

T = TypeVar("T")
TIMEOUT_SECONDS = 5.0
UNAVAILABLE = "tickets are not available right now"


class _Problem(msgspec.Struct):
    code: str = "conflict"
    detail: str = "the tickets were rejected"


@dataclass(frozen=True)
class HttpSaleSetups:
    """Implements `SaleSetups`."""

    base_url: str
    tokens: ServiceTokens
    client: httpx.AsyncClient

    async def take(self, series_id: str, night: EventCreated) -> None:
        """Make a night's setup that of its series."""
        await self._send("PUT", sale_setup.SETUP_PATH.format(series_id=series_id), night)

    async def apply(self, series_id: str, night: EventCreated) -> None:
        """Give a night the setup of its series."""
        await self._send("POST", sale_setup.NIGHT_PATH.format(series_id=series_id), night)

    async def preview(
        self, series_id: str, source_id: str, event_ids: Sequence[str]
    ) -> Sequence[NightChanges]:
        """Return what the setup of one night would change on others."""
        request = PreviewRequest(source_id=source_id, event_ids=list(event_ids))
        path = sale_setup.PREVIEW_PATH.format(series_id=series_id)
        return _decode(await self._send("POST", path, request), list[NightChanges])

    async def commitments(self, event_ids: Sequence[str]) -> Commitments:
        """Return which events have orders or a waiting list."""
        request = EventIds(list(event_ids))
        return _decode(await self._send("POST", sale_setup.COMMITMENTS_PATH, request), Commitments)

    async def _send(self, method: str, path: str, body: msgspec.Struct) -> bytes:
        url = self.base_url.rstrip("/") + path
        try:
            response = await self.client.request(
                method,
                url,
                json=msgspec.to_builtins(body),
                auth=self.tokens,
                timeout=TIMEOUT_SECONDS,
            )
            # A 404 can be retried, because a pod of release 0.2.0 does not have these routes.
            if response.status_code == httpx.codes.CONFLICT:
                problem = _decode(response.content, _Problem)
                raise ConflictError(problem.detail, code=problem.code)
            return response.raise_for_status().content
        except httpx.HTTPError as error:
            raise UnavailableError(UNAVAILABLE) from error


def _decode(content: bytes, kind: type[T]) -> T:
    try:
        return msgspec.json.decode(content, type=kind)
    except msgspec.DecodeError as error:
        raise UnavailableError(UNAVAILABLE) from error
