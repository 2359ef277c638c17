"""TLS contexts for the public CAs and for custom CA bundles.

A custom bundle is PEM text under the ``ca.crt`` key of a Secret. Contexts are cached, because
loading CA certificates takes about 0.1 s of CPU time.
"""

import functools
import re
import ssl
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager

import httpx

CA_KEY = "ca.crt"
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)


def validation_error(pem: str) -> str:
    """Return an error message if the CA bundle is invalid, else an empty string."""
    try:
        context(pem)
    except (ssl.SSLError, ValueError):
        return "expected CA certificates in PEM format"
    return ""


public = functools.cache(httpx.create_ssl_context)


@functools.lru_cache(maxsize=8)
def context(pem: str) -> ssl.SSLContext:
    """Return a TLS context that trusts a CA bundle. Text between certificates is ignored.

    Raises:
        ValueError: The bundle contains no certificate.
        ssl.SSLError: A certificate is malformed.
    """
    certificates = _CERTIFICATE.findall(pem)
    if not certificates:
        raise ValueError("no certificate")
    return ssl.create_default_context(cadata="\n".join(certificates))


@contextmanager
def as_file(pem: str) -> Iterator[str]:
    """Yield the path of a temporary file with the CA bundle, for drivers that need a file."""
    with tempfile.NamedTemporaryFile("w", suffix=".crt") as file:
        file.write(pem)
        file.flush()
        yield file.name
