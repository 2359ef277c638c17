"""VAT numbers, the review of organizations, and the approval of paid sales."""

import dataclasses
from typing import Any
from unittest.mock import AsyncMock, Mock, patch

import httpx
import pytest
from msgspec.structs import replace

from client import Person, eventually
from in_process.backend import Backend
from services import catalogue
from services.contracts.errors import ConflictError, InvalidError
from services.kit.runtime.clock import utc_now
from services.kit.runtime.settings import load
from services.ticketing.accounting.domain import vat_numbers
from services.ticketing.accounting.domain.sellers import Seller, SellerDetails
from services.ticketing.accounting.domain.verifications import Verification
from services.ticketing.catalog.application.ticket_types import Terms
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.fees import PaymentSettings
from services.ticketing.core.wiring import build_payment_settings
from services.ticketing.settings import TicketingSettings
from services.users.application.team_models import Access
from services.users.storage.teams import MongoTeams
from ticketing.accounting.test_api import Shop
from ticketing.fake_service import ANNA, CLUB, URLS, Context
from ticketing.fakes import signed_in
from ticketing.moderation import audit_entries, error_of

REQUEST = "POST /organizations/{club}/seller/verification"
PUBLIC = "GET /organizations/{club}/verification"


@pytest.mark.parametrize(
    ("number", "country"),
    [
        ("", "IT"),
        ("IT12345670017", "IT"),
        ("123 456 70017", "IT"),
        ("DE136695976", "CH"),
        ("EL094259216", "GR"),
        ("12-345", "US"),
    ],
)
def test_vat_check_accepts_valid_missing_and_uncheckable_numbers(number: str, country: str) -> None:
    vat_numbers.check(number, country)


@pytest.mark.parametrize("number", ["IT12345678904", "136695976", "XX1", "I", "IT" + "²" * 11])
def test_vat_check_rejects_invalid_number(number: str) -> None:
    with pytest.raises(InvalidError, match="vatNumber"):
        vat_numbers.check(number, "IT")


@pytest.mark.parametrize(
    "field", ["name", "username", "legal_name", "address", "country", "vat_number"]
)
def test_badge_is_off_as_soon_as_a_reviewed_value_differs(field: str) -> None:
    user = User(name="Notte", username="notte")
    seller = Seller(id="seller", details=SellerDetails(legal_name="Notte Srl"))
    approved = replace(seller.identity(user), **{field: "earlier"})
    verification = Verification(
        state="verified", fingerprint=approved.fingerprint, changed_at=utc_now(), approved=approved
    )
    assert not replace(seller, verification=verification).is_verified(user)
    assert verification.with_identity(seller.identity(user), utc_now()).state == "pending"


def test_receipt_shows_approved_details_while_an_edit_is_pending() -> None:
    user = User(name="Notte", username="notte")
    seller = Seller(id="seller", details=SellerDetails(legal_name="Notte Srl", country="IT"))
    approved = seller.identity(user)
    verification = Verification(
        state="pending", fingerprint="edited", changed_at=utc_now(), approved=approved
    )
    edited = SellerDetails(legal_name="Rival GmbH", country="DE", email="new@example.org")

    assert replace(seller, details=edited).receipt_details(user) == edited
    assert replace(seller, details=edited, verification=verification).receipt_details(
        user
    ) == SellerDetails(legal_name="Notte Srl", country="IT", email="new@example.org")


@pytest.mark.parametrize(("provider", "expected"), [("stripe", True), ("none", False)])
def test_approval_setting_applies_only_with_a_provider(provider: str, *, expected: bool) -> None:
    variables = {"PAYMENTS_PROVIDER": provider, "REQUIRE_SELLER_APPROVAL": "true"}
    settings = load(TicketingSettings, {**catalogue.EXAMPLE_ENVIRONMENT, **variables})
    assert build_payment_settings(settings).requires_seller_approval == expected


