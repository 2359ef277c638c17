"""Uploads decompression bombs, corrupt images and polyglot files."""

import asyncio
import functools
import io
import struct
import time
import zlib
from collections.abc import Callable

import httpx
import pytest
from PIL import Image

from client import Client, Person, picture
from hostile.raw_http import time_limit

pytestmark = pytest.mark.hostile

SCRIPT = b"<script>alert(document.domain)</script>"
UPLOAD_ENDPOINTS = ("media", "avatar", "poster")
# The start of a JAR archive, for building polyglot files.
JAR = b"PK\x03\x04\x14\x00\x00\x00\x08\x00META-INF/MANIFEST.MF" + b"\x00" * 40


def encode(image: Image.Image, kind: str, **options: object) -> bytes:
    content = io.BytesIO()
    image.save(content, kind, **options)
    return content.getvalue()


def noisy(kind: str, side: int = 400) -> bytes:
    return encode(Image.effect_noise((side, side), 60).convert("RGB"), kind)


def chunk(kind: bytes, data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))


def png(width: int, height: int, *middle: bytes, rows: bytes = b"\x00" * 400) -> bytes:
    head = struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)
    chunks = [chunk(b"IHDR", head), *middle, chunk(b"IDAT", zlib.compress(rows))]
    return b"\x89PNG\r\n\x1a\n" + b"".join(chunks) + chunk(b"IEND", b"")


def gif(width: int, height: int, frame: tuple[int, int], frames: int = 1) -> bytes:
    frame_bytes = b",\x00\x00\x00\x00" + struct.pack("<HH", *frame) + b"\x00\x02\x02D\x01\x00"
    head = b"GIF89a" + struct.pack("<HH", width, height) + b"\x80\x00\x00\x00\x00\x00\xff\xff\xff"
    return head + frame_bytes * frames + b";"


def webp(width: int, height: int) -> bytes:
    size = struct.pack("<I", width - 1)[:3] + struct.pack("<I", height - 1)[:3]
    body = b"WEBPVP8X" + struct.pack("<I", 10) + b"\x00\x00\x00\x00" + size
    return b"RIFF" + struct.pack("<I", len(body)) + body


@functools.cache
def zlib_bomb() -> bytes:
    """Return 200 MB of repeated bytes, compressed with zlib."""
    return zlib.compress(b"x" * 200_000_000)


BOMBS: dict[str, Callable[[], bytes]] = {
    "a PNG of 81 megapixels": lambda: encode(Image.new("1", (9_000, 9_000)), "PNG"),
    "a PNG that says it is endless": lambda: png(2**31 - 1, 2**31 - 1),
    "a PNG of one endless line": lambda: png(2**31 - 1, 1),
    "a GIF that says it is endless": lambda: gif(65_535, 65_535, (65_535, 65_535)),
    "a GIF with a frame beyond it": lambda: gif(10, 10, (65_535, 65_535)),
    "a GIF of a hundred thousand frames": lambda: gif(10, 10, (10, 10), 100_000),
    "a WebP that says it is endless": lambda: webp(2**24, 2**24),
    "an AVIF cut in its boxes": lambda: noisy("AVIF")[:200],
    "a JPEG cut in its pixels": lambda: noisy("JPEG")[:-2_000],
    "a PNG cut in its pixels": lambda: noisy("PNG")[:-2_000],
    "a WebP cut in its pixels": lambda: noisy("WEBP")[:-2_000],
    "a JPEG of no pixels": lambda: (
        b"\xff\xd8\xff\xc0\x00\x11\x08\x00\x00\x00\x00\x03" + b"\x00" * 50
    ),
    "an SVG with a script": lambda: (
        b"<svg xmlns='http://www.w3.org/2000/svg'>" + SCRIPT + b"</svg>"
    ),
    "an SVG behind a declaration": lambda: b"<?xml version='1.0'?><!DOCTYPE svg><svg/>" + SCRIPT,
    "entities that multiply": lambda: b"<!DOCTYPE a [<!ENTITY b 'ccc'>]><svg>&b;</svg>",
    "HTML before a JPEG": lambda: b"<html>" + SCRIPT + noisy("JPEG"),
    "a zip": lambda: JAR,
    "a PDF": lambda: b"%PDF-1.7\n" + SCRIPT,
    "PostScript": lambda: b"%!PS-Adobe-3.0 EPSF-3.0\n%%BoundingBox: 0 0 10 10\n",
    "a TIFF": lambda: noisy("TIFF"),
    "a BMP": lambda: noisy("BMP", 200),
    "an icon": lambda: noisy("ICO", 200),
    "a picture in a picture": lambda: b"\x00" * 128 + noisy("JPEG"),
    "nothing": lambda: b"",
    "noise": lambda: b"\xff\xd8\xff" + bytes(range(256)) * 4_000,
}


