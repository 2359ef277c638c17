"""The web app as the gateway has it: pages on the host itself, services beside them."""

import re

import httpx
import pytest

from client import PASSWORD, Client
from services.kit.runtime.settings import load
from services.users import __main__ as users_command
from services.users import app as users_app


@pytest.mark.journey
async def test_the_host_answers_with_the_app(product: Client) -> None:
    address = f"http://127.0.0.1:{product.servers.setup.site.ports['gateway']}"
    async with httpx.AsyncClient(base_url=address) as browser:
        page = await browser.get("/it/explore")
        assert page.status_code == 200
        assert '<html lang="it"' in page.text
        (script,) = re.findall(r'src="(/assets/[^"]+\.js)"', page.text)
        assert (await browser.get(script)).headers["content-type"].startswith("text/javascript")
        assert (await browser.get("/assets/gone.js")).status_code == 404
        assert (await browser.get("/api/events/tags")).json()


@pytest.mark.journey
async def test_an_event_is_previewed(product: Client) -> None:
    organizer = await product.register("organization")
    event_id = await product.create_event(organizer, title="Mezzanotte in Piazza")
    address = f"http://127.0.0.1:{product.servers.setup.site.ports['gateway']}"
    async with httpx.AsyncClient(base_url=address) as browser:
        page = await browser.get(f"/de/events/{event_id}")
    assert "<title>Mezzanotte in Piazza · EvenToNight</title>" in page.text
    assert '"@type": "Event"' in page.text


async def test_who_is_let_in_sees_how_the_sale_goes_and_nobody_else(product: Client) -> None:
    person = await product.register()
    settings = load(users_app.Settings, product.servers.environment("users"))

    async def asked() -> int:
        login = {"username": person.username, "password": PASSWORD}
        token = (await product.users("POST", "/login", json=login)).json()["accessToken"]
        headers = {"Authorization": f"Bearer {token}"}
        return (await product.gateway("GET", "/tonight.json", headers=headers)).status_code

    assert await asked() == 403
    assert await users_command.set_platform(settings, person.email, granted=True)
    assert await asked() == 200
    assert await users_command.set_platform(settings, person.email, granted=False)
    assert await asked() == 403
    assert not await users_command.set_platform(settings, "nobody-at-all", granted=True)