async def test_required_approval_blocks_new_paid_tickets_but_not_running_sales() -> None:
    context = Context()
    await context.publish()
    running = await context.sell()
    is_verified = AsyncMock(return_value=False)
    context.seller_approvals = Mock(
        is_verified=is_verified, is_denied=AsyncMock(return_value=False)
    )
    settings = PaymentSettings(requires_seller_approval=True)
    context.core = dataclasses.replace(context.core, payment_settings=settings)
    context.wire(context.provider)
    terms = Terms(price=20, quantity=5)

    free = await context.sell("LIST", price=0)
    with pytest.raises(ConflictError, match="request verification"):
        await context.sell("VIP")
    with pytest.raises(ConflictError, match="request verification"):
        await context.selling.change(CLUB, free.id, terms)
    await context.selling.change(CLUB, running.id, terms)
    purchase = Purchase(user_id="anna", items=[Item(running.id, "Anna")], **URLS)
    await context.checkouts.place(ANNA, purchase, check_login=signed_in)

    is_verified.return_value = True
    await context.sell("VIP")


async def test_denial_stops_only_paid_orders_and_only_if_approval_is_required() -> None:
    context = Context()
    await context.publish()
    paid = await context.sell()
    free = await context.sell("LIST", price=0)
    context.seller_approvals = Mock(is_denied=AsyncMock(return_value=True))

    async def buy(type_id: str, *, requires_approval: bool) -> None:
        settings = PaymentSettings(requires_seller_approval=requires_approval)
        context.core = dataclasses.replace(context.core, payment_settings=settings)
        context.wire(context.provider)
        purchase = Purchase(user_id="anna", items=[Item(type_id, "Anna")], **URLS)
        await context.checkouts.place(ANNA, purchase, check_login=signed_in)

    with pytest.raises(ConflictError, match="paid sales are stopped"):
        await buy(paid.id, requires_approval=True)
    await buy(free.id, requires_approval=True)
    await buy(paid.id, requires_approval=False)


async def pending_review(shop: Shop, admin: Person) -> Any:
    route = "GET /admin/verifications?verificationState=pending&organizerId={club}"
    (review,) = (await shop.json(route, admin))["items"]
    return review


async def decide(
    shop: Shop, admin: Person, review: Any, decision: str, reason: str | None = None
) -> httpx.Response:
    route = "POST /admin/verifications/{club}/decision"
    return await shop.call(
        route, admin, decision=decision, fingerprint=review["fingerprint"], reason=reason
    )


async def test_decision_applies_once_and_only_to_the_reviewed_details(backend: Backend) -> None:
    shop = await Shop.open(backend)
    admin = await backend.administrator()
    assert (await backend.set_seller(shop.club, vatNumber="IT1")).status_code == 400
    assert error_of(await shop.call(REQUEST, shop.club)) == (409, "seller-details-required")
    await backend.set_seller(shop.club)
    await shop.json(REQUEST, shop.club)
    assert await shop.json(PUBLIC, shop.buyer) == {"isVerified": False}
    outdated = await pending_review(shop, admin)
    await backend.set_seller(shop.club, legalName="Rival Srl")
    assert error_of(await decide(shop, admin, outdated, "approve")) == (409, "details-changed")

    review = await pending_review(shop, admin)
    assert (await decide(shop, admin, review, "revoke", "other")).status_code == 409
    assert (await decide(shop, admin, review, "reject")).status_code == 400
    await decide(shop, admin, review, "reject", "misleading-name")
    seller = await shop.json("GET /organizations/{club}/seller", shop.club)
    assert seller["verification"]["reason"] == "misleading-name"
    await shop.json(REQUEST, shop.club)
    for _ in range(2):
        assert (await decide(shop, admin, review, "approve")).json()["state"] == "verified"
    await decide(shop, admin, review, "revoke", "other")

    assert (await decide(shop, admin, review, "approve")).status_code == 409
    assert await shop.json(PUBLIC, shop.buyer) == {"isVerified": False}
    actions = [entry["action"] for entry in await audit_entries(backend, admin.id)]
    assert actions == ["verification.reject", "verification.approve", "verification.revoke"]


