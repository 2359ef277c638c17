"""Pictures that belong to aggregates: the media service's client, and the saga that changes one."""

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

# Media checks a picture in a process apart, where it may have to wait for its turn.
CALL_SECONDS = 15.0
# What media calls a picture: our clients know it by the name of our form's field.
MEDIA_FIELD = "file: "


class Picture(NamedTuple):
    """A picture's bytes, at most `MAX_PICTURE_BYTES` or so, and their media type."""

    content: bytes
    media_type: str


class Pictures(Protocol):
    """Where the pictures of one kind of aggregate are kept, one for each id."""

    def address(self, owner_id: str) -> str:
        """Return where everybody sees an aggregate's own picture."""
        ...

    async def version(self, owner_id: str) -> str | None:
        """Return what tells a picture from another, ``None`` where the default one is shown."""
        ...

    async def put(self, owner_id: str, content: bytes) -> None:
        """Store a picture in place of the one before."""
        ...

    async def remove(self, owner_id: str) -> None:
        """Remove a picture; one that is gone is fine."""
        ...

    async def content(self, owner_id: str) -> "Picture | None":
        """Return a picture itself, ``None`` where there is none."""
        ...


class MediaClient:
    """`Pictures` at the media service, written to with our own token.

    Args:
        owners: the kind of aggregate, as media calls it: ``users`` or ``events``.
        base: media's address inside the cluster.
        public: its address for everybody.
        tokens: our own token.
        client: HTTP client.
    """

    def __init__(
        self, owners: str, base: str, public: str, tokens: ServiceTokens, client: httpx.AsyncClient
    ) -> None:
        self._owners = owners
        self._name = pictures.NAMES[owners]
        self._base = base.rstrip("/")
        self._public = public
        self._tokens = tokens
        self._client = client

    def address(self, owner_id: str) -> str:
        """Return where everybody sees an aggregate's own picture."""
        return f"{self._public}/{self._path(owner_id)}"

    def _path(self, owner_id: str) -> str:
        return f"{self._owners}/{owner_id}/{self._name}.jpg"

    async def version(self, owner_id: str) -> str | None:
        """Return the picture's ETag, ``None`` where there is none.

        Raises:
            UnavailableError: media does not answer.
        """
        response = await self._read("HEAD", owner_id)
        return None if response is None else str(response.headers["ETag"])

    async def put(self, owner_id: str, content: bytes) -> None:
        """Store a picture in place of the one before.

        Raises:
            InvalidError, TooLargeError: media refuses the picture.
            NotFoundError: its owner was deleted.
            UnavailableError: media does not answer or cannot store it.
        """
        file = {"file": (f"{self._name}.jpg", content, "application/octet-stream")}
        response = await self._send("POST", f"{self._owners}/{owner_id}", files=file)
        self._raise_for_rejection(response)
        if response.is_error:
            raise UnavailableError(f"the {self._name} could not be stored")

    def _raise_for_rejection(self, response: httpx.Response) -> None:
        """Raise media's refusal of a picture as one of our own."""
        words = f"{self._name}: {response.text.removeprefix(MEDIA_FIELD)}"
        if response.status_code == httpx.codes.BAD_REQUEST:
            raise InvalidError(words, field=self._name)
        if response.status_code == httpx.codes.REQUEST_ENTITY_TOO_LARGE:
            raise TooLargeError(words, field=self._name)
        if response.status_code == httpx.codes.NOT_FOUND:
            raise NotFoundError(f"what the {self._name} belongs to is gone")

    async def remove(self, owner_id: str) -> None:
        """Remove a picture; one that is gone is fine.

        Raises:
            UnavailableError: media does not answer or cannot remove it.
        """
        response = await self._send("DELETE", self._path(owner_id))
        if response.is_error and response.status_code != httpx.codes.NOT_FOUND:
            raise UnavailableError(f"the {self._name} could not be removed")

    async def content(self, owner_id: str) -> Picture | None:
        """Return a picture itself, ``None`` where there is none.

        Raises:
            UnavailableError: media does not answer.
        """
        response = await self._read("GET", owner_id)
        if response is None:
            return None
        return Picture(response.content, response.headers["Content-Type"])

    async def _read(self, method: str, owner_id: str) -> httpx.Response | None:
        """Return the answer about a picture itself, never a default one; ``None`` without one."""
        response = await self._send(method, f"internal/pictures/{self._path(owner_id)}")
        if response.status_code == httpx.codes.NOT_FOUND:
            return None
        if response.is_error:
            raise UnavailableError(f"{self._name}s are not available right now")
        return response

    async def _send(self, method: str, path: str, **options: Any) -> httpx.Response:
        url = f"{self._base}/{path}"
        try:
            return await self._client.request(
                method, url, auth=self._tokens, timeout=CALL_SECONDS, **options
            )
        except httpx.HTTPError as error:
            raise UnavailableError(f"{self._name}s are not available right now") from error


