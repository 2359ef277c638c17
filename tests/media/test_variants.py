"""Sized pictures, parts of pictures and what caches are told, from the running service."""

import asyncio
import io
import uuid
from email.utils import format_datetime, parsedate_to_datetime
from typing import Any

import httpx
import pytest

from client import Client, Person, eventually, picture
from in_process.backend import Backend
from media.image_samples import SECRET, moving, opened, soft, telling
from services.kit.runtime.settings import load
from services.media import domain
from services.media.app import Settings
from services.media.application.ports import DecodingAbortedError, EncodedImage, ObjectMetadata
from services.media.application.variants import Variants
from services.media.domain import ImageEncoding
from services.media.gateways.store import ObjectStore

AVIF = {"Accept": "image/avif,image/webp,*/*;q=0.8"}
WEBP = {"Accept": "image/webp,*/*;q=0.8"}
PLAIN = {"Accept": "image/jpeg,image/png"}


@pytest.fixture(scope="module")
async def person(backend: Backend) -> Person:
    return await backend.register()


@pytest.fixture(scope="module")
async def shown(backend: Backend) -> str:
    """The path of a photograph that nobody changes: of a person with no other picture."""
    return await put(backend, await backend.register(), photo())


@pytest.fixture
def store(backend: Backend) -> ObjectStore:
    told = load(Settings, backend.servers.environment("media"))
    keys = told.s3_access_key, told.s3_secret_key
    return ObjectStore(told.s3_endpoint, told.s3_bucket, *keys, told.s3_region)


def photo(size: tuple[int, int] = (1500, 1000)) -> bytes:
    content = io.BytesIO()
    soft(size).save(content, "JPEG", quality=85)
    return content.getvalue()


async def put(client: Client, person: Person, content: bytes, name: str = "") -> str:
    files = {"file": (name or "avatar.jpg", content)}
    service = await client.service()
    answer = await client.media("POST", f"/users/{person.id}", files=files, headers=service)
    assert answer.status_code == 200, answer.text
    return f"/{answer.json()['url']}"


async def keys(store: ObjectStore, prefix: str) -> list[str]:
    return [one.key async for one in store.listed(prefix)]


async def test_an_upload_is_stored_upright_and_tells_nothing(
    backend: Backend, person: Person
) -> None:
    path = await put(backend, person, telling("JPEG", orientation=6))
    shown = (await backend.media("GET", path)).content
    assert SECRET.encode() not in shown
    assert opened(shown).size == (64, 96)
    assert dict(opened(shown).getexif()) == {}


@pytest.mark.parametrize("width", domain.WIDTHS)
@pytest.mark.parametrize(
    ("accept", "media_type"),
    [(AVIF, "image/avif"), (WEBP, "image/webp"), (PLAIN, "image/jpeg"), ({}, "image/webp")],
)
async def test_a_sized_picture_comes_in_the_form_that_suits(
    backend: Backend, shown: str, width: int, accept: dict[str, str], media_type: str
) -> None:
    path = shown
    original = await backend.media("HEAD", path)
    sized = await backend.media("GET", path, params={"width": width}, headers=accept)
    assert (sized.status_code, sized.headers["content-type"]) == (200, media_type)
    assert opened(sized.content).size == (width, round(width * 2 / 3))
    assert sized.headers["vary"] == "Accept"
    assert sized.headers["etag"] != original.headers["etag"]
    assert "no-cache" in sized.headers["cache-control"]
    assert "vary" not in original.headers
    known = {**accept, "If-None-Match": sized.headers["etag"]}
    again = await backend.media("GET", path, params={"width": width}, headers=known)
    assert (again.status_code, again.content) == (304, b"")
    assert again.headers["vary"] == "Accept"
    other = {**accept, "If-None-Match": original.headers["etag"]}
    whole = await backend.media("GET", path, params={"width": width}, headers=other)
    assert whole.content == sized.content
    head = await backend.media("HEAD", path, params={"width": width}, headers=accept)
    assert head.headers["content-length"] == str(len(sized.content))


async def test_a_small_picture_is_never_enlarged(backend: Backend, person: Person) -> None:
    path = await put(backend, person, picture())
    sized = await backend.media("GET", path, params={"width": 1280}, headers=AVIF)
    assert opened(sized.content).size == (60, 80)
    assert sized.headers["content-type"] == "image/avif"


@pytest.mark.parametrize("width", ["321", "0", "-1", "x", "", "1e3", "640.0"])
async def test_another_width_is_refused_and_fills_nothing(
    backend: Backend, person: Person, store: ObjectStore, width: str
) -> None:
    path = await put(backend, person, picture())
    answer = await backend.media("GET", path, params={"width": width})
    assert answer.status_code == 400
    assert "width" in answer.text
    assert answer.headers["access-control-allow-origin"] == "*"
    assert await keys(store, f"variants{path}") == []


