"""The use cases of media on fakes: who may write, what is shown, and what an erasure leaves."""

import asyncio
import io
from typing import Any

import pytest

from fakes import ANOTHER_PICTURE, NO_PICTURE, PICTURE, Clock, Database, each_crash, idle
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
from services.media.application.pictures import PictureUseCases
from services.media.application.ports import ObjectMetadata
from services.media.application.poster_access import PosterAccess
from services.media.application.variants import Variants
from services.media.domain import DEFAULTS, ImageEncoding, Owner

ANNA = Owner("users", "anna")
NIGHT = Owner("events", "night")
AVATAR = "users/anna/avatar.png"
POSTER = "events/night/poster.png"
WEBP = ImageEncoding.WEBP


class Context:
    """The use cases of media, and the fakes they stand on."""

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
        self, content: bytes = PICTURE, belongs_to: Owner = ANNA, *, replace: bool = False
    ) -> str:
        """Store a picture a second after the one before."""
        self.clock.advance(seconds=1)
        name = "avatar.png" if belongs_to.kind == "users" else "poster.png"
        return await self.pictures.write(belongs_to, name, io.BytesIO(content), replace=replace)

    async def sized(self, width: int = 320) -> ObjectMetadata | None:
        """Return a sized form of the avatar as it is stored now."""
        original = await self.store.head(AVATAR)
        assert original is not None
        return await self.variants.get_or_create(original, width, WEBP)

    def keys(self, prefix: str = "") -> list[str]:
        return [key for key in self.store.objects if key.startswith(prefix)]

    async def handle(self, message: Message) -> None:
        handlers = messaging.subscriptions.handlers(
            messaging.UseCases(self.erasure, PosterAccess(self.store))
        )
        await handlers[type(message)](message, Delivery("m", "k", 1, "2026-05-01T20:00:00Z"))


@pytest.fixture
def context() -> Context:
    return Context()


# Writing


async def test_write_stores_what_the_processor_made(context: Context) -> None:
    assert await context.write(PICTURE + b" a secret") == AVATAR
    stored = await context.pictures.own(ANNA, "avatar.png")
    assert b"".join([chunk async for chunk in stored.content]) == PICTURE


@pytest.mark.parametrize(
    ("name", "content", "replace", "error"),
    [
        ("avatar.png", NO_PICTURE, False, InvalidError),
        ("poster.png", PICTURE, False, InvalidError),
        ("../avatar.exe", PICTURE, False, InvalidError),
        ("avatar.png", PICTURE, True, NotFoundError),
    ],
)
async def test_write_refuses_and_stores_nothing(
    context: Context, name: str, content: bytes, *, replace: bool, error: type[RefusedError]
) -> None:
    with pytest.raises(error):
        await context.pictures.write(ANNA, name, io.BytesIO(content), replace=replace)
    assert context.keys() == []


async def test_write_over_a_picture_takes_its_variants_along(context: Context) -> None:
    await context.write()
    await context.sized()
    await context.write(ANOTHER_PICTURE, replace=True)
    assert context.keys() == [AVATAR]


async def test_write_after_the_erasure_or_during_it_leaves_nothing(context: Context) -> None:
    context.store.meanwhile = lambda: context.handle(UserDeleted(id="anna"))
    for _ in range(2):
        with pytest.raises(NotFoundError, match="gone"):
            await context.write()
        assert context.keys("users/") == []


async def test_delete_takes_the_picture_with_its_variants_once(context: Context) -> None:
    await context.write()
    await context.sized()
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
async def test_find_shows_a_picture_or_the_default_one_of_its_kind(
    context: Context, path: str, shown: str
) -> None:
    for key in (*DEFAULTS, "variants/users/anna/avatar.png", "tombstones/users/x"):
        await context.store.put(key, PICTURE, "image/png")
    await context.write()
    found, is_default = await context.pictures.find(path)
    assert (found.key, is_default) == (shown, shown in DEFAULTS)


async def test_find_without_any_default_is_not_found(context: Context) -> None:
    for read in (context.pictures.find, context.pictures.whole):
        with pytest.raises(NotFoundError):
            await read(AVATAR)


async def test_open_returns_a_part_of_the_version_that_was_found_only(context: Context) -> None:
    await context.write()
    found, _ = await context.pictures.find(AVATAR)
    part = await context.pictures.open(found, (1, 4))
    assert part is not None
    assert b"".join([chunk async for chunk in part.content]) == b"PNG"
    await context.write(ANOTHER_PICTURE)
    assert await context.pictures.open(found) is None


