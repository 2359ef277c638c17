"""S3 implementation of the object store, using obstore."""

import re
from collections.abc import AsyncIterator
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING, Any

import obstore
from obstore.exceptions import BaseError, NotFoundError, PreconditionError
from obstore.store import MemoryStore, S3Store

from services.contracts.errors import UnavailableError
from services.kit.runtime import logs
from services.media import domain
from services.media.domain import ByteRange, ObjectEntry, ObjectMetadata, StoredObject

if TYPE_CHECKING:
    from obstore.store import ClientConfig

CALL_SECONDS = 10
LIST_PAGE = 200
CHUNK_BYTES = 256 * 1024
# Extracts the reason for a TLS certificate failure from obstore's error message.
_UNTRUSTED = re.compile(r"InvalidCertificate\(\s*(\w+)")

log = logs.get(__name__)


class ObjectStore:
    """Stores pictures in an S3 bucket.

    Args:
        endpoint: URL of the S3 API.
        bucket: name of an existing bucket.
        access_key: S3 access key ID.
        secret_key: S3 secret access key.
        region: S3 region. Most self-hosted servers accept any value.
        ca_file: path of a CA bundle to trust in addition to the public CAs.
        is_in_memory: ignore the bucket and start empty, as a sandbox does (ADR 106).
    """

    def __init__(
        self,
        endpoint: str,
        bucket: str,
        access_key: str,
        secret_key: str,
        region: str,
        ca_file: str = "",
        *,
        is_in_memory: bool = False,
    ) -> None:
        self._store: S3Store | MemoryStore
        if is_in_memory:
            self._store = MemoryStore()
            return
        options: ClientConfig = {
            "allow_http": True,
            "timeout": timedelta(seconds=CALL_SECONDS),
            "connect_timeout": timedelta(seconds=3),
        }
        if ca_file:
            options["root_certificate"] = Path(ca_file).read_bytes()
        self._store = S3Store(
            bucket,
            endpoint=endpoint,
            access_key_id=access_key,
            secret_access_key=secret_key,
            region=region,
            virtual_hosted_style_request=False,
            client_options=options,
            retry_config={
                "max_retries": 2,
                "retry_timeout": timedelta(seconds=CALL_SECONDS),
                "backoff": {
                    "init_backoff": timedelta(milliseconds=100),
                    "max_backoff": timedelta(seconds=1),
                    "base": 2,
                },
            },
        )

    async def head(self, key: str) -> ObjectMetadata | None:
        """Return an object's metadata, or ``None`` if the object does not exist."""
        result = await self._get(key, {"head": True})
        return None if result is None else _metadata(key, result)

    async def get(
        self, key: str, *, span: ByteRange | None = None, etag: str = ""
    ) -> StoredObject | None:
        """Return an object or a byte range. Return ``None`` if it is missing or `etag` differs."""
        options: dict[str, Any] = {}
        if span is not None:
            options["range"] = span
        if etag:
            options["if_match"] = f'"{etag}"'
        result = await self._get(key, options)
        return None if result is None else StoredObject(_metadata(key, result), _chunks(result))

    async def _get(self, key: str, options: Any) -> Any:
        try:
            return await obstore.get_async(self._store, key, options=options)
        except (NotFoundError, FileNotFoundError, PreconditionError):
            return None
        except BaseError as error:
            raise _unavailable(error) from error

    async def put(self, key: str, content: bytes, media_type: str) -> None:
        """Store an object atomically. An interrupted write leaves the previous version intact."""
        try:
            await obstore.put_async(
                self._store,
                key,
                content,
                attributes={"Content-Type": media_type},
                use_multipart=False,
            )
        except (BaseError, FileNotFoundError) as error:  # FileNotFoundError: no such bucket.
            raise _unavailable(error) from error

    async def delete(self, key: str) -> None:
        """Delete an object if it exists."""
        try:
            await obstore.delete_async(self._store, key)
        except (NotFoundError, FileNotFoundError):
            return
        except BaseError as error:
            raise _unavailable(error) from error

    async def delete_all(self, prefix: str) -> int:
        """Delete every object under a prefix and return how many there were."""
        deleted = 0
        try:
            async for page in obstore.list(self._store, prefix, chunk_size=LIST_PAGE):
                keys = [entry["path"] for entry in page]
                await obstore.delete_async(self._store, keys)
                deleted += len(keys)
        except BaseError as error:
            raise _unavailable(error) from error
        return deleted

    async def list_objects(self, prefix: str) -> AsyncIterator[ObjectEntry]:
        """Return every object under a prefix."""
        try:
            async for page in obstore.list(self._store, prefix, chunk_size=LIST_PAGE):
                for entry in page:
                    yield ObjectEntry(entry["path"], entry["size"], entry["last_modified"])
        except BaseError as error:
            raise _unavailable(error) from error

    async def ping(self) -> None:
        """Raise `UnavailableError` unless the bucket is reachable and has the default pictures."""
        if await self.head(domain.DEFAULTS[-1]) is None:
            raise UnavailableError("the default pictures are not stored yet")


def _metadata(key: str, result: Any) -> ObjectMetadata:
    meta = result.meta
    return ObjectMetadata(
        key=key,
        media_type=str(result.attributes.get("Content-Type") or "application/octet-stream"),
        size=meta["size"],
        etag=(meta["e_tag"] or "").strip('"'),
        modified=meta["last_modified"],
    )


async def _chunks(result: Any) -> AsyncIterator[bytes]:
    async for chunk in result.stream(min_chunk_size=CHUNK_BYTES):
        yield bytes(chunk)


def _unavailable(error: Exception) -> UnavailableError:
    untrusted = _UNTRUSTED.search(str(error))
    reason = f"its certificate is not trusted ({untrusted[1]}): " if untrusted else ""
    log.warning("object store unavailable", error=f"{reason}{error!r}"[:500])
    return UnavailableError("pictures are not available right now")
