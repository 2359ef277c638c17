"""Web push client with payload encryption (RFC 8291) and VAPID signatures (RFC 8292).

The encryption is implemented here because http-ece is published only as source, and building it
would download packages that are not in the lock files.
"""

import base64
import hashlib
import re
import secrets
import time
from collections.abc import Callable
from urllib.parse import urlsplit

import httpx
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
)
from joserfc import jwt
from joserfc.jwk import ECKey

from services.contracts.errors import InvalidError, UnavailableError
from services.kit.runtime import public_client
from services.notifications.domain import Subscription

CURVE = ec.SECP256R1()
CURVE_ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551
RECORD_BYTES = 4_096
SEND_SECONDS = 10.0
# How long a push service stores a message for an offline device.
MESSAGE_TTL_SECONDS = 86_400
VAPID_LIFETIME_SECONDS = 43_200
# Push services respond with 401 or 403 for a subscription of a replaced VAPID key.
GONE = frozenset(
    {httpx.codes.UNAUTHORIZED, httpx.codes.FORBIDDEN, httpx.codes.NOT_FOUND, httpx.codes.GONE}
)
# Allowlist of push hosts. Unlike the check of addresses, it also applies behind a proxy.
ALLOWED_HOSTS = (
    "fcm.googleapis.com",
    "jmt17.google.com",  # Used by Chromium and pre-release Chrome.
    "push.services.mozilla.com",
    "push.apple.com",
    "notify.windows.com",
)
_ENDPOINT = re.compile(
    rf"https://([a-z0-9-]+\.)*({'|'.join(map(re.escape, ALLOWED_HOSTS))})/[!-~]*"
)


class WebPush:
    """Sends messages to the browser vendors' push services.

    Args:
        secret: returns the secret, shared by all replicas, from which the VAPID key is derived.
        contact: the email address at which a push service's operator can reach the sender.
        client: HTTP client.
    """

    def __init__(self, secret: Callable[[], str], contact: str, client: httpx.AsyncClient) -> None:
        self._secret = secret
        self._contact = contact
        self._client = client

    def _key(self) -> ec.EllipticCurvePrivateKey:
        digest = hashlib.sha512(self._secret().encode()).digest()
        return ec.derive_private_key(int.from_bytes(digest) % (CURVE_ORDER - 1) + 1, CURVE)

    @property
    def public_key(self) -> str:
        """The VAPID public key that browsers need to create a push subscription."""
        return _base64url_encode(_public_point(self._key()))

    def check(self, endpoint: str) -> None:
        """Check that an endpoint URL belongs to a known browser push service.

        Raises:
            InvalidError: the URL is not on the allowlist.
        """
        if not _ENDPOINT.fullmatch(endpoint):
            expected = "expected the address of a browser's push service"
            raise InvalidError(f"endpoint: {expected}", field="endpoint")

    async def send(self, subscription: Subscription, content: bytes) -> bool:
        """Send a push message. Return False if the subscription is expired or invalid.

        Raises:
            UnavailableError: the push service failed, and the message can be retried.
        """
        try:
            body = encrypt(
                content, subscription, ec.generate_private_key(CURVE), secrets.token_bytes(16)
            )
        except ValueError:  # The subscription's keys are invalid.
            return False
        headers = {
            "Authorization": f"vapid t={self._token(subscription.endpoint)}, k={self.public_key}",
            "Content-Encoding": "aes128gcm",
            "TTL": str(MESSAGE_TTL_SECONDS),
        }
        url = subscription.endpoint
        try:
            status = await public_client.post(self._client, url, body, headers, SEND_SECONDS)
        except (UnicodeError, httpx.InvalidURL):  # The host name is invalid, such as xn--a.
            return False
        except httpx.HTTPError as error:
            raise UnavailableError("push service is unreachable") from error
        if status in GONE:
            return False
        if httpx.codes.is_error(status):
            raise UnavailableError(f"push service returned status {status}")
        return True

    def _token(self, endpoint: str) -> str:
        parts = urlsplit(endpoint)
        claims = {
            "aud": f"{parts.scheme}://{parts.netloc}",
            "exp": int(time.time()) + VAPID_LIFETIME_SECONDS,
            "sub": f"mailto:{self._contact}",
        }
        pem = self._key().private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
        return jwt.encode({"alg": "ES256"}, claims, ECKey.import_key(pem))


def encrypt(
    content: bytes, subscription: Subscription, key: ec.EllipticCurvePrivateKey, salt: bytes
) -> bytes:
    """Encrypt a push payload for a subscription (RFC 8291). Never reuse `key` or `salt`.

    Raises:
        ValueError: the subscription's public key is invalid.
    """
    device_key = _base64url_decode(subscription.p256dh)
    server_key = _public_point(key)
    shared = key.exchange(
        ec.ECDH(), ec.EllipticCurvePublicKey.from_encoded_point(CURVE, device_key)
    )
    secret = _hkdf(
        shared,
        _base64url_decode(subscription.auth),
        b"WebPush: info\0" + device_key + server_key,
        32,
    )
    content_key = _hkdf(secret, salt, b"Content-Encoding: aes128gcm\0", 16)
    nonce = _hkdf(secret, salt, b"Content-Encoding: nonce\0", 12)
    head = salt + RECORD_BYTES.to_bytes(4) + len(server_key).to_bytes(1) + server_key
    # The byte 0x02 is the padding delimiter of the final record (RFC 8188).
    return head + AESGCM(content_key).encrypt(nonce, content + b"\2", None)


def _hkdf(secret: bytes, salt: bytes, purpose: bytes, length: int) -> bytes:
    return HKDF(SHA256(), length, salt, purpose).derive(secret)


def _public_point(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)


def _base64url_encode(content: bytes) -> str:
    return base64.urlsafe_b64encode(content).rstrip(b"=").decode()


def _base64url_decode(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))
