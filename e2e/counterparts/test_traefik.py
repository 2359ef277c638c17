"""The site over HTTPS behind Traefik, routed in each of the three ways of docs/install.md."""

import asyncio
import contextlib
import functools
import subprocess
import uuid
from collections.abc import AsyncIterator, Iterator
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlsplit

import httpx
import pytest
import yaml

from client import eventually, picture
from e2e.backup_guide import code_block, code_blocks
from e2e.cluster import Cluster, GatewayClient, Object, wait_until
from e2e.counterparts import traefik
from e2e.counterparts.traefik import HOST, Controller
from e2e.installation import Installation
from e2e.journey import prepare_purchase, publish_event
from e2e.release.releases import merge_values
from realtime_client import RealtimeClient
from services.notifications.application.notifier import V2_SOCKET_EVENT
from services.users.application.throttle import ACCOUNT_AND_IP_LIMIT

pytestmark = [pytest.mark.long, pytest.mark.counterparts]

ROOT = Path(__file__).parents[2]
GUIDE = "install.md"
ROLLOUT_SECONDS = 900
# Longer than the read timeouts of the controller and of the gateway.
HOLD_SECONDS = 70
BURST = 60
INGRESS = "ingress"
OWN_GATEWAY = "own-gateway"
SHARED_GATEWAY = "shared-gateway"
TEST_VALUES: Object = {
    # A limit that even a slow machine exceeds.
    "gateway": {"requestsPerSecond": 1, "burst": BURST},
    "seed": {"enabled": False},
    "abuseProtection": {"requireVerifiedEmail": False},
}


def documented_values(routing: str) -> Object:
    """Return the routing values of the production example, with the guide's own certificate."""
    production = yaml.safe_load(code_block("Prepare a production site", "yaml", GUIDE))
    values = {key: production[key] for key in ("host", "scheme", "ingress", "tls", "gateway")}
    certificate = code_block("Certificates", "yaml", GUIDE)
    own_gateway, shared_gateway = code_blocks("Gateway API", "yaml", GUIDE)
    blocks = {
        INGRESS: [certificate],
        OWN_GATEWAY: [certificate, own_gateway],
        SHARED_GATEWAY: [shared_gateway],
    }
    return functools.reduce(merge_values, map(yaml.safe_load, blocks[routing]), values)


def wait_for_rollout(cluster: Cluster) -> None:
    etn = Installation(cluster, "etn")
    etn.wait_for_condition("Ready", seconds=ROLLOUT_SECONDS)
    cluster.kubectl("rollout", "status", "deployments", seconds=ROLLOUT_SECONDS)
    etn.wait_for_condition("Ready", seconds=ROLLOUT_SECONDS)
    cluster.wait_for_terminations()


def upgrade(cluster: Cluster, values: Object, folder: Path) -> None:
    file = folder / "values.yaml"
    file.write_text(yaml.safe_dump(values))
    cluster.helm("upgrade", "etn", str(ROOT / "charts/eventonight"), f"-f={file}", seconds=300)
    wait_for_rollout(cluster)


@pytest.fixture(scope="module")
def controller(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Controller]:
    """The controller. The site's namespace has the certificate, stored as the guide describes."""
    with traefik.controller(cluster, tmp_path_factory.mktemp("traefik")) as running:
        command = code_block("Certificates", "console", GUIDE)
        options = [f"--context={cluster.context}", f"--namespace={cluster.namespace}"]
        subprocess.run(
            [*command.split(), *options], cwd=running.certificates, check=True, timeout=60
        )
        yield running
        cluster.kubectl("delete", "secret", "night-tls")


@pytest.fixture(scope="module")
def installed_values(cluster: Cluster, controller: Controller) -> Iterator[Object]:
    """The site's Helm values, which are restored after the last test."""
    values = yaml.safe_load(cluster.helm("get", "values", "etn", "--output=yaml"))
    yield values
    upgrade(cluster, values, controller.certificates)


@pytest.fixture(scope="module", params=[INGRESS, OWN_GATEWAY, SHARED_GATEWAY])
def routing(
    request: pytest.FixtureRequest,
    cluster: Cluster,
    controller: Controller,
    installed_values: Object,
) -> Iterator[str]:
    """The name of the routing that the site currently uses."""
    values = merge_values(installed_values, documented_values(request.param))
    with contextlib.ExitStack() as stack:
        if request.param == SHARED_GATEWAY:
            stack.enter_context(traefik.shared_gateway(cluster, controller.certificates))
        upgrade(cluster, merge_values(values, TEST_VALUES), controller.certificates)
        yield request.param


@pytest.fixture
async def visitor(routing: str, controller: Controller) -> AsyncIterator[GatewayClient]:
    """A client on this machine, returned once the controller routes to the site."""
    async with controller.client() as client:

        async def is_routed() -> bool:
            with contextlib.suppress(httpx.ConnectError):
                return (await client("GET", "/en/explore")).is_success
            return False

        assert await eventually(is_routed, seconds=60, every=1), routing
        yield client


