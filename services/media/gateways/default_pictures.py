"""Keeps the pictures in the store that are shown where there is none."""

import asyncio
from pathlib import Path

from services.media import domain
from services.media.application.ports import Store

POLL_INTERVAL_SECONDS = 30.0
# Each under its key. To draw them here would keep Pillow in a process that decodes nothing.
FOLDER = Path(__file__).with_name("defaults")


async def keep_defaults(store: Store) -> None:
    """See to it for ever that the default pictures are in the store."""
    while True:
        await store_defaults(store)
        await asyncio.sleep(POLL_INTERVAL_SECONDS)


async def store_defaults(store: Store) -> None:
    """Put the default pictures into the store unless they are there."""
    for key in domain.DEFAULTS:
        if await store.head(key) is None:
            content = await asyncio.to_thread((FOLDER / key).read_bytes)
            await store.put(key, content, domain.FORMATS["PNG"])