async def test_other_parameters_change_nothing(backend: Backend, person: Person) -> None:
    path = await put(backend, person, picture())
    plain = await backend.media("GET", path)
    busted = await backend.media("GET", path, params={"t": "123", "height": "9"})
    assert busted.content == plain.content == picture()
    assert busted.headers["etag"] == plain.headers["etag"]


async def test_defaults_are_sized_once_for_everybody(backend: Backend, store: ObjectStore) -> None:
    for _ in range(3):
        path = f"/events/{uuid.uuid4()}/poster.jpg"
        sized = await backend.media("GET", path, params={"width": 320}, headers=WEBP)
        assert opened(sized.content).size == (320, 427)
        assert sized.headers["cache-control"] == "public, max-age=60"
        assert await keys(store, f"variants{path}") == []
    made = await keys(store, "variants/events/default.png/")
    assert len([key for key in made if key.endswith("/320.webp")]) == 1


async def test_a_moving_picture_is_sent_as_it_is(backend: Backend, person: Person) -> None:
    content = moving("GIF")
    path = await put(backend, person, content, "avatar.gif")
    sized = await backend.media("GET", path, params={"width": 320}, headers=AVIF)
    assert sized.headers["content-type"] == "image/gif"
    assert sized.headers["vary"] == "Accept"
    assert getattr(opened(sized.content), "n_frames", 1) == 6


async def test_variants_go_with_the_version_they_show(
    backend: Backend, person: Person, store: ObjectStore
) -> None:
    path = await put(backend, person, photo())
    first = await backend.media("GET", path, params={"width": 320}, headers=WEBP)
    kept = {"If-None-Match": first.headers["etag"], **WEBP}
    await put(backend, person, picture("PNG", (700, 70)), path)
    assert await keys(store, f"variants{path}") == []
    second = await backend.media("GET", path, params={"width": 320}, headers=kept)
    assert second.status_code == 200
    assert opened(second.content).size == (320, 32)
    assert len(await keys(store, f"variants{path}")) == 1
    await backend.media("DELETE", path, headers=await backend.service())
    assert await keys(store, f"variants{path}") == []
    gone = await backend.media("GET", path, params={"width": 320}, headers=kept)
    assert opened(gone.content).size == (320, 320)


async def test_nobody_reads_variants_or_farewells_by_their_keys(
    backend: Backend, person: Person, store: ObjectStore
) -> None:
    path = await put(backend, person, photo((400, 300)))
    await backend.media("GET", path, params={"width": 320}, headers=WEBP)
    made = await keys(store, f"variants{path}")
    for key in (made[0], made[0].replace("variants/", "%76ariants/")):
        shown = await backend.media("GET", f"/{key}")
        assert shown.headers["content-type"] == "image/png"
        assert opened(shown.content).size == (512, 512)


class Slow:
    """A pool that counts, and takes its time until it is let go."""

    def __init__(self) -> None:
        self.made = 0
        self.go = asyncio.Event()

    async def sanitize(self, content: object) -> EncodedImage:
        raise AssertionError(content)

    async def resize(self, read: Any, width: int, form: ImageEncoding) -> EncodedImage | None:
        self.made += 1
        await self.go.wait()
        return EncodedImage(await read() + f"{width}{form}".encode(), "image/webp")


async def _stored(store: ObjectStore) -> ObjectMetadata:
    key = f"users/{uuid.uuid4()}/a.jpg"
    await store.put(key, picture(), "image/jpeg")
    found = await store.head(key)
    assert found is not None
    return found


async def test_what_many_ask_for_at_once_is_made_once(store: ObjectStore) -> None:
    slow = Slow()
    variants = Variants(store, slow)
    original = await _stored(store)
    asking = [
        asyncio.create_task(variants.get_or_create(original, 320, ImageEncoding.WEBP))
        for _ in range(20)
    ]
    await eventually(_is(lambda: slow.made > 0))
    asking[0].cancel()
    slow.go.set()
    found = await asyncio.gather(*asking[1:])
    assert slow.made == 1
    assert len({one.etag for one in found if one is not None}) == 1
    assert await variants.get_or_create(original, 320, ImageEncoding.WEBP) == found[0]
    assert slow.made == 1


def _is(check: Any) -> Any:
    async def ask() -> bool:
        return bool(check())

    return ask


