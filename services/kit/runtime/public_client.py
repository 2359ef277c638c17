"""Sends requests to URLs that users have supplied, and only to public addresses (ADR 147).

The host name is resolved once per request, and the connection is opened to the checked address.
Neither the spelling of an address nor a changing DNS record can therefore reach a private network.
"""

import asyncio
import socket
from collections.abc import Collection, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from http.cookiejar import CookieJar, DefaultCookiePolicy
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from ssl import SSLContext

import httpx

from services.kit.runtime.http_client import ConnectionPool, default_ssl_context

# IANA's special-purpose ranges, multicast, and Azure's host agent. The chart has the same lists.
PRIVATE_IPV4 = (
    *("0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "168.63.129.16/32"),
    *("169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24"),
    *("192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3"),
)
GLOBAL_IPV6 = ip_network("2000::/3")
# The exceptions within `GLOBAL_IPV6`, which include Teredo and 6to4.
PRIVATE_IPV6 = ("2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20")
# An IPv6-only cluster reaches IPv4 servers through this prefix (RFC 6052).
NAT64 = ip_network("64:ff9b::/96")
MAX_CONNECTIONS = 2_000
MAX_ADDRESSES = 4
CONNECT_SECONDS = 3.0
RESOLVER_THREADS = 128
# Reading a small body to its end lets the next request reuse the connection.
MAX_BODY_BYTES = 16_384
BODY_SECONDS = 1.0

_PRIVATE_NETWORKS = [ip_network(cidr) for cidr in (*PRIVATE_IPV4, *PRIVATE_IPV6)]


class PrivateAddressError(httpx.ConnectError):
    """The host has no public address."""


def is_public(address: IPv4Address | IPv6Address) -> bool:
    """Return whether an address is on the internet, and is no route to a private address.

    `ipaddress.is_global` is not sufficient, because it accepts ``64:ff9b::7f00:1``.
    """
    if address in NAT64:
        return is_public(IPv4Address(address.packed[-4:]))
    if isinstance(address, IPv6Address) and (address not in GLOBAL_IPV6 or address.scope_id):
        return False
    return not any(address in network for network in _PRIVATE_NETWORKS)


def new_pool(*, exempt_hosts: Collection[str] = ()) -> ConnectionPool:
    """Create a connection pool that reaches only public addresses, and `exempt_hosts`."""
    connect = partial(_PinnedConnection, _Resolver(), exempt_hosts)
    return ConnectionPool(default_ssl_context(), MAX_CONNECTIONS, connect=connect)


def new_client(*, exempt_hosts: Collection[str] = ()) -> httpx.AsyncClient:
    """Create a client for arbitrary URLs. It uses no proxy, stores no cookies and is not traced.

    A proxy would resolve the host name again, and could reach its own private network.
    """
    return httpx.AsyncClient(
        transport=new_pool(exempt_hosts=exempt_hosts),
        trust_env=False,
        cookies=CookieJar(DefaultCookiePolicy(allowed_domains=[])),
    )


async def post(
    client: httpx.AsyncClient, url: str, content: bytes, headers: Mapping[str, str], seconds: float
) -> int:
    """Send a POST request, and return the response's status. Redirects are not followed.

    The response's body is discarded without decompression, whatever its size or speed.

    Raises:
        httpx.HTTPError: The request failed, or the status did not arrive within `seconds`.
        httpx.InvalidURL: The URL, or that of a redirect, is malformed.
        UnicodeError: The host name is invalid, such as ``xn--a``.
    """
    timeout = httpx.Timeout(seconds, connect=CONNECT_SECONDS)
    request = client.build_request("POST", url, content=content, headers=headers, timeout=timeout)
    try:
        # HTTPX's timeouts apply to each read, so a server could send one byte at a time forever.
        async with asyncio.timeout(seconds):
            response = await client.send(request, stream=True, follow_redirects=False)
    except TimeoutError as error:
        raise httpx.ReadTimeout("the response did not arrive in time") from error
    try:
        with suppress(TimeoutError, httpx.HTTPError, httpx.StreamError):
            async with asyncio.timeout(BODY_SECONDS):
                async for _ in response.aiter_raw():
                    if response.num_bytes_downloaded > MAX_BODY_BYTES:
                        break
    finally:
        await response.aclose()
    return response.status_code


class _Resolver:
    """Resolves host names in its own threads, with at most one thread for each name.

    A lookup cannot be cancelled, so a slow name server would exhaust the event loop's executor.
    """

    def __init__(self) -> None:
        self._threads = ThreadPoolExecutor(RESOLVER_THREADS, "resolver")
        self._lookups: dict[bytes, asyncio.Future[list[str]]] = {}

    async def addresses(self, host: bytes) -> list[str]:
        if host not in self._lookups:
            lookup = asyncio.get_running_loop().run_in_executor(self._threads, _resolve, host)
            lookup.add_done_callback(lambda _: self._lookups.pop(host))
            self._lookups[host] = lookup
        return await asyncio.shield(self._lookups[host])


def _resolve(host: bytes) -> list[str]:
    try:
        records = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    except OSError:
        return []
    return list(dict.fromkeys(str(record[4][0]) for record in records))


class _PinnedConnection(httpx.AsyncHTTPTransport):
    """Connects to a checked address, and verifies the certificate against the URL's host name."""

    def __init__(
        self, resolver: _Resolver, exempt_hosts: Collection[str], verify: SSLContext
    ) -> None:
        super().__init__(verify=verify)
        self._resolver = resolver
        self._exempt_hosts = exempt_hosts

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        host = request.url.raw_host.decode()
        addresses = await self._resolver.addresses(request.url.raw_host)
        if not addresses:
            raise httpx.ConnectError("the host name was not found", request=request)
        if host not in self._exempt_hosts:
            addresses = [address for address in addresses if is_public(ip_address(address))]
        if not addresses:
            raise PrivateAddressError("the host has no public address", request=request)
        *preferred, last = addresses[:MAX_ADDRESSES]
        for address in preferred:
            with suppress(httpx.ConnectError, httpx.ConnectTimeout):
                return await super().handle_async_request(_pinned(request, address))
        return await super().handle_async_request(_pinned(request, last))


def _pinned(request: httpx.Request, address: str) -> httpx.Request:
    return httpx.Request(
        request.method,
        request.url.copy_with(host=address),
        headers=request.headers,
        stream=request.stream,
        extensions={**request.extensions, "sni_hostname": request.url.raw_host.decode()},
    )
