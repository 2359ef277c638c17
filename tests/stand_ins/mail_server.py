"""A mail server that takes mails from whoever logs in, for tests of whoever sends them."""

import asyncio
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session

LOGIN = "notte", "a long password"


class _Guarded:
    """Keeps what was sent with the right login."""

    def __init__(self) -> None:
        self.taken: list[Envelope] = []

    async def handle_DATA(self, _: SMTP, session: Session, envelope: Envelope) -> str:  # noqa: N802 - aiosmtpd's name
        if not session.authenticated:
            return "530 5.7.0 Authentication required"
        self.taken.append(envelope)
        return "250 kept"


def _authenticate(*given: object) -> AuthResult:
    data = given[-1]
    assert isinstance(data, LoginPassword)
    is_known = (data.login.decode(), data.password.decode()) == LOGIN
    return AuthResult(success=is_known, handled=False)


@asynccontextmanager
async def mail_server(
    certificate: Path | None = None, *, from_the_first_byte: bool = False
) -> AsyncIterator[tuple[int, list[Envelope]]]:
    """Serve on a free port; yield it, and the mails that were taken.

    Args:
        certificate: with its key; without one nothing is encrypted.
        from_the_first_byte: whether it is used at once, and not when a client asks for it.
    """
    context = None
    handler = _Guarded()
    if certificate is not None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate)
    asked = None if from_the_first_byte else context

    def protocol() -> SMTP:
        # A login is refused before STARTTLS, where that is offered.
        return SMTP(
            handler,
            authenticator=_authenticate,
            tls_context=asked,
            auth_require_tls=asked is not None,
        )

    loop = asyncio.get_running_loop()
    at_once = context if from_the_first_byte else None
    server = await loop.create_server(protocol, "127.0.0.1", 0, ssl=at_once)
    yield server.sockets[0].getsockname()[1], handler.taken
    server.close()
