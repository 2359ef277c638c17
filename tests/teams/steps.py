"""Creates teams through the API, on the full stack or on the in-process backend."""

from typing import Any

import httpx
from msgspec.structs import replace

from client import Client, Person
from hostile.keycloak_admin import Keycloak
from in_process.backend import Backend
from services.contracts.teams import HEADER, INVITATION_EMAIL_PATH


def acting_for(organization: Person, member: Person) -> dict[str, str]:
    return {**member.auth, HEADER: organization.id}


async def verify_email(client: Client, person: Person) -> None:
    if isinstance(client, Backend):
        accounts = client.dependency("users", "contacts").accounts.accounts
        account = accounts[f"subject of {person.id}"]
        account.record = replace(account.record, is_verified=True)
        return
    keycloak = Keycloak(client, client.http)
    (account,) = await keycloak.call("GET", f"eventonight/users?exact=true&email={person.email}")
    path = f"eventonight/users/{account['id']}"
    await keycloak.call("PUT", path, {**account, "emailVerified": True})


async def verified(client: Client, role: str = "member") -> Person:
    person = await client.register(role)
    await verify_email(client, person)
    return person


async def post_invitation(
    client: Client,
    organization: Person,
    email: str,
    role: str = "scanner",
    *,
    by: Person | None = None,
    **fields: object,
) -> httpx.Response:
    path = f"/organizations/{organization.id}/invitations"
    headers = acting_for(organization, by or organization)
    return await client.users(
        "POST", path, json={"email": email, "role": role, **fields}, headers=headers
    )


async def invite(
    client: Client,
    organization: Person,
    email: str,
    role: str = "scanner",
    *,
    by: Person | None = None,
    **fields: object,
) -> tuple[str, str]:
    """Return the ID of a new invitation, and a token like the one in its email."""
    response = await post_invitation(client, organization, email, role, by=by, **fields)
    assert response.status_code == 201, response.text
    invitation_id = response.json()["id"]
    path = INVITATION_EMAIL_PATH.format(invitation_id=invitation_id)
    response = await client.users("POST", path, headers=await client.service())
    return invitation_id, response.json()["token"]


async def accept(client: Client, person: Person, token: str) -> httpx.Response:
    return await client.users(
        "POST", "/invitations/acceptance", json={"token": token}, headers=person.auth
    )


async def join(
    client: Client, organization: Person, role: str, event_ids: list[str] | None = None
) -> Person:
    """Register a user and add the user to a verified organization's team."""
    member = await verified(client)
    _, token = await invite(client, organization, member.email, role, eventIds=event_ids)
    response = await accept(client, member, token)
    assert response.status_code == 200, response.text
    return member


async def post_key(
    client: Client,
    organization: Person,
    *permissions: str,
    by: Person | None = None,
    **fields: object,
) -> httpx.Response:
    path = f"/organizations/{organization.id}/api-keys"
    body = {"name": "Accounting", "permissions": permissions, **fields}
    headers = acting_for(organization, by or organization)
    return await client.users("POST", path, json=body, headers=headers)


async def create_key(
    client: Client, organization: Person, *permissions: str, **fields: Any
) -> dict[str, Any]:
    """Return a new API key with its `secret`."""
    response = await post_key(client, organization, *permissions, **fields)
    assert response.status_code == 201, response.text
    return dict(response.json())


def key_auth(key: dict[str, Any]) -> dict[str, str]:
    return {"Authorization": f"Bearer {key['secret']}"}
