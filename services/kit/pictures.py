"""The media service client, and the saga that changes an avatar, poster or chat picture."""

from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Generic, NamedTuple, Protocol, TypeVar

import httpx

from services.contracts import pictures
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    TooLargeError,
    UnavailableError,
)
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.storage.ports import Intents, Transaction

T = TypeVar("T")

# The timeout is long because uploads may queue for the media service's image workers.
CALL_SECONDS = 15.0
# The prefix of media service errors. It is replaced with the field name that our client used.
MEDIA_FIELD = "file: "


class Picture(NamedTuple):
    """A picture's content and media type."""

    content: bytes
    media_type: str


class Pictures(Protocol):
    """Stores one picture per owner. An owner is a user, an event or a chat message."""

    def address(self, owner_id: str) -> str:
        """Return the public URL of an owner's picture."""
        ...

    async def version(self, owner_id: str) -> str | None:
        """Return the picture's version, or ``None`` if the owner has no uploaded picture."""
        ...

    async def put(self, owner_id: str, content: bytes) -> None:
        """Store an owner's picture, replacing any existing one."""
        ...

    async def remove(self, owner_id: str) -> None:
        """Delete an owner's picture if it exists."""
        ...

    async def content(self, owner_id: str) -> "Picture | None":
        """Return an owner's picture, or ``None`` if there is none."""
        ...


class MediaClient:
    """Implements `Pictures` by calling the media service.

    Args:
        owner_type: ``users``, ``events`` or ``messages``.
        internal_url: Cluster-internal URL of the media service.
        public_url: Public URL of the media service.
        tokens: Authenticates requests as this service.
        client: HTTP client.
    """

    def __init__(
        self,
        owner_type: str,
        internal_url: str,
        public_url: str,
        tokens: ServiceTokens,
        client: httpx.AsyncClient,
    ) -> None:
        self._owner_type = owner_type
        self._name = pictures.NAMES[owner_type]
        self._internal_url = internal_url.rstrip("/")
        self._public_url = public_url
        self._tokens = tokens
        self._client = client

    def address(self, owner_id: str) -> str:
        """Return the public URL of an owner's picture."""
        return f"{self._public_url}/{self._path(owner_id)}"

    def _path(self, owner_id: str) -> str:
        return f"{self._owner_type}/{owner_id}/{self._name}.jpg"

    async def version(self, owner_id: str) -> str | None:
        """Return the picture's ETag, or ``None`` if the owner has no picture.

        Raises:
            UnavailableError: The media service is unavailable.
        """
        response = await self._read("HEAD", owner_id)
        return None if response is None else str(response.headers["ETag"])

    async def put(self, owner_id: str, content: bytes) -> None:
        """Upload an owner's picture, replacing any existing one.

        Raises:
            InvalidError, TooLargeError: The media service rejected the picture.
            NotFoundError: The owner was deleted.
            UnavailableError: The media service is unavailable or could not store the picture.
        """
        file = {"file": (f"{self._name}.jpg", content, "application/octet-stream")}
        response = await self._send("POST", f"{self._owner_type}/{owner_id}", files=file)
        self._raise_for_rejection(response)
        if response.is_error:
            raise UnavailableError(f"the {self._name} could not be stored")

    def _raise_for_rejection(self, response: httpx.Response) -> None:
        """Raise the matching application error if the media service rejected an upload."""
        message = f"{self._name}: {response.text.removeprefix(MEDIA_FIELD)}"
        if response.status_code == httpx.codes.BAD_REQUEST:
            raise InvalidError(message, field=self._name)
        if response.status_code == httpx.codes.REQUEST_ENTITY_TOO_LARGE:
            raise TooLargeError(message, field=self._name)
        if response.status_code == httpx.codes.NOT_FOUND:
            raise NotFoundError(f"the owner of the {self._name} was deleted")

    async def remove(self, owner_id: str) -> None:
        """Delete an owner's picture if it exists.

        Raises:
            UnavailableError: The media service is unavailable or could not delete the picture.
        """
        response = await self._send("DELETE", self._path(owner_id))
        if response.is_error and response.status_code != httpx.codes.NOT_FOUND:
            raise UnavailableError(f"the {self._name} could not be removed")

    async def content(self, owner_id: str) -> Picture | None:
        """Download an owner's picture, or return ``None`` if there is none.

        Raises:
            UnavailableError: The media service is unavailable.
        """
        response = await self._read("GET", owner_id)
        if response is None:
            return None
        return Picture(response.content, response.headers["Content-Type"])

    async def _read(self, method: str, owner_id: str) -> httpx.Response | None:
        """Request an uploaded picture without the default fallback. Return ``None`` on 404."""
        response = await self._send(method, f"internal/pictures/{self._path(owner_id)}")
        if response.status_code == httpx.codes.NOT_FOUND:
            return None
        if response.is_error:
            raise UnavailableError(f"{self._name}s are not available right now")
        return response

    async def _send(self, method: str, path: str, **options: Any) -> httpx.Response:
        url = f"{self._internal_url}/{path}"
        try:
            return await self._client.request(
                method, url, auth=self._tokens, timeout=CALL_SECONDS, **options
            )
        except httpx.HTTPError as error:
            raise UnavailableError(f"{self._name}s are not available right now") from error


