"""SMTP servers for tests: one requires authentication, and one enforces a relay's limits."""

import asyncio
import ssl
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session

from client import eventually

LOGIN = "notte", "a long password"
# As a reply, this closes the connection without a response.
HANG_UP = "hang up"


class _RecordingHandler:
    """Records emails from authenticated sessions and rejects all others."""

    def __init__(self) -> None:
        self.received: list[Envelope] = []

    async def handle_DATA(self, _: SMTP, session: Session, envelope: Envelope) -> str:  # noqa: N802 - aiosmtpd's name
        if not session.authenticated:
            return "530 5.7.0 Authentication required"
        self.received.append(envelope)
        return "250 OK"


def _authenticate(*args: object) -> AuthResult:
    data = args[-1]
    assert isinstance(data, LoginPassword)
    is_known = (data.login.decode(), data.password.decode()) == LOGIN
    return AuthResult(success=is_known, handled=False)


@asynccontextmanager
async def mail_server(
    certificate: Path | None = None, *, implicit_tls: bool = False
) -> AsyncIterator[tuple[int, list[Envelope]]]:
    """Run an SMTP server on a free port. Yield the port and the list of received emails.

    Args:
        certificate: a PEM file with a certificate and its key. None disables TLS.
        implicit_tls: use TLS from the start of the connection instead of STARTTLS.
    """
    context = None
    handler = _RecordingHandler()
    if certificate is not None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate)
    starttls_context = None if implicit_tls else context

    def protocol() -> SMTP:
        # If STARTTLS is offered, clients must use it before authenticating.
        return SMTP(
            handler,
            authenticator=_authenticate,
            tls_context=starttls_context,
            auth_require_tls=starttls_context is not None,
        )

    loop = asyncio.get_running_loop()
    implicit_context = context if implicit_tls else None
    server = await loop.create_server(protocol, "127.0.0.1", 0, ssl=implicit_context)
    yield server.sockets[0].getsockname()[1], handler.received
    server.close()


class StrictRelay:
    """Records emails and connections, and limits the emails per connection.

    Attributes:
        limit: the emails per connection, the command that enforces the limit, and its reply.
        is_accepting: while this is not set, emails wait for their confirmation.
        names: the local part of each accepted email's recipient.
        replies: the reply to RCPT for some local parts.
        return_paths: the envelope sender of each accepted email.
    """

    def __init__(self) -> None:
        self.port = 0
        self.limit: tuple[int, str, str] | None = None
        self.is_accepting = asyncio.Event()
        self.is_accepting.set()
        self.names: list[str] = []
        self.messages: list[bytes] = []
        self.replies: dict[str, str] = {}
        self.return_paths: list[str] = []
        self.quit_count = 0
        self._waiting = 0
        self._accepted = Counter[SMTP]()

    @property
    def connection_count(self) -> int:
        """The number of connections so far."""
        return len(self._accepted)

    def connect(self) -> SMTP:
        """Return the protocol for a new connection."""
        server = SMTP(self, hostname="relay", enable_SMTPUTF8=True)
        self._accepted[server] = 0
        return server

    def disconnect(self) -> None:
        """Close all connections."""
        for server in self._accepted:
            if server.transport is not None:
                server.transport.close()

    async def until_waiting(self, count: int) -> None:
        """Wait until exactly this many emails wait for their confirmation."""

        async def are_waiting() -> bool:
            return self._waiting == count

        await eventually(are_waiting)

    async def handle_MAIL(  # noqa: N802 - aiosmtpd's name
        self, server: SMTP, _: Session, envelope: Envelope, address: str, __: list[str]
    ) -> str:
        envelope.mail_from = address
        return self._rejection(server, "MAIL") or "250 OK"

    async def handle_RCPT(  # noqa: N802 - aiosmtpd's name
        self, server: SMTP, _: Session, envelope: Envelope, address: str, __: list[str]
    ) -> str:
        envelope.rcpt_tos.append(address)
        reply = self.replies.get(address.partition("@")[0], "250 OK")
        return self._rejection(server, "RCPT") or reply

    async def handle_DATA(self, server: SMTP, _: Session, envelope: Envelope) -> str:  # noqa: N802 - aiosmtpd's name
        if rejection := self._rejection(server, "DATA"):
            return rejection
        self._waiting += 1
        await self.is_accepting.wait()
        self._waiting -= 1
        self._accepted[server] += 1
        self.names += [address.partition("@")[0] for address in envelope.rcpt_tos]
        self.messages.append(envelope.original_content or b"")
        self.return_paths.append(envelope.mail_from or "")
        return "250 OK"

    async def handle_QUIT(self, *_: object) -> str:  # noqa: N802 - aiosmtpd's name
        self.quit_count += 1
        return "221 Bye"

    def _rejection(self, server: SMTP, command: str) -> str | None:
        if self.limit is None:
            return None
        count, limited_command, reply = self.limit
        if command != limited_command or self._accepted[server] < count:
            return None
        if reply == HANG_UP and server.transport is not None:
            server.transport.close()
        return reply


@asynccontextmanager
async def strict_relay() -> AsyncIterator[StrictRelay]:
    """Run a `StrictRelay` on a free port."""
    relay = StrictRelay()
    server = await asyncio.get_running_loop().create_server(relay.connect, "127.0.0.1", 0)
    relay.port = server.sockets[0].getsockname()[1]
    yield relay
    server.close()
    relay.disconnect()
