"""Checks every server-side catalog: a directory of JSON files whose name ends in `languages`."""

import json
import re
from pathlib import Path
from string import Formatter

import pytest
from babel import Locale

from eventonight_operator.systems.keycloak.texts import PAGE_TEXTS
from services.contracts.languages import DEFAULT_LANGUAGE, LANGUAGES
from services.contracts.translations import read_templates

ROOT = Path(__file__).parents[2]
CATALOGS = sorted(
    {
        path.parent.relative_to(ROOT).as_posix()
        for package in ("services", "operator", "simulators")
        for path in (ROOT / package).glob("**/*languages/*.json")
    }
)
PLURAL_KEY = re.compile(r"(?P<stem>.+)_(?P<category>zero|one|two|few|many|other)")


def templates(catalog: str, language: str) -> dict[str, str]:
    return read_templates(ROOT / catalog / f"{language}.json")


def stem(key: str) -> str:
    """Return a key without its plural category."""
    match = PLURAL_KEY.fullmatch(key)
    return match["stem"] if match else key


def placeholders(text: str) -> set[str]:
    return {name for _, name, _, _ in Formatter().parse(text) if name is not None}


def plural_keys(stems: set[str], categories: set[str]) -> set[str]:
    return {f"{name}_{category}" for name in stems for category in categories}


@pytest.mark.parametrize("catalog", [*CATALOGS, "web/src/languages"])
def test_catalog_has_one_file_per_language(catalog: str) -> None:
    assert {path.stem for path in (ROOT / catalog).glob("*.json")} == set(LANGUAGES)


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("catalog", CATALOGS)
def test_translation_has_english_keys_and_its_own_plural_forms(catalog: str, language: str) -> None:
    english = templates(catalog, DEFAULT_LANGUAGE).keys()
    plurals = {stem(key) for key in english if stem(key) != key}
    rule = Locale(language).plural_form
    # Some categories apply only to fractions or to millions, and are optional.
    required = {key for key in english if stem(key) == key}
    required |= plural_keys(plurals, {rule(count) for count in range(1_000)})
    optional = plural_keys(plurals, {*rule.tags, "other"})
    keys = templates(catalog, language).keys()
    assert sorted(required - keys) == [], "missing keys"
    assert sorted(keys - required - optional) == [], "extra keys"


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("catalog", CATALOGS)
def test_translation_has_english_placeholders(catalog: str, language: str) -> None:
    english = {stem(key): text for key, text in templates(catalog, DEFAULT_LANGUAGE).items()}
    for key, text in templates(catalog, language).items():
        if stem(key) in english:
            assert placeholders(text) == placeholders(english[stem(key)]), key


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("catalog", CATALOGS)
def test_translation_is_plain_text_and_not_blank(catalog: str, language: str) -> None:
    """Weblate stores an untranslated text as a blank, and some pages insert texts into HTML."""
    for key, text in templates(catalog, language).items():
        assert text.strip(), key
        assert "<" not in text, key


def test_informal_keycloak_pages_have_same_placeholders() -> None:
    first, *others = (
        {key: placeholders(text) for key, text in texts.items()} for texts in PAGE_TEXTS.values()
    )
    for other in others:
        assert other == first


def test_chart_accepts_every_language() -> None:
    schema = json.loads((ROOT / "charts/eventonight/values.schema.json").read_text())
    assert set(schema["definitions"]["language"]["enum"]) == set(LANGUAGES)
