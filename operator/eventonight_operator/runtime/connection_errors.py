"""Turns HTTP connection errors into readable messages for status conditions."""

import socket
import ssl
from collections.abc import Iterator

import httpx

MAX_DETAIL = 300


def describe(address: str, error: httpx.HTTPError) -> str:
    """Describe why an HTTP request got no response, prefixed with the server's URL."""
    url = httpx.URL(address)
    for cause in _causes(error):
        if isinstance(cause, socket.gaierror):
            return f"{address}: the host name {url.host} cannot be resolved"
        if isinstance(cause, ConnectionRefusedError):
            return f"{address}: connection refused on port {_port(url)}"
        if isinstance(cause, ssl.SSLCertVerificationError):
            return f"{address}: the certificate is not trusted: {cause.verify_message}"
        if isinstance(cause, ssl.SSLError):
            return f"{address}: TLS connection failed: {str(cause)[:MAX_DETAIL]}"
    return f"{address}: {_describe_by_type(error)}"


def _describe_by_type(error: httpx.HTTPError) -> str:
    if isinstance(error, httpx.TimeoutException):
        phase = "connection" if isinstance(error, httpx.ConnectTimeout) else "response"
        return f"{phase} timed out"
    if isinstance(error, httpx.ReadError):
        return "connection closed without a response; is this an HTTP port?"
    return f"{type(error).__name__} {str(error)[:MAX_DETAIL]}".rstrip()


def _causes(error: BaseException) -> Iterator[BaseException]:
    """Yield an exception and all its causes, including the members of exception groups."""
    cause = error.__cause__ or error.__context__
    yield error
    if isinstance(error, BaseExceptionGroup):
        for exception in error.exceptions:
            yield from _causes(exception)
    if cause is not None:
        yield from _causes(cause)


def _port(url: httpx.URL) -> int:
    return url.port or (443 if url.scheme == "https" else 80)
