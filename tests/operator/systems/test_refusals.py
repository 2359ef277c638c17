"""What a server refuses is told in words: its address, the object, and whether time can help."""

import copy
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import Any

import httpx
import msgspec
import pytest

from cluster.resource_samples import DOCUMENT
from eventonight_operator.engine.errors import SystemFaultError, rejecting_object
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.plan import Action, Objects
from eventonight_operator.engine.secretstore import account_password
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.runtime import connection_errors
from eventonight_operator.spec import EvenToNight, decode
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.keycloak.api import Admin, Connection, none_if_missing
from eventonight_operator.systems.mongodb import Mongo
from eventonight_operator.systems.rabbitmq import RabbitMQ, api

OWNER = Ownership("default/local")

BROKER = "http://broker.example:15672"
TOKENS = "/realms/master/protocol/openid-connect/token"
KEYCLOAK = "http://keycloak.example:8080"
MISSING_BRACKET = [[109, 105, 115, 115, 105, 110, 103, 32, 41], 1]


class Secrets:
    async def get(self, name: str) -> dict[str, str]:
        return {"username": "admin", "password": name, "clientId": name, "clientSecret": name}

    async def put(self, name: str, data: Any) -> None:
        raise AssertionError((name, data))


def responding(status: int, **said: Any) -> Callable[[httpx.Request], httpx.Response]:
    return lambda _: httpx.Response(status, **said)


@pytest.mark.parametrize(
    ("method", "path", "response", "reason", "words"),
    [
        (
            "GET",
            "overview",
            responding(401, json={"error": "not_authorized", "reason": "Login failed"}),
            "BrokerUnauthorized",
            f"{BROKER} rejected the administrator: Login failed",
        ),
        (
            "PUT",
            "users/x",
            responding(401, json={"error": "not_authorised", "reason": "Not administrator user"}),
            "BrokerUnauthorized",
            f"{BROKER} rejected the administrator for PUT users/x: Not administrator user",
        ),
        (
            "PUT",
            "exchanges/v/amq.x",
            responding(401, json={"error": "not_authorised", "reason": "Access refused."}),
            "InvalidReference",
            f"{BROKER} rejected PUT exchanges/v/amq.x: Access refused.",
        ),
        (
            "PUT",
            "permissions/v/x",
            responding(400, json={"reason": ["invalid_regexp", [40], MISSING_BRACKET]}),
            "InvalidReference",
            f"{BROKER} rejected PUT permissions/v/x: invalid_regexp ( missing ) 1",
        ),
        (
            "PUT",
            "queues/v/x",
            responding(400, json={"error": "bad_request", "reason": "541 INTERNAL_ERROR - wait"}),
            "Progressing",
            f"{BROKER}: PUT queues/v/x: 400 541 INTERNAL_ERROR - wait",
        ),
        (
            "GET",
            "users",
            responding(404, text="nothing here"),
            "BrokerUnreachable",
            f"{BROKER} responded to GET users with status 404: nothing here",
        ),
        (
            "GET",
            "users",
            responding(200, text="<html>"),
            "BrokerUnreachable",
            f"{BROKER} responded to GET users with a non-JSON body: is this the management API?",
        ),
    ],
)
async def test_broker_refusals_are_told_in_words(
    method: str, path: str, response: Any, reason: str, words: str
) -> None:
    transport = httpx.MockTransport(response)
    async with httpx.AsyncClient(base_url=f"{BROKER}/api/", transport=transport) as client:
        with pytest.raises(SystemFaultError) as caught:
            await (api.read(client, path) if method == "GET" else api.call(client, method, path))
    assert (caught.value.reason, caught.value.message) == (reason, words)


TOKEN = {"access_token": "t", "expires_in": 60}


def keycloak(status: int, **said: Any) -> Callable[[httpx.Request], httpx.Response]:
    def respond(request: httpx.Request) -> httpx.Response:
        if request.url.path.endswith("/token"):
            return httpx.Response(200, json=TOKEN)
        return httpx.Response(status, **said)

    return respond


@asynccontextmanager
async def administrator(response: Any) -> AsyncIterator[Admin]:
    connection = Connection(KEYCLOAK, username="admin", password="p", user_realm_name="master")
    async with httpx.AsyncClient(transport=httpx.MockTransport(response)) as client:
        connection.async_s = connection.keycloak_openid.connection.async_s = client
        yield Admin(connection=connection)


@pytest.mark.parametrize(
    ("response", "reason", "words"),
    [
        (
            responding(401, json={"error": "invalid_grant", "error_description": "Invalid user"}),
            "KeycloakUnauthorized",
            f"{KEYCLOAK} rejected the administrator: Invalid user",
        ),
        (
            responding(405, text="no POST here"),
            "KeycloakUnreachable",
            f"{KEYCLOAK} responded to {TOKENS} with status 405: is this a Keycloak URL?",
        ),
        (
            keycloak(400, json={"errorMessage": "Password policy not found"}),
            "InvalidReference",
            f"{KEYCLOAK} rejected PUT /admin/realms/r: Password policy not found",
        ),
        (
            keycloak(403, json={"error": "no right"}),
            "KeycloakUnauthorized",
            f"{KEYCLOAK} rejected the administrator for PUT /admin/realms/r: no right",
        ),
        (
            keycloak(503, text="starting"),
            "KeycloakUnreachable",
            f"{KEYCLOAK}: PUT /admin/realms/r: 503 starting",
        ),
    ],
)
async def test_keycloak_refusals_are_told_in_words(response: Any, reason: str, words: str) -> None:
    async with administrator(response) as admin:
        with pytest.raises(SystemFaultError) as caught:
            await admin.a_update_realm("r", {})
    assert (caught.value.reason, caught.value.message) == (reason, words)


