"""Tests of the users service's use cases with fakes: errors, messages and crash recovery."""

import asyncio
import contextlib
import itertools
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta
from typing import Any
from unittest.mock import AsyncMock, Mock

import msgspec
import pytest

from fakes import (
    ANOTHER_PICTURE,
    INVALID_PICTURE,
    PICTURE,
    Clock,
    CrashError,
    Database,
    Intents,
    Outbox,
    Pictures,
    Restrictions,
    each_crash,
    idle,
)
from services.contracts.errors import (
    ForbiddenError,
    InvalidError,
    NotFoundError,
    TooManyRequestsError,
    UnauthenticatedError,
    UnavailableError,
)
from services.contracts.messages import UserCreated, UserErased, UserUpdated
from services.contracts.personal_data import File
from services.contracts.roles import MEMBER, ORGANIZATION, SERVICE
from services.kit.audit import ReadAudit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery
from services.kit.runtime.cancellation import cancel_and_wait
from services.users import domain, messaging
from services.users.application import exports
from services.users.application.account_deletion import AccountDeletion, ProfileDeletion
from services.users.application.api_keys.use_cases import ApiKeyUseCases
from services.users.application.audit_log import AuditEntries, AuditLog
from services.users.application.exports import MAX_CONCURRENT, Exports
from services.users.application.mail_recipients import Contacts
from services.users.application.models import AVATAR, AccountRecord, Device, Tokens
from services.users.application.moderation.adverse_actions import AdverseActions
from services.users.application.password_check_queue import MAX_CHECKS_PER_IP
from services.users.application.passwords import MAX_WAITING, PasswordUseCases
from services.users.application.ports import (
    ApiKeyStore,
    DueDeletions,
    EmailChangeStore,
    SignInRecords,
    Teams,
)
from services.users.application.profiles import Change, ProfileUseCases, PublicUrls
from services.users.application.receipts import MAX_KINDS, RECEIPT_RETENTION
from services.users.application.receipts import Receipts as ReceiptUseCases
from services.users.application.security.deletion_requests import DeletionRequests
from services.users.application.security.email_codes import EmailCodes
from services.users.application.security.email_updates import EmailUpdates
from services.users.application.security.notices import SecurityNotices
from services.users.application.security.second_factors import SecondFactors
from services.users.application.security.step_up import StepUp
from services.users.application.sign_in import SignInUseCases
from services.users.application.throttle import (
    ACCOUNT_AND_IP_LIMIT,
    MAILS_PER_IP,
    MAILS_PER_MAILBOX,
    MAILS_PER_RECIPIENT,
    Throttle,
)
from services.users.application.use_cases import UseCases
from users.fakes import (
    Accounts,
    Archive,
    Counters,
    KeycloakAccount,
    NoEmailChanges,
    NoModeration,
    NoTeams,
    Peers,
    Receipts,
    ResetRequests,
    Users,
)

PASSWORD = "a long password"
ADDRESS = "192.0.2.1"
DEVICE = Device(ADDRESS, "Firefox")
CHANGE = Change(dark_mode=True, language="it", name="Anna Rossi")


