"""An event on sale, with the requests of its organizer and of accounts."""

from dataclasses import dataclass, replace
from typing import Any

from client import Person
from in_process.backend import Backend
from ticketing.guest_checkout.buyer import Link


@dataclass
class Shop:
    backend: Backend
    club: Person
    event_id: str
    paid: str
    free: str

    async def account(self, email: str, *, is_verified: bool = True) -> Person:
        person = await self.backend.register()
        claims = {"user_id": person.id, "email": email, "email_verified": is_verified}
        return replace(person, access=self.backend._issuer.sign(person.id, ["member"], **claims))

    async def claim(self, person: Person) -> int:
        path = "/guest-checkout/claims"
        response = await self.backend.ticketing("POST", path, headers=person.auth)
        return int(response.json()["claimedCount"])

    async def as_club(self, method: str, path: str, **options: Any) -> Any:
        response = await self.backend.ticketing(method, path, headers=self.club.auth, **options)
        assert response.is_success, response.text
        return response.json() if response.content else None

    async def stored(self, link: Link) -> Any:
        return await self.backend.databases["ticketing"]["orders"].find_one({"_id": link.order_id})

    async def count(self, service: str, collection: str, **query: Any) -> int:
        await self.backend.drain()
        return await self.backend.databases[service][collection].count_documents(query)
