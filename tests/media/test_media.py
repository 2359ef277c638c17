import io
import uuid
from typing import Any

import pytest
from PIL import Image

from client import Person, eventually, local_date, picture
from in_process.backend import Backend
from services.kit.runtime.settings import load
from services.media import domain
from services.media.app import Settings
from services.media.gateways.default_pictures import store_defaults
from services.media.gateways.store import ObjectStore

POSTER_LOCKED_MESSAGE = "status: a completed or archived event keeps its poster"


@pytest.fixture(scope="module")
async def organizer(backend: Backend) -> Person:
    return await backend.register("organization")


@pytest.mark.parametrize(
    ("path", "size"),
    [
        ("/users/nobody/avatar.jpg", (512, 512)),
        ("/events/none/poster.jpg", (900, 1200)),
        ("/anything", (512, 512)),
        ("/a/b/c/d/e", (512, 512)),
        ("/events/default.png", (900, 1200)),
    ],
)
async def test_missing_picture_returns_default_picture(
    backend: Backend, path: str, size: tuple[int, int]
) -> None:
    response = await backend.media("GET", path, headers={"Origin": "http://x"})
    assert response.status_code == 200
    assert response.headers["content-type"] == "image/png"
    assert response.headers["access-control-allow-origin"] == "*"
    assert Image.open(io.BytesIO(response.content)).size == size


async def test_health_endpoint_returns_ok(backend: Backend) -> None:
    assert (await backend.media("GET", "/health")).json() == {"status": "ok"}


async def test_picture_request_with_current_etag_returns_304(backend: Backend) -> None:
    person = await backend.register()
    service = await backend.service()
    files = {"file": ("avatar.jpg", picture(), "text/plain")}
    stored = await backend.media("POST", f"/users/{person.id}", files=files, headers=service)
    assert stored.json() == {"url": f"users/{person.id}/avatar.jpg"}
    first = await backend.media("GET", f"/users/{person.id}/avatar.jpg")
    assert first.headers["content-type"] == "image/jpeg"
    assert "no-cache" in first.headers["cache-control"]
    headers = {"If-None-Match": first.headers["etag"]}
    again = await backend.media("GET", f"/users/{person.id}/avatar.jpg", headers=headers)
    assert (again.status_code, again.content) == (304, b"")
    head = await backend.media("HEAD", f"/users/{person.id}/avatar.jpg")
    assert head.headers["content-length"] == str(len(first.content))


async def test_writing_pictures_requires_service_token(backend: Backend, organizer: Person) -> None:
    """Users upload through the users and events services, which check their permissions."""
    event_id = await backend.create_event(organizer)
    for owner_path, name in ((f"users/{organizer.id}", "avatar"), (f"events/{event_id}", "poster")):
        files = {"file": (f"{name}.jpg", picture())}
        for method in ("POST", "PUT"):
            rejected = await backend.media(method, f"/{owner_path}", files=files)
            assert rejected.status_code == 401
            rejected = await backend.media(
                method, f"/{owner_path}", files=files, headers=organizer.auth
            )
            assert rejected.status_code == 403
        path = f"/{owner_path}/{name}.jpg"
        assert (await backend.media("DELETE", path, headers=organizer.auth)).status_code == 403


async def test_replace_and_delete_require_existing_picture(backend: Backend) -> None:
    service = await backend.service()
    user_id = uuid.uuid4()
    path = f"/users/{user_id}"
    files = {"file": ("avatar.png", picture("PNG"))}
    missing = await backend.media("PUT", path, files=files, headers=service)
    assert missing.status_code == 404
    await backend.media("POST", path, files=files, headers=service)
    assert (await backend.media("PUT", path, files=files, headers=service)).status_code == 200
    deleted = await backend.media("DELETE", f"{path}/avatar.png", headers=service)
    assert deleted.status_code == 200
    assert "message" in deleted.json()
    assert (await backend.media("DELETE", f"{path}/avatar.png", headers=service)).status_code == 404


def _bomb() -> bytes:
    content = io.BytesIO()
    Image.new("1", (9_000, 9_000)).save(content, "PNG")
    return content.getvalue()


