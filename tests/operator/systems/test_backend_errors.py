"""Tests that backend errors are translated into condition reasons and readable messages."""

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


def responding(status: int, **content: Any) -> Callable[[httpx.Request], httpx.Response]:
    return lambda _: httpx.Response(status, **content)


@pytest.mark.parametrize(
    ("method", "path", "response", "reason", "message"),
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
async def test_broker_error_maps_to_reason_and_message(
    method: str, path: str, response: Any, reason: str, message: str
) -> None:
    transport = httpx.MockTransport(response)
    async with httpx.AsyncClient(base_url=f"{BROKER}/api/", transport=transport) as client:
        with pytest.raises(SystemFaultError) as caught:
            await (api.read(client, path) if method == "GET" else api.call(client, method, path))
    assert (caught.value.reason, caught.value.message) == (reason, message)


TOKEN = {"access_token": "t", "expires_in": 60}


def keycloak(status: int, **content: Any) -> Callable[[httpx.Request], httpx.Response]:
    def respond(request: httpx.Request) -> httpx.Response:
        if request.url.path.endswith("/token"):
            return httpx.Response(200, json=TOKEN)
        return httpx.Response(status, **content)

    return respond


@asynccontextmanager
async def administrator(response: Any) -> AsyncIterator[Admin]:
    connection = Connection(KEYCLOAK, username="admin", password="p", user_realm_name="master")
    async with httpx.AsyncClient(transport=httpx.MockTransport(response)) as client:
        connection.async_s = connection.keycloak_openid.connection.async_s = client
        yield Admin(connection=connection)


@pytest.mark.parametrize(
    ("response", "reason", "message"),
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
async def test_keycloak_error_maps_to_reason_and_message(
    response: Any, reason: str, message: str
) -> None:
    async with administrator(response) as admin:
        with pytest.raises(SystemFaultError) as caught:
            await admin.a_update_realm("r", {})
    assert (caught.value.reason, caught.value.message) == (reason, message)


async def test_wrong_keycloak_url_is_not_mistaken_for_missing_realm() -> None:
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


async def dry_run_broker_and_keycloak(url: str) -> list[Outcome]:
    spec = resource(url).spec
    systems = (
        RabbitMQ(spec.messaging, spec.unsafe, Secrets()),
        Keycloak(spec.identity, Secrets()),
    )
    return [
        await attempt(system, ReconcileContext(InMemoryInventory(), OWNER), apply=False)
        for system in systems
    ]


@pytest.mark.parametrize("login", ["users", "users~2"])
async def test_admin_username_is_never_managed_as_service_account(login: str) -> None:
    class Rotated(Secrets):
        async def get(self, name: str) -> dict[str, str]:
            admin = name == "rabbitmq-admin"
            return {"username": "users" if admin else login, "password": name}

    spec = resource(BROKER).spec
    system = RabbitMQ(spec.messaging, spec.unsafe, Rotated())
    desired = await system.desired()
    owned = {"rabbitmq/user/users", "rabbitmq/user/users~2"}
    observed: Objects = {("user", "users"): {}, ("user", "users~2"): {}}
    steps = system.plan(desired, observed, owned)
    user_steps = [
        (action.verb, action.reason) for action in steps if (action.kind, action.name) in observed
    ]
    assert user_steps == [("blocked", "InvalidReference")]
    assert system.removal(observed, owned) == []


@pytest.mark.parametrize(
    ("planned", "in_secret", "reason"),
    [
        ("users", "users~2", "Progressing"),
        ("users~2", "users", "Progressing"),
        ("users~2", "events", "SecretInvalid"),
    ],
)
async def test_rotation_during_pass_is_not_reported_as_invalid_secret(
    planned: str, in_secret: str, reason: str
) -> None:
    class Rotated(Secrets):
        async def get(self, name: str) -> dict[str, str]:
            return {"username": in_secret, "password": name}

    with pytest.raises(SystemFaultError) as caught:
        await account_password(Rotated(), "users-rabbitmq", planned)
    assert caught.value.reason == reason


async def test_unresolvable_host_is_named_in_message() -> None:
    url = "http://no-such-host.invalid:9000"
    for outcome in await dry_run_broker_and_keycloak(url):
        assert outcome.reason in {"BrokerUnreachable", "KeycloakUnreachable"}
        assert outcome.message == f"{url}: the host name no-such-host.invalid cannot be resolved"


@pytest.mark.system
@pytest.mark.parametrize(
    ("host", "message"),
    [
        ("no-such-host.invalid:27017", "the host name cannot be resolved"),
        ("127.0.0.1:1", "connection refused"),
    ],
)
async def test_unreachable_database_message_includes_cause(host: str, message: str) -> None:
    mongodb = resource(BROKER).spec.mongodb
    sets = [msgspec.structs.replace(mongodb.replica_sets[0], hosts=[host])]
    system = Mongo(msgspec.structs.replace(mongodb, replica_sets=sets), Secrets())
    outcome = await attempt(system, ReconcileContext(InMemoryInventory(), OWNER), apply=False)
    assert outcome.reason == "DatabaseUnreachable"
    assert outcome.message.endswith(f"{host}: {message}")


async def test_refused_connection_message_includes_port() -> None:
    for outcome in await dry_run_broker_and_keycloak("http://127.0.0.1:1"):
        assert outcome.message == ("http://127.0.0.1:1: connection refused on port 1")


@pytest.mark.parametrize(
    ("error", "message"),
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
def test_transport_error_message_starts_with_url(error: httpx.HTTPError, message: str) -> None:
    assert connection_errors.describe("https://h.example", error) == message


def test_only_permanent_errors_are_prefixed_with_rejected_object() -> None:
    action = Action("keycloak", "update", "realm", "r", ("passwordPolicy: a -> b",))
    with (
        pytest.raises(SystemFaultError, match=r"realm r \(passwordPolicy: a -> b\): no"),
        rejecting_object(action),
    ):
        raise SystemFaultError("InvalidReference", "no")
    with pytest.raises(SystemFaultError, match=r"^later$"), rejecting_object(action):
        raise SystemFaultError("Progressing", "later")
