"""Fakes of the users service's ports: repositories, Keycloak, counters and other services."""

import itertools
from collections.abc import AsyncIterator, Callable, Collection, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from datetime import datetime, timedelta

import msgspec

from fakes import Clock, Database, Remote, Table
from services.contracts import texts
from services.contracts.errors import (
    InvalidError,
    UnauthenticatedError,
)
from services.contracts.messages import RetainedData
from services.contracts.personal_data import ExportLine, File, Section
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.runtime.poller import Poller
from services.users.application.models import (
    AccountRecord,
    AlreadyRegisteredError,
    Claims,
    Device,
    PasswordChange,
    ResetRequest,
    Tokens,
)
from services.users.application.receipts import Receipt, Report
from services.users.application.security.models import (
    CredentialChange,
    EmailChange,
    LoginSession,
    SecondFactor,
)
from services.users.application.team_models import Member
from services.users.application.throttle import Limit
from services.users.domain import Registration, User, sign_in_name

# Sign-in rejects control characters, so no input matches this value.
NO_PASSWORD = "\0"


class ResetRequests:
    """In-memory queue of password reset emails. Claims expire immediately."""

    def __init__(self) -> None:
        self.poller = Poller()
        self._rows: list[ResetRequest] = []
        self._ids = map(str, itertools.count())

    async def count(self) -> int:
        return len(self._rows)

    async def add(self, email: str) -> None:
        self._rows.append(ResetRequest(next(self._ids), email))

    async def claim(self) -> ResetRequest | None:
        return next(iter(self._rows), None)

    async def remove(self, request_id: str) -> None:
        self._rows = [request for request in self._rows if request.id != request_id]


class NoTeams:
    """Stands in for the team data. tests/teams covers it on MongoDB."""

    async def memberships(self, _: str) -> list[Member]:
        return []

    async def erase(self, user_id: str, email: str) -> None:
        pass

    async def members(self, _: str) -> Sequence[Member]:
        return []

    async def export(self, *_: str | None) -> AsyncIterator[ExportLine]:
        lines: list[ExportLine] = []
        for line in lines:
            yield line


class NoEmailChanges:
    """Stands in for the changes of email address. tests/security covers them on MongoDB."""

    async def of_user(self, _: str) -> Sequence[EmailChange]:
        return []

    async def is_reserved(self, names: Collection[str], *, except_for: str = "") -> bool:
        del names, except_for
        return False

    async def erase(self, user_id: str) -> None:
        pass


class NoModeration:
    """Stands in for the moderation data. tests/moderation covers it on MongoDB."""

    async def link(self, user: User) -> None:
        pass

    async def prepare_address_change(
        self, user: User, email: str, *, is_verified: bool
    ) -> list[str]:
        del user, email, is_verified
        return []

    async def unlink(self, user_id: str, case_ids: Collection[str]) -> None:
        pass

    async def erase(self, user: User) -> None:
        pass

    async def retained(self, _: str) -> list[RetainedData]:
        return []

    def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        return NoTeams().export(user_id)


class Users:
    """In-memory user repository."""

    def __init__(self, database: Database) -> None:
        self._rows: Table[User] = Table(database)
        self._password_changes: Table[PasswordChange] = Table(database)
        self._handles: Table[bool] = Table(database)

    async def get(self, user_id: str) -> User | None:
        return self._rows.get(user_id)

    async def get_many(self, user_ids: Sequence[str]) -> Mapping[str, User]:
        return {user.id: user for user in self._rows.values() if user.id in user_ids}

    async def find_by_sign_in_name(self, name: str) -> User | None:
        for user in self._rows.values():
            if name in {sign_in_name(user.account.username), sign_in_name(user.account.email)}:
                return user
        return None

    async def find_by_handle(self, handle: str) -> User | None:
        return next((user for user in self._rows.values() if user.handle == handle), None)

    async def reserve_handle(self, handle: str) -> bool:
        if handle in self._handles:
            return False
        self._handles[handle] = True
        return True

    async def insert(self, user: User) -> bool:
        if user.id in self._rows:
            return False
        self._rows[user.id] = user
        return True

    async def replace(self, user: User) -> None:
        if user.id in self._rows:
            self._rows[user.id] = user

    async def record_password_change(self, user_id: str, change: PasswordChange) -> None:
        if user_id in self._rows:
            self._password_changes[user_id] = change

    async def password_change(self, user_id: str) -> PasswordChange | None:
        return self._password_changes.get(user_id)

    async def remove(self, user_id: str) -> bool:
        self._password_changes.pop(user_id, None)
        return self._rows.pop(user_id, None) is not None

    async def search(
        self, prefix: str, role: str | None, window: Window, excluded_ids: Collection[str] = ()
    ) -> Page[User]:
        matches = [
            user
            for user in sorted(self._rows.values(), key=lambda user: user.role)
            if role in {None, user.role}
            and user.id not in excluded_ids
            and any(
                texts.folded(name).startswith(prefix)
                for name in (user.account.username, user.profile.name)
            )
        ]
        return page_from_lookahead(
            matches[window.offset : window.offset + window.limit + 1], window
        )


