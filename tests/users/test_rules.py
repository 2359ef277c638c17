"""Tests of account validation limits and their error messages."""

import pytest

from error_assertions import raised_error
from services.users import domain
from services.users.domain import Profile

ANNA = domain.new_user("u1", "organization", "anna", "anna@example.com")


def test_new_user_display_name_defaults_to_username() -> None:
    registration = domain.registration("anna", "anna@example.com", "notte", "organization")
    assert registration.user("u1") == ANNA
    assert (registration.password, registration.role) == ("notte", "organization")
    assert (ANNA.id, ANNA.role, ANNA.version) == ("u1", "organization", 1)
    assert (ANNA.account.username, ANNA.account.email) == ("anna", "anna@example.com")
    assert ANNA.profile == Profile(name="anna")


def test_user_change_increments_version_and_preserves_other_fields() -> None:
    renamed = ANNA.changed(profile=Profile(name="Anna", bio="hi"))
    assert (renamed.version, renamed.account, renamed.profile.bio) == (2, ANNA.account, "hi")
    pictured = renamed.with_avatar("users/u1/a.jpg")
    assert (pictured.version, pictured.profile) == (
        3,
        Profile(name="Anna", bio="hi", avatar="users/u1/a.jpg"),
    )
    assert pictured.changed(account=ANNA.account).profile == pictured.profile


@pytest.mark.parametrize(
    ("values", "field", "message"),
    [
        (("a", "a@b.org", "x", "admin"), "role", "role: expected one of member, organization"),
        (("a", " ", "x", "member"), "email", "email: must not be blank, expected a visible text"),
        (("a", "a", "x", "member"), "email", "email: expected an address like name@example.com"),
        (("a", "a@b.org", "\t", "member"), "password", "password: must not be blank"),
        (
            ("a", "a@b.org", "x\x00", "member"),
            "password",
            "password: must not contain control characters",
        ),
        (("a" * 256, "a@b.org", "x", "member"), "username", "username: at most 255 characters"),
        (
            ("a\u200bb", "a@b.org", "x", "member"),
            "username",
            "username: must not contain invisible characters",
        ),
        (
            ("p\u0430ypal", "a@b.org", "x", "member"),
            "username",
            "username: mixes alphabets in one word",
        ),
        (
            (" Victim@B.org", "a@b.org", "x", "member"),
            "username",
            "username: an e-mail address must be your own",
        ),
        (
            ("Service-Account-x", "a@b.org", "x", "member"),
            "username",
            "username: must not begin with service-account-",
        ),
    ],
)
def test_invalid_registration_has_specific_error_message(
    values: tuple[str, str, str, str], field: str, message: str
) -> None:
    assert raised_error(lambda: domain.registration(*values)) == (field, message)


@pytest.mark.parametrize("name", ["a@b.org", "A@B.ORG", "dj@night", "@anna"])
def test_username_with_at_sign_is_allowed_unless_foreign_email(name: str) -> None:
    assert domain.registration(name, "a@b.org", "x", "member").username == name


@pytest.mark.parametrize("name", ["Анна", "Anna Анна", "a" * 255, "東京 night", "東京night"])
def test_username_without_mixed_lookalike_alphabets_is_accepted(name: str) -> None:
    assert domain.new_username(name) == name


def test_username_with_unnamed_unicode_letters_is_accepted() -> None:
    tangut = "\U00017000\U00017001"
    assert domain.new_username(tangut) == tangut


@pytest.mark.parametrize("other", ["ANNA  rossi", " anna rossi ", "anna rossi"])
def test_sign_in_name_ignores_case_width_and_spacing(other: str) -> None:
    assert domain.sign_in_name(other) == "anna rossi"


def test_sign_in_name_distinguishes_accents() -> None:
    assert domain.sign_in_name("Lunaricò") != domain.sign_in_name("Lunarico")
    assert domain.sign_in_name("Lunarico\u0300") == domain.sign_in_name("Lunaricò")


def test_line_breaks_are_allowed_in_bio_but_not_in_name() -> None:
    assert domain.bio("a\n\r\tb") == "a\n\r\tb"
    assert domain.bio(None) is domain.bio(" \n") is None
    assert raised_error(lambda: domain.bio("a\x00")) == (
        "bio",
        "bio: must not contain control characters",
    )
    assert raised_error(lambda: domain.bio("1" * 2_001)) == ("bio", "bio: at most 2000 characters")
    for char in ("\n", "\t", "\u2028", "\u2029", "\ud800"):
        assert raised_error(lambda char=char: domain.line("name", f"a{char}", 5))[0] == "name"  # type: ignore[misc]
    assert domain.line("name", "12345", 5) == "12345"
    assert domain.line("name", "X", 5) == "X"


def test_gender_must_be_known_value_or_none() -> None:
    assert [domain.gender(gender) for gender in ("male", "female", "other", None)] == [
        "male",
        "female",
        "other",
        None,
    ]
    assert raised_error(lambda: domain.gender("x")) == (
        "gender",
        "gender: expected one of male, female, other",
    )


def test_interests_are_deduplicated_and_limited() -> None:
    assert domain.interests(None) is None
    assert domain.interests(["b", "a", "b"]) == ("b", "a")
    assert domain.interests(["a"] * 40) == ("a",)
    assert domain.interests(["a" * 255]) == ("a" * 255,)
    assert raised_error(lambda: domain.interests(["a"] * 41)) == (
        "interests",
        "interests: at most 40",
    )
    assert raised_error(lambda: domain.interests(["a" * 256])) == (
        "interests",
        "interests: at most 255 characters",
    )


def test_contacts_are_limited_to_twenty_http_urls() -> None:
    link = "http://x.org"
    assert domain.contacts([link] * 20, "organization") == (link,) * 20
    assert domain.contacts(None, "organization") is None
    assert raised_error(lambda: domain.contacts([link] * 21, "organization")) == (
        "contacts",
        "contacts: at most 20",
    )
    assert raised_error(lambda: domain.contacts(["ftp://x.org"], "organization")) == (
        "contacts",
        "contacts: expected a web address like https://example.com, without user or password",
    )
    assert raised_error(lambda: domain.contacts([f"{link}/{'a' * 2048}"], "organization")) == (
        "contacts",
        "contacts: at most 2048 characters",
    )


def test_password_is_limited_to_255_characters() -> None:
    assert domain.new_password("token", "x" * 255) == "x" * 255
    assert raised_error(lambda: domain.new_password("token", "x" * 256)) == (
        "token",
        "token: at most 255 characters",
    )
