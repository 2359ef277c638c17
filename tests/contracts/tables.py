"""Loads endpoints.tsv (the API contract) and rights.tsv (the authorization matrix)."""

import csv
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from scene import CALLERS
from services import catalogue

ENDPOINTS = Path(__file__).with_name("endpoints.tsv")
RIGHTS = Path(__file__).with_name("rights.tsv")
EVERY_CONTEXT = "*"


class Endpoint(NamedTuple):
    """A row of endpoints.tsv: an endpoint that existing clients depend on."""

    service: str
    method: str
    gateway_path: str
    auth: str
    success_status: str
    error_statuses: str
    used_by_frontend: str

    @property
    def path(self) -> str:
        return self.gateway_path.partition("{HOST}")[2]

    @property
    def name(self) -> str:
        return f"{self.service} {self.method} {self.path}"


class Right(NamedTuple):
    """A row of rights.tsv: the status code that a route returns to each kind of caller."""

    service: str
    method: str
    path: str
    case: str
    cells: dict[str, str]

    @property
    def route(self) -> str:
        return f"{self.service} {self.method} {self.path}"

    @property
    def name(self) -> str:
        return f"{self.route} {self.case}".strip()


def endpoints() -> list[Endpoint]:
    with ENDPOINTS.open() as file:
        return [Endpoint(**line) for line in csv.DictReader(file, delimiter="\t")]


def rights() -> Iterator[Right]:
    with RIGHTS.open() as file:
        for line in csv.DictReader(file, delimiter="\t"):
            route_fields = line["method"], line["path"], line["case"]
            cells = {caller: line[caller] for caller in CALLERS}
            is_wildcard = line["context"] == EVERY_CONTEXT
            for service in catalogue.CONTEXTS if is_wildcard else (line["context"],):
                yield Right(service, *route_fields, cells)


def allowed() -> dict[str, tuple[str, str]]:
    """Map each route to an authorized caller ("owner", or else "service") and its case."""
    return {
        row.route: (caller, row.case)
        for caller in ("service", "owner")
        for row in reversed(list(rights()))
        if row.cells[caller][0] in "23"
    }
