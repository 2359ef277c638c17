"""Presence: who is connected to any replica, kept in Redis while their replicas give signs of life.

Each replica keeps a set of its users, and a key that expires unless it is renewed. So a beat costs
the same for one user and for thousands. Without Redis, each replica knows its own users only.
"""

import asyncio
import uuid
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from redis.asyncio import Redis
from redis.asyncio.client import Pipeline
from redis.exceptions import RedisError

from services.kit.runtime import logs

REPLICAS = "live:replicas"
BEAT_SECONDS = 3.0
ALIVE_SECONDS = 12
# Longer than a replica counts as alive: its users are read from the set once it is gone.
SET_SECONDS = 3_600

log = logs.get(__name__)


class Presence:
    """Who is connected, seen from one replica.

    Args:
        cache: Redis, or ``None``.
    """

    def __init__(self, cache: Redis | None) -> None:
        self._cache = cache
        self._replica = uuid.uuid4().hex
        self._here: set[str] = set()

    async def add(self, user_id: str) -> bool:
        """Note that somebody is connected here, and tell whether they were connected nowhere."""
        if user_id in self._here:
            return False
        self._here.add(user_id)
        mine = _users(self._replica)
        return not await self._is_elsewhere(user_id, lambda commands: commands.sadd(mine, user_id))

    async def remove(self, user_id: str) -> bool:
        """Note that somebody is not connected here, and tell whether that was their last place."""
        if user_id not in self._here:
            return False
        self._here.remove(user_id)
        mine = _users(self._replica)
        return not await self._is_elsewhere(user_id, lambda commands: commands.srem(mine, user_id))

    async def is_online(self, user_id: str) -> bool:
        """Tell whether somebody is connected to any replica."""
        return user_id in self._here or await self._is_elsewhere(user_id)

    async def keep_alive(self) -> None:
        """Give signs of life, until cancelled; a job of its own, so that nothing delays them."""
        while True:
            await self._beat()
            await asyncio.sleep(BEAT_SECONDS)

    async def sweep(self, went: Callable[[str], Awaitable[None]]) -> None:
        """Call `went` for whoever went away with a replica that gives none, until cancelled."""
        while True:
            for user_id in await self._bury_dead():
                if not await self.is_online(user_id):
                    await went(user_id)
            await asyncio.sleep(BEAT_SECONDS)

    async def _beat(self) -> None:
        mine = _users(self._replica)

        def renew(commands: Pipeline) -> None:
            commands.sadd(REPLICAS, self._replica)
            commands.set(_life(self._replica), "", ex=ALIVE_SECONDS)
            commands.expire(mine, SET_SECONDS)
            commands.scard(mine)

        def restate(commands: Pipeline) -> None:
            commands.delete(mine)
            if self._here:
                commands.sadd(mine, *self._here)

        known = await self._ask(renew)
        if known and known[-1] != len(self._here):  # Redis was away, or forgot
            await self._ask(restate)

    async def _bury_dead(self) -> set[str]:
        others = await self._others()
        alive = await self._ask(lambda commands: [commands.exists(_life(one)) for one in others])
        gone: set[str] = set()
        for replica, lives in zip(others, alive, strict=False):
            if not lives:
                gone |= await self._bury(replica)
        return gone

    async def _bury(self, replica: str) -> set[str]:
        """Return the users of a dead replica, to one of those who find it dead."""

        def remove(commands: Pipeline) -> None:
            commands.srem(REPLICAS, replica)
            commands.smembers(_users(replica))
            commands.delete(_users(replica))

        found = await self._ask(remove)
        return {user_id.decode() for user_id in found[1]} if found and found[0] else set()

    async def _is_elsewhere(
        self, user_id: str, change: Callable[[Pipeline], object] | None = None
    ) -> bool:
        """Tell whether somebody is connected to another replica.

        A change is made in the same instant: of two replicas that somebody leaves at once, one is
        the last.
        """
        others = await self._others()

        def ask(commands: Pipeline) -> None:
            for one in others:
                commands.sismember(_users(one), user_id)
            if change is not None:
                change(commands)

        return any((await self._ask(ask))[: len(others)])

    async def _others(self) -> Sequence[str]:
        found = await self._ask(lambda commands: commands.smembers(REPLICAS))
        everybody = {replica.decode() for replica in found[0]} if found else set()
        return sorted(everybody - {self._replica})

    async def _ask(self, fill: Callable[[Pipeline], object]) -> Sequence[Any]:
        """Return what Redis answers to some commands, nothing while it is away."""
        if self._cache is None:
            return ()
        try:
            async with self._cache.pipeline() as commands:
                fill(commands)
                return await commands.execute()
        except RedisError as error:
            log.info("who is connected to other replicas is not known", error=str(error))
            return ()


def _life(replica: str) -> str:
    return f"live:life:{replica}"


def _users(replica: str) -> str:
    return f"live:users:{replica}"
