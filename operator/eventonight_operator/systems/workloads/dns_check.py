"""Checks DNS resolution of the URLs that only the services connect to."""

import asyncio
import socket
from collections.abc import Sequence

import httpx

from eventonight_operator.spec import EvenToNight

TIMEOUT_SECONDS = 2.0


async def unresolvable_hosts(resource: EvenToNight) -> Sequence[tuple[str, str]]:
    """Return (spec field, host) for each host name that does not exist in DNS.

    DNS timeouts and temporary failures are not reported.
    """
    spec = resource.spec
    fields = {
        "messaging.connection.url": spec.messaging.connection.url,
        "objectStore.endpoint": spec.object_store.endpoint,
        "cache.url": spec.cache.url if spec.cache else None,
        "payments.url": spec.payments.url,
    }
    hosts = {field: httpx.URL(url).host for field, url in fields.items() if url}
    known = await asyncio.gather(*map(_resolves, hosts.values()))
    return [pair for pair, resolves in zip(hosts.items(), known, strict=True) if not resolves]


async def _resolves(host: str) -> bool:
    try:
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await asyncio.get_running_loop().getaddrinfo(host, None)
    except socket.gaierror as error:
        return error.errno != socket.EAI_NONAME
    except TimeoutError:
        return True
    return True
