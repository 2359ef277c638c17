"""Tests the Stripe client against stripe-mock and the payment simulator.

stripe-mock validates request parameters and needs Go to build. It is stateless, so payment flows
are tested against the simulator.
"""

import asyncio
import hmac
import os
import shutil
import subprocess
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest.mock import Mock

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from msgspec.structs import replace
from prometheus_client import REGISTRY
from stripe import APIConnectionError

from asgi_server import AsgiServer
from local import downloads
from servers import free_port
from services.contracts.errors import ConflictError, InvalidError, UnavailableError
from services.kit.runtime.settings import SettingsError
from services.ticketing.core.domain.money import DIGITS
from services.ticketing.core.domain.orders import Order, Payment, WebhookEvent
from services.ticketing.disputes.domain import Evidence, cases
from services.ticketing.disputes.gateways import StripeDisputes
from services.ticketing.payments.gateways import stripe
from services.ticketing.payments.gateways.stripe import StripePayments, _dispute, proxy_to_stripe
from services.ticketing.payments.wiring import build_provider
from simulators.payments import server, sessions
from simulators.payments.balance import OPENING_BALANCE
from simulators.payments.payment_routes import REFUND_PARAMETERS, SESSION_PARAMETERS
from simulators.payments.store import Store
from ticketing.core.test_orders import order_of

MOCK = "github.com/stripe/stripe-mock@v0.208.0"
BUILD_SECONDS = 300
CANCEL = "http://ticketing.test/checkout-sessions/{CHECKOUT_SESSION_ID}/cancel"


def build_stripe_mock() -> Path:
    """Return the path of the stripe-mock binary, building and caching it on first use."""
    folder = downloads.cache() / MOCK.rpartition("/")[2].replace("@", "-")
    program = folder / "stripe-mock"
    if not program.exists():
        go = shutil.which("go")
        if go is None:
            pytest.fail("go is not on the PATH: install Go, which builds stripe-mock")
        folder.mkdir(parents=True, exist_ok=True)
        environment = {**os.environ, "GOBIN": str(folder)}
        subprocess.run(
            [go, "install", MOCK],
            env=environment,
            check=True,
            capture_output=True,
            timeout=BUILD_SECONDS,
        )
    return program


@asynccontextmanager
async def mock_at(port: int) -> AsyncIterator[None]:
    program = await asyncio.to_thread(build_stripe_mock)
    arguments: tuple[str, ...] = ("-http-addr", f"127.0.0.1:{port}")
    arguments += ("-https-addr", "127.0.0.1:0")  # Otherwise all instances share one HTTPS port.
    process = await asyncio.create_subprocess_exec(
        program, *arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    )
    assert process.stdout is not None
    async with asyncio.timeout(30):
        while b"Listening" not in await process.stdout.readline():
            pass
    try:
        yield
    finally:
        process.terminate()
        await process.wait()


@asynccontextmanager
async def provider_at(port: int) -> AsyncIterator[StripePayments]:
    provider = StripePayments("sk_test_123", "whsec_x", f"http://127.0.0.1:{port}")
    try:
        yield provider
    finally:
        await provider.close()


@pytest.fixture(scope="module")
async def provider() -> AsyncIterator[StripePayments]:
    async with mock_at(port := free_port()), provider_at(port) as client:
        yield client


def paid_order() -> Order:
    order = order_of(1_000, 2_000)
    now = datetime.now(UTC)
    checkout = replace(
        order.checkout, title="Notte", language="it", ends_at=now + timedelta(hours=1)
    )
    payment = Payment(id="pi_1", session_id="cs_1", received=3_000)
    return replace(order, checkout=checkout, payment=payment, refund_due=1_000)


@pytest.mark.system
async def test_stripe_mock_accepts_all_request_parameters(provider: StripePayments) -> None:
    order = paid_order()
    session = await provider.create_session(order, CANCEL)
    assert session.id
    card_only = replace(order, checkout=replace(order.checkout, requires_card=True))
    assert (await provider.create_session(card_only, CANCEL)).id
    immediate = replace(order, checkout=replace(order.checkout, excludes_delayed_methods=True))
    assert (await provider.create_session(immediate, CANCEL, "ada@example.com")).id
    ended = await provider.expire_session(order, CANCEL)
    assert ended.session_id
    # stripe-mock always lists one refund, which the order must record before another is sent.
    order = order.with_payment(await provider.list_refunds("pi_1"))
    assert (await provider.refund(order)).refunded == 1_000
    assert (await provider.with_outcome(Payment(id="pi_1", is_processing=True))).has_ended
    assert [record async for record in provider.history(datetime.now(UTC))]


