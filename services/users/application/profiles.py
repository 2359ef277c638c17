"""Profiles and avatars; every use case survives a crash between any two steps."""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    UnauthenticatedError,
)
from services.contracts.messages import UserProfile, UserUpdated
from services.contracts.pictures import address_now
from services.contracts.roles import MEMBER
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.pictures import OwnedPicture, Pictures
from services.kit.runtime.clock import utc_now
from services.kit.storage.ports import Intents, Outbox, Transaction
from services.users import domain
from services.users.application.ports import AVATAR, Accounts, Users
from services.users.domain import User

Edit = Callable[[User], User]


class Change(msgspec.Struct, frozen=True):
    """New values of everything a user may edit; what is ``None`` becomes absent."""

    dark_mode: bool
    language: str
    name: str
    gender: str | None = None
    birth_date: datetime | None = None
    interests: list[str] | None = None
    bio: str | None = None
    contacts: list[str] | None = None


class Addresses(msgspec.Struct, frozen=True):
    """Where pictures and receipts are seen."""

    media: str
    users: str

    def avatar(self, user: User) -> str:
        """Return the address of a user's picture."""
        stored = user.profile.avatar
        return address_now(self.media, stored) if stored else f"{self.media}/users/default.png"

    def public_profile(self, user: User) -> dict[str, object]:
        """Return the public fields of a user, as its messages carry them."""
        account = user.account
        profile = user.profile
        fields: dict[str, object] = msgspec.to_builtins(
            UserProfile(
                id=user.id,
                username=account.username,
                name=profile.name,
                email=account.email,
                avatar=self.avatar(user),
                bio=profile.bio,
                interests=None if account.interests is None else list(account.interests),
                language=account.language,
                role=user.role,
            )
        )
        return fields

    def receipt(self, receipt_id: str) -> str:
        """Return the address of a deletion's receipt."""
        return f"{self.users}/receipts/{receipt_id}"


@dataclass(frozen=True, kw_only=True)
class AccountUseCases:
    """The use cases, on ports."""

    users: Users
    pictures: Pictures
    outbox: Outbox
    intents: Intents
    transaction: Transaction
    addresses: Addresses

    @cached_property
    def avatar(self) -> OwnedPicture[User]:
        """The pictures of users."""
        return OwnedPicture(
            AVATAR,
            self.pictures,
            intents=self.intents,
            transaction=self.transaction,
            find=self.users.get,
            address_of=lambda user: user.profile.avatar,
            save=self._save_avatar,
        )

    async def get(self, user_id: str) -> User:
        """Return a user.

        Raises:
            NotFoundError: there is none with that id.
        """
        user = await self.users.get(user_id)
        if user is None:
            raise NotFoundError("no such user")
        return user

    async def search(self, prefix: str, role: str | None, asked: Window) -> Page[User]:
        """Return users whose username or name starts with a text, whatever case and accents."""
        if role is not None and role not in domain.ROLES:
            raise InvalidError(f"role: expected one of {', '.join(domain.ROLES)}", field="role")
        start = texts.folded(domain.line("prefix", prefix, domain.MAX_NAME))
        if prefix.strip() and not start:
            return Page([], asked, has_more=False)
        return await self.users.search(start, role, asked)

    async def update(self, caller: Identity, user_id: str, change: Change) -> None:
        """Replace everything a user may edit.

        Raises:
            ForbiddenError, NotFoundError, InvalidError: as they say.
        """
        caller.check_self(user_id)

        def edited(user: User) -> User:
            account = replace(
                user.account,
                dark_mode=change.dark_mode,
                language=domain.spoken_language(change.language),
                gender=domain.gender(change.gender) if user.role == MEMBER else None,
                birth_date=_born(change) if user.role == MEMBER else None,
                interests=domain.interests(change.interests),
            )
            profile = replace(
                user.profile,
                name=texts.line("name", change.name, domain.MAX_NAME),
                bio=domain.bio(change.bio),
                contacts=domain.contacts(change.contacts, user.role),
            )
            return user.changed(account=account, profile=profile)

        await self._change(user_id, edited)

    async def _change(self, user_id: str, edited: Edit) -> User:
        async def work() -> User:
            user = edited(await self.get(user_id))
            await self._save(user)
            return user

        return await self.transaction(work)

    async def _save(self, user: User) -> None:
        """Store a user's new version and tell of it; inside the caller's transaction."""
        await self.users.replace(user)
        updated = msgspec.convert(self.addresses.public_profile(user), UserUpdated)
        await self.outbox.append(updated, key=user.id, version=user.version)

    async def _save_avatar(self, user: User, avatar: str | None) -> None:
        await self._save(user.with_avatar(avatar))

    async def set_avatar(self, caller: Identity, user_id: str, content: bytes | None) -> str:
        """Store a picture, or the default where there is none, and return its address.

        Raises:
            InvalidError: not a picture.
            UnavailableError: the picture could not be stored; nothing changed.
        """
        caller.check_self(user_id)
        if content is not None:
            return await self.avatar.replace(user_id, content, self.get)
        await self.avatar.remove(user_id, self.get)
        return self.addresses.avatar(await self.get(user_id))

    async def remove_avatar(self, caller: Identity, user_id: str) -> None:
        """Go back to the default picture."""
        caller.check_self(user_id)
        await self.avatar.remove(user_id, self.get)


async def check_session(accounts: Accounts, caller: Identity) -> None:
    """Check that the session which a token came from still lives.

    A token outlives its session, ended by a sign-out or a new password, by up to its lifetime: too
    long for what cannot be undone or tells everything.

    Raises:
        UnauthenticatedError: the session has ended.
        UnavailableError: Keycloak does not answer.
    """
    if not await accounts.has_session(caller.subject, caller.session):
        raise UnauthenticatedError("this session has ended; sign in again")


def _born(change: Change) -> datetime | None:
    born = change.birth_date
    return None if born is None else texts.birth_date("birthDate", born, utc_now())
