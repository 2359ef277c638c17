"""Checkout verifies the login session only when it is about to reserve or return an order."""

from collections.abc import AsyncIterator
from unittest.mock import AsyncMock, Mock

import httpx
import pytest

from kit.test_session_check import CALLER, FakeClock, Realm, StubVerifier
from services.kit.http.app import Api, build_app
from services.kit.http.client_address import TrustedProxies
from services.kit.http.error_responses import status_object
from services.kit.identity.session_check import SessionCheck
from services.kit.runtime.health import Health
from services.ticketing.checkout.http.purchases import CheckoutController
from services.ticketing.payments.http.urls import SameSiteReturnUrls
from ticketing.fake_service import URLS, Context


class Shop(Context):
    """Serves the checkout route on fakes, for a caller whose token is older than a minute."""

    def __init__(self, realm: Realm, keycloak: httpx.AsyncClient) -> None:
        super().__init__()
        self.realm = realm
        self._app = build_app(
            "ticketing",
            Api(
                summary="",
                routes=[CheckoutController],
                legacy_error_format=status_object,
                parameters={},
            ),
            verifier=StubVerifier(),
            sessions=SessionCheck("http://k/realms/r", keycloak, FakeClock()),
            health=Health("ticketing", {}),
            dependencies={
                "checkouts": self.checkouts,
                "trusted_proxies": TrustedProxies(0),
                "guest_authenticator": Mock(authenticate=AsyncMock(return_value=None)),
                "payments": self.payments,
                "payment_sessions": self.payment_parts.sessions,
                "return_urls": SameSiteReturnUrls("http://localhost"),
            },
        )

    async def status(self, type_id: str, key: str | None) -> int:
        body = {
            "userId": CALLER.user_id,
            "items": [{"ticketTypeId": type_id, "attendeeName": "Guest 0"}],
            "successUrl": URLS["success_url"],
            "cancelUrl": URLS["cancel_url"],
        }
        headers = {"Authorization": "Bearer token"} | ({"Idempotency-Key": key} if key else {})
        transport = httpx.ASGITransport(self._app)  # type: ignore[arg-type]
        async with httpx.AsyncClient(transport=transport, headers=headers) as client:
            return (await client.post("http://t/checkout-sessions", json=body)).status_code


pytestmark = pytest.mark.parametrize("key", [None, "k"])


@pytest.fixture
async def shop() -> AsyncIterator[Shop]:
    realm = Realm()
    async with httpx.AsyncClient(transport=realm) as keycloak:
        shop = Shop(realm, keycloak)
        await shop.publish()
        yield shop


async def test_sold_out_checkout_does_not_call_keycloak(shop: Shop, key: str | None) -> None:
    ticket_type = await shop.sell(quantity=1)
    await shop.buy(ticket_type.id)
    assert (await shop.status(ticket_type.id, key), shop.realm.requests) == (409, 0)


async def test_successful_checkout_verifies_session_with_keycloak(
    shop: Shop, key: str | None
) -> None:
    assert (await shop.status((await shop.sell()).id, key), shop.realm.requests) == (201, 1)


@pytest.mark.parametrize("price", [0.0, 15.0])
async def test_signed_out_buyer_gets_401_and_holds_no_tickets(
    shop: Shop, key: str | None, price: float
) -> None:
    shop.realm.ended.add("token")
    ticket_type = await shop.sell(price=price)
    assert await shop.status(ticket_type.id, key) == 401
    assert await shop.types.get(ticket_type.id) == ticket_type


@pytest.mark.parametrize("quantity", [1, 2])
async def test_signed_out_buyer_cannot_retrieve_existing_checkout(
    shop: Shop, key: str | None, quantity: int
) -> None:
    ticket_type = await shop.sell(quantity=quantity)
    await shop.buy(ticket_type.id, buyer=CALLER, key=key)
    shop.realm.ended.add("token")
    assert await shop.status(ticket_type.id, key) == 401
