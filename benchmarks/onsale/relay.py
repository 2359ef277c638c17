"""A mail relay with slow replies.

A real relay runs on another machine. This one therefore parses as little as possible, because the
mail catcher would take a noticeable share of the CPU from the services.
"""

import asyncio
import re
import time
from collections import defaultdict
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from benchmarks.measuring.environment import Environment

SLOW_REPLY_SECONDS = 0.02
MAX_EMAIL_BYTES = 5_000_000
CODE = re.compile(rb"^Subject: (\d{6}) ", re.MULTILINE)
TICKET_ATTACHMENT = b'filename="tickets.pdf"'


class Relay:
    """Accepts email and records the confirmation codes and ticket emails of each recipient.

    Attributes:
        reply_seconds: The delay before each SMTP reply.
        connections: The number of connections accepted so far.
        campaign_emails: The number of campaign emails so far.
        ticket_emails: The arrival times of ticket emails (``time.perf_counter``) by recipient.
    """

    def __init__(self) -> None:
        self.reply_seconds = SLOW_REPLY_SECONDS
        self.connections = 0
        self.campaign_emails = 0
        self.ticket_emails: defaultdict[str, list[float]] = defaultdict(list)
        self._codes: defaultdict[str, asyncio.Queue[str]] = defaultdict(asyncio.Queue)
        self._writers: set[asyncio.StreamWriter] = set()

    async def next_code(self, address: str) -> str:
        """Wait for a confirmation code."""
        return await self._codes[address].get()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Handle one SMTP connection."""
        self.connections += 1
        self._writers.add(writer)
        with suppress(OSError, asyncio.IncompleteReadError):
            await self._converse(reader, writer)
        self._writers.discard(writer)
        writer.close()

    def disconnect(self) -> None:
        """Close all connections."""
        for writer in self._writers:
            writer.close()

    async def _converse(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        async def reply(line: bytes) -> None:
            await asyncio.sleep(self.reply_seconds)
            writer.write(line + b"\r\n")

        await reply(b"220 relay")
        recipient = ""
        while line := await reader.readline():
            command = line[:4].upper()
            if command == b"QUIT":
                await reply(b"221 Bye")
                return
            if command == b"RCPT":
                recipient = line.partition(b"<")[2].partition(b">")[0].decode()
            if command == b"DATA":
                await reply(b"354 Go ahead")
                self._record(recipient, await reader.readuntil(b"\r\n.\r\n"))
            await reply(b"250 OK")

    def _record(self, recipient: str, content: bytes) -> None:
        if code := CODE.search(content.partition(b"\r\n\r\n")[0]):
            self._codes[recipient].put_nowait(code[1].decode())
        elif TICKET_ATTACHMENT in content:
            self.ticket_emails[recipient].append(time.perf_counter())
        elif b"X-Delivery-Token" in content:
            self.campaign_emails += 1


@asynccontextmanager
async def slow_relay(env: Environment) -> AsyncIterator[Relay]:
    """Replace the stack's mail catcher with a slow relay."""
    relay = Relay()
    async with env.stopped("portal"):
        server = await asyncio.start_server(
            relay.serve, "127.0.0.1", env.port("smtp"), limit=MAX_EMAIL_BYTES
        )
        try:
            yield relay
        finally:
            server.close()
            relay.disconnect()