class Context:
    """The use cases of the users service, wired to fakes."""

    def __init__(self, *, verify_new_accounts: bool = True) -> None:
        self.clock = Clock()
        self.database = Database()
        self.users = Users(self.database)
        self.outbox = Outbox(self.database)
        self.intents = Intents(self.database)
        self.pictures = Pictures(self.database)
        self.keycloak = Accounts(self.database, self.clock)
        self.peers = Peers(self.database)
        self.archives: list[Archive] = []
        throttle = Throttle(Counters(self.clock))
        transaction = self.database.transaction
        urls = PublicUrls("http://media.test", "http://users.test")
        self.receipts = ReceiptUseCases(
            Receipts(self.database), ("users", "media"), clock=self.clock
        )
        self.exports = Exports(
            moderation=NoModeration(),
            users=self.users,
            accounts=self.keycloak,
            teams=NoTeams(),
            security=[],
            peers=self.peers,
            archive=self._archive,
            read_audit=ReadAudit(outbox=self.outbox, transaction=transaction),
        )
        self.profiles = ProfileUseCases(
            restrictions=Restrictions(),
            users=self.users,
            pictures=self.pictures,
            outbox=self.outbox,
            intents=self.intents,
            transaction=transaction,
            urls=urls,
        )
        self.sign_in = SignInUseCases(
            moderation=NoModeration(),
            users=self.users,
            accounts=self.keycloak,
            verifier=self.keycloak,
            reservations=NoEmailChanges(),
            outbox=self.outbox,
            intents=self.intents,
            transaction=transaction,
            urls=urls,
            throttle=throttle,
            records=Mock(SignInRecords),
        )
        self.step_up = StepUp(
            users=self.users,
            accounts=self.keycloak,
            throttle=throttle,
            email_codes=Mock(EmailCodes, is_required=AsyncMock(return_value=False)),
        )
        self.passwords = PasswordUseCases(
            users=self.users,
            intents=self.intents,
            accounts=self.keycloak,
            throttle=throttle,
            step_up=self.step_up,
            reset_requests=ResetRequests(),
            outbox=self.outbox,
            transaction=transaction,
            verify_new_accounts=verify_new_accounts,
        )
        self.profile_deletion = ProfileDeletion(
            moderation=NoModeration(),
            users=self.users,
            outbox=self.outbox,
            intents=self.intents,
            transaction=transaction,
            receipts=self.receipts,
            throttle=throttle,
            teams=NoTeams(),
            security=[],
        )
        self.deletion = AccountDeletion(
            moderation=NoModeration(),
            accounts=self.keycloak,
            intents=self.intents,
            transaction=transaction,
            receipts=self.receipts,
        )
        self.deletion_requests = DeletionRequests(
            users=self.users,
            due_deletions=Mock(DueDeletions),
            teams=Mock(Teams, members=NoTeams().members),
            email_changes=Mock(EmailChangeStore, of_user=NoEmailChanges().of_user),
            accounts=self.keycloak,
            notices=Mock(SecurityNotices),
            profile_deletion=self.profile_deletion,
            account_deletion=self.deletion,
            transaction=transaction,
        )
        self.use_cases = UseCases(
            queue_emails=AsyncMock(),
            audit_log=AuditLog(Mock(AuditEntries), Mock(ApiKeyStore)),
            api_keys=Mock(ApiKeyUseCases),
            adverse_actions=Mock(AdverseActions),
            step_up=self.step_up,
            second_factors=Mock(SecondFactors),
            security_notices=Mock(SecurityNotices),
            profiles=self.profiles,
            sign_in=self.sign_in,
            passwords=self.passwords,
            account_deletion=self.deletion,
            deletion_requests=self.deletion_requests,
            email_updates=Mock(EmailUpdates),
            contacts=Contacts(self.users, self.keycloak),
            exports=self.exports,
            receipts=self.receipts,
        )

    def _archive(self) -> Archive:
        self.archives.append(Archive())
        return self.archives[-1]

    async def register(self, name: str = "anna", role: str = MEMBER, **values: str) -> Identity:
        """Register a user and return the user's identity."""
        fields = {"email": f"{name}@example.com", "password": PASSWORD, **values}
        _, tokens = await self.sign_in.register(
            domain.registration(name, fields["email"], fields["password"], role), DEVICE
        )
        return await self.keycloak.verify(tokens.access)

    async def login(self, name: str = "anna", password: str = PASSWORD, otp: str = "") -> Identity:
        _, tokens = await self.sign_in.login(name, password, DEVICE, otp)
        return await self.keycloak.verify(tokens.access)

    async def delete(self, caller: Identity, user_id: str) -> str:
        """Delete an account after step-up, and return the ID of the receipt."""
        stepped_up = msgspec.structs.replace(caller, has_stepped_up=True)
        receipt_id = await self.deletion_requests.request(stepped_up, user_id)
        assert receipt_id is not None
        return receipt_id

    async def sweep(self) -> None:
        """Run crash recovery for all open intents."""
        await self.intents.sweep(self.use_cases.recovery_handlers())

    async def avatar(self, user_id: str) -> tuple[str | None, bytes | None]:
        """Return the avatar URL in the profile, and the picture stored in the media fake."""
        return (await self.profiles.get(user_id)).profile.avatar, self.pictures.stored.get(user_id)


@pytest.fixture
def context() -> Context:
    return Context()


def id_of(caller: Identity) -> str:
    assert caller.user_id is not None
    return caller.user_id


# Registration


async def test_register_publishes_user_created_with_version_1(context: Context) -> None:
    caller = await context.register("Anna", ORGANIZATION)
    (sent,) = context.outbox.sent
    assert (sent.key, sent.version) == (caller.user_id, 1)
    assert isinstance(sent.message, UserCreated)
    assert (sent.message.username, sent.message.role) == ("Anna", ORGANIZATION)
    assert caller.roles == {ORGANIZATION}
    assert context.intents.open_kinds == []


@pytest.mark.parametrize(
    ("name", "email"),
    [("ANNA", "new@example.com"), ("new", "Anna@example.com")],
    ids=["username", "email"],
)
async def test_register_rejects_taken_username_or_email_ignoring_case(
    context: Context, name: str, email: str
) -> None:
    await context.register("anna")
    with pytest.raises(InvalidError) as error:
        await context.register(name, email=email)
    assert error.value.code == "already-registered"
    assert len(context.outbox.sent) == len(context.keycloak.accounts) == 1
    assert context.intents.open_kinds == []


async def test_register_with_weak_password_leaves_no_message_or_intent(context: Context) -> None:
    with pytest.raises(InvalidError, match="at least 8"):
        await context.register(password="short")
    assert (context.outbox.sent, context.intents.open_kinds) == ([], [])


async def test_concurrent_registrations_of_same_name_create_one_account(context: Context) -> None:
    rivals = [context.register("anna", email=f"{index}@example.com") for index in range(5)]
    outcomes = await asyncio.gather(*rivals, return_exceptions=True)
    assert sorted(type(item).__name__ for item in outcomes) == ["Identity", *["InvalidError"] * 4]
    assert context.outbox.types == [("user.created", 1)]


async def test_register_with_failed_sign_in_reports_that_account_exists(
    context: Context,
) -> None:
    context.keycloak.locked = True
    with pytest.raises(UnavailableError, match="the account was created"):
        await context.register()
    context.keycloak.locked = False
    assert (await context.login()).roles == {MEMBER}


