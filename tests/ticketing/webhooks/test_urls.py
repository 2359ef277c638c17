"""The URLs that an endpoint may have."""

import pytest

from services.contracts.errors import InvalidError
from services.ticketing.webhooks.gateways import WebhookClient


@pytest.mark.parametrize(
    "url",
    [
        *("", "example.com", "https://", "http://example.com/", "ftp://example.com/"),
        *("https://example.com:6443/", "https://user:pw@example.com/", "https://example.com/\n"),
        *("http://127.0.0.1:9000/", "https://127.0.0.1/", "https://localhost/", "https://mongodb/"),
        *("https://2130706433/", "https://0x7f.1/", "https://127.1/", "https://0177.0.0.1/"),
        *("https://[::1]/", "https://[::ffff:10.0.0.1]/", "https://[64:ff9b::7f00:1]/"),
        *("https://example.com@10.0.0.1/", "https://users.default.svc/", "https://xn--a.com/"),
        *("https://metadata.google.internal/", "https://127。0。0。1/", "https://a..com/"),
    ],
)
def test_url_that_is_not_public_https_is_rejected(url: str) -> None:
    with pytest.raises(InvalidError, match=r"^url: "):
        WebhookClient(allows_loopback=False).check_url(url)


@pytest.mark.parametrize(
    "url", ["https://Hooks.Example.com:443/a?b=c", "https://bücher.example/", "https://8.8.8.8/"]
)
def test_public_https_url_is_accepted(url: str) -> None:
    WebhookClient(allows_loopback=False).check_url(url)
