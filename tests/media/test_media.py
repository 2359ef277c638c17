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

KEEPS = "status: a completed or archived event keeps its poster"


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
async def test_a_missing_picture_is_a_default_one(
    backend: Backend, path: str, size: tuple[int, int]
) -> None:
    answer = await backend.media("GET", path, headers={"Origin": "http://x"})
    assert answer.status_code == 200
    assert answer.headers["content-type"] == "image/png"
    assert answer.headers["access-control-allow-origin"] == "*"
    assert Image.open(io.BytesIO(answer.content)).size == size


async def test_health(backend: Backend) -> None:
    assert (await backend.media("GET", "/health")).json() == {"status": "ok"}


async def test_pictures_are_revalidated_cheaply(backend: Backend) -> None:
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
    assert head.headers["content-length"] == str(len(picture()))


async def test_only_services_write(backend: Backend, organizer: Person) -> None:
    """The services that have people and events say who may change their pictures."""
    event_id = await backend.create_event(organizer)
    for place, name in ((f"users/{organizer.id}", "avatar"), (f"events/{event_id}", "poster")):
        files = {"file": (f"{name}.jpg", picture())}
        for method in ("POST", "PUT"):
            refused = await backend.media(method, f"/{place}", files=files)
            assert refused.status_code == 401
            refused = await backend.media(method, f"/{place}", files=files, headers=organizer.auth)
            assert refused.status_code == 403
        path = f"/{place}/{name}.jpg"
        assert (await backend.media("DELETE", path, headers=organizer.auth)).status_code == 403


async def test_replacing_and_deleting(backend: Backend) -> None:
    service = await backend.service()
    user_id = uuid.uuid4()
    path = f"/users/{user_id}"
    files = {"file": ("avatar.png", picture("PNG"))}
    missing = await backend.media("PUT", path, files=files, headers=service)
    assert missing.status_code == 404
    await backend.media("POST", path, files=files, headers=service)
    assert (await backend.media("PUT", path, files=files, headers=service)).status_code == 200
    gone = await backend.media("DELETE", f"{path}/avatar.png", headers=service)
    assert gone.status_code == 200
    assert "message" in gone.json()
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
async def test_what_is_no_picture_is_refused_by_its_content(
    backend: Backend, content: bytes
) -> None:
    files = {"file": ("avatar.jpg", content, "image/jpeg")}
    service = await backend.service()
    answer = await backend.media("POST", "/users/anna", files=files, headers=service)
    assert answer.status_code == 400, answer.text
    assert "file" in answer.text


@pytest.mark.parametrize("size", [5_000_001, 5_100_000, 6_400_000, 7_000_000, 20_000_000])
async def test_a_picture_that_is_too_large_is_refused_with_the_limit(
    backend: Backend, organizer: Person, size: int
) -> None:
    event_id = await backend.create_event(organizer, status="DRAFT")
    content = b"x" * size
    headers = organizer.auth
    service = await backend.service()
    for field, answer in (
        ("file", backend.media("POST", "/users/anna", **_one("file", content, service))),
        ("file", backend.media("PUT", "/users/anna", **_one("file", content, service))),
        (
            "avatar",
            backend.users("POST", f"/{organizer.id}/avatar", **_one("avatar", content, headers)),
        ),
        (
            "poster",
            backend.events("POST", f"/{event_id}/poster", **_one("poster", content, headers)),
        ),
        ("poster", backend.post_event(organizer, poster=content)),
    ):
        refused = await answer
        assert refused.status_code == 413, refused.text
        assert f"{field}: expected a file of at most 5 MB" in refused.text


def _one(field: str, content: bytes, headers: dict[str, str]) -> dict[str, Any]:
    return {"files": {field: ("avatar.jpg", content)}, "headers": headers}


async def test_a_person_has_the_pictures_that_have_a_name_and_no_more(backend: Backend) -> None:
    service = await backend.service()
    user_id = uuid.uuid4()
    path = f"/users/{user_id}"
    for name in [f"{n}.jpg" for n in range(8)] + ["avatar.svg", "Avatar.jpg", "poster.jpg"]:
        files = {"file": (name, picture())}
        answer = await backend.media("POST", path, files=files, headers=service)
        assert answer.status_code == 400, name
        assert "file: expected the file name avatar.jpg" in answer.text
    store = object_store(backend)
    assert [one async for one in store.listed(f"users/{user_id}/")] == []
    await store.put(f"users/{user_id}/other.jpg", picture(), "image/jpeg")
    gone = await backend.media("DELETE", f"{path}/other.jpg", headers=service)
    assert gone.status_code == 200


async def test_a_completed_event_keeps_its_poster(backend: Backend, organizer: Person) -> None:
    event_id = await backend.create_event(organizer, date=local_date(seconds=3))
    headers = organizer.auth

    async def completed() -> bool:
        shown = await backend.events("GET", f"/{event_id}")
        return bool(shown.json()["status"] == "COMPLETED")

    await eventually(completed)
    for method in ("POST", "DELETE"):
        options = {"files": {"poster": ("p.jpg", picture())}} if method == "POST" else {}
        refused = await backend.events(method, f"/{event_id}/poster", headers=headers, **options)
        assert refused.status_code == 400
        assert KEEPS in refused.text


async def test_no_file_is_400(backend: Backend) -> None:
    service = await backend.service()
    bodies: tuple[dict[str, Any], ...] = ({"files": {"other": ("a", b"x")}}, {"json": {}}, {})
    for options in bodies:
        answer = await backend.media("POST", "/users/anna", headers=service, **options)
        assert answer.status_code == 400, answer.text


def object_store(backend: Backend) -> ObjectStore:
    told = load(Settings, backend.servers.environment("media"))
    keys = told.s3_access_key, told.s3_secret_key
    return ObjectStore(told.s3_endpoint, told.s3_bucket, *keys, told.s3_region)


async def test_default_pictures_that_are_lost_come_back(backend: Backend) -> None:
    store = object_store(backend)
    lost = domain.DEFAULTS[0]
    await store.delete(lost)
    assert await store.head(lost) is None
    await store_defaults(store)
    again = await backend.media("GET", "/anything")
    assert (again.status_code, again.headers["content-type"]) == (200, "image/png")
