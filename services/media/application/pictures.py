"""Storing, replacing, reading and deleting pictures."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import BinaryIO, TypeVar

from services.contracts.errors import NotFoundError
from services.media import domain
from services.media.application.ports import (
    ByteRange,
    ImageProcessor,
    ObjectMetadata,
    Store,
    StoredObject,
)
from services.media.domain import Owner

T = TypeVar("T")


@dataclass(frozen=True)
class PictureUseCases:
    """The use cases, on ports."""

    store: Store
    processor: ImageProcessor

    async def find(self, path: str) -> tuple[ObjectMetadata, bool]:
        """Return what is known of the picture of a path, or of the default one with ``True``.

        Raises:
            NotFoundError: even the default is missing.
        """
        return await self._first(path, self.store.head)

    async def whole(self, path: str) -> tuple[StoredObject, bool]:
        """Return the picture of a path, or the default one with ``True``; raises as `find`."""
        return await self._first(path, self.store.get)

    async def _first(self, path: str, read: Callable[[str], Awaitable[T | None]]) -> tuple[T, bool]:
        try:
            wanted = domain.readable(path)
            found = await read(wanted)
        except NotFoundError:
            wanted = ""
            found = None
        if found is not None:
            return found, False
        default = await read(domain.fallback(wanted))
        if default is None:
            raise NotFoundError("no such picture")
        return default, True

    async def open(
        self, found: ObjectMetadata, span: ByteRange | None = None
    ) -> StoredObject | None:
        """Return a picture's bytes; ``None`` if it is no longer the one that was found."""
        return await self.store.get(found.key, span=span, etag=found.etag)

    async def own(self, belongs_to: Owner, file_name: str) -> StoredObject:
        """Return a picture itself, never a default one.

        Raises:
            NotFoundError: there is none.
        """
        found = await self.store.get(domain.key(belongs_to, file_name))
        if found is None:
            raise NotFoundError("no such picture")
        return found

    async def write(
        self, belongs_to: Owner, file_name: str, content: BinaryIO, *, replace: bool
    ) -> str:
        """Store a picture, stripped of all but its pixels, and return its key.

        Args:
            belongs_to: whose it is; rights are checked before.
            file_name: as the client calls it.
            content: seekable; its size is limited where it is read.
            replace: only where there is one already.

        Raises:
            InvalidError: not a picture, too large a one, or by a name that pictures do not have.
            NotFoundError: nothing to replace, or its owner is gone.
        """
        key = domain.writable_key(belongs_to, file_name)
        before = await self.store.head(key)
        if replace and before is None:
            raise NotFoundError("no such picture")
        content.seek(0)
        made = await self.processor.sanitize(content)
        await self.store.put(key, made.content, made.media_type)
        await self._forget_variants(key)
        # Looked at afterwards: an erasure that ran in between found nothing to delete yet.
        if await self.store.head(belongs_to.tombstone_key) is not None:
            await self.store.delete_all(belongs_to.prefix)
            raise NotFoundError("whom the picture belongs to is gone")
        return key

    async def delete(self, belongs_to: Owner, file_name: str) -> None:
        """Delete one picture.

        Raises:
            NotFoundError: there is none.
        """
        key = domain.key(belongs_to, file_name)
        if await self.store.head(key) is None:
            raise NotFoundError("no such picture")
        # Before, as no retry comes this far without the picture; after, for one made meanwhile.
        await self._forget_variants(key)
        await self.store.delete(key)
        await self._forget_variants(key)

    async def _forget_variants(self, key: str) -> None:
        await self.store.delete_all(f"{domain.VARIANTS}/{key}/")
