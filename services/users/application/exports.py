"""Collects a user's personal data from all services into one archive. No partial exports."""

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import Protocol
from weakref import WeakValueDictionary

from services.contracts.errors import NotFoundError, TooManyRequestsError, UnavailableError
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.kit.audit import ReadAudit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import instant_text
from services.users.application.ports import Accounts, ModerationData, Users
from services.users.application.profiles import check_session

# The sum of these two timeouts must stay below the gateway's response timeout.
WAIT_SECONDS = 5.0
BUILD_SECONDS = 23.0
MAX_CONCURRENT = 2
MAX_FILES = 5_000
KEYCLOAK_SECTIONS = {
    "sign-in": "Your sign-in account (Keycloak).",
    "credentials": "Your sign-in methods and when you added them. "
    "Passwords and other secrets are not included.",
    "sessions": "Your active sessions.",
    "consents": "Permissions you granted to other applications.",
    "linked accounts": "External accounts you use to sign in.",
}


class Archive(Protocol):
    """A data export archive that is being written."""

    size: int

    async def document(self, service: str, lines: AsyncIterator[ExportLine]) -> list[File]:
        """Add one service's personal data to the archive, and return the pictures it references."""
        ...

    async def picture(self, file: File, content: AsyncIterator[bytes] | None) -> None:
        """Add a picture to the archive, or record it as missing if `content` is ``None``."""
        ...

    def finish(self, user_id: str) -> None:
        """Write the manifest and finalize the archive."""
        ...

    def content(self) -> AsyncIterator[bytes]:
        """Stream the archive, then delete it."""
        ...

    def close(self) -> None:
        """Delete the archive."""
        ...


class Peers(Protocol):
    """The other services that hold personal data. Failures raise `UnavailableError`."""

    @property
    def names(self) -> Sequence[str]:
        """The names of the services to export from."""
        ...

    def lines(self, name: str, user_id: str) -> AsyncIterator[ExportLine]:
        """Stream the personal data that a service stores about a user."""
        ...

    def picture(self, key: str) -> AbstractAsyncContextManager[AsyncIterator[bytes] | None]:
        """Open a picture as a byte stream, or yield ``None`` if it does not exist."""
        ...


class TeamExport(Protocol):
    """The source of a user's team data."""

    def export(self, user_id: str, verified_email: str | None) -> AsyncIterator[ExportLine]:
        """Yield a user's memberships, team and invitations."""
        ...


class SecurityExport(Protocol):
    """The source of a user's security notices, sign-in records or API keys."""

    def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield one section with its items."""
        ...


class Exports:
    """Builds personal data exports, with a limit on how many run concurrently."""

    def __init__(
        self,
        *,
        users: Users,
        accounts: Accounts,
        teams: TeamExport,
        security: Sequence[SecurityExport],
        moderation: ModerationData,
        peers: Peers,
        archive: Callable[[], Archive],
        read_audit: ReadAudit,
    ) -> None:
        self._users = users
        self._accounts = accounts
        self._teams = teams
        self._security = security
        self._moderation = moderation
        self._peers = peers
        self._archive = archive
        self._read_audit = read_audit
        self._running: set[str] = set()
        self._unread: WeakValueDictionary[str, Archive] = WeakValueDictionary()
        self._slots = asyncio.Semaphore(MAX_CONCURRENT)

    async def create_archive(self, caller: Identity, user_id: str) -> Archive:
        """Build an archive of the caller's personal data.

        Raises:
            ForbiddenError: the account is not the caller's.
            NotFoundError: the user does not exist.
            UnauthenticatedError: the caller's session is no longer active.
            UnavailableError: a service failed or timed out, or no export slot became free.
            TooManyRequestsError: an export for this user is already running.
        """
        caller.check_self(user_id)
        if await self._users.get(user_id) is None:
            raise NotFoundError("no such user")
        await check_session(self._accounts, caller)
        async with self._slot(user_id):
            await self._read_audit.record_bulk_export(caller, "organization.export-data", user_id)
            # Delete the user's previous archive, so that abandoned downloads cannot fill the disk.
            if earlier := self._unread.get(user_id):
                earlier.close()
            archive = self._unread[user_id] = self._archive()
            try:
                async with asyncio.timeout(BUILD_SECONDS):
                    await self._fill(archive, user_id)
            except TimeoutError as error:
                archive.close()
                raise UnavailableError("the export took too long; try again later") from error
            except BaseException:
                archive.close()
                raise
            return archive

    @asynccontextmanager
    async def _slot(self, user_id: str) -> AsyncIterator[None]:
        if user_id in self._running:
            raise TooManyRequestsError(
                "your export is already in progress", retry_after=int(BUILD_SECONDS)
            )
        self._running.add(user_id)
        try:
            await self._acquire_slot()
            try:
                yield
            finally:
                self._slots.release()
        finally:
            self._running.discard(user_id)

    async def _acquire_slot(self) -> None:
        try:
            async with asyncio.timeout(WAIT_SECONDS):
                await self._slots.acquire()
        except TimeoutError as error:
            message = "too many exports are in progress; try again in a moment"
            raise UnavailableError(message) from error

    async def _fill(self, archive: Archive, user_id: str) -> None:
        files = await archive.document("users", self.export(user_id))
        for name in self._peers.names:
            files += await archive.document(name, self._peers.lines(name, user_id))
            if len(files) > MAX_FILES:
                raise UnavailableError("too many pictures to export", code="export-too-large")
        for file in {file.key: file for file in files}.values():
            async with self._peers.picture(file.key) as content:
                await archive.picture(file, content)
        archive.finish(user_id)

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the personal data that the users service and Keycloak store about a user."""
        yield Section(name="account", about="Your account and your public profile.")
        user = await self._users.get(user_id)
        if user is not None:
            account = user.account
            profile = user.profile
            birth_date = account.birth_date
            yield Item(
                {
                    "id": user.id,
                    "role": user.role,
                    "username": account.username,
                    "handle": user.handle,
                    "email": account.email,
                    "darkMode": account.dark_mode,
                    "language": account.language,
                    "gender": account.gender,
                    "birthDate": None if birth_date is None else instant_text(birth_date),
                    "interests": account.interests,
                    "name": profile.name,
                    "bio": profile.bio,
                    "contacts": profile.contacts,
                    "avatar": profile.avatar,
                }
            )
        record = await self._accounts.find_by_user_id(user_id)
        keycloak_data = {} if record is None else await self._accounts.export(record.subject)
        for name, about in KEYCLOAK_SECTIONS.items():
            yield Section(name=name, about=about)
            for fields in keycloak_data.get(name, ()):
                yield Item(dict(fields))
        verified_email = record.email if record and record.is_verified else None
        async for line in self._teams.export(user_id, verified_email):
            yield line
        for source in self._security:
            async for line in source.export(user_id):
                yield line
        if user is not None:
            async for line in self._moderation.export(user_id):
                yield line
