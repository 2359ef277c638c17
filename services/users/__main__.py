"""Account administration commands: ``python -m services.users COMMAND NAME``.

Run them with the environment of the users service. `delete` erases a user's data in all services,
even if the Keycloak account is already gone. `grant` and `revoke` manage the platform role, which
gives access to the sale health page.
"""

import argparse
import os
import sys

import uvloop

from services.kit.database_context import DatabaseContext
from services.kit.runtime.settings import SettingsError, load, parse_peers
from services.kit.storage.shared_key import SharedKey
from services.users.app import MODERATION_KEY, Settings, build_account_lifecycle
from services.users.application.account_deletion import ProfileDeletion
from services.users.application.receipts import Receipts
from services.users.application.throttle import Throttle
from services.users.domain import sign_in_name
from services.users.gateways.keycloak import Keycloak
from services.users.storage.accounts import MongoCounters, MongoReceipts, MongoUsers
from services.users.storage.email_changes import MongoEmailChanges
from services.users.storage.security_notices import MongoSecurityNotices
from services.users.storage.sign_in_records import MongoSignInRecords
from services.users.storage.teams import MongoTeams


async def delete(settings: Settings, name: str) -> str | None:
    """Delete the user with the given username or email address.

    Returns:
        The URL path of the deletion receipt, or ``None`` if the user does not exist.
    """
    context = DatabaseContext("users", settings)
    database = context.database
    users = MongoUsers(context.database)
    expected = ("users", *parse_peers(settings.peers))
    try:
        user = await users.find_by_sign_in_name(sign_in_name(name))
        if user is None:
            return None
        moderation_key = SharedKey(database, MODERATION_KEY)
        await moderation_key.prepare()
        keycloak = Keycloak.from_settings(context, settings)
        deletion = ProfileDeletion(
            users=users,
            receipts=Receipts(MongoReceipts(database), expected),
            throttle=Throttle(MongoCounters(database)),
            teams=MongoTeams(database),
            security=[
                MongoSecurityNotices(database),
                MongoSignInRecords(database),
                MongoEmailChanges(database),
            ],
            moderation=build_account_lifecycle(context, settings, keycloak, moderation_key),
            outbox=context.outbox,
            intents=context.intents,
            transaction=database.transaction,
        )
        return f"/receipts/{await deletion.delete_profile(user.id)}"
    finally:
        await database.close()


async def set_platform_role(settings: Settings, name: str, *, granted: bool) -> bool:
    """Grant or revoke a user's platform role. Return ``False`` if the user does not exist."""
    context = DatabaseContext("users", settings)
    try:
        user = await MongoUsers(context.database).find_by_sign_in_name(sign_in_name(name))
        if user is not None:
            await Keycloak.from_settings(context, settings).set_platform_role(
                user.id, granted=granted
            )
        return user is not None
    finally:
        await context.client.aclose()
        await context.database.close()


async def run(settings: Settings, command: str, name: str) -> str:
    """Run a command and return its success message, or "" if the user does not exist."""
    if command == "delete":
        receipt = await delete(settings, name)
        return f"Deleted {name}. Track the erasure at {receipt}" if receipt else ""
    granted = command == "grant"
    message = f"{name} {'now' if granted else 'no longer'} has the platform role"
    return message if await set_platform_role(settings, name, granted=granted) else ""


def main() -> int:
    """Run the command line and return its exit status."""
    parser = argparse.ArgumentParser(prog="python -m services.users", description=__doc__)
    parser.add_argument("command", choices=["delete", "grant", "revoke"])
    parser.add_argument("name", help="username or e-mail address")
    args = parser.parse_args()
    try:
        message = uvloop.run(run(load(Settings, os.environ), args.command, args.name))
    except SettingsError as error:
        sys.stderr.write(f"{error}\n")
        return 2
    if not message:
        sys.stderr.write(f"User not found: {args.name}\n")
        return 1
    sys.stdout.write(f"{message}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
