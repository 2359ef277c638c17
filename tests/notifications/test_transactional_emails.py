"""Emails about orders and booked events."""

from typing import get_args

import pytest

from notifications.test_use_cases import Context, as_caller, like
from services.contracts.contact import Contact
from services.contracts.errors import UnavailableError
from services.contracts.messages import EventCancelled, EventUpdated, OrderConfirmed, OrderRefunded
from services.notifications.application.transactional_emails import TransactionalEmails
from services.notifications.domain import EmailContent, ListedKind, QuietHours

ORDER = OrderConfirmed(order_id="o", user_id="anna", event_id="e")


class Mailroom(Context):
    """Stands in for the users service, the ticketing service and the SMTP server."""

    def __init__(self) -> None:
        super().__init__()
        self.is_down = False
        self._sent: list[tuple[str, str, bytes | None]] = []

    async def get(self, user_id: str) -> Contact:
        return Contact(user_id, is_verified=False, language="en")

    async def pdf(self, order_id: str) -> bytes:
        return f"tickets of {order_id}".encode()

    async def send(
        self,
        address: str,
        content: EmailContent,
        *,
        unsubscribe_url: str | None,
        tickets: bytes | None = None,
    ) -> bool:
        if self.is_down:
            raise UnavailableError("down")
        assert unsubscribe_url is None
        self._sent.append((address, content.text, tickets))
        return True

    async def flush(self) -> list[tuple[str, str, bytes | None]]:
        self._sent = []
        await self.announce()
        emails = TransactionalEmails(
            queue=self.stores.email_queue,
            events=self.stores.events,
            contacts=self,
            tickets=self,
            mailer=self,
            app_url="http://app/",
            clock=self.clock,
        )
        while await emails.send_next():
            pass
        return self._sent

    async def schedule(self, day: int) -> None:
        date = f"2030-06-{day}T21:00:00"
        await self.consume(EventUpdated(event_id="e", status="PUBLISHED", name="Notte", date=date))


@pytest.fixture
async def mailroom() -> Mailroom:
    """Anna has opted out of everything and bought a ticket. Bruno only likes the event."""
    context = Mailroom()
    await context.notifications.set_preferences(
        as_caller("anna"),
        muted=frozenset(get_args(ListedKind)),
        mailed=frozenset(),
        daily=True,
        quiet_hours=QuietHours(0, 23),
    )
    await context.schedule(10)
    await context.consume(like("bruno"))
    await context.consume(ORDER)
    return context


async def test_confirmation_is_sent_once_with_tickets_despite_preferences(
    mailroom: Mailroom,
) -> None:
    ((address, text, tickets),) = await mailroom.flush()
    assert (address, tickets) == ("anna", b"tickets of o")
    assert "http://app/en/orders/o" in text
    await mailroom.consume(ORDER)
    assert await mailroom.flush() == []


async def test_latest_change_is_sent_to_buyers_only(mailroom: Mailroom) -> None:
    await mailroom.flush()
    await mailroom.schedule(11)
    await mailroom.schedule(12)
    ((address, text, _),) = await mailroom.flush()
    assert address == "anna"
    assert "12 June 2030" in text


async def test_cancellation_and_refund_emails_mention_the_money(mailroom: Mailroom) -> None:
    await mailroom.flush()
    await mailroom.consume(EventCancelled(event_id="e"))
    await mailroom.consume(
        OrderRefunded(
            order_id="o",
            user_id="anna",
            event_id="e",
            keeps_tickets=False,
            amount=15,
            currency="EUR",
        )
    )
    cancellation, refund = (text for _, text, _ in await mailroom.flush())
    assert "refunded automatically" in cancellation
    assert "€15.00" in refund


@pytest.mark.parametrize(("outage_days", "delivered"), [(1, 1), (4, 0)])
async def test_email_is_retried_for_three_days(
    mailroom: Mailroom, outage_days: int, delivered: int
) -> None:
    mailroom.is_down = True
    mailroom.clock.advance(days=outage_days)
    await mailroom.flush()
    mailroom.is_down = False
    mailroom.clock.advance(minutes=15)
    assert len(await mailroom.flush()) == delivered
