"""The client's address from X-Forwarded-For, as far as our own proxies wrote it."""

import ipaddress
import re
from contextlib import suppress
from typing import Annotated, Any

import msgspec
from litestar import Request
from litestar.di import NamedDependency

MAX_ADDRESS = 64
# What one household or phone is given; it may use any address in it.
IPV6_PREFIX = 64
# Some proxies append the client's port, which is another with each connection.
WITH_PORT = re.compile(r"([\d.]+):\d+|\[([^]]+)\](?::\d+)?")

ClientAddress = NamedDependency[str]
# Proxies in front of the gateway.
ProxyCount = Annotated[int, msgspec.Meta(ge=0, le=10)]


class TrustedProxies:
    """Reads X-Forwarded-For from its end, where the gateway appended its caller's address.

    What stands before was sent by the client, who may write anything there.

    Args:
        trusted_hops: proxies in front of the gateway, each of which appended one address.
    """

    def __init__(self, trusted_hops: int) -> None:
        self._trusted_hops = trusted_hops

    def client(self, chain: str, peer: str) -> str:
        """Return the client's address; IPv6 as its network.

        Args:
            chain: the header, empty where there is none.
            peer: who is connected to us, for a request that did not come through the gateway.
        """
        hops = [hop.strip() for hop in chain.split(",") if hop.strip()]
        if not hops:
            return _normal(peer)
        return _normal(hops[max(len(hops) - 1 - self._trusted_hops, 0)])


def _normal(text: str) -> str:
    if found := WITH_PORT.fullmatch(text):
        text = found[1] or found[2]
    with suppress(ValueError):
        address = ipaddress.ip_address(text)
        if isinstance(address, ipaddress.IPv4Address):
            return str(address)
        if address.ipv4_mapped is not None:
            return str(address.ipv4_mapped)
        return str(ipaddress.ip_network((int(address), IPV6_PREFIX), strict=False))
    return text[:MAX_ADDRESS]


def provide_client_address(
    request: Request[Any, Any, Any], trusted_proxies: NamedDependency[TrustedProxies]
) -> str:
    """Return the caller's address."""
    chain = ",".join(request.headers.getall("x-forwarded-for", []))
    return trusted_proxies.client(chain, request.client.host if request.client else "")
