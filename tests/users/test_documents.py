"""Tests of the MongoDB document format of users."""

from datetime import UTC, datetime
from typing import Any

import bson
import pytest
from bson.codec_options import CodecOptions

from services.kit.storage.documents import from_document
from services.users.domain import Account, Profile, User
from services.users.storage.accounts import _document

BORN = datetime(1990, 5, 1, tzinfo=UTC)
ANNA = User(
    id="u1",
    role="organization",
    account=Account(
        username="Anna",
        email="Anna@example.com",
        dark_mode=True,
        birth_date=BORN,
        interests=("Techno", "Jazz"),
    ),
    profile=Profile(name="Café Anna", contacts=("https://example.com",)),
    version=3,
    handle="anna",
)
STORED = {
    "_id": "u1",
    "role": "organization",
    "account": {
        "username": "Anna",
        "email": "Anna@example.com",
        "darkMode": True,
        "language": "en",
        "gender": None,
        "birthDate": BORN,
        "interests": ["Techno", "Jazz"],
    },
    "profile": {
        "name": "Café Anna",
        "avatar": None,
        "bio": None,
        "contacts": ["https://example.com"],
    },
    "version": 3,
    "handle": "anna",
    "deletion": None,
    "folded": ["anna", "cafe anna"],
    "signIn": ["anna", "anna@example.com"],
}


def test_user_document_has_expected_fields() -> None:
    options: CodecOptions[dict[str, Any]] = CodecOptions(tz_aware=True)
    assert bson.decode(bson.encode(_document(ANNA)), options) == STORED


def test_reading_user_document_ignores_unknown_fields() -> None:
    assert from_document({**STORED, "createdOrder": 1, "passwordChange": {}}, User) == ANNA


def test_user_document_with_wrong_field_type_is_rejected() -> None:
    with pytest.raises(ValueError, match="version"):
        from_document({**STORED, "version": "three"}, User)
