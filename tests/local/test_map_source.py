"""The map tile option of the local stack."""

from pathlib import Path

import pytest

from local import map_source


def test_tile_option_is_saved_until_cleared(tmp_path: Path) -> None:
    assert map_source.spec_overrides(tmp_path) == {}
    map_source.save_option(tmp_path, "https://tiles.example/{z}/{x}/{y}.png", "Everybody")
    assert map_source.spec_overrides(tmp_path) == {
        "map": {"tiles": "https://tiles.example/{z}/{x}/{y}.png", "attribution": "Everybody"}
    }
    map_source.save_option(tmp_path, "", "")
    assert map_source.spec_overrides(tmp_path) == {}


def test_invalid_tile_url_is_rejected_and_not_saved(tmp_path: Path) -> None:
    with pytest.raises(ValueError, match="tiles"):
        map_source.save_option(tmp_path, "https://{s}.tiles.example/{z}/{x}/{y}.png", "")
    assert map_source.spec_overrides(tmp_path) == {}
