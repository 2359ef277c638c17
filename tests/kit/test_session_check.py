"""Whether the sessions of those who change something still live."""

import asyncio
import ssl
import time
from collections.abc import AsyncIterator, Iterator
from unittest.mock import patch

import httpx
import pytest
from litestar import Litestar, delete, get
from litestar.testing import TestClient

from client import eventually
from services.contracts.errors import UnauthenticatedError
from services.events.http.calendars import CalendarController
from services.kit.http.app import BEARER, Api, Caller, build_app
from services.kit.http.error_responses import problem
from services.kit.identity import session_check
from services.kit.identity.session_check import SessionCheck
from services.kit.identity.verifier import Identity, TokenVerifier
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.health import Health
from services.notifications.realtime import session_audit
from services.notifications.realtime.session_audit import SessionAudit
from services.ticketing.http.tickets import OrderController, TicketController, UserController

CALLER = Identity("s", "u1", frozenset(), "web", 7_200.0, "session", issued_at=1_000.0)


class Realm(httpx.AsyncBaseTransport):
    """Answers for the sessions of all tokens but those that ended, and counts the questions."""

    def __init__(self) -> None:
        self.asked = 0
        self.is_asked = asyncio.Event()
        self.ended: set[str] = set()
        self.status = 200
        self.away = False
        self.silent = False
        self.seconds = 0.0

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        self.asked += 1
        self.is_asked.set()
        if self.away:
            raise httpx.ConnectError("away", request=request)
        if self.silent:
            await asyncio.Event().wait()
        await asyncio.sleep(self.seconds)
        token = request.headers["Authorization"].removeprefix("Bearer ")
        return httpx.Response(401 if token in self.ended else self.status, request=request)


class Time:
    """A clock that is moved by hand."""

    now = 2_000.0

    def __call__(self) -> float:
        return self.now


@pytest.fixture
def realm() -> Realm:
    return Realm()


@pytest.fixture
def clock() -> Time:
    return Time()


@pytest.fixture
async def sessions(realm: Realm, clock: Time) -> AsyncIterator[SessionCheck]:
    async with httpx.AsyncClient(transport=realm) as client:
        yield SessionCheck("http://k/realms/r", client, clock)


async def test_session_that_ended_is_refused_within_a_minute(
    sessions: SessionCheck, realm: Realm, clock: Time
) -> None:
    await sessions.check(CALLER, "token")
    realm.ended.add("token")
    clock.now += session_check.ALIVE_SECONDS
    with pytest.raises(UnauthenticatedError):
        await sessions.check(CALLER, "token")


async def test_session_is_asked_about_once_a_minute_however_many_need_it(
    sessions: SessionCheck, realm: Realm, clock: Time
) -> None:
    await asyncio.gather(*(sessions.check(CALLER, "token") for _ in range(50)))
    clock.now += session_check.ALIVE_SECONDS - 1
    await sessions.check(CALLER, "token")
    assert realm.asked == 1


async def test_new_tokens_and_services_are_not_asked_about(
    sessions: SessionCheck, realm: Realm, clock: Time
) -> None:
    clock.now = CALLER.issued_at + session_check.ALIVE_SECONDS - 1
    await sessions.check(CALLER, "token")
    await sessions.check(Identity("s", None, frozenset(), "media", 7_200.0), "token")
    assert realm.asked == 0


async def test_session_counts_as_alive_while_keycloak_is_away_and_is_asked_about_after(
    sessions: SessionCheck, realm: Realm, clock: Time
) -> None:
    realm.ended.add("token")
    realm.away = True
    for session in ("session", "another"):
        caller = Identity("s", "u1", frozenset(), "web", 7_200.0, session)
        await sessions.check(caller, "token")
    assert realm.asked == 1
    realm.away = False
    clock.now += session_check.AWAY_SECONDS
    with pytest.raises(UnauthenticatedError):
        await sessions.check(CALLER, "token")


