"""The rules and secrets of guest checkout, without I/O."""

from datetime import UTC, datetime, timedelta

import pytest
from msgspec.structs import replace

from services.contracts.errors import TooManyRequestsError, UnauthenticatedError
from services.ticketing.core.domain.buyer_limits import with_same_mailbox
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import (
    Checkout,
    Dispute,
    GuestBuyer,
    Order,
    Payment,
    Refund,
    Ticket,
)
from services.ticketing.guest_checkout import domain as guest_buyers
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.guest_checkout.domain import SEND_LIMITS, ConfirmedAddress, Scope

NOW = datetime(2030, 6, 1, tzinfo=UTC)
SECRETS = GuestSecrets(lambda: "key")
ORDER = Order(
    id="order_1",
    number="N",
    user_id="guest_1",
    event_id="e",
    currency="EUR",
    tickets=(
        Ticket(id="t", type_id="y", type_name="Y", attendee_name="Ada", price=9, status="ACTIVE"),
    ),
    status="COMPLETED",
    created_at=NOW,
    held_until=NOW,
    checkout=Checkout(success_url="", cancel_url="", ends_at=NOW),
    payment=Payment(received=9),
    refund_policy=(),
    guest_buyer=GuestBuyer(email="a@example.com"),
)


@pytest.mark.parametrize(
    ("scope", "period", "limit"),
    [(scope, *limit) for scope, limits in SEND_LIMITS.items() for limit in limits.items()],
)
def test_send_limit_applies_until_oldest_code_leaves_period(
    scope: Scope, period: timedelta, limit: int
) -> None:
    sent_at = NOW - period + timedelta(seconds=5)
    sent: dict[Scope, list[datetime]] = {name: [] for name in SEND_LIMITS}
    sent[scope] = [sent_at] * (limit - 1)
    guest_buyers.check_send_limits(sent, NOW)
    sent[scope].append(sent_at)
    with pytest.raises(TooManyRequestsError) as error:
        guest_buyers.check_send_limits(sent, NOW)
    assert error.value.retry_after == 5
    guest_buyers.check_send_limits(sent, NOW + timedelta(seconds=5))


def test_mailbox_with_many_codes_gets_one_attempt_per_code() -> None:
    assert [guest_buyers.allowed_attempts([NOW] * count) for count in (0, 19, 20)] == [5, 5, 1]


def test_guest_token_expires_and_cannot_be_forged_or_used_as_link() -> None:
    address = ConfirmedAddress("a@example.com", "it", NOW)
    token = SECRETS.guest_token(address)
    earlier = NOW - timedelta(seconds=1)
    assert SECRETS.confirmed_address(token, earlier) == address
    assert SECRETS.link(f"order_1.{token}") is None
    forged = GuestSecrets(lambda: "other").guest_token(address)
    for invalid, now in ((token, NOW), (forged, earlier), (SECRETS.order_token("o", 0), earlier)):
        with pytest.raises(UnauthenticatedError):
            SECRETS.confirmed_address(invalid, now)


def test_accounts_share_limits_with_guest_buyers_but_not_with_each_other() -> None:
    own = replace(guest_buyers.claimed(ORDER, "anna"), id="own")
    other_account = replace(own, id="other", user_id="bruno")
    mailbox = [own, other_account, ORDER]
    for_account = with_same_mailbox(replace(own, id="new"), [own], mailbox)
    assert for_account == [own, replace(ORDER, user_id="anna")]
    for_guest = with_same_mailbox(replace(ORDER, id="new"), [], mailbox)
    assert [order.user_id for order in for_guest] == ["guest_1"] * 3


PENDING_REFUND = Refund(id="r", amount=9, state="pending", created_at=NOW)


@pytest.mark.parametrize(
    ("order", "date", "is_needed"),
    [
        (ORDER, "2030-05-01T20:00:00", False),
        (ORDER, "2030-07-01T20:00:00", True),
        (ORDER.with_ticket_status({"ACTIVE"}, "PAYMENT_FAILED"), "2030-07-01T20:00:00", False),
        (replace(ORDER, status="PENDING"), None, True),
        (replace(ORDER, refund_due=9), None, True),
        (ORDER.with_payment(Payment(refunds=(PENDING_REFUND,))), None, True),
        (ORDER.with_payment(Payment(disputes=(Dispute(id="d", amount=9),))), None, True),
        (ORDER, None, False),
    ],
)
def test_buyer_is_needed_until_event_and_money_are_settled(
    order: Order, date: str | None, *, is_needed: bool
) -> None:
    event = Event(date=date) if date else None
    assert guest_buyers.needs_buyer(order, event, NOW) is is_needed


def test_each_of_500_guests_on_one_network_can_request_two_codes() -> None:
    earlier = [NOW] * 999
    guest_buyers.check_send_limits({"client": earlier, "network": earlier}, NOW)
