"""The payment provider's client in front of Stripe's own mock, which knows every parameter.

The mock is built where Go is at hand. It keeps no state: what becomes of a payment is tried on the
simulation, whose answers are read by the same client.
"""

import asyncio
import hmac
import os
import shutil
import socket
import subprocess
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest.mock import Mock

import pytest
import uvicorn
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from msgspec.structs import replace
from prometheus_client import REGISTRY
from stripe import APIConnectionError

from local import fetch
from local.payments import server, sessions
from local.payments.server import REFUND_PARAMETERS, SESSION_PARAMETERS
from local.payments.store import Store
from servers import free_port
from services.contracts.errors import ConflictError, InvalidError, UnavailableError
from services.kit.runtime.settings import SettingsError
from services.ticketing.domain.money import DIGITS
from services.ticketing.domain.orders import Order, Payment
from services.ticketing.gateways import provider as chosen
from services.ticketing.gateways import stripe
from services.ticketing.gateways.stripe import StripePayments, _dispute, proxy_to_stripe
from ticketing.test_orders import order_of

MOCK = "github.com/stripe/stripe-mock@v0.203.0"
BUILD_SECONDS = 300
CANCEL = "http://ticketing.test/checkout-sessions/{CHECKOUT_SESSION_ID}/cancel"