async def test_register_during_keycloak_outage_creates_nothing(
    context: Context,
) -> None:
    context.keycloak.unavailable = True
    with pytest.raises(UnavailableError):
        await context.register()
    context.keycloak.unavailable = False
    await context.sweep()
    assert context.outbox.sent == []
    await context.register()


async def test_register_with_keycloak_timeout_is_completed_by_recovery(
    context: Context,
) -> None:
    context.keycloak.loses_responses = True
    with pytest.raises(UnavailableError):
        await context.register("anna", ORGANIZATION)
    context.keycloak.loses_responses = False
    await context.sweep()
    assert context.outbox.types == [("user.created", 1)]
    assert (await context.login()).roles == {ORGANIZATION}


async def test_interrupted_registration_is_atomic_after_recovery(
    context: Context,
) -> None:
    names = iter("abcdefgh")
    crashes = each_crash(context.database, lambda: context.register(next(names)))
    points = [point async for point in crashes]
    await context.sweep()
    await context.sweep()
    # The first registration crashed before reaching Keycloak, and the last did not crash.
    assert len(context.outbox.sent) == len(context.keycloak.accounts) == len(points)
    assert all(account.has_role for account in context.keycloak.accounts.values())
    with pytest.raises(UnauthenticatedError):
        await context.login("a")
    assert (await context.login("b")).roles == {MEMBER}


async def test_resuming_interrupted_registration_requires_same_password(
    context: Context,
) -> None:
    context.database.crash_after = 2
    with pytest.raises(CrashError):
        await context.register()
    with pytest.raises(InvalidError, match="taken"):
        await context.register(password="another password")
    assert context.outbox.sent == []
    assert (await context.register()).roles == {MEMBER}
    assert context.outbox.types == [("user.created", 1)]


async def test_register_rejects_name_of_account_being_deleted(context: Context) -> None:
    caller = await context.register()
    context.database.crash_after = 1
    with pytest.raises(CrashError):
        await context.delete(caller, id_of(caller))
    with pytest.raises(InvalidError, match="taken"):
        await context.register()
    await context.sweep()
    assert (await context.register()).user_id != caller.user_id


# Sign-in


async def test_login_accepts_username_or_email(context: Context) -> None:
    caller = await context.register()
    assert (await context.login("ANNA")).user_id == caller.user_id
    assert (await context.login("anna@example.com")).user_id == caller.user_id


async def test_login_completes_interrupted_registration(context: Context) -> None:
    context.database.crash_after = 2
    with pytest.raises(CrashError):
        await context.register()
    assert (await context.login()).roles == {MEMBER}
    await context.sweep()
    assert context.outbox.types == [("user.created", 1)]


async def test_login_accepts_each_one_time_code_once(context: Context) -> None:
    caller = await context.register()
    context.keycloak.accounts[caller.subject].codes = ["123456"]
    with pytest.raises(UnauthenticatedError) as error:
        await context.login()
    assert error.value.code == "otp-required"
    await context.login(otp=" 123 456 ")
    with pytest.raises(UnauthenticatedError):
        await context.login(otp="123456")


async def test_login_with_second_factor_restores_missing_role(context: Context) -> None:
    caller = await context.register()
    account = context.keycloak.accounts[caller.subject]
    account.codes = ["123456"]
    account.has_role = False
    assert (await context.login(otp="123456")).roles == {MEMBER}


async def test_login_waits_for_registration_in_progress(context: Context) -> None:
    logins: list[asyncio.Task[Identity]] = []

    async def sign_in() -> None:
        logins.append(asyncio.create_task(context.login()))
        await idle()

    context.keycloak.after_next_write = sign_in
    caller = await context.register()
    assert (await logins[0]).user_id == caller.user_id
    assert context.outbox.types == [("user.created", 1)]


async def test_register_and_login_pass_client_device_to_keycloak(context: Context) -> None:
    await context.register()
    await context.login()
    assert context.keycloak.devices == [DEVICE, DEVICE]


async def test_login_is_blocked_temporarily_after_repeated_failures(context: Context) -> None:
    await context.register()
    for _ in range(ACCOUNT_AND_IP_LIMIT.threshold):
        with pytest.raises(UnauthenticatedError):
            await context.login(password="a wrong password")
    with pytest.raises(TooManyRequestsError) as error:
        await context.login()
    assert error.value.retry_after == ACCOUNT_AND_IP_LIMIT.first_delay.total_seconds()
    context.clock.advance(seconds=error.value.retry_after)
    await context.login()


