"""Grants the staff roles to the accounts that ``spec.identity`` lists, and to no others.

``administrators`` get the role ``admin``, and ``supportAgents`` get the role ``support``.
Anyone can register with any email address, so only a verified address counts. An account has the
role only while it has an authenticator or a passkey.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any, Final

from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.spec import Identity
from eventonight_operator.spec.identity import ADMIN_ROLE, MAX_ADMINISTRATORS, SUPPORT_ROLE
from eventonight_operator.systems.keycloak.api import NAME, Admin

# The object kind of each role's holders.
KINDS: Final = {ADMIN_ROLE: "administrator", SUPPORT_ROLE: "support-agent"}
# A group or composite role through which unlisted accounts would inherit the role.
INHERITANCE_KINDS: Final = {role: f"{kind}-inheritance" for role, kind in KINDS.items()}
# A full page always contains holders to revoke, and the next pass reads the remaining ones.
PAGE_SIZE: Final = 4 * MAX_ADMINISTRATORS
SECOND_FACTOR_TYPES: Final = ("otp", "webauthn")

Row = Mapping[str, Any]


async def observe(
    admin: Admin, spec: Identity, role: Row, composites: Iterable[Row]
) -> dict[Key, Fields]:
    """Return the accounts that have the role or should have it, and the ways to inherit it.

    Args:
        admin: Admin API client of the realm.
        spec: The resource's ``identity`` section.
        role: One of the roles in `KINDS`.
        composites: The realm's undeclared composite roles.
    """
    listed = spec.administrators if role["name"] == ADMIN_ROLE else spec.support_agents
    emails = {email.lower() for email in listed or ()}
    users = await admin.read(f"roles/{role['name']}/users", max=PAGE_SIZE)
    holder_ids = {user["id"] for user in users}
    for email in sorted(emails - {user.get("email") for user in users}):
        users += await admin.read("users", email=email, exact="true")
    # The roles of these accounts are reconciled with their clients.
    service_accounts = {f"service-account-{client.client_id.lower()}" for client in spec.clients}
    accounts: dict[Key, Fields] = {
        (KINDS[role["name"]], user["username"]): {
            "id": user["id"],
            "role": role["name"],
            "hasRole": user["id"] in holder_ids,
            "isEntitled": await _is_entitled(admin, user, emails),
        }
        for user in users
        if user["username"] not in service_accounts
    }
    return accounts | await _inheritances(admin, role, composites)


async def _is_entitled(admin: Admin, user: Row, emails: Collection[str]) -> bool:
    if user.get("email") not in emails or not user.get("emailVerified"):
        return False
    credentials = await admin.read(f"users/{user['id']}/credentials")
    return any(credential["type"] in SECOND_FACTOR_TYPES for credential in credentials)


async def _inheritances(admin: Admin, role: Row, composites: Iterable[Row]) -> dict[Key, Fields]:
    paths = {
        group["path"]: f"groups/{group['id']}/role-mappings/realm"
        for group in await admin.read(f"roles/{role['name']}/groups", max=PAGE_SIZE)
    }
    for composite in composites:
        path = f"roles-by-id/{composite['id']}/composites"
        if any(included["id"] == role["id"] for included in await admin.read(path)):
            paths[composite["name"]] = path
    return {
        (INHERITANCE_KINDS[role["name"]], name): {
            "path": path,
            "body": [role],
            "role": role["name"],
        }
        for name, path in paths.items()
    }


def plan(observed: Objects) -> Iterator[Action]:
    """Yield the actions that grant and revoke the roles."""
    for (kind, name), fields in observed.items():
        is_account = kind in KINDS.values()
        if kind in INHERITANCE_KINDS.values() or (
            is_account and fields["hasRole"] and not fields["isEntitled"]
        ):
            yield Action(NAME, "delete", kind, name, (), fields, revokes=True)
        elif is_account and fields["isEntitled"] and not fields["hasRole"]:
            yield Action(NAME, "create", kind, name, (), fields)


async def grant(admin: Admin, action: Action) -> None:
    """Sign the user out and grant the role.

    A session from before the verification may belong to a stranger who registered the address.
    """
    user_path = f"users/{action.fields['id']}"
    role = await admin.read(f"roles/{action.fields['role']}")
    await admin.call("POST", f"{user_path}/logout")
    await admin.call("POST", f"{user_path}/role-mappings/realm", [role])


async def revoke(admin: Admin, action: Action) -> None:
    """Revoke the role and sign the user out, because issued access tokens still contain it."""
    user_path = f"users/{action.fields['id']}"
    role = await admin.read(f"roles/{action.fields['role']}")
    # Also sign out first: once the role is gone, an interrupted action is not planned again.
    await admin.call("POST", f"{user_path}/logout")
    await admin.call("DELETE", f"{user_path}/role-mappings/realm", [role])
    await admin.call("POST", f"{user_path}/logout")