@pytest.mark.parametrize(
    "content",
    [
        b"",
        b"<svg xmlns='http://www.w3.org/2000/svg' onload='x'/>",
        b"GIF89a<script>",
        picture()[:200],
        b"%PDF-1.4",
        _bomb(),
    ],
    ids=["empty", "svg", "polyglot", "cut", "pdf", "bomb"],
)
async def test_upload_with_invalid_image_content_returns_400(
    backend: Backend, content: bytes
) -> None:
    files = {"file": ("avatar.jpg", content, "image/jpeg")}
    service = await backend.service()
    response = await backend.media("POST", "/users/anna", files=files, headers=service)
    assert response.status_code == 400, response.text
    assert "file" in response.text


@pytest.mark.parametrize("size", [5_000_001, 5_100_000, 6_400_000, 7_000_000, 20_000_000])
async def test_oversized_upload_returns_413_with_limit(
    backend: Backend, organizer: Person, size: int
) -> None:
    event_id = await backend.create_event(organizer, status="DRAFT")
    content = b"x" * size
    headers = organizer.auth
    service = await backend.service()
    for field, upload in (
        ("file", backend.media("POST", "/users/anna", **_upload_options("file", content, service))),
        ("file", backend.media("PUT", "/users/anna", **_upload_options("file", content, service))),
        (
            "avatar",
            backend.users(
                "POST", f"/{organizer.id}/avatar", **_upload_options("avatar", content, headers)
            ),
        ),
        (
            "poster",
            backend.events(
                "POST", f"/{event_id}/poster", **_upload_options("poster", content, headers)
            ),
        ),
        ("poster", backend.post_event(organizer, poster=content)),
    ):
        rejected = await upload
        assert rejected.status_code == 413, rejected.text
        assert f"{field}: expected a file of at most 5 MB" in rejected.text


def _upload_options(field: str, content: bytes, headers: dict[str, str]) -> dict[str, Any]:
    return {"files": {field: ("avatar.jpg", content)}, "headers": headers}


async def test_upload_with_disallowed_file_name_returns_400(backend: Backend) -> None:
    service = await backend.service()
    user_id = uuid.uuid4()
    path = f"/users/{user_id}"
    for name in [f"{n}.jpg" for n in range(8)] + ["avatar.svg", "Avatar.jpg", "poster.jpg"]:
        files = {"file": (name, picture())}
        response = await backend.media("POST", path, files=files, headers=service)
        assert response.status_code == 400, name
        assert "file: expected the file name avatar.jpg" in response.text
    store = object_store(backend)
    assert [entry async for entry in store.list_objects(f"users/{user_id}/")] == []
    await store.put(f"users/{user_id}/other.jpg", picture(), "image/jpeg")
    deleted = await backend.media("DELETE", f"{path}/other.jpg", headers=service)
    assert deleted.status_code == 200


async def test_poster_of_completed_event_cannot_be_changed(
    backend: Backend, organizer: Person
) -> None:
    event_id = await backend.create_event(organizer, date=local_date(seconds=3))
    headers = organizer.auth

    async def completed() -> bool:
        event = await backend.events("GET", f"/{event_id}")
        return bool(event.json()["status"] == "COMPLETED")

    await eventually(completed)
    for method in ("POST", "DELETE"):
        options = {"files": {"poster": ("p.jpg", picture())}} if method == "POST" else {}
        rejected = await backend.events(method, f"/{event_id}/poster", headers=headers, **options)
        assert rejected.status_code == 400
        assert POSTER_LOCKED_MESSAGE in rejected.text


async def test_upload_without_file_returns_400(backend: Backend) -> None:
    service = await backend.service()
    bodies: tuple[dict[str, Any], ...] = ({"files": {"other": ("a", b"x")}}, {"json": {}}, {})
    for options in bodies:
        response = await backend.media("POST", "/users/anna", headers=service, **options)
        assert response.status_code == 400, response.text


def object_store(backend: Backend) -> ObjectStore:
    settings = load(Settings, backend.servers.environment("media"))
    keys = settings.s3_access_key, settings.s3_secret_key
    return ObjectStore(settings.s3_endpoint, settings.s3_bucket, *keys, settings.s3_region)


async def test_deleted_default_picture_is_restored(backend: Backend) -> None:
    store = object_store(backend)
    lost = domain.DEFAULTS[0]
    await store.delete(lost)
    assert await store.head(lost) is None
    await store_defaults(store)
    again = await backend.media("GET", "/anything")
    assert (again.status_code, again.headers["content-type"]) == (200, "image/png")
