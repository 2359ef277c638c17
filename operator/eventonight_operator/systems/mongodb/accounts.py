"""Who may do what in a replica set: administrator, members among themselves, services."""

from collections.abc import Mapping
from typing import Any

from pymongo.errors import OperationFailure
from pymongo.saslprep import saslprep

from eventonight_operator.engine import ownership
from eventonight_operator.engine.errors import ObjectRefusedError, SystemFaultError
from eventonight_operator.engine.plan import Fields, Key
from eventonight_operator.engine.secretstore import SecretStore, account_password, credentials
from eventonight_operator.spec import Database, ReplicaSet
from eventonight_operator.systems.mongodb import connection
from eventonight_operator.systems.mongodb.connection import Connection, Connector, Login

AS_IN_SECRET = "as in its Secret"  # noqa: S105 - a word for people
MAX_USERS = 1_000
# Built-in roles that see how the servers fare, and nothing that is in them.
MONITORING = frozenset({"clusterMonitor@admin", "read@local"})
# The collection of a database that holds its owner mark.
MARKS = "eventonight.io"


def user_name(one: ReplicaSet, database: Database) -> str:
    """Return how a service's user is told of."""
    return f"{one.name}/{database.name}/{database.user}"


class Accounts:
    """The accounts of one replica set, seen through one of its members.

    Args:
        wanted: what the resource says of the set.
        secrets: where credentials live.
        connector: opens connections to the members.
    """

    def __init__(self, wanted: ReplicaSet, secrets: SecretStore, connector: Connector) -> None:
        self.wanted = wanted
        self._connector = connector
        self._secrets = secrets

    async def administrator(self, host: str) -> tuple[Login | None, bool]:
        """Return a login that may do everything, ``None`` while there is no administrator yet.

        The second value tells whether the administrator's Secret logs in.
        """
        login = await self.admin_login()
        try:
            async with self._connector.one(host, login) as client:
                await client.admin.command("connectionStatus")
        except OperationFailure as error:
            if error.code != connection.AUTHENTICATION_FAILED:
                raise
        else:
            return login, True
        member = await self.member_login()
        if member is None:
            if await self._connector.has_no_user(host):
                return None, False
            raise SystemFaultError(
                "DatabaseUnauthorized", f"{self.wanted.name}: the administrator is refused"
            )
        async with self._connector.one(host, member) as client:
            found = await client.admin.command("usersInfo", login["username"])
        return (member, False) if found["users"] else (None, False)

    async def listed(self, client: Connection, host: str) -> dict[Key, Fields]:
        """Return all users but the administrator, and the declared databases that hold something.

        What ``reaches`` our databases of an undeclared user's roles is said with it.
        """
        name = self.wanted.name
        administrator = (await self.admin_login())["username"]
        listed = await client.admin.command("usersInfo", {"forAllDBs": True})
        users = {(one["db"], one["user"]): one for one in listed["users"][:MAX_USERS]}
        users.pop(("admin", administrator), None)
        found: dict[Key, Fields] = {
            ("user", f"{name}/{db}/{user}"): {"reaches": self._reaching(one)}
            for (db, user), one in users.items()
        }
        for database in self.wanted.databases:
            present = users.get((database.name, database.user))
            if present:
                matches = await self._can_log_in(host, database)
                found["user", user_name(self.wanted, database)] = {
                    "password": AS_IN_SECRET if matches else "other",
                    "roles": _roles(present),
                    "authenticationRestrictions": await self._restrictions(client, database),
                }
        there = await client.list_database_names()
        for one in self.wanted.databases:
            if one.name in there:
                found["database", f"{name}/{one.name}"] = await self._database(client, one.name)
        return found

    def _reaching(self, user: Mapping[str, Any]) -> list[str]:
        """Return which of a user's roles are about our databases, or about all."""
        places = {"admin", *(one.name for one in self.wanted.databases)}
        held = [one for one in _roles(user) if one.rpartition("@")[2] in places]
        return [one for one in held if one not in MONITORING]

    async def _restrictions(self, client: Connection, database: Database) -> list[Any]:
        """Return from where alone a service's user may log in; the list of all users is silent."""
        users = client[database.name]
        asked = await users.command("usersInfo", database.user, showAuthenticationRestrictions=True)
        return [rule for one in asked["users"] for rule in one["authenticationRestrictions"]]

    async def _database(self, client: Connection, name: str) -> Fields:
        """Return what a database says of its owner."""
        mark = await client[name][MARKS].find_one({"_id": ownership.KIND}, {"_id": False})
        return {} if mark is None else {ownership.KIND: mark}

    async def password(self, database: Database) -> str:
        """Return the password of a database's user.

        Raises:
            ObjectRefusedError: its Secret cannot be used.
        """
        secret = database.secret_ref.name
        return _usable(secret, await account_password(self._secrets, secret, database.user))

    async def _can_log_in(self, host: str, database: Database) -> bool:
        try:
            password = await self.password(database)
        except ObjectRefusedError:
            # What would change it is refused for the same reason, and told of.
            return False
        login = Login.of(database.user, password, database.name)
        try:
            async with self._connector.one(host, login) as client:
                await client[database.name].command("connectionStatus")
        except OperationFailure as error:
            if error.code == connection.AUTHENTICATION_FAILED:
                return False
            raise
        return True

    async def admin_login(self) -> Login:
        """Return the administrator's login, as in its Secret."""
        username, password = await credentials(
            self._secrets, self.wanted.admin_secret_ref.name, "username", "password"
        )
        return Login.of(username, _usable(self.wanted.admin_secret_ref.name, password))

    async def member_login(self) -> Login | None:
        """Return the members' own login, which works before there is any account."""
        reference = self.wanted.keyfile_secret_ref
        if reference is None:
            return None
        # Not by `credentials`: in a key, unlike in a password, white space does not count.
        key = (await self._secrets.get(reference.name) or {}).get("key")
        if not key:
            raise SystemFaultError("SecretMissing", f"secret {reference.name}: key is missing")
        return Login.of_member(key)


def _usable(secret: str, password: str) -> str:
    """Return a password, unless SCRAM forbids its characters (RFC 4013)."""
    try:
        saslprep(password)
    except ValueError as error:
        words = f"secret {secret}: key password has characters that MongoDB refuses, like emoji"
        raise ObjectRefusedError("SecretInvalid", words) from error
    return password


def _roles(user: Mapping[str, Any]) -> list[str]:
    return [f"{role['role']}@{role['db']}" for role in user["roles"]]
