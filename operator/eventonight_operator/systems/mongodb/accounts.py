"""Reads and verifies the administrator, keyfile and service accounts of a replica set."""

from collections.abc import Mapping
from typing import Any

from pymongo.errors import OperationFailure
from pymongo.saslprep import saslprep

from eventonight_operator.engine import ownership
from eventonight_operator.engine.errors import ObjectRejectedError, SystemFaultError
from eventonight_operator.engine.plan import Fields, Key
from eventonight_operator.engine.secretstore import SecretStore, account_password, credentials
from eventonight_operator.spec import Database, ReplicaSet
from eventonight_operator.systems.mongodb import connection, shards
from eventonight_operator.systems.mongodb.connection import Connection, Connector, Login

AS_IN_SECRET = "as in its Secret"  # noqa: S105 - A placeholder, not a password.
MAX_USERS = 1_000
# Monitoring roles, which are not reported when an undeclared user has them.
MONITORING = frozenset({"clusterMonitor@admin", "read@local"})
# Name of the collection that stores a database's owner marker.
MARKER_COLLECTION = "eventonight.io"


def user_name(replica_set: ReplicaSet, database: Database) -> str:
    """Return a user's name in plans and the inventory: ``replica-set/database/user``."""
    return f"{replica_set.name}/{database.name}/{database.user}"


class Accounts:
    """Reads the accounts of one replica set and checks them against their Secrets."""

    def __init__(self, spec: ReplicaSet, secrets: SecretStore, connector: Connector) -> None:
        self.spec = spec
        self._connector = connector
        self._secrets = secrets

    async def administrator(self, host: str) -> tuple[Login | None, bool]:
        """Return a login with full privileges, and whether the administrator's Secret works.

        Falls back to keyfile authentication if the password is wrong. The login is ``None`` if no
        administrator exists yet.
        """
        login = await self.admin_login()
        try:
            async with self._connector.direct(host, login) as client:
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
                "DatabaseUnauthorized", f"{self.spec.name}: administrator authentication failed"
            )
        async with self._connector.direct(host, member) as client:
            response = await client.admin.command("usersInfo", login["username"])
        return (member, False) if response["users"] else (None, False)

    async def observe(self, client: Connection, host: str) -> dict[Key, Fields]:
        """Return all users except the administrator, and the declared databases that exist.

        For an undeclared user, ``reaches`` lists the roles that give access to managed databases.
        """
        name = self.spec.name
        administrator = (await self.admin_login())["username"]
        response = await client.admin.command("usersInfo", {"forAllDBs": True})
        users = {(info["db"], info["user"]): info for info in response["users"][:MAX_USERS]}
        users.pop(("admin", administrator), None)
        objects: dict[Key, Fields] = {
            ("user", f"{name}/{db}/{user}"): {"reaches": self._relevant_roles(info)}
            for (db, user), info in users.items()
        }
        for database in self.spec.databases:
            present = users.get((database.name, database.user))
            if present:
                matches = await self._can_log_in(host, database)
                objects["user", user_name(self.spec, database)] = {
                    "password": AS_IN_SECRET if matches else "other",
                    "roles": _roles(present),
                    "authenticationRestrictions": await self._restrictions(client, database),
                }
        for database_name, fields in (await self._existing_databases(client)).items():
            marker = await self._database(client, database_name)
            objects["database", f"{name}/{database_name}"] = {**fields, **marker}
        return objects

    async def _existing_databases(self, client: Connection) -> dict[str, Fields]:
        """Return the declared databases that exist, each with its shard if it has one."""
        declared = [database.name for database in self.spec.databases]
        if self.spec.sharded:
            # Unlike listDatabases, this includes empty databases and needs no other shard.
            located = await shards.locate(client, declared)
            return {name: {"shard": shard} for name, shard in located.items()}
        existing = await client.list_database_names()
        return {name: {} for name in declared if name in existing}

    def _relevant_roles(self, user: Mapping[str, Any]) -> list[str]:
        """Return a user's roles on the managed databases or on ``admin``, except monitoring."""
        databases = {"admin", *(database.name for database in self.spec.databases)}
        roles = [role for role in _roles(user) if role.rpartition("@")[2] in databases]
        return [role for role in roles if role not in MONITORING]

    async def _restrictions(self, client: Connection, database: Database) -> list[Any]:
        """Return a user's authenticationRestrictions, which the list of all users omits."""
        users = client[database.name]
        response = await users.command(
            "usersInfo", database.user, showAuthenticationRestrictions=True
        )
        return [rule for info in response["users"] for rule in info["authenticationRestrictions"]]

    async def _database(self, client: Connection, name: str) -> Fields:
        """Read a database's owner marker."""
        marker = await client[name][MARKER_COLLECTION].find_one(
            {"_id": ownership.KIND}, {"_id": False}
        )
        return {} if marker is None else {ownership.KIND: marker}

    async def password(self, database: Database) -> str:
        """Read the password of a database user from its Secret.

        Raises:
            ObjectRejectedError: The Secret is missing or invalid.
        """
        secret = database.secret_ref.name
        return _usable(secret, await account_password(self._secrets, secret, database.user))

    async def _can_log_in(self, host: str, database: Database) -> bool:
        try:
            password = await self.password(database)
        except ObjectRejectedError:
            # The resulting password update fails and reports the invalid Secret.
            return False
        login = Login.from_password(database.user, password, database.name)
        try:
            async with self._connector.direct(host, login) as client:
                await client[database.name].command("connectionStatus")
        except OperationFailure as error:
            if error.code == connection.AUTHENTICATION_FAILED:
                return False
            raise
        return True

    async def admin_login(self) -> Login:
        """Read the MongoDB administrator's credentials from their Secret."""
        username, password = await credentials(
            self._secrets, self.spec.admin_secret_ref.name, "username", "password"
        )
        return Login.from_password(username, _usable(self.spec.admin_secret_ref.name, password))

    async def member_login(self) -> Login | None:
        """Return the keyfile login, which works before any user exists, or ``None`` if unset."""
        reference = self.spec.keyfile_secret_ref
        if reference is None:
            return None
        # Skip the whitespace check of `credentials`: MongoDB ignores whitespace in keyfiles.
        key = (await self._secrets.get(reference.name) or {}).get("key")
        if not key:
            raise SystemFaultError("SecretMissing", f"secret {reference.name}: key is missing")
        return Login.from_keyfile(key)


def _usable(secret: str, password: str) -> str:
    """Return the password, or raise if SASLprep (RFC 4013) forbids its characters."""
    try:
        saslprep(password)
    except ValueError as error:
        message = (
            f"secret {secret}: key password has characters that MongoDB rejects, such as emoji"
        )
        raise ObjectRejectedError("SecretInvalid", message) from error
    return password


def _roles(user: Mapping[str, Any]) -> list[str]:
    return [f"{role['role']}@{role['db']}" for role in user["roles"]]
