"""A Keycloak admin client that creates test clients and realms and rotates signing keys."""

import contextlib
import uuid
from collections.abc import AsyncIterator
from typing import Any

import httpx

from client import Client

AUDIENCE_MAPPER = {
    "name": "audience",
    "protocol": "openid-connect",
    "protocolMapper": "oidc-audience-mapper",
    "config": {"included.custom.audience": "eventonight", "access.token.claim": "true"},
}
SECRET = "only-for-this-test"


class Keycloak:
    """Calls the Admin REST API of the running stack's Keycloak."""

    def __init__(self, product: Client, http: httpx.AsyncClient) -> None:
        paths = product.servers.setup.paths
        self.base = f"http://127.0.0.1:{paths.ports['keycloak']}"
        self.public = f"http://auth.{paths.host}"
        self._credentials = paths.secret("keycloak-admin")
        self._http = http
        self._clients: list[str] = []

    async def token(self, realm: str, **form: str) -> dict[str, Any]:
        """Post a form to the realm's token endpoint, and return the response body."""
        url = f"{self.base}/realms/{realm}/protocol/openid-connect/token"
        response = await self._http.post(url, data=form)
        assert response.is_success, response.text
        tokens: dict[str, Any] = response.json()
        return tokens

    async def administrator(self) -> str:
        """Return an administrator's access token from the master realm."""
        form = {"grant_type": "password", "client_id": "admin-cli", **self._credentials}
        return str((await self.token("master", **form))["access_token"])

    async def call(self, method: str, path: str, body: object = None) -> Any:
        headers = {"Authorization": f"Bearer {await self.administrator()}"}
        url = f"{self.base}/admin/realms/{path}".rstrip("/")
        response = await self._http.request(method, url, json=body, headers=headers)
        assert response.is_success, response.text
        return response.json() if response.content else None

    async def add_client(self, realm: str, **fields: Any) -> dict[str, str]:
        """Create a client with a service account, and return the form for its token request."""
        name = f"t-{uuid.uuid4().hex[:8]}"
        key = str(uuid.uuid4())
        body = {
            "id": key,
            "clientId": name,
            "secret": SECRET,
            "publicClient": False,
            "serviceAccountsEnabled": True,
            "standardFlowEnabled": False,
            "protocolMappers": [AUDIENCE_MAPPER],
            **fields,
        }
        await self.call("POST", f"{realm}/clients", body)
        self._clients.append(f"{realm}/clients/{key}")
        return {"grant_type": "client_credentials", "client_id": name, "client_secret": SECRET}

    async def remove_clients(self) -> None:
        """Delete the added clients, so that later checks of the realm do not report them."""
        while self._clients:
            await self.call("DELETE", self._clients.pop())

    async def replace_signing_key(self, realm: str) -> None:
        """Generate a new signing key and delete the old keys."""
        components = await self.call(
            "GET", f"{realm}/components?type=org.keycloak.keys.KeyProvider"
        )
        old = [provider for provider in components if provider["providerId"] == "rsa-generated"]
        new = {
            "name": f"k-{uuid.uuid4().hex[:8]}",
            "providerId": "rsa-generated",
            "providerType": "org.keycloak.keys.KeyProvider",
            "config": {"priority": ["1000"], "algorithm": ["RS256"], "keyUse": ["SIG"]},
        }
        await self.call("POST", f"{realm}/components", new)
        for provider in old:
            await self.call("DELETE", f"{realm}/components/{provider['id']}")

    @contextlib.asynccontextmanager
    async def another_realm(self) -> AsyncIterator[str]:
        """Create a temporary realm and yield its name."""
        name = f"r-{uuid.uuid4().hex[:8]}"
        await self.call("POST", "", {"realm": name, "enabled": True})
        yield name
        await self.call("DELETE", name)
        self._clients = [path for path in self._clients if not path.startswith(f"{name}/")]
