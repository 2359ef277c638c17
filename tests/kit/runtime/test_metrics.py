"""The metrics that each running service exports."""

from collections import Counter

import pytest
from prometheus_client.parser import text_string_to_metric_families

from client import Client
from services import catalogue

# The limit that docs/metrics.md gives for the `route` label.
MAX_ROUTES = 300
# The latency histogram has 15 series, and the request counter has one for each of 20 status codes.
MAX_SERIES_PER_OPERATION = 35
MAX_SERIES_WITHOUT_ROUTE = 1_000


async def scrape(product: Client, service: str) -> dict[str, list[float]]:
    """Scrape a service's metrics and return the sample values by metric name."""
    response = await product.http.get(f"{product.servers.url(service)}/metrics")
    samples: dict[str, list[float]] = {}
    for family in text_string_to_metric_families(response.text):
        for sample in family.samples:
            samples.setdefault(sample.name, []).append(sample.value)
    return samples


@pytest.mark.parametrize("service", catalogue.SERVICES)
async def test_service_exports_build_info_and_health(product: Client, service: str) -> None:
    samples = await scrape(product, service)
    assert len(samples["eventonight_build_info"]) == 1
    assert min(samples.get("eventonight_dependency_up", []), default=1) == 1


@pytest.mark.parametrize("service", catalogue.SERVICES)
async def test_service_exports_a_bounded_number_of_series(product: Client, service: str) -> None:
    # The total depends on the requests of earlier tests, so limit each factor instead.
    url = product.servers.url(service)
    for number in range(MAX_ROUTES + 1):
        await product.http.get(f"{url}/no/such/route/{number}")
    response = await product.http.get(f"{url}/metrics")
    series = Counter(
        (sample.labels.get("route"), sample.labels.get("method"))
        for family in text_string_to_metric_families(response.text)
        for sample in family.samples
    )
    assert series.pop((None, None)) <= MAX_SERIES_WITHOUT_ROUTE
    assert len({route for route, _ in series}) <= MAX_ROUTES
    assert max(series.values()) <= MAX_SERIES_PER_OPERATION


async def test_service_exports_dead_letter_and_free_disk_metrics(product: Client) -> None:
    response = await product.http.get(f"{product.servers.url('ticketing')}/metrics")
    assert 'eventonight_dead_letters{queue="ticketing_queue",service="ticketing"}' in response.text
    samples = await scrape(product, "ticketing")
    (free,) = samples["eventonight_database_disk_free_ratio"]
    assert 0 < free < 1
