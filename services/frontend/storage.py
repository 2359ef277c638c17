"""Loads the built web app into memory at startup."""

import gzip
import hashlib
import json
import mimetypes
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from services.contracts.branding import active_branding
from services.contracts.errors import UnavailableError
from services.contracts.languages import LANGUAGES
from services.frontend.application.branding import (
    MANIFEST,
    WIDGET,
    WORKER,
    branded_manifest,
    branded_shell,
    branded_widget,
    branded_worker,
    logo_files,
)
from services.frontend.domain.pages import File, Scripts

FILES: Final = Path(__file__).parent / "files"
SHELL: Final = "index.html"
TEXTS: Final = "texts.json"
SCRIPTS: Final = "scripts.json"
# File suffixes of the precompressed copies, by content encoding, in order of preference.
CODINGS: Final = {"br": ".br", "gzip": ".gz"}
NOT_SERVED: Final = {SHELL, TEXTS, SCRIPTS}
# These types are listed here because slim container images have no /etc/mime.types.
TYPES: Final = {
    ".woff2": "font/woff2",
    ".js": "text/javascript",
    ".webmanifest": "application/manifest+json",
}


class BuiltApp:
    """The web app's build output with the installation's branding, held in memory.

    Args:
        folder: the build output directory.

    Raises:
        UnavailableError: the web app has not been built.
    """

    def __init__(self, folder: Path = FILES) -> None:
        if not (folder / SHELL).exists():
            raise UnavailableError(f"{folder} has no {SHELL}: build the web app, `make web`")
        branding = active_branding()
        self.shell = branded_shell((folder / SHELL).read_text(encoding="utf-8"), branding)
        self.texts: Mapping[str, Mapping[str, str]] = json.loads((folder / TEXTS).read_bytes())
        self.scripts = msgspec.json.decode((folder / SCRIPTS).read_bytes(), type=Scripts)
        self._files = {
            str(path.relative_to(folder)): _read_file(path)
            for path in folder.rglob("*")
            if path.is_file()
            and path.suffix not in CODINGS.values()
            and path.name not in NOT_SERVED
        }
        for name, content in logo_files(branding).items():
            self._files[name] = _file(Path(name), content, {})
        branded = {MANIFEST: branded_manifest, WORKER: branded_worker, WIDGET: branded_widget}
        for name, apply_branding in branded.items():
            if built := self._files.get(name):
                content = apply_branding(built.content, branding)
                self._files[name] = _file(Path(name), content, {"gzip": gzip.compress(content)})

    def get(self, name: str) -> File | None:
        """Return a static file, or ``None`` if it does not exist."""
        return self._files.get(name)


def _read_file(path: Path) -> File:
    coded = {
        coding: compressed_path.read_bytes()
        for coding, suffix in CODINGS.items()
        if (compressed_path := path.with_name(path.name + suffix)).exists()
    }
    return _file(path, path.read_bytes(), coded)


def _file(path: Path, content: bytes, coded: Mapping[str, bytes]) -> File:
    guessed = TYPES.get(path.suffix) or mimetypes.guess_type(path.name)[0]
    etag = f'"{hashlib.sha256(content).hexdigest()[:32]}"'
    # Drop the uncompressed copy to save memory, since every browser accepts gzip.
    plain = None if "gzip" in coded else content
    return File(plain, guessed or "application/octet-stream", etag, coded)


def read_legal_translations(directory: str, document: str) -> dict[str, str]:
    """Read the files ``<document>.<language>.md``, and return their texts by language."""
    if not directory:
        return {}
    texts = {}
    for language in LANGUAGES:
        path = Path(directory, f"{document}.{language}.md")
        with suppress(FileNotFoundError):
            texts[language] = path.read_text(encoding="utf-8-sig", errors="replace")
    return texts
