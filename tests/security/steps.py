"""Reads the emails of security notices and objects to them, on the in-process backend."""

from datetime import timedelta
from typing import Any

import httpx

from client import PASSWORD, Client, Person, eventually, random_ip_header
from in_process.backend import Backend
from services.contracts.moderation import NOTICE_EMAIL_PATH
from services.kit.runtime.clock import utc_now
from services.users.application.security.models import SecondFactor
from services.users.storage.security_notices import COLLECTION
from users.fakes import KeycloakAccount


async def notice_email(backend: Backend, recipient: Person, kind: str) -> Any:
    """Wait for a notice to a user, and return the email for the newest one of its kind."""
    notices = backend.databases["users"][COLLECTION]
    query = {"recipientIds": recipient.id, "kind": kind}
    notice = await eventually(lambda: notices.find_one(query, sort=[("createdAt", -1)]))
    return await composed_email(backend, f"security:{notice['_id']}:{recipient.id}")


async def composed_email(backend: Backend, email_id: str) -> Any:
    """Return the email that the notifications service would send for a `NoticeCreated`."""
    path = NOTICE_EMAIL_PATH.format(notice_id=email_id)
    response = await backend.users("POST", path, headers=await backend.service())
    return response.raise_for_status().json()


async def object_to(backend: Backend, email: Any) -> httpx.Response:
    """Follow the link in a notice's email and object to the change."""
    path, _, token = email["linkPath"].partition("#")
    return await backend.users("POST", f"{path}/objection", json={"token": token})


def keycloak_account(backend: Backend, person: Person) -> KeycloakAccount:
    accounts = backend.dependency("users", "contacts").accounts.accounts
    account: KeycloakAccount = accounts[f"subject of {person.id}"]
    return account


def add_second_factor(
    backend: Backend, person: Person, name: str, *, factor_type: str = "otp", days_ago: int = 0
) -> None:
    created_at = utc_now() - timedelta(days=days_ago)
    factor = SecondFactor(id=name, type=factor_type, label=name, created_at=created_at)
    keycloak_account(backend, person).second_factors.append(factor)


async def sign_in(client: Client, person: Person) -> httpx.Response:
    """Sign in with the test password. On success, give the person the new tokens."""
    login = {"username": person.username, "password": PASSWORD}
    response = await client.users("POST", "/login", json=login, headers=random_ip_header())
    if response.is_success:
        person.access = response.json()["accessToken"]
        person.refresh = response.json()["refreshToken"]
    return response
