"""Whose tiles the map shows on this machine."""

from pathlib import Path

import pytest

from local import map_source


def test_a_choice_is_kept_until_the_next_one(tmp_path: Path) -> None:
    assert map_source.chosen(tmp_path) == {}
    map_source.choose(tmp_path, "https://tiles.example/{z}/{x}/{y}.png", "Everybody")
    assert map_source.chosen(tmp_path) == {
        "map": {"tiles": "https://tiles.example/{z}/{x}/{y}.png", "attribution": "Everybody"}
    }
    map_source.choose(tmp_path, "", "")
    assert map_source.chosen(tmp_path) == {}


def test_a_wrong_choice_is_refused_and_not_kept(tmp_path: Path) -> None:
    with pytest.raises(ValueError, match="tiles"):
        map_source.choose(tmp_path, "https://{s}.tiles.example/{z}/{x}/{y}.png", "")
    assert map_source.chosen(tmp_path) == {}
