"""Determines the client's IP address from the trusted entries of X-Forwarded-For."""

import ipaddress
import re
from contextlib import suppress
from typing import Annotated, Any

import msgspec
from litestar import Request
from litestar.di import NamedDependency

MAX_ADDRESS_LENGTH = 64
# An IPv6 subscriber gets a whole /64 network, so the network counts as one client.
IPV6_PREFIX = 64
# Some proxies append the client's port, which changes with each connection.
WITH_PORT = re.compile(r"([\d.]+):\d+|\[([^]]+)\](?::\d+)?")

ClientAddress = NamedDependency[str]
# The number of trusted proxies in front of the gateway.
ProxyCount = Annotated[int, msgspec.Meta(ge=0, le=10)]


class TrustedProxies:
    """Reads X-Forwarded-For from the right, because the client can forge entries on the left.

    Args:
        trusted_hops: Number of proxies in front of the gateway. Each appends one IP address.
    """

    def __init__(self, trusted_hops: int) -> None:
        self._trusted_hops = trusted_hops

    def client(self, chain: str, peer: str) -> str:
        """Return the client's IPv4 address or IPv6 /64 network.

        Args:
            chain: The X-Forwarded-For value, or an empty string.
            peer: The TCP peer's IP address, used if the header is missing.
        """
        hops = [hop.strip() for hop in chain.split(",") if hop.strip()]
        if not hops:
            return _normalize(peer)
        return _normalize(hops[max(len(hops) - 1 - self._trusted_hops, 0)])


def _normalize(text: str) -> str:
    if match := WITH_PORT.fullmatch(text):
        text = match[1] or match[2]
    with suppress(ValueError):
        address = ipaddress.ip_address(text)
        if isinstance(address, ipaddress.IPv4Address):
            return str(address)
        if address.ipv4_mapped is not None:
            return str(address.ipv4_mapped)
        return str(ipaddress.ip_network((int(address), IPV6_PREFIX), strict=False))
    return text[:MAX_ADDRESS_LENGTH]


def provide_client_address(
    request: Request[Any, Any, Any], trusted_proxies: NamedDependency[TrustedProxies]
) -> str:
    """Return the client's IP address."""
    chain = ",".join(request.headers.getall("x-forwarded-for", []))
    return trusted_proxies.client(chain, request.client.host if request.client else "")
