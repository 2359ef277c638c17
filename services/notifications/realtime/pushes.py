"""Delivers each user's Socket.IO notifications (pushes) once and in sequence number order.

MongoDB is the source of truth. A broadcast push is forwarded directly only if it has the next
sequence number and refers to no hidden content. Otherwise the pushes are read from the database.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Annotated, Any

import msgspec

from services.kit.http.schemas import about
from services.kit.runtime.batching import Batcher
from services.notifications.application.ports import RealtimeStore
from services.notifications.domain import Push

PAGE = 100
# Replay pages are also limited in bytes, because each socket buffers its page in memory.
PAGE_BYTES = 200_000
USER_BATCH_SIZE = 1_000
UNKNOWN = -1
# A client that wants no replay sends JavaScript's largest safe integer as its cursor.
NO_REPLAY = 2**53 - 1


class Position(msgspec.Struct, frozen=True, rename="camel"):
    """The last sequence number replayed to a socket, and whether more pushes remain."""

    number: Annotated[int, about("Sequence number up to which notifications were replayed.")]
    has_more: Annotated[bool, about("If true, emit `resume` with `number` as the `cursor`.")]


# Emits (event, data) to a Socket.IO room, which is a user ID or a socket ID.
Send = Callable[[str, Mapping[str, Any], str], Awaitable[None]]


@dataclass
class _UserState:
    sockets: set[str] = field(default_factory=set)
    number: int = UNKNOWN
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)


class PushDispatcher:
    """Tracks the users connected to this replica and the last sequence number sent to each.

    Args:
        store: the stored pushes.
        send: emits an event to one socket, or to all sockets in a user's room.
        admit: adds a socket to its user's room, so that it receives new pushes.
    """

    def __init__(
        self, store: RealtimeStore, send: Send, admit: Callable[[str, str], Awaitable[None]]
    ) -> None:
        self._store = store
        self._send = send
        self._admit = admit
        self._users: dict[str, _UserState] = {}
        # Batch the lookups, because a stopping replica's users all reconnect together.
        self._newest = Batcher(self._find_newest, max_size=USER_BATCH_SIZE)

    def sockets(self, user_id: str) -> Collection[str]:
        """Return the IDs of a user's sockets on this replica."""
        state = self._users.get(user_id)
        return frozenset(state.sockets) if state else frozenset()

    async def add(self, user_id: str, socket: str, cursor: int) -> int:
        """Register a socket, and return the last sequence number sent to its user.

        If the socket's `cursor` is ahead of this replica, the user's other sockets catch up first.
        """
        state = self._users.setdefault(user_id, _UserState())
        state.sockets.add(socket)
        async with state.lock:
            if state.number == UNKNOWN:
                state.number = await self._newest(user_id)
            elif cursor > state.number:
                await self._send_missing(user_id, state)
            return state.number

    async def _find_newest(self, user_ids: Sequence[str]) -> Sequence[int]:
        numbers = await self._store.latest_sequence_numbers(user_ids)
        return [numbers.get(user_id, 0) for user_id in user_ids]

    async def is_cursor_invalid(self, cursor: int, newest: int) -> bool:
        """Return whether a cursor is ahead of the newest sequence number or predates a restore."""
        if cursor in {0, newest} or cursor >= NO_REPLAY:
            return False
        return cursor > newest or cursor < await self._store.first_valid_cursor()

    def remove(self, user_id: str, socket: str) -> None:
        """Unregister a closed socket."""
        state = self._users[user_id]
        state.sockets.discard(socket)
        if not state.sockets:
            del self._users[user_id]

    async def resume(self, user_id: str, socket: str, number: int) -> Position:
        """Send a socket one page of the notifications it missed after a sequence number.

        After the last page, the socket is subscribed to new notifications.
        """
        state = self._users.get(user_id)
        if state is None:  # The user has disconnected in the meantime.
            return Position(number, has_more=False)
        async with state.lock:
            is_behind = number < state.number
            pushes = await self._store.pushes_after(user_id, number, PAGE + 1) if is_behind else ()
            # Newer pushes will be sent to the user's room, so they are not replayed here.
            missed = [push for push in pushes if push.number <= state.number]
            page = _first_page(missed)
            for push in page:
                await self._push(push, socket)
            if len(page) < len(missed):
                return Position(page[-1].number, has_more=True)
            await self._admit(user_id, socket)
            return Position(state.number, has_more=False)

    async def deliver(self, user_id: str, number: int, push: Push | None = None) -> None:
        """Send a connected user their unsent notifications up to a sequence number.

        `push` is the notification with that number, if known. Passing it can save a database query.
        """
        state = self._users.get(user_id)
        if state is None:
            return
        async with state.lock:
            if state.number == UNKNOWN or number <= state.number:
                return
            is_next = number == state.number + 1
            if push is not None and is_next and not await self._store.may_be_hidden(push):
                await self._push(push, user_id)
            else:
                await self._send_missing(user_id, state)
            state.number = max(state.number, number)

    async def catch_up(self) -> None:
        """Poll MongoDB for notifications that connected users have missed, and send them."""
        connected_ids = list(self._users)
        for start in range(0, len(connected_ids), USER_BATCH_SIZE):
            user_ids = connected_ids[start : start + USER_BATCH_SIZE]
            for user_id, number in (await self._store.latest_sequence_numbers(user_ids)).items():
                await self.deliver(user_id, number)

    async def _send_missing(self, user_id: str, state: _UserState) -> None:
        while pushes := await self._store.pushes_after(user_id, state.number, PAGE):
            for push in pushes:
                await self._push(push, user_id)
                state.number = push.number
            if len(pushes) < PAGE:
                return

    async def _push(self, push: Push, to: str) -> None:
        await self._send(push.event, {**push.data, "number": push.number}, to)


def _first_page(pushes: Sequence[Push]) -> Sequence[Push]:
    size = 0
    for count, push in enumerate(pushes, start=1):
        size += len(msgspec.json.encode(push.data))
        if count == PAGE or size >= PAGE_BYTES:
            return pushes[:count]
    return pushes
