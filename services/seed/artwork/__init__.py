"""Renders the demo's flyers, logos and avatars with Typst."""

import io
import json
import zlib
from pathlib import Path
from typing import Any

import msgspec
import typst
from PIL import Image

from services.seed.demo_accounts import ACCOUNTS, DemoAccount
from services.seed.events import DemoEvent
from services.seed.schedule import Schedule

TEMPLATES = Path(__file__).parent
# `make web` builds the fonts with web/build/flyer-fonts.js.
FONTS_DIRECTORY = TEMPLATES.parent / "files" / "fonts"
PALETTES = msgspec.yaml.decode((TEMPLATES / "palettes.yaml").read_bytes())


def flyer(event: DemoEvent, schedule: Schedule) -> bytes:
    """Return an event's flyer as a JPEG."""
    night = schedule.night
    # A past event has its real hours only if the demo is backdated.
    hours = event.hours if event.hours == f"{schedule.start:%H:%M}-{schedule.end:%H:%M}" else ""
    return _render(
        "flyer.typ",
        style=event.flyer.style,
        colors=PALETTES[event.flyer.palette],
        seed=zlib.crc32(event.title.encode()) % 1_000,
        headline=event.flyer.headline.split(" / "),
        tagline=event.flyer.tagline,
        organizer=ACCOUNTS[event.organizer].name,
        date=f"{night:%a} {night.day} {night:%B}",
        hours=hours.replace("-", "\N{EN DASH}"),
        venue=event.venue.name,
        city=event.venue.city.name,
        lineup=list(event.lineup),
    )


def avatar(account: DemoAccount) -> bytes:
    """Return an organization's logo or a member's avatar as a JPEG."""
    return _render(
        "avatar.typ",
        style=account.logo,
        colors=PALETTES[account.palette],
        initials="".join(word[0] for word in account.name.split()),
    )


def _render(template: str, **data: Any) -> bytes:
    if not FONTS_DIRECTORY.is_dir():
        raise FileNotFoundError(f"no fonts in {FONTS_DIRECTORY}: run `make web`")
    png = typst.compile(
        str(TEMPLATES / template),
        font_paths=[str(FONTS_DIRECTORY)],
        ignore_system_fonts=True,
        sys_inputs={"data": json.dumps(data)},
        format="png",
        ppi=72,
    )
    jpeg = io.BytesIO()
    with Image.open(io.BytesIO(png)) as image:
        image.convert("RGB").save(jpeg, "JPEG", quality=90, subsampling=0)
    return jpeg.getvalue()
