"""Tracks in Redis which users are connected to any replica.

Each replica stores a set of its user IDs and renews one expiring heartbeat key, so a heartbeat's
cost does not depend on the number of users. Without Redis, a replica knows only its own users.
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
HEARTBEAT_SECONDS = 3.0
HEARTBEAT_TTL_SECONDS = 12
# The user set outlives the heartbeat key, so a dead replica's users can be reported offline.
USERS_TTL_SECONDS = 3_600

log = logs.get(__name__)


class Presence:
    """One replica's view of which users are online."""

    def __init__(self, redis: Redis | None) -> None:
        self._redis = redis
        self._replica = uuid.uuid4().hex
        self._local_users: set[str] = set()

    async def add(self, user_id: str) -> bool:
        """Register a user on this replica. Return True if the user was offline before."""
        if user_id in self._local_users:
            return False
        self._local_users.add(user_id)
        users_key = _users_key(self._replica)
        return not await self._is_elsewhere(
            user_id, lambda commands: commands.sadd(users_key, user_id)
        )

    async def remove(self, user_id: str) -> bool:
        """Unregister a user from this replica. Return True if the user is now offline."""
        if user_id not in self._local_users:
            return False
        self._local_users.remove(user_id)
        users_key = _users_key(self._replica)
        return not await self._is_elsewhere(
            user_id, lambda commands: commands.srem(users_key, user_id)
        )

    async def is_online(self, user_id: str) -> bool:
        """Return whether a user is connected to any replica."""
        return user_id in self._local_users or await self._is_elsewhere(user_id)

    async def keep_alive(self) -> None:
        """Send heartbeats until cancelled. A separate job keeps other work from delaying them."""
        while True:
            await self._heartbeat()
            await asyncio.sleep(HEARTBEAT_SECONDS)

    async def sweep(self, on_offline: Callable[[str], Awaitable[None]]) -> None:
        """Call `on_offline` for users whose only replica has died. Runs until cancelled."""
        while True:
            for user_id in await self._remove_dead_replicas():
                if not await self.is_online(user_id):
                    await on_offline(user_id)
            await asyncio.sleep(HEARTBEAT_SECONDS)

    async def _heartbeat(self) -> None:
        users_key = _users_key(self._replica)

        def renew(commands: Pipeline) -> None:
            commands.sadd(REPLICAS, self._replica)
            commands.set(_heartbeat_key(self._replica), "", ex=HEARTBEAT_TTL_SECONDS)
            commands.expire(users_key, USERS_TTL_SECONDS)
            commands.scard(users_key)

        def rebuild(commands: Pipeline) -> None:
            commands.delete(users_key)
            if self._local_users:
                commands.sadd(users_key, *self._local_users)

        results = await self._execute(renew)
        if results and results[-1] != len(
            self._local_users
        ):  # Redis missed updates or lost its data.
            await self._execute(rebuild)

    async def _remove_dead_replicas(self) -> set[str]:
        others = await self._other_replicas()
        alive = await self._execute(
            lambda commands: [commands.exists(_heartbeat_key(other)) for other in others]
        )
        user_ids: set[str] = set()
        for replica, is_alive in zip(others, alive, strict=False):
            if not is_alive:
                user_ids |= await self._remove_replica(replica)
        return user_ids

    async def _remove_replica(self, replica: str) -> set[str]:
        """Unregister a dead replica and return its user IDs. Only the first caller gets them."""

        def remove(commands: Pipeline) -> None:
            commands.srem(REPLICAS, replica)
            commands.smembers(_users_key(replica))
            commands.delete(_users_key(replica))

        results = await self._execute(remove)
        return {user_id.decode() for user_id in results[1]} if results and results[0] else set()

    async def _is_elsewhere(
        self, user_id: str, change: Callable[[Pipeline], object] | None = None
    ) -> bool:
        """Return whether a user is connected to another replica.

        `change` runs in the same Redis transaction. If a user leaves two replicas concurrently,
        exactly one of them sees the user go offline.
        """
        others = await self._other_replicas()

        def query(commands: Pipeline) -> None:
            for other in others:
                commands.sismember(_users_key(other), user_id)
            if change is not None:
                change(commands)

        return any((await self._execute(query))[: len(others)])

    async def _other_replicas(self) -> Sequence[str]:
        results = await self._execute(lambda commands: commands.smembers(REPLICAS))
        replicas = {replica.decode() for replica in results[0]} if results else set()
        return sorted(replicas - {self._replica})

    async def _execute(self, fill: Callable[[Pipeline], object]) -> Sequence[Any]:
        """Run the commands that `fill` queues. Return no results if Redis is unavailable."""
        if self._redis is None:
            return ()
        try:
            async with self._redis.pipeline() as commands:
                fill(commands)
                return await commands.execute()
        except RedisError as error:
            log.info("redis unavailable, presence limited to this replica", error=str(error))
            return ()


def _heartbeat_key(replica: str) -> str:
    return f"live:life:{replica}"


def _users_key(replica: str) -> str:
    return f"live:users:{replica}"
