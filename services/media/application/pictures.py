"""Storing, replacing, reading and deleting pictures."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import BinaryIO, TypeVar

from services.contracts.errors import NotFoundError
from services.media import domain
from services.media.application.ports import ImageProcessor, Store
from services.media.domain import ByteRange, ObjectMetadata, Owner, StoredObject

T = TypeVar("T")


@dataclass(frozen=True)
class PictureUseCases:
    """Reads and writes original (not resized) pictures."""

    store: Store
    processor: ImageProcessor

    async def find(self, path: str) -> tuple[ObjectMetadata, bool]:
        """Return the metadata of the picture at a path, falling back to the default picture.

        The second value is True if the default picture was used.

        Raises:
            NotFoundError: the default picture is missing too.
        """
        return await self._read_or_default(path, self.store.head)

    async def get_or_default(self, path: str) -> tuple[StoredObject, bool]:
        """Return the picture at a path, or the default picture, and whether it is the default."""
        return await self._read_or_default(path, self.store.get)

    async def _read_or_default(
        self, path: str, read: Callable[[str], Awaitable[T | None]]
    ) -> tuple[T, bool]:
        try:
            key = domain.readable_key(path)
            picture = await read(key)
        except NotFoundError:
            key = ""
            picture = None
        if picture is not None:
            return picture, False
        default = await read(domain.default_key(key))
        if default is None:
            raise NotFoundError("no such picture")
        return default, True

    async def open(
        self, metadata: ObjectMetadata, span: ByteRange | None = None
    ) -> StoredObject | None:
        """Open a picture for reading. Return ``None`` if it was deleted or its ETag has changed."""
        return await self.store.get(metadata.key, span=span, etag=metadata.etag)

    async def get(self, owner: Owner, file_name: str) -> StoredObject:
        """Return a stored picture, without falling back to the default picture.

        Raises:
            InvalidError: the file name is empty once sanitized.
            NotFoundError: the picture does not exist.
        """
        picture = await self.store.get(domain.object_key(owner, file_name))
        if picture is None:
            raise NotFoundError("no such picture")
        return picture

    async def metadata(self, owner: Owner, file_name: str) -> ObjectMetadata | None:
        """Return a stored picture's metadata, without falling back to the default picture."""
        return await self.store.head(domain.object_key(owner, file_name))

    async def write(self, owner: Owner, file_name: str, content: BinaryIO, *, replace: bool) -> str:
        """Remove an upload's metadata, store the picture and return its object key.

        Args:
            owner: the user, event or message. The calling service has checked permissions.
            file_name: the file name sent by the client.
            content: a seekable file. The HTTP layer limits its size.
            replace: require that the picture already exists.

        Raises:
            InvalidError: the file is not an image, exceeds a limit, or has a disallowed name.
            NotFoundError: there is no picture to replace, or the owner was deleted.
            UnavailableError: the object store is down, or image processing is busy or aborted.
        """
        key = domain.writable_key(owner, file_name)
        existing = await self.store.head(key)
        if replace and existing is None:
            raise NotFoundError("no such picture")
        content.seek(0)
        image = await self.processor.sanitize(content)
        await self.store.put(key, image.content, image.media_type)
        await self._delete_variants(key)
        # Check whether the owner was deleted only after writing, since a concurrent erasure of the
        # owner's pictures may have missed the new file.
        if await self.store.head(owner.tombstone_key) is not None:
            await self.store.delete_all(owner.prefix)
            raise NotFoundError("the owner of the picture was deleted")
        return key

    async def delete(self, owner: Owner, file_name: str) -> None:
        """Delete a picture and its resized copies.

        Raises:
            InvalidError: the file name is empty once sanitized.
            NotFoundError: the picture does not exist.
        """
        key = domain.object_key(owner, file_name)
        if await self.store.head(key) is None:
            raise NotFoundError("no such picture")
        # Delete variants first, because a retry stops at the 404 once the original is gone. Delete
        # them again afterwards, in case a variant was created concurrently.
        await self._delete_variants(key)
        await self.store.delete(key)
        await self._delete_variants(key)

    async def _delete_variants(self, key: str) -> None:
        await self.store.delete_all(f"{domain.VARIANTS}/{key}/")
