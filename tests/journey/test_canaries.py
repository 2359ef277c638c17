"""The journey against a canary: an extra process that runs next to the stack's own."""

import shutil
from pathlib import Path
from typing import NamedTuple

import pytest

from client import Client, eventually
from eventonight_operator import journey
from hostile import extra_processes
from journey.runs import PASSED, read_login, service_urls

pytestmark = pytest.mark.long


class Fault(NamedTuple):
    """A change of a source file below `services`, and the failure that the journey must report."""

    service: str
    file: str
    original: str
    replacement: str
    step: str
    detail: str


FAULTS = {
    "checkout responds 400": Fault(
        "ticketing",
        "ticketing/checkout/application/checkout.py",
        "caller.check_self(purchase.user_id)",
        "raise InvalidError('broken')",
        "checkout",
        "returned 400",
    ),
    "wrong amount": Fault(
        "ticketing",
        "ticketing/payments/gateways/stripe.py",
        '"unit_amount": price,',
        '"unit_amount": price * 100,',
        "checkout",
        "Stripe would charge",
    ),
    "webhooks are ignored": Fault(
        "ticketing",
        "ticketing/payments/application/webhooks.py",
        "if await self.webhook_events.add(webhook_event):",
        "if False:",
        "payment",
        "did not complete the order",
    ),
    "codes do not verify": Fault(
        "ticketing",
        "ticketing/tickets/storage/keys.py",
        "key.sign(code.signed_message(event_id, ticket.type_id))",
        "key.sign(b'')",
        "check-in",
        "rejects the ticket's code",
    ),
    "consumer crashes": Fault(
        "notifications",
        "kit/messaging/consumer.py",
        "await self.process_next(backlog)",
        "raise RuntimeError('broken')",
        "notification",
        "RuntimeError",
    ),
    "handler fails": Fault(
        "media",
        "media/messaging.py",
        "await use_cases.poster_access.make_public(message.event_id)",
        "raise RuntimeError('broken')",
        "messages",
        "not being handled",
    ),
    "only the real queue's consumer crashes": Fault(
        "chat",
        "kit/messaging/consumer.py",
        "backlog = Backlog()\n",
        "backlog = Backlog() if self._queue != 'chat_queue' else 1 / 0\n",
        "messages",
        "consumer chat_queue is not running",
    ),
}


async def run_with_canary(product: Client, service: str, **options: object) -> journey.Outcome:
    async with extra_processes.service(product, service, **options) as url:  # type: ignore[arg-type]

        async def has_started() -> bool:
            return (await product.http.get(f"{url}/health/ready")).is_success

        await eventually(has_started, seconds=60)
        return await journey.run({**service_urls(product), service: url}, await read_login(product))


@pytest.mark.parametrize("fault", FAULTS.values(), ids=FAULTS)
async def test_broken_canary_fails_the_journey(
    product: Client, tmp_path: Path, fault: Fault
) -> None:
    copy = Path(shutil.copytree(extra_processes.ROOT / "services", tmp_path / "services"))
    source = (copy / fault.file).read_text()
    assert source.count(fault.original) == 1
    (copy / fault.file).write_text(source.replace(fault.original, fault.replacement))

    outcome = await run_with_canary(product, fault.service, folder=tmp_path)

    assert outcome[:3] == ("failed", fault.step, fault.service), outcome
    assert fault.detail in outcome.detail


@pytest.mark.parametrize(
    "environment",
    [
        {"PAYMENTS_PROVIDER": "none"},
        # Stripe is unreachable from the tests, so a call to it would fail the checkout.
        {
            "PAYMENTS_PROVIDER": "stripe",
            "PAYMENTS_SECRET_KEY": "sk_live_example",
            "PAYOUT_MODE": "connect",
            "SETTLEMENT_CURRENCIES": "JPY",
            "REQUIRE_SELLER_APPROVAL": "true",
            "REQUIRE_VERIFIED_EMAIL": "true",
            "SENDS_EMAIL": "false",
        },
    ],
    ids=["free tickets only", "live keys"],
)
async def test_good_canary_passes_with_any_payment_settings(
    product: Client, environment: dict[str, str]
) -> None:
    assert await run_with_canary(product, "ticketing", environment=environment) == PASSED
