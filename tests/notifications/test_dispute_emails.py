"""Who is emailed about a dispute, whatever their preferences are."""

from typing import Any

import pytest

from notifications.test_transactional_emails import Mailroom
from services.contracts.guest_buyers import recipient_id
from services.contracts.messages import (
    GuestOrderDisputed,
    Message,
    OrderDisputed,
    OrderRefunded,
    PaymentWarningReceived,
    TicketHolderUpdated,
)

ORDER: dict[str, Any] = {"order_id": "o", "event_id": "e"}


async def emails_for(message: Message) -> dict[str, str]:
    mailroom = Mailroom()
    await mailroom.consume(message)
    return {address: text for address, text, _ in await mailroom.flush()}


async def test_chargeback_is_emailed_to_the_payer_and_asks_the_organizer_to_respond() -> None:
    emails = await emails_for(OrderDisputed(**ORDER, user_id="anna", creator_id="club"))
    assert "tickets are suspended" in emails["anna"]
    assert "Respond" not in emails["anna"]
    assert "Respond with your evidence" in emails["club"]
    assert "http://app/en/organizer/disputes/o" in emails["club"]


async def test_chargeback_is_emailed_to_a_guest_buyer() -> None:
    message = GuestOrderDisputed(**ORDER, user_id=recipient_id("o"), outcome="lost")
    assert "the payment was reversed" in (await emails_for(message))["buyer of o"]


@pytest.mark.parametrize("kind", ["inquiry", "fraud-warning"])
async def test_warning_is_emailed_only_to_the_organizer(kind: str) -> None:
    message = PaymentWarningReceived(
        **ORDER, order_number="K7QM-4X2P", creator_id="club", kind=kind, warning_id="w"
    )
    emails = await emails_for(message)
    assert list(emails) == ["club"]
    assert "tickets stay valid" in emails["club"]
    assert "suspended" not in emails["club"]


@pytest.mark.parametrize(
    ("change", "expected"), [("suspended", "is suspended"), ("reinstated", "valid again")]
)
async def test_holder_is_emailed_about_a_suspension_and_its_end(change: str, expected: str) -> None:
    message = TicketHolderUpdated(
        **ORDER,
        ticket_id="t",
        user_id="zelda",
        change=change,
        has_order_tickets=True,
        has_event_tickets=True,
    )
    text = (await emails_for(message))["zelda"]
    assert expected in text
    assert "cancelled" not in text


async def test_payer_is_emailed_that_a_transferred_ticket_can_be_returned() -> None:
    message = TicketHolderUpdated(
        **ORDER,
        ticket_id="t",
        user_id="anna",
        change="returnable",
        has_order_tickets=False,
        has_event_tickets=False,
    )
    text = (await emails_for(message))["anna"]
    assert "return the ticket in your order history" in text
    assert "new holder" not in text


async def test_refund_after_a_late_win_explains_its_cause() -> None:
    message = OrderRefunded(
        **ORDER,
        user_id="anna",
        keeps_tickets=False,
        amount=20,
        currency="EUR",
        reason="dispute-reversed",
    )
    assert "Your bank reversed its decision" in (await emails_for(message))["anna"]
