"""Checks that every service, including any added later, supports data export and erasure."""

import importlib

import pytest

from services import catalogue
from services.contracts.messages import UserDeleted, UserErased
from services.kit.runtime.settings import load


@pytest.mark.parametrize("name", catalogue.CONTEXTS)
def test_every_service_has_personal_data_export_route(name: str) -> None:
    app = catalogue.app_module(name)
    service = app.build(load(app.Settings, catalogue.EXAMPLE_ENVIRONMENT))
    assert "/internal/people/{user_id:str}" in {route.path for route in service.app.routes}


@pytest.mark.parametrize("name", [name for name in catalogue.CONTEXTS if name != "users"])
def test_every_service_consumes_user_deleted(name: str) -> None:
    queue = importlib.import_module(f"services.{name}.messaging").subscriptions.queue
    assert UserDeleted in queue.messages


def test_users_service_consumes_erasure_reports() -> None:
    queue = importlib.import_module("services.users.messaging").subscriptions.queue
    assert UserErased in queue.messages


@pytest.mark.parametrize("name", catalogue.CONTEXTS)
def test_openapi_document_has_no_internal_routes(name: str) -> None:
    assert "/internal" not in catalogue.openapi(name)
