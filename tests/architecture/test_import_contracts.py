"""Each import contract that covers ticketing reports a planted violation.

A contract whose wildcard no longer matches a package passes without checking that package.
"""

import os
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PACKAGES = ("services", "local", "simulators", "deploy_config", "operator/eventonight_operator")
CONTRACTS = [
    contract["name"]
    for contract in tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["importlinter"][
        "contracts"
    ]
]
DRIVER = "only the kit and storage modules import the database driver"
FRAMEWORK = "the web framework stays in http, app and kit"
FEATURES = "a ticketing feature imports only the features below it"
LAYERS = "wiring > http > application > storage | gateways > domain in each ticketing feature"
# The contract, a module of ticketing, and what that module must not import.
VIOLATIONS = [
    (FEATURES, "core.domain.money", "services.ticketing.refunds.domain"),
    (FEATURES, "promoters.http.routes", "services.ticketing.transfers.domain"),
    (LAYERS, "door.storage.scans", "services.ticketing.door.application.codes"),
    (LAYERS, "refunds.application", "services.ticketing.refunds.http"),
    (
        "a ticketing domain imports only other domains",
        "transfers.domain",
        "services.ticketing.core.application.ports",
    ),
    (
        "ticketing routes use no repository directly",
        "guest_list.http",
        "services.ticketing.core.storage.orders",
    ),
    ("services never import each other; services > kit > contracts", "api", "services.chat.app"),
    ("services and the operator never import each other", "settings", "eventonight_operator"),
    ("nothing the product runs imports local", "reports.wiring", "local"),
    ("the domain imports no framework, driver or kit", "promoters.domain", "httpx"),
    ("the domain imports no framework, driver or kit", "door.domain.scans", "joserfc"),
    (DRIVER, "admin.domain", "bson"),
    (DRIVER, "admin.application", "pymongo"),
    (DRIVER, "admin.http.routes", "pymongo"),
    (DRIVER, "admin.wiring", "pymongo"),
    (DRIVER, "catalog.gateways.rates", "pymongo"),
    (DRIVER, "personal_data", "pymongo"),
    (
        "services use the kit's metric classes, which ignore the synthetic journey",
        "admin.application",
        "prometheus_client",
    ),
    ("only kit.messaging imports the AMQP client", "admin.storage", "aio_pika"),
    (
        "only the operator's kube package imports the Kubernetes client",
        "admin.storage",
        "kubernetes",
    ),
    ("only notifications.realtime imports Socket.IO, Redis and uvicorn", "admin.storage", "redis"),
    (
        "only the users gateway and the operator import the Keycloak admin client",
        "admin.storage",
        "keycloak",
    ),
    (FRAMEWORK, "admin.domain", "granian"),
    (FRAMEWORK, "admin.application", "litestar"),
    (FRAMEWORK, "admin.storage", "litestar"),
    (FRAMEWORK, "catalog.gateways.rates", "litestar"),
    (FRAMEWORK, "personal_data", "litestar"),
]


@pytest.fixture(scope="module")
def reports(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """Plant all violations in a copy of the code, and return each broken contract's report."""
    copy = tmp_path_factory.mktemp("contracts")
    for package in PACKAGES:
        ignored = shutil.ignore_patterns("__pycache__", "files")
        shutil.copytree(ROOT / package, copy / Path(package).name, ignore=ignored)
    for _, module, imported in VIOLATIONS:
        path = copy.joinpath("services", "ticketing", *module.split(".")).with_suffix(".py")
        path.write_text(f"{path.read_text()}import {imported}\n")
    linter = Path(sys.executable).with_name("lint-imports")
    result = subprocess.run(
        [linter, "--no-cache", "--config", ROOT / "pyproject.toml"],
        cwd=copy,
        env={**os.environ, "COLUMNS": "500"},
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    sections: dict[str, str] = {}
    contract = ""
    for line in result.stdout.splitlines():
        contract = line if line in CONTRACTS else contract
        sections[contract] = f"{sections.get(contract, '')}{line}\n"
    return sections


@pytest.mark.parametrize(("contract", "module", "imported"), VIOLATIONS)
def test_contract_reports_planted_import(
    reports: dict[str, str], contract: str, module: str, imported: str
) -> None:
    assert f"services.ticketing.{module} -> {imported} " in reports.get(contract, "")
