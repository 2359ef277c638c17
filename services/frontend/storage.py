"""The built web app, as its build left it: read once, served from memory."""

import hashlib
import json
import mimetypes
from collections.abc import Mapping
from pathlib import Path
from typing import Final

import msgspec

from services.contracts.errors import UnavailableError
from services.frontend.domain import File, Scripts

FILES: Final = Path(__file__).parent / "files"
SHELL: Final = "index.html"
SUMMARIES: Final = "summaries.json"
SCRIPTS: Final = "scripts.json"
# By preference; each file that gains by it lies there compressed, too.
CODINGS: Final = {"br": ".br", "gzip": ".gz"}
OWN: Final = {SHELL, SUMMARIES, SCRIPTS}
# Slim images have no /etc/mime.types.
TYPES: Final = {
    ".woff2": "font/woff2",
    ".js": "text/javascript",
    ".webmanifest": "application/manifest+json",
}


class BuiltApp:
    """The files of a folder.

    Args:
        folder: where the build wrote them.

    Raises:
        UnavailableError: there is none.
    """

    def __init__(self, folder: Path = FILES) -> None:
        if not (folder / SHELL).exists():
            raise UnavailableError(f"{folder} has no {SHELL}: build the web app, `make web`")
        self.shell = (folder / SHELL).read_text(encoding="utf-8")
        self.summaries: Mapping[str, str] = json.loads((folder / SUMMARIES).read_bytes())
        self.scripts = msgspec.json.decode((folder / SCRIPTS).read_bytes(), type=Scripts)
        self._files = {
            str(path.relative_to(folder)): _file(path)
            for path in folder.rglob("*")
            if path.is_file() and path.suffix not in CODINGS.values() and path.name not in OWN
        }

    def get(self, name: str) -> File | None:
        """Return a file, ``None`` where there is none."""
        return self._files.get(name)


def _file(path: Path) -> File:
    content = path.read_bytes()
    guessed = TYPES.get(path.suffix) or mimetypes.guess_type(path.name)[0]
    coded = {
        coding: beside.read_bytes()
        for coding, suffix in CODINGS.items()
        if (beside := path.with_name(path.name + suffix)).exists()
    }
    etag = f'"{hashlib.sha256(content).hexdigest()[:32]}"'
    # No browser asks for the plain forms, and they are more than half of the app's bytes.
    plain = None if "gzip" in coded else content
    return File(plain, guessed or "application/octet-stream", etag, coded)