async def upload(
    product: Client, endpoint: str, owner: Person, event: str, content: bytes
) -> httpx.Response:
    """Upload a file directly to the media service, or as an avatar or poster."""
    if endpoint == "media":
        files = {"file": ("avatar.jpg", content, "image/jpeg")}
        headers = await product.service()
        return await product.media("POST", f"/users/{owner.id}", files=files, headers=headers)
    service, path = ("users", f"/{owner.id}") if endpoint == "avatar" else ("events", f"/{event}")
    files = {endpoint: ("x.jpg", content, "image/jpeg")}
    url = f"{product.servers.url(service)}{path}/{endpoint}"
    return await product.http.post(url, files=files, headers=owner.auth)


@pytest.fixture(scope="module")
async def event(product: Client, organizer: Person) -> str:
    return await product.create_event(organizer, status="DRAFT")


@pytest.mark.parametrize("kind", BOMBS)
async def test_invalid_or_oversized_image_is_rejected_quickly(
    product: Client, organizer: Person, event: str, kind: str
) -> None:
    content = BOMBS[kind]()
    for endpoint in UPLOAD_ENDPOINTS:
        started = time.monotonic()
        response = await upload(product, endpoint, organizer, event, content)
        assert response.status_code == 400, f"{endpoint}: {response.text}"
        assert time.monotonic() - started < time_limit(), endpoint


POLYGLOTS: dict[str, Callable[[], bytes]] = {
    "HTML behind a JPEG": lambda: noisy("JPEG") + b"<html>" + SCRIPT,
    "HTML in a JPEG's comment": lambda: encode(Image.new("RGB", (9, 9)), "JPEG", comment=SCRIPT),
    "a jar behind a GIF": lambda: encode(Image.new("P", (9, 9)), "GIF") + JAR,
    "a script in a GIF's comment": lambda: encode(Image.new("P", (9, 9)), "GIF", comment=SCRIPT),
    "HTML behind a PNG": lambda: noisy("PNG") + SCRIPT,
    "a script in a PNG's text": lambda: png(
        1, 1, chunk(b"tEXt", b"a\x00" + SCRIPT), rows=b"\x00" * 4
    ),
    "a bomb in a PNG's text": lambda: png(
        1, 1, chunk(b"zTXt", b"a\x00\x00" + zlib_bomb()), rows=b"\x00" * 4
    ),
    "a bomb in a PNG's profile": lambda: png(
        1, 1, chunk(b"iCCP", b"a\x00\x00" + zlib_bomb()), rows=b"\x00" * 4
    ),
    "more pixels than a PNG has": lambda: png(10, 10, rows=b"\x00" * 300_000_000),
    "HTML behind a WebP": lambda: noisy("WEBP") + SCRIPT,
    "HTML behind an AVIF": lambda: noisy("AVIF") + SCRIPT,
}


@pytest.mark.parametrize("kind", POLYGLOTS)
async def test_polyglot_image_is_rejected_or_stripped_of_payload(
    product: Client, organizer: Person, event: str, kind: str
) -> None:
    content = POLYGLOTS[kind]()
    started = time.monotonic()
    response = await upload(product, "media", organizer, event, content)
    assert time.monotonic() - started < time_limit()
    if response.status_code == 400:
        return
    assert response.status_code == 200, response.text
    shown = await product.media("GET", f"/{response.json()['url']}")
    assert shown.headers["content-type"] in {
        f"image/{subtype}" for subtype in ("jpeg", "png", "gif", "webp", "avif")
    }
    assert shown.headers["x-content-type-options"] == "nosniff"
    assert shown.headers["content-security-policy"] == "default-src 'none'"
    assert not any(payload in shown.content for payload in (SCRIPT, b"<html>", b"PK\x03\x04"))


async def test_concurrent_large_uploads_do_not_delay_downloads(
    product: Client, organizer: Person, event: str
) -> None:
    heavy = encode(Image.new("RGB", (6_000, 6_000)), "PNG")
    uploads = [
        asyncio.create_task(upload(product, "media", organizer, event, heavy)) for _ in range(8)
    ]
    served = 0
    while not all(task.done() for task in uploads):
        started = time.monotonic()
        response = await product.media("GET", "/users/default.png")
        assert response.status_code == 200
        assert time.monotonic() - started < 2 * time_limit()
        served += 1
        await asyncio.sleep(0.1)
    assert served
    assert {task.result().status_code for task in uploads} <= {200, 503}


async def test_concurrent_uploads_stay_within_memory_limit(
    product: Client, organizer: Person, event: str
) -> None:
    """Upload 40 posters of almost 5 MB. Uploads over capacity get 503 with Retry-After."""
    content = picture() + b"\x00" * 4_900_000
    uploads = [upload(product, "poster", organizer, event, content) for _ in range(40)]
    responses = await asyncio.gather(*uploads)
    assert {response.status_code for response in responses} <= {200, 400, 503}
    assert all("retry-after" in result.headers for result in responses if result.status_code == 503)
    again = await upload(product, "poster", organizer, event, picture())
    assert again.status_code == 200, again.text
