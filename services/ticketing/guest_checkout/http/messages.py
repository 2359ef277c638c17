"""The route with which a guest buyer writes to an organizer."""

from typing import Annotated

from litestar import post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, OPEN_TO_GUESTS, Caller, reject_unknown_parameters
from services.kit.http.schemas import Input, View, about
from services.ticketing.guest_checkout.application.messages import GuestMessages


class GuestMessageInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A message to an organizer."""

    name: Annotated[str, about("Name that the organizer sees.", "Ada Lovelace")]
    text: Annotated[str, about("The message, of at most 2,000 characters.", "Is there a lift?")]
    language: Annotated[str, about("Language of the emails with the replies.", "en")] = "en"


class GuestConversationView(View, frozen=True):
    """A guest buyer's conversation with an organizer."""

    link_token: Annotated[str, about("Token for further messages, and for export and erasure.")]


@post(
    "/events/{event_id:str}/guest-messages",
    status_code=202,
    tags=["guest checkout"],
    guards=[reject_unknown_parameters],
    security=BEARER,
    opt=OPEN_TO_GUESTS,
    responses=documented(400, 401, 404, 429, 503, codes={403: ["email-not-verified"]}),
    summary="Send a guest buyer's message to an organizer",
    operation_id="sendGuestMessage",
)
async def send_guest_message(
    event_id: FromPath[str],
    data: JSONBody[GuestMessageInput],
    caller: Caller,
    guest_messages: NamedDependency[GuestMessages],
) -> GuestConversationView:
    """Deliver a message to the organizer's chat. Replies are emailed to the guest buyer.

    Needs a guest token, or the token of a link whose address is confirmed.
    """
    token = await guest_messages.send(
        caller, event_id, name=data.name, text=data.text, language=data.language
    )
    return GuestConversationView(token)
