"""The shell around every request."""

from collections.abc import AsyncIterator
from types import SimpleNamespace
from typing import Any

import httpx
import pytest
from litestar import Litestar, Request, Response, get, post, route
from litestar.routes import HTTPRoute
from litestar.testing import TestClient
from litestar.types import ASGIApp
from prometheus_client import REGISTRY

from services import catalogue
from services.contracts.errors import NotFoundError
from services.kit.http import body_limits, error_responses, middleware
from services.kit.http.middleware import HeadAsGet, ServiceMiddleware
from services.kit.runtime import metrics
from services.kit.runtime.settings import load


@get("/here", sync_to_thread=False)
def here() -> None: ...


@route("/both", http_method=["GET", "HEAD"], sync_to_thread=False)
def both(request: Request[Any, Any, Any]) -> Response[str]:
    return Response("", headers={"X-Asked": request.method, "Cache-Control": "public"})


@post("/there", sync_to_thread=False)
def there() -> dict[str, str]:
    return {"accessToken": "x"}


@get("/words", sync_to_thread=False)
def words() -> str:
    return "some words"


def client(service: str) -> TestClient[ASGIApp]:
    app = Litestar(
        [here, both, there, words],
        openapi_config=None,
        exception_handlers={
            Exception: error_responses.exception_handler(error_responses.plain_text)
        },
    )
    return TestClient(ServiceMiddleware(HeadAsGet(app), service=service))


def test_a_process_that_ends_soon_ends_each_connection() -> None:
    told = [False, True]
    app = Litestar([words], openapi_config=None)
    edge = ServiceMiddleware(app, service="edge-end", is_draining=lambda: told.pop(0))
    with TestClient(edge) as caller:
        assert "connection" not in caller.get("/words").headers
        assert caller.get("/words").headers["connection"] == "close"


