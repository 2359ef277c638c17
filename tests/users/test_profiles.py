import uuid
from typing import Any

import pytest

from client import PASSWORD, Client, eventually, picture, same_picture
from in_process.backend import Backend

CHANGE: dict[str, Any] = {
    "accountDTO": {
        "username": "ignored",
        "darkMode": True,
        "language": "it",
        "gender": "other",
        "birthDate": "1990-01-01T00:00:00.000Z",
        "interests": ["Party", "Rock"],
    },
    "profileDTO": {"name": "Nuova", "bio": "ciao", "contacts": ["https://x.org"], "avatar": "?"},
}


async def test_private_account_fields_are_visible_only_to_owner(backend: Backend) -> None:
    person = await backend.register()
    public = (await backend.users("GET", f"/{person.id}")).json()
    assert public["account"] == {"username": person.username}
    own = (await backend.users("GET", f"/{person.id}/", headers=person.auth)).json()
    assert own["account"]["email"] == person.email
    other = await backend.register()
    fetched = await backend.users("GET", f"/{person.id}", headers=other.auth)
    assert "email" not in fetched.json()["account"]


async def test_invalid_token_on_public_profile_is_ignored(backend: Backend) -> None:
    person = await backend.register()
    response = await backend.users(
        "GET", f"/{person.id}", headers={"Authorization": "Bearer a.b.c"}
    )
    assert response.status_code == 200
    assert "email" not in response.json()["account"]


@pytest.mark.parametrize("path", ["/nobody", "/%00", "/" + "x" * 300])
async def test_unknown_and_malformed_ids_are_404(backend: Backend, path: str) -> None:
    assert (await backend.users("GET", path)).status_code == 404


async def test_update_replaces_all_editable_fields(backend: Backend) -> None:
    person = await backend.register()
    path = f"/{person.id}"
    response = await backend.users("PUT", path, json=CHANGE, headers=person.auth)
    assert (response.status_code, response.content) == (204, b"")
    own = (await backend.users("GET", path, headers=person.auth)).json()
    assert own["account"]["birthDate"] == "1990-01-01T00:00:00Z"
    assert own["account"]["gender"] == "other"
    assert own["account"]["username"] == person.username
    assert own["profile"]["bio"] == "ciao"
    assert "contacts" not in own["profile"]
    bare = {
        "accountDTO": {"darkMode": False, "language": "en", "birthDate": None},
        "profileDTO": {"name": "N", "contacts": []},
    }
    assert (await backend.users("PUT", path, json=bare, headers=person.auth)).status_code == 204
    own = (await backend.users("GET", path, headers=person.auth)).json()
    assert set(own["account"]) == {"username", "email", "darkMode", "language"}
    assert "bio" not in own["profile"]


@pytest.mark.parametrize(
    ("change", "word"),
    [
        ({"accountDTO": None}, "accountDTO"),
        ({"profileDTO": {"name": " "}}, "name"),
        ({"profileDTO": {"name": "x", "bio": 5}}, "bio"),
        ({"accountDTO": {"language": "en"}}, "darkMode"),
        ({"accountDTO": {"darkMode": True, "language": "en", "gender": "x"}}, "gender"),
        ({"accountDTO": {"darkMode": True, "language": "en", "birthDate": "x"}}, "birthDate"),
        (
            {
                "accountDTO": {
                    "darkMode": True,
                    "language": "en",
                    "birthDate": "3000-01-01T00:00:00Z",
                }
            },
            "birthDate",
        ),
    ],
)
async def test_invalid_update_returns_400_naming_field(
    backend: Backend, change: dict[str, Any], word: str
) -> None:
    person = await backend.register()
    body = {**CHANGE, **change}
    response = await backend.users("PUT", f"/{person.id}", json=body, headers=person.auth)
    assert response.status_code == 400
    assert word in response.text


async def test_only_the_owner_changes_a_profile(backend: Backend) -> None:
    person = await backend.register()
    other = await backend.register()
    path = f"/{person.id}"
    assert (await backend.users("PUT", path, json=CHANGE)).status_code == 401
    assert (await backend.users("PUT", path, json=CHANGE, headers=other.auth)).status_code == 403
    assert (await backend.users("DELETE", path)).status_code == 401
    assert (await backend.users("DELETE", path, headers=other.auth)).status_code == 403


async def test_user_search_ignores_accents_and_paginates(backend: Backend) -> None:
    stem = "Ùltimo" + uuid.uuid4().hex[:8]
    members = [await backend.register("member", f"{stem} {n}") for n in range(3)]
    await backend.register("organization", f"{stem} org")
    query = {"prefix": f" {stem.upper().replace('Ù', 'u')} ", "limit": "2"}
    first = (await backend.users("GET", "/search", params=query)).json()
    assert [user["id"] for user in first["data"]] == [members[0].id, members[1].id]
    assert (first["limit"], first["offset"], first["hasMore"]) == (2, 0, True)
    last = (await backend.users("GET", "/search", params={**query, "offset": "2"})).json()
    assert [user["role"] for user in last["data"]] == ["member", "organization"]
    assert last["hasMore"] is False
    only = (await backend.users("GET", "/search", params={**query, "role": "organization"})).json()
    assert len(only["data"]) == 1
    assert only["hasMore"] is False


