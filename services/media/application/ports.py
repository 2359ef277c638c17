"""What the use cases need from outside, and the values that pass."""

from collections.abc import AsyncIterator, Awaitable, Callable
from datetime import datetime
from typing import BinaryIO, Protocol

import msgspec

from services.contracts.errors import UnavailableError
from services.contracts.messages import UserErased
from services.media.domain import ImageEncoding


class DecodingAbortedError(UnavailableError):
    """A picture took too long, or its decoder died of it."""


class ObjectMetadata(msgspec.Struct, frozen=True):
    """What is known of a stored object; ``etag`` without quotes, ``size`` in bytes."""

    key: str
    media_type: str
    size: int
    etag: str
    modified: datetime


class StoredObject(msgspec.Struct, frozen=True):
    """A stored object; its content is fetched as it is read."""

    metadata: ObjectMetadata
    content: AsyncIterator[bytes]


class ObjectEntry(msgspec.Struct, frozen=True):
    """An object in a list; ``size`` in bytes."""

    key: str
    size: int
    modified: datetime


class EncodedImage(msgspec.Struct, frozen=True):
    """A picture made here."""

    content: bytes
    media_type: str


ByteRange = tuple[int, int]


class Store(Protocol):
    """The object store; raises `UnavailableError` when it does not answer."""

    async def head(self, key: str) -> ObjectMetadata | None:
        """Return what is known of an object, ``None`` where there is none."""
        ...

    async def get(
        self, key: str, *, span: ByteRange | None = None, etag: str = ""
    ) -> StoredObject | None:
        """Return an object, or its bytes from one offset to before another.

        ``None`` where there is none, or none of that ETag.
        """
        ...

    async def put(self, key: str, content: bytes, media_type: str) -> None:
        """Store an object whole."""
        ...

    async def delete(self, key: str) -> None:
        """Delete an object; one that is gone is fine."""
        ...

    async def delete_all(self, prefix: str) -> int:
        """Delete every object under a prefix and return how many there were."""
        ...

    def listed(self, prefix: str) -> AsyncIterator[ObjectEntry]:
        """Return every object under a prefix."""
        ...


class ImageProcessor(Protocol):
    """Looks into pictures and makes new ones, some at a time.

    Raises `UnavailableError` when too much is asked at once, or a picture takes too long.
    """

    async def sanitize(self, content: BinaryIO) -> EncodedImage:
        """Return an upload stripped of all but its pixels; raise `InvalidError` if it is none."""
        ...

    async def resize(
        self, read: Callable[[], Awaitable[bytes]], width: int, form: ImageEncoding
    ) -> EncodedImage | None:
        """Return a sized form of a picture, read when its turn comes; ``None`` if it moves."""
        ...


class ErasureReports(Protocol):
    """Tells others what was removed."""

    async def erased(self, report: UserErased) -> None:
        """Return once the report is on its way; the same report twice does no harm."""
        ...
