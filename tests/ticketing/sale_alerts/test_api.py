"""One email when a sale opens, whatever happens to the sale before that."""

from dataclasses import dataclass
from datetime import timedelta
from typing import Any

import httpx
import pytest

from client import Person, local_date
from in_process.backend import Backend
from services.contracts.guest_buyers import SALE_ALERT_RECIPIENT_PATH
from services.kit.runtime.clock import instant_text, utc_now
from services.kit.storage import revocations
from ticketing.audience.club import with_verified_address
from ticketing.guest_checkout.buyer import Buyer, bearer


def in_days(days: int) -> str:
    return instant_text(utc_now() + timedelta(days=days))


@dataclass
class Sale:
    backend: Backend
    club: Person
    event_id: str
    type_id: str

    @property
    def alerts(self) -> Any:
        return self.backend.databases["ticketing"]["sale_alerts"]

    async def call(self, method: str, headers: dict[str, str]) -> httpx.Response:
        body = {"language": "it"} if method == "PUT" else None
        path = f"/events/{self.event_id}/sale-alert"
        return await self.backend.ticketing(method, path, json=body, headers=headers)

    async def add_guest(self) -> Buyer:
        guest = Buyer(self.backend)
        (await self.call("PUT", await guest.auth())).raise_for_status()
        return guest

    async def start_in(self, days: int) -> None:
        body = {"price": 15, "quantity": 100, "saleStart": in_days(days)}
        path = f"/ticket-types/{self.type_id}"
        response = await self.backend.ticketing("PUT", path, json=body, headers=self.club.auth)
        assert response.is_success, response.text

    async def queued(self) -> list[str]:
        """Run the job, and return the alert ID of each email that was ever queued."""
        await self.backend.dependency("ticketing", "sale_alerts").release_due()
        await self.backend.drain()
        query = {"type": "sale-alert", "metadata.eventId": self.event_id}
        rows = self.backend.databases["notifications"]["email_queue"].find(query)
        return [row["metadata"]["alertId"] async for row in rows]

    async def recipient(self, alert_id: str) -> Any:
        path = SALE_ALERT_RECIPIENT_PATH.format(alert_id=alert_id)
        headers = await self.backend.service()
        return (await self.backend.ticketing("GET", path, headers=headers)).json()


@pytest.fixture(scope="module")
async def club(backend: Backend) -> Person:
    return await backend.register("organization")


@pytest.fixture
async def sale(backend: Backend, club: Person) -> Sale:
    event_id = await backend.create_event(club)
    await backend.drain()
    return Sale(backend, club, event_id, await backend.sell(club, event_id, saleStart=in_days(2)))


async def test_each_address_gets_one_email_and_no_subscription(sale: Sale) -> None:
    backend = sale.backend
    guest, leaving = await sale.add_guest(), await sale.add_guest()
    member = with_verified_address(backend, await backend.register())
    same_address = with_verified_address(backend, await backend.register(), guest.email)
    for headers in (member.auth, member.auth, same_address.auth, await guest.auth()):
        assert (await sale.call("PUT", headers)).status_code == 204
    await sale.call("DELETE", await leaving.auth())
    assert (await sale.call("GET", member.auth)).json() == {"isRequested": True}
    backup = await sale.alerts.find({"eventId": sale.event_id}).to_list()

    await sale.start_in(3)
    for days in (20, 8):
        edit = {"date": local_date(days=days)}
        await backend.events("PUT", f"/{sale.event_id}", json=edit, headers=sale.club.auth)
    assert await sale.queued() == []
    await sale.start_in(-1)
    await sale.queued()
    recipients = [await sale.recipient(alert_id) for alert_id in await sale.queued()]
    assert sorted(item["email"] or item["accountId"] for item in recipients) == sorted(
        [guest.email, member.id]
    )
    assert (await sale.call("PUT", member.auth)).status_code == 409
    database = backend.databases["ticketing"]
    assert not await database["audience_contacts"].find_one({"organizationId": sale.club.id})

    for row in backup:
        await sale.alerts.replace_one({"_id": row["_id"]}, row)
    own = {"_id": {"$regex": "|".join(row["_id"] for row in backup)}}
    log = await database[revocations.COLLECTION].find(own).to_list()
    await database[revocations.RESTORED].insert_many(log)
    await backend.dependency("ticketing", "sale_alerts").reapply_revocations(None, None)
    assert len(await sale.queued()) == 2


async def test_address_that_was_only_typed_cannot_be_notified(sale: Sale) -> None:
    open_type = await sale.backend.sell(sale.club, sale.event_id, type="Early")
    link = await Buyer(sale.backend).buy_unconfirmed(open_type, pays=False)
    assert (await sale.call("PUT", bearer(link.token))).status_code == 403
    assert (await sale.call("PUT", {})).status_code == 401


async def test_only_a_new_public_ticket_type_releases_an_alert(sale: Sale) -> None:
    await sale.backend.sell(sale.club, sale.event_id, type="Early")
    await sale.add_guest()
    await sale.backend.sell(sale.club, sale.event_id, type="Secret", isHidden=True)
    assert await sale.queued() == []
    await sale.backend.sell(sale.club, sale.event_id, type="Flash")
    assert len(await sale.queued()) == 1


async def test_alert_waits_while_the_event_is_hidden_or_the_sale_is_closed_again(
    sale: Sale,
) -> None:
    backend = sale.backend
    guest = await sale.add_guest()
    await backend.restrict("event", sale.event_id, "hide")
    await sale.start_in(-1)
    assert await sale.queued() == []
    assert (await sale.call("PUT", await guest.auth())).status_code == 404
    await backend.restrict("event", sale.event_id)
    (alert_id,) = await sale.queued()

    await sale.start_in(1)
    assert await sale.recipient(alert_id) is None
    await sale.start_in(-1)
    assert await sale.queued() == [alert_id] * 2
    assert (await sale.recipient(alert_id))["email"] == guest.email


async def test_alerts_are_deleted_with_the_account_and_with_a_cancelled_event(sale: Sale) -> None:
    backend = sale.backend
    await sale.add_guest()
    member = await backend.register()
    await sale.call("PUT", with_verified_address(backend, member).auth)
    headers = await backend.service()
    export = await backend.ticketing("GET", f"/internal/people/{member.id}", headers=headers)
    assert sale.event_id in export.text
    await backend.delete_account(member)
    await backend.drain()
    assert await sale.alerts.count_documents({"eventId": sale.event_id}) == 1

    await backend.events("DELETE", f"/{sale.event_id}", headers=sale.club.auth)
    await backend.drain()
    assert await sale.queued() == []
    assert await sale.alerts.count_documents({"eventId": sale.event_id}) == 0
