"""Which time zone a place has."""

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
def test_a_country_has_the_zone_of_most_of_its_people(country: str, zone: str | None) -> None:
    assert zone_of(country) == zone
