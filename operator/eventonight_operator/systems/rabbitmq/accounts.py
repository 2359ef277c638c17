"""Who may do what on the broker: the declared accounts whole, everybody else's rights as a notice.

A user's rights are its tags, its permissions in every vhost, its topic permissions and its limits.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

import httpx

from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.spec import Messaging
from eventonight_operator.systems.rabbitmq.api import rows
from eventonight_operator.systems.rabbitmq.topology import NAME

# Rights of a declared user that the resource never gives.
UNDECLARED = ("user-limit", "topic-permission", "permission-elsewhere")
# Tags that count in every vhost, also without permissions there; the first includes the second.
BROKER_TAGS = {
    "administrator": "administers the whole broker",
    "monitoring": "sees the connections of the whole broker",
}
OUTSIDER = "outsider"
RIGHTS = ("configure", "write", "read")
# An empty expression allows nothing but objects without a name.
NOTHING = {"", "^$"}

Row = Mapping[str, Any]


async def undeclared(client: httpx.AsyncClient, wanted: Messaging) -> dict[Key, Fields]:
    """Return what declared users may or may not do beyond what a resource can say."""
    names = {one.name for one in wanted.users}
    found: dict[Key, Fields] = {}
    for user in await rows(client, "user-limits"):
        for limit in user["value"] if user["user"] in names else ():
            found["user-limit", f"{user['user']}/{limit}"] = {"user": user["user"], "limit": limit}
    for one in await rows(client, "topic-permissions"):
        if one["user"] in names:
            found["topic-permission", f"{one['user']} in {one['vhost']}"] = one
    for one in await rows(client, "permissions"):
        if one["user"] in names and one["vhost"] != wanted.vhost:
            found["permission-elsewhere", f"{one['user']} in {one['vhost']}"] = one
    return found


def outsiders(
    users: Sequence[Row], permissions: Sequence[Row], known: Collection[str]
) -> dict[Key, Fields]:
    """Return who is not known and may administer or watch the broker, or use the vhost.

    Args:
        users: all of the broker's.
        permissions: all of the vhost's.
        known: the administrator, and of each declared user the account in force.
    """
    held = {one["user"]: one for one in permissions}
    return {
        (OUTSIDER, one["name"]): {"tags": tags_of(one), "permissions": held.get(one["name"], {})}
        for one in users
        if one["name"] not in known and (BROKER_TAGS.keys() & tags_of(one) or one["name"] in held)
    }


def notices(observed: Objects, vhost: str, surplus: Collection[Action]) -> Iterator[Action]:
    """Yield a line about each outsider that stays: whoever made them may have had reasons."""
    going = {one.name for one in surplus if one.kind == "user"}
    for (kind, name), fields in observed.items():
        if kind != OUTSIDER or name in going:
            continue
        rights = [words for tag, words in BROKER_TAGS.items() if tag in fields["tags"]][:1]
        held = fields["permissions"]
        if held:
            allowed = [f"{do} {held[do]}" for do in RIGHTS if held[do] not in NOTHING]
            rights.append(f"may use vhost {vhost}: {', '.join(allowed) or 'nothing in it'}")
        yield Action(NAME, "notice", "user", name, ("is not declared", *rights))


def tags_of(user: Row) -> list[str]:
    """Return a user's tags; brokers before 3.9 list them as one text."""
    tags = user["tags"]
    return sorted(tags.split(",") if isinstance(tags, str) else tags) if tags else []
