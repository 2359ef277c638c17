"""Reading, searching and editing user profiles and avatars."""

import dataclasses
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

import msgspec
from msgspec.structs import replace

from services.contracts import phishing, texts
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    UnauthenticatedError,
)
from services.contracts.messages import UserProfile, UserUpdated
from services.contracts.pictures import current_picture_url
from services.contracts.roles import MEMBER
from services.kit import audit
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.pictures import OwnedPicture, Pictures
from services.kit.runtime.clock import utc_now
from services.kit.storage.ports import Intents, Outbox, Restrictions, Transaction
from services.users import domain
from services.users.application.models import AVATAR
from services.users.application.ports import Accounts, Users
from services.users.domain import User


class Change(msgspec.Struct, frozen=True):
    """New values for all editable account and profile fields. ``None`` clears a field."""

    dark_mode: bool
    language: str
    name: str
    gender: str | None = None
    birth_date: datetime | None = None
    interests: list[str] | None = None
    bio: str | None = None
    contacts: list[str] | None = None


class PublicUrls(msgspec.Struct, frozen=True):
    """Builds the public URLs of avatars and deletion receipts."""

    media: str
    users: str

    def avatar(self, user: User) -> str:
        """Return the URL of a user's avatar, or of the default avatar."""
        stored = user.profile.avatar
        return (
            current_picture_url(self.media, stored) if stored else f"{self.media}/users/default.png"
        )

    def public_profile(self, user: User) -> dict[str, object]:
        """Return the fields of the ``user.created`` and ``user.updated`` messages for a user."""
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
        """Return the URL of a deletion receipt."""
        return f"{self.users}/receipts/{receipt_id}"


@dataclass(frozen=True, kw_only=True)
class ProfileUseCases:
    """Reads, searches and updates user profiles."""

    users: Users
    pictures: Pictures
    outbox: Outbox
    intents: Intents
    transaction: Transaction
    urls: PublicUrls
    restrictions: Restrictions

    @cached_property
    def avatar(self) -> OwnedPicture[User]:
        """The helper that updates an avatar in the media service and the profile consistently."""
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
            NotFoundError: the user does not exist.
        """
        user = await self.users.get(user_id)
        if user is None:
            raise NotFoundError("no such user")
        return user

    async def get_by_id_or_handle(self, reference: str, visitor: Identity | None = None) -> User:
        """Return a user by ID, or an organization by ``@handle``.

        Raises:
            NotFoundError: the user does not exist, or is hidden from the visitor.
        """
        user = await find_by_id_or_handle(self.users, reference)
        visitor_id = visitor.user_id if visitor else None
        if user is None or (self.is_hidden(user) and visitor_id != user.id):
            raise NotFoundError("no such user")
        return user

    def is_hidden(self, user: User) -> bool:
        """Return whether only the account itself and its team may see a profile."""
        return user.deletion is not None or user.id in self.restrictions.active.hidden_users

    async def search(self, prefix: str, role: str | None, window: Window) -> Page[User]:
        """Return users whose username or name starts with `prefix`, ignoring case and accents."""
        if role is not None and role not in domain.ROLES:
            raise InvalidError(f"role: expected one of {', '.join(domain.ROLES)}", field="role")
        folded_prefix = texts.folded(domain.line("prefix", prefix, domain.MAX_NAME))
        if prefix.strip() and not folded_prefix:
            return Page([], window, has_more=False)
        hidden_ids = self.restrictions.active.hidden_users
        return await self.users.search(folded_prefix, role, window, hidden_ids)

    async def update(self, caller: Identity, user_id: str, change: Change) -> None:
        """Replace all editable fields of the caller's account and profile.

        Raises:
            ForbiddenError: the account is not the caller's.
            NotFoundError: the user does not exist.
            InvalidError: a value is invalid.
        """
        caller.check_self(user_id)

        def edited(user: User) -> User:
            account = replace(
                user.account,
                dark_mode=change.dark_mode,
                language=domain.supported_language(change.language),
                gender=domain.gender(change.gender) if user.role == MEMBER else None,
                birth_date=_valid_birth_date(change) if user.role == MEMBER else None,
                interests=domain.interests(change.interests),
            )
            name = texts.line("name", change.name, domain.MAX_NAME)
            phishing.check_name("name", name, current=user.profile.name, roles=caller.roles)
            profile = replace(
                user.profile,
                name=name,
                bio=domain.bio(change.bio),
                contacts=domain.contacts(change.contacts, user.role),
            )
            return user.changed(account=account, profile=profile)

        async def work() -> None:
            await self._save(edited(await self.get(user_id)))
            await audit.record_team_action(self.outbox, caller, "profile.update", user_id)

        await self.transaction(work)

    async def _save(self, user: User) -> None:
        """Store a user and add ``user.updated`` to the outbox, in the current transaction."""
        await self.users.replace(user)
        updated = msgspec.convert(self.urls.public_profile(user), UserUpdated)
        await self.outbox.append(updated, key=user.id, version=user.version)

    async def _save_avatar(self, user: User, avatar: str | None) -> None:
        await self._save(user.with_avatar(avatar))

    def _audited_avatar(self, caller: Identity) -> OwnedPicture[User]:
        """Return an avatar helper that audits a team member's change in the same transaction."""

        async def save(user: User, avatar: str | None) -> None:
            await self._save_avatar(user, avatar)
            action = "avatar.delete" if avatar is None else "avatar.update"
            await audit.record_team_action(self.outbox, caller, action, user.id)

        return dataclasses.replace(self.avatar, save=save)

    async def set_avatar(self, caller: Identity, user_id: str, content: bytes | None) -> str:
        """Set the caller's avatar and return its URL. ``None`` restores the default avatar.

        Raises:
            InvalidError: the content is not a valid image.
            UnavailableError: the media service could not store the picture.
            ForbiddenError: the account is not the caller's.
            NotFoundError: the user does not exist.
        """
        caller.check_self(user_id)
        if content is not None:
            return await self._audited_avatar(caller).replace(user_id, content, self.get)
        await self._audited_avatar(caller).remove(user_id, self.get)
        return self.urls.avatar(await self.get(user_id))

    async def remove_avatar(self, caller: Identity, user_id: str) -> None:
        """Delete the caller's avatar, restoring the default."""
        caller.check_self(user_id)
        await self._audited_avatar(caller).remove(user_id, self.get)


async def find_by_id_or_handle(users: Users, reference: str) -> User | None:
    """Return the user with an ID or ``@handle``, even if the profile is hidden."""
    if reference.startswith(domain.HANDLE_PREFIX):
        return await users.find_by_handle(reference.removeprefix(domain.HANDLE_PREFIX).lower())
    return await users.get(reference)


async def check_session(accounts: Accounts, caller: Identity) -> None:
    """Check with Keycloak that the caller's login session is still active.

    An access token remains valid for a while after a sign-out or password change. That is not
    acceptable for account deletion and data export.

    Raises:
        UnauthenticatedError: the session is no longer active.
        UnavailableError: Keycloak is unreachable.
    """
    if not await accounts.has_session(caller.subject, caller.session):
        raise UnauthenticatedError("this session has ended; sign in again")


def _valid_birth_date(change: Change) -> datetime | None:
    birth_date = change.birth_date
    return None if birth_date is None else texts.birth_date("birthDate", birth_date, utc_now())
