"""An organization with an event on sale, and the requests that concern its audience."""

import uuid
from dataclasses import dataclass, replace
from typing import Any, Self
from urllib.parse import urlsplit

import httpx

from client import Client, Person
from in_process.backend import Backend
from services.contracts import audience as contract
from services.kit.runtime.clock import utc_now
from services.kit.storage import revocations
from services.kit.storage.mongo import Mongo
from services.ticketing.audience.storage import contacts, opt_ins
from ticketing.guest_checkout.buyer import Buyer, Link


def address() -> str:
    return f"a.{uuid.uuid4().hex}@example.com"


async def import_text(client: Client, owner: Person, text: str, **fields: Any) -> httpx.Response:
    body = {"text": text, "hasConsent": True, "origin": "Door list", "language": "it", **fields}
    path = f"/organizations/{owner.id}/audience/imports"
    return await client.ticketing("POST", path, json=body, headers=owner.auth)


def with_verified_address(backend: Backend, person: Person, email: str = "") -> Person:
    email = email or person.email
    claims = {"user_id": person.id, "email": email, "email_verified": True}
    access = backend._issuer.sign(f"subject of {person.id}", [person.role], **claims)
    return replace(person, email=email, access=access)


@dataclass
class Club:
    backend: Backend
    owner: Person
    event_id: str
    paid: str
    free: str

    @classmethod
    async def open(cls, backend: Backend, owner: Person | None = None, **event: Any) -> Self:
        owner = owner or await backend.register("organization")
        event_id = await backend.create_event(owner, **event)
        await backend.drain()
        paid = await backend.sell(owner, event_id)
        free = await backend.sell(owner, event_id, type="F", price=0)
        return cls(backend, owner, event_id, paid, free)

    @property
    def database(self) -> Mongo:
        return self.backend.databases["ticketing"]

    async def call(self, method: str, path: str, **options: Any) -> Any:
        response = await self.backend.ticketing(method, path, headers=self.owner.auth, **options)
        assert response.is_success, response.text
        return response.json() if response.content else None

    async def audience(self, method: str, path: str, **options: Any) -> Any:
        return await self.call(method, f"/organizations/{self.owner.id}/audience{path}", **options)

    async def internal(self, path: str, body: Any) -> Any:
        url = path.format(organization_id=self.owner.id)
        headers = await self.backend.service()
        response = await self.backend.ticketing("POST", url, json=body, headers=headers)
        assert response.is_success, response.text
        return response.json() if response.content else None

    async def boxes(self, language: str = "en") -> Any:
        path = f"/events/{self.event_id}/consent-requests"
        response = await self.backend.ticketing("GET", path, params={"wordingLanguage": language})
        return response.json()["items"]

    async def ticked(self) -> dict[str, Any]:
        return {"optIns": [(await self.boxes())[0]["token"]]}

    async def member(self) -> Person:
        return with_verified_address(self.backend, await self.backend.register())

    async def subscribe(self, member: Person) -> None:
        (await self.backend.checkout(member, self.free, **await self.ticked())).raise_for_status()
        await self.settle()

    async def guest_order(self, email: str, *, is_typed: bool = False, ticks: bool = True) -> Link:
        """Place a free order with a confirmed address, or a paid one with a typed address."""
        buyer = Buyer(self.backend, email)
        fields = await self.ticked() if ticks else {}
        if is_typed:
            response = await buyer.check_out(await buyer.cart(self.paid), self.paid, 1, **fields)
        else:
            response = await buyer.checkout(self.free, 1, "", **fields)
        checkout = response.raise_for_status().json()
        link = Link(self.backend, checkout["orderId"], checkout["orderToken"])
        if is_typed:
            await self.backend.submit_payment(checkout["redirectUrl"], "pay")
            await link.wait_for("receipts")
        await self.settle()
        return link

    async def settle(self) -> None:
        """Run the job for all opt-ins now, instead of waiting for their next check."""
        waiting = {"dueAt": {"$exists": True}}
        await self.database[opt_ins.COLLECTION].update_many(waiting, {"$set": {"dueAt": utc_now()}})
        await self.backend.dependency("ticketing", "opt_ins").apply_due()

    async def recipients(self, **segment: Any) -> dict[str, Any]:
        """Return what a campaign to a segment gets, by address."""
        page = await self.internal(contract.CONTACT_IDS_PATH, {"segment": segment})
        items = await self.internal(contract.RECIPIENTS_PATH, {"contactIds": page["contactIds"]})
        assert len(items) == len(page["contactIds"])
        return {item["email"]: item for item in items}

    async def emails(self, **segment: Any) -> set[str]:
        return set(await self.recipients(**segment))

    async def contact(self, email: str) -> Any:
        items = (await self.audience("GET", "/contacts", params={"address": email}))["items"]
        return items[0] if items else None

    async def add(self, *emails: str) -> Any:
        response = await import_text(self.backend, self.owner, "\n".join(emails))
        result = response.raise_for_status().json()
        return {name: result[name] for name in ("added", "unchanged", "skipped")}

    async def open_link(self, method: str, recipient: Any) -> httpx.Response:
        path = urlsplit(recipient["unsubscribeUrl"]).path
        form = {"List-Unsubscribe": "One-Click"} if method == "POST" else None
        return await self.backend.ticketing(method, path, data=form)

    async def unsubscribe(self, email: str) -> None:
        (await self.open_link("POST", (await self.recipients())[email])).raise_for_status()

    async def back_up(self) -> dict[str, list[Any]]:
        prefix = self.backend.dependency("ticketing", "audience").keys.id_prefix(self.owner.id)
        own = {"_id": {"$regex": f"^{prefix}"}}
        names = (contacts.COLLECTION, contacts.SUPPRESSIONS)
        return {name: await self.database[name].find(own).to_list() for name in names}

    async def restore(self, backup: dict[str, list[Any]]) -> None:
        """Return the audience to a backup, and apply the newest revocation log."""
        for name, rows in (await self.back_up()).items():
            await self.database[name].delete_many({"_id": {"$in": [row["_id"] for row in rows]}})
            for row in backup[name]:
                await self.database[name].insert_one(row)
        audience = self.backend.dependency("ticketing", "audience")
        own = {"_id": {"$regex": audience.keys.id_prefix(self.owner.id)}}
        log = await self.database[revocations.COLLECTION].find(own).to_list()
        await self.database[revocations.RESTORED].insert_many(log)
        try:
            await audience.consents.reapply_revocations(None, None)
        finally:
            await self.database[revocations.RESTORED].delete_many(own)
