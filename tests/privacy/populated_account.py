"""Creates a test user who has personal data in every service."""

import io
import uuid
from dataclasses import dataclass
from typing import Any

from PIL import Image
from stdnum import luhn

from client import Client, Person, eventually, picture


@dataclass
class Sale:
    """A paid order for the organization's published event, and the seller on its receipt."""

    seller_details: dict[str, str]
    buyer: Person
    order_id: str
    receipt_id: str

    @property
    def seller_texts(self) -> list[str]:
        """The seller's details that receipts retain after the account has been deleted."""
        return [text for field, text in self.seller_details.items() if field != "country"]


@dataclass
class PopulatedAccount:
    """A test organization, with the IDs and texts of the data created for it."""

    person: Person
    name: str
    bio: str
    published: str
    draft: str
    cancelled: str
    collaboration: str
    followed: str
    chat_text: str
    sale: Sale

    @property
    def texts(self) -> list[str]:
        person = self.person
        return [person.id, person.username, person.email, self.name, self.bio, self.chat_text]


async def create_populated_account(product: Client) -> PopulatedAccount:
    person = await product.register("organization")
    name = f"Nome {uuid.uuid4().hex[:8]}"
    bio = f"bio {uuid.uuid4().hex}"
    body = {
        "accountDTO": {"darkMode": True, "language": "it", "interests": ["Rock"]},
        "profileDTO": {"name": name, "bio": bio, "contacts": [f"https://{uuid.uuid4().hex}.it"]},
    }
    path = f"/{person.id}"
    assert (await product.users("PUT", path, json=body, headers=person.auth)).status_code == 204
    files: dict[str, Any] = {"avatar": ("a.jpg", portrait(), "image/jpeg")}
    response = await product.users("POST", f"{path}/avatar", files=files, headers=person.auth)
    assert response.status_code == 200
    await product.media(
        "GET", f"/users/{person.id}/avatar.jpg", params={"width": 320}, headers={"Accept": "*/*"}
    )
    published = await product.create_event(person)
    draft = await product.create_event(person, status="DRAFT", poster=picture())
    cancelled = await product.create_event(person)
    await product.events("DELETE", f"/{cancelled}", headers=person.auth)
    calendar = await product.events("POST", "/calendar", headers=person.auth)
    assert calendar.status_code == 201, calendar.text
    venue = {"location": {"name": "Sala Ponente", "city": "Rimini"}}
    saved = await product.events("PUT", f"/venues/{uuid.uuid4()}", json=venue, headers=person.auth)
    assert saved.status_code == 200, saved.text
    texts = {"name": "Mara Volt", "description": "Techno DJ"}
    artist = await product.events("POST", "/artists", json=texts, headers=person.auth)
    follow_path = f"/artists/{artist.json()['artistId']}/follow"
    (await product.events("PUT", follow_path, headers=person.auth)).raise_for_status()
    collaboration, followed = await _add_collaboration(product, person)
    chat_text = await _add_chat(product, person)
    sale = await _add_sale(product, person, published)
    promoter = {"name": "DJ Ponente", "ref": "ponente"}
    path = f"/events/{published}/promoters"
    (await product.ticketing("POST", path, json=promoter, headers=person.auth)).raise_for_status()
    return PopulatedAccount(
        person, name, bio, published, draft, cancelled, collaboration, followed, chat_text, sale
    )


async def _add_sale(product: Client, person: Person, event_id: str) -> Sale:
    """Enter seller details, and sell a ticket to a new member. This opens a settlement."""
    vat_digits = f"{str(uuid.uuid4().int)[:7]}001"
    details = {
        "legalName": f"Ditta {uuid.uuid4().hex}",
        "address": f"Via {uuid.uuid4().hex} 1",
        "country": "IT",
        "email": f"{uuid.uuid4().hex}@example.org",
        "vatNumber": f"IT{vat_digits}{luhn.calc_check_digit(vat_digits)}",
    }
    (await product.set_seller(person, **details)).raise_for_status()
    path = f"/organizations/{person.id}/seller/verification"
    (await product.ticketing("POST", path, headers=person.auth)).raise_for_status()
    buyer = await product.register()
    order = await product.buy(buyer, await product.sell(person, event_id))
    (receipt,) = await product.receipts(buyer, order["id"])
    return Sale(details, buyer, order["id"], receipt["id"])