@dataclass
class KeycloakAccount:
    """A fake Keycloak account. ``codes`` lists its valid one-time codes, if it uses them."""

    record: AccountRecord
    password: str
    changed_at: int
    has_role: bool = False
    staff_roles: set[str] = field(default_factory=set)
    locale: str = ""
    sessions: list[str] = field(default_factory=list)
    codes: list[str] | None = None
    second_factors: list[SecondFactor] = field(default_factory=list)

    @property
    def names(self) -> set[str]:
        return {sign_in_name(self.record.username), sign_in_name(self.record.email)}


class Accounts(Remote):
    """Fake Keycloak, which also verifies the tokens it issues.

    A token has the roles and names that the account had at issue time. While ``locked`` is set,
    every sign-in fails.
    """

    def __init__(self, database: Database, clock: Callable[[], datetime]) -> None:
        super().__init__(database)
        self._clock = clock
        self._numbers = itertools.count(1)
        self._issued: dict[str, tuple[Identity, int]] = {}
        self.accounts: dict[str, KeycloakAccount] = {}
        self.role_members: dict[str, list[str]] = {}
        self.mails: list[tuple[str, str]] = []
        self.devices: list[Device | None] = []
        self.changes: list[CredentialChange] = []
        self.locked = False

    def _now(self) -> int:
        return int(self._clock().timestamp())

    def _find(self, user_id: str) -> KeycloakAccount | None:
        accounts = self.accounts.values()
        return next(
            (candidate for candidate in accounts if candidate.record.user_id == user_id), None
        )

    async def create(self, registration: Registration, user_id: str) -> str:
        await self._called()
        username = registration.username
        email = registration.email
        role = registration.role
        account = KeycloakAccount(
            AccountRecord(
                f"subject of {user_id}",
                user_id,
                username,
                email,
                role,
                is_verified=registration.is_email_verified,
            ),
            registration.password,
            self._now(),
        )
        if any(account.names & other.names for other in self.accounts.values()):
            raise AlreadyRegisteredError("the username or the e-mail address is taken")
        _check_policy(registration.password)
        self.accounts[account.record.subject] = account
        await self._wrote()
        return account.record.subject

    async def recreate(self, user: User) -> None:
        await self._called()
        account = user.account
        subject = f"subject of {user.id}"
        record = AccountRecord(subject, user.id, account.username, account.email, user.role)
        self.accounts[subject] = KeycloakAccount(record, NO_PASSWORD, 0, has_role=True)
        await self._wrote()

    async def set_email(self, subject: str, email: str) -> None:
        await self._called()
        account = self.accounts[subject]
        others = (other for other in self.accounts.values() if other is not account)
        if any(sign_in_name(email) in other.names for other in others):
            raise AlreadyRegisteredError("the username or the e-mail address is taken")
        account.record = msgspec.structs.replace(account.record, email=email, is_verified=True)
        await self._wrote()

    async def remove_password(self, subject: str) -> None:
        await self._called()
        self.accounts[subject].password = NO_PASSWORD
        await self._wrote()

    async def user_ids_with_role(self, role: str) -> list[str]:
        await self._called()
        return self.role_members.get(role, [])

    async def grant_role(self, subject: str, role: str) -> None:
        await self._called()
        account = self.accounts[subject]
        account.has_role = role == account.record.role
        await self._wrote()

    async def roles(self, subject: str) -> set[str]:
        await self._called()
        account = self.accounts[subject]
        return account.staff_roles | ({account.record.role} if account.has_role else set())

    async def find_by_user_id(self, user_id: str) -> AccountRecord | None:
        await self._called()
        account = self._find(user_id)
        return None if account is None else account.record

    async def find_by_subject(self, subject: str) -> AccountRecord | None:
        await self._called()
        return self.accounts[subject].record if subject in self.accounts else None

    async def set_locale(self, user_id: str, language: str) -> None:
        await self._called()
        account = self._find(user_id)
        if account is not None:
            account.locale = language

    async def export(self, subject: str) -> Mapping[str, Sequence[Mapping[str, object]]]:
        await self._called()
        return {"sessions": [{"id": session} for session in self.accounts[subject].sessions]}

    async def remove(self, subject: str) -> None:
        await self._called()
        self.accounts.pop(subject, None)
        await self._wrote()

    async def set_password(self, subject: str, password: str) -> None:
        await self._called()
        _check_policy(password)
        self.accounts[subject].password = password
        self.accounts[subject].changed_at = self._now()
        await self._wrote()

    async def sign_in(
        self,
        username: str,
        password: str,
        otp: str = "",
        device: Device | None = None,
        *,
        skips_passkey: bool = False,
    ) -> Tokens:
        del skips_passkey  # tests/security covers passkeys on Keycloak.
        await self._called()
        self.devices.append(device)
        name = sign_in_name(username)
        accounts = self.accounts.values()
        account = next((candidate for candidate in accounts if name in candidate.names), None)
        if account is not None and account.codes is not None and not otp:
            raise UnauthenticatedError("a code, too", code="otp-required", field="otp")
        if account is None or self.locked or password != account.password:
            raise UnauthenticatedError("wrong username or password")
        if account.codes is not None:
            if otp not in account.codes:
                raise UnauthenticatedError("wrong username or password")
            account.codes.remove(otp)
        session = f"session {next(self._numbers)}"
        account.sessions.append(session)
        return self._tokens(account, session)

    def _tokens(
        self, account: KeycloakAccount, session: str, previous_issued_at: int = 0
    ) -> Tokens:
        record = account.record
        token = f"token {next(self._numbers)}"
        claims = Claims(
            subject=record.subject,
            session=session,
            username=sign_in_name(record.username),
            email=record.email,
        )
        roles = frozenset({record.role} if account.has_role else ())
        identity = Identity(record.subject, record.user_id or None, roles, "web", 0.0, session)
        self._issued[token] = identity, self._now()
        return Tokens(token, token, 60, 600, claims, previous_issued_at)

    async def verify(self, token: str) -> Identity:
        if token not in self._issued:
            raise UnauthenticatedError("token: not a valid signature")
        return self._issued[token][0]

    async def refresh(self, token: str) -> Tokens:
        await self._called()
        identity, issued_at = self._issued.get(token, (None, 0))
        if identity is None or not await self.has_session(identity.subject, identity.session):
            raise InvalidError("refreshToken: invalid or expired", field="refreshToken")
        return self._tokens(self.accounts[identity.subject], identity.session, issued_at)

    async def sign_out(self, token: str, *, keep: str = "") -> None:
        await self._called()
        if token in self._issued and self._issued[token][0].session != keep:
            identity = self._issued[token][0]
            if await self.has_session(identity.subject, identity.session):
                self.accounts[identity.subject].sessions.remove(identity.session)

    async def password_changed_at(self, subject: str) -> int:
        await self._called()
        return self.accounts[subject].changed_at if subject in self.accounts else 0

    async def second_factors(self, subject: str) -> list[SecondFactor]:
        await self._called()
        return list(self.accounts[subject].second_factors) if subject in self.accounts else []

    async def remove_credential(self, subject: str, credential_id: str) -> None:
        await self._called()
        account = self.accounts[subject]
        account.second_factors = [
            factor for factor in account.second_factors if factor.id != credential_id
        ]
        await self._wrote()

    def authorization_url(self, *_: str | None) -> str:
        return "http://auth.test/"

    async def redeem_code(self, *_: str) -> Tokens:
        raise UnauthenticatedError("code: the fake has no sign-in page", field="code")

    async def credential_changes(self, since: datetime) -> AsyncIterator[CredentialChange]:
        await self._called()
        for change in self.changes:
            if change.occurred_at >= since:
                yield change

    async def sessions(self, subject: str) -> list[LoginSession]:
        await self._called()
        now = self._clock()
        return [
            LoginSession(id=session, ip_address="", started_at=now, used_at=now)
            for session in self.accounts[subject].sessions
        ]

    async def revoke_session(self, session: str) -> None:
        await self._called()
        for account in self.accounts.values():
            account.sessions = [active for active in account.sessions if active != session]

    async def has_session(self, subject: str, session: str) -> bool:
        await self._called()
        return subject in self.accounts and session in self.accounts[subject].sessions

    async def revoke_sessions(
        self, subject: str, *, keep: str = "", until: int | None = None
    ) -> None:
        del until  # Fake sessions have no start time.
        await self._called()
        account = self.accounts[subject]
        account.sessions = [session for session in account.sessions if session == keep]

    async def send_verification(self, subject: str) -> None:
        await self._called()
        self.mails.append(("verification", self.accounts[subject].record.email))

    async def find_subject_by_email(self, email: str) -> str | None:
        await self._called()
        for subject, candidate in self.accounts.items():
            if email == sign_in_name(candidate.record.email):
                return subject
        return None

    async def send_password_reset(self, subject: str) -> None:
        await self._called()
        self.mails.append(("reset", self.accounts[subject].record.email))
        await self._wrote()


