"""Tests of resized pictures, range requests and cache headers against the running service."""

import asyncio
import io
import uuid
from email.utils import format_datetime, parsedate_to_datetime
from typing import Any

import httpx
import pytest
from PIL import Image

from client import Client, Person, eventually, picture, same_picture
from in_process.backend import Backend
from media.image_samples import SECRET, animation, decode, photo_like_image, with_metadata
from services.kit.runtime.settings import load
from services.media import domain
from services.media.app import Settings
from services.media.application.variants import Variants
from services.media.domain import DecodingAbortedError, EncodedImage, ImageEncoding, ObjectMetadata
from services.media.gateways.store import ObjectStore

AVIF = {"Accept": "image/avif,image/webp,*/*;q=0.8"}
WEBP = {"Accept": "image/webp,*/*;q=0.8"}
PLAIN = {"Accept": "image/jpeg,image/png"}


@pytest.fixture(scope="module")
async def person(backend: Backend) -> Person:
    return await backend.register()


@pytest.fixture(scope="module")
async def photo_path(backend: Backend) -> str:
    """Upload a photo for a new user and return its path. Tests must not modify the photo."""
    return await put(backend, await backend.register(), photo())


@pytest.fixture
def store(backend: Backend) -> ObjectStore:
    settings = load(Settings, backend.servers.environment("media"))
    keys = settings.s3_access_key, settings.s3_secret_key
    return ObjectStore(settings.s3_endpoint, settings.s3_bucket, *keys, settings.s3_region)


def photo(size: tuple[int, int] = (1500, 1000)) -> bytes:
    content = io.BytesIO()
    photo_like_image(size).save(content, "JPEG", quality=85)
    return content.getvalue()


async def put(client: Client, person: Person, content: bytes, name: str = "") -> str:
    files = {"file": (name or "avatar.jpg", content)}
    service = await client.service()
    response = await client.media("POST", f"/users/{person.id}", files=files, headers=service)
    assert response.status_code == 200, response.text
    return f"/{response.json()['url']}"


async def keys(store: ObjectStore, prefix: str) -> list[str]:
    return [entry.key async for entry in store.list_objects(prefix)]


async def test_upload_is_stored_upright_without_metadata(backend: Backend, person: Person) -> None:
    path = await put(backend, person, with_metadata("JPEG", orientation=6))
    content = (await backend.media("GET", path)).content
    assert SECRET.encode() not in content
    assert decode(content).size == (64, 96)
    assert dict(decode(content).getexif()) == {}


@pytest.mark.parametrize("width", domain.WIDTHS)
@pytest.mark.parametrize(
    ("accept", "media_type"),
    [(AVIF, "image/avif"), (WEBP, "image/webp"), (PLAIN, "image/jpeg"), ({}, "image/webp")],
)
async def test_variant_format_follows_accept_header(
    backend: Backend, photo_path: str, width: int, accept: dict[str, str], media_type: str
) -> None:
    path = photo_path
    original = await backend.media("HEAD", path)
    resized = await backend.media("GET", path, params={"width": width}, headers=accept)
    assert (resized.status_code, resized.headers["content-type"]) == (200, media_type)
    assert decode(resized.content).size == (width, round(width * 2 / 3))
    assert resized.headers["vary"] == "Accept"
    assert resized.headers["etag"] != original.headers["etag"]
    assert "no-cache" in resized.headers["cache-control"]
    assert "vary" not in original.headers
    known = {**accept, "If-None-Match": resized.headers["etag"]}
    again = await backend.media("GET", path, params={"width": width}, headers=known)
    assert (again.status_code, again.content) == (304, b"")
    assert again.headers["vary"] == "Accept"
    other = {**accept, "If-None-Match": original.headers["etag"]}
    whole = await backend.media("GET", path, params={"width": width}, headers=other)
    assert whole.content == resized.content
    head = await backend.media("HEAD", path, params={"width": width}, headers=accept)
    assert head.headers["content-length"] == str(len(resized.content))


async def test_a_small_picture_is_never_enlarged(backend: Backend, person: Person) -> None:
    path = await put(backend, person, picture())
    resized = await backend.media("GET", path, params={"width": 1280}, headers=AVIF)
    assert decode(resized.content).size == (60, 80)
    assert resized.headers["content-type"] == "image/avif"