async def _add_chat(product: Client, person: Person) -> str:
    """Exchange chat messages with a new member, and return the text that `person` sent."""
    member = await product.register()
    text = f"parole {uuid.uuid4().hex}"
    await product.allow_chat(person, member)
    body = {"recipientId": member.id, "content": text}
    path = f"/users/{person.id}/conversations"
    sent = await product.chat("POST", path, json=body, headers=person.auth)
    assert sent.status_code == 201, sent.text
    path = f"/users/{member.id}/conversations/{sent.json()['conversationId']}/messages"
    response = await product.chat("POST", path, json={"content": "Grazie"}, headers=member.auth)
    assert response.status_code == 201, response.text
    return text


async def _add_collaboration(product: Client, person: Person) -> tuple[str, str]:
    """Add `person` as a collaborator, follower and ticket buyer of another organization.

    Return the IDs of the event and of the other organization.
    """
    other = await product.register("organization")
    await product.wait_for_users(person, other)
    for follower, followed in ((person, other), (other, person)):
        body = {"followedId": followed.id}
        path = f"/users/{follower.id}/following"
        response = await product.interactions("POST", path, json=body, headers=follower.auth)
        assert response.status_code == 201, response.text

    async def create_event() -> str:
        response = await product.post_event(other, collaboratorIds=[person.id])
        return str(response.json()["eventId"]) if response.status_code == 201 else ""

    event_id = str(await eventually(create_event))
    await product.accept_invitation(person, event_id)

    free_type_id = await product.sell(other, event_id, price=0)
    order = await product.checkout(person, free_type_id)
    assert order.status_code == 201, order.text
    await _add_discounted_order_and_waiting_list_entry(product, person, other, event_id)
    await _add_received_ticket(product, person, free_type_id)

    async def in_feed() -> bool:
        response = await product.events("GET", "/feed", headers=person.auth)
        reasons = {event["eventId"]: event["reasons"] for event in response.json()["items"]}
        return any(
            reason["code"] == "FOLLOWED_ORGANIZATION" for reason in reasons.get(event_id, ())
        )

    await eventually(in_feed)
    return event_id, other.id


async def _add_discounted_order_and_waiting_list_entry(
    product: Client, person: Person, organizer: Person, event_id: str
) -> None:
    """Buy the only ticket of a type with a promo code, and join the type's waiting list."""
    type_id = await product.sell(organizer, event_id, type="VIP", quantity=1)
    code = {"code": "FRIENDS", "percentOff": 20}
    path = f"/events/{event_id}/promo-codes"
    (await product.ticketing("POST", path, json=code, headers=organizer.auth)).raise_for_status()
    checkout = (await product.checkout(person, type_id, code="FRIENDS")).raise_for_status().json()
    await product.submit_payment(checkout["redirectUrl"], "pay")
    await product.receipts(person, checkout["orderId"])
    path = f"/ticket-types/{type_id}/waiting-list-entry"
    joined = await product.ticketing("PUT", path, json={"quantity": 1}, headers=person.auth)
    joined.raise_for_status()


async def _add_received_ticket(product: Client, person: Person, free_type_id: str) -> None:
    """Transfer a new member's free ticket to `person`."""
    sender = await product.register()
    checkout = (await product.checkout(sender, free_type_id)).raise_for_status().json()
    order = await product.order(sender, checkout["orderId"], "COMPLETED")
    path = f"/tickets/{order['ticketIds'][0]}/transfer"
    offer = (await product.ticketing("POST", path, headers=sender.auth)).raise_for_status().json()
    body = {"token": offer["token"], "attendeeName": person.username}
    path = "/transfer-acceptance"
    (await product.ticketing("POST", path, json=body, headers=person.auth)).raise_for_status()


def portrait() -> bytes:
    content = io.BytesIO()
    Image.linear_gradient("L").convert("RGB").resize((500, 400)).save(content, "JPEG")
    return content.getvalue()
