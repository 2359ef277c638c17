"""Use cases for the privacy settings that hide a user's likes and attendance."""

from dataclasses import dataclass

from services.contracts.errors import NotFoundError
from services.contracts.messages import PrivacyUpdated
from services.interactions.application.ports import (
    Attendance,
    Follows,
    Likes,
    Privacy,
    Suggestions,
)
from services.interactions.application.transactions import Transactions
from services.interactions.application.user_lists import require_user
from services.interactions.domain import User
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Outbox, Replica


@dataclass(frozen=True, kw_only=True)
class PrivacyUseCases:
    """Reads and updates a user's privacy settings."""

    users: Replica[User]
    likes: Likes
    attendance: Attendance
    follows: Follows
    privacy: Privacy
    suggestions: Suggestions
    outbox: Outbox
    transactions: Transactions

    async def get(self, caller: Identity, user_id: str) -> User:
        """Return a user with their privacy settings.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: the user is unknown.
        """
        caller.check_self(user_id)
        return await require_user(self.users, user_id)

    async def change(
        self,
        caller: Identity,
        user_id: str,
        *,
        likes: bool,
        attendance: bool,
        shows_future: bool = False,
        hides_from_suggestions: bool | None = None,
    ) -> None:
        """Replace a user's privacy settings. They also apply to existing likes and tickets.

        `likes` and `attendance` are True to hide that activity. `shows_future` is True to show
        attendance at upcoming events. `hides_from_suggestions` is None to keep that setting.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: the user is unknown.
        """
        caller.check_self(user_id)
        changed = PrivacyUpdated(
            user_id=user_id,
            hides_likes=likes,
            hides_attendance=attendance,
            shows_future_attendance=shows_future,
        )

        async def work() -> None:
            if not await self.privacy.set_visibility(
                user_id, likes=likes, attendance=attendance, shows_future=shows_future
            ):
                raise NotFoundError("no such user")
            await self.likes.set_visibility(user_id, hidden=likes)
            await self.attendance.set_visibility(user_id, hidden=attendance, opted_in=shows_future)
            if hides_from_suggestions is not None:
                await self.suggestions.set_opt_out(user_id, is_opted_out=hides_from_suggestions)
            revision = await self.follows.touch(user_id)
            await self.outbox.append(changed, key=user_id, version=revision or 0)

        await self.transactions.single(work)
