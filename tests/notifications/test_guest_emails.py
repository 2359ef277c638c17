"""Emails about complimentary tickets."""

import httpx
import pytest

from notifications.test_transactional_emails import Mailroom
from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.languages import LANGUAGES
from services.contracts.messages import ComplimentaryOrderUpdated, EventCancelled
from services.contracts.orders import GuestRecipient
from services.notifications.application import templates
from services.notifications.domain import COMPLIMENTARY
from services.notifications.gateways.ticketing import HttpTicketDocuments


def update(outcome: str, order_id: str = "o") -> ComplimentaryOrderUpdated:
    return ComplimentaryOrderUpdated(event_id="e", order_id=order_id, outcome=outcome)


async def test_recipient_gets_tickets_revocation_and_cancellation_once() -> None:
    mailroom = Mailroom()
    await mailroom.schedule(10)
    for outcome in ("issued", "issued", "added-later"):
        await mailroom.consume(update(outcome))
    ((address, text, tickets),) = await mailroom.flush()
    assert (address, tickets) == ("guest of o", b"tickets of o")
    assert "Ticket 1 of 1: code of o" in text
    assert "The organizer Club entered" in text
    await mailroom.consume(update("revoked"))
    ((_, text, tickets),) = await mailroom.flush()
    assert ("were cancelled" in text, tickets) == (True, None)
    await mailroom.consume(EventCancelled(event_id="e"))
    await mailroom.consume(update("revoked", "other"))
    ((_, text, _),) = await mailroom.flush()
    assert text.startswith("Event cancelled: Notte")


@pytest.mark.parametrize("outcome", ["issued", "revoked", "moved"])
def test_email_is_translated_and_escapes_names(outcome: str) -> None:
    metadata = {"eventId": "e", "eventName": "<b>", "outcome": outcome}
    item = templates.Item("i", COMPLIMENTARY, metadata)
    emails = [
        templates.complimentary_email(item, GuestRecipient("a", language, "<i>"), "http://app/")
        for language in LANGUAGES
    ]
    paragraphs = {paragraph for email in emails for paragraph in email.text.split("\n\n")}
    assert len(paragraphs) == 5 * len(LANGUAGES)
    assert not any("<b>" in email.html or "<i>" in email.html for email in emails)


@pytest.mark.parametrize(("status", "error"), [(200, NotFoundError), (404, UnavailableError)])
async def test_recipient_lookup_is_retried_only_after_an_error_status(
    status: int, error: type[Exception]
) -> None:
    transport = httpx.MockTransport(lambda _: httpx.Response(status, content=b"null"))
    async with httpx.AsyncClient(transport=transport) as client:
        documents = HttpTicketDocuments("http://ticketing", httpx.Auth(), client)  # type: ignore[arg-type]
        with pytest.raises(error):
            await documents.recipient("o")