async def test_login_and_register_succeed_during_flood_from_other_ip(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    await context.register()
    sign_in = context.keycloak.sign_in
    attempted = []
    guesser = Device("203.0.113.1")

    async def slow_for_strangers(username: str, *args: Any, **options: Any) -> Tokens:
        if username.startswith("made up"):
            attempted.append(username)
            await asyncio.Event().wait()
        return await sign_in(username, *args, **options)

    monkeypatch.setattr(context.keycloak, "sign_in", slow_for_strangers)
    guesses = [
        asyncio.create_task(context.sign_in.login(f"made up {number}", PASSWORD, guesser))
        for number in range(30)
    ]
    await idle()
    assert len(attempted) == MAX_CHECKS_PER_IP
    async with asyncio.timeout(5):
        await context.login()
        await context.register("bruno")
    await cancel_and_wait(*guesses)


@pytest.mark.parametrize(("user_id", "role"), [("", MEMBER), ("u", "admin")])
async def test_login_rejects_accounts_of_other_applications(
    context: Context, user_id: str, role: str
) -> None:
    record = AccountRecord("s", user_id, "root", "root@example.com", role)
    context.keycloak.accounts["s"] = KeycloakAccount(record, PASSWORD, 0)
    with pytest.raises(NotFoundError):
        await context.login("root")
    assert context.outbox.sent == []


async def test_login_syncs_changed_email_from_keycloak(context: Context) -> None:
    caller = await context.register()
    account = context.keycloak.accounts[caller.subject]
    account.record = msgspec.structs.replace(account.record, email="new@example.com")
    await context.login()
    await context.login()
    assert context.outbox.types == [("user.created", 1), ("user.updated", 2)]
    assert (await context.profiles.get(id_of(caller))).account.email == "new@example.com"


async def test_refresh_rejects_unknown_token(context: Context) -> None:
    with pytest.raises(InvalidError) as error:
        await context.sign_in.refresh("made up")
    assert error.value.field == "refreshToken"


async def test_refresh_revokes_session_older_than_password(context: Context) -> None:
    caller = await context.register()
    _, tokens = await context.sign_in.login("anna", PASSWORD, DEVICE)
    context.clock.advance(minutes=1)
    await context.keycloak.set_password(caller.subject, "set past this service")
    with pytest.raises(InvalidError, match="the password was changed"):
        await context.sign_in.refresh(tokens.refresh)
    assert not await context.keycloak.has_session(caller.subject, tokens.claims.session)


async def test_resume_session_returns_user_and_new_tokens(context: Context) -> None:
    caller = await context.register()
    _, tokens = await context.sign_in.login("anna", PASSWORD, DEVICE)
    user, renewed = await context.sign_in.resume(tokens.refresh)
    assert user.id == caller.user_id
    assert renewed.access != tokens.access
    assert renewed.claims.session == tokens.claims.session


async def test_resume_rejects_revoked_session_and_deleted_account(
    context: Context,
) -> None:
    caller = await context.register()
    _, tokens = await context.sign_in.login("anna", PASSWORD, DEVICE)
    await context.users.remove(id_of(caller))
    with pytest.raises(UnauthenticatedError, match="the account was deleted"):
        await context.sign_in.resume(tokens.refresh)
    await context.sign_in.logout(tokens.refresh)
    with pytest.raises(UnauthenticatedError, match="the session has ended"):
        await context.sign_in.resume(tokens.refresh)


async def test_logout_revokes_session_and_is_idempotent(context: Context) -> None:
    await context.register()
    _, tokens = await context.sign_in.login("anna", PASSWORD, DEVICE)
    for _ in range(2):
        await context.sign_in.logout(tokens.refresh)
    with pytest.raises(InvalidError):
        await context.sign_in.refresh(tokens.refresh)


# Authorization

Action = Callable[[Context, Identity, str], Awaitable[object]]
OWNER_ACTIONS: dict[str, Action] = {
    "update": lambda context, caller, user_id: context.profiles.update(caller, user_id, CHANGE),
    "set_avatar": lambda context, caller, user_id: context.profiles.set_avatar(
        caller, user_id, PICTURE
    ),
    "remove_avatar": lambda context, caller, user_id: context.profiles.remove_avatar(
        caller, user_id
    ),
    "delete": lambda context, caller, user_id: context.delete(caller, user_id),
    "export": lambda context, caller, user_id: context.exports.create_archive(caller, user_id),
    "change password": lambda context, caller, user_id: context.passwords.change(
        caller, user_id, [PASSWORD, "a new password", "a new password"], ADDRESS
    ),
    "resend_verification": lambda context, caller, user_id: context.passwords.resend_verification(
        caller, user_id, ADDRESS
    ),
}


@pytest.mark.parametrize("action", OWNER_ACTIONS)
async def test_account_actions_are_forbidden_for_other_callers(
    context: Context, action: str
) -> None:
    owner = await context.register()
    others = [await context.register("member"), await context.register("club", ORGANIZATION)]
    for caller in (*others, Identity("s", None, frozenset({SERVICE}), "media", 0.0)):
        with pytest.raises(ForbiddenError):
            await OWNER_ACTIONS[action](context, caller, id_of(owner))
    await OWNER_ACTIONS[action](context, owner, id_of(owner))


@pytest.mark.parametrize("action", OWNER_ACTIONS)
async def test_account_actions_fail_after_account_deletion(context: Context, action: str) -> None:
    caller = await context.register()
    await context.delete(caller, id_of(caller))
    before = context.outbox.sent
    with pytest.raises(NotFoundError):
        await OWNER_ACTIONS[action](context, caller, id_of(caller))
    assert (context.outbox.sent, context.pictures.stored) == (before, {})


@pytest.mark.parametrize("action", ["delete", "export"])
async def test_revoked_session_cannot_delete_or_export(context: Context, action: str) -> None:
    caller = await context.register()
    await context.keycloak.revoke_sessions(caller.subject, keep="")
    with pytest.raises(UnauthenticatedError):
        await OWNER_ACTIONS[action](context, caller, id_of(caller))
    assert (await context.profiles.get(id_of(caller))).version == 1


# Profiles


async def test_update_publishes_user_updated_with_next_version(context: Context) -> None:
    caller = await context.register()
    for _ in range(2):
        await context.profiles.update(caller, id_of(caller), CHANGE)
    assert context.outbox.types == [("user.created", 1), ("user.updated", 2), ("user.updated", 3)]
    message = context.outbox.sent[-1].message
    assert isinstance(message, UserUpdated)
    assert (message.name, message.language) == ("Anna Rossi", "it")


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("name", " "),
        ("language", ""),
        ("gender", "x"),
        ("birth_date", datetime(2999, 1, 1, tzinfo=UTC)),
        ("interests", ["x"] * 41),
        ("bio", "x" * 2001),
    ],
)
async def test_update_with_a_wrong_value_changes_nothing(
    context: Context, field: str, value: object
) -> None:
    caller = await context.register()
    with pytest.raises(InvalidError):
        await context.profiles.update(
            caller, id_of(caller), msgspec.structs.replace(CHANGE, **{field: value})
        )
    assert context.outbox.types == [("user.created", 1)]