async def test_a_server_without_keycloak_is_not_one_without_the_realm() -> None:
    async with administrator(responding(404)) as admin:
        with pytest.raises(SystemFaultError, match="is this a Keycloak URL"):
            await none_if_missing(admin.a_get_realm("r"))
    async with administrator(keycloak(404)) as admin:
        assert await none_if_missing(admin.a_get_realm("r")) is None


def resource(url: str) -> EvenToNight:
    document = copy.deepcopy(DOCUMENT)
    document["spec"]["messaging"]["connection"]["managementURL"] = url
    document["spec"]["identity"]["keycloak"]["url"] = url
    return decode(document)


async def both(url: str) -> list[Outcome]:
    spec = resource(url).spec
    systems = (
        RabbitMQ(spec.messaging, spec.unsafe, Secrets()),
        Keycloak(spec.identity, Secrets()),
    )
    return [
        await attempt(one, ReconcileContext(InMemoryInventory(), OWNER), apply=False)
        for one in systems
    ]


@pytest.mark.parametrize("login", ["users", "users~2"])
async def test_the_administrator_is_no_service_even_after_a_rotation(login: str) -> None:
    class Rotated(Secrets):
        async def get(self, name: str) -> dict[str, str]:
            admin = name == "rabbitmq-admin"
            return {"username": "users" if admin else login, "password": name}

    spec = resource(BROKER).spec
    system = RabbitMQ(spec.messaging, spec.unsafe, Rotated())
    desired = await system.desired()
    made = {"rabbitmq/user/users", "rabbitmq/user/users~2"}
    observed: Objects = {("user", "users"): {}, ("user", "users~2"): {}}
    steps = system.plan(desired, observed, made)
    about_it = [(one.verb, one.reason) for one in steps if (one.kind, one.name) in observed]
    assert about_it == [("blocked", "InvalidReference")]
    assert system.removal(observed, made) == []


@pytest.mark.parametrize(
    ("planned", "named", "reason"),
    [
        ("users", "users~2", "Progressing"),
        ("users~2", "users", "Progressing"),
        ("users~2", "events", "SecretInvalid"),
    ],
)
async def test_a_rotation_amid_an_attempt_makes_no_secret_invalid(
    planned: str, named: str, reason: str
) -> None:
    class Rotated(Secrets):
        async def get(self, name: str) -> dict[str, str]:
            return {"username": named, "password": name}

    with pytest.raises(SystemFaultError) as caught:
        await account_password(Rotated(), "users-rabbitmq", planned)
    assert caught.value.reason == reason


async def test_unknown_hosts_are_named() -> None:
    url = "http://no-such-host.invalid:9000"
    for outcome in await both(url):
        assert outcome.reason in {"BrokerUnreachable", "KeycloakUnreachable"}
        assert outcome.message == f"{url}: the host name no-such-host.invalid cannot be resolved"


@pytest.mark.system
@pytest.mark.parametrize(
    ("host", "words"),
    [
        ("no-such-host.invalid:27017", "the host name cannot be resolved"),
        ("127.0.0.1:1", "connection refused"),
    ],
)
async def test_why_a_database_does_not_answer_is_told(host: str, words: str) -> None:
    mongodb = resource(BROKER).spec.mongodb
    sets = [msgspec.structs.replace(mongodb.replica_sets[0], hosts=[host])]
    system = Mongo(msgspec.structs.replace(mongodb, replica_sets=sets), Secrets())
    outcome = await attempt(system, ReconcileContext(InMemoryInventory(), OWNER), apply=False)
    assert outcome.reason == "DatabaseUnreachable"
    assert outcome.message.endswith(f"{host}: {words}")


async def test_ports_where_nothing_listens_are_named() -> None:
    for outcome in await both("http://127.0.0.1:1"):
        assert outcome.message == ("http://127.0.0.1:1: connection refused on port 1")


@pytest.mark.parametrize(
    ("error", "words"),
    [
        (httpx.ConnectTimeout("x"), "https://h.example: connection timed out"),
        (httpx.ReadTimeout("x"), "https://h.example: response timed out"),
        (
            httpx.ReadError(""),
            "https://h.example: connection closed without a response; is this an HTTP port?",
        ),
        (httpx.RemoteProtocolError("cut"), "https://h.example: RemoteProtocolError cut"),
    ],
)
def test_other_failures_start_with_the_address(error: httpx.HTTPError, words: str) -> None:
    assert connection_errors.describe("https://h.example", error) == words


def test_faults_that_only_another_resource_mends_name_the_object() -> None:
    action = Action("keycloak", "update", "realm", "r", ("passwordPolicy: a -> b",))
    with (
        pytest.raises(SystemFaultError, match=r"realm r \(passwordPolicy: a -> b\): no"),
        rejecting_object(action),
    ):
        raise SystemFaultError("InvalidReference", "no")
    with pytest.raises(SystemFaultError, match=r"^later$"), rejecting_object(action):
        raise SystemFaultError("Progressing", "later")
