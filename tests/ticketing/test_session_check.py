"""Checkout asks late whether a buyer is still signed in: for tickets, not for a refusal."""

from collections.abc import AsyncIterator

import httpx
import pytest

from kit.test_session_check import CALLER, Realm, Time, Verdict
from services.kit.http.app import Api, build_app
from services.kit.http.error_responses import status_object
from services.kit.identity.session_check import SessionCheck
from services.kit.runtime.health import Health
from services.ticketing.http.addresses import ReturnAddress
from services.ticketing.http.tickets import CheckoutController
from ticketing.test_use_cases import URLS, Context


class Shop(Context):
    """The route of checkout on fakes, and a caller whose token is older than a minute."""

    def __init__(self, realm: Realm, keycloak: httpx.AsyncClient) -> None:
        super().__init__()
        self.realm = realm
        self._app = build_app(
            "ticketing",
            Api(summary="", routes=[CheckoutController], error_format=status_object, parameters={}),
            verifier=Verdict(),
            sessions=SessionCheck("http://k/realms/r", keycloak, Time()),
            health=Health("ticketing", {}),
            dependencies={"checkouts": self.checkouts, "back": ReturnAddress("http://localhost")},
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
        made = Shop(realm, keycloak)
        await made.publish()
        yield made


async def test_who_finds_all_sold_costs_keycloak_nothing(shop: Shop, key: str | None) -> None:
    sold = await shop.sell(quantity=1)
    await shop.buy(sold.id)
    assert (await shop.status(sold.id, key), shop.realm.asked) == (409, 0)


async def test_who_gets_tickets_is_asked_about(shop: Shop, key: str | None) -> None:
    assert (await shop.status((await shop.sell()).id, key), shop.realm.asked) == (201, 1)


@pytest.mark.parametrize("price", [0.0, 15.0])
async def test_who_was_signed_out_holds_nothing(shop: Shop, key: str | None, price: float) -> None:
    shop.realm.ended.add("token")
    sold = await shop.sell(price=price)
    assert await shop.status(sold.id, key) == 401
    assert await shop.checkouts.types.get(sold.id) == sold


@pytest.mark.parametrize("quantity", [1, 2])
async def test_who_was_signed_out_is_not_led_to_an_earlier_page(
    shop: Shop, key: str | None, quantity: int
) -> None:
    sold = await shop.sell(quantity=quantity)
    await shop.buy(sold.id, buyer=CALLER, key=key)
    shop.realm.ended.add("token")
    assert await shop.status(sold.id, key) == 401