async def test_update_drops_fields_that_do_not_apply_to_role(context: Context) -> None:
    change = msgspec.structs.replace(CHANGE, gender="other", contacts=["https://example.com"])
    stored = []
    for role in (MEMBER, ORGANIZATION):
        caller = await context.register(role, role)
        await context.profiles.update(caller, id_of(caller), change)
        user = await context.profiles.get(id_of(caller))
        stored.append((user.account.gender, user.profile.contacts))
    assert stored == [("other", None), (None, ("https://example.com",))]


async def test_search_rejects_unknown_role_and_ignores_accents(
    context: Context,
) -> None:
    await context.register()
    with pytest.raises(InvalidError, match="role"):
        await context.profiles.search("", "admin", Window(10, 0))
    assert (await context.profiles.search("\u0301", None, Window(10, 0))).items == []
    assert len((await context.profiles.search("Ánn", None, Window(10, 0))).items) == 1


# Avatars


async def test_set_avatar_publishes_user_updated_with_avatar_url(context: Context) -> None:
    caller = await context.register()
    avatar_url = await context.profiles.set_avatar(caller, id_of(caller), PICTURE)
    message = context.outbox.sent[-1].message
    assert isinstance(message, UserUpdated)
    assert message.avatar == avatar_url == context.pictures.address(id_of(caller))
    default = await context.profiles.set_avatar(caller, id_of(caller), None)
    assert default == "http://media.test/users/default.png"
    assert await context.avatar(id_of(caller)) == (None, None)
    assert context.intents.open_kinds == []


async def test_repeated_avatar_removal_after_media_outage_publishes_nothing(
    context: Context,
) -> None:
    caller = await context.register()
    await context.profiles.set_avatar(caller, id_of(caller), PICTURE)
    context.pictures.unavailable = True
    await context.profiles.remove_avatar(caller, id_of(caller))
    sent_before = len(context.outbox.sent)
    context.pictures.unavailable = False
    await context.profiles.remove_avatar(caller, id_of(caller))
    assert await context.avatar(id_of(caller)) == (None, None)
    assert len(context.outbox.sent) == sent_before


async def test_invalid_avatar_leaves_previous_avatar_unchanged(context: Context) -> None:
    caller = await context.register()
    await context.profiles.set_avatar(caller, id_of(caller), PICTURE)
    before = await context.avatar(id_of(caller))
    with pytest.raises(InvalidError):
        await context.profiles.set_avatar(caller, id_of(caller), INVALID_PICTURE)
    await context.sweep()
    assert await context.avatar(id_of(caller)) == before
    assert len(context.outbox.sent) == 2


@pytest.mark.parametrize("first", [None, PICTURE], ids=["first avatar", "replacement"])
async def test_interrupted_avatar_upload_matches_profile_after_recovery(
    context: Context, first: bytes | None
) -> None:
    caller = await context.register()
    user_id = id_of(caller)

    async def change() -> None:
        await context.profiles.set_avatar(caller, user_id, first)
        await context.profiles.set_avatar(caller, user_id, ANOTHER_PICTURE)

    async for _ in each_crash(context.database, change):
        await context.sweep()
        avatar_url, stored = await context.avatar(user_id)
        assert (avatar_url is None) == (stored is None)
        assert context.intents.open_kinds == []
    assert (await context.avatar(user_id))[1] == ANOTHER_PICTURE


async def test_avatar_upload_recovered_concurrently_is_not_applied_twice(
    context: Context,
) -> None:
    caller = await context.register()
    context.pictures.after_next_write = context.sweep
    with pytest.raises(UnavailableError, match="took too long"):
        await context.profiles.set_avatar(caller, id_of(caller), PICTURE)
    assert context.outbox.types == [("user.created", 1), ("user.updated", 2)]
    assert (await context.avatar(id_of(caller)))[1] == PICTURE


async def test_avatar_upload_during_account_deletion_leaves_no_picture(context: Context) -> None:
    caller = await context.register()
    context.pictures.after_next_write = lambda: context.delete(caller, id_of(caller))
    with pytest.raises(NotFoundError):
        await context.profiles.set_avatar(caller, id_of(caller), PICTURE)
    await context.sweep()
    assert context.pictures.stored == {}


async def test_avatar_removal_with_media_timeout_is_completed_by_recovery(
    context: Context,
) -> None:
    caller = await context.register()
    await context.profiles.set_avatar(caller, id_of(caller), PICTURE)
    context.pictures.loses_responses = True
    await context.profiles.remove_avatar(caller, id_of(caller))
    assert context.intents.open_kinds == [AVATAR]
    context.pictures.loses_responses = False
    await context.sweep()
    assert await context.avatar(id_of(caller)) == (None, None)