@pytest.mark.parametrize("width", ["321", "0", "-1", "x", "", "1e3", "640.0"])
async def test_unsupported_width_returns_400_and_stores_no_variant(
    backend: Backend, person: Person, store: ObjectStore, width: str
) -> None:
    path = await put(backend, person, picture())
    response = await backend.media("GET", path, params={"width": width})
    assert response.status_code == 400
    assert "width" in response.text
    assert response.headers["access-control-allow-origin"] == "*"
    assert await keys(store, f"variants{path}") == []


async def test_unknown_query_parameters_are_ignored(backend: Backend, person: Person) -> None:
    path = await put(backend, person, picture())
    plain = await backend.media("GET", path)
    busted = await backend.media("GET", path, params={"t": "123", "height": "9"})
    assert busted.content == plain.content
    assert same_picture(plain.content, picture())
    assert busted.headers["etag"] == plain.headers["etag"]


async def test_missing_pictures_share_one_default_variant(
    backend: Backend, store: ObjectStore
) -> None:
    for _ in range(3):
        path = f"/events/{uuid.uuid4()}/poster.jpg"
        resized = await backend.media("GET", path, params={"width": 320}, headers=WEBP)
        assert decode(resized.content).size == (320, 427)
        assert resized.headers["cache-control"] == "public, max-age=60"
        assert await keys(store, f"variants{path}") == []
    variant_keys = await keys(store, "variants/events/default.png/")
    assert len([key for key in variant_keys if key.endswith("/320.webp")]) == 1


async def test_animated_picture_is_served_without_resizing(
    backend: Backend, person: Person
) -> None:
    content = animation("GIF")
    path = await put(backend, person, content, "avatar.gif")
    resized = await backend.media("GET", path, params={"width": 320}, headers=AVIF)
    assert resized.headers["content-type"] == "image/gif"
    assert resized.headers["vary"] == "Accept"
    assert getattr(decode(resized.content), "n_frames", 1) == 6
    wide = await backend.media("GET", path, params={"wide": True})
    assert decode(wide.content).size == (1200, 630)


