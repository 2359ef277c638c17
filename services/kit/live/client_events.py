"""The events that clients send on a socket, and their arguments; `auth` has the same."""

from typing import Annotated

import msgspec
import socketio
from socketio import packet

from services.contracts.errors import InvalidError
from services.kit.live.presence_updates import MAX_SUBSCRIPTIONS
from services.kit.live.pushes import Number

# What a client may say of itself, in errors.
EXPECTED = {
    "token": "a text",
    "cursor": "a whole number or nothing",
    "recipientId": "a text",
    "presence": f"a list of at most {MAX_SUBSCRIPTIONS} ids of users",
}
# On one connection; each refusal waits in memory until the client reads it.
MAX_CONNECTS = 10
REQUESTS = (
    "resume with a cursor, authenticate with a token, typing with a recipientId, "
    "or subscribe with presence"
)
UserId = Annotated[str, msgspec.Meta(min_length=1)]


class Arguments(msgspec.Struct, frozen=True):
    """What a client says; each event reads its own field."""

    token: str = ""
    cursor: Number | None = None
    recipient_id: str = msgspec.field(name="recipientId", default="")
    presence: Annotated[list[UserId], msgspec.Meta(max_length=MAX_SUBSCRIPTIONS)] | None = None


def parse_arguments(data: object) -> Arguments:
    """Return what a client says of itself.

    Raises:
        InvalidError: names what cannot be read.
    """
    try:
        return msgspec.convert(data, Arguments, strict=False)
    except msgspec.ValidationError as error:
        for name, expected in EXPECTED.items():
            if f"$.{name}" in str(error):
                raise InvalidError(f"{name}: expected {expected}", field=name) from error
        raise InvalidError("expected an object") from error


class FilteringServer(socketio.AsyncServer):  # type: ignore[misc]
    """Drops packets that no client of ours sends.

    python-socketio logs a traceback for each, and gives an event that a client calls ``connect``
    to the handler of connections, with the client's own arguments.
    """

    async def _handle_eio_message(self, eio_sid: str, data: object) -> None:
        if isinstance(data, str) and self._is_expected(eio_sid, data):
            await super()._handle_eio_message(eio_sid, data)

    def _is_expected(self, eio_sid: str, text: str) -> bool:
        try:
            found = packet.Packet(encoded_packet=text)
        except (ValueError, RecursionError):
            return False
        match found.packet_type, found.data:
            case packet.EVENT, [str(name), *_]:
                return name not in {*self.reserved_events, "*"}
            case packet.CONNECT, _ if environ := self.environ.get(eio_sid):
                environ["connects"] = count = int(environ.get("connects", 0)) + 1
                return count <= MAX_CONNECTS
        return bool(found.packet_type == packet.DISCONNECT)
