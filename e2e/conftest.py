"""Fixtures for end-to-end tests against a running Kubernetes cluster.

The tests are destructive, so they never use the current kubeconfig context. Name the context with
``--context`` or ``E2E_CONTEXT``.
"""

import os
from collections.abc import AsyncIterator, Iterator

import httpx
import pytest

from e2e.cluster import Cluster, GatewayClient
from e2e.installation import Installation
from e2e.measurements import Measurements
from e2e.second_installation import SecondInstallation

MEASUREMENTS = pytest.StashKey[Measurements]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--context", default=os.environ.get("E2E_CONTEXT", ""))
    parser.addoption("--namespace", default=os.environ.get("E2E_NAMESPACE", "eventonight"))
    parser.addoption("--gateway", default=os.environ.get("E2E_GATEWAY", "http://127.0.0.1:30080"))


def pytest_sessionstart(session: pytest.Session) -> None:
    """Exit unless an existing kubeconfig context was specified."""
    if session.config.option.collectonly:
        return
    cluster = selected_cluster(session.config)
    if not cluster.context:
        pytest.exit("name the cluster to test on: --context or E2E_CONTEXT", returncode=4)
    known = cluster.contexts()
    if cluster.context not in known:
        message = (
            f"no context {cluster.context!r} in KUBECONFIG; there are: {', '.join(known) or 'none'}"
        )
        pytest.exit(message, returncode=4)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Run the tests of a fresh installation first, and the steps that delete it last, in order."""
    items.sort(key=lambda item: not item.name.startswith("test_fresh_install_"))
    # This test replaces the payment simulator, which loses the payments of earlier tests.
    items.sort(key=lambda item: item.path.name == "test_leaked_credentials.py")
    items.sort(key=lambda item: item.name if item.path.name == "test_backup.py" else "")


def pytest_configure(config: pytest.Config) -> None:
    config.stash[MEASUREMENTS] = Measurements()


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    for line in config.stash[MEASUREMENTS].lines:
        terminalreporter.write_line(line)


def selected_cluster(config: pytest.Config) -> Cluster:
    return Cluster(str(config.getoption("--context")), str(config.getoption("--namespace")))


@pytest.fixture(scope="session")
def cluster(request: pytest.FixtureRequest) -> Cluster:
    return selected_cluster(request.config)


@pytest.fixture
async def public(cluster: Cluster, request: pytest.FixtureRequest) -> AsyncIterator[GatewayClient]:
    """A client that reaches the services through the gateway."""
    gateway = str(request.config.getoption("--gateway"))
    host = cluster.field("etn", "", "{.items[0].spec.gateway.host}")
    async with httpx.AsyncClient(base_url=gateway, timeout=30) as client:
        yield GatewayClient(client, host)


@pytest.fixture
def main_host(cluster: Cluster, request: pytest.FixtureRequest) -> Iterator[httpx.Client]:
    """A synchronous client for the main host, usable from background threads."""
    gateway = str(request.config.getoption("--gateway"))
    host = cluster.field("etn", "", "{.items[0].spec.gateway.host}")
    with httpx.Client(base_url=gateway, headers={"Host": host}, timeout=30) as client:
        yield client


@pytest.fixture
def measurements(request: pytest.FixtureRequest) -> Measurements:
    """Collects figures that are printed at the end of the run."""
    return request.config.stash[MEASUREMENTS]


@pytest.fixture
def etn(cluster: Cluster) -> Iterator[Installation]:
    """The installation in Ready state. Its spec is restored after the test."""
    installation = Installation(cluster, cluster.field("etn", "", "{.items[0].metadata.name}"))
    installation.wait_for_condition("Ready")
    cluster.wait_for_terminations()
    manifest = installation.manifest()
    yield installation
    installation.restore(manifest)


@pytest.fixture
def second(etn: Installation) -> Iterator[SecondInstallation]:
    """A second namespace with its own operator that shares the first installation's servers."""
    with SecondInstallation(etn) as installation:
        yield installation