@dataclass(frozen=True)
class OwnedPicture(Generic[T]):
    """A saga that keeps a picture in the media service consistent with its URL in the database.

    A recovery record (intent) exists from the first write to the last. `recover` completes a
    change that a crash interrupted. Changes to one picture are serialized, so the same change wins
    in both systems.

    Args:
        kind: The intent kind, also used as the picture's name in error messages.
        pictures: The picture store.
        intents: Records changes in progress.
        transaction: Runs the database writes.
        find: Loads an owner, or returns ``None`` if it does not exist.
        address_of: Returns an owner's picture URL, or ``None`` for the default picture.
        save: Saves an owner with a new picture URL and appends its outbox message. Called inside a
            transaction.
    """

    kind: str
    pictures: Pictures
    intents: Intents
    transaction: Transaction
    find: Callable[[str], Awaitable[T | None]]
    address_of: Callable[[T], str | None]
    save: Callable[[T, str | None], Awaitable[None]]

    async def upload_for_new_owner(self, owner_id: str, content: bytes) -> str:
        """Upload the picture of an owner that is not saved yet, and return the picture's URL.

        The transaction that saves the owner must call `finish`. Otherwise recovery later attaches
        or deletes the picture.

        Raises:
            InvalidError, TooLargeError: The picture was rejected. No cleanup is needed.
            NotFoundError: The media service has recorded the owner as deleted.
            UnavailableError: The upload failed or timed out, but may still complete.
        """
        await self.intents.open(self.kind, owner_id, before=None)
        try:
            await self.pictures.put(owner_id, content)
        except (InvalidError, TooLargeError):
            await self.intents.close(self.kind, owner_id)
            raise
        return self.pictures.address(owner_id)

    async def finish(self, owner_id: str) -> None:
        """Mark a picture change as complete. Call this in the transaction that saves the URL.

        Raises:
            UnavailableError: The change took so long that crash recovery has taken it over.
        """
        if not await self.intents.close(self.kind, owner_id):
            raise UnavailableError(f"storing the {self.kind} took too long")

    async def replace(
        self, owner_id: str, content: bytes, get: Callable[[str], Awaitable[T]]
    ) -> str:
        """Replace an owner's picture and return the picture's URL.

        Args:
            owner_id: The owner's ID.
            content: The new picture.
            get: Loads the owner, and raises if the caller may not modify it.

        Raises:
            InvalidError, TooLargeError: The picture was rejected.
            NotFoundError: The owner was deleted.
            UnavailableError: The picture could not be stored, or another change is blocking it.
        """
        url = self.pictures.address(owner_id)

        async def work() -> None:
            await self.save(await get(owner_id), url)
            await self.finish(owner_id)

        async with self.intents.hold(self.kind, owner_id):
            await get(owner_id)
            before = await self.pictures.version(owner_id)
            await self.intents.open(self.kind, owner_id, before=before)
            await self.pictures.put(owner_id, content)
            await self.transaction(work)
        return url

    async def remove(self, owner_id: str, get: Callable[[str], Awaitable[T]]) -> None:
        """Restore the default picture and delete the uploaded one.

        If the media service is unavailable, recovery deletes the file later.

        Args:
            owner_id: The owner's ID.
            get: Loads the owner, and raises if the caller may not modify it.
        """
        async with self.intents.hold(self.kind, owner_id):
            url = self.address_of(await get(owner_id))
            # An unfinished earlier change may have uploaded a picture without saving its URL.
            if url is not None or await self.intents.exists(self.kind, owner_id):
                await self._drop(owner_id, get)

    async def _drop(self, owner_id: str, get: Callable[[str], Awaitable[T]]) -> None:
        async def work() -> None:
            await self.intents.open(self.kind, owner_id)  # Raises while recovery is running.
            # Reset the recovery record, or recovery would restore an earlier, failed upload.
            await self.intents.close(self.kind, owner_id)
            await self.intents.open(self.kind, owner_id)
            owner = await get(owner_id)
            if self.address_of(owner) is not None:  # An earlier attempt may have cleared the URL.
                await self.save(owner, None)

        await self.transaction(work)
        with suppress(UnavailableError):
            await self.pictures.remove(owner_id)
            await self.intents.close(self.kind, owner_id)

    async def recover(self, owner_id: str, intent_data: Mapping[str, Any]) -> None:
        """Repair a picture change that a crash interrupted.

        If the upload completed, save its URL on the user, event or message that owns the picture.
        Otherwise delete the stored picture if nothing refers to it.
        """
        owner = await self.find(owner_id)
        version = await self.pictures.version(owner_id)
        was_uploaded = "before" in intent_data and version not in {None, intent_data["before"]}
        if owner is not None and was_uploaded:
            await self._attach(owner_id)
        elif version is not None and (owner is None or self.address_of(owner) is None):
            await self.pictures.remove(owner_id)

    async def _attach(self, owner_id: str) -> None:
        async def work() -> None:
            owner = await self.find(owner_id)
            if owner is not None:
                await self.save(owner, self.pictures.address(owner_id))
                await self.intents.close(self.kind, owner_id)

        await self.transaction(work)
