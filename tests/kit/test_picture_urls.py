from services.contracts.pictures import current_picture_url


def test_stored_picture_url_is_rewritten_to_current_media_host() -> None:
    for old_base in ("http://media.localhost:8080", "https://old.example/api/media"):
        stored = f"{old_base}/users/anna/avatar.jpg"
        assert current_picture_url("http://media.example", stored) == (
            "http://media.example/users/anna/avatar.jpg"
        )
        assert current_picture_url("http://media.example", f"{old_base}/users/default.png") == (
            "http://media.example/users/default.png"
        )
    assert current_picture_url("http://media.example", "https://a.example/a.png") == (
        "https://a.example/a.png"
    )