@pytest.mark.parametrize(
    "query", [{"limit": "0"}, {"limit": "x"}, {"offset": "-1"}, {"role": "admin"}]
)
async def test_invalid_search_parameter_returns_400(
    backend: Backend, query: dict[str, str]
) -> None:
    response = await backend.users("GET", "/search", params=query)
    assert response.status_code == 400
    assert next(iter(query)) in response.text


async def test_user_search_escapes_regex_and_clamps_limit(backend: Backend) -> None:
    response = await backend.users("GET", "/search", params={"prefix": ".*", "limit": "500"})
    assert response.json() == {"data": [], "limit": 20, "offset": 0, "hasMore": False}


async def test_an_avatar_is_stored_shown_and_removed(backend: Backend) -> None:
    person = await backend.register()
    path = f"/{person.id}/avatar"
    files = {"avatar": ("image.jpg", picture(), "image/jpeg")}
    response = await backend.users("POST", path, files=files, headers=person.auth)
    assert response.status_code == 200, response.text
    assert response.json()["avatarUrl"].endswith(f"/users/{person.id}/avatar.jpg")
    fetched = await backend.media("GET", f"/users/{person.id}/avatar.jpg")
    assert same_picture(fetched.content, picture())
    assert fetched.headers["content-type"] == "image/jpeg"
    for _ in range(2):
        assert (await backend.users("DELETE", path, headers=person.auth)).status_code == 204
    avatar_url = (await backend.users("GET", f"/{person.id}")).json()["profile"]["avatar"]
    assert avatar_url.endswith("/users/default.png")


@pytest.mark.parametrize("content", [b"<svg onload=alert(1)>", b""])
async def test_non_image_avatar_returns_400(backend: Backend, content: bytes) -> None:
    person = await backend.register()
    files = {"avatar": ("image.jpg", content, "image/jpeg")}
    response = await backend.users("POST", f"/{person.id}/avatar", files=files, headers=person.auth)
    assert response.status_code == 400
    assert "avatar: expected an AVIF, GIF" in response.text


@pytest.mark.journey
async def test_password_change_requires_current_password_and_confirmation(product: Client) -> None:
    person = await product.register()
    path = f"/{person.id}/password"
    new = "brand-new-pass-3!"
    body = {"currentPassword": "wrong", "newPassword": new, "confirmPassword": new}
    assert (await product.users("PUT", path, json=body, headers=person.auth)).status_code == 400
    body |= {"currentPassword": PASSWORD, "confirmPassword": "other"}
    assert (await product.users("PUT", path, json=body, headers=person.auth)).status_code == 400
    body |= {"confirmPassword": new}
    assert (await product.users("PUT", path, json=body, headers=person.auth)).status_code == 204
    login = {"username": person.username, "password": new}
    assert (await product.users("POST", "/login", json=login)).status_code == 200


@pytest.mark.journey
async def test_deleting_user_removes_profile_sign_in_and_avatar(product: Client) -> None:
    person = await product.register()
    files = {"avatar": ("image.jpg", picture(), "image/jpeg")}
    await product.users("POST", f"/{person.id}/avatar", files=files, headers=person.auth)
    await product.delete_account(person)
    assert (await product.users("GET", f"/{person.id}")).status_code == 404
    login = {"username": person.username, "password": PASSWORD}
    assert (await product.users("POST", "/login", json=login)).status_code == 401
    again = await product.users("PUT", f"/{person.id}", json=CHANGE, headers=person.auth)
    assert again.status_code in {401, 404}  # 401 once the session has been checked.

    async def picture_gone() -> bool:
        response = await product.media("GET", f"/users/{person.id}/avatar.jpg")
        return not same_picture(response.content, picture())

    await eventually(picture_gone)


@pytest.mark.parametrize("prefix", ["\u0301", "🦑🦑", "(", "\u3164", "???"])
async def test_unmatched_search_prefix_returns_no_users(backend: Backend, prefix: str) -> None:
    await backend.register()
    response = await backend.users("GET", "/search", params={"prefix": prefix})
    assert (response.status_code, response.json()["data"]) == (200, [])
    blank = await backend.users("GET", "/search", params={"prefix": " "})
    assert blank.json()["data"] != []


async def test_name_with_special_letters_is_found_by_ascii_prefix(backend: Backend) -> None:
    suffix = uuid.uuid4().hex[:8]
    person = await backend.register("member", f"Łukasz Søren {suffix}")
    response = await backend.users("GET", "/search", params={"prefix": f"lukasz soren {suffix}"})
    assert [user["id"] for user in response.json()["data"]] == [person.id]
