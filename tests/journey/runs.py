"""The arguments of the operator's journey on the test stack."""

from client import Client
from eventonight_operator import journey

PASSED = journey.Outcome("passed")


def service_urls(product: Client) -> dict[str, str]:
    return {name: product.servers.url(name) for name in journey.SERVICES}


async def read_login(product: Client) -> journey.Login:
    setup = product.servers.setup
    login = await journey.read_login(setup.resource.spec, setup.paths.secrets)
    assert login is not None
    return login
