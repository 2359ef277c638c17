"""Calls every endpoint in endpoints.tsv through the gateway, by subdomain and by path prefix."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

import routes
from client import Client, Person
from contracts.tables import Endpoint, allowed, endpoints
from in_process.backend import Backend
from scene import RouteCase, Scene, build_request
from services import catalogue

IMPLEMENTED = [row for row in endpoints() if row.service in catalogue.CONTEXTS]
NON_REDIRECTING = [row for row in IMPLEMENTED if row.success_status != "302"]
DOCUMENTED = [row for row in IMPLEMENTED if row.auth != "internal-not-exposed"]
API = Path(__file__).parents[2] / "docs" / "api"
# Catches a renamed service, whose rows would otherwise be skipped silently.
MIN_IMPLEMENTED = 91
ROUTES = {route.shape: route for route in routes.all_routes()}
ALLOWED = allowed()


def route_of(row: Endpoint) -> routes.Route:
    """Return the route that implements an endpoint, ignoring the names of path parameters."""
    return ROUTES[row.service, row.method, routes.path_shape(row.path)]


def test_every_contract_endpoint_has_a_route() -> None:
    assert len(endpoints()) == 91
    assert len(IMPLEMENTED) >= MIN_IMPLEMENTED
    assert {route_of(row).name for row in IMPLEMENTED} <= set(ALLOWED)


@pytest.mark.parametrize("address", ["host", "path"])
@pytest.mark.parametrize("row", IMPLEMENTED, ids=[row.name for row in IMPLEMENTED])
async def test_endpoint_returns_the_status_in_the_contract(
    scene: Scene, row: Endpoint, address: str
) -> None:
    route = route_of(row)
    caller, case = ALLOWED[route.name]
    route_case = RouteCase(route.path, caller, case, allowed=True)
    call = await build_request(route.name, scene, route_case)
    host = row.service if address == "host" else ""
    path = call.path if address == "host" else f"/api/{row.service}{call.path}"
    send = scene.client.gateway
    if row.auth == "internal-not-exposed":
        hidden = await send(
            row.method, path, host=host, headers=scene.auths[caller], **call.options
        )
        assert hidden.status_code == 404, hidden.text
        return
    if row.auth not in {"public", "optional", "stripe-signature"}:
        rejected = await send(row.method, path, host=host, **call.options)
        assert rejected.status_code == 401, rejected.text
        assert rejected.headers["access-control-allow-origin"] == "*"
    headers = {**(call.caller.auth if call.caller else scene.auths[caller]), **call.headers}
    response = await send(row.method, path, host=host, headers=headers, **call.options)
    assert response.status_code == int(row.success_status), response.text
    assert response.headers["access-control-allow-origin"] == "*"
    if response.status_code == 204:
        assert response.content == b""


@pytest.mark.parametrize("row", NON_REDIRECTING, ids=[row.name for row in NON_REDIRECTING])
async def test_trailing_slash_does_not_redirect(product: Client, row: Endpoint) -> None:
    path = row.path.rstrip("/").replace("{", "").replace("}", "")
    responses = [
        await product.gateway(row.method, f"{path}{slash}", host=row.service) for slash in ("", "/")
    ]
    assert responses[0].status_code == responses[1].status_code, responses
    assert not any(response.is_redirect for response in responses)


def query_parameters() -> Iterator[tuple[str, str]]:
    """Yield the route name and parameter name of every query parameter of a GET route."""
    for service in catalogue.CONTEXTS:
        document = json.loads((API / f"{service}.openapi.json").read_text())
        for path, operations in document["paths"].items():
            for parameter in operations.get("get", {}).get("parameters", ()):
                if parameter["in"] == "query":
                    yield f"{service} GET {path}", parameter["name"]


@pytest.mark.parametrize(("name", "parameter"), list(query_parameters()))
async def test_special_characters_in_query_parameter_cause_no_server_error(
    scene: Scene, site_admin: Person, name: str, parameter: str
) -> None:
    service, method, path = name.split(" ")
    caller, case = ALLOWED.get(name, ("owner", ""))
    call = await build_request(name, scene, RouteCase(path, caller, case, allowed=True))
    headers = {**(call.caller.auth if call.caller else scene.auths[caller]), **call.headers}
    if path.startswith("/admin/"):
        headers |= site_admin.auth
    for text in ("a\0b", "\\", "(", "\U0001f389"):
        options = {**call.options, "params": {parameter: text}}
        response = await scene.client.gateway(
            method, call.path, host=service, headers=headers, **options
        )
        assert response.status_code < 500, (text, response.text)


def test_openapi_documents_success_status_of_every_public_endpoint() -> None:
    documents = {name: json.loads(catalogue.openapi(name)) for name in catalogue.CONTEXTS}
    for row in DOCUMENTED:
        paths = documents[row.service]["paths"]
        operations = {routes.path_shape(path): methods for path, methods in paths.items()}
        responses = operations[routes.path_shape(row.path)][row.method.lower()]["responses"]
        assert row.success_status in responses, row.name


async def test_search_filter_with_two_different_values_is_rejected(backend: Backend) -> None:
    rejected = await backend.events("GET", "/search?title=zzzzq&title=")
    assert rejected.status_code == 400
    assert "title: expected one value" in rejected.text
    for query in ("tags=Party&tags=Techno", "title=a&title=a"):
        assert (await backend.events("GET", f"/search?{query}")).status_code == 200
