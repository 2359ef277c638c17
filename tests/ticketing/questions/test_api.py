"""Questions in the checkout and in transfers, and who sees their answers."""

import csv
import io
from typing import Any

import pytest

from client import Person, eventually
from in_process.backend import Backend
from ticketing.guest_checkout.buyer import Buyer, Link
from ticketing.live_sale import LiveSale
from ticketing.moderation import error_of
from ticketing.sale_setups.nights import Series, other_event, types_of

SOURCE = {"label": "Who invited you?", "kind": "text", "scope": "order"}
DIET = {
    "label": "Diet",
    "kind": "choice",
    "scope": "ticket",
    "options": ["Vegan", "Any"],
    "isRequired": True,
}
ANSWERS = [
    {"question": "Who invited you?", "value": "=Lena"},
    {"question": "Diet", "value": "Vegan", "itemIndex": 0},
    {"question": "Diet", "value": "Any", "itemIndex": 1},
]


@pytest.fixture
async def sale(backend: Backend) -> LiveSale:
    sale = await LiveSale.open(backend, price=0)
    await sale.call("PUT", "questions", questions=[SOURCE, DIET])
    return sale


async def order_two(sale: LiveSale, buyer: Person, **fields: Any) -> Any:
    response = await sale.backend.checkout(buyer, sale.type_id, count=2, answers=ANSWERS, **fields)
    return await sale.call("GET", f"/orders/{response.raise_for_status().json()['orderId']}", buyer)


async def values(sale: LiveSale, order_id: str, reader: Person | None = None) -> list[str]:
    order = await sale.call("GET", f"/orders/{order_id}", reader)
    return [answer["value"] for answer in order.get("answers", ())]


async def stored(sale: LiveSale, order_id: str) -> str:
    return str(await sale.backend.databases["ticketing"]["orders"].find_one({"_id": order_id}))


async def export(sale: LiveSale, path: str) -> list[dict[str, str]]:
    response = (await sale.send("GET", path)).raise_for_status()
    return list(csv.DictReader(io.StringIO(response.text.lstrip("\ufeff"))))


async def test_question_required_only_for_vip_does_not_stop_a_standard_ticket(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend)
    assert "hasQuestions" not in (await sale.visit(f"/events/{sale.event_id}")).json()
    vip_id = await backend.sell(sale.club, sale.event_id, type="VIP")
    limited = {"isRequired": True, "ticketTypeIds": [vip_id]}
    await sale.call("PUT", "questions", questions=[SOURCE | limited, DIET | limited])
    assert (await sale.visit(f"/events/{sale.event_id}")).json()["hasQuestions"]
    buyer = await backend.register()

    assert (await backend.checkout(buyer, sale.type_id)).status_code == 201
    assert error_of(await backend.checkout(buyer, vip_id)) == (400, "invalid-answers")
    items = [{"ticketTypeId": key, "attendeeName": "Ada"} for key in (vip_id, sale.type_id)]
    for answers, status in ((ANSWERS, 400), (ANSWERS[:1], 400), (ANSWERS[:2], 201)):
        response = await backend.checkout(buyer, vip_id, items=items, answers=answers)
        assert response.status_code == status
    assert error_of(await backend.checkout(buyer, vip_id, answers=ANSWERS))[0] == 400
    assert (await types_of(sale))["VIP"]["availableQuantity"] == 99


async def test_buyer_does_not_see_the_questions_of_a_hidden_ticket_type(sale: LiveSale) -> None:
    press_id = await sale.backend.sell(sale.club, sale.event_id, type="Press", isHidden=True)
    outlet = SOURCE | {"label": "Outlet", "ticketTypeIds": [press_id]}
    diet = DIET | {"ticketTypeIds": [press_id, sale.type_id]}
    await sale.call("PUT", "questions", questions=[outlet, diet])

    response = await sale.visit(f"checkout-questions?ticketTypeIds={sale.type_id}")
    assert [item["label"] for item in response.json()["items"]] == ["Diet"]
    assert press_id not in response.text
    assert "Outlet" in (await sale.visit(f"checkout-questions?ticketTypeIds={press_id}")).text
    await sale.backend.restrict("event", sale.event_id, "hide")
    assert (await sale.visit("checkout-questions")).status_code == 404


