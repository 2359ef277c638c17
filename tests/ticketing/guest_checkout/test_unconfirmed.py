"""Carts, and orders whose address is confirmed or corrected after the purchase (ADR 100)."""

import asyncio
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any

import pytest

from client import Person, random_ip_header
from in_process.backend import Backend
from services.contracts.errors import InvalidError
from services.kit.runtime.clock import utc_now
from services.kit.storage import revocations
from services.ticketing.guest_checkout import domain
from ticketing.guest_checkout.buyer import Buyer, Link, bearer

NEEDS_CODE = "confirmation-required"


@dataclass
class Sale:
    backend: Backend
    club: Person
    event_id: str
    type_id: str

    @property
    def orders(self) -> Any:
        return self.backend.databases["ticketing"]["orders"]

    async def change(self, order_id: str, fields: dict[str, Any]) -> None:
        await self.orders.update_one({"_id": order_id}, {"$set": fields})

    async def contact(self, order_id: str) -> Any:
        return await self.backend.dependency("ticketing", "guest_buyers").contact(order_id)

    async def emailed(self, own: Link) -> Link:
        return replace(own, token=(await self.contact(own.order_id)).token)

    async def confirm(self, own: Link) -> None:
        """Open the emailed link after its lock has ended."""
        await self.change(own.order_id, {"guestBuyer.lockedUntil": utc_now()})
        await (await self.emailed(own)).order()

    async def claim(self, email: str) -> int:
        person = await self.backend.register()
        claims = {"user_id": person.id, "email": email, "email_verified": True}
        access = self.backend._issuer.sign(person.id, ["member"], **claims)
        headers = replace(person, access=access).auth
        response = await self.backend.ticketing("POST", "/guest-checkout/claims", headers=headers)
        return int(response.json()["claimedCount"])

    async def as_club(self, method: str, path: str, **options: Any) -> Any:
        response = await self.backend.ticketing(method, path, headers=self.club.auth, **options)
        assert response.is_success, response.text
        return response.json() if response.content else None

    async def held(self) -> int:
        return int((await self.as_club("GET", f"/ticket-types/{self.type_id}"))["heldQuantity"])


@pytest.fixture(scope="module")
async def club(backend: Backend) -> Person:
    return await backend.register("organization")


@pytest.fixture
async def sale(backend: Backend, club: Person) -> Sale:
    event_id = await backend.create_event(club)
    await backend.drain()
    return Sale(backend, club, event_id, await backend.sell(club, event_id))


async def correct(link: Link, email: str) -> Any:
    response = await link.call("PUT", "/address", json={"email": email})
    return response.json()["code"] if response.content else response.status_code


async def test_cart_keeps_its_price_and_becomes_exactly_one_order(sale: Sale) -> None:
    buyer = Buyer(sale.backend)
    cart = await buyer.cart(sale.type_id, 2)
    assert await sale.held() == 2
    assert (await sale.as_club("GET", f"/events/{sale.event_id}/orders"))["items"] == []
    await sale.as_club("PUT", f"/ticket-types/{sale.type_id}", json={"price": 40, "quantity": 100})
    assert (await buyer.check_out(cart, sale.type_id, 3)).status_code == 400

    terms = {"expectedTotal": 30, "language": "it"}
    repeats = await asyncio.gather(*(buyer.check_out(cart, sale.type_id, 2, **terms) for _ in "ab"))
    assert {item.json()["orderId"] for item in repeats} == {cart.json()["orderId"]}
    assert await sale.held() == 2
    stored = await sale.orders.find_one({"_id": cart.json()["orderId"]})
    assert (stored["checkout"]["language"], stored["dueAt"]) == ("it", stored["heldUntil"])
    assert stored["heldUntil"] > stored["checkout"]["endsAt"]
    assert (await Buyer(sale.backend).check_out(cart, sale.type_id, 2)).status_code == 422


