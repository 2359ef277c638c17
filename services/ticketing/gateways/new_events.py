"""Events that no message has told of yet, asked of events: who made one sells tickets at once."""

from urllib.parse import quote

import httpx
import msgspec

from services.contracts import new_event
from services.contracts.errors import UnavailableError
from services.contracts.messages import EventCreated
from services.kit.database_context import DatabaseContext
from services.ticketing.domain import events
from services.ticketing.domain.events import Event

CALL_SECONDS = 3.0


class HttpNewEvents:
    """The events that the events service knows.

    Args:
        url: its address.
        context: has our own token, and a client.
    """

    def __init__(self, url: str, context: DatabaseContext) -> None:
        self._url = f"{url.rstrip('/')}{new_event.PATH}"
        self._tokens = context.tokens
        self._client = context.client

    async def get(self, event_id: str) -> Event | None:
        """Return an event, ``None`` if there is none.

        Raises:
            UnavailableError: events does not answer, or not with an event.
        """
        url = self._url.format(event_id=quote(event_id, safe=""))
        try:
            response = await self._client.get(url, auth=self._tokens, timeout=CALL_SECONDS)
            if response.status_code == httpx.codes.NOT_FOUND:
                return None
            content = response.raise_for_status().content
            return events.of(msgspec.json.decode(content, type=EventCreated))
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("events did not tell of a new event") from error
