"""Writes a user's data export as a ZIP file, spooled to disk when it is large."""

import asyncio
import json
import re
import tempfile
import time
import zipfile
from collections.abc import AsyncIterator
from typing import IO, Any, ClassVar

import msgspec

from services.contracts.branding import active_branding
from services.contracts.errors import UnavailableError
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.kit.runtime.clock import instant_text, utc_now

MAX_BYTES_IN_MEMORY = 1_000_000
# Total size of all open archives in a process. A pod has 256 MiB of temporary storage.
MAX_BYTES = 250_000_000
DOWNLOAD_SECONDS = 1_800
# A download that is idle this long is deleted if another export needs the disk space.
STALLED_SECONDS = 60.0
CHUNK_BYTES = 256 * 1024

_KEY = re.compile(r"[a-z]+/[A-Za-z0-9_-]+/[A-Za-z0-9_-][A-Za-z0-9._-]*")

README = """{title}
{underline}

Created on {moment} for account {user_id}.

This archive has one JSON file per service, with the sections listed below.
manifest.json contains the same list in a machine-readable format.

{documents}

Images
------
{pictures}

Not included
------------
- Your password, which is stored only as a hash.
- Hashes of the IP addresses you signed in from in the last 90 days.
- Counts of failed sign-in attempts.
- Server logs, which identify accounts only by ID.
- Backups, which contain copies of the same data and are overwritten over time.
"""


class ZipArchive:
    """A temporary ZIP archive that is written, downloaded once, and then deleted."""

    _open: ClassVar[set["ZipArchive"]] = set()

    def __init__(self) -> None:
        self._file: IO[bytes] = tempfile.SpooledTemporaryFile(MAX_BYTES_IN_MEMORY)  # noqa: SIM115 - closed by its reader
        self._zip = zipfile.ZipFile(self._file, "w", zipfile.ZIP_DEFLATED)
        self._documents: list[dict[str, Any]] = []
        self._pictures: list[dict[str, Any]] = []
        self.written = 0
        self.size = 0
        self._used_at = time.monotonic()
        self._open.add(self)
        # Without a deadline, a stalled download would hold the file open indefinitely.
        self._deadline = asyncio.get_running_loop().call_later(DOWNLOAD_SECONDS, self.close)

    async def document(self, service: str, lines: AsyncIterator[ExportLine]) -> list[File]:
        """Write a service's export lines to ``<service>.json`` and return the referenced files.

        Raises:
            UnavailableError: an item precedes the first section, or the size limit is exceeded.
        """
        sections: list[dict[str, Any]] = []
        files: list[File] = []
        with self._zip.open(f"{service}.json", "w") as out:
            self._put(out, b'{"service": ' + _json(service) + b', "sections": [')
            async for line in lines:
                if isinstance(line, File):
                    files.append(line)
                elif isinstance(line, Section):
                    self._put(out, (b"\n]}," if sections else b"") + _section_start(line))
                    sections.append({"name": line.name, "about": line.about, "items": 0})
                else:
                    self._put(out, self._item(line, sections))
            self._put(out, (b"\n]}" if sections else b"") + b"]}\n")
        entry = {"file": f"{service}.json", "service": service, "sections": sections}
        self._documents.append(entry)
        return files

    def _item(self, line: Item, sections: list[dict[str, Any]]) -> bytes:
        if not sections:
            raise UnavailableError("a service exported data without a description")
        first = sections[-1]["items"] == 0
        sections[-1]["items"] += 1
        return (b"\n" if first else b",\n") + _json(line.value)

    async def picture(self, file: File, content: AsyncIterator[bytes] | None) -> None:
        """Add a picture to the archive, or record it as missing if `content` is ``None``."""
        if not _KEY.fullmatch(file.key):
            raise UnavailableError("a service exported an invalid picture reference")
        name = f"pictures/{file.key}"
        size = 0
        if content is not None:
            info = zipfile.ZipInfo(name, date_time=utc_now().timetuple()[:6])
            with self._zip.open(info, "w") as out:
                async for chunk in content:
                    self._put(out, chunk)
                    size += len(chunk)
        self._pictures.append(
            {"file": name, "about": file.about, "bytes": size, "missing": content is None}
        )

    def _put(self, out: IO[bytes], data: bytes) -> None:
        self.written += len(data)
        if self.written > MAX_BYTES:
            raise UnavailableError(
                f"more than {MAX_BYTES} bytes; contact an administrator",
                code="export-too-large",
            )
        if self.written > MAX_BYTES_IN_MEMORY and self._is_disk_full():
            self._close_stalled()
            if self._is_disk_full():
                raise UnavailableError("other exports are being downloaded; try again later")
        out.write(data)

    @classmethod
    def _is_disk_full(cls) -> bool:
        return sum(archive.written for archive in cls._open) > MAX_BYTES

    @classmethod
    def _close_stalled(cls) -> None:
        for archive in [archive for archive in cls._open if archive.is_stalled]:
            archive.close()

    @property
    def is_stalled(self) -> bool:
        """Whether the archive is complete but its download has made no recent progress."""
        return self.size > 0 and time.monotonic() - self._used_at > STALLED_SECONDS

    def finish(self, user_id: str) -> None:
        """Add ``manifest.json`` and ``README.txt`` and make the archive ready to be read."""
        created_at = instant_text(utc_now())
        manifest = {
            "format": "eventonight-export/1",
            "userId": user_id,
            "madeAt": created_at,
            "documents": self._documents,
            "pictures": self._pictures,
        }
        self._zip.writestr("manifest.json", json.dumps(manifest, indent=2, ensure_ascii=False))
        self._zip.writestr("README.txt", self._readme(user_id, created_at))
        self._zip.close()
        self.size = self._file.seek(0, 2)

    def _readme(self, user_id: str, created_at: str) -> str:
        documents = [
            f"{entry['file']}\n"
            + "".join(
                f"  {section['name']} ({section['items']}): {section['about']}\n"
                for section in entry["sections"]
            )
            for entry in self._documents
        ]
        pictures = [
            f"{entry['file']}: {entry['about']}"
            + (" (no longer available)" if entry["missing"] else "")
            for entry in self._pictures
        ]
        title = f"Your {active_branding().name} data export"
        return README.format(
            title=title,
            underline="=" * len(title),
            moment=created_at,
            user_id=user_id,
            documents="\n".join(documents),
            pictures="\n".join(pictures) or "none",
        )

    async def content(self) -> AsyncIterator[bytes]:
        """Stream the archive, then delete it."""
        try:
            self._file.seek(0)
            while chunk := self._file.read(CHUNK_BYTES):
                self._used_at = time.monotonic()
                yield chunk
        finally:
            self.close()

    def close(self) -> None:
        """Delete the archive's temporary file."""
        self._deadline.cancel()
        self._open.discard(self)
        self._zip.close()
        self._file.close()


def _section_start(section: Section) -> bytes:
    name = _json(section.name)
    about = _json(section.about)
    return b'\n{"name": ' + name + b', "about": ' + about + b', "items": ['


def _json(value: object) -> bytes:
    return msgspec.json.encode(value)
