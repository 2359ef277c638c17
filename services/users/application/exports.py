"""Everything that all services keep of one person, as one archive, whole or not at all."""

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import Protocol
from weakref import WeakValueDictionary

from services.contracts.errors import NotFoundError, TooManyRequestsError, UnavailableError
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import instant_text
from services.users.application.ports import Accounts, Users
from services.users.application.profiles import check_session

# Together less than the gateway waits for.
WAIT_SECONDS = 5.0
MAKE_SECONDS = 23.0
MAX_CONCURRENT = 2
MAX_FILES = 5_000
KEPT_BY_KEYCLOAK = {
    "sign-in": "Your account at the sign-in service (Keycloak).",
    "credentials": "What you sign in with, by kind and date; the secrets themselves are left "
    "out: of your password only a hash is kept.",
    "sessions": "Where you are signed in, and since when.",
    "consents": "What you allowed other applications.",
    "linked accounts": "Accounts elsewhere that you sign in with.",
}


class Archive(Protocol):
    """An archive under construction."""

    size: int

    async def document(self, service: str, lines: AsyncIterator[ExportLine]) -> list[File]:
        """Add what a service tells as one document, and return the files it names."""
        ...

    async def picture(self, file: File, content: AsyncIterator[bytes] | None) -> None:
        """Add a picture, or note that it is not there."""
        ...

    def finish(self, user_id: str) -> None:
        """Add what says what is in it; nothing can be added any more."""
        ...

    def content(self) -> AsyncIterator[bytes]:
        """Return the bytes, and forget them once they are read."""
        ...

    def close(self) -> None:
        """Forget it."""
        ...


class Peers(Protocol):
    """The other services; raise `UnavailableError` when one does not tell everything."""

    @property
    def names(self) -> Sequence[str]:
        """Which there are."""
        ...

    def lines(self, name: str, user_id: str) -> AsyncIterator[ExportLine]:
        """Return what a service keeps of a person."""
        ...

    def picture(self, key: str) -> AbstractAsyncContextManager[AsyncIterator[bytes] | None]:
        """Open a picture; ``None`` where there is none."""
        ...


class Exports:
    """The use case, on ports."""

    def __init__(
        self, *, users: Users, accounts: Accounts, peers: Peers, archive: Callable[[], Archive]
    ) -> None:
        self._users = users
        self._accounts = accounts
        self._peers = peers
        self._archive = archive
        self._under_way: set[str] = set()
        self._unread: WeakValueDictionary[str, Archive] = WeakValueDictionary()
        self._turns = asyncio.Semaphore(MAX_CONCURRENT)

    async def make(self, caller: Identity, user_id: str) -> Archive:
        """Return the finished archive of somebody's own data.

        Raises:
            ForbiddenError: not the caller's own.
            NotFoundError: no such user.
            UnauthenticatedError: the caller's session has ended.
            UnavailableError: a service did not tell everything in time, or it was not the caller's
                turn in time.
            TooManyRequestsError: theirs is being made already.
        """
        caller.check_self(user_id)
        if await self._users.get(user_id) is None:
            raise NotFoundError("no such user")
        await check_session(self._accounts, caller)
        async with self._turn(user_id):
            # Downloads that stall or broke off must not add up to all the room that there is.
            if earlier := self._unread.get(user_id):
                earlier.close()
            archive = self._unread[user_id] = self._archive()
            try:
                async with asyncio.timeout(MAKE_SECONDS):
                    await self._fill(archive, user_id)
            except TimeoutError as error:
                archive.close()
                raise UnavailableError("the export took too long; try again later") from error
            except BaseException:
                archive.close()
                raise
            return archive

    @asynccontextmanager
    async def _turn(self, user_id: str) -> AsyncIterator[None]:
        if user_id in self._under_way:
            raise TooManyRequestsError(
                "your export is being made already", retry_after=int(MAKE_SECONDS)
            )
        self._under_way.add(user_id)
        try:
            await self._wait()
            try:
                yield
            finally:
                self._turns.release()
        finally:
            self._under_way.discard(user_id)

    async def _wait(self) -> None:
        try:
            async with asyncio.timeout(WAIT_SECONDS):
                await self._turns.acquire()
        except TimeoutError as error:
            message = "others' exports are being made right now; try again in a moment"
            raise UnavailableError(message) from error

    async def _fill(self, archive: Archive, user_id: str) -> None:
        files = await archive.document("users", self.export(user_id))
        for name in self._peers.names:
            files += await archive.document(name, self._peers.lines(name, user_id))
            if len(files) > MAX_FILES:
                raise UnavailableError("more pictures than fit", code="export-too-large")
        for file in {file.key: file for file in files}.values():
            async with self._peers.picture(file.key) as content:
                await archive.picture(file, content)
        archive.finish(user_id)

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Return what users keep of a person."""
        yield Section(name="account", about="Your account and your public profile.")
        user = await self._users.get(user_id)
        if user is not None:
            account = user.account
            profile = user.profile
            born = account.birth_date
            yield Item(
                {
                    "id": user.id,
                    "role": user.role,
                    "username": account.username,
                    "email": account.email,
                    "darkMode": account.dark_mode,
                    "language": account.language,
                    "gender": account.gender,
                    "birthDate": None if born is None else instant_text(born),
                    "interests": account.interests,
                    "name": profile.name,
                    "bio": profile.bio,
                    "contacts": profile.contacts,
                    "avatar": profile.avatar,
                }
            )
        known = await self._accounts.by_user_id(user_id)
        kept = {} if known is None else await self._accounts.kept(known.subject)
        for name, about in KEPT_BY_KEYCLOAK.items():
            yield Section(name=name, about=about)
            for fields in kept.get(name, ()):
                yield Item(dict(fields))