@pytest.mark.system
async def test_stripe_mock_accepts_dispute_evidence(provider: StripePayments) -> None:
    evidence = Evidence(
        description="a", service_date="b", receipt_id="c", refund_policy="d", door_log="e"
    )
    disputes = StripeDisputes(provider)
    assert cases(await disputes.fetch("du_1"))
    assert cases(await disputes.submit("du_1", evidence, "Valid sale.", b"%PDF-1.7"))


@pytest.mark.system
async def test_stripe_mock_rejects_unknown_parameter(
    provider: StripePayments, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Negative control: proves that stripe-mock validates request parameters."""
    original = stripe._session_params
    monkeypatch.setattr(
        stripe, "_session_params", lambda *arguments: original(*arguments) | {"expires_in": 5}
    )
    with pytest.raises(ConflictError):
        await provider.create_session(paid_order(), CANCEL)
    monkeypatch.setattr(stripe, "KEY_LIFETIME", timedelta.min)
    # The lookup now falls back to listing sessions, which would raise on an invalid parameter.
    assert await provider._find_session_id(paid_order(), CANCEL) is None


@pytest.mark.system
async def test_provider_health_check_fails_after_failed_call_until_stripe_recovers() -> None:
    async with provider_at(port := free_port()) as provider:
        await provider.ping()
        with pytest.raises(UnavailableError):
            await provider.create_session(paid_order(), CANCEL)
        with pytest.raises(APIConnectionError):
            await provider.ping()
        async with mock_at(port):
            await provider.ping()
        await provider.ping()  # Stripe is down again, but ping does not probe it.


@pytest.mark.parametrize("then", ["hangs up", "hangs"])
async def test_truncated_stripe_response_is_retried_once_then_raises_unavailable(
    then: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stripe, "TIMEOUT_SECONDS", 1.0)
    requests = []

    async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer):
            requests.append(await reader.read(65_536))
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{")
            if then == "hangs":
                await reader.read()

    port = free_port()
    async with (
        await asyncio.start_server(respond, "127.0.0.1", port),
        provider_at(port) as provider,
    ):
        with pytest.raises(UnavailableError):
            await provider.create_session(paid_order(), CANCEL)
    assert len(requests) == 2


@asynccontextmanager
async def failing_provider(
    status: int, error: str, header: str = ""
) -> AsyncIterator[StripePayments]:
    """Yield a client for a fake Stripe server that fails every write with the same error."""

    async def respond(request: web.BaseRequest) -> web.Response:
        if request.method == "GET":
            return web.json_response({"object": "list", "data": [], "has_more": False})
        headers = {header: "true"} if header else {}
        return web.json_response({"error": {"type": error}}, status=status, headers=headers)

    port = free_port()
    async with RawTestServer(respond, port=port), provider_at(port) as provider:
        yield provider


async def test_expiring_session_ends_payment_when_stripe_replays_server_error() -> None:
    order = order_of(1_000)
    async with failing_provider(500, "api_error") as provider:
        with pytest.raises(UnavailableError):
            await provider.expire_session(order, CANCEL)
    async with failing_provider(500, "api_error", "idempotent-replayed") as provider:
        assert await provider.expire_session(order, CANCEL) == Payment(has_ended=True)


Simulation = tuple[StripePayments, sessions.Sessions]


@pytest.fixture
async def simulation(asgi_server: AsgiServer, tmp_path: Path) -> AsyncIterator[Simulation]:
    """Yield a Stripe client and the payment simulator, with webhook delivery disabled."""
    store = Store(tmp_path / "payments.db")
    simulated = sessions.Sessions(store, "http://pay.test", OPENING_BALANCE)
    asgi_server.app = server.build(server.Provider(store, simulated, "sk_test_123"))
    with closing(store):
        async with provider_at(asgi_server.port) as provider:
            yield provider, simulated


async def test_refund_with_lost_response_is_not_sent_twice(
    simulation: Simulation,
) -> None:
    provider, simulated = simulation
    payment_id = simulated.pay((await provider.create_session(paid_order(), CANCEL)).id)[
        "payment_intent"
    ]
    order = replace(paid_order(), payment=Payment(id=payment_id, received=3_000))
    await provider.refund(order)
    assert (await provider.refund(replace(order, refund_due=2_000))).refunded == 1_000
    assert simulated.charge(payment_id)["amount_refunded"] == 1_000


async def order_to_refund(simulation: Simulation) -> Order:
    """Return an order that has paid 3,000 at the simulator and is owed 1,000."""
    provider, simulated = simulation
    session = simulated.pay((await provider.create_session(paid_order(), CANCEL)).id)
    return replace(paid_order(), payment=Payment(id=session["payment_intent"], received=3_000))


async def test_refund_with_empty_balance_is_pending_until_funds_arrive(
    simulation: Simulation,
) -> None:
    provider, simulated = simulation
    order = await order_to_refund(simulation)
    currency = order.currency.lower()
    simulated.balance.pay_out(simulated.balance.available(currency), currency)
    order = order.with_payment(await provider.refund(order))
    (pending,) = order.payment.refunds
    assert (pending.state, pending.awaits_funds, pending.amount) == ("pending", True, 1_000)
    assert order.refundable_now == 0

    simulated.balance.top_up(1_000, currency)
    order = order.with_payment(await provider.list_refunds(order.payment.id))
    assert order.payment.refunds == (replace(pending, state="succeeded", awaits_funds=False),)
    assert order.payment.refunded == 1_000


async def test_refund_is_not_sent_while_a_failure_is_unrecorded(simulation: Simulation) -> None:
    provider, simulated = simulation
    order = await order_to_refund(simulation)
    order = replace(order.with_payment(await provider.refund(order)), refund_due=3_000)
    simulated.fail_refund(order.payment.id)
    order = order.with_payment(await provider.refund(order))
    assert [refund.state for refund in order.payment.refunds] == ["failed"]
    assert order.has_failed_refund
    assert simulated.charge(order.payment.id)["amount_refunded"] == 0

    order = replace(order, retried_refunds=1)
    order = order.with_payment(await provider.refund(order))
    assert order.payment.refunded == simulated.charge(order.payment.id)["amount_refunded"] == 3_000


async def test_refund_of_order_without_records_adds_the_earlier_refund(
    simulation: Simulation,
) -> None:
    provider, simulated = simulation
    order = await order_to_refund(simulation)
    simulated.refund(order.payment.id, 400)
    order = replace(order, payment=replace(order.payment, refunded=400))
    payment = order.with_payment(await provider.refund(order)).payment
    assert sorted(refund.amount for refund in payment.refunds) == [400, 600]
    assert payment.refunded == 1_000


async def test_list_refunds_reads_all_pages(
    simulation: Simulation, monkeypatch: pytest.MonkeyPatch
) -> None:
    provider, simulated = simulation
    monkeypatch.setattr(stripe, "MAX_LISTED", 2)
    payment_id = (await order_to_refund(simulation)).payment.id
    refund_ids = {simulated.refund(payment_id, 100)["id"] for _ in range(5)}
    payment = await provider.list_refunds(payment_id)
    assert {refund.id for refund in payment.refunds} == refund_ids
    assert (payment.id, payment.refunded) == (payment_id, 500)
    with pytest.raises(UnavailableError):
        await provider.list_refunds("pi_unknown")


async def test_paid_session_is_found_after_idempotency_key_expires(
    simulation: Simulation, monkeypatch: pytest.MonkeyPatch
) -> None:
    provider, simulated = simulation
    order = replace(paid_order(), payment=Payment(), created_at=datetime.now(UTC))
    simulated.pay((await provider.create_session(order, CANCEL)).id)
    monkeypatch.setattr(Store, "get_response", lambda *_: None)
    expired = replace(order, checkout=replace(order.checkout, ends_at=order.created_at))
    assert (
        await provider._find_session_id(expired, CANCEL) is None
    )  # Recent orders skip the search.
    monkeypatch.setattr(stripe, "KEY_LIFETIME", timedelta(0))
    assert (await provider.expire_session(expired, CANCEL)).received == 3_000
    assert await provider.expire_session(replace(expired, id="another"), CANCEL) == Payment(
        has_ended=True
    )


async def test_failed_delayed_payment_is_detected_without_webhook(simulation: Simulation) -> None:
    provider, simulated = simulation
    order = replace(paid_order(), payment=Payment())
    session = simulated.pay_slowly((await provider.create_session(order, CANCEL)).id)
    assert not (await provider.expire_session(order, CANCEL)).has_ended
    simulated.finish(session["id"], succeeded=False)
    assert (await provider.expire_session(order, CANCEL)).has_ended


def failed_refunds() -> float:
    return REGISTRY.get_sample_value("eventonight_failed_refunds_total") or 0.0


@pytest.mark.parametrize("error", ["invalid_request_error", "idempotency_error"])
async def test_rejected_refund_increments_failed_refunds_metric(error: str) -> None:
    before = failed_refunds()
    async with failing_provider(400, error) as provider:
        with pytest.raises(UnavailableError):
            await provider.refund(paid_order())
    assert failed_refunds() - before == 1


def refund_event(kind: str, **fields: object) -> WebhookEvent | None:
    refund = {"id": "re_1", "amount": 1500, "payment_intent": "pi_1", "created": 1, **fields}
    event = {"id": "evt_1", "type": kind, "data": {"object": refund}}
    stripe._report_if_failed_refund(event)
    return stripe._webhook_event(event)


@pytest.mark.parametrize(
    ("kind", "status", "reason", "expected"),
    [
        ("refund.created", "succeeded", None, ("succeeded", False)),
        ("refund.created", "pending", "insufficient_funds", ("pending", True)),
        ("refund.created", "pending", "processing", ("pending", False)),
        ("refund.created", "requires_action", None, ("pending", False)),
        ("refund.updated", "succeeded", "insufficient_funds", ("succeeded", False)),
        ("refund.updated", "canceled", None, ("failed", False)),
        ("refund.failed", "failed", None, ("failed", False)),
    ],
)
def test_refund_webhook_is_mapped_to_record(
    kind: str, status: str, reason: str | None, expected: tuple[str, bool]
) -> None:
    event = refund_event(kind, status=status, pending_reason=reason)
    assert event is not None
    (refund,) = event.payment.refunds
    assert (refund.state, refund.awaits_funds) == expected
    assert event.payment.refunded == (0 if refund.state == "failed" else 1_500)
    assert (event.payment.id, event.payment.attempted_refunds) == ("pi_1", 1_500)


def test_refund_failed_webhook_increments_failed_refunds_metric() -> None:
    before = failed_refunds()
    for metadata in ({"orderId": "order_1"}, {}):
        for kind in ("refund.updated", "refund.failed"):
            assert refund_event(kind, status="failed", metadata=metadata)
    assert failed_refunds() - before == 1


def test_minimum_charge_is_defined_for_common_currencies() -> None:
    provider = StripePayments("sk_test_123", "whsec_x")
    minimums = [provider.min_charge(currency) for currency in ("EUR", "GBP", "JPY", "HUF", "VND")]
    assert minimums == [50, 30, 50, 17_500, 0]
    assert set(stripe.MIN_CHARGES) <= set(DIGITS)
    assert min(stripe.MIN_CHARGES.values()) == sessions.MIN_AMOUNT


def test_simulator_supports_all_parameters_sent_by_stripe_client() -> None:
    session = stripe._session_params(paid_order(), CANCEL)
    assert set(session) <= SESSION_PARAMETERS
    assert {"payment_intent", "amount", "metadata"} == REFUND_PARAMETERS


@pytest.mark.parametrize(
    ("environment", "expected"),
    [
        ({}, None),
        ({"https_proxy": "http://one", "all_proxy": "http://other"}, "http://one"),
        ({"all_proxy": "http://other", "no_proxy": "example.com"}, "http://other"),
        ({"https_proxy": "http://one", "no_proxy": "example.com,.stripe.com"}, None),
    ],
)
def test_stripe_proxy_follows_environment_variables(
    environment: dict[str, str], expected: str | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("os.environ", environment)
    assert proxy_to_stripe() == expected


@pytest.mark.parametrize(
    "body", [b"[]", b"{}", b"null", b'{"type": "charge.refunded", "data": {"object": null}}']
)
async def test_signed_webhook_with_malformed_body_is_rejected(body: bytes) -> None:
    now = int(time.time())
    signed = hmac.new(b"whsec", b"%d.%s" % (now, body), "sha256").hexdigest()
    with pytest.raises(InvalidError, match="body: expected an event"):
        StripePayments("sk_test_1", "whsec").parse_webhook(body, f"t={now},v1={signed}")


@pytest.mark.parametrize(("case", "state"), [("block", "won"), ("resolution", "lost")])
def test_prevented_dispute_is_mapped_to_won_or_lost(case: str, state: str) -> None:
    details = {"card": {"case_type": case}}
    dispute = {"id": "du_1", "amount": 1, "status": "prevented", "payment_method_details": details}
    assert _dispute(dispute).state == state


@pytest.mark.parametrize("key", ["sk_live_1", "rk_live_1"])
def test_simulator_and_its_client_reject_live_stripe_key(key: str) -> None:
    with pytest.raises(ValueError, match="expected a test key"):
        server.Provider(Mock(), Mock(), key)
    settings = Mock(payments_provider="simulated", payments_url="http://x", payments_secret_key=key)
    with pytest.raises(SettingsError, match="requires a URL and a test key"):
        build_provider(settings)
