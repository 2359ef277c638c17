"""The payment simulator's rate limit, and its rules for Checkout Sessions."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import httpx
import pytest

from simulators.payments import page, server
from simulators.payments.errors import InvalidRequestError
from simulators.payments.rate_limit import TEST_RATE, RateLimiter
from simulators.payments.sessions import Sessions
from simulators.payments.store import Object, Store

NOW = 1_000_000
PRICE = {"currency": "eur", "unit_amount": 500, "product_data": {"name": "Ticket"}}
LINES = {"line_items": [{"quantity": 1, "price_data": PRICE}]}


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    with closing(Store(tmp_path / "payments.db", lambda: NOW)) as opened:
        yield opened


async def test_request_above_the_rate_limit_gets_429_and_does_not_use_its_key(store: Store) -> None:
    seconds = 0.0
    provider = server.Provider(store, Sessions(store, ""), "key")
    provider.rate_limiter = RateLimiter(TEST_RATE, lambda: seconds)
    app: Any = server.build(provider)
    headers = {"authorization": "Bearer key", "idempotency-key": "k"}
    refund = {"payment_intent": f"pi_{'a' * 32}"}
    async with httpx.AsyncClient(transport=httpx.ASGITransport(app), headers=headers) as client:
        for _ in range(TEST_RATE):
            assert (await client.get("http://x/v1/charges", params=refund)).status_code == 200
        rejected = await client.post("http://x/v1/refunds", data=refund)
        seconds = 0.05
        accepted = await client.post("http://x/v1/refunds", data=refund)
    assert (rejected.status_code, rejected.json()["error"]["code"]) == (429, "rate_limit")
    assert rejected.headers["Stripe-Rate-Limited-Reason"] == "global-rate"
    assert (accepted.status_code, accepted.headers.get("Idempotent-Replayed")) == (200, None)


@pytest.mark.parametrize(
    "params",
    [
        {"expires_at": NOW + 30 * 60 - 1},
        {"expires_at": NOW + 24 * 3_600 + 1},
        {"customer_email": "ada@localhost"},
        {"metadata": {"title": "x" * 501}},
        {"metadata": {"k" * 41: "x"}},
        {"payment_intent_data": {"statement_descriptor": "EVENTONIGHT"}},
        *(
            {"payment_intent_data": {"statement_descriptor_suffix": suffix}}
            for suffix in ("1234", "A*B", "CAFFÈ", "ELEVEN CHAR")
        ),
    ],
)
def test_invalid_session_parameter_is_rejected(store: Store, params: Object) -> None:
    sessions = Sessions(store, "")
    assert sessions.create({**LINES, "expires_at": NOW + 30 * 60})
    with pytest.raises(InvalidRequestError):
        sessions.create({**LINES, **params})


def test_custom_text_is_rendered_as_markdown(store: Store) -> None:
    custom_text = {"submit": {"message": "**Pay** [here](https://x.test) <i>"}}
    html = page.checkout(Sessions(store, "").create({**LINES, "custom_text": custom_text}))
    assert '<strong>Pay</strong> <a href="https://x.test">here</a> &lt;i&gt;' in html