async def test_exports_have_each_answer_under_the_wording_that_was_answered(sale: LiveSale) -> None:
    buyer = await sale.backend.register()
    order = await order_two(sale, buyer)
    await sale.call("PUT", "questions", questions=[SOURCE, DIET | {"label": "Menu"}])
    stale = await sale.backend.checkout(buyer, sale.type_id, count=2, answers=ANSWERS)
    assert error_of(stale) == (400, "invalid-answers")

    rows = await export(sale, "attendees/csv")
    assert [(row["Who invited you?"], row["Menu"], row["Diet"]) for row in rows] == [
        ("'=Lena", "", "Vegan"),
        ("'=Lena", "", "Any"),
    ]
    (row,) = await export(sale, f"/organizations/{sale.club.id}/orders/csv")
    name = buyer.username
    assert row["answers"] == f"Who invited you?: =Lena / Diet ({name}): Vegan / Diet ({name}): Any"
    service = await sale.backend.service()
    own = await sale.backend.ticketing("GET", f"/internal/people/{buyer.id}", headers=service)
    assert all(value in own.text for value in ("=Lena", "Vegan"))

    await sale.backend.restrict("profile", sale.club.id, "suspend")
    assert await values(sale, order["id"]) == []
    assert await values(sale, order["id"], buyer) == ["=Lena", "Vegan", "Any"]


async def test_recipient_answers_again_and_each_erasure_removes_its_own_answers(
    sale: LiveSale,
) -> None:
    backend = sale.backend
    await sale.edit(minimumAge=18)
    await sale.call("PUT", f"/ticket-types/{sale.type_id}", price=15, quantity=100)
    await sale.call("PUT", "questions", questions=[SOURCE, DIET | {"kind": "text", "options": []}])
    buyer, friend = [await backend.register() for _ in range(2)]
    too_young = await backend.checkout(
        buyer, sale.type_id, count=2, answers=ANSWERS, confirmedAge=16
    )
    assert error_of(too_young) == (400, "age-changed")
    order, _ = await sale.buy(buyer, 2, answers=ANSWERS, confirmedAge=18)
    assert [ticket["confirmedAge"] for ticket in order["tickets"]] == [18, 18]

    token = (await sale.call("POST", f"/tickets/{order['ticketIds'][0]}/transfer", buyer))["token"]
    preview = await sale.call("POST", "/transfer-preview", friend, token=token)
    assert (preview["minimumAge"], [item["label"] for item in preview["questions"]]) == (
        18,
        ["Diet"],
    )
    acceptance = {"token": token, "attendeeName": "Zelda"}
    unanswered = await sale.send("POST", "/transfer-acceptance", friend, **acceptance)
    assert error_of(unanswered) == (400, "invalid-answers")
    halal = [{"question": "Diet", "value": "Halal"}]
    await sale.call("POST", "/transfer-acceptance", friend, **acceptance, answers=halal)
    assert "Vegan" not in await stored(sale, order["id"])
    assert await values(sale, order["id"]) == ["=Lena", "Halal", "Any"]
    assert await values(sale, order["id"], buyer) == ["=Lena", "Any"]

    for person, erased, remaining in ((buyer, "Lena", ["Halal"]), (friend, "Halal", [])):
        await backend.delete_account(person)

        async def is_erased(text: str = erased) -> bool:
            return text not in await stored(sale, order["id"])

        await eventually(is_erased, every=0.02)
        assert await values(sale, order["id"]) == remaining
    assert "Diet" not in await stored(sale, order["id"])


async def test_guest_answers_after_a_cart_and_can_export_and_erase_them(sale: LiveSale) -> None:
    type_id = await sale.backend.sell(sale.club, sale.event_id, type="Paid")
    guest = Buyer(sale.backend)
    cart = await guest.cart(type_id, 2)
    assert error_of(await guest.check_out(cart, type_id, 2)) == (400, "invalid-answers")
    checkout = (await guest.check_out(cart, type_id, 2, answers=ANSWERS)).json()
    link = Link(sale.backend, checkout["orderId"], checkout["orderToken"])

    exported = (await link.call("GET", "/personal-data")).json()["order"]["answers"]
    assert [answer["value"] for answer in exported] == ["=Lena", "Vegan", "Any"]
    (await link.call("DELETE", "/personal-data")).raise_for_status()
    assert "answers" not in await stored(sale, link.order_id)


async def test_nights_and_duplicates_get_the_questions_for_their_own_ticket_types(
    backend: Backend,
) -> None:
    series = await Series.open(backend)
    first = series.first
    night = await series.add_night()
    edited = await series.add_night(2)
    await edited.call("PUT", "questions", questions=[SOURCE])
    vip_id = await backend.sell(first.club, first.event_id, type="VIP")
    await first.call("PUT", "questions", questions=[DIET | {"ticketTypeIds": [vip_id]}])
    await series.take(first)

    assert "questions changed" in await series.apply(night)
    assert await series.apply(night) == set()
    assert "questions kept" in await series.apply(edited)
    draft = await other_event(first, status="DRAFT")
    await draft.call("PUT", "sale-setup", sourceEventId=first.event_id)
    for copy in (night, draft):
        own_id = (await types_of(copy))["VIP"]["id"]
        assert (await copy.call("GET", "questions"))["items"] == [
            DIET | {"ticketTypeIds": [own_id]}
        ]
