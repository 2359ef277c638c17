"""The events that clients send on a socket, and their arguments; `auth` has the same."""

from typing import Annotated

import msgspec

from services.contracts.errors import InvalidError
from services.notifications.realtime.presence_updates import MAX_SUBSCRIPTIONS
from services.notifications.realtime.pushes import Number

# What a client may say of itself, in errors.
EXPECTED = {
    "token": "a text",
    "cursor": "a whole number or nothing",
    "recipientId": "a text",
    "presence": f"a list of at most {MAX_SUBSCRIPTIONS} ids of users",
}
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
    except UnicodeError as error:
        raise InvalidError("expected texts without lone surrogates") from error
    except msgspec.ValidationError as error:
        for name, expected in EXPECTED.items():
            if f"$.{name}" in str(error):
                raise InvalidError(f"{name}: expected {expected}", field=name) from error
        raise InvalidError("expected an object") from error
