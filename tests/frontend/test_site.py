"""Tests of the frontend service through the gateway."""

import re

import httpx
import pytest

from client import PASSWORD, Client
from services.kit.runtime.settings import load
from services.users import __main__ as users_command
from services.users import app as users_app


@pytest.mark.journey
async def test_main_host_serves_web_app_and_api(product: Client) -> None:
    url = f"http://127.0.0.1:{product.servers.setup.paths.ports['gateway']}"
    async with httpx.AsyncClient(base_url=url) as browser:
        page = await browser.get("/it/explore")
        assert page.status_code == 200
        assert '<html lang="it"' in page.text
        (script,) = re.findall(r'src="(/assets/[^"]+\.js)"', page.text)
        assert (await browser.get(script)).headers["content-type"].startswith("text/javascript")
        assert (await browser.get("/assets/gone.js")).status_code == 404
        assert (await browser.get("/api/events/tags")).json()
        # Other websites load the widget as a module, which needs CORS.
        widget = await browser.get("/widget/v1.js", headers={"Origin": "https://club.example"})
        assert widget.headers["access-control-allow-origin"] == "*"
        assert "access-control-allow-credentials" not in widget.headers
        assert widget.text.startswith("const WIDGET_BRANDING=")


@pytest.mark.journey
async def test_event_page_has_title_and_structured_data(product: Client) -> None:
    organizer = await product.register("organization")
    event_id = await product.create_event(organizer, title="Mezzanotte in Piazza")
    url = f"http://127.0.0.1:{product.servers.setup.paths.ports['gateway']}"
    async with httpx.AsyncClient(base_url=url) as browser:
        page = await browser.get(f"/de/events/{event_id}", follow_redirects=True)
    assert page.url.path.startswith("/de/events/mezzanotte-in-piazza")
    assert "<title>Mezzanotte in Piazza · EvenToNight</title>" in page.text
    assert '"@type": "Event"' in page.text


async def test_sale_health_access_follows_platform_role_grant_and_revoke(product: Client) -> None:
    person = await product.register()
    settings = load(users_app.Settings, product.servers.environment("users"))

    async def report_status() -> int:
        login = {"username": person.username, "password": PASSWORD}
        token = (await product.users("POST", "/login", json=login)).json()["accessToken"]
        headers = {"Authorization": f"Bearer {token}"}
        return (await product.gateway("GET", "/tonight.json", headers=headers)).status_code

    assert await report_status() == 403
    assert await users_command.set_platform_role(settings, person.email, granted=True)
    assert await report_status() == 200
    assert await users_command.set_platform_role(settings, person.email, granted=False)
    assert await report_status() == 403
    assert not await users_command.set_platform_role(settings, "nobody-at-all", granted=True)