async def test_avatar_removal_succeeds_during_media_outage(context: Context) -> None:
    caller = await context.register()
    await context.profiles.set_avatar(caller, id_of(caller), PICTURE)
    context.pictures.unavailable = True
    await context.profiles.remove_avatar(caller, id_of(caller))
    assert (await context.avatar(id_of(caller)))[0] is None


# Deletion


async def test_delete_publishes_user_deleted_and_creates_receipt(
    context: Context,
) -> None:
    caller = await context.register()
    receipt = await context.receipts.get(await context.delete(caller, id_of(caller)))
    assert context.outbox.types == [("user.created", 1), ("user.deleted", 2)]
    assert receipt.waiting_for == ["media"]
    assert (context.keycloak.accounts, context.intents.open_kinds) == ({}, [])


async def test_delete_during_keycloak_outage_deletes_nothing(context: Context) -> None:
    caller = await context.register()
    context.keycloak.unavailable = True
    with pytest.raises(UnavailableError):
        await context.delete(caller, id_of(caller))
    assert (await context.profiles.get(id_of(caller))).id == caller.user_id


async def test_interrupted_deletion_blocks_login_and_is_completed_by_recovery(
    context: Context,
) -> None:
    callers = [await context.register(name) for name in "abcdef"]
    remaining = iter(callers)

    async def delete() -> None:
        caller = next(remaining)
        await context.delete(caller, id_of(caller))

    async for point in each_crash(context.database, delete):
        with pytest.raises(UnauthenticatedError):
            await context.login("abcdef"[point - 1])
        await context.sweep()
        assert callers[point - 1].subject not in context.keycloak.accounts
    deleted = [sent.key for sent in context.outbox.sent if sent.version == 2]
    assert deleted == [caller.user_id for caller in callers[:4]]


@pytest.mark.parametrize("gone", [False, True])
async def test_admin_deletion_also_removes_keycloak_account(
    context: Context, *, gone: bool
) -> None:
    caller = await context.register()
    if gone:
        await context.keycloak.remove(caller.subject)
    receipt_id = await context.profile_deletion.delete_profile(id_of(caller))
    await context.sweep()
    assert (context.keycloak.accounts, context.intents.open_kinds) == ({}, [])
    assert (await context.receipts.get(receipt_id)).waiting_for == ["media"]


async def test_recover_deletion_twice_reports_once(context: Context) -> None:
    caller = await context.register()
    receipt_id = await context.delete(caller, id_of(caller))
    before = await context.receipts.get(receipt_id)
    context.clock.advance(minutes=1)
    for _ in range(2):
        await context.deletion.recover(id_of(caller), {"account": caller.subject})
    assert await context.receipts.get(receipt_id) == before


# Receipts


async def test_receipt_stores_first_report_of_each_expected_service(context: Context) -> None:
    receipt_id = await context.receipts.open("u")
    for service, count in (("media", 3), ("media", 0), ("stranger", 9)):
        report = UserErased(user_id="u", service=service, removed={"pictures": count})
        await context.receipts.collect(report)
    receipt = await context.receipts.get(receipt_id)
    assert [(item.service, item.removed) for item in receipt.reports] == [
        ("media", {"pictures": 3})
    ]
    assert receipt.waiting_for == ["users"]


async def test_receipt_rejects_report_with_too_many_data_kinds(context: Context) -> None:
    removed = {str(kind): 1 for kind in range(MAX_KINDS + 1)}
    with pytest.raises(InvalidError):
        await context.receipts.collect(UserErased(user_id="u", service="media", removed=removed))


async def test_receipt_expires_after_retention_period(context: Context) -> None:
    receipt_id = await context.receipts.open("u")
    context.clock.advance(days=RECEIPT_RETENTION.days, seconds=-1)
    await context.receipts.get(receipt_id)
    context.clock.advance(seconds=1)
    with pytest.raises(NotFoundError):
        await context.receipts.get(receipt_id)


# Passwords


@pytest.mark.parametrize(
    ("passwords", "field"),
    [
        ([PASSWORD, "a new password", "a new passwort"], "confirmPassword"),
        (["a wrong password", "a new password", "a new password"], "currentPassword"),
        ([PASSWORD, " ", " "], "newPassword"),
        ([PASSWORD, "short", "short"], "newPassword"),
    ],
)
async def test_invalid_password_change_names_field_and_changes_nothing(
    context: Context, passwords: list[str], field: str
) -> None:
    caller = await context.register()
    with pytest.raises(InvalidError) as error:
        await context.passwords.change(caller, id_of(caller), passwords, ADDRESS)
    assert error.value.field == field
    await context.login()


async def test_password_change_with_second_factor_requires_code(context: Context) -> None:
    caller = await context.register()
    context.keycloak.accounts[caller.subject].codes = ["123456"]
    passwords = [PASSWORD, "a new password", "a new password"]
    with pytest.raises(InvalidError) as error:
        await context.passwords.change(caller, id_of(caller), passwords, ADDRESS)
    assert (error.value.code, error.value.field) == ("otp-required", "otp")
    await context.passwords.change(caller, id_of(caller), passwords, ADDRESS, "123456")


