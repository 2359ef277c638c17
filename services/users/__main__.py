"""Changes accounts for whoever runs the product: ``python -m services.users delete NAME``.

It runs beside the service, with the same environment. `delete` is for people who ask for it:
everything else follows as if they had done it themselves, also where their account was deleted at
Keycloak before. `grant` and `revoke` say who may see how the product runs.
"""

import argparse
import os
import sys

import uvloop

from services.kit.database_context import DatabaseContext
from services.kit.runtime.settings import SettingsError, addresses, load
from services.users.app import Settings
from services.users.application.account_deletion import ProfileDeletion
from services.users.application.receipts import Receipts
from services.users.application.throttle import Throttle
from services.users.domain import sign_in_name
from services.users.gateways.keycloak import Keycloak
from services.users.storage import MongoCounters, MongoReceipts, MongoUsers


async def delete(settings: Settings, name: str) -> str | None:
    """Delete who has a username or an e-mail address; return the receipt's path.

    Returns:
        ``None`` where nobody has it.
    """
    context = DatabaseContext("users", settings)
    database = context.database
    users = MongoUsers(context.database)
    expected = ("users", *addresses(settings.peers))
    try:
        user = await users.by_sign_in(sign_in_name(name))
        if user is None:
            return None
        deletion = ProfileDeletion(
            users=users,
            receipts=Receipts(MongoReceipts(database), expected),
            throttle=Throttle(MongoCounters(database)),
            **context.ports,
        )
        return f"/receipts/{await deletion.delete_profile(user.id)}"
    finally:
        await database.close()


async def set_platform(settings: Settings, name: str, *, granted: bool) -> bool:
    """Say whether somebody may see how the product runs; ``False`` where nobody has the name."""
    context = DatabaseContext("users", settings)
    try:
        user = await MongoUsers(context.database).by_sign_in(sign_in_name(name))
        if user is not None:
            await Keycloak.of(context, settings).set_platform(user.id, granted=granted)
        return user is not None
    finally:
        await context.client.aclose()
        await context.database.close()


async def run(settings: Settings, command: str, name: str) -> str:
    """Run a command and return what it did, an empty text where nobody has the name."""
    if command == "delete":
        receipt = await delete(settings, name)
        return f"{name} is deleted; who still has to follow is told at {receipt}" if receipt else ""
    granted = command == "grant"
    words = f"{name} may {'now' if granted else 'no longer'} see how the product runs"
    return words if await set_platform(settings, name, granted=granted) else ""


def main() -> int:
    """Run the command line and return its exit status."""
    parser = argparse.ArgumentParser(prog="python -m services.users", description=__doc__)
    parser.add_argument("command", choices=["delete", "grant", "revoke"])
    parser.add_argument("name", help="username or e-mail address")
    given = parser.parse_args()
    try:
        done = uvloop.run(run(load(Settings, os.environ), given.command, given.name))
    except SettingsError as error:
        sys.stderr.write(f"{error}\n")
        return 2
    if not done:
        sys.stderr.write(f"nobody is called {given.name}\n")
        return 1
    sys.stdout.write(f"{done}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
