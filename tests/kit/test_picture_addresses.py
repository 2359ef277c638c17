from services.contracts.pictures import address_now


def test_a_stored_picture_is_at_the_host_that_pictures_have_now() -> None:
    for then in ("http://media.localhost:8080", "https://old.example/api/media"):
        stored = f"{then}/users/anna/avatar.jpg"
        assert address_now("http://media.example", stored) == (
            "http://media.example/users/anna/avatar.jpg"
        )
        assert address_now("http://media.example", f"{then}/users/default.png") == (
            "http://media.example/users/default.png"
        )
    assert address_now("http://media.example", "https://a.example/a.png") == (
        "https://a.example/a.png"
    )
