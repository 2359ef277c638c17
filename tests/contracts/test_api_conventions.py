"""Enforces the conventions of docs/guides/api.md on the generated API documents."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, get_args

import httpx
import pytest

from api_documents import SOCKETS, check_response, document
from contracts.tables import endpoints
from routes import path_shape
from services import catalogue
from services.chat.application.rate_limits import RULES
from services.notifications.domain import CHAT, ListedKind, V1Kind

DOCUMENTS = [*(f"{service}.openapi" for service in catalogue.CONTEXTS), SOCKETS]
CONTRACT = {(row.service, row.method.lower(), path_shape(row.path)) for row in endpoints()}
# These operations share their handler with an endpoint of the contract.
CONTRACT |= {("events", "get", "/health"), ("media", "head", "/{}")}
OPERATIONS = {
    (service, method, path_shape(path)): operation
    for service in catalogue.CONTEXTS
    for path, methods in document(f"{service}.openapi")["paths"].items()
    for method, operation in methods.items()
}
PROPERTIES = {
    f"{name} {title}.{field}": definition
    for name in DOCUMENTS
    for title, schema in document(name)["components"]["schemas"].items()
    for field, definition in schema.get("properties", {}).items()
}
ERRORS = [
    (route, response)
    for route, operation in OPERATIONS.items()
    for status, response in operation["responses"].items()
    if int(status) >= 400
]


def objects(node: Any) -> Iterator[dict[str, Any]]:
    """Yield every JSON object within a value."""
    if isinstance(node, dict):
        yield node
        node = list(node.values())
    if isinstance(node, list):
        for child in node:
            yield from objects(child)


def resolve(name: str, reference: str) -> Any:
    target = document(name)
    for key in reference.split("/")[1:]:
        target = target[key]
    return target


def strings_without(pattern: str, *keywords: str) -> list[str]:
    """Return the string properties that match the pattern but have none of the keywords."""
    return [
        name
        for name, definition in PROPERTIES.items()
        for schema in definition.get("anyOf", [definition])
        if re.search(pattern, name)
        and schema.get("type") == "string"
        and schema.keys().isdisjoint(keywords)
    ]


@pytest.mark.parametrize("name", DOCUMENTS)
def test_every_reference_resolves(name: str) -> None:
    assert all(resolve(name, node["$ref"]) for node in objects(document(name)) if "$ref" in node)


def test_every_property_has_description() -> None:
    assert len(PROPERTIES) > 500
    assert [
        name for name, field in PROPERTIES.items() if " " not in field.get("description", "")
    ] == []


def test_statuses_and_roles_are_enums() -> None:
    pattern = r"([.]status|Status|StatusView[.]value|[.]role|Reason|[.]outcome)$"
    # A door lead types the reason for an override.
    assert strings_without(pattern, "enum", "x-extensible-enum") == [
        "ticketing.openapi DoorLoggedScan.overrideReason",
        "ticketing.openapi DoorScanInput.overrideReason",
    ]


def test_times_have_format() -> None:
    pattern = r"(At|Date|Until|Start|End|[.](date|day|until|instant|timestamp|nightOf))$"
    # These legacy request fields accept several notations.
    assert strings_without(pattern, "format") == [
        "users.openapi AccountChange.birthDate",
        "events.openapi EventInput.date",
        "events.openapi EventInput.endDate",
    ]


def test_legacy_operations_are_exactly_those_of_the_contract() -> None:
    legacy = {route for route, operation in OPERATIONS.items() if operation.get("x-legacy")}
    assert legacy == CONTRACT & OPERATIONS.keys()


def test_errors_are_problem_details_exactly_outside_the_contract() -> None:
    for route, response in ERRORS:
        assert ("application/problem+json" in response["content"]) != (route in CONTRACT), route


def test_every_json_error_response_lists_its_codes() -> None:
    for route, response in ERRORS:
        assert "text/plain" in response["content"] or response["x-error-codes"], route


def test_every_raised_error_code_is_listed_by_an_operation() -> None:
    sources = Path(catalogue.__file__).parent.rglob("*.py")
    raised = {
        code for path in sources for code in re.findall(r'\bcode="([a-z-]+)"', path.read_text())
    }
    listed = {code for _, response in ERRORS for code in response.get("x-error-codes", ())}
    assert "sold-out" in raised
    assert {*raised, *RULES} - listed == set()


def test_lists_outside_the_contract_use_cursor_pagination() -> None:
    paging_names = {"limit", "cursor", "offset", "page", "before", "after"}
    paginated = 0
    for route in OPERATIONS.keys() - CONTRACT:
        operation = OPERATIONS[route]
        names = paging_names & {parameter["name"] for parameter in operation.get("parameters", ())}
        if not names:
            continue
        paginated += 1
        assert names == {"limit", "cursor"}, route
        name = f"{route[0]}.openapi"
        schema = operation["responses"]["200"]["content"]["application/json"]["schema"]
        fields = resolve(name, schema["$ref"])["properties"]
        if operation["operationId"] == "getOrganizationInsights":
            fields = resolve(name, fields["events"]["$ref"])["properties"]
        assert fields.keys() >= {"items", "hasMore", "nextCursor"}, route
        assert paging_names.isdisjoint(fields), route
    assert paginated >= 10


@pytest.mark.parametrize(
    ("title", "kinds"), [("NotificationView", V1Kind), ("NotificationViewV2", ListedKind)]
)
def test_every_listed_notification_kind_has_typed_metadata(title: str, kinds: object) -> None:
    name = "notifications.openapi"
    mapping = document(name)["components"]["schemas"][title]["discriminator"]["mapping"]
    assert mapping.keys() == set(get_args(kinds))
    for reference in mapping.values():
        assert resolve(name, resolve(name, reference)["properties"]["metadata"]["$ref"])["required"]


def test_socket_document_covers_every_notification_kind() -> None:
    kinds = {
        field["enum"][0] for name, field in PROPERTIES.items() if name.endswith("Payload.type")
    }
    assert kinds == {*get_args(ListedKind), *CHAT}


@pytest.mark.parametrize(("status", "code"), [(409, "venue-limit"), (418, "conflict")])
async def test_response_check_rejects_undocumented_error(status: int, code: str) -> None:
    request = httpx.Request("POST", "http://ticketing/checkout-sessions")
    body = {"message": "", "error": "", "statusCode": status, "code": code}
    with pytest.raises(AssertionError, match="undocumented"):
        await check_response("ticketing", httpx.Response(status, json=body, request=request))
