"""Validates endpoint URLs, and sends messages that are signed as Standard Webhooks specifies."""

import re
from ipaddress import ip_address
from urllib.parse import urlsplit

import httpx
import msgspec
from standardwebhooks import Webhook

from services.contracts.errors import InvalidError
from services.kit.runtime import logs, public_client
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.ticketing.webhooks.domain.endpoints import Attempt, Endpoint
from services.ticketing.webhooks.domain.messages import Message

SEND_SECONDS = 10.0
LOOPBACK = "127.0.0.1"
# A top-level domain starts with a letter, which excludes spellings such as 0x7f.1.
_HOST_NAME = re.compile(r"([a-z0-9_-]{1,63}\.)+[a-z][a-z0-9-]{1,62}")
_LOCAL_DOMAINS = (".localhost", ".local", ".internal", ".svc", ".arpa")

log = logs.get(__name__)


class WebhookClient:
    """Sends messages to public HTTPS URLs.

    Args:
        allows_loopback: whether ``http://127.0.0.1`` is allowed too, for development.
        clock: returns the current time.
    """

    def __init__(self, *, allows_loopback: bool, clock: Clock = utc_now) -> None:
        self._exempt_hosts = [LOOPBACK] if allows_loopback else []
        self._client = public_client.new_client(exempt_hosts=self._exempt_hosts)
        self._clock = clock

    def check_url(self, url: str) -> None:
        """Validate an endpoint's URL. Its host is resolved and checked for each request.

        Raises:
            InvalidError: the URL is malformed, or can only be a private address.
        """
        try:
            parsed = httpx.URL(url)
            urlsplit(url)  # `Endpoint.host` must be able to parse it too.
            host = parsed.host and parsed.raw_host.decode()
        except (httpx.InvalidURL, ValueError):
            raise InvalidError("url: expected a valid URL", field="url") from None
        if host in self._exempt_hosts and parsed.scheme == "http":
            return
        if parsed.scheme != "https" or parsed.port is not None or parsed.userinfo:
            message = "url: expected an https URL without a port, user name or password"
            raise InvalidError(message, field="url")
        if not _may_be_public(host):
            raise InvalidError("url: expected a host on the public internet", field="url")

    async def send(self, endpoint: Endpoint, message: Message) -> Attempt:
        """Send a message once, and return the result."""
        now = self._clock()
        fields = {**msgspec.to_builtins(message), "timestamp": instant_text(message.timestamp)}
        body = msgspec.json.encode(fields)
        secrets = endpoint.signing_secrets(now)
        signatures = [Webhook(secret).sign(message.id, now, body) for secret in secrets]
        headers = {
            "Content-Type": "application/json",
            "webhook-id": message.id,
            "webhook-timestamp": str(int(now.timestamp())),
            "webhook-signature": " ".join(signatures),
        }
        try:
            status = await public_client.post(
                self._client, endpoint.url, body, headers, SEND_SECONDS
            )
        except httpx.TimeoutException:
            return Attempt(at=now, error="timeout")
        except (httpx.HTTPError, httpx.InvalidURL, UnicodeError) as error:
            # The organizer sees one error for all causes, and so cannot probe for internal names.
            if isinstance(error, public_client.PrivateAddressError):
                log.warning("webhook endpoint has no public address", endpoint_id=endpoint.id)
            return Attempt(at=now, error="unreachable")
        return Attempt(at=now, status_code=status)

    async def close(self) -> None:
        """Close the idle connections."""
        await self._client.aclose()


def _may_be_public(host: str) -> bool:
    try:
        return public_client.is_public(ip_address(host))
    except ValueError:
        return bool(_HOST_NAME.fullmatch(host)) and not host.endswith(_LOCAL_DOMAINS)
