"""Who may do what: rights.tsv, row by row, as six kinds of callers, against the running product.

A cell is the expected status; `*` behind it says that the answer shows what only insiders see (the
owner's address, the title of a draft), and its absence that it does not.
"""

import pytest
from litestar import Litestar, get
from litestar.params import FromPath

import routes
from client import from_elsewhere
from contracts.tables import RIGHTS, Right, rights
from scene import Asked, Scene, request_of
from services import catalogue

# Services answer these only to who asks them directly, past the gateway.
INSIDE = ("/internal/", "/metrics")
ROWS = list(rights())


def undecided(service: str, built: Litestar) -> list[str]:
    """Return the routes of an application that no row of the table speaks of."""
    known = {row.route for row in ROWS}
    return sorted(one.name for one in routes.of(service, built) if one.name not in known)


@pytest.mark.parametrize("service", catalogue.SERVICES)
def test_every_route_has_its_row(service: str) -> None:
    assert undecided(service, routes.app(service)) == [], f"say in {RIGHTS.name} who may call these"


def test_a_new_route_without_a_row_is_named() -> None:
    @get("/{user_id:str}/secrets")
    async def secrets(user_id: FromPath[str]) -> str:
        return user_id

    built = routes.app("users")
    built.register(secrets)
    assert undecided("users", built) == ["users GET /{user_id}/secrets"]


def test_no_row_speaks_of_a_route_that_is_gone() -> None:
    found = {
        route.name
        for route in (*routes.everything(), *routes.of("frontend", routes.app("frontend")))
    }
    assert [row.name for row in ROWS if row.route not in found] == []


def test_what_says_it_needs_a_token_refuses_guests() -> None:
    guarded = {route.name for route in routes.everything() if route.needs_token}
    assert guarded
    assert {row.route for row in ROWS if row.cells["guest"] != "401"}.isdisjoint(guarded)


@pytest.mark.parametrize("row", ROWS, ids=[row.name for row in ROWS])
async def test_callers_may_do_what_is_written(scene: Scene, row: Right) -> None:
    for caller, expected in row.cells.items():
        asked = Asked(row.path, caller, row.case, expected.startswith("2"))
        call = await request_of(row.route, scene, asked)
        auth = call.caller.auth if call.caller else scene.auths[caller]
        visitor = {} if row.path.startswith(INSIDE) else from_elsewhere()
        headers = {**visitor, **auth, **call.headers}
        url = scene.client.servers.url(row.service) + call.path
        answer = await scene.client.http.request(row.method, url, headers=headers, **call.options)
        insider = scene.owner.email in answer.text or scene.secret_title in answer.text
        found = f"{answer.status_code}{'*' * insider}"
        assert found == expected, f"{row.name} as {caller}: {found}, {answer.text[:200]}"