async def test_wide_picture_is_jpeg_with_whole_picture_in_its_centre(
    backend: Backend, person: Person
) -> None:
    content = io.BytesIO()
    Image.new("RGB", (400, 500), "white").save(content, "JPEG")
    path = await put(backend, person, content.getvalue())
    response = await backend.media("GET", path, params={"wide": True}, headers=AVIF)
    assert response.headers["content-type"] == "image/jpeg"
    wide = decode(response.content)
    assert wide.size == (1200, 630)
    bright_area = wide.convert("L").point(lambda level: level // 200).getbbox()
    assert bright_area == pytest.approx((348, 0, 852, 630), abs=2)


async def test_variants_are_deleted_when_original_is_replaced_or_deleted(
    backend: Backend, person: Person, store: ObjectStore
) -> None:
    path = await put(backend, person, photo())
    first = await backend.media("GET", path, params={"width": 320}, headers=WEBP)
    cached_headers = {"If-None-Match": first.headers["etag"], **WEBP}
    await put(backend, person, picture("PNG", (700, 70)), path)
    assert await keys(store, f"variants{path}") == []
    second = await backend.media("GET", path, params={"width": 320}, headers=cached_headers)
    assert second.status_code == 200
    assert decode(second.content).size == (320, 32)
    assert len(await keys(store, f"variants{path}")) == 1
    await backend.media("DELETE", path, headers=await backend.service())
    assert await keys(store, f"variants{path}") == []
    gone = await backend.media("GET", path, params={"width": 320}, headers=cached_headers)
    assert decode(gone.content).size == (320, 320)


async def test_variant_cannot_be_requested_by_its_object_key(
    backend: Backend, person: Person, store: ObjectStore
) -> None:
    path = await put(backend, person, photo((400, 300)))
    await backend.media("GET", path, params={"width": 320}, headers=WEBP)
    variant_keys = await keys(store, f"variants{path}")
    for key in (variant_keys[0], variant_keys[0].replace("variants/", "%76ariants/")):
        response = await backend.media("GET", f"/{key}")
        assert response.headers["content-type"] == "image/png"
        assert decode(response.content).size == (512, 512)


class BlockingProcessor:
    """Fake image processor that counts resizes and blocks until `release` is set."""

    def __init__(self) -> None:
        self.resize_count = 0
        self.release = asyncio.Event()

    async def sanitize(self, content: object) -> EncodedImage:
        raise AssertionError(content)

    async def resize(self, read: Any, width: int, encoding: ImageEncoding) -> EncodedImage | None:
        self.resize_count += 1
        await self.release.wait()
        return EncodedImage(await read() + f"{width}{encoding}".encode(), "image/webp")


async def _stored(store: ObjectStore) -> ObjectMetadata:
    key = f"users/{uuid.uuid4()}/a.jpg"
    await store.put(key, picture(), "image/jpeg")
    metadata = await store.head(key)
    assert metadata is not None
    return metadata


async def test_concurrent_requests_share_one_resize_despite_cancellation(
    store: ObjectStore,
) -> None:
    slow = BlockingProcessor()
    variants = Variants(store, slow)
    original = await _stored(store)
    tasks = [
        asyncio.create_task(variants.get_or_create(original, 320, ImageEncoding.WEBP))
        for _ in range(20)
    ]
    await eventually(_as_async(lambda: slow.resize_count > 0))
    tasks[0].cancel()
    slow.release.set()
    metadata = await asyncio.gather(*tasks[1:])
    assert slow.resize_count == 1
    assert len({variant.etag for variant in metadata if variant is not None}) == 1
    assert await variants.get_or_create(original, 320, ImageEncoding.WEBP) == metadata[0]
    assert slow.resize_count == 1


def _as_async(check: Any) -> Any:
    async def wrapper() -> bool:
        return bool(check())

    return wrapper


class ReplacingProcessor(BlockingProcessor):
    """Fake image processor that replaces the original during the resize."""

    def __init__(self, store: ObjectStore, key: str) -> None:
        super().__init__()
        self._replaced = store, key

    async def resize(self, read: Any, width: int, encoding: ImageEncoding) -> EncodedImage | None:
        older = await read()
        store, key = self._replaced
        await store.put(key, b"another", "image/jpeg")
        return EncodedImage(older, f"{width}{encoding}")


async def test_variant_is_deleted_if_original_is_replaced_during_resize(
    store: ObjectStore,
) -> None:
    original = await _stored(store)
    variants = Variants(store, ReplacingProcessor(store, original.key))
    assert await variants.get_or_create(original, 320, ImageEncoding.WEBP) is None
    assert await keys(store, f"variants/{original.key}/") == []


async def test_variant_timeout_falls_back_to_original(store: ObjectStore) -> None:
    slow = BlockingProcessor()
    variants = Variants(store, slow, wait=0.2)
    original = await _stored(store)
    assert await variants.get_or_create(original, 640, ImageEncoding.AVIF) is None
    slow.release.set()
    metadata = await eventually(lambda: variants.get_or_create(original, 640, ImageEncoding.AVIF))
    assert metadata.size > original.size
    assert slow.resize_count == 1


class TimingOutProcessor(BlockingProcessor):
    """Fake image processor that always times out."""

    async def resize(self, read: Any, width: int, encoding: ImageEncoding) -> EncodedImage | None:
        self.resize_count += 1
        raise DecodingAbortedError(f"{len(await read())} bytes to {width} as {encoding}")


async def test_timed_out_resize_is_not_retried_on_next_request(store: ObjectStore) -> None:
    pool = TimingOutProcessor()
    variants = Variants(store, pool)
    original = await _stored(store)
    for width in domain.WIDTHS:
        assert await variants.get_or_create(original, width, ImageEncoding.AVIF) is None
    assert pool.resize_count == 1


async def test_range_request_returns_partial_picture(backend: Backend, photo_path: str) -> None:
    path = photo_path
    whole = await backend.media("GET", path)
    assert whole.headers["accept-ranges"] == "bytes"
    size = len(whole.content)
    for wanted, span in (
        ("bytes=0-99", (0, 100)),
        ("bytes=100-", (100, size)),
        ("bytes=-7", (size - 7, size)),
    ):
        part = await backend.media("GET", path, headers={"Range": wanted})
        assert part.status_code == 206
        assert part.content == whole.content[slice(*span)]
        assert part.headers["content-range"] == f"bytes {span[0]}-{span[1] - 1}/{size}"
        assert part.headers["content-length"] == str(span[1] - span[0])
    beyond = await backend.media("GET", path, headers={"Range": f"bytes={size}-"})
    assert (beyond.status_code, beyond.text) == (416, f"Range: the picture has {size} bytes")
    assert beyond.headers["content-range"] == f"bytes */{size}"
    both = await backend.media("GET", path, headers={"Range": "bytes=0-1,4-5"})
    assert (both.status_code, both.content) == (200, whole.content)
    stale = {"Range": "bytes=0-9", "If-Range": '"older"'}
    assert (await backend.media("GET", path, headers=stale)).content == whole.content
    fresh = {"Range": "bytes=0-9", "If-Range": whole.headers["etag"]}
    assert (await backend.media("GET", path, headers=fresh)).status_code == 206
    head = await backend.media("HEAD", path, headers={"Range": "bytes=0-9"})
    assert (head.status_code, head.headers["content-length"]) == (200, str(size))
    resized = {"Range": "bytes=0-9", **WEBP}
    part = await backend.media("GET", path, params={"width": 320}, headers=resized)
    assert (part.status_code, len(part.content)) == (206, 10)


async def test_last_modified_is_omitted_just_after_upload(backend: Backend, person: Person) -> None:
    """Last-Modified cannot distinguish two uploads within the same second."""

    async def dated() -> httpx.Response | None:
        response = await backend.media("GET", path)
        return response if "last-modified" in response.headers else None

    path = await put(backend, person, photo((80, 60)))
    first = await eventually(dated)
    await put(backend, person, picture(), path)
    assert await dated() is None
    second = await eventually(dated)
    dates = [parsedate_to_datetime(version.headers["last-modified"]) for version in (first, second)]
    assert dates[0] < dates[1]
    since = {"If-Modified-Since": first.headers["last-modified"]}
    assert same_picture((await backend.media("GET", path, headers=since)).content, picture())
    since = {"If-Modified-Since": format_datetime(dates[1], usegmt=True)}
    assert (await backend.media("GET", path, headers=since)).status_code == 304
    await backend.media("DELETE", path, headers=await backend.service())
    gone = await backend.media("GET", path, headers=since)
    assert (gone.status_code, gone.headers["content-type"]) == (200, "image/png")


@pytest.mark.journey
async def test_gateway_forwards_range_and_conditional_headers(product: Client) -> None:
    path = await put(product, await product.register(), photo((400, 300)))
    part = await product.gateway("GET", path, host="media", headers={"Range": "bytes=0-9"})
    assert (part.status_code, len(part.content)) == (206, 10)
    resized = await product.gateway("GET", f"{path}?width=320", host="media", headers=AVIF)
    assert decode(resized.content).size == (320, 240)
    known = {**AVIF, "If-None-Match": f'"x", {resized.headers["etag"]}'}
    again = await product.gateway("GET", f"{path}?width=320", host="media", headers=known)
    assert again.status_code == 304


async def test_resizing_large_pictures_does_not_block_other_requests(product: Client) -> None:
    person = await product.register()
    paths = [await put(product, person, photo((2400, 1600 + index))) for index in range(2)]
    tasks = [
        asyncio.create_task(product.media("GET", path, params={"width": 1280}, headers=accept))
        for path in paths
        for accept in (AVIF, PLAIN)
    ]
    waits: list[float] = []
    async with httpx.AsyncClient(timeout=10) as client:
        while not all(task.done() for task in tasks):
            response = await client.get(product.servers.url("media") + "/health/live")
            waits.append(response.elapsed.total_seconds())
            await asyncio.sleep(0.02)
    for done in tasks:
        assert decode((await done).content).size[0] == 1280
    waits.sort()
    assert waits[len(waits) * 9 // 10] < 0.25, waits[-5:]