@dataclass(frozen=True)
class OwnedPicture(Generic[T]):
    """An aggregate's picture and its address agree, whatever step a crash comes after.

    A saga over media and the database: an intent is stored before the first write and ends with the
    last; `recover` finishes what a crash left. Changes of one picture wait for each other, so that
    the last one wins in both places.

    Args:
        kind: of its intents, and what errors call the picture.
        kept: where the pictures are.
        find: returns an aggregate, ``None`` where there is none.
        address_of: returns the address that an aggregate has, ``None`` for the default picture.
        save: stores an aggregate with such an address and appends its message; it is called inside
            a transaction.
    """

    kind: str
    kept: Pictures
    intents: Intents
    transaction: Transaction
    find: Callable[[str], Awaitable[T | None]]
    address_of: Callable[[T], str | None]
    save: Callable[[T, str | None], Awaitable[None]]

    async def store_first(self, owner_id: str, content: bytes) -> str:
        """Store the picture of an aggregate that is about to be stored, and return its address.

        The transaction that stores the aggregate with this address calls `finish`. Without either,
        the picture is adopted or removed later.

        Raises:
            InvalidError, TooLargeError: not a picture; nothing is left to be done.
            UnavailableError: it could not be stored in time, but may yet arrive.
        """
        await self.intents.open(self.kind, owner_id, before=None)
        try:
            await self.kept.put(owner_id, content)
        except (InvalidError, TooLargeError):
            await self.intents.close(self.kind, owner_id)
            raise
        return self.kept.address(owner_id)

    async def finish(self, owner_id: str) -> None:
        """End a change; inside the transaction that stores the picture's address.

        Raises:
            UnavailableError: it took so long that it was recovered as if its process had died.
        """
        if not await self.intents.close(self.kind, owner_id):
            raise UnavailableError(f"storing the {self.kind} took too long")

    async def replace(
        self, owner_id: str, content: bytes, get: Callable[[str], Awaitable[T]]
    ) -> str:
        """Store another picture and return its address.

        Args:
            owner_id: whose it is.
            content: the picture.
            get: returns the aggregate, and raises unless the caller may change it.

        Raises:
            InvalidError, TooLargeError: not a picture.
            UnavailableError: it could not be stored; nothing changed.
        """
        address = self.kept.address(owner_id)

        async def work() -> None:
            await self.save(await get(owner_id), address)
            await self.finish(owner_id)

        async with self.intents.hold(self.kind, owner_id):
            await get(owner_id)
            before = await self.kept.version(owner_id)
            await self.intents.open(self.kind, owner_id, before=before)
            await self.kept.put(owner_id, content)
            await self.transaction(work)
        return address

    async def remove(self, owner_id: str, get: Callable[[str], Awaitable[T]]) -> None:
        """Go back to the default picture; the other is removed now, or later if media is away.

        Args:
            owner_id: whose it is.
            get: returns the aggregate, and raises unless the caller may change it.
        """
        async with self.intents.hold(self.kind, owner_id):
            address = self.address_of(await get(owner_id))
            # An open intent may stand for a picture that is stored and not yet referred to.
            if address is not None or await self.intents.exists(self.kind, owner_id):
                await self._drop(owner_id, get)

    async def _drop(self, owner_id: str, get: Callable[[str], Awaitable[T]]) -> None:
        async def work() -> None:
            await self.intents.open(self.kind, owner_id)  # refused while one is being recovered
            # Anew: with the version that a failed upload noted, recovery would adopt its picture.
            await self.intents.close(self.kind, owner_id)
            await self.intents.open(self.kind, owner_id)
            owner = await get(owner_id)
            if self.address_of(owner) is not None:  # else an earlier try got as far as that
                await self.save(owner, None)

        await self.transaction(work)
        with suppress(UnavailableError):
            await self.kept.remove(owner_id)
            await self.intents.close(self.kind, owner_id)

    async def recover(self, owner_id: str, intent_data: Mapping[str, Any]) -> None:
        """Recover a cut-off change: adopt a stored picture, remove one that nothing refers to."""
        owner = await self.find(owner_id)
        shown = await self.kept.version(owner_id)
        arrived = "before" in intent_data and shown not in {None, intent_data["before"]}
        if owner is not None and arrived:
            await self._adopt(owner_id)
        elif shown is not None and (owner is None or self.address_of(owner) is None):
            await self.kept.remove(owner_id)

    async def _adopt(self, owner_id: str) -> None:
        async def work() -> None:
            owner = await self.find(owner_id)
            if owner is not None:
                await self.save(owner, self.kept.address(owner_id))
                await self.intents.close(self.kind, owner_id)

        await self.transaction(work)