def _check_policy(password: str) -> None:
    if len(password) < 8:
        raise InvalidError("password: at least 8 characters", field="password")


class Receipts:
    """In-memory receipt repository. It stores only the first report of each expected service."""

    def __init__(self, database: Database) -> None:
        self._rows: Table[Receipt] = Table(database)

    async def insert(self, receipt: Receipt) -> None:
        assert receipt.id not in self._rows
        self._rows[receipt.id] = receipt

    async def get(self, receipt_id: str) -> Receipt | None:
        return self._rows.get(receipt_id)

    async def add(self, subject: str, report: Report) -> None:
        for receipt in list(self._rows.values()):
            if receipt.subject == subject and report.service in receipt.waiting_for:
                reports = [*receipt.reports, report]
                self._rows[receipt.id] = msgspec.structs.replace(receipt, reports=reports)


class Counters:
    """Counters of failures and mails, and the known addresses of accounts."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._counts: dict[str, tuple[int, datetime]] = {}
        self._blocked_until: dict[str, datetime] = {}
        self.known: dict[str, str] = {}

    async def increment(self, key: str, window: timedelta) -> tuple[int, timedelta]:
        count, expires_at = self._counts.get(key, (0, self._clock()))
        if expires_at <= self._clock():
            count = 0
            expires_at = self._clock() + window
        self._counts[key] = count + 1, expires_at
        return count + 1, expires_at - self._clock()

    async def count(self, key: str) -> tuple[int, timedelta]:
        now = self._clock()
        count, expires_at = self._counts.get(key, (0, now))
        return (count, expires_at - now) if expires_at > now else (0, timedelta(0))

    async def blocked_for(self, keys: list[str]) -> timedelta:
        now = self._clock()
        return max(self._blocked_until.get(key, now) - now for key in keys)

    async def add_failure(self, limits: Mapping[str, Limit]) -> None:
        for key, limit in limits.items():
            failures, _ = await self.increment(key, limit.window)
            if failures >= limit.threshold:
                wait = min(limit.max_delay, limit.first_delay * 2 ** (failures - limit.threshold))
                self._blocked_until[key] = self._clock() + wait

    async def reset(self, key: str) -> None:
        self._counts.pop(key, None)
        self._blocked_until.pop(key, None)

    async def add_known_address(self, account: str, key: str) -> None:
        self.known[key] = account

    async def is_known_address(self, key: str) -> bool:
        return key in self.known

    async def delete_known_addresses(self, account: str) -> None:
        self.known = {key: owner for key, owner in self.known.items() if owner != account}


class Peers(Remote):
    """Fake peer services whose exports all reference the same avatar."""

    names = ("events", "media")

    async def lines(self, name: str, user_id: str) -> AsyncIterator[ExportLine]:
        await self._called()
        yield Section(name, "")
        yield File(f"users/{user_id}/avatar.jpg", "")

    @asynccontextmanager
    async def picture(self, key: str) -> AsyncIterator[AsyncIterator[bytes] | None]:
        del key
        await self._called()
        yield None


class Archive:
    """Fake export archive that records the names of its entries in order."""

    size = 0

    def __init__(self) -> None:
        self.added: list[str] = []
        self.closed = False

    async def document(self, service: str, lines: AsyncIterator[ExportLine]) -> list[File]:
        files = [line async for line in lines if isinstance(line, File)]
        self.added.append(service)
        return files

    async def picture(self, file: File, content: AsyncIterator[bytes] | None) -> None:
        del content
        self.added.append(file.key)

    def finish(self, user_id: str) -> None:
        self.added.append(f"manifest of {user_id}")

    async def content(self) -> AsyncIterator[bytes]:
        yield " ".join(self.added).encode()

    def close(self) -> None:
        self.closed = True