def built() -> Path:
    """Return the mock, built once and kept with the other programs."""
    folder = fetch.cache() / MOCK.rpartition("/")[2].replace("@", "-")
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
    program = await asyncio.to_thread(built)
    words: tuple[str, ...] = ("-strict-version-check=false", "-http-addr", f"127.0.0.1:{port}")
    words += ("-https-addr", "127.0.0.1:0")  # else every mock takes the same port for that
    process = await asyncio.create_subprocess_exec(
        program, *words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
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
    async with mock_at(port := free_port()), provider_at(port) as made:
        yield made


def paid_order() -> Order:
    order = order_of(1_000, 2_000)
    now = datetime.now(UTC)
    checkout = replace(
        order.checkout, title="Notte", language="it", ends_at=now + timedelta(hours=1)
    )
    payment = Payment(id="pi_1", page="cs_1", received=3_000)
    return replace(order, checkout=checkout, payment=payment, refund_due=1_000)


@pytest.mark.system
async def test_stripe_takes_every_parameter_that_is_sent(provider: StripePayments) -> None:
    order = paid_order()
    page = await provider.open(order, CANCEL)
    assert page.id
    ended = await provider.end(order, CANCEL)
    assert ended.page
    refunded = await provider.refund(order)
    assert refunded.refunded == 1_000
    assert (await provider._with_outcome(Payment(id="pi_1", is_processing=True))).has_ended


@pytest.mark.system
async def test_a_parameter_that_stripe_does_not_know_is_refused(
    provider: StripePayments, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The control of the test before: the mock does look at parameters."""
    known = stripe._session
    monkeypatch.setattr(stripe, "_session", lambda *given: known(*given) | {"expires_in": 5})
    with pytest.raises(ConflictError):
        await provider.open(paid_order(), CANCEL)
    monkeypatch.setattr(stripe, "KEY_LIFETIME", timedelta.min)
    # With the page refused, the list is asked for; it would raise for a wrong parameter.
    assert await provider._find_page(paid_order(), CANCEL) is None


@pytest.mark.system
async def test_the_provider_is_down_from_a_call_that_fails_until_it_answers() -> None:
    async with provider_at(port := free_port()) as provider:
        await provider.ping()
        with pytest.raises(UnavailableError):
            await provider.open(paid_order(), CANCEL)
        with pytest.raises(APIConnectionError):
            await provider.ping()
        async with mock_at(port):
            await provider.ping()
        await provider.ping()  # it is gone again, and not asked


@pytest.mark.parametrize("then", ["hangs up", "hangs"])
async def test_an_answer_that_breaks_off_is_asked_for_again_and_then_an_outage(
    then: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stripe, "TIMEOUT_SECONDS", 1.0)
    asked = []

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer):
            asked.append(await reader.read(65_536))
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{")
            if then == "hangs":
                await reader.read()

    port = free_port()
    async with await asyncio.start_server(answer, "127.0.0.1", port), provider_at(port) as provider:
        with pytest.raises(UnavailableError):
            await provider.open(paid_order(), CANCEL)
    assert len(asked) == 2


@asynccontextmanager
async def answering(status: int, error: str, header: str = "") -> AsyncIterator[StripePayments]:
    """Yield the client of a provider that has one error for every write."""

    async def answer(request: web.BaseRequest) -> web.Response:
        if request.method == "GET":
            return web.json_response({"object": "list", "data": [], "has_more": False})
        headers = {header: "true"} if header else {}
        return web.json_response({"error": {"type": error}}, status=status, headers=headers)

    port = free_port()
    async with RawTestServer(answer, port=port), provider_at(port) as provider:
        yield provider


async def test_a_hold_ends_whose_page_stripe_will_never_make() -> None:
    order = order_of(1_000)
    async with answering(500, "api_error") as provider:
        with pytest.raises(UnavailableError):
            await provider.end(order, CANCEL)
    async with answering(500, "api_error", "idempotent-replayed") as provider:
        assert await provider.end(order, CANCEL) == Payment(has_ended=True)


Simulation = tuple[StripePayments, sessions.Sessions]


@pytest.fixture
async def simulation(tmp_path: Path) -> AsyncIterator[Simulation]:
    """The simulated provider, which delivers no webhook here, and its client."""
    store = Store(tmp_path / "payments.db")
    port = free_port()
    simulated = sessions.Sessions(store, "http://pay.test")
    app = server.build(server.Provider(store, simulated, "sk_test_123"))
    serving = uvicorn.Server(uvicorn.Config(app, log_config=None, ws="none"))
    task = asyncio.create_task(serving.serve([socket.create_server(("127.0.0.1", port))]))
    try:
        async with provider_at(port) as provider:
            yield provider, simulated
    finally:
        serving.should_exit = True
        await task
        store.close()


async def test_a_refund_whose_answer_was_lost_is_found_and_not_made_again(
    simulation: Simulation,
) -> None:
    provider, simulated = simulation
    payment_id = simulated.pay((await provider.open(paid_order(), CANCEL)).id)["payment_intent"]
    order = replace(paid_order(), payment=Payment(id=payment_id, received=3_000))
    await provider.refund(order)
    assert (await provider.refund(replace(order, refund_due=2_000))).refunded == 1_000
    assert simulated.charge(payment_id)["amount_refunded"] == 1_000


async def test_a_payment_is_found_when_the_key_of_its_page_is_forgotten(
    simulation: Simulation, monkeypatch: pytest.MonkeyPatch
) -> None:
    provider, simulated = simulation
    order = replace(paid_order(), payment=Payment(), created_at=datetime.now(UTC))
    simulated.pay((await provider.open(order, CANCEL)).id)
    monkeypatch.setattr(Store, "answer", lambda *_: None)
    over = replace(order, checkout=replace(order.checkout, ends_at=order.created_at))
    assert await provider._find_page(over, CANCEL) is None  # no list while a key would be known
    monkeypatch.setattr(stripe, "KEY_LIFETIME", timedelta(0))
    assert (await provider.end(over, CANCEL)).received == 3_000
    assert await provider.end(replace(over, id="another"), CANCEL) == Payment(has_ended=True)


async def test_a_slow_payment_that_failed_ends_without_its_webhook(simulation: Simulation) -> None:
    provider, simulated = simulation
    order = replace(paid_order(), payment=Payment())
    page = simulated.pay_slowly((await provider.open(order, CANCEL)).id)
    assert not (await provider.end(order, CANCEL)).has_ended
    simulated.finish(page["id"], comes=False)
    assert (await provider.end(order, CANCEL)).has_ended


def failed_refunds() -> float:
    return REGISTRY.get_sample_value("eventonight_failed_refunds_total") or 0.0


@pytest.mark.parametrize("error", ["invalid_request_error", "idempotency_error"])
async def test_a_refused_refund_counts_as_failed(error: str) -> None:
    before = failed_refunds()
    async with answering(400, error) as provider:
        with pytest.raises(UnavailableError):
            await provider.refund(paid_order())
    assert failed_refunds() - before == 1


def test_a_refund_that_the_bank_sends_back_counts_as_failed() -> None:
    before = failed_refunds()
    for metadata in ({"orderId": "order_1"}, {}):
        refund = {"id": "re_1", "amount": 1500, "payment_intent": "pi_1", "metadata": metadata}
        assert stripe._news({"id": "evt_1", "type": "refund.failed", "data": {"object": refund}})
    assert failed_refunds() - before == 1


def test_the_least_that_stripe_charges_is_known_of_usual_currencies() -> None:
    provider = StripePayments("sk_test_123", "whsec_x")
    known = [provider.min_charge(currency) for currency in ("EUR", "GBP", "JPY", "HUF", "VND")]
    assert known == [50, 30, 50, 17_500, 0]
    assert set(stripe.MIN_CHARGES) <= set(DIGITS)
    assert min(stripe.MIN_CHARGES.values()) == sessions.MIN_AMOUNT


def test_the_simulation_takes_what_is_sent_and_nothing_else() -> None:
    session = stripe._session(paid_order(), CANCEL)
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
def test_stripe_is_called_by_the_proxy_that_the_environment_names(
    environment: dict[str, str], expected: str | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("os.environ", environment)
    assert proxy_to_stripe() == expected


@pytest.mark.parametrize(
    "body", [b"[]", b"{}", b"null", b'{"type": "charge.refunded", "data": {"object": null}}']
)
async def test_what_is_signed_but_no_event_is_refused_in_words(body: bytes) -> None:
    now = int(time.time())
    signed = hmac.new(b"whsec", b"%d.%s" % (now, body), "sha256").hexdigest()
    with pytest.raises(InvalidError, match="body: expected an event"):
        StripePayments("sk_test_1", "whsec").read(body, f"t={now},v1={signed}")


@pytest.mark.parametrize(("case", "state"), [("block", "won"), ("resolution", "lost")])
def test_a_dispute_that_was_prevented_does_not_stay_open(case: str, state: str) -> None:
    details = {"card": {"case_type": case}}
    told = {"id": "du_1", "amount": 1, "status": "prevented", "payment_method_details": details}
    assert _dispute(told).state == state


@pytest.mark.parametrize("key", ["sk_live_1", "rk_live_1"])
def test_neither_side_of_the_simulation_takes_a_live_key(key: str) -> None:
    with pytest.raises(ValueError, match="no live one"):
        server.Provider(Mock(), Mock(), key)
    settings = Mock(payments_provider="simulated", payments_url="http://x", payments_secret_key=key)
    with pytest.raises(SettingsError, match="takes no live key"):
        chosen.provider(settings)