async def test_account_checks_out_a_cart_within_its_own_limit(sale: Sale) -> None:
    backend = sale.backend
    free_id = await backend.sell(sale.club, sale.event_id, type="F", price=0, buyerLimit=1)
    member = await backend.register()
    responses = []
    for _ in range(2):
        token = (await Buyer(backend).cart(free_id)).json()["cartToken"]
        responses.append(await backend.checkout(member, free_id, cartToken=token, language="de"))
    await backend.order(member, responses[0].json()["orderId"], "COMPLETED")
    assert "orderToken" not in responses[0].json()
    assert responses[1].json()["code"] == "buyer-limit"
    await backend.drain()
    emails = backend.databases["notifications"]["email_queue"]
    assert await emails.count_documents({"metadata.orderId": responses[0].json()["orderId"]}) == 1


async def test_released_or_expired_cart_cannot_be_checked_out(sale: Sale) -> None:
    buyer = Buyer(sale.backend)
    released, expired, called_off = [await buyer.cart(sale.type_id) for _ in range(3)]
    link = Link(sale.backend, released.json()["orderId"], released.json()["cartToken"])
    assert (await link.call("POST", "/cancellation")).is_success
    assert await sale.held() == 2
    await sale.change(expired.json()["orderId"], {"heldUntil": utc_now()})
    await sale.change(called_off.json()["orderId"], {"isCalledOff": True})
    for cart in (released, expired, called_off):
        assert (await buyer.check_out(cart, sale.type_id)).json()["code"] == "conflict"


async def test_busy_network_and_scarce_tickets_fall_back_to_the_code(sale: Sale) -> None:
    backend = sale.backend
    wifi = random_ip_header()
    carts = await asyncio.gather(*(Buyer(backend, ip=wifi).cart(sale.type_id, 4) for _ in range(4)))
    assert sorted(item.json().get("code", "") for item in carts) == ["", "", NEEDS_CODE, NEEDS_CODE]
    assert (await Buyer(backend).cart(sale.type_id, 11)).json()["code"] == "buyer-limit"

    scarce_id = await backend.sell(sale.club, sale.event_id, type="S", quantity=5)
    carts = await asyncio.gather(*(Buyer(backend).cart(scarce_id) for _ in range(5)))
    assert sorted(item.status_code for item in carts) == [201, 201, 403, 403, 403]
    await Buyer(backend, ip=wifi).buy(scarce_id, 3)


async def test_promo_code_that_the_cart_lacks_is_rejected_instead_of_ignored(sale: Sale) -> None:
    body = {"code": "LATE", "percentOff": 10}
    await sale.as_club("POST", f"/events/{sale.event_id}/promo-codes", json=body)
    buyer = Buyer(sale.backend)
    response = await buyer.check_out(await buyer.cart(sale.type_id), sale.type_id, code="LATE")
    assert response.status_code == 400
    assert "promo code" in response.text
    cart = await buyer.cart(sale.type_id, code="late")
    assert (await buyer.check_out(cart, sale.type_id, code="LATE")).status_code == 201


async def test_carts_cannot_take_a_whole_price_phase(sale: Sale) -> None:
    phases = [{"price": 5, "quantity": 10}]
    type_id = await sale.backend.sell(
        sale.club, sale.event_id, type="P", price=10, quantity=500, phases=phases
    )
    carts = [await Buyer(sale.backend).cart(type_id, count) for count in (10, 5, 1)]
    assert [cart.json().get("code") for cart in carts] == [NEEDS_CODE, None, NEEDS_CODE]


async def test_free_tickets_and_the_organizers_limits_need_the_code(sale: Sale) -> None:
    backend = sale.backend
    buyer = Buyer(backend)
    for name, terms in (("F", {"price": 0}), ("L", {"buyerLimit": 2})):
        type_id = await backend.sell(sale.club, sale.event_id, type=name, **terms)
        cart = await buyer.cart(type_id)
        assert (await buyer.check_out(cart, type_id)).json()["code"] == NEEDS_CODE
        response = await buyer.checkout(type_id, cartToken=cart.json()["cartToken"])
        assert response.json()["orderId"] == cart.json()["orderId"]
    for code, limit in (("ONCE", "maxUsesPerBuyer"), ("FIRST", "maxUses")):
        body = {"code": code, "percentOff": 10, limit: 1}
        await sale.as_club("POST", f"/events/{sale.event_id}/promo-codes", json=body)
        assert (await buyer.cart(sale.type_id, code=code)).json()["code"] == NEEDS_CODE
    await backend.set_buyer_limit(sale.club, sale.event_id, 4)
    cart = await buyer.cart(sale.type_id)
    assert (await buyer.check_out(cart, sale.type_id)).json()["code"] == NEEDS_CODE


