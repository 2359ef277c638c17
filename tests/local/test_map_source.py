"""The map and geocoder options of the local stack."""

from pathlib import Path

import pytest

from local import map_source


def test_options_are_saved_until_cleared(tmp_path: Path) -> None:
    assert map_source.spec_overrides(tmp_path) == {}
    options = {"map_style": "https://tiles.example/light", "geocoder": "https://geocoder.example"}
    map_source.save_options(tmp_path, options)
    assert map_source.spec_overrides(tmp_path) == {
        "map": {"style": "https://tiles.example/light"},
        "geocoder": {"url": "https://geocoder.example"},
    }
    map_source.save_options(tmp_path, {})
    assert map_source.spec_overrides(tmp_path) == {}


def test_invalid_style_url_is_rejected_and_not_saved(tmp_path: Path) -> None:
    with pytest.raises(ValueError, match="style"):
        map_source.save_options(tmp_path, {"map_style": "https://tiles.example/{z}/{x}/{y}.png"})
    assert map_source.spec_overrides(tmp_path) == {}
