"""Resized copies of pictures (variants), created on first request and stored in the bucket.

A variant's key contains the original's ETag, so an outdated variant is never served. A new variant
is deleted again if the original changed while it was being resized.
"""

import asyncio
import time
from collections import OrderedDict

from services.contracts.errors import InvalidError, UnavailableError
from services.kit.runtime import logs
from services.media import domain
from services.media.application.ports import ImageProcessor, Store
from services.media.domain import DecodingAbortedError, ImageEncoding, ObjectMetadata

WAIT_SECONDS = 12.0
MAX_CONCURRENT = 40
# Pictures that are animated or failed to resize are not retried for `FAILED_SECONDS`.
MAX_FAILED = 1_000
FAILED_SECONDS = 600.0

log = logs.get(__name__)


class Variants:
    """Finds or creates resized copies of pictures.

    Args:
        store: holds originals and variants.
        processor: resizes images.
        wait: seconds that a request waits for a new variant before it gets the original.
    """

    def __init__(
        self, store: Store, processor: ImageProcessor, *, wait: float = WAIT_SECONDS
    ) -> None:
        self._store = store
        self._processor = processor
        self._wait = wait
        self._tasks: dict[str, asyncio.Task[ObjectMetadata | None]] = {}
        self._failed: OrderedDict[str, float] = OrderedDict()

    async def get_or_create(
        self, original: ObjectMetadata, width: int, encoding: ImageEncoding
    ) -> ObjectMetadata | None:
        """Return the metadata of a resized copy of a picture, creating the copy if needed.

        Return ``None`` if the picture is animated or cannot be resized in time. The caller then
        serves the original.
        """
        if self._has_failed(_failure_key(original, encoding)):
            return None
        key = domain.variant_key(original.key, original.etag, width, encoding)
        variant = await self._store.head(key)
        return variant or await self._create_once(key, original, width, encoding)

    async def _create_once(
        self, key: str, original: ObjectMetadata, width: int, encoding: ImageEncoding
    ) -> ObjectMetadata | None:
        task = self._tasks.get(key)
        if task is None:
            if len(self._tasks) >= MAX_CONCURRENT:
                return None
            task = asyncio.create_task(self._create(key, original, width, encoding))
            self._tasks[key] = task
            task.add_done_callback(lambda _: self._tasks.pop(key, None))
        try:
            async with asyncio.timeout(self._wait):
                return await asyncio.shield(task)
        except (TimeoutError, UnavailableError) as error:
            log.warning("variant not ready, serving original", error=str(error))
            return None

    async def _create(
        self, key: str, original: ObjectMetadata, width: int, encoding: ImageEncoding
    ) -> ObjectMetadata | None:
        """Create and store a resized copy of a picture, unless the copy already exists."""
        if (variant := await self._store.head(key)) is not None:
            return variant

        async def read() -> bytes:
            stored = await self._store.get(original.key, etag=original.etag)
            if stored is None:
                raise UnavailableError("the original changed before it was resized")
            return b"".join([chunk async for chunk in stored.content])

        try:
            image = await self._processor.resize(read, width, encoding)
        except (InvalidError, DecodingAbortedError) as error:
            log.warning("image resize failed", error=error.message)
            image = None
        if image is None:
            self._record_failure(_failure_key(original, encoding))
            return None
        await self._store.put(key, image.content, image.media_type)
        current = await self._store.head(original.key)
        if current is None or current.etag != original.etag:
            await self._store.delete(key)
            return None
        return await self._store.head(key)

    async def close(self) -> None:
        """Cancel all running resize tasks."""
        tasks = list(self._tasks.values())
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def _has_failed(self, key: str) -> bool:
        return self._failed.get(key, 0.0) > time.monotonic()

    def _record_failure(self, key: str) -> None:
        self._failed[key] = time.monotonic() + FAILED_SECONDS
        while len(self._failed) > MAX_FAILED:
            self._failed.popitem(last=False)


def _failure_key(original: ObjectMetadata, encoding: ImageEncoding) -> str:
    """Identify the variants that fail together. An animation has only a wide variant."""
    return f"{original.etag} wide" if encoding is ImageEncoding.WIDE else original.etag
