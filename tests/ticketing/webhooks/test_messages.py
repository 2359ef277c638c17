"""The messages for changes of an order that the API tests do not reach."""

from msgspec.structs import replace

from services.kit.runtime.clock import utc_now
from services.ticketing.core.domain.orders import Checkout, Order, Payment, Refund, Ticket
from services.ticketing.webhooks.domain.messages import of_change

NOW = utc_now()
TICKET = Ticket(id="t", type_id="type", type_name="", attendee_name="", price=9, status="ACTIVE")
PAID = Order(
    id="order",
    number="1",
    user_id="user",
    event_id="event",
    currency="EUR",
    tickets=(TICKET,),
    status="COMPLETED",
    created_at=NOW,
    held_until=NOW,
    checkout=Checkout(success_url="", cancel_url="", ends_at=NOW),
    payment=Payment(received=9),
    refund_policy=(),
)
UNPAID = replace(PAID.with_ticket(replace(TICKET, status="PENDING_PAYMENT")), status="PENDING")


def emitted(before: Order | None, after: Order) -> list[tuple[str, tuple[str, ...] | None]]:
    return [(item.type, item.data.ticket_ids) for item in of_change("club", before, after, NOW)]


def test_listed_ticket_counts_as_refunded_only_after_its_resale() -> None:
    listed = PAID.with_ticket(replace(TICKET, status="CANCELLED", listed_at=NOW))
    assert emitted(PAID, listed) == [("order.updated", ("t",))]
    assert emitted(listed, PAID.with_ticket(TICKET.revoked("REFUNDED"))) == [
        ("order.refunded", ("t",))
    ]


def test_refund_of_an_amount_is_announced_once_and_without_tickets() -> None:
    owing = replace(PAID, refund_due=5)
    assert emitted(PAID, owing) == [("order.refunded", ())]
    assert emitted(owing, owing.with_payment(Payment(refunded=5))) == [("order.updated", ())]


def test_outcome_of_a_refund_is_an_update() -> None:
    refund = Refund(id="refund", amount=5, state="pending", created_at=NOW)
    pending = replace(PAID, refund_due=5).with_payment(Payment(refunds=(refund,)))
    for state in ("succeeded", "failed"):
        settled = pending.with_payment(Payment(refunds=(replace(refund, state=state),)))
        assert emitted(pending, settled) == [("order.updated", ())]
        assert emitted(settled, settled) == []


def test_refund_that_overtook_its_payment_follows_the_confirmation() -> None:
    refunded = PAID.with_payment(Payment(refunded=5))
    assert emitted(UNPAID, refunded) == [("order.confirmed", ("t",)), ("order.refunded", ())]


def test_order_that_was_never_valid_emits_nothing() -> None:
    failed = replace(PAID.with_ticket(replace(TICKET, status="PAYMENT_FAILED")), status="CANCELLED")
    assert emitted(None, UNPAID) == emitted(UNPAID, failed) == []
    assert emitted(failed, replace(failed, refund_due=9)) == []