@pytest.fixture
async def neighbor(controller: Controller) -> AsyncIterator[GatewayClient]:
    """A client with another IP address than `visitor`."""
    with controller.relay() as address:
        async with controller.client(address) as client:
            yield client


def forged_headers(number: int) -> dict[str, str]:
    address = f"203.0.{113 + number // 250}.{number % 250}"
    return {"X-Forwarded-For": address, "X-Real-Ip": address, "Forwarded": f"for={address}"}


async def buy_ticket(visitor: GatewayClient, organizer: Object, buyer: Object) -> None:
    event_id = await publish_event(visitor, organizer, "Notte", picture())
    body = await prepare_purchase(visitor, organizer, buyer, event_id, quantity=1)
    body |= {"successUrl": f"https://{HOST}/", "cancelUrl": f"https://{HOST}/"}
    auth = {"Authorization": f"Bearer {buyer['accessToken']}"}
    checkout = await visitor("POST", "/api/ticketing/checkout-sessions", json=body, headers=auth)
    assert checkout.status_code == 201, checkout.text
    page = urlsplit(checkout.json()["redirectUrl"])
    assert (page.scheme, page.netloc) == ("https", f"payments.{HOST}")
    paid = await visitor("POST", page.path, service="payments", data={"do": "pay"})
    assert paid.status_code == 303
    assert paid.headers["Location"].startswith("https://")

    async def has_ticket() -> bool:
        response = await visitor("GET", f"/api/ticketing/users/{buyer['id']}/tickets", headers=auth)
        tickets = response.raise_for_status().json()["items"]
        return any(ticket["status"]["value"] == "ACTIVE" for ticket in tickets)

    await eventually(has_ticket, seconds=60, every=1)


async def test_held_socket_is_notified_of_ticket_bought_over_https(
    visitor: GatewayClient, controller: Controller
) -> None:
    organizer = await visitor.register("organization")
    buyer = await visitor.register()
    tls = {"ssl": controller.trust(), "server_hostname": f"notifications.{HOST}"}
    device = RealtimeClient(
        visitor.address, {"token": buyer["accessToken"]}, visitor.at("notifications"), tls
    )
    try:
        await device.connect()
        await asyncio.sleep(HOLD_SECONDS)
        await buy_ticket(visitor, organizer, buyer)
        await device.wait_for(V2_SOCKET_EVENT, seconds=60)
        assert device.events(V2_SOCKET_EVENT)[0]["type"] == "order-confirmed"
        assert device.connections == 1
    finally:
        await device.close()


async def test_keycloak_names_https_issuer(visitor: GatewayClient) -> None:
    path = "/realms/eventonight/.well-known/openid-configuration"
    response = await visitor("GET", path, service="auth")
    assert response.json()["issuer"] == f"https://auth.{HOST}/realms/eventonight"


@pytest.mark.usefixtures("visitor")
def test_site_is_not_served_over_plain_http(routing: str, controller: Controller) -> None:
    url = f"http://{controller.ip_address}:{controller.http_port}/en/explore?query=notte"
    headers = {"Host": HOST, "X-Forwarded-Proto": "https"}
    # The shared Gateway has no listener for HTTP.
    redirect = (301, f"https://{HOST}/en/explore?query=notte")
    expected = (404, None) if routing == SHARED_GATEWAY else redirect
    results = []

    def is_as_expected() -> bool:
        response = httpx.get(url, headers=headers, timeout=30, trust_env=False)
        results.append((response.status_code, response.headers.get("Location")))
        return results[-1] == expected

    # The controller may still have the previous routing.
    with contextlib.suppress(AssertionError):
        wait_until(is_as_expected, seconds=20, every=2)
    assert results[-1] == expected


async def test_gateway_limit_counts_real_address_despite_forged_headers(
    visitor: GatewayClient, neighbor: GatewayClient
) -> None:
    path = "/api/chat/docs"
    for number in range(10 * BURST):
        responses = await asyncio.gather(
            *(visitor("GET", path, headers=forged_headers(4 * number + n)) for n in range(4))
        )
        if any(response.status_code == 429 for response in responses):
            break
    else:
        pytest.fail("forged headers evade the rate limit")
    # An exhausted bucket would need half a minute to admit this many requests.
    responses = await asyncio.gather(*(neighbor("GET", path) for _ in range(BURST // 2)))
    assert {response.status_code for response in responses} == {HTTPStatus.OK}


async def test_sign_in_throttle_counts_real_address_despite_forged_headers(
    visitor: GatewayClient, neighbor: GatewayClient
) -> None:
    guess = {"username": f"e2e-{uuid.uuid4().hex[:10]}", "password": "a guess"}
    threshold = ACCOUNT_AND_IP_LIMIT.threshold
    responses = [
        await visitor("POST", "/api/users/login", json=guess, headers=forged_headers(number))
        for number in range(threshold + 1)
    ]
    assert [response.status_code for response in responses] == [401] * threshold + [429]
    assert "too many wrong passwords" in responses[-1].text
    assert (await neighbor("POST", "/api/users/login", json=guess)).status_code == 401
