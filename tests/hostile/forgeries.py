"""Builds forged JWTs from a valid token."""

import base64
import hmac
import json
from typing import Any

from joserfc import jwt
from joserfc.jwk import RSAKey

ATTACKER_KEY = RSAKey.generate_key(2048)


def encode_segment(content: object) -> str:
    text = content if isinstance(content, bytes) else json.dumps(content).encode()
    return base64.urlsafe_b64encode(text).decode().rstrip("=")


def decoded(part: str) -> dict[str, Any]:
    fields: dict[str, Any] = json.loads(base64.urlsafe_b64decode(part + "=" * (-len(part) % 4)))
    return fields


def with_header(token: str, **changes: object) -> str:
    head, payload, signature = token.split(".")
    return f"{encode_segment(decoded(head) | changes)}.{payload}.{signature}"


def with_claims(token: str, **changes: object) -> str:
    head, payload, signature = token.split(".")
    return f"{head}.{encode_segment(decoded(payload) | changes)}.{signature}"


def signed_by_attacker(token: str, **changes: object) -> str:
    head, payload = (decoded(part) for part in token.split(".")[:2])
    return jwt.encode(head | changes, payload, ATTACKER_KEY, algorithms=["RS256"])


def unsigned(token: str, name: str) -> str:
    return with_header(token, alg=name).rpartition(".")[0] + "."


def signed_with_hmac(token: str, secret: bytes) -> str:
    text = with_header(token, alg="HS256").rpartition(".")[0]
    return f"{text}.{encode_segment(hmac.digest(secret, text.encode(), 'sha256'))}"
