"""Uploads the default pictures, which are served in place of missing avatars and posters."""

import asyncio
from pathlib import Path

from services.media import domain
from services.media.application.ports import Store

POLL_INTERVAL_SECONDS = 30.0
# Each file's path in this folder is its object key.
FOLDER = Path(__file__).with_name("defaults")


async def restore_defaults_periodically(store: Store) -> None:
    """Restore missing default pictures periodically, until cancelled."""
    while True:
        await store_defaults(store)
        await asyncio.sleep(POLL_INTERVAL_SECONDS)


async def store_defaults(store: Store) -> None:
    """Upload each default picture that is missing from the store."""
    for key in domain.DEFAULTS:
        if await store.head(key) is None:
            content = await asyncio.to_thread((FOLDER / key).read_bytes)
            await store.put(key, content, domain.FORMATS["PNG"])
