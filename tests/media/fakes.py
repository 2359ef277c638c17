"""Fakes of the media service's ports: object store, image processor and erasure reports."""

import hashlib
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import BinaryIO

from fakes import PICTURE, Clock, Database, Remote
from services.contracts.errors import (
    InvalidError,
)
from services.contracts.messages import UserErased
from services.media.domain import (
    ByteRange,
    EncodedImage,
    ImageEncoding,
    ObjectEntry,
    ObjectMetadata,
    StoredObject,
)


class ObjectStore(Remote):
    """In-memory object store. ETags are content hashes, and timestamps have whole seconds."""

    def __init__(self, database: Database, clock: Clock) -> None:
        super().__init__(database)
        self._clock = clock
        self.objects: dict[str, tuple[ObjectMetadata, bytes]] = {}

    async def head(self, key: str) -> ObjectMetadata | None:
        await self._called()
        return self.objects[key][0] if key in self.objects else None

    async def get(
        self, key: str, *, span: ByteRange | None = None, etag: str = ""
    ) -> StoredObject | None:
        metadata = await self.head(key)
        if metadata is None or (etag and etag != metadata.etag):
            return None
        content = self.objects[key][1]
        return StoredObject(metadata, _chunks(content[slice(*span)] if span else content))

    async def put(self, key: str, content: bytes, media_type: str) -> None:
        await self._called()
        etag = hashlib.sha256(content).hexdigest()
        modified = self._clock().replace(microsecond=0)
        metadata = ObjectMetadata(key, media_type, len(content), etag, modified)
        self.objects[key] = metadata, content
        await self._wrote()

    async def delete(self, key: str) -> None:
        await self._called()
        self.objects.pop(key, None)
        await self._wrote()

    async def delete_all(self, prefix: str) -> int:
        keys = [entry.key async for entry in self.list_objects(prefix)]
        for key in keys:
            await self.delete(key)
        return len(keys)

    async def list_objects(self, prefix: str) -> AsyncIterator[ObjectEntry]:
        await self._called()
        for key, (metadata, _) in sorted(self.objects.items()):
            if key.startswith(prefix):
                yield ObjectEntry(key, metadata.size, metadata.modified)


async def _chunks(content: bytes) -> AsyncIterator[bytes]:
    for start in range(0, len(content), 4):
        yield content[start : start + 4]


class ImageProcessor:
    """Fake image processor that appends the width when resizing and treats GIFs as animated."""

    def __init__(self) -> None:
        self.resized = 0

    async def sanitize(self, content: BinaryIO) -> EncodedImage:
        upload = content.read()
        if not upload.startswith((PICTURE[:1], b"GIF")):
            raise InvalidError("file: expected a picture", field="file")
        return EncodedImage(upload.replace(b" a secret", b""), "image/png")

    async def resize(
        self, read: Callable[[], Awaitable[bytes]], width: int, encoding: ImageEncoding
    ) -> EncodedImage | None:
        self.resized += 1
        content = await read()
        if content.startswith(b"GIF"):
            return None
        return EncodedImage(content + f" {width}".encode(), f"image/{encoding}")


class ErasureReports(Remote):
    """Records the published erasure reports."""

    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self.sent: list[UserErased] = []

    async def erased(self, report: UserErased) -> None:
        await self._called()
        self.sent.append(report)
        await self._wrote()