async def test_typed_address_neither_affects_nor_reveals_its_owner(sale: Sale) -> None:
    owner = Buyer(sale.backend)
    unpaid = await Buyer(sale.backend, owner.email).buy_unconfirmed(sale.type_id, 10, pays=False)
    own = await owner.buy(sale.type_id, 10)
    await Buyer(sale.backend, owner.email).buy_unconfirmed(sale.type_id, 10, pays=False)

    assert await sale.contact(unpaid.order_id) is None
    assert await correct(unpaid, "other@example.com") == "not-correctable"
    page = await sale.backend.ticketing("GET", "/guest-checkout/orders", headers=await owner.auth())
    assert [item["orderId"] for item in page.json()["items"]] == [own.order_id]


async def test_confirmed_order_counts_for_the_mailbox_or_else_for_the_network(sale: Sale) -> None:
    buyer = Buyer(sale.backend)
    for _ in range(2):
        own = await buyer.buy_unconfirmed(sale.type_id, 10)
        await sale.confirm(own)
    assert (await buyer.checkout(sale.type_id)).json()["code"] == "buyer-limit"
    assert (await buyer.cart(sale.type_id)).json()["code"] == NEEDS_CODE
    assert (await own.call("POST", "/address/approval")).status_code == 204
    assert await correct(own, "other@example.com") == "not-correctable"


async def test_correction_takes_the_order_from_the_stranger(sale: Sale) -> None:
    await sale.backend.set_refund_policy(sale.club, sale.event_id, 100)
    buyer = Buyer(sale.backend)
    own = await buyer.buy_unconfirmed(sale.type_id)
    strangers = await sale.emailed(own)
    (ticket,) = await strangers.tickets()
    for method, path in (
        ("PUT", "/address"),
        ("POST", "/address/approval"),
        ("POST", "/return"),
        ("DELETE", "/personal-data"),
    ):
        assert (await strangers.call(method, path)).json()["code"] == "link-locked"
    state = (await strangers.call("GET", "/address")).json()
    assert (state["isCorrectable"], state["isLinkLocked"]) == (False, True)
    # Saving a wallet pass is allowed. This installation has no Google Wallet.
    assert (await strangers.call("POST", f"/tickets/{ticket['id']}/google-pass")).status_code == 404
    assert await sale.claim(buyer.email) == 0
    await sale.confirm(own)  # The stranger opens the link again later.
    headers = bearer(strangers.token) | {"Prefer": "download-link"}
    export = await sale.backend.ticketing("GET", "/guest-checkout/personal-data", headers=headers)
    assert (await sale.backend.ticketing("GET", export.json()["url"])).status_code == 200

    email = Buyer(sale.backend).email
    assert [await correct(own, email) for _ in range(2)] == [204, 204]
    assert (await strangers.call("GET")).status_code == 401
    assert (await sale.backend.ticketing("GET", export.json()["url"])).status_code == 401
    assert (await own.tickets())[0]["code"] != ticket["code"]
    assert (await sale.contact(own.order_id)).email == email
    await sale.backend.drain()
    emails = sale.backend.databases["notifications"]["email_queue"]
    assert await emails.count_documents({"metadata.orderId": own.order_id}) == 2

    await sale.confirm(own)
    assert (await own.call("GET", "/address")).json()["isConfirmed"]
    assert await correct(await sale.emailed(own), buyer.email) == "forbidden"
    assert [await sale.claim(address) for address in (buyer.email, email)] == [0, 1]


