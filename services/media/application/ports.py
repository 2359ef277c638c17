"""Interfaces that the media use cases depend on."""

from collections.abc import AsyncIterator, Awaitable, Callable
from typing import BinaryIO, Protocol

from services.contracts.messages import UserErased
from services.media.domain import (
    ByteRange,
    EncodedImage,
    ImageEncoding,
    ObjectEntry,
    ObjectMetadata,
    StoredObject,
)


class Store(Protocol):
    """The object store. Methods raise `UnavailableError` if the store is unreachable."""

    async def head(self, key: str) -> ObjectMetadata | None:
        """Return an object's metadata, or ``None`` if the object does not exist."""
        ...

    async def get(
        self, key: str, *, span: ByteRange | None = None, etag: str = ""
    ) -> StoredObject | None:
        """Return an object, or the half-open byte range `span` of the object.

        Return ``None`` if the object does not exist or does not match `etag`.
        """
        ...

    async def put(self, key: str, content: bytes, media_type: str) -> None:
        """Store an object atomically."""
        ...

    async def delete(self, key: str) -> None:
        """Delete an object if it exists."""
        ...

    async def delete_all(self, prefix: str) -> int:
        """Delete every object under a prefix and return how many there were."""
        ...

    def list_objects(self, prefix: str) -> AsyncIterator[ObjectEntry]:
        """Return every object under a prefix."""
        ...


class ImageProcessor(Protocol):
    """Validates and re-encodes images, with limited concurrency.

    Methods raise `UnavailableError` if the queue is full or processing times out.
    """

    async def sanitize(self, content: BinaryIO) -> EncodedImage:
        """Re-encode an upload without metadata. Raise `InvalidError` if it is not a valid image."""
        ...

    async def resize(
        self, read: Callable[[], Awaitable[bytes]], width: int, encoding: ImageEncoding
    ) -> EncodedImage | None:
        """Resize an image, calling `read` once a worker is free. Return ``None`` for animations."""
        ...


class ErasureReports(Protocol):
    """Publishes reports of completed erasures."""

    async def erased(self, report: UserErased) -> None:
        """Publish an erasure report. Publishing the same report twice is harmless."""
        ...