async def test_silent_keycloak_delays_a_change_once(
    sessions: SessionCheck, realm: Realm, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(session_check, "ASK_SECONDS", 0.05)
    realm.silent = True
    async with asyncio.timeout(2):
        for _ in range(100):
            await sessions.check(CALLER, "token")
    assert realm.asked == 1


def _crowd(size: int) -> list[Identity]:
    return [Identity("s", "u", frozenset(), "web", 7_200.0, f"s{number}") for number in range(size)]


async def test_a_crowd_that_waits_for_its_turn_does_not_switch_the_check_off(
    sessions: SessionCheck, realm: Realm
) -> None:
    realm.seconds = session_check.ASK_SECONDS / 100
    realm.ended.add("stolen")
    crowd = [sessions.check(one, "token") for one in _crowd(110 * session_check.AT_ONCE)]
    *_, last = await asyncio.gather(
        *crowd, sessions.check(CALLER, "stolen"), return_exceptions=True
    )
    assert isinstance(last, UnauthenticatedError)


async def test_a_stall_of_the_own_process_does_not_switch_the_check_off(
    sessions: SessionCheck, realm: Realm
) -> None:
    realm.seconds = session_check.ASK_SECONDS / 100
    realm.ended.add("stolen")
    checking = asyncio.create_task(sessions.check(CALLER, "stolen"))
    await realm.is_asked.wait()
    asyncio.get_running_loop().call_soon(time.sleep, session_check.ASK_SECONDS)
    with pytest.raises(UnauthenticatedError):
        await checking


async def test_a_crowd_waits_for_a_silent_keycloak_once(
    sessions: SessionCheck, realm: Realm
) -> None:
    realm.silent = True
    await asyncio.gather(*(sessions.check(one, "token") for one in _crowd(100)))
    assert realm.asked == session_check.AT_ONCE


async def test_token_that_keycloak_tells_nothing_about_stops_no_other_question(
    sessions: SessionCheck, realm: Realm
) -> None:
    realm.status = 403  # it was issued without the scope openid
    await sessions.check(CALLER, "token")
    realm.ended.add("other")
    with pytest.raises(UnauthenticatedError):
        await sessions.check(Identity("s", "u2", frozenset(), "web", 7_200.0, "another"), "other")


async def test_the_refusal_of_an_expiring_token_says_nothing_about_the_next(
    sessions: SessionCheck, realm: Realm, clock: Time
) -> None:
    realm.ended.add("expired")
    with pytest.raises(UnauthenticatedError):
        await sessions.check(Identity("s", "u1", frozenset(), "web", clock(), "session"), "expired")
    assert await sessions.ask(CALLER, "token")


@pytest.mark.parametrize(
    ("statuses", "seconds_left", "outcome"),
    [
        ([200], 0.2, []),
        ([401], 0.2, ["socket"]),
        ([503], 0.2, ["socket"]),
        ([503, 200], 600, []),
        ([503, 401], 600, ["session"]),
    ],
)
async def test_only_a_socket_that_keycloak_vouched_for_outlives_its_token(
    monkeypatch: pytest.MonkeyPatch, statuses: list[int], seconds_left: float, outcome: list[str]
) -> None:
    monkeypatch.setattr(session_check, "AWAY_SECONDS", 0.0)
    monkeypatch.setattr(session_audit, "PAUSE_SECONDS", 0.01)
    answers = iter(statuses)
    realm = httpx.MockTransport(lambda _: httpx.Response(next(answers, statuses[-1])))
    ended: list[str] = []

    async def end_session(session: str) -> None:
        ended.append(session)

    async def is_settled() -> bool:
        return not audit._waiting

    async with httpx.AsyncClient(transport=realm) as client:
        audit = SessionAudit(SessionCheck("http://k/realms/r", client), end_session, ended.append)
        issued_at = time.time() - (100 if seconds_left > 1 else 0)
        who = Identity(
            "s",
            "u1",
            frozenset(),
            "web",
            time.time() + seconds_left,
            "session",
            issued_at=issued_at,
        )
        audit.add("socket", who, "token")
        running = asyncio.create_task(audit.run())
        await eventually(is_settled, every=0.01)
        await cancel_and_wait(running)
    assert ended == outcome


class Verdict(TokenVerifier):
    """Takes every token for the caller's."""

    def __init__(self) -> None:
        pass

    async def verify(self, _: str) -> Identity:
        return CALLER


@get("/", security=BEARER)
async def read(caller: Caller) -> str:
    return str(caller.user_id)


@delete("/", security=BEARER)
async def remove(caller: Caller) -> None:
    del caller


@pytest.fixture
def client(sessions: SessionCheck) -> Iterator[TestClient[Litestar]]:
    app = build_app(
        "changed",
        Api(
            summary="",
            routes=[
                read,
                remove,
                CalendarController,
                OrderController,
                TicketController,
                UserController,
            ],
            error_format=problem,
            parameters={},
        ),
        verifier=Verdict(),
        sessions=sessions,
        health=Health("changed", {}),
        dependencies=dict.fromkeys(
            ("calendars", "events", "orders", "tickets", "checkouts", "refunds")
        ),
    )
    with TestClient(app) as opened:
        yield opened


def test_whoever_was_signed_out_reads_on_and_changes_nothing(
    client: TestClient[Litestar], realm: Realm
) -> None:
    realm.ended.add("token")
    headers = {"Authorization": "Bearer token"}
    assert client.get("/", headers=headers).status_code == 200
    assert realm.asked == 0
    assert client.delete("/", headers=headers).status_code == 401


@pytest.mark.parametrize(
    "path",
    [
        "/calendar",
        *("/orders/o/pdf", "/tickets/t", "/tickets/t/pdf", "/tickets/t/pkpass"),
        *("/users/u/tickets", "/users/u/events/e/pdf"),
    ],
)
def test_whoever_was_signed_out_is_told_no_secret_that_outlives_the_token(
    client: TestClient[Litestar], realm: Realm, path: str
) -> None:
    realm.ended.add("token")
    assert client.get(path, headers={"Authorization": "Bearer token"}).status_code == 401


async def test_a_broken_tls_record_is_not_remembered(
    sessions: SessionCheck, realm: Realm, clock: Time
) -> None:
    with patch.object(realm, "handle_async_request", side_effect=ssl.SSLError):
        await sessions.check(CALLER, "token")
    clock.now += session_check.AWAY_SECONDS
    await sessions.check(CALLER, "token")
    assert realm.asked == 1
