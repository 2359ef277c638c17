"""Tests of the media use cases with fakes: writing, reading, resizing and erasure."""

import asyncio
import io
from typing import Any

import pytest

from fakes import ANOTHER_PICTURE, INVALID_PICTURE, PICTURE, Clock, Database, each_crash, idle
from media.fakes import ErasureReports, ImageProcessor, ObjectStore
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    RefusedError,
    UnavailableError,
)
from services.contracts.messages import EventDeleted, Message, UserDeleted
from services.contracts.personal_data import File
from services.kit.messaging.consumer import Delivery
from services.media import messaging
from services.media.application.erasure import RETENTION, Erasure
from services.media.application.hidden_pictures import HiddenPictures
from services.media.application.pictures import PictureUseCases
from services.media.application.poster_access import PosterAccess
from services.media.application.variants import Variants
from services.media.domain import DEFAULTS, ImageEncoding, ObjectMetadata, Owner

ANNA = Owner("users", "anna")
EVENT = Owner("events", "night")
AVATAR = "users/anna/avatar.png"
POSTER = "events/night/poster.png"
WEBP = ImageEncoding.WEBP


class Context:
    """The media use cases, wired to fakes."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.database = Database()
        self.store = ObjectStore(self.database, self.clock)
        self.processor = ImageProcessor()
        self.reports = ErasureReports(self.database)
        self.pictures = PictureUseCases(self.store, self.processor)
        self.erasure = Erasure(self.store, self.reports, clock=self.clock)
        self.variants = Variants(self.store, self.processor)

    async def write(
        self, content: bytes = PICTURE, owner: Owner = ANNA, *, replace: bool = False
    ) -> str:
        """Advance the clock by one second and store a picture."""
        self.clock.advance(seconds=1)
        name = "avatar.png" if owner.kind == "users" else "poster.png"
        return await self.pictures.write(owner, name, io.BytesIO(content), replace=replace)

    async def variant(self, width: int = 320) -> ObjectMetadata | None:
        """Return a resized variant of the current avatar."""
        original = await self.store.head(AVATAR)
        assert original is not None
        return await self.variants.get_or_create(original, width, WEBP)

    def keys(self, prefix: str = "") -> list[str]:
        return [key for key in self.store.objects if key.startswith(prefix)]

    async def handle(self, message: Message) -> None:
        handlers = messaging.subscriptions.handlers(
            messaging.UseCases(self.erasure, PosterAccess(self.store), HiddenPictures(self.store))
        )
        await handlers[type(message)](message, Delivery("m", "k", 1, "2026-05-01T20:00:00Z"))


@pytest.fixture
def context() -> Context:
    return Context()


# Writing


async def test_write_stores_sanitized_image(context: Context) -> None:
    assert await context.write(PICTURE + b" a secret") == AVATAR
    stored = await context.pictures.get(ANNA, "avatar.png")
    assert b"".join([chunk async for chunk in stored.content]) == PICTURE


@pytest.mark.parametrize(
    ("name", "content", "replace", "error"),
    [
        ("avatar.png", INVALID_PICTURE, False, InvalidError),
        ("poster.png", PICTURE, False, InvalidError),
        ("../avatar.exe", PICTURE, False, InvalidError),
        ("avatar.png", PICTURE, True, NotFoundError),
    ],
)
async def test_rejected_write_stores_nothing(
    context: Context, name: str, content: bytes, *, replace: bool, error: type[RefusedError]
) -> None:
    with pytest.raises(error):
        await context.pictures.write(ANNA, name, io.BytesIO(content), replace=replace)
    assert context.keys() == []


async def test_replacing_picture_deletes_its_variants(context: Context) -> None:
    await context.write()
    await context.variant()
    await context.write(ANOTHER_PICTURE, replace=True)
    assert context.keys() == [AVATAR]


async def test_upload_during_or_after_erasure_is_discarded(context: Context) -> None:
    context.store.after_next_write = lambda: context.handle(UserDeleted(id="anna"))
    for _ in range(2):
        with pytest.raises(NotFoundError, match="was deleted"):
            await context.write()
        assert context.keys("users/") == []


async def test_delete_removes_picture_and_variants(context: Context) -> None:
    await context.write()
    await context.variant()
    await context.pictures.delete(ANNA, "avatar.png")
    assert context.keys() == []
    with pytest.raises(NotFoundError):
        await context.pictures.delete(ANNA, "avatar.png")


# Reading


@pytest.mark.parametrize(
    ("path", "shown"),
    [
        (AVATAR, AVATAR),
        ("/users/anna/avatar%2Epng", AVATAR),
        ("users/nobody/avatar.png", "users/default.png"),
        ("events/x/poster.png", "events/default.png"),
        ("x", "default.png"),
        ("users/../x", "default.png"),
        ("variants/users/anna/avatar.png", "default.png"),
        ("tombstones/users/x", "default.png"),
    ],
)
async def test_find_returns_picture_or_default_for_owner_kind(
    context: Context, path: str, shown: str
) -> None:
    for key in (*DEFAULTS, "variants/users/anna/avatar.png", "tombstones/users/x"):
        await context.store.put(key, PICTURE, "image/png")
    await context.write()
    metadata, is_default = await context.pictures.find(path)
    assert (metadata.key, is_default) == (shown, shown in DEFAULTS)


async def test_find_without_any_default_is_not_found(context: Context) -> None:
    for read in (context.pictures.find, context.pictures.get_or_default):
        with pytest.raises(NotFoundError):
            await read(AVATAR)


async def test_open_returns_byte_range_only_while_etag_matches(context: Context) -> None:
    await context.write()
    metadata, _ = await context.pictures.find(AVATAR)
    part = await context.pictures.open(metadata, (1, 4))
    assert part is not None
    assert b"".join([chunk async for chunk in part.content]) == b"PNG"
    await context.write(ANOTHER_PICTURE)
    assert await context.pictures.open(metadata) is None


# Variants


async def test_concurrent_requests_create_variant_once(context: Context) -> None:
    await context.write()
    metadata = await asyncio.gather(*(context.variant() for _ in range(5)))
    assert await context.variant() == metadata[0]
    assert len(set(metadata)) == context.processor.resized == 1


async def test_animated_picture_resize_is_not_retried(context: Context) -> None:
    await context.write(b"GIF")
    assert [await context.variant(width) for width in (320, 640)] == [None, None]
    assert context.processor.resized == 1


async def test_variant_is_deleted_if_original_is_replaced_concurrently(context: Context) -> None:
    await context.write()
    context.store.after_next_write = lambda: context.store.put(AVATAR, ANOTHER_PICTURE, "image/png")
    assert await context.variant() is None
    assert context.keys("variants/") == []


async def test_slow_variant_is_finished_in_background(
    context: Context,
) -> None:
    await context.write()
    context.variants = Variants(context.store, context.processor, wait=0)
    assert await context.variant() is None
    await idle()
    assert await context.variant() is not None
    assert context.processor.resized == 1


async def test_variant_store_timeout_falls_back_to_original(context: Context) -> None:
    await context.write()
    context.store.loses_responses = True
    assert await context.variant() is None
    context.store.loses_responses = False
    assert await context.variant() is not None


# Erasure


async def test_repeated_erasure_reports_original_counts(context: Context) -> None:
    await context.write()
    await context.write(owner=EVENT)
    await context.variant()
    for _ in range(2):
        await context.handle(UserDeleted(id="anna"))
    assert [report.removed for report in context.reports.sent] == [
        {"pictures": 1, "variants": 1}
    ] * 2
    assert context.keys("users/") == context.keys("variants/") == []
    assert context.keys("events/") == [POSTER]


async def test_erasure_retried_after_crash_reports_correct_counts(
    context: Context,
) -> None:
    async def erase() -> None:
        await context.handle(UserDeleted(id=next(user_ids)))

    user_ids = iter("abcdefgh")
    for user_id in "abcdefgh":
        await context.store.put(f"users/{user_id}/avatar.png", PICTURE, "image/png")
        await context.store.put(f"variants/users/{user_id}/x", PICTURE, "image/png")
    async for point in each_crash(context.database, erase):
        await context.handle(UserDeleted(id="abcdefgh"[point - 1]))
    assert all(report.removed == {"pictures": 1, "variants": 1} for report in context.reports.sent)
    assert {report.user_id for report in context.reports.sent} == set("abcde")
    assert context.keys("users/") == [f"users/{user_id}/avatar.png" for user_id in "fgh"]


async def test_erasure_fails_during_outage_and_succeeds_on_retry(
    context: Context,
) -> None:
    await context.write()
    remotes: tuple[Any, ...] = (context.store, context.reports)
    for remote in remotes:
        remote.unavailable = True
        with pytest.raises(UnavailableError):
            await context.handle(UserDeleted(id="anna"))
        remote.unavailable = False
    await context.handle(UserDeleted(id="anna"))
    assert [report.removed["pictures"] for report in context.reports.sent] == [1]


async def test_event_deletion_removes_poster_without_erasure_report(context: Context) -> None:
    await context.write(owner=EVENT)
    await context.handle(EventDeleted(event_id="night"))
    assert (context.keys("events/"), context.reports.sent) == ([], [])


async def test_erasure_with_invalid_user_id_deletes_nothing(context: Context) -> None:
    await context.store.put("users/default.png", PICTURE, "image/png")
    for user_id in ("", "../events", "default.png"):
        await context.handle(UserDeleted(id=user_id))
    assert context.keys() == ["users/default.png"]


async def test_purge_deletes_only_expired_tombstones(
    context: Context,
) -> None:
    await context.handle(UserDeleted(id="anna"))
    context.clock.advance(days=RETENTION.days)
    assert await context.erasure.purge_once() == 0
    context.clock.advance(seconds=1)
    assert await context.erasure.purge_once() == 1
    assert context.keys() == []


async def test_export_lists_only_users_own_pictures(context: Context) -> None:
    await context.write()
    await context.write(owner=EVENT)
    await context.write(owner=Owner("users", "annabel"))
    lines = [line async for line in context.erasure.export("anna")]
    assert [line.key for line in lines if isinstance(line, File)] == [AVATAR]
