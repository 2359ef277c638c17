"""Keeps the pictures in the store that are shown where there is none."""

import asyncio

from services.media import domain
from services.media.application.ports import Store

REST_SECONDS = 30.0


async def keep_defaults(store: Store) -> None:
    """See to it for ever that the default pictures are in the store."""
    while True:
        await store_defaults(store)
        await asyncio.sleep(REST_SECONDS)


async def store_defaults(store: Store) -> None:
    """Put the default pictures into the store unless they are there."""
    for key in domain.DEFAULTS:
        if await store.head(key) is None:
            from services.media.gateways import drawings  # noqa: PLC0415 - 4 MiB, needed once

            content = await asyncio.to_thread(drawings.png, key)
            await store.put(key, content, domain.FORMATS["PNG"])
