"""Creates the local demo's administrator and support agent, whose credentials are public.

The product image does not contain this package, so the accounts cannot be created on a cluster.
"""

import argparse
import asyncio
import json
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import httpx
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP

from eventonight_operator.reconcile import reconcile
from local.configuration import StackConfig

USERNAME = "marta.admin"
ORGANIZER = "sunset"
EMAIL = f"{USERNAME}@example.com"
SUPPORT_USERNAME = "paolo.support"
PASSWORD = "notteBuona24!"  # noqa: S105 - the demo accounts' password is public
TOTP_SECRET = "eventonight-demo-otp"  # noqa: S105 - also public
DIGITS = 6
PERIOD_SECONDS = 30
TIMEOUT_SECONDS = 60
OTP_CREDENTIAL = {
    "type": "otp",
    "secretData": json.dumps({"value": TOTP_SECRET}),
    "credentialData": json.dumps(
        {"subType": "totp", "digits": DIGITS, "period": PERIOD_SECONDS, "algorithm": "HmacSHA1"}
    ),
}


def one_time_code() -> str:
    """Return the current one-time code (RFC 6238)."""
    totp = TOTP(TOTP_SECRET.encode(), DIGITS, SHA1(), PERIOD_SECONDS)  # noqa: S303 - as in the realm
    return totp.generate(time.time()).decode()


def print_code(_: argparse.Namespace) -> int:
    """Print the current one-time code."""
    sys.stdout.write(f"{one_time_code()}\n")
    return 0


def set_up(config: StackConfig, source_ip: str, *, users_url: str = "") -> str:
    """Create the accounts if necessary, let the reconciler grant their roles, and sign in.

    Args:
        config: The stack's configuration.
        source_ip: The local IP address to connect from.
        users_url: The URL of the users service, for a stack without a gateway.

    Returns:
        The administrator's access token, or an empty string if the manifest does not list one.

    Raises:
        ValueError: A step failed.
    """
    if EMAIL not in (config.resource.spec.identity.administrators or ()):
        return ""
    url = users_url or f"http://{config.paths.host}/api/users"
    login = {"username": USERNAME, "password": PASSWORD}
    transport = httpx.HTTPTransport(local_address=source_ip)
    try:
        with httpx.Client(transport=transport, timeout=TIMEOUT_SECONDS) as client:
            for username in (USERNAME, SUPPORT_USERNAME):
                account = {"username": username, "email": f"{username}@example.com"}
                response = client.post(f"{url}/register", json=login | account | {"role": "member"})
                if response.status_code != httpx.codes.BAD_REQUEST:  # 400 means that it exists.
                    response.raise_for_status()
                verify_and_enroll(config, username)
            _grant_role(config)
            response = client.post(f"{url}/login", json={**login, "otp": one_time_code()})
            return str(response.raise_for_status().json()["accessToken"])
    except httpx.HTTPError as error:
        raise ValueError(f"cannot set up the demo administrator: {error}") from error


def set_up_organizer(config: StackConfig, source_ip: str) -> None:
    """Create the demo's main organizer with a verified address, which the seed cannot do.

    Raises:
        ValueError: A step failed.
    """
    account = {"username": ORGANIZER, "email": f"{ORGANIZER}@example.com", "role": "organization"}
    url = f"http://{config.paths.host}/api/users/register"
    transport = httpx.HTTPTransport(local_address=source_ip)
    try:
        with httpx.Client(transport=transport, timeout=TIMEOUT_SECONDS) as client:
            response = client.post(url, json=account | {"password": PASSWORD})
        if response.status_code != httpx.codes.BAD_REQUEST:  # 400 means that it exists.
            response.raise_for_status()
        verify_email(config, ORGANIZER)
    except httpx.HTTPError as error:
        raise ValueError(f"cannot set up the demo organizer: {error}") from error


def verify_email(config: StackConfig, username: str) -> None:
    """Mark an account's email address as verified."""
    with _find_accounts(config, username) as (keycloak, accounts):
        for path, user in accounts.items():
            keycloak.put(path, json=user | {"emailVerified": True}).raise_for_status()


def verify_and_enroll(config: StackConfig, username: str) -> None:
    """Mark an account's email address as verified, and give it the demo's TOTP secret."""
    with _find_accounts(config, username) as (keycloak, accounts):
        for path, user in accounts.items():
            # Keycloak accepts a code once per credential, so a repeated run needs a new credential.
            for credential in keycloak.get(f"{path}/credentials").raise_for_status().json():
                if credential["type"] == "otp":
                    keycloak.delete(f"{path}/credentials/{credential['id']}").raise_for_status()
            changes = {"emailVerified": True, "credentials": [OTP_CREDENTIAL]}
            keycloak.put(path, json=user | changes).raise_for_status()


@contextmanager
def _find_accounts(
    config: StackConfig, username: str
) -> Iterator[tuple[httpx.Client, dict[str, Any]]]:
    """Yield a client of Keycloak's Admin API, and the accounts with a username by their path."""
    identity = config.resource.spec.identity
    form = {
        "grant_type": "password",
        "client_id": "admin-cli",
        **config.paths.secret("keycloak-admin"),
    }
    with httpx.Client(base_url=identity.keycloak.url, timeout=TIMEOUT_SECONDS) as keycloak:
        response = keycloak.post("/realms/master/protocol/openid-connect/token", data=form)
        token = response.raise_for_status().json()["access_token"]
        keycloak.headers["Authorization"] = f"Bearer {token}"
        users_path = f"/admin/realms/{identity.realm.name}/users"
        response = keycloak.get(users_path, params={"username": username, "exact": "true"})
        users = response.raise_for_status().json()
        yield keycloak, {f"{users_path}/{user['id']}": user for user in users}


def _grant_role(config: StackConfig) -> None:
    paths = config.paths
    (outcome,) = asyncio.run(
        reconcile(config.resource, paths.secrets, ["keycloak"], paths.inventory)
    )
    if not outcome.ready:
        raise ValueError(f"cannot grant the staff roles: {outcome.reason} {outcome.message}")
