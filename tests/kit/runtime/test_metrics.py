"""The metrics that each running service exports."""

import pytest
from prometheus_client.parser import text_string_to_metric_families

from client import Client
from services import catalogue

MAX_SERIES = 2_000


async def told(product: Client, service: str) -> dict[str, list[float]]:
    """Return the values of every series by its name."""
    response = await product.http.get(f"{product.servers.url(service)}/metrics")
    found: dict[str, list[float]] = {}
    for family in text_string_to_metric_families(response.text):
        for sample in family.samples:
            found.setdefault(sample.name, []).append(sample.value)
    return found


@pytest.mark.parametrize("service", catalogue.SERVICES)
async def test_service_exports_a_bounded_number_of_series(product: Client, service: str) -> None:
    first = await told(product, service)
    assert len(first["eventonight_build_info"]) == 1
    assert min(first.get("eventonight_dependency_up", []), default=1) == 1
    assert sum(map(len, first.values())) <= MAX_SERIES


async def test_what_waits_for_a_person_and_the_free_disk_are_told(product: Client) -> None:
    found = await told(product, "ticketing")
    assert len(found["eventonight_dead_letters"]) == 1
    (free,) = found["eventonight_database_disk_free_ratio"]
    assert 0 < free < 1