async def test_password_change_revokes_all_other_sessions(context: Context) -> None:
    await context.register()
    _, other = await context.sign_in.login("anna", PASSWORD, DEVICE)
    _, own = await context.sign_in.login("anna", PASSWORD, DEVICE)
    caller = await context.keycloak.verify(own.access)
    context.clock.advance(minutes=1)
    new = "a new password"
    await context.passwords.change(caller, id_of(caller), [PASSWORD, new, new], ADDRESS)
    assert (await context.sign_in.refresh(own.refresh)).claims.session == caller.session
    with pytest.raises(InvalidError):
        await context.sign_in.refresh(other.refresh)


@pytest.mark.parametrize(("new", "stays"), [("a new password", False), ("short", True)])
async def test_recovery_revokes_sessions_only_if_password_changed(
    context: Context, new: str, *, stays: bool
) -> None:
    caller = await context.register()
    thief = await context.login()
    context.clock.advance(minutes=1)
    context.keycloak.loses_responses = True
    with pytest.raises((UnavailableError, InvalidError)):
        await context.passwords.change(caller, id_of(caller), [PASSWORD, new, new], ADDRESS)
    await context.sweep()
    assert await context.keycloak.has_session(thief.subject, thief.session) is stays


async def test_resend_verification_is_rate_limited(context: Context) -> None:
    caller = await context.register()
    for _ in range(MAILS_PER_RECIPIENT):
        await context.passwords.resend_verification(caller, id_of(caller), ADDRESS)
    with pytest.raises(TooManyRequestsError):
        await context.passwords.resend_verification(caller, id_of(caller), ADDRESS)
    assert context.keycloak.mails == [("verification", "anna@example.com")] * MAILS_PER_RECIPIENT


async def sent_resets(context: Context) -> list[tuple[str, str]]:
    """Process all queued reset requests and return the emails sent."""
    while await context.passwords.send_next_reset():
        pass
    return context.keycloak.mails


async def test_password_reset_limit_is_the_same_with_and_without_an_account(
    context: Context,
) -> None:
    await context.register()
    errors = set()
    for email in ("nobody@example.com", "Anna@example.com"):
        for _ in range(MAILS_PER_RECIPIENT):
            await context.passwords.request_reset(email, ADDRESS)
        with pytest.raises(TooManyRequestsError) as error:
            await context.passwords.request_reset(email, ADDRESS)
        errors.add((error.value.message, error.value.retry_after))
    assert len(errors) == 1
    assert await sent_resets(context) == [("reset", "anna@example.com")] * MAILS_PER_RECIPIENT


async def test_password_reset_requests_are_limited_per_ip(context: Context) -> None:
    for index in range(MAILS_PER_IP):
        await context.passwords.request_reset(f"{index}@example.com", ADDRESS)
    with pytest.raises(TooManyRequestsError):
        await context.passwords.request_reset("one.more@example.com", ADDRESS)


async def test_password_reset_request_fails_when_queue_is_full(context: Context) -> None:
    for index in range(MAX_WAITING):
        await context.passwords.request_reset(f"{index}@example.com", str(index))
    with pytest.raises(UnavailableError, match="too many mails"):
        await context.passwords.request_reset("one.more@example.com", ADDRESS)


async def test_reset_email_is_sent_after_keycloak_outage(context: Context) -> None:
    await context.register()
    await context.passwords.request_reset("anna@example.com", ADDRESS)
    context.keycloak.unavailable = True
    assert await sent_resets(context) == []
    context.keycloak.unavailable = False
    assert await sent_resets(context) == [("reset", "anna@example.com")]


# Exports


async def test_export_queries_every_service_and_fetches_each_picture_once(context: Context) -> None:
    caller = await context.register()
    await context.exports.create_archive(caller, id_of(caller))
    pictures = [f"users/{caller.user_id}/avatar.jpg"]
    assert context.archives[0].added == [
        *("users", "events", "media"),
        *pictures,
        f"manifest of {caller.user_id}",
    ]


async def test_export_fails_during_service_outage_and_succeeds_on_retry(
    context: Context,
) -> None:
    caller = await context.register()
    context.peers.unavailable = True
    with pytest.raises(UnavailableError):
        await context.exports.create_archive(caller, id_of(caller))
    assert context.archives[0].closed
    context.peers.unavailable = False
    await context.exports.create_archive(caller, id_of(caller))
    assert not context.archives[1].closed


async def test_concurrent_export_for_same_user_is_rejected(context: Context) -> None:
    caller = await context.register()
    twice = [context.exports.create_archive(caller, id_of(caller)) for _ in range(2)]
    outcomes = await asyncio.gather(*twice, return_exceptions=True)
    assert [type(item).__name__ for item in outcomes] == ["Archive", "TooManyRequestsError"]
    assert "your export" in str(outcomes[1])


async def test_exports_over_concurrency_limit_queue_and_succeed(context: Context) -> None:
    callers = [await context.register(f"u{number}") for number in range(3 * MAX_CONCURRENT)]
    calls = [context.exports.create_archive(caller, id_of(caller)) for caller in callers]
    assert len(await asyncio.gather(*calls)) == len(callers)


