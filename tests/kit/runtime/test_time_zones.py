"""Tests for time zone lookup by country."""

import pytest

from services.kit.runtime.time_zones import zone_of


@pytest.mark.parametrize(
    ("country", "zone"),
    [
        ("it", "Europe/Rome"),
        ("ES", "Europe/Madrid"),
        ("BR", "America/Sao_Paulo"),
        ("#", None),
        ("XX", None),
    ],
)
def test_country_maps_to_its_most_populous_time_zone(country: str, zone: str | None) -> None:
    assert zone_of(country) == zone
