"""Every row of endpoints.tsv, called with valid input at both of its addresses on the gateway."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

import routes
from client import Client
from contracts.tables import Endpoint, allowed, endpoints
from in_process.backend import Backend
from scene import Asked, Scene, request_of
from services import catalogue

BUILT = [row for row in endpoints() if row.service in catalogue.CONTEXTS]
ANSWERED = [row for row in BUILT if row.success_status != "302"]
DOCUMENTED = [row for row in BUILT if row.auth != "internal-not-exposed"]
API = Path(__file__).parents[2] / "docs" / "api"
# A context by another name than the table's would leave its rows out; one that is new has none.
MIN_BUILT = 91
ROUTES = {route.shape: route for route in routes.everything()}
ALLOWED = allowed()


def route_of(row: Endpoint) -> routes.Route:
    """Return the route behind an endpoint; only their placeholders have other names."""
    return ROUTES[row.service, row.method, routes.bare(row.path)]


def test_the_table_is_whole_and_every_built_row_has_its_route() -> None:
    assert len(endpoints()) == 91
    assert len(BUILT) >= MIN_BUILT
    assert {route_of(row).name for row in BUILT} <= set(ALLOWED)


@pytest.mark.parametrize("address", ["host", "path"])
@pytest.mark.parametrize("row", BUILT, ids=[row.name for row in BUILT])
async def test_a_row_answers_as_written(scene: Scene, row: Endpoint, address: str) -> None:
    route = route_of(row)
    caller, case = ALLOWED[route.name]
    asked = Asked(route.path, caller, case, allowed=True)
    call = await request_of(route.name, scene, asked)
    host = row.service if address == "host" else ""
    place = call.path if address == "host" else f"/api/{row.service}{call.path}"
    ask = scene.client.gateway
    if row.auth == "internal-not-exposed":
        hidden = await ask(
            row.method, place, host=host, headers=scene.auths[caller], **call.options
        )
        assert hidden.status_code == 404, hidden.text
        return
    if row.auth not in {"public", "optional", "stripe-signature"}:
        refused = await ask(row.method, place, host=host, **call.options)
        assert refused.status_code == 401, refused.text
        assert refused.headers["access-control-allow-origin"] == "*"
    headers = {**(call.caller.auth if call.caller else scene.auths[caller]), **call.headers}
    answer = await ask(row.method, place, host=host, headers=headers, **call.options)
    assert answer.status_code == int(row.success_status), answer.text
    assert answer.headers["access-control-allow-origin"] == "*"
    if answer.status_code == 204:
        assert answer.content == b""


@pytest.mark.parametrize("row", ANSWERED, ids=[row.name for row in ANSWERED])
async def test_a_trailing_slash_is_no_redirect(product: Client, row: Endpoint) -> None:
    path = row.path.rstrip("/").replace("{", "").replace("}", "")
    answers = [
        await product.gateway(row.method, f"{path}{slash}", host=row.service) for slash in ("", "/")
    ]
    assert answers[0].status_code == answers[1].status_code, answers
    assert not any(one.is_redirect for one in answers)


def queries() -> Iterator[tuple[str, str]]:
    """Yield each reading route that has parameters, with one of them."""
    for service in catalogue.CONTEXTS:
        document = json.loads((API / f"{service}.openapi.json").read_text())
        for path, operations in document["paths"].items():
            for one in operations.get("get", {}).get("parameters", ()):
                if one["in"] == "query":
                    yield f"{service} GET {path}", one["name"]


@pytest.mark.parametrize(("name", "parameter"), list(queries()))
async def test_no_text_that_is_searched_for_is_an_inner_error(
    scene: Scene, name: str, parameter: str
) -> None:
    service, method, path = name.split(" ")
    caller, case = ALLOWED[name]
    call = await request_of(name, scene, Asked(path, caller, case, allowed=True))
    headers = {**(call.caller.auth if call.caller else scene.auths[caller]), **call.headers}
    for text in ("a\0b", "\\", "(", "\U0001f389"):
        options = {**call.options, "params": {parameter: text}}
        answer = await scene.client.gateway(
            method, call.path, host=service, headers=headers, **options
        )
        assert answer.status_code < 500, (text, answer.text)


def test_a_row_documents_its_statuses() -> None:
    documents = {name: json.loads(catalogue.openapi(name)) for name in catalogue.CONTEXTS}
    for row in DOCUMENTED:
        paths = documents[row.service]["paths"]
        found = {routes.bare(path): methods for path, methods in paths.items()}
        responses = found[routes.bare(row.path)][row.method.lower()]["responses"]
        assert row.success_status in responses, row.name


async def test_a_second_value_does_not_replace_a_filter(backend: Backend) -> None:
    refused = await backend.events("GET", "/search?title=zzzzq&title=")
    assert refused.status_code == 400
    assert "title: expected one value" in refused.text
    for query in ("tags=Party&tags=Techno", "title=a&title=a"):
        assert (await backend.events("GET", f"/search?{query}")).status_code == 200
