"""Loads translated texts from a `languages` directory, which has one JSON file per language.

The files use the i18next JSON v4 layout, which Weblate can edit, with `str.format` placeholders.
See docs/guides/add-a-language.md.
"""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from babel import Locale

from services.contracts.branding import active_branding
from services.contracts.languages import DEFAULT_LANGUAGE, LANGUAGES


class Catalog:
    """The texts of one directory in every supported language.

    The key of a nested text is its path, such as `digest.subject`. An unsupported language falls
    back to the installation's default language. `{site}` stands for the installation's name.

    Raises:
        FileNotFoundError: a supported language has no file.
    """

    def __init__(self, directory: Path) -> None:
        self._templates = {
            language: read_templates(directory / f"{language}.json") for language in LANGUAGES
        }

    def __getitem__(self, language: str) -> Mapping[str, str]:
        """Return a language's texts by key, with their placeholders unfilled."""
        return self._templates[self._supported(language)]

    def has(self, key: str) -> bool:
        """Return whether a text exists. Every language has the same texts."""
        return key in self._templates[DEFAULT_LANGUAGE]

    def translate(self, language: str, key: str, /, **values: object) -> str:
        """Return a text with its placeholders filled in."""
        return self[language][key].format_map({"site": active_branding().name, **values})

    def translate_plural(self, language: str, key: str, count: int) -> str:
        """Return the plural form of a text for a number, which fills its `{count}` placeholder.

        The key of each form ends in its CLDR plural category, such as `_one`, `_few` or `_other`.
        """
        templates = self[language]
        category = Locale(self._supported(language)).plural_form(count)
        template = templates.get(f"{key}_{category}") or templates[f"{key}_other"]
        return template.format(count=count, site=active_branding().name)

    def _supported(self, language: str) -> str:
        # A language that is no longer offered stays available: the parameters of a Checkout Session
        # must not change between retries.
        return language if language in self._templates else active_branding().default_language


def read_templates(path: Path) -> dict[str, str]:
    """Return the texts of one language file by key."""
    return _flatten(json.loads(path.read_bytes()))


def _flatten(group: Mapping[str, Any], prefix: str = "") -> dict[str, str]:
    templates = {}
    for name, value in group.items():
        if isinstance(value, dict):
            templates.update(_flatten(value, f"{prefix}{name}."))
        else:
            templates[f"{prefix}{name}"] = value
    return templates
