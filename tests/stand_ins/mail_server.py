"""An SMTP server for tests that requires authentication and records the emails it receives."""

import asyncio
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session

LOGIN = "notte", "a long password"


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
