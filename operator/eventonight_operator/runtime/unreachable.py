"""Why a server cannot be worked with, in words: its address first, then what went wrong."""

import socket
import ssl
from collections.abc import Iterator

import httpx

MAX_DETAIL = 300


def in_words(address: str, error: httpx.HTTPError) -> str:
    """Return why a request did not come to a response.

    Args:
        address: of the server, as the resource has it.
        error: what the HTTP client raised.
    """
    url = httpx.URL(address)
    for cause in _causes(error):
        if isinstance(cause, socket.gaierror):
            return f"{address}: the host name {url.host} is not known"
        if isinstance(cause, ConnectionRefusedError):
            return f"{address}: nothing listens at port {_port(url)} (connection refused)"
        if isinstance(cause, ssl.SSLCertVerificationError):
            return f"{address}: its certificate is not trusted: {cause.verify_message}"
        if isinstance(cause, ssl.SSLError):
            return f"{address}: the TLS connection fails: {str(cause)[:MAX_DETAIL]}"
    return f"{address}: {_of_kind(error)}"


def _of_kind(error: httpx.HTTPError) -> str:
    if isinstance(error, httpx.TimeoutException):
        wanted = "connection" if isinstance(error, httpx.ConnectTimeout) else "response"
        return f"no {wanted} in time"
    if isinstance(error, httpx.ReadError):
        return "the connection ends without a response; is it the port of HTTP?"
    return f"{type(error).__name__} {str(error)[:MAX_DETAIL]}".rstrip()


def _causes(error: BaseException) -> Iterator[BaseException]:
    """Yield an error and what it came from; several attempts at once come as a group."""
    cause = error.__cause__ or error.__context__
    yield error
    if isinstance(error, BaseExceptionGroup):
        for one in error.exceptions:
            yield from _causes(one)
    if cause is not None:
        yield from _causes(cause)


def _port(url: httpx.URL) -> int:
    return url.port or (443 if url.scheme == "https" else 80)