class Interrupted(Slow):
    """A pool during whose work the original is replaced."""

    def __init__(self, store: ObjectStore, key: str) -> None:
        super().__init__()
        self._replaced = store, key

    async def resize(self, read: Any, width: int, form: ImageEncoding) -> EncodedImage | None:
        older = await read()
        store, key = self._replaced
        await store.put(key, b"another", "image/jpeg")
        return EncodedImage(older, f"{width}{form}")


async def test_a_variant_of_a_picture_that_is_replaced_meanwhile_does_not_stay(
    store: ObjectStore,
) -> None:
    original = await _stored(store)
    variants = Variants(store, Interrupted(store, original.key))
    assert await variants.get_or_create(original, 320, ImageEncoding.WEBP) is None
    assert await keys(store, f"variants/{original.key}/") == []


async def test_whoever_cannot_be_served_in_time_gets_the_original(store: ObjectStore) -> None:
    slow = Slow()
    variants = Variants(store, slow, wait=0.2)
    original = await _stored(store)
    assert await variants.get_or_create(original, 640, ImageEncoding.AVIF) is None
    slow.go.set()
    found = await eventually(lambda: variants.get_or_create(original, 640, ImageEncoding.AVIF))
    assert found.size > original.size
    assert slow.made == 1


class Aborting(Slow):
    """A pool whose worker does not end in time."""

    async def resize(self, read: Any, width: int, form: ImageEncoding) -> EncodedImage | None:
        self.made += 1
        raise DecodingAbortedError(f"{len(await read())} bytes to {width} as {form}")


async def test_a_picture_that_took_too_long_is_not_tried_by_each_guest(store: ObjectStore) -> None:
    pool = Aborting()
    variants = Variants(store, pool)
    original = await _stored(store)
    for width in domain.WIDTHS:
        assert await variants.get_or_create(original, width, ImageEncoding.AVIF) is None
    assert pool.made == 1


async def test_a_part_of_a_picture(backend: Backend, shown: str) -> None:
    path = shown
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
    sized = {"Range": "bytes=0-9", **WEBP}
    part = await backend.media("GET", path, params={"width": 320}, headers=sized)
    assert (part.status_code, len(part.content)) == (206, 10)


async def test_a_picture_has_a_date_once_no_other_can_have_the_same(
    backend: Backend, person: Person
) -> None:
    """Dates are exact to a second, in which it may be replaced."""

    async def dated() -> httpx.Response | None:
        answer = await backend.media("GET", path)
        return answer if "last-modified" in answer.headers else None

    path = await put(backend, person, photo((80, 60)))
    first = await eventually(dated)
    await put(backend, person, picture(), path)
    assert await dated() is None
    second = await eventually(dated)
    dates = [parsedate_to_datetime(one.headers["last-modified"]) for one in (first, second)]
    assert dates[0] < dates[1]
    since = {"If-Modified-Since": first.headers["last-modified"]}
    assert (await backend.media("GET", path, headers=since)).content == picture()
    since = {"If-Modified-Since": format_datetime(dates[1], usegmt=True)}
    assert (await backend.media("GET", path, headers=since)).status_code == 304
    await backend.media("DELETE", path, headers=await backend.service())
    gone = await backend.media("GET", path, headers=since)
    assert (gone.status_code, gone.headers["content-type"]) == (200, "image/png")


@pytest.mark.journey
async def test_the_gateway_passes_parts_and_conditions_on(product: Client) -> None:
    path = await put(product, await product.register(), photo((400, 300)))
    part = await product.gateway("GET", path, host="media", headers={"Range": "bytes=0-9"})
    assert (part.status_code, len(part.content)) == (206, 10)
    sized = await product.gateway("GET", f"{path}?width=320", host="media", headers=AVIF)
    assert opened(sized.content).size == (320, 240)
    known = {**AVIF, "If-None-Match": f'"x", {sized.headers["etag"]}'}
    again = await product.gateway("GET", f"{path}?width=320", host="media", headers=known)
    assert again.status_code == 304


async def test_encoding_does_not_keep_others_waiting(product: Client) -> None:
    """Large pictures are made while the service answers as before."""
    person = await product.register()
    paths = [await put(product, person, photo((2400, 1600 + at))) for at in range(2)]
    asked = [
        asyncio.create_task(product.media("GET", path, params={"width": 1280}, headers=accept))
        for path in paths
        for accept in (AVIF, PLAIN)
    ]
    waits: list[float] = []
    async with httpx.AsyncClient(timeout=10) as client:
        while not all(one.done() for one in asked):
            answer = await client.get(product.servers.url("media") + "/health/live")
            waits.append(answer.elapsed.total_seconds())
            await asyncio.sleep(0.02)
    for done in asked:
        assert opened((await done).content).size[0] == 1280
    waits.sort()
    assert waits[len(waits) * 9 // 10] < 0.25, waits[-5:]