def test_a_flood_of_refusals_is_no_flood_of_lines_and_hides_no_failure(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    @get("/fails", sync_to_thread=False)
    def fails() -> Response[str]:
        return Response("", status_code=503)

    statuses = []
    now = [0.0]
    log = SimpleNamespace(info=lambda _, **line: statuses.append(line["status"]))
    monkeypatch.setattr(middleware, "log", log)
    clock = SimpleNamespace(monotonic=lambda: now[0], perf_counter=lambda: 0.0)
    monkeypatch.setattr(middleware, "time", clock)
    app = Litestar([words, fails], openapi_config=None)
    with TestClient(ServiceMiddleware(app, service="edge-flood", log_every=1_000)) as caller:
        for path in ["/words", *["/nowhere"] * 60, "/fails"]:
            caller.get(path)
        now[0] += 1
        caller.get("/nowhere")
    assert statuses == [*[404] * middleware.NOTABLE_PER_SECOND, 503, 404]


@pytest.mark.parametrize("path", ["/words", "/here", "/nowhere", "/there"])
def test_head_answers_as_get_without_the_body(path: str) -> None:
    with client("edge-head") as caller:
        got = caller.get(path)
        asked = caller.head(path)
    assert asked.status_code == got.status_code
    assert asked.content == b""
    changing = {"x-request-id"}
    assert {(key, text) for key, text in asked.headers.multi_items() if key not in changing} == {
        (key, text) for key, text in got.headers.multi_items() if key not in changing
    }


def test_a_route_of_its_own_answers_head() -> None:
    with client("edge-head") as caller:
        assert caller.head("/both").headers["x-asked"] == "HEAD"
        assert "HEAD" in caller.post("/words").headers["allow"]


@pytest.mark.parametrize("path", ["/words", "/words/", "/both", "/there", "/nowhere"])
@pytest.mark.parametrize("method", ["GET", "POST", "HEAD", "DELETE", "OPTIONS"])
def test_every_response_keeps_its_type(path: str, method: str) -> None:
    with client("edge-headers") as caller:
        assert caller.request(method, path).headers["x-content-type-options"] == "nosniff"


def test_what_is_personal_stays_out_of_caches() -> None:
    token = {"Authorization": "Bearer x"}
    with client("edge-headers") as caller:
        assert "cache-control" not in caller.get("/words").headers
        assert caller.get("/words").headers["vary"] == "Authorization"
        personal = [
            caller.get("/words", headers=token),
            caller.head("/words", headers=token),
            caller.post("/there"),
            caller.get("/nowhere"),
        ]
        assert {one.headers["cache-control"] for one in personal} == {"no-store"}
        assert caller.get("/both", headers=token).headers.get_list("cache-control") == ["public"]


def test_requests_are_counted_by_route_and_made_up_methods_as_one() -> None:
    with client("edge-test") as caller:
        for method in ("GET", "GET", "BREW", "FETCH"):
            caller.request(method, "/here")
    told = metrics.render()[0].decode()
    mine = [line for line in told.splitlines() if "requests_total{" in line and "edge-test" in line]
    assert any('method="GET",route="/here"' in line and line.endswith(" 2.0") for line in mine)
    assert any('method="other"' in line and line.endswith(" 2.0") for line in mine)
    assert len(mine) == 2


def test_no_handler_gets_its_dependencies_by_tasks_of_their_own() -> None:
    for name in catalogue.CONTEXTS:
        context = catalogue.app_module(name)
        app = context.build(load(context.Settings, catalogue.EXAMPLE_ENVIRONMENT)).app
        for known in app.routes:
            if isinstance(known, HTTPRoute):
                for _, model in known.route_handler_map.values():
                    assert all(len(batch) == 1 for batch in model.dependency_batches)


def test_a_guard_is_given_the_handler_and_no_copy_of_it() -> None:
    context = catalogue.app_module("chat")
    app = context.build(load(context.Settings, catalogue.EXAMPLE_ENVIRONMENT)).app
    known = {one.path: one for one in app.routes if isinstance(one, HTTPRoute)}
    handler, _ = known["/users/{user_id:str}/conversations"].route_handler_map["GET"]
    given: list[object] = []

    async def guard(_: object, asked: object) -> None:
        given.append(asked)
        raise NotFoundError("no such page")

    handler.resolve_guards()[:] = [guard]
    with TestClient(app) as caller:
        assert caller.get("/users/x/conversations").status_code == 404
    assert [one is handler for one in given] == [True]


def test_failures_of_a_route_are_counted_from_zero() -> None:
    @get("/fails/{name:str}", sync_to_thread=False)
    def fails() -> Response[str]:
        return Response("", status_code=503)

    app = Litestar([fails], openapi_config=None)
    labels = {"service": "edge-zero", "method": "GET", "route": "/fails/{name}", "status": "503"}
    middleware.initialize_failures("edge-zero", app)
    assert REGISTRY.get_sample_value("eventonight_http_requests_total", labels) == 0
    with TestClient(ServiceMiddleware(app, service="edge-zero")) as caller:
        caller.get("/fails/x")
    assert REGISTRY.get_sample_value("eventonight_http_requests_total", labels) == 1


async def test_the_time_of_a_slow_sender_is_not_that_of_the_service(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    now = [0.0]
    clock = SimpleNamespace(monotonic=lambda: now[0], perf_counter=lambda: now[0])
    for module in (middleware, body_limits):
        monkeypatch.setattr(module, "time", clock)

    async def slowly() -> AsyncIterator[bytes]:
        now[0] += 8
        yield b"{}"

    @post("/reads")
    async def reads(request: Request[Any, Any, Any]) -> None:
        await request.body()
        now[0] += 1

    edge: Any = ServiceMiddleware(Litestar([reads], openapi_config=None), service="edge-slow")
    async with httpx.AsyncClient(transport=httpx.ASGITransport(edge)) as caller:
        await caller.post("http://here/reads", content=slowly())
    labels = {"service": "edge-slow", "method": "POST", "route": "/reads"}
    assert REGISTRY.get_sample_value("eventonight_http_request_duration_seconds_sum", labels) == 1
