"""The web app's translations, which the build gives to the frontend service."""

import json
from pathlib import Path

from services.contracts.languages import LANGUAGES

FOLDER = Path(__file__).parents[2] / "web/src/languages"
TEXTS: dict[str, dict[str, str]] = {
    language: json.loads((FOLDER / f"{language}.json").read_bytes()) for language in LANGUAGES
}
