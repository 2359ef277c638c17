"""What notifications keep of people: its export, and its erasure."""

from collections.abc import AsyncIterator

import msgspec

from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.runtime.clock import instant_text
from services.notifications.application.ports import Ports

PAGE = 500


class UserData(Ports):
    """Exports and erases what is kept of a user."""

    async def erase(self, user_id: str) -> Erased:
        """Remove what somebody was told, what others were told of them, and their interests."""
        self.live.expel(user_id)
        # A batch of likes that is under way would not see that they have left.
        await self.notifications.lock("like")
        await self.announcements.remove(user_id)
        await self.email_queue.forget_user(user_id)
        return Erased(
            removed={
                "interests": await self.interests.forget(user_id),
                "blocks": await self.blocks.forget_user(user_id),
                "privacy": await self.privacy.delete(user_id),
                "profile copies": await self.profiles.delete(user_id),
                "devices": await self.subscriptions.forget(user_id),
                "notifications": await self.notifications.forget_user(user_id),
            }
        )

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Return what is held of a person."""
        yield Section(name="notifications", about="What you were told, newest first.")
        number = None
        while found := await self.notifications.before(user_id, number, PAGE, with_blocked=True):
            number = found[-1].number
            for one in found:
                when = {"createdAt": instant_text(one.created_at), "read": one.read}
                yield Item({"type": one.type, **one.metadata, **when})
        yield Section(name="interests", about="Organizations and events of which you are told.")
        for subject_id in await self.interests.subjects(user_id):
            yield Item({"id": subject_id})
        yield Section(name="blocks", about="Who does not see when you are here.")
        for block in await self.blocks.of(user_id):
            if block.blocker_id == user_id:
                yield Item({"userId": block.blocked_id})
        yield Section(name="privacy", about="What others are not told of you.")
        if privacy := await self.privacy.get(user_id):
            yield Item(msgspec.to_builtins(privacy))
        yield Section(name="profile copies", about="Your name and avatar in others' notifications.")
        if profile := await self.profiles.get(user_id):
            yield Item(msgspec.to_builtins(profile))
        yield Section(name="devices", about="Where news is pushed to.")
        for device in await self.subscriptions.of(user_id):
            yield Item({"endpoint": device.endpoint})
        yield Section(name="preferences", about="What you want to be told, and how.")
        yield Item(msgspec.to_builtins(await self.notifications.preferences(user_id)))
