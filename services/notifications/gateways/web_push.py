"""Web push: encrypted for the device (RFC 8291), signed (RFC 8292), sent to its browser's service.

The encryption is ours: its library comes as sources, whose build would fetch what no lock names.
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
from services.notifications.domain import Subscription

CURVE = ec.SECP256R1()
ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551
RECORD_BYTES = 4_096
SEND_SECONDS = 10.0
# For how long a service keeps news for a device that is off, and how long a signature counts.
KEPT_SECONDS = 86_400
SIGNED_SECONDS = 43_200
GONE = frozenset({httpx.codes.NOT_FOUND, httpx.codes.GONE})
# No other address is ever called: whoever subscribes could name one inside the cluster.
SERVICES = (
    "fcm.googleapis.com",
    "jmt17.google.com",  # of Chromium, and of Chrome before its release
    "push.services.mozilla.com",
    "push.apple.com",
    "notify.windows.com",
)
_ENDPOINT = re.compile(rf"https://([a-z0-9-]+\.)*({'|'.join(map(re.escape, SERVICES))})/[!-~]*")


class WebPush:
    """Sends to the services of browsers.

    Args:
        secret: returns what our key is made from: the same in every replica.
        contact: whom a service's keepers can write to.
        client: HTTP client.
    """

    def __init__(self, secret: Callable[[], str], contact: str, client: httpx.AsyncClient) -> None:
        self._secret = secret
        self._contact = contact
        self._client = client

    def _key(self) -> ec.EllipticCurvePrivateKey:
        digest = hashlib.sha512(self._secret().encode()).digest()
        return ec.derive_private_key(int.from_bytes(digest) % (ORDER - 1) + 1, CURVE)

    @property
    def public_key(self) -> str:
        """Our public key, as browsers want it with a subscription."""
        return _text(_point(self._key()))

    def check(self, endpoint: str) -> None:
        """Check that an address is one of the services that browsers use.

        Raises:
            InvalidError: it is not.
        """
        if not _ENDPOINT.fullmatch(endpoint):
            expected = "expected the address of a browser's push service"
            raise InvalidError(f"endpoint: {expected}", field="endpoint")

    async def send(self, subscription: Subscription, content: bytes) -> bool:
        """Send news to a device, and return whether its subscription still counts.

        Raises:
            UnavailableError: it may be taken later.
        """
        try:
            body = encrypted(
                content, subscription, ec.generate_private_key(CURVE), secrets.token_bytes(16)
            )
        except ValueError:  # keys that are none
            return False
        headers = {
            "Authorization": f"vapid t={self._token(subscription.endpoint)}, k={self.public_key}",
            "Content-Encoding": "aes128gcm",
            "TTL": str(KEPT_SECONDS),
        }
        url = subscription.endpoint
        try:
            answer = await self._client.post(
                url, content=body, headers=headers, timeout=SEND_SECONDS
            )
        except (UnicodeError, httpx.InvalidURL):  # a host that is none, as xn--a
            return False
        except httpx.HTTPError as error:
            raise UnavailableError("a push service does not answer") from error
        if answer.status_code in GONE:
            return False
        if answer.is_error:
            raise UnavailableError(f"a push service answered {answer.status_code}")
        return True

    def _token(self, endpoint: str) -> str:
        parts = urlsplit(endpoint)
        claims = {
            "aud": f"{parts.scheme}://{parts.netloc}",
            "exp": int(time.time()) + SIGNED_SECONDS,
            "sub": f"mailto:{self._contact}",
        }
        pem = self._key().private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
        return jwt.encode({"alg": "ES256"}, claims, ECKey.import_key(pem))


def encrypted(
    content: bytes, subscription: Subscription, key: ec.EllipticCurvePrivateKey, salt: bytes
) -> bytes:
    """Return a body that only a device can read; key and salt are to be used once.

    Raises:
        ValueError: the device's public key is none.
    """
    device = _bytes(subscription.p256dh)
    ours = _point(key)
    shared = key.exchange(ec.ECDH(), ec.EllipticCurvePublicKey.from_encoded_point(CURVE, device))
    secret = _derived(shared, _bytes(subscription.auth), b"WebPush: info\0" + device + ours, 32)
    content_key = _derived(secret, salt, b"Content-Encoding: aes128gcm\0", 16)
    nonce = _derived(secret, salt, b"Content-Encoding: nonce\0", 12)
    head = salt + RECORD_BYTES.to_bytes(4) + len(ours).to_bytes(1) + ours
    # A 2 ends the last record.
    return head + AESGCM(content_key).encrypt(nonce, content + b"\2", None)


def _derived(secret: bytes, salt: bytes, purpose: bytes, length: int) -> bytes:
    return HKDF(SHA256(), length, salt, purpose).derive(secret)


def _point(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)


def _text(content: bytes) -> str:
    return base64.urlsafe_b64encode(content).rstrip(b"=").decode()


def _bytes(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))