# Variants


async def test_variant_is_made_once_however_many_ask(context: Context) -> None:
    await context.write()
    found = await asyncio.gather(*(context.sized() for _ in range(5)))
    assert await context.sized() == found[0]
    assert len(set(found)) == context.processor.resized == 1


async def test_variant_of_a_moving_picture_is_not_tried_again(context: Context) -> None:
    await context.write(b"GIF")
    assert [await context.sized(width) for width in (320, 640)] == [None, None]
    assert context.processor.resized == 1


async def test_variant_of_a_picture_replaced_meanwhile_does_not_stay(context: Context) -> None:
    await context.write()
    context.store.meanwhile = lambda: context.store.put(AVATAR, ANOTHER_PICTURE, "image/png")
    assert await context.sized() is None
    assert context.keys("variants/") == []


async def test_variant_that_takes_too_long_is_made_for_whoever_asks_later(
    context: Context,
) -> None:
    await context.write()
    context.variants = Variants(context.store, context.processor, wait=0)
    assert await context.sized() is None
    await idle()
    assert await context.sized() is not None
    assert context.processor.resized == 1


async def test_variant_that_cannot_be_stored_leaves_the_original_to_do(context: Context) -> None:
    await context.write()
    context.store.answers_too_late = True
    assert await context.sized() is None
    context.store.answers_too_late = False
    assert await context.sized() is not None


# Erasure


async def test_deleted_user_is_reported_with_what_there_was_at_first(context: Context) -> None:
    await context.write()
    await context.write(belongs_to=NIGHT)
    await context.sized()
    for _ in range(2):
        await context.handle(UserDeleted(id="anna"))
    assert [report.removed for report in context.reports.sent] == [
        {"pictures": 1, "variants": 1}
    ] * 2
    assert context.keys("users/") == context.keys("variants/") == []
    assert context.keys("events/") == [POSTER]


async def test_erasure_cut_off_anywhere_reports_right_when_it_starts_again(
    context: Context,
) -> None:
    async def erase() -> None:
        await context.handle(UserDeleted(id=next(people)))

    people = iter("abcdefgh")
    for user_id in "abcdefgh":
        await context.store.put(f"users/{user_id}/avatar.png", PICTURE, "image/png")
        await context.store.put(f"variants/users/{user_id}/x", PICTURE, "image/png")
    async for point in each_crash(context.database, erase):
        await context.handle(UserDeleted(id="abcdefgh"[point - 1]))
    assert all(one.removed == {"pictures": 1, "variants": 1} for one in context.reports.sent)
    assert {one.user_id for one in context.reports.sent} == set("abcde")
    assert context.keys("users/") == [f"users/{user_id}/avatar.png" for user_id in "fgh"]


async def test_erasure_without_the_store_or_the_broker_fails_and_comes_again(
    context: Context,
) -> None:
    await context.write()
    remotes: tuple[Any, ...] = (context.store, context.reports)
    for remote in remotes:
        remote.away = True
        with pytest.raises(UnavailableError):
            await context.handle(UserDeleted(id="anna"))
        remote.away = False
    await context.handle(UserDeleted(id="anna"))
    assert [report.removed["pictures"] for report in context.reports.sent] == [1]


async def test_deleted_event_loses_its_poster_without_a_report(context: Context) -> None:
    await context.write(belongs_to=NIGHT)
    await context.handle(EventDeleted(event_id="night"))
    assert (context.keys("events/"), context.reports.sent) == ([], [])


async def test_erasure_of_what_is_no_id_touches_nothing(context: Context) -> None:
    await context.store.put("users/default.png", PICTURE, "image/png")
    for user_id in ("", "../events", "default.png"):
        await context.handle(UserDeleted(id=user_id))
    assert context.keys() == ["users/default.png"]


async def test_purge_once_deletes_tombstones_that_no_upload_can_come_after(
    context: Context,
) -> None:
    await context.handle(UserDeleted(id="anna"))
    context.clock.advance(days=RETENTION.days)
    assert await context.erasure.purge_once() == 0
    context.clock.advance(seconds=1)
    assert await context.erasure.purge_once() == 1
    assert context.keys() == []


async def test_export_names_a_persons_own_pictures_only(context: Context) -> None:
    await context.write()
    await context.write(belongs_to=NIGHT)
    await context.write(belongs_to=Owner("users", "annabel"))
    lines = [line async for line in context.erasure.export("anna")]
    assert [line.key for line in lines if isinstance(line, File)] == [AVATAR]
