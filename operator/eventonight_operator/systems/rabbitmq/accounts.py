"""Finds undeclared RabbitMQ tags, permissions and limits.

They are removed from declared users and only reported for other users.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

import httpx

from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.spec import Messaging
from eventonight_operator.systems.rabbitmq.api import rows
from eventonight_operator.systems.rabbitmq.topology import NAME

# Kinds of user settings that the spec cannot declare and that are therefore removed.
UNDECLARED = ("user-limit", "topic-permission", "permission-elsewhere")
# User tags that apply to all vhosts without needing permissions, most powerful first.
BROKER_TAGS = {
    "administrator": "administers the whole broker",
    "monitoring": "sees the connections of the whole broker",
}
OUTSIDER = "outsider"
RIGHTS = ("configure", "write", "read")
# These permission patterns match no named queue or exchange.
NOTHING = {"", "^$"}

Row = Mapping[str, Any]


async def undeclared(client: httpx.AsyncClient, spec: Messaging) -> dict[Key, Fields]:
    """Return declared users' limits, topic permissions and permissions in other vhosts."""
    names = {user.name for user in spec.users}
    objects: dict[Key, Fields] = {}
    for user in await rows(client, "user-limits"):
        for limit in user["value"] if user["user"] in names else ():
            objects["user-limit", f"{user['user']}/{limit}"] = {
                "user": user["user"],
                "limit": limit,
            }
    for permission in await rows(client, "topic-permissions"):
        if permission["user"] in names:
            objects["topic-permission", f"{permission['user']} in {permission['vhost']}"] = (
                permission
            )
    for permission in await rows(client, "permissions"):
        if permission["user"] in names and permission["vhost"] != spec.vhost:
            objects["permission-elsewhere", f"{permission['user']} in {permission['vhost']}"] = (
                permission
            )
    return objects


def outsiders(
    users: Sequence[Row], permissions: Sequence[Row], known: Collection[str]
) -> dict[Key, Fields]:
    """Return the undeclared users who can administer or monitor the broker, or use the vhost.

    Args:
        users: All users of the broker.
        permissions: All permissions in the vhost.
        known: The administrator and the active account of each declared user.
    """
    granted = {permission["user"]: permission for permission in permissions}
    return {
        (OUTSIDER, user["name"]): {
            "tags": tags_of(user),
            "permissions": granted.get(user["name"], {}),
        }
        for user in users
        if user["name"] not in known
        and (BROKER_TAGS.keys() & tags_of(user) or user["name"] in granted)
    }


def notices(observed: Objects, vhost: str, surplus: Collection[Action]) -> Iterator[Action]:
    """Yield a notice for each undeclared user with access, unless it is about to be deleted."""
    deleted = {action.name for action in surplus if action.kind == "user"}
    for (kind, name), fields in observed.items():
        if kind != OUTSIDER or name in deleted:
            continue
        rights = [message for tag, message in BROKER_TAGS.items() if tag in fields["tags"]][:1]
        granted = fields["permissions"]
        if granted:
            allowed = [
                f"{operation} {granted[operation]}"
                for operation in RIGHTS
                if granted[operation] not in NOTHING
            ]
            rights.append(f"may use vhost {vhost}: {', '.join(allowed) or 'no permissions'}")
        yield Action(NAME, "notice", "user", name, ("is not declared", *rights))


def tags_of(user: Row) -> list[str]:
    """Return a user's sorted tags. RabbitMQ before 3.9 sends a comma-separated string."""
    tags = user["tags"]
    return sorted(tags.split(",") if isinstance(tags, str) else tags) if tags else []
