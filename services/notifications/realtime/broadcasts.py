"""Broadcasts: what one replica tells all others through Redis, at once and at most once.

Nothing may rest on them: a connection that is cut loses what was said meanwhile, and nobody hears
of that. Whoever needs all of it reads the store, again each time the subscription comes back.
"""

import asyncio
import uuid
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import suppress
from typing import Any

import msgspec
from redis.asyncio import Redis
from redis.asyncio.client import PubSub
from redis.asyncio.retry import Retry
from redis.backoff import NoBackoff
from redis.exceptions import RedisError

from services.contracts.errors import UnavailableError
from services.kit.runtime import logs
from services.notifications.realtime.pushes import Push

CHANNEL = "live"
ANSWER_SECONDS = 1.0
PROBE_SECONDS = 2.0
MAX_WAITING = 10_000
BATCH = 500

log = logs.get(__name__)


class Pushed(msgspec.Struct, frozen=True, tag=True):
    """What users are told, by their ids."""

    pushes: Mapping[str, Push]


class Announced(msgspec.Struct, frozen=True, tag=True):
    """A change of a user's presence, and the IDs of the users who may see it."""

    event: str
    user_id: str
    timestamp: str
    audience: Collection[str] = ()


class Signalled(msgspec.Struct, frozen=True, tag=True):
    """What one user hears now or never: it is stored nowhere."""

    user_id: str
    event: str
    data: Mapping[str, str]


class Expelled(msgspec.Struct, frozen=True, tag=True):
    """A user whose sockets end."""

    user_id: str


Signal = Pushed | Announced | Signalled | Expelled


class _Letter(msgspec.Struct, frozen=True):
    sender: str
    # Each is decoded alone: a replica of a newer version may tell of other kinds, too.
    signals: Sequence[msgspec.Raw]


_encoder = msgspec.json.Encoder()
_letters = msgspec.json.Decoder(_Letter)
_signals = msgspec.json.Decoder(Signal)


def open_cache(url: str, ca_file: str = "") -> Redis | None:
    """Return a client that never hides a lost connection, ``None`` without an address."""
    if not url:
        return None
    authorities: dict[str, Any] = {"ssl_ca_certs": ca_file} if ca_file else {}
    return Redis.from_url(
        url,
        socket_timeout=ANSWER_SECONDS,
        socket_connect_timeout=ANSWER_SECONDS,
        retry=Retry(NoBackoff(), 0),
        **authorities,
    )


class Broadcasts:
    """Tells this replica and all others.

    Args:
        cache: Redis; without it, only this replica hears.
        hear: what is done with a signal.
        catch_up: called whenever signals may have been missed.
    """

    def __init__(
        self,
        cache: Redis | None,
        hear: Callable[[Signal], Awaitable[None]],
        catch_up: Callable[[], Awaitable[None]],
    ) -> None:
        self._cache = cache
        self._hear = hear
        self._catch_up = catch_up
        self._sender = uuid.uuid4().hex
        # Apart: Redis may hang, and so may the store that is asked when a signal is heard.
        self._local: asyncio.Queue[Signal] = asyncio.Queue(MAX_WAITING)
        self._outgoing: asyncio.Queue[Signal] = asyncio.Queue(MAX_WAITING)
        self._is_deaf = cache is not None

    @property
    def jobs(self) -> Mapping[str, Callable[[], Awaitable[None]]]:
        """What has to run in the background, by name."""
        return {
            "loopback": self._hear_own,
            "broadcasts": self._send,
            "subscription": self._subscribe,
        }

    def tell(self, signal: Signal) -> None:
        """Tell all replicas, without waiting for any; what is too much is left to the store."""
        for queue in (self._outgoing, self._local):
            with suppress(asyncio.QueueFull):
                queue.put_nowait(signal)

    async def check(self) -> None:
        """Check that this replica hears the others.

        Raises:
            UnavailableError: it does not.
        """
        if self._is_deaf:
            raise UnavailableError("deaf: hears of other replicas by the store alone")

    async def _hear_own(self) -> None:
        while True:
            await self._hear(await self._local.get())

    async def _send(self) -> None:
        while True:
            signals = [await self._outgoing.get()]
            while len(signals) < BATCH and not self._outgoing.empty():
                signals.append(self._outgoing.get_nowait())
            await self._publish(signals)

    async def _subscribe(self) -> None:
        """Hear other replicas until the connection is lost."""
        if self._cache is None:
            await asyncio.Event().wait()
            return
        async with self._cache.pubsub() as channel:
            try:
                await channel.subscribe(CHANNEL)
                await self._listen(channel)
            finally:
                self._is_deaf = True

    async def _listen(self, channel: PubSub) -> None:
        """Hear messages; a line that stays silent is probed, as one that is dead says nothing.

        Raises:
            ConnectionError: no answer to the probe.
        """
        is_probed = False
        while True:
            message = await channel.get_message(timeout=PROBE_SECONDS)
            if message is None:
                if is_probed:
                    raise ConnectionError("Redis does not answer")
                await channel.ping()
            elif message["type"] == "subscribe":
                self._is_deaf = False
                await self._catch_up()
            elif message["type"] == "message":
                letter = _letters.decode(message["data"])
                if letter.sender != self._sender:
                    await self._hear_all(letter.signals)
            is_probed = message is None

    async def _hear_all(self, signals: Sequence[msgspec.Raw]) -> None:
        for encoded in signals:
            try:
                signal = _signals.decode(encoded)
            except msgspec.ValidationError as error:
                log.info("a signal of another version is left out", error=str(error))
            else:
                await self._hear(signal)

    async def _publish(self, signals: Sequence[Signal]) -> None:
        if self._cache is None:
            return
        letter = _Letter(self._sender, [msgspec.Raw(_encoder.encode(one)) for one in signals])
        try:
            await self._cache.publish(CHANNEL, _encoder.encode(letter))
        except RedisError as error:
            log.info("the other replicas will hear by the store", error=str(error))
