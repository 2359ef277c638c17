"""The metrics that each running service exports."""

import pytest
from prometheus_client.parser import text_string_to_metric_families

from client import Client
from services import catalogue

MAX_SERIES = 2_000


async def scrape(product: Client, service: str) -> dict[str, list[float]]:
    """Scrape a service's metrics and return the sample values by metric name."""
    response = await product.http.get(f"{product.servers.url(service)}/metrics")
    samples: dict[str, list[float]] = {}
    for family in text_string_to_metric_families(response.text):
        for sample in family.samples:
            samples.setdefault(sample.name, []).append(sample.value)
    return samples


@pytest.mark.parametrize("service", catalogue.SERVICES)
async def test_service_exports_a_bounded_number_of_series(product: Client, service: str) -> None:
    samples = await scrape(product, service)
    assert len(samples["eventonight_build_info"]) == 1
    assert min(samples.get("eventonight_dependency_up", []), default=1) == 1
    assert sum(map(len, samples.values())) <= MAX_SERIES


async def test_service_exports_dead_letter_and_free_disk_metrics(product: Client) -> None:
    samples = await scrape(product, "ticketing")
    assert len(samples["eventonight_dead_letters"]) == 1
    (free,) = samples["eventonight_database_disk_free_ratio"]
    assert 0 < free < 1
