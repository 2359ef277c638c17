"""A client secret is rotated under sign-ins, in front of the real Keycloak."""

import asyncio
from collections.abc import Mapping
from pathlib import Path

import httpx
import pytest
from msgspec.structs import replace

from client import eventually
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.secretstore import ManagedSecret, accepted_secret
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.spec.value_types import SecretRef
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.keycloak.client_secrets import ClientSecrets
from servers import Servers
from services.contracts.errors import UnavailableError
from services.kit.identity.confidential_client import ConfidentialClient

SECRET = "events-client"
CLIENT = "events-service"
FORM = {"grant_type": "client_credentials"}


class Store:
    """Secrets of the stack, copied, so that others keep theirs."""

    def __init__(self, servers: Servers) -> None:
        self._given = servers.setup.paths.secrets
        self.own: dict[str, Mapping[str, str]] = {}

    async def get(self, name: str) -> Mapping[str, str] | None:
        return self.own.get(name) or self._given.read(name)

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        self.own[name] = data

    async def create(self, name: str, data: Mapping[str, str], account: str) -> None:
        client = account.removeprefix("keycloak/client/")
        assert name == accepted_secret(client.replace("-service", "-client"))
        self.own[name] = data

    async def list_managed(self) -> Mapping[str, ManagedSecret]:
        return dict.fromkeys(self.own, ManagedSecret())

    async def set_account(self, name: str, account: str) -> None:
        raise AssertionError((name, account))

    async def remove(self, name: str) -> None:
        del self.own[name]


class Pods:
    """Pods that have the credentials of before until they are rolled."""

    current = True

    async def are_current(self, _: str) -> bool:
        return self.current


class Pod:
    """A service's client, started with the Secrets as they are; signs in all the time."""

    def __init__(self, servers: Servers, store: Store, folder: Path) -> None:
        self._url = f"{servers.environment('events')['KEYCLOAK_URL']}/realms/eventonight"
        declared = (store.own.get(SECRET) or {})["clientSecret"]
        folder.mkdir()
        (folder / "declared").write_text(declared)
        accepted = store.own.get(accepted_secret(SECRET))
        if accepted:
            (folder / "accepted").write_text(accepted["clientSecret"])
        self._client = ConfidentialClient(CLIENT, declared, str(folder))
        self._over = asyncio.Event()
        self._task = asyncio.create_task(self._sign_in())
        self.accepted = self.refused = 0

    async def _sign_in(self) -> None:
        async with httpx.AsyncClient() as http:
            while not self._over.is_set():
                url = f"{self._url}/protocol/openid-connect/token"
                try:
                    response = await http.post(url, data=FORM, auth=self._client, timeout=10)
                except UnavailableError:
                    self.refused += 1
                else:
                    response.raise_for_status()
                    self.accepted += 1

    async def some(self, count: int = 5) -> None:
        """Wait until it has asked so many times more."""
        wanted = self.accepted + self.refused + count

        async def asked() -> bool:
            return self.accepted + self.refused >= wanted

        await eventually(asked, seconds=30)

    async def end(self) -> None:
        self._over.set()
        await self._task


async def passed(system: Keycloak) -> Outcome:
    outcome = await attempt(
        system, ReconcileContext(InMemoryInventory(), Ownership("default/local"))
    )
    assert not outcome.fault, outcome
    return outcome


@pytest.mark.usefixtures("with_realm")
@pytest.mark.parametrize("overlap", [True, False])
async def test_client_secret_is_rotated_without_a_refusal_only_by_the_overlap(
    servers: Servers, tmp_path: Path, *, overlap: bool
) -> None:
    store = Store(servers)
    pods = Pods()
    first = dict(await store.get(SECRET) or {})
    store.own[SECRET] = first
    secrets = ClientSecrets(store, store, pods) if overlap else ClientSecrets(store)
    system = Keycloak(servers.setup.resource.spec.identity, store, secrets)
    assert (await passed(system)).settled
    old = Pod(servers, store, tmp_path / "old")
    await old.some()

    store.own[SECRET] = {**first, "clientSecret": "the-next-one"}
    pods.current = False
    outcome = await passed(system)
    assert outcome.settled is not overlap
    new = Pod(servers, store, tmp_path / "new")
    await asyncio.gather(old.some(), new.some())
    await old.end()
    pods.current = True
    assert (await passed(system)).settled
    await new.some()
    await new.end()
    late = Pod(servers, store, tmp_path / "late")
    await late.some()
    await late.end()

    store.own[SECRET] = first
    assert (await passed(system)).settled
    assert (old.refused == 0) is overlap
    assert new.refused == late.refused == 0


@pytest.mark.usefixtures("with_realm")
async def test_a_renamed_client_stays_while_its_secret_names_it(servers: Servers) -> None:
    store = Store(servers)
    identity = servers.setup.resource.spec.identity
    terms = ReconcileContext(InMemoryInventory(), Ownership("default/local"))
    store.own["extra"] = {"clientId": "old", "clientSecret": "its-secret"}
    extra = replace(identity.clients[0], secret_ref=SecretRef(name="extra"))

    async def declare(*names: str) -> Outcome:
        clients = [*identity.clients, *(replace(extra, client_id=one) for one in names)]
        return await attempt(Keycloak(replace(identity, clients=clients), store), terms)

    try:
        assert (await declare("old")).settled
        renamed = await declare("new")
        assert "clientId must be new" in renamed.message
    finally:
        removed = await declare()
    assert [one.name for one in removed.done if one.kind == "client"] == ["old"]
