"""Signed links, which download files without headers."""

from datetime import timedelta
from typing import Any

import httpx
import pytest

from in_process.backend import Backend
from services.kit.http import download_links
from services.kit.identity import memberships
from teams.steps import acting_for, join, verify_email
from ticketing.door.harness import Door
from ticketing.guest_checkout.buyer import Buyer, bearer
from ticketing.transfers.test_api import Party

PREFER_LINK = {"Prefer": "download-link"}


@pytest.fixture
async def door(backend: Backend) -> Door:
    return await Door.open(backend)


async def link_to(backend: Backend, path: str, headers: dict[str, str], **query: Any) -> str:
    response = await backend.ticketing("GET", path, headers=headers | PREFER_LINK, params=query)
    assert response.status_code == 202, response.text
    return str(response.json()["url"])


async def status_of(backend: Backend, url: str) -> int:
    return (await backend.ticketing("GET", url)).status_code


async def test_link_needs_no_header_is_not_cached_and_cannot_be_renewed(door: Door) -> None:
    path = f"/tickets/{(await door.ticket()).id}/pdf"
    url = await link_to(door.backend, path, door.holder.auth | {"X-Forwarded-Prefix": "/api"})

    response = await door.backend.ticketing("GET", url.removeprefix("/api"), headers=PREFER_LINK)

    assert url.startswith(f"/api{path}?signature=")
    assert response.content.startswith(b"%PDF")
    assert response.headers.get_list("cache-control") == ["no-store"]
    assert response.headers["content-disposition"].startswith("attachment")


async def test_link_works_only_for_its_url_and_until_it_expires(
    door: Door, monkeypatch: pytest.MonkeyPatch
) -> None:
    backend = door.backend
    club = door.sale.club
    path = f"/events/{door.sale.event_id}/promo-codes/csv"
    url = await link_to(backend, path, club.auth, batchId="a b")
    signature = url.rpartition("&")[2]
    monkeypatch.setattr(download_links, "LIFETIME", timedelta(0))

    assert await status_of(backend, url) == 200
    for rejected in (
        f"{url}x",
        f"{path}?{signature}",
        url.replace("promo-codes", "settlement"),
        f"/events/{door.sale.event_id}/sales?{signature}",
        await link_to(backend, path, club.auth),
    ):
        assert await status_of(backend, rejected) == 401
    async with httpx.AsyncClient(base_url=backend.servers.url("ticketing")) as browser:
        page = await browser.get(f"{url}x", headers={"Accept": "text/html"})
    assert (page.status_code, page.content) == (401, download_links.FAILURE_PAGE)


async def test_invalid_query_gets_no_link(door: Door) -> None:
    response = await door.backend.ticketing(
        "GET",
        f"/events/{door.sale.event_id}/promo-codes/csv",
        headers=door.sale.club.auth | PREFER_LINK,
        params={"batchId": "x" * 256},
    )

    assert response.status_code == 400
    assert response.json()["detail"] == "batchId: expected text of at most 255 characters"


@pytest.mark.parametrize("change", ["reissue", "transfer", "refund"])
async def test_ticket_links_end_when_a_ticket_changes(door: Door, change: str) -> None:
    backend = door.backend
    ticket, kept = await door.tickets(2)
    paths = (
        f"/tickets/{ticket.id}/pdf",
        f"/orders/{ticket.order_id}/pdf",
        f"/users/{door.holder.id}/events/{door.sale.event_id}/pdf",
    )
    urls = [await link_to(backend, path, door.holder.auth) for path in paths]

    if change == "reissue":
        await door.send("POST", f"/tickets/{ticket.id}/reissue", generation=0)
    elif change == "refund":
        await door.refund(ticket)
    else:
        friend = await backend.register()
        await Party(door, friend, kept, ticket).transfer(door.holder, friend, ticket)

    assert {await status_of(backend, url) for url in urls} <= {401, 403}


async def test_guest_buyer_downloads_the_personal_data_from_a_link(door: Door) -> None:
    buyer = Buyer(door.backend)
    order = await buyer.buy(door.sale.type_id)

    url = await link_to(door.backend, "/guest-checkout/personal-data", bearer(order.token))

    assert (await door.backend.ticketing("GET", url)).json()["email"] == buyer.email


async def test_export_link_needs_step_up_is_audited_and_ends_with_the_membership(
    door: Door, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(memberships, "CACHE_SECONDS", 0)
    backend = door.backend
    club = door.sale.club
    await verify_email(backend, club)
    member = await join(backend, club, "door-lead")
    await door.ticket()
    path = f"/events/{door.sale.event_id}/attendees/csv"
    headers = acting_for(club, member)

    denied = await backend.ticketing("GET", path, headers=headers | PREFER_LINK, auth=None)
    assert denied.json()["code"] == "step-up-required"
    url = await link_to(backend, path, headers)
    export = await backend.ticketing("GET", url)
    assert export.text.splitlines()[1].split(",")[3:5] == ["", ""]
    await backend.drain()
    log = await backend.users("GET", f"/organizations/{club.id}/audit-log", headers=club.auth)
    exports = [item for item in log.json()["items"] if item["action"] == "event.export-attendees"]
    assert len(exports) == 1
    assert member.id in str(exports)

    await backend.users(
        "DELETE", f"/organizations/{club.id}/members/{member.id}", headers=club.auth
    )
    assert await status_of(backend, url) == 403


async def test_export_link_ends_with_a_suspension(door: Door) -> None:
    club = door.sale.club
    url = await link_to(door.backend, f"/organizations/{club.id}/orders/csv", club.auth)

    await door.backend.restrict("profile", club.id, "suspend")

    assert await status_of(door.backend, url) == 403


async def test_personal_data_link_downloads_the_archive(backend: Backend) -> None:
    member = await backend.register()
    headers = await backend.stepped_up(member) | PREFER_LINK
    link = await backend.users("GET", f"/{member.id}/export", headers=headers)

    archive = await backend.users("GET", link.json()["url"])

    assert (archive.status_code, archive.content[:2]) == (200, b"PK")