async def test_export_queue_timeout_error_mentions_other_exports(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(exports, "WAIT_SECONDS", 0.05)
    callers = [await context.register(f"u{number}") for number in range(MAX_CONCURRENT + 1)]

    async def hang(_: Archive, *__: object) -> list[File]:
        return await asyncio.Event().wait()  # type: ignore[return-value]

    monkeypatch.setattr(Archive, "document", hang)
    slow = [
        asyncio.create_task(context.exports.create_archive(caller, id_of(caller)))
        for caller in callers[1:]
    ]
    await idle()
    with pytest.raises(UnavailableError, match="too many exports"):
        await context.exports.create_archive(callers[0], id_of(callers[0]))
    await cancel_and_wait(*slow)


# Messages


async def handle(context: Context, message: Any) -> None:
    handlers = messaging.subscriptions.handlers(context.use_cases)
    await handlers[type(message)](message, Delivery("m", "k", 1, "2026-05-01T20:00:00Z"))


@pytest.mark.parametrize("verify", [True, False])
async def test_user_created_sends_verification_email_if_enabled(*, verify: bool) -> None:
    context = Context(verify_new_accounts=verify)
    await context.register()
    await handle(context, context.outbox.sent[0].message)
    assert context.keycloak.mails == [("verification", "anna@example.com")] * verify


async def test_account_with_verified_address_gets_no_verification_email(context: Context) -> None:
    caller = await context.register()
    await context.keycloak.set_email(caller.subject, "anna@example.com")
    await handle(context, context.outbox.sent[0].message)
    assert context.keycloak.mails == []


async def test_every_account_from_one_ip_gets_its_email_until_registration_is_rejected(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    limit = MAILS_PER_IP + 1
    monkeypatch.setattr("services.users.application.throttle.REGISTRATIONS_PER_IP", limit)
    for number in range(limit):
        await context.register(f"u{number}")
    with pytest.raises(TooManyRequestsError, match="too many sign-ups"):
        await context.register("late")
    for sent in list(context.outbox.sent):
        await handle(context, sent.message)
    assert len(context.keycloak.mails) == limit
    context.clock.advance(hours=1)
    await context.register("late")


async def test_user_created_sends_no_email_if_account_was_deleted(context: Context) -> None:
    caller = await context.register()
    await context.delete(caller, id_of(caller))
    await handle(context, context.outbox.sent[0].message)
    assert context.keycloak.mails == []


async def test_out_of_order_user_updated_sets_current_locale(
    context: Context,
) -> None:
    caller = await context.register()
    for language in ("it", "de"):
        change = msgspec.structs.replace(CHANGE, language=language)
        await context.profiles.update(caller, id_of(caller), change)
    for sent in reversed(context.outbox.sent[1:]):
        await handle(context, sent.message)
    assert context.keycloak.accounts[caller.subject].locale == "de"


async def test_duplicate_user_erased_adds_one_report_to_receipt(context: Context) -> None:
    receipt_id = await context.receipts.open("u")
    for _ in range(2):
        await handle(context, UserErased(user_id="u", service="media", removed={}))
    assert len((await context.receipts.get(receipt_id)).reports) == 1


async def test_failed_verification_email_does_not_use_up_quota(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def fail(_: str) -> None:
        raise UnavailableError("the mail server is away")

    caller = await context.register()
    with monkeypatch.context() as patched:
        patched.setattr(context.keycloak, "send_verification", fail)
        for _ in range(2):
            with pytest.raises(UnavailableError):
                await context.passwords.send_initial_verification(id_of(caller))
        await context.passwords.send_initial_verification(id_of(caller))
    await context.passwords.resend_verification(caller, id_of(caller), ADDRESS)
    assert context.keycloak.mails == [("verification", "anna@example.com")]


async def test_redeliveries_during_a_storage_failure_do_not_use_up_the_mail_quota(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    increment = Counters.increment
    writes = itertools.count(1)

    async def fail_every_second(
        counters: Counters, key: str, window: timedelta
    ) -> tuple[int, timedelta]:
        if next(writes) % 2 == 0:
            raise UnavailableError("the disk is full")
        return await increment(counters, key, window)

    caller = await context.register()
    with monkeypatch.context() as patched:
        patched.setattr(Counters, "increment", fail_every_second)
        for _ in range(MAILS_PER_RECIPIENT):
            with contextlib.suppress(UnavailableError):
                await context.passwords.send_initial_verification(id_of(caller))
    await context.passwords.resend_verification(caller, id_of(caller), ADDRESS)
    assert context.keycloak.mails == [("verification", "anna@example.com")] * 2


async def test_new_export_deletes_previous_unread_archive(context: Context) -> None:
    caller = await context.register()
    for _ in range(2):
        await context.exports.create_archive(caller, id_of(caller))
    assert [item.closed for item in context.archives] == [True, False]


async def test_registration_is_rejected_if_the_mailbox_cannot_get_its_email(
    context: Context,
) -> None:
    async def register(number: int) -> None:
        email = f"victim+{number}@example.com"
        registration = domain.registration(f"u{number}", email, PASSWORD, MEMBER)
        user, _ = await context.sign_in.register(registration, Device(str(number)))
        await context.passwords.send_initial_verification(user.id)

    for number in range(MAILS_PER_MAILBOX):
        await register(number)
    with pytest.raises(TooManyRequestsError, match="too many mails"):
        await register(MAILS_PER_MAILBOX)
    assert len(context.keycloak.mails) == len(context.keycloak.accounts)