async def test_buying_for_an_address_does_not_open_its_messages(sale: Sale) -> None:
    attackers = await Buyer(sale.backend).buy_unconfirmed(sale.type_id)
    await sale.confirm(attackers)  # The owner of the address opens the email.
    emailed = await sale.emailed(attackers)
    other_event_id = await sale.backend.create_event(sale.club)
    body = {"name": "Nora", "text": "Is there a cloakroom?"}
    for link, event_id, status in (
        (attackers, sale.event_id, 403),
        (emailed, other_event_id, 403),
        (emailed, sale.event_id, 202),
    ):
        path = f"/events/{event_id}/guest-messages"
        response = await sale.backend.ticketing("POST", path, json=body, headers=bearer(link.token))
        assert response.status_code == status


async def test_corrections_are_bounded_and_approval_allows_the_claim(sale: Sale) -> None:
    own = await Buyer(sale.backend).buy_unconfirmed(sale.type_id)
    await sale.change(own.order_id, {"createdAt": utc_now() - domain.CORRECTION_PERIOD})
    assert await correct(own, "late@example.com") == "not-correctable"
    await sale.change(own.order_id, {"createdAt": utc_now()})
    emails = [Buyer(sale.backend).email for _ in range(4)]
    assert [await correct(own, email) for email in emails] == [204, 204, 204, "not-correctable"]
    assert (await own.call("POST", "/address/approval")).status_code == 204
    assert await sale.claim(emails[2]) == 1


async def test_reissue_revokes_the_checkout_token_only_of_a_confirmed_address(sale: Sale) -> None:
    own = await Buyer(sale.backend).buy_unconfirmed(sale.type_id)
    (ticket_id,) = (await own.order())["ticketIds"]
    await sale.as_club("POST", f"/tickets/{ticket_id}/reissue", json={"generation": 0})
    await own.order()
    await sale.confirm(own)
    assert (await own.call("GET")).status_code == 401


async def test_return_token_opens_the_order_in_another_browser_until_it_expires(sale: Sale) -> None:
    own = await Buyer(sale.backend).buy_unconfirmed(sale.type_id, pays=False)
    stored = await sale.orders.find_one({"_id": own.order_id})
    token = stored["checkout"]["successUrl"].partition("#return=")[2]
    assert own.token not in str(stored)
    assert (await replace(own, token=token).call("GET")).status_code == 401
    body = {"returnToken": token}
    response = await sale.backend.ticketing("POST", "/guest-checkout/returns", json=body)
    assert response.json() == {"orderToken": own.token}
    secrets = sale.backend.dependency("ticketing", "guest_buyers").secrets
    with pytest.raises(InvalidError):
        secrets.exchange_return_token(token, utc_now() + timedelta(hours=2))


async def test_restore_does_not_return_the_order_to_the_stranger(sale: Sale) -> None:
    buyer = Buyer(sale.backend)
    own = await buyer.buy_unconfirmed(sale.type_id)
    backup = await sale.orders.find_one({"_id": own.order_id})
    await correct(own, "right@example.com")
    await sale.orders.replace_one({"_id": own.order_id}, backup)
    database = sale.backend.databases["ticketing"]
    entries = database[revocations.COLLECTION].find({"_id": {"$regex": own.order_id}})
    await database[revocations.RESTORED].insert_many(await entries.to_list())
    await sale.backend.dependency("ticketing", "guest_addresses").reapply_corrections(None, None)
    assert await sale.contact(own.order_id) is None
    assert await correct(own, "right@example.com") == 204


async def test_payment_for_an_order_that_a_restore_made_a_cart_is_refunded(sale: Sale) -> None:
    own = await Buyer(sale.backend).buy_unconfirmed(sale.type_id, pays=False)
    await sale.change(own.order_id, {"isCart": True})
    await sale.backend.submit_payment((await own.order())["paymentUrl"], "pay")
    assert (await own.wait_for("refunded"))["status"]["value"] == "CANCELLED"
    assert "isCart" not in await sale.orders.find_one({"_id": own.order_id})
