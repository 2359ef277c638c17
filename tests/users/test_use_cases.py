"""The use cases of users on fakes: every refusal, every message, and every crash."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime
from typing import Any

import msgspec
import pytest

from fakes import (
    ANOTHER_PICTURE,
    NO_PICTURE,
    PICTURE,
    Clock,
    CrashError,
    Database,
    Intents,
    Outbox,
    Pictures,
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
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery
from services.kit.runtime.cancellation import cancel_and_wait
from services.users import domain, messaging
from services.users.application import exports
from services.users.application.exports import MAX_CONCURRENT, Exports
from services.users.application.fair_turns import AT_ONCE_FROM_ADDRESS
from services.users.application.passwords import MAX_WAITING
from services.users.application.ports import AVATAR, Credential, Device, Tokens
from services.users.application.profiles import Addresses, Change
from services.users.application.receipts import MAX_KINDS, VALID
from services.users.application.receipts import Receipts as ReceiptUseCases
from services.users.application.throttle import MAILS_FROM_ADDRESS, MAILS_TO_TARGET, PAIR, Throttle
from services.users.application.use_cases import UseCases
from users.fakes import (
    Accounts,
    Archive,
    Counters,
    KeycloakAccount,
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
    """The use cases of users, and the fakes they stand on."""

    def __init__(self, *, verifies_new: bool = True) -> None:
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
        storage: Any = {
            "users": self.users,
            "outbox": self.outbox,
            "intents": self.intents,
            "transaction": self.database.transaction,
        }
        addresses = Addresses("http://media.test", "http://users.test")
        self.receipts = ReceiptUseCases(
            Receipts(self.database), ("users", "media"), clock=self.clock
        )
        self.exports = Exports(
            users=self.users, accounts=self.keycloak, peers=self.peers, archive=self._archive
        )
        self.use_cases = UseCases(
            storage,
            accounts=self.keycloak,
            verifier=self.keycloak,
            pictures=self.pictures,
            addresses=addresses,
            throttle=throttle,
            reset_requests=ResetRequests(),
            exports=self.exports,
            receipts=self.receipts,
            verifies_new=verifies_new,
        )
        self.accounts = self.use_cases.accounts
        self.sign_in = self.use_cases.sign_in
        self.passwords = self.use_cases.passwords
        self.deletion = self.use_cases.account_deletion

    def _archive(self) -> Archive:
        self.archives.append(Archive())
        return self.archives[-1]

    async def register(self, name: str = "anna", role: str = MEMBER, **values: str) -> Identity:
        """Register somebody and return who they are to the use cases."""
        wanted = {"email": f"{name}@example.com", "password": PASSWORD, **values}
        _, tokens = await self.sign_in.register(
            domain.registration(name, wanted["email"], wanted["password"], role), DEVICE
        )
        return await self.keycloak.verify(tokens.access)

    async def login(self, name: str = "anna", password: str = PASSWORD, otp: str = "") -> Identity:
        _, tokens = await self.sign_in.login(name, password, DEVICE, otp)
        return await self.keycloak.verify(tokens.access)

    async def sweep(self) -> None:
        """Finish what a dead process left."""
        await self.intents.sweep(self.use_cases.recovery_handlers())

    async def avatar(self, user_id: str) -> tuple[str | None, bytes | None]:
        """Return the picture that the profile names, and the one that is stored."""
        return (await self.accounts.get(user_id)).profile.avatar, self.pictures.stored.get(user_id)


@pytest.fixture
def context() -> Context:
    return Context()


def id_of(caller: Identity) -> str:
    assert caller.user_id is not None
    return caller.user_id


# Registration


async def test_register_appends_created_with_the_first_version(context: Context) -> None:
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
async def test_register_refuses_what_is_taken_in_any_case(
    context: Context, name: str, email: str
) -> None:
    await context.register("anna")
    with pytest.raises(InvalidError) as refusal:
        await context.register(name, email=email)
    assert refusal.value.code == "already-registered"
    assert len(context.outbox.sent) == len(context.keycloak.accounts) == 1
    assert context.intents.open_kinds == []


async def test_register_with_a_refused_password_leaves_nothing(context: Context) -> None:
    with pytest.raises(InvalidError, match="at least 8"):
        await context.register(password="short")
    assert (context.outbox.sent, context.intents.open_kinds) == ([], [])


async def test_register_of_rivals_at_once_makes_one_account(context: Context) -> None:
    rivals = [context.register("anna", email=f"{at}@example.com") for at in range(5)]
    outcomes = await asyncio.gather(*rivals, return_exceptions=True)
    assert sorted(type(one).__name__ for one in outcomes) == ["Identity", *["InvalidError"] * 4]
    assert context.outbox.types == [("user.created", 1)]


async def test_register_that_cannot_sign_in_says_that_the_account_is_made(
    context: Context,
) -> None:
    context.keycloak.locked = True
    with pytest.raises(UnavailableError, match="the account is made"):
        await context.register()
    context.keycloak.locked = False
    assert (await context.login()).roles == {MEMBER}


async def test_register_without_keycloak_makes_nothing_even_after_recovery(
    context: Context,
) -> None:
    context.keycloak.away = True
    with pytest.raises(UnavailableError):
        await context.register()
    context.keycloak.away = False
    await context.sweep()
    assert context.outbox.sent == []
    await context.register()


async def test_register_that_keycloak_answers_too_late_is_completed_by_recovery(
    context: Context,
) -> None:
    context.keycloak.answers_too_late = True
    with pytest.raises(UnavailableError):
        await context.register("anna", ORGANIZATION)
    context.keycloak.answers_too_late = False
    await context.sweep()
    assert context.outbox.types == [("user.created", 1)]
    assert (await context.login()).roles == {ORGANIZATION}


async def test_register_cut_off_anywhere_is_whole_or_nothing_after_recovery(
    context: Context,
) -> None:
    names = iter("abcdefgh")
    crashes = each_crash(context.database, lambda: context.register(next(names)))
    points = [point async for point in crashes]
    await context.sweep()
    await context.sweep()
    # The last of the names was not cut off; the first was before Keycloak had an account.
    assert len(context.outbox.sent) == len(context.keycloak.accounts) == len(points)
    assert all(account.has_role for account in context.keycloak.accounts.values())
    with pytest.raises(UnauthenticatedError):
        await context.login("a")
    assert (await context.login("b")).roles == {MEMBER}


async def test_register_again_completes_a_cut_off_registration_for_its_owner_only(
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


async def test_register_over_an_account_that_is_being_deleted_is_refused(context: Context) -> None:
    caller = await context.register()
    context.database.crash_after = 1
    with pytest.raises(CrashError):
        await context.deletion.delete(caller, id_of(caller))
    with pytest.raises(InvalidError, match="taken"):
        await context.register()
    await context.sweep()
    assert (await context.register()).user_id != caller.user_id


# Sign-in


async def test_login_takes_the_name_or_the_address(context: Context) -> None:
    caller = await context.register()
    assert (await context.login("ANNA")).user_id == caller.user_id
    assert (await context.login("anna@example.com")).user_id == caller.user_id


async def test_login_completes_a_cut_off_registration(context: Context) -> None:
    context.database.crash_after = 2
    with pytest.raises(CrashError):
        await context.register()
    assert (await context.login()).roles == {MEMBER}
    await context.sweep()
    assert context.outbox.types == [("user.created", 1)]


async def test_login_with_a_second_factor_takes_each_code_once(context: Context) -> None:
    caller = await context.register()
    context.keycloak.accounts[caller.subject].codes = ["123456"]
    with pytest.raises(UnauthenticatedError) as refusal:
        await context.login()
    assert refusal.value.code == "otp-required"
    await context.login(otp=" 123 456 ")
    with pytest.raises(UnauthenticatedError):
        await context.login(otp="123456")


async def test_login_with_a_second_factor_gives_back_a_missing_role(context: Context) -> None:
    caller = await context.register()
    account = context.keycloak.accounts[caller.subject]
    account.codes = ["123456"]
    account.has_role = False
    assert (await context.login(otp="123456")).roles == {MEMBER}


async def test_login_during_the_registration_waits_for_its_end(context: Context) -> None:
    logins: list[asyncio.Task[Identity]] = []

    async def sign_in() -> None:
        logins.append(asyncio.create_task(context.login()))
        await idle()

    context.keycloak.meanwhile = sign_in
    caller = await context.register()
    assert (await logins[0]).user_id == caller.user_id
    assert context.outbox.types == [("user.created", 1)]


async def test_register_and_login_tell_keycloak_where_somebody_is(context: Context) -> None:
    await context.register()
    await context.login()
    assert context.keycloak.devices == [DEVICE, DEVICE]


async def test_login_that_fails_too_often_has_to_wait(context: Context) -> None:
    await context.register()
    for _ in range(PAIR.free):
        with pytest.raises(UnauthenticatedError):
            await context.login(password="a wrong password")
    with pytest.raises(TooManyRequestsError) as refusal:
        await context.login()
    assert refusal.value.retry_after == PAIR.first.total_seconds()
    context.clock.advance(seconds=refusal.value.retry_after)
    await context.login()


async def test_login_and_register_get_in_while_another_address_sends_many_at_once(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    await context.register()
    sign_in = context.keycloak.sign_in
    asked = []
    guesser = Device("203.0.113.1")

    async def slow_for_strangers(username: str, *given: Any, **options: Any) -> Tokens:
        if username.startswith("made up"):
            asked.append(username)
            await asyncio.Event().wait()
        return await sign_in(username, *given, **options)

    monkeypatch.setattr(context.keycloak, "sign_in", slow_for_strangers)
    guesses = [
        asyncio.create_task(context.sign_in.login(f"made up {number}", PASSWORD, guesser))
        for number in range(30)
    ]
    await idle()
    assert len(asked) == AT_ONCE_FROM_ADDRESS
    async with asyncio.timeout(5):
        await context.login()
        await context.register("bruno")
    await cancel_and_wait(*guesses)


@pytest.mark.parametrize(("user_id", "role"), [("", MEMBER), ("u", "admin")])
async def test_login_refuses_accounts_of_other_applications(
    context: Context, user_id: str, role: str
) -> None:
    known = Credential("s", user_id, "root", "root@example.com", role)
    context.keycloak.accounts["s"] = KeycloakAccount(known, PASSWORD, 0)
    with pytest.raises(NotFoundError):
        await context.login("root")
    assert context.outbox.sent == []


async def test_login_follows_the_address_that_keycloak_has(context: Context) -> None:
    caller = await context.register()
    account = context.keycloak.accounts[caller.subject]
    account.credential = msgspec.structs.replace(account.credential, email="new@example.com")
    await context.login()
    await context.login()
    assert context.outbox.types == [("user.created", 1), ("user.updated", 2)]
    assert (await context.accounts.get(id_of(caller))).account.email == "new@example.com"


async def test_refresh_refuses_an_unknown_token(context: Context) -> None:
    with pytest.raises(InvalidError) as refusal:
        await context.sign_in.refresh("made up")
    assert refusal.value.field == "refreshToken"


async def test_refresh_ends_a_session_that_is_older_than_the_password(context: Context) -> None:
    caller = await context.register()
    _, tokens = await context.sign_in.login("anna", PASSWORD, DEVICE)
    context.clock.advance(minutes=1)
    await context.keycloak.set_password(caller.subject, "set past this service")
    with pytest.raises(InvalidError, match="the password was changed"):
        await context.sign_in.refresh(tokens.refresh)
    assert not await context.keycloak.has_session(caller.subject, tokens.claims.session)


async def test_resume_returns_whose_session_it_is_with_new_tokens(context: Context) -> None:
    caller = await context.register()
    _, tokens = await context.sign_in.login("anna", PASSWORD, DEVICE)
    user, renewed = await context.sign_in.resume(tokens.refresh)
    assert user.id == caller.user_id
    assert renewed.access != tokens.access
    assert renewed.claims.session == tokens.claims.session


async def test_resume_refuses_an_ended_session_and_one_whose_account_is_gone(
    context: Context,
) -> None:
    caller = await context.register()
    _, tokens = await context.sign_in.login("anna", PASSWORD, DEVICE)
    await context.users.remove(id_of(caller))
    with pytest.raises(UnauthenticatedError, match="the account is gone"):
        await context.sign_in.resume(tokens.refresh)
    await context.sign_in.logout(tokens.refresh)
    with pytest.raises(UnauthenticatedError, match="the session has ended"):
        await context.sign_in.resume(tokens.refresh)


async def test_logout_ends_the_session_and_is_fine_twice(context: Context) -> None:
    await context.register()
    _, tokens = await context.sign_in.login("anna", PASSWORD, DEVICE)
    for _ in range(2):
        await context.sign_in.logout(tokens.refresh)
    with pytest.raises(InvalidError):
        await context.sign_in.refresh(tokens.refresh)


# Rights

Action = Callable[[Context, Identity, str], Awaitable[object]]
OWN: dict[str, Action] = {
    "update": lambda context, caller, user_id: context.accounts.update(caller, user_id, CHANGE),
    "set_avatar": lambda context, caller, user_id: context.accounts.set_avatar(
        caller, user_id, PICTURE
    ),
    "remove_avatar": lambda context, caller, user_id: context.accounts.remove_avatar(
        caller, user_id
    ),
    "delete": lambda context, caller, user_id: context.deletion.delete(caller, user_id),
    "export": lambda context, caller, user_id: context.exports.make(caller, user_id),
    "change password": lambda context, caller, user_id: context.passwords.change(
        caller, user_id, [PASSWORD, "a new password", "a new password"], ADDRESS
    ),
    "ask_verification": lambda context, caller, user_id: context.passwords.ask_verification(
        caller, user_id, ADDRESS
    ),
}


@pytest.mark.parametrize("action", OWN)
async def test_account_is_its_owners_whoever_else_asks(context: Context, action: str) -> None:
    owner = await context.register()
    others = [await context.register("member"), await context.register("club", ORGANIZATION)]
    for caller in (*others, Identity("s", None, frozenset({SERVICE}), "media", 0.0)):
        with pytest.raises(ForbiddenError):
            await OWN[action](context, caller, id_of(owner))
    await OWN[action](context, owner, id_of(owner))


@pytest.mark.parametrize("action", OWN)
async def test_token_that_outlives_its_account_does_nothing(context: Context, action: str) -> None:
    caller = await context.register()
    await context.deletion.delete(caller, id_of(caller))
    before = context.outbox.sent
    with pytest.raises(NotFoundError):
        await OWN[action](context, caller, id_of(caller))
    assert (context.outbox.sent, context.pictures.stored) == (before, {})


@pytest.mark.parametrize("action", ["delete", "export"])
async def test_ended_session_neither_deletes_nor_exports(context: Context, action: str) -> None:
    caller = await context.register()
    await context.keycloak.end_sessions(caller.subject, but="")
    with pytest.raises(UnauthenticatedError):
        await OWN[action](context, caller, id_of(caller))
    assert (await context.accounts.get(id_of(caller))).version == 1


# Profiles


async def test_update_appends_updated_with_the_next_version(context: Context) -> None:
    caller = await context.register()
    for _ in range(2):
        await context.accounts.update(caller, id_of(caller), CHANGE)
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
        await context.accounts.update(
            caller, id_of(caller), msgspec.structs.replace(CHANGE, **{field: value})
        )
    assert context.outbox.types == [("user.created", 1)]


async def test_update_drops_what_the_role_does_not_have(context: Context) -> None:
    change = msgspec.structs.replace(CHANGE, gender="other", contacts=["https://example.com"])
    found = []
    for role in (MEMBER, ORGANIZATION):
        caller = await context.register(role, role)
        await context.accounts.update(caller, id_of(caller), change)
        user = await context.accounts.get(id_of(caller))
        found.append((user.account.gender, user.profile.contacts))
    assert found == [("other", None), (None, ("https://example.com",))]


async def test_search_refuses_an_unknown_role_and_finds_nobody_by_accents_alone(
    context: Context,
) -> None:
    await context.register()
    with pytest.raises(InvalidError, match="role"):
        await context.accounts.search("", "admin", Window(10, 0))
    assert (await context.accounts.search("\u0301", None, Window(10, 0))).items == []
    assert len((await context.accounts.search("Ánn", None, Window(10, 0))).items) == 1


# Avatars


async def test_set_avatar_appends_updated_with_its_address(context: Context) -> None:
    caller = await context.register()
    address = await context.accounts.set_avatar(caller, id_of(caller), PICTURE)
    message = context.outbox.sent[-1].message
    assert isinstance(message, UserUpdated)
    assert message.avatar == address == context.pictures.address(id_of(caller))
    default = await context.accounts.set_avatar(caller, id_of(caller), None)
    assert default == "http://media.test/users/default.png"
    assert await context.avatar(id_of(caller)) == (None, None)
    assert context.intents.open_kinds == []


async def test_remove_avatar_again_after_media_was_away_tells_of_nothing_new(
    context: Context,
) -> None:
    caller = await context.register()
    await context.accounts.set_avatar(caller, id_of(caller), PICTURE)
    context.pictures.away = True
    await context.accounts.remove_avatar(caller, id_of(caller))
    told = len(context.outbox.sent)
    context.pictures.away = False
    await context.accounts.remove_avatar(caller, id_of(caller))
    assert await context.avatar(id_of(caller)) == (None, None)
    assert len(context.outbox.sent) == told


async def test_set_avatar_with_no_picture_keeps_the_one_before(context: Context) -> None:
    caller = await context.register()
    await context.accounts.set_avatar(caller, id_of(caller), PICTURE)
    before = await context.avatar(id_of(caller))
    with pytest.raises(InvalidError):
        await context.accounts.set_avatar(caller, id_of(caller), NO_PICTURE)
    await context.sweep()
    assert await context.avatar(id_of(caller)) == before
    assert len(context.outbox.sent) == 2


@pytest.mark.parametrize("first", [None, PICTURE], ids=["the first", "another"])
async def test_set_avatar_cut_off_anywhere_agrees_with_the_profile_after_recovery(
    context: Context, first: bytes | None
) -> None:
    caller = await context.register()
    user_id = id_of(caller)

    async def change() -> None:
        await context.accounts.set_avatar(caller, user_id, first)
        await context.accounts.set_avatar(caller, user_id, ANOTHER_PICTURE)

    async for _ in each_crash(context.database, change):
        await context.sweep()
        named, stored = await context.avatar(user_id)
        assert (named is None) == (stored is None)
        assert context.intents.open_kinds == []
    assert (await context.avatar(user_id))[1] == ANOTHER_PICTURE


async def test_set_avatar_that_was_recovered_meanwhile_is_not_finished_twice(
    context: Context,
) -> None:
    caller = await context.register()
    context.pictures.meanwhile = context.sweep
    with pytest.raises(UnavailableError, match="took too long"):
        await context.accounts.set_avatar(caller, id_of(caller), PICTURE)
    assert context.outbox.types == [("user.created", 1), ("user.updated", 2)]
    assert (await context.avatar(id_of(caller)))[1] == PICTURE


async def test_set_avatar_of_who_leaves_meanwhile_leaves_no_picture(context: Context) -> None:
    caller = await context.register()
    context.pictures.meanwhile = lambda: context.deletion.delete(caller, id_of(caller))
    with pytest.raises(NotFoundError):
        await context.accounts.set_avatar(caller, id_of(caller), PICTURE)
    await context.sweep()
    assert context.pictures.stored == {}


async def test_remove_avatar_that_media_answers_too_late_is_finished_by_recovery(
    context: Context,
) -> None:
    caller = await context.register()
    await context.accounts.set_avatar(caller, id_of(caller), PICTURE)
    context.pictures.answers_too_late = True
    await context.accounts.remove_avatar(caller, id_of(caller))
    assert context.intents.open_kinds == [AVATAR]
    context.pictures.answers_too_late = False
    await context.sweep()
    assert await context.avatar(id_of(caller)) == (None, None)


async def test_remove_avatar_works_while_media_is_away(context: Context) -> None:
    caller = await context.register()
    await context.accounts.set_avatar(caller, id_of(caller), PICTURE)
    context.pictures.away = True
    await context.accounts.remove_avatar(caller, id_of(caller))
    assert (await context.avatar(id_of(caller)))[0] is None


# Deletion


async def test_delete_appends_deleted_with_the_next_version_and_opens_a_receipt(
    context: Context,
) -> None:
    caller = await context.register()
    receipt = await context.receipts.get(await context.deletion.delete(caller, id_of(caller)))
    assert context.outbox.types == [("user.created", 1), ("user.deleted", 2)]
    assert receipt.waiting_for == ["media"]
    assert (context.keycloak.accounts, context.intents.open_kinds) == ({}, [])


async def test_delete_without_keycloak_deletes_nothing(context: Context) -> None:
    caller = await context.register()
    context.keycloak.away = True
    with pytest.raises(UnavailableError):
        await context.deletion.delete(caller, id_of(caller))
    assert (await context.accounts.get(id_of(caller))).id == caller.user_id


async def test_delete_cut_off_anywhere_is_finished_and_nobody_comes_back(context: Context) -> None:
    callers = [await context.register(name) for name in "abcdef"]
    left = iter(callers)

    async def delete() -> None:
        caller = next(left)
        await context.deletion.delete(caller, id_of(caller))

    async for point in each_crash(context.database, delete):
        with pytest.raises(UnauthenticatedError):
            await context.login("abcdef"[point - 1])
        await context.sweep()
        assert callers[point - 1].subject not in context.keycloak.accounts
    deleted = [sent.key for sent in context.outbox.sent if sent.version == 2]
    assert deleted == [caller.user_id for caller in callers[:4]]


@pytest.mark.parametrize("gone", [False, True])
async def test_who_is_deleted_by_an_operator_loses_the_account_at_keycloak_too(
    context: Context, *, gone: bool
) -> None:
    caller = await context.register()
    if gone:
        await context.keycloak.remove(caller.subject)
    receipt_id = await context.deletion.delete_profile(id_of(caller))
    await context.sweep()
    assert (context.keycloak.accounts, context.intents.open_kinds) == ({}, [])
    assert (await context.receipts.get(receipt_id)).waiting_for == ["media"]


async def test_recover_deletion_twice_reports_once(context: Context) -> None:
    caller = await context.register()
    receipt_id = await context.deletion.delete(caller, id_of(caller))
    before = await context.receipts.get(receipt_id)
    context.clock.advance(minutes=1)
    for _ in range(2):
        await context.deletion.recover(id_of(caller), {"account": caller.subject})
    assert await context.receipts.get(receipt_id) == before


# Receipts


async def test_receipt_keeps_the_first_report_of_each_expected_service(context: Context) -> None:
    receipt_id = await context.receipts.open("u")
    for service, count in (("media", 3), ("media", 0), ("stranger", 9)):
        report = UserErased(user_id="u", service=service, removed={"pictures": count})
        await context.receipts.collect(report)
    receipt = await context.receipts.get(receipt_id)
    assert [(one.service, one.removed) for one in receipt.reports] == [("media", {"pictures": 3})]
    assert receipt.waiting_for == ["users"]


async def test_receipt_refuses_a_report_of_too_many_kinds(context: Context) -> None:
    removed = {str(kind): 1 for kind in range(MAX_KINDS + 1)}
    with pytest.raises(InvalidError):
        await context.receipts.collect(UserErased(user_id="u", service="media", removed=removed))


async def test_receipt_ends_by_itself(context: Context) -> None:
    receipt_id = await context.receipts.open("u")
    context.clock.advance(days=VALID.days, seconds=-1)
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
async def test_change_password_names_what_is_wrong_and_keeps_the_old_one(
    context: Context, passwords: list[str], field: str
) -> None:
    caller = await context.register()
    with pytest.raises(InvalidError) as refusal:
        await context.passwords.change(caller, id_of(caller), passwords, ADDRESS)
    assert refusal.value.field == field
    await context.login()


async def test_change_password_asks_for_the_code_of_a_second_factor(context: Context) -> None:
    caller = await context.register()
    context.keycloak.accounts[caller.subject].codes = ["123456"]
    passwords = [PASSWORD, "a new password", "a new password"]
    with pytest.raises(InvalidError) as refusal:
        await context.passwords.change(caller, id_of(caller), passwords, ADDRESS)
    assert (refusal.value.code, refusal.value.field) == ("otp-required", "otp")
    await context.passwords.change(caller, id_of(caller), passwords, ADDRESS, "123456")


async def test_change_password_ends_every_session_but_the_callers(context: Context) -> None:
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
async def test_a_change_that_failed_ends_other_sessions_if_the_password_is_new(
    context: Context, new: str, *, stays: bool
) -> None:
    caller = await context.register()
    thief = await context.login()
    context.clock.advance(minutes=1)
    context.keycloak.answers_too_late = True
    with pytest.raises((UnavailableError, InvalidError)):
        await context.passwords.change(caller, id_of(caller), [PASSWORD, new, new], ADDRESS)
    await context.sweep()
    assert await context.keycloak.has_session(thief.subject, thief.session) is stays


async def test_ask_verification_sends_a_few_mails_and_then_refuses(context: Context) -> None:
    caller = await context.register()
    for _ in range(MAILS_TO_TARGET):
        await context.passwords.ask_verification(caller, id_of(caller), ADDRESS)
    with pytest.raises(TooManyRequestsError):
        await context.passwords.ask_verification(caller, id_of(caller), ADDRESS)
    assert context.keycloak.mails == [("verification", "anna@example.com")] * MAILS_TO_TARGET


async def sent_resets(context: Context) -> list[tuple[str, str]]:
    """Send reset mails until there is nothing to do, and return what was sent."""
    while await context.passwords.send_next_reset():
        pass
    return context.keycloak.mails


async def test_forgot_mails_who_is_known_a_few_times_and_refuses_nobody(context: Context) -> None:
    await context.register()
    for email in ["nobody@example.com", *["Anna@example.com"] * (MAILS_TO_TARGET + 1)]:
        await context.passwords.forgot(email, ADDRESS)
    assert await sent_resets(context) == [("reset", "anna@example.com")] * MAILS_TO_TARGET


@pytest.mark.parametrize("answers_too_late", [False, True])
async def test_a_reset_ends_the_sessions_of_before(
    context: Context, *, answers_too_late: bool
) -> None:
    await context.register()
    context.keycloak.answers_too_late = answers_too_late
    (subject,) = context.keycloak.accounts
    account = context.keycloak.accounts[subject]
    await context.passwords.forgot("anna@example.com", ADDRESS)
    await sent_resets(context)
    await context.passwords.follow_resets_once()
    assert account.sessions
    account.changed_at = int(time.time()) + 1
    await context.passwords.follow_resets_once()
    assert account.sessions == []


async def test_forgot_refuses_an_address_that_asks_for_many(context: Context) -> None:
    for at in range(MAILS_FROM_ADDRESS):
        await context.passwords.forgot(f"{at}@example.com", ADDRESS)
    with pytest.raises(TooManyRequestsError):
        await context.passwords.forgot("one.more@example.com", ADDRESS)


async def test_forgot_refuses_while_too_many_mails_wait(context: Context) -> None:
    for at in range(MAX_WAITING):
        await context.passwords.forgot(f"{at}@example.com", str(at))
    with pytest.raises(UnavailableError, match="too many mails"):
        await context.passwords.forgot("one.more@example.com", ADDRESS)


async def test_a_reset_mail_waits_while_keycloak_is_away(context: Context) -> None:
    await context.register()
    await context.passwords.forgot("anna@example.com", ADDRESS)
    context.keycloak.away = True
    assert await sent_resets(context) == []
    context.keycloak.away = False
    assert await sent_resets(context) == [("reset", "anna@example.com")]


# Exports


async def test_export_asks_every_service_and_fetches_each_picture_once(context: Context) -> None:
    caller = await context.register()
    await context.exports.make(caller, id_of(caller))
    pictures = [f"users/{caller.user_id}/avatar.jpg"]
    assert context.archives[0].added == [
        *("users", "events", "media"),
        *pictures,
        f"manifest of {caller.user_id}",
    ]


async def test_export_without_one_service_is_not_made_and_can_be_tried_again(
    context: Context,
) -> None:
    caller = await context.register()
    context.peers.away = True
    with pytest.raises(UnavailableError):
        await context.exports.make(caller, id_of(caller))
    assert context.archives[0].closed
    context.peers.away = False
    await context.exports.make(caller, id_of(caller))
    assert not context.archives[1].closed


async def test_export_is_made_once_at_a_time(context: Context) -> None:
    caller = await context.register()
    twice = [context.exports.make(caller, id_of(caller)) for _ in range(2)]
    outcomes = await asyncio.gather(*twice, return_exceptions=True)
    assert [type(one).__name__ for one in outcomes] == ["Archive", "TooManyRequestsError"]
    assert "your export" in str(outcomes[1])


async def test_export_waits_for_those_of_others(context: Context) -> None:
    callers = [await context.register(f"u{number}") for number in range(3 * MAX_CONCURRENT)]
    made = [context.exports.make(caller, id_of(caller)) for caller in callers]
    assert len(await asyncio.gather(*made)) == len(callers)


async def test_export_that_waits_too_long_says_for_whom(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(exports, "WAIT_SECONDS", 0.05)
    callers = [await context.register(f"u{number}") for number in range(MAX_CONCURRENT + 1)]

    async def silent(_: Archive, *__: object) -> list[File]:
        return await asyncio.Event().wait()  # type: ignore[return-value]

    monkeypatch.setattr(Archive, "document", silent)
    slow = [
        asyncio.create_task(context.exports.make(caller, id_of(caller))) for caller in callers[1:]
    ]
    await idle()
    with pytest.raises(UnavailableError, match="others' exports"):
        await context.exports.make(callers[0], id_of(callers[0]))
    await cancel_and_wait(*slow)


# Messages


async def handle(context: Context, message: Any) -> None:
    handlers = messaging.subscriptions.handlers(context.use_cases)
    await handlers[type(message)](message, Delivery("m", "k", 1, "2026-05-01T20:00:00Z"))


@pytest.mark.parametrize("verify", [True, False])
async def test_created_handler_mails_a_new_account_if_asked_to(*, verify: bool) -> None:
    context = Context(verifies_new=verify)
    await context.register()
    await handle(context, context.outbox.sent[0].message)
    assert context.keycloak.mails == [("verification", "anna@example.com")] * verify


async def test_created_handler_mails_only_the_first_of_very_many_from_one_address(
    context: Context,
) -> None:
    for number in range(MAILS_FROM_ADDRESS + 1):
        last = await context.register(f"u{number}")
    for sent in list(context.outbox.sent):
        await handle(context, sent.message)
    assert len(context.keycloak.mails) == MAILS_FROM_ADDRESS
    with pytest.raises(TooManyRequestsError):
        await context.passwords.ask_verification(last, id_of(last), ADDRESS)
    context.clock.advance(hours=1)
    await context.passwords.ask_verification(last, id_of(last), ADDRESS)
    assert context.keycloak.mails[-1] == ("verification", f"u{MAILS_FROM_ADDRESS}@example.com")


async def test_created_handler_mails_nobody_who_left_meanwhile(context: Context) -> None:
    caller = await context.register()
    await context.deletion.delete(caller, id_of(caller))
    await handle(context, context.outbox.sent[0].message)
    assert context.keycloak.mails == []


async def test_updated_handler_sets_the_language_of_now_whatever_comes_late(
    context: Context,
) -> None:
    caller = await context.register()
    for language in ("it", "de"):
        change = msgspec.structs.replace(CHANGE, language=language)
        await context.accounts.update(caller, id_of(caller), change)
    for sent in reversed(context.outbox.sent[1:]):
        await handle(context, sent.message)
    assert context.keycloak.accounts[caller.subject].locale == "de"


async def test_erased_handler_adds_to_the_receipt_once(context: Context) -> None:
    receipt_id = await context.receipts.open("u")
    for _ in range(2):
        await handle(context, UserErased(user_id="u", service="media", removed={}))
    assert len((await context.receipts.get(receipt_id)).reports) == 1


async def test_who_got_no_first_mail_can_ask_for_one_at_once(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def away(_: str) -> None:
        raise UnavailableError("the mail server is away")

    caller = await context.register()
    with monkeypatch.context() as patched:
        patched.setattr(context.keycloak, "send_verification", away)
        for _ in range(2):
            with pytest.raises(UnavailableError):
                await context.passwords.verify_new(id_of(caller))
        await context.passwords.verify_new(id_of(caller))
    await context.passwords.ask_verification(caller, id_of(caller), ADDRESS)
    assert context.keycloak.mails == [("verification", "anna@example.com")]


async def test_export_ends_the_one_before_that_was_not_read(context: Context) -> None:
    caller = await context.register()
    for _ in range(2):
        await context.exports.make(caller, id_of(caller))
    assert [one.closed for one in context.archives] == [True, False]