async def test_denial_lasts_until_next_approval(backend: Backend) -> None:
    shop = await Shop.open(backend)
    admin = await backend.administrator()
    approvals = backend.dependency("ticketing", "types").seller_approvals
    await backend.set_seller(shop.club)
    assert not await approvals.is_denied(shop.club.id)
    await shop.json(REQUEST, shop.club)
    for decision in ("reject", "approve", "revoke"):
        await decide(shop, admin, await pending_review(shop, admin), decision, "other")
        await shop.json(REQUEST, shop.club)
        await backend.set_seller(shop.club, legalName=f"After {decision}")
        assert await approvals.is_denied(shop.club.id) == (decision != "approve")


async def test_guest_sees_denial_in_sale_terms_only_if_approval_is_required(
    backend: Backend,
) -> None:
    shop = await Shop.open(backend)
    admin = await backend.administrator()
    await backend.set_seller(shop.club)
    await shop.json(REQUEST, shop.club)

    async def is_stopped() -> bool:
        response = await backend.ticketing("GET", f"/events/{shop.event_id}")
        return bool(response.json().get("paidSalesStopped"))

    types = backend.dependency("ticketing", "types")
    with patch.dict(vars(types), payment_settings=PaymentSettings(requires_seller_approval=True)):
        assert not await is_stopped()
        await decide(shop, admin, await pending_review(shop, admin), "reject", "other")
        await eventually(is_stopped)
    assert not (await shop.json("GET /events/{event}", shop.buyer)).get("paidSalesStopped")


async def test_administrator_cannot_verify_self_or_own_team(backend: Backend) -> None:
    club = await backend.register("organization")
    admin = await backend.administrator()
    await MongoTeams(backend.databases["users"]).add_member(club.id, admin.id, Access("scanner"))
    body = {"decision": "approve", "fingerprint": "0" * 64}
    for user_id in (admin.id, club.id):
        path = f"/admin/verifications/{user_id}/decision"
        response = await backend.ticketing("POST", path, json=body, headers=admin.auth)
        assert error_of(response) == (403, "own-case")


async def test_rename_or_new_address_removes_badge_until_next_review(backend: Backend) -> None:
    shop = await Shop.open(backend)
    admin = await backend.administrator()
    approvals = backend.dependency("ticketing", "types").seller_approvals
    await backend.set_seller(shop.club)
    await shop.json(REQUEST, shop.club)
    await decide(shop, admin, await pending_review(shop, admin), "approve")
    await backend.set_seller(shop.club, email="other@example.org")
    await shop.json(REQUEST, shop.club)
    verified = await shop.json(PUBLIC, shop.buyer)
    assert (verified["isVerified"], verified["seller"]["legalName"]) == (True, "Notte Srl")

    body = {"accountDTO": {"darkMode": True, "language": "en"}, "profileDTO": {"name": "Rival"}}
    await backend.users("PUT", f"/{shop.club.id}", json=body, headers=shop.club.auth)
    await backend.drain()
    assert not await approvals.is_verified(shop.club.id)
    review = await pending_review(shop, admin)
    assert review["approved"]["name"] != review["current"]["name"] == "Rival"
    await decide(shop, admin, review, "approve")
    assert await approvals.is_verified(shop.club.id)

    await backend.set_seller(shop.club, address="Via Nuova 2")
    await pending_review(shop, admin)
    assert await shop.json(PUBLIC, shop.buyer) == {**verified, "isVerified": False}
    await backend.restrict("profile", shop.club.id, "hide")
    assert (await shop.call(PUBLIC, shop.buyer)).status_code == 404
    await backend.restrict("profile", shop.club.id)

    await backend.delete_account(shop.club)
    await backend.drain()
    by_username = {"verification.approved.username": shop.club.username}
    assert await backend.databases["ticketing"]["sellers"].find_one(by_username) is None
