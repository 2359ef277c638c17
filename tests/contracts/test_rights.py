"""Checks the authorization matrix in rights.tsv against the running stack.

Each cell is the expected status code for one kind of caller. A trailing `*` means that the response
contains private data (the owner's email address or a draft's title). Without the `*`, the response
must not contain private data.
"""

import pytest
from litestar import Litestar, get
from litestar.params import FromPath

import routes
from client import random_ip_header
from contracts.tables import RIGHTS, Right, rights
from scene import RouteCase, Scene, build_request
from services import catalogue

# Services serve these paths only for requests that did not come through the gateway.
INTERNAL_PREFIXES = ("/internal/", "/metrics")
ROWS = list(rights())


def unlisted_routes(service: str, app: Litestar) -> list[str]:
    """Return the application's routes that have no row in rights.tsv."""
    known = {row.route for row in ROWS}
    return sorted(route.name for route in routes.of(service, app) if route.name not in known)


@pytest.mark.parametrize("service", catalogue.SERVICES)
def test_every_route_is_in_authorization_matrix(service: str) -> None:
    assert unlisted_routes(service, routes.app(service)) == [], f"add these routes to {RIGHTS.name}"


def test_route_missing_from_authorization_matrix_is_reported() -> None:
    @get("/{user_id:str}/secrets")
    async def secrets(user_id: FromPath[str]) -> str:
        return user_id

    app = routes.app("users")
    app.register(secrets)
    assert unlisted_routes("users", app) == ["users GET /{user_id}/secrets"]


def test_authorization_matrix_lists_only_existing_routes() -> None:
    route_names = {
        route.name
        for route in (*routes.all_routes(), *routes.of("frontend", routes.app("frontend")))
    }
    assert [row.name for row in ROWS if row.route not in route_names] == []


def test_routes_that_require_a_token_expect_401_for_guests() -> None:
    guarded = {route.name for route in routes.all_routes() if route.needs_token}
    assert guarded
    anonymous = [row for row in ROWS if row.case not in {"with order token", "with guest token"}]
    assert {row.route for row in anonymous if row.cells["guest"] != "401"}.isdisjoint(guarded)


@pytest.mark.parametrize("row", ROWS, ids=[row.name for row in ROWS])
async def test_route_response_matches_authorization_matrix_for_each_caller(
    scene: Scene, row: Right
) -> None:
    for caller, expected in row.cells.items():
        route_case = RouteCase(row.path, caller, row.case, expected.startswith("2"))
        call = await build_request(row.route, scene, route_case)
        auth = call.caller.auth if call.caller else scene.auths[caller]
        visitor = {} if row.path.startswith(INTERNAL_PREFIXES) else random_ip_header()
        headers = {**visitor, **auth, **call.headers}
        url = scene.client.servers.url(row.service) + call.path
        response = await scene.client.http.request(row.method, url, headers=headers, **call.options)
        has_private_data = scene.owner.email in response.text or scene.secret_title in response.text
        actual = f"{response.status_code}{'*' * has_private_data}"
        assert actual == expected, f"{row.name} as {caller}: {actual}, {response.text[:200]}"
