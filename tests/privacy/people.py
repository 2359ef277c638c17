"""Somebody who has left something everywhere."""

import io
import uuid
from dataclasses import dataclass
from typing import Any

from PIL import Image

from client import Client, Person, eventually, picture


@dataclass
class Known:
    """An organization with a profile, pictures, events and things it helps with."""

    person: Person
    name: str
    bio: str
    published: str
    draft: str
    cancelled: str
    helped: str
    followed: str
    written: str

    @property
    def texts(self) -> list[str]:
        person = self.person
        return [person.id, person.username, person.email, self.name, self.bio, self.written]


async def somebody(product: Client) -> Known:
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
    done = await product.users("POST", f"{path}/avatar", files=files, headers=person.auth)
    assert done.status_code == 200
    await product.media(
        "GET", f"/users/{person.id}/avatar.jpg", params={"width": 320}, headers={"Accept": "*/*"}
    )
    published = await product.create_event(person)
    draft = await product.create_event(person, status="DRAFT", poster=picture())
    cancelled = await product.create_event(person)
    await product.events("DELETE", f"/{cancelled}", headers=person.auth)
    calendar = await product.events("POST", "/calendar", headers=person.auth)
    assert calendar.status_code == 201, calendar.text
    helped, followed = await _helped(product, person)
    written = await _written(product, person)
    return Known(person, name, bio, published, draft, cancelled, helped, followed, written)


async def _written(product: Client, person: Person) -> str:
    """Return what somebody writes to a member, who answers."""
    member = await product.register()
    words = f"parole {uuid.uuid4().hex}"
    await product.reachable(person, member)
    body = {"recipientId": member.id, "content": words}
    path = f"/users/{person.id}/conversations"
    sent = await product.chat("POST", path, json=body, headers=person.auth)
    assert sent.status_code == 201, sent.text
    path = f"/users/{member.id}/conversations/{sent.json()['conversationId']}/messages"
    answer = await product.chat("POST", path, json={"content": "Grazie"}, headers=member.auth)
    assert answer.status_code == 201, answer.text
    return words


async def _helped(product: Client, person: Person) -> tuple[str, str]:
    """Return an event that somebody helps with, and who made it: they follow each other."""
    other = await product.register("organization")
    await product.known(person, other)
    for one, followed in ((person, other), (other, person)):
        body = {"followedId": followed.id}
        path = f"/users/{one.id}/following"
        answer = await product.interactions("POST", path, json=body, headers=one.auth)
        assert answer.status_code == 201, answer.text

    async def known() -> str:
        answer = await product.post_event(other, collaboratorIds=[person.id])
        return str(answer.json()["eventId"]) if answer.status_code == 201 else ""

    event_id = str(await eventually(known))
    await product.accept_invitation(person, event_id)

    order = await product.checkout(person, await product.sell(other, event_id, price=0))
    assert order.status_code == 201, order.text

    async def in_feed() -> bool:
        answer = await product.events("GET", "/feed", headers=person.auth)
        found = {one["eventId"]: one["reasons"] for one in answer.json()["items"]}
        return any(why["code"] == "FOLLOWED_ORGANIZATION" for why in found.get(event_id, ()))

    await eventually(in_feed)
    return event_id, other.id


def portrait() -> bytes:
    content = io.BytesIO()
    Image.linear_gradient("L").convert("RGB").resize((500, 400)).save(content, "JPEG")
    return content.getvalue()
