"""Keycloak client authentication that keeps working during a secret rotation.

During a rotation, pods have both the old and the new secret, and Keycloak accepts only one. A
rejected client secret is reported as an outage, because the user's credentials are not at fault.
"""

from base64 import b64encode
from collections.abc import Generator, Iterator
from pathlib import Path
from urllib.parse import quote_plus

import httpx

from services.contracts.errors import UnavailableError
from services.kit.runtime import logs

# Keycloak's errors for a disabled client and for a wrong secret, respectively (RFC 6749, 5.2).
_CLIENT_ERRORS = frozenset({"invalid_client", "unauthorized_client"})
_CLIENT_STATUSES = frozenset({httpx.codes.BAD_REQUEST, httpx.codes.UNAUTHORIZED})
MAX_FILES = 8
MAX_FILE_BYTES = 4_096

log = logs.get(__name__)


class ConfidentialClient(httpx.Auth):
    """Authenticates requests to Keycloak with the client ID and secret.

    Tries the last accepted secret first, and the other known secrets if Keycloak rejects that one.

    Args:
        client_id: Keycloak client ID.
        secret: The initial secret.
        folder: Optional directory with one file per candidate secret, re-read after a rejection.
    """

    requires_response_body = True

    def __init__(self, client_id: str, secret: str, folder: str = "") -> None:
        self.client_id = client_id
        self._secret = secret
        self._configured = secret
        self._folder = Path(folder) if folder else None

    def auth_flow(self, request: httpx.Request) -> Generator[httpx.Request, httpx.Response]:
        """Send the request with each known secret until Keycloak accepts one.

        Raises:
            UnavailableError: Keycloak rejected every secret.
        """
        for secret in self._candidates():
            credentials = f"{quote_plus(self.client_id)}:{quote_plus(secret)}"
            request.headers["Authorization"] = f"Basic {b64encode(credentials.encode()).decode()}"
            if not _is_client_rejected((yield request)):
                self._secret = secret
                return
        log.error("keycloak rejected all client secrets", client=self.client_id)
        raise UnavailableError("sign-in is not available right now")

    def _candidates(self) -> Iterator[str]:
        """Yield each known secret once. Files are read only if the first secret is rejected."""
        tried = {self._secret}
        yield self._secret
        for secret in (*self._read_secret_files(), self._configured):
            if secret not in tried:
                tried.add(secret)
                yield secret

    def _read_secret_files(self) -> list[str]:
        if self._folder is None:
            return []
        try:
            paths = sorted(path for path in self._folder.iterdir() if path.is_file())[:MAX_FILES]
            secrets = [path.read_bytes()[:MAX_FILE_BYTES].decode() for path in paths]
        except (OSError, UnicodeDecodeError) as error:
            log.warning("cannot read client secret files", error=repr(error))
            return []
        return [secret for secret in secrets if secret]


def _is_client_rejected(response: httpx.Response) -> bool:
    if response.status_code not in _CLIENT_STATUSES:
        return False
    try:
        body = response.json()
    except ValueError:
        return False
    return isinstance(body, dict) and body.get("error") in _CLIENT_ERRORS
