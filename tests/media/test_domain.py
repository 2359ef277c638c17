"""Tests of picture object keys and upload limits."""

import hashlib

import pytest

from error_assertions import raised_error
from services.media import domain
from services.media.domain import ImageEncoding, Owner

ID = "expected letters, digits, '-' or '_'"


@pytest.mark.parametrize(
    "path",
    [
        "../x",
        "a/../b",
        "a/.",
        "a//b",
        "a/\x00",
        "a\x7f",
        "a\x9f",
        "a\\b",
        "%2e%2e/x",
        "",
        "a" * 513,
        "variants/users/u/a.jpg/e/320.webp",
        "/tombstones/users/x",
    ],
)
def test_unsafe_or_internal_path_is_not_found(path: str) -> None:
    assert raised_error(lambda: domain.readable_key(path)) == (None, "no such picture")


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("/users/u/a.jpg", "users/u/a.jpg"),
        ("users/u/a%20b.jpg/", "users/u/a b.jpg"),
        ("a" * 512, "a" * 512),
        ("my/variants", "my/variants"),
        ("X/x", "X/x"),
    ],
)
def test_request_path_is_url_decoded_to_object_key(path: str, expected: str) -> None:
    assert domain.readable_key(path) == expected


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("../../à b<.jpg", "_b_.jpg"),
        ("C:\\pictures\\me.PNG", "me.PNG"),
        (".hidden..", "hidden.."),
        ("a-b_c.9.jpg", "a-b_c.9.jpg"),
        ("x" + "y" * 96 + ".jpg", "y" * 96 + ".jpg"),
    ],
)
def test_a_file_name_is_reduced_to_safe_characters(name: str, expected: str) -> None:
    assert domain.object_key(Owner("users", "u1"), name) == f"users/u1/{expected}"


@pytest.mark.parametrize("name", ["...", "", "a/", "a\\"])
def test_empty_file_name_is_rejected(name: str) -> None:
    assert raised_error(lambda: domain.object_key(Owner("users", "u1"), name)) == (
        "file",
        "file: expected a file name",
    )


def test_picture_owner_requires_known_kind_and_valid_id() -> None:
    for kind in ("users", "events", "messages"):
        assert domain.parse_owner(kind, "A-1_b") == Owner(kind, "A-1_b")
    assert domain.parse_owner("users", "u" * 64).id == "u" * 64
    assert raised_error(lambda: domain.parse_owner("x", "1")) == (
        "type",
        "type: expected one of users, events, messages",
    )
    for wrong in ("..", "a/b", "", "_a", "u" * 65, "default.png"):
        assert raised_error(lambda wrong=wrong: domain.parse_owner("users", wrong)) == (  # type: ignore[misc]
            "entityId",
            f"entityId: {ID}",
        )


def test_object_keys_are_prefixed_by_owner() -> None:
    owner = Owner("users", "u1")
    digest = hashlib.sha256(b"u1").hexdigest()
    assert (owner.prefix, owner.variants) == ("users/u1/", "variants/users/u1/")
    assert owner.tombstone_key == f"tombstones/users/{digest}"
    sized = domain.variant_key("users/u1/a.jpg", "e1", 320, ImageEncoding.WEBP)
    assert sized == "variants/users/u1/a.jpg/e1/320.webp"


@pytest.mark.parametrize(
    ("wanted", "expected"),
    [
        ("users/x/a.jpg", "users/default.png"),
        ("events/x", "events/default.png"),
        ("other/users/x", "default.png"),
        ("users", "users/default.png"),
    ],
)
def test_default_picture_depends_on_owner_kind(wanted: str, expected: str) -> None:
    assert domain.default_key(wanted) == expected
    assert expected in domain.DEFAULTS


@pytest.mark.parametrize(
    "size",
    [
        (1, 1, 1),
        (16_383, 1, 1),
        (1, 16_383, 1),
        (8_000, 5_000, 1),
        (500, 800, 300),
        (8_000, 5_000, 3),
    ],
)
def test_dimensions_at_limit_are_accepted(size: tuple[int, int, int]) -> None:
    domain.check_dimensions(*size)


@pytest.mark.parametrize(
    ("size", "message"),
    [
        ((0, 1, 1), "a picture without pixels"),
        ((1, 0, 1), "a picture without pixels"),
        ((-1, -1, 1), "a picture without pixels"),
        ((16_384, 1, 1), "at most 16383 pixels wide or high"),
        ((1, 16_384, 1), "at most 16383 pixels wide or high"),
        ((8_001, 5_000, 1), "at most 40000000 pixels"),
        ((1, 1, 301), "at most 300 frames"),
        ((500, 801, 300), "at most 120000000 pixels in all frames together"),
        ((8_000, 5_000, 4), "at most 120000000 pixels in all frames together"),
    ],
)
def test_dimensions_over_limit_are_rejected(size: tuple[int, int, int], message: str) -> None:
    assert raised_error(lambda: domain.check_dimensions(*size)) == ("file", f"file: {message}")
