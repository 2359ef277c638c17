"""Helpers that turn user IDs into lists of public profiles."""

from collections.abc import Callable, Collection, Sequence

import msgspec

from services.contracts.errors import NotFoundError
from services.interactions.domain import User
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Replica

UNNAMED = User()
# A list that reaches this window is expensive to count and to filter.
LONG_LIST = Window(limit=1, offset=500)


class ListedUser(msgspec.Struct, frozen=True):
    """A user in a list. `followed` is true if the caller follows that user."""

    id: str
    user: User
    followed: bool = False


class UserPage(msgspec.Struct, frozen=True):
    """A page of users, with the total count and the count hidden by privacy settings."""

    items: Sequence[ListedUser]
    total: int
    hidden: int = 0

    def without(self, hides: Callable[[User], bool]) -> "UserPage":
        """Return the page without the users whose current privacy settings hide them."""
        shown = [item for item in self.items if not hides(item.user)]
        hidden = self.hidden + len(self.items) - len(shown)
        return msgspec.structs.replace(self, items=shown, hidden=hidden)


async def require_user(users: Replica[User], user_id: str) -> User:
    """Load a user. Raise `NotFoundError` if the user is unknown."""
    user = await users.get(user_id)
    if user is None:
        raise NotFoundError("no such user")
    return user


async def load_users(
    users: Replica[User], ids: Sequence[str], followed: Collection[str] = ()
) -> Sequence[ListedUser]:
    """Load users in the order of the IDs. An unknown user gets an empty profile."""
    profiles = await users.get_many(ids)
    return [
        ListedUser(user_id, profiles.get(user_id, UNNAMED), user_id in followed) for user_id in ids
    ]


def is_self(visitor: Identity | None, user_id: str) -> bool:
    """Return whether the visitor is signed in as the given user."""
    return visitor is not None and visitor.user_id == user_id
