"""Tests for query validation and its order relative to authentication and authorization."""

from collections.abc import Iterator
from typing import Annotated

import httpx
import msgspec
import pytest
from litestar import Litestar, get, post
from litestar.di import NamedDependency, Provide
from litestar.params import FromQuery, JSONBody, QueryParameter
from litestar.testing import TestClient

from services.contracts.errors import ForbiddenError
from services.kit.http.app import BEARER, Api, build_app
from services.kit.http.error_responses import plain_text
from services.kit.identity.session_check import SessionCheck
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier
from services.kit.runtime.health import Health

REALM_URL = "http://keycloak/realms/test"


async def provide_order(sort_by: Annotated[str, QueryParameter(name="sortBy")] = "") -> str:
    return sort_by


async def search(
    order: NamedDependency[str], city: FromQuery[str] = "", tags: FromQuery[list[str] | None] = None
) -> str:
    return f"{order} {city} {tags}"


async def count(first: FromQuery[int], last: FromQuery[int]) -> int:
    return last - first


class Sorting(msgspec.Struct):
    order: Annotated[list[str], msgspec.Meta(min_length=1)]


async def sort(data: JSONBody[Sorting], order: NamedDependency[str]) -> str:
    return f"{order} {data.order}"


async def forbid(*_: object) -> None:
    raise ForbiddenError("forbidden")


@pytest.fixture(scope="module")
def client() -> Iterator[TestClient[Litestar]]:
    dependencies = {"order": Provide(provide_order)}
    routes = [
        get("/public", dependencies=dependencies, legacy=True)(search),
        get("/count")(count),
        post("/sort", dependencies=dependencies)(sort),
        get("/secured", dependencies=dependencies, security=BEARER, guards=[forbid])(search),
        get("/forbidden", dependencies=dependencies, guards=[forbid])(search),
    ]
    http = httpx.AsyncClient()
    app = build_app(
        "test",
        Api(summary="", routes=routes, legacy_error_format=plain_text, parameters={}),
        verifier=TokenVerifier(SigningKeys(REALM_URL, http), issuer=REALM_URL, audience="test"),
        sessions=SessionCheck(REALM_URL, http),
        health=Health("test", {}),
        dependencies={},
    )
    with TestClient(app) as test_client:
        yield test_client


@pytest.mark.parametrize("name", ["city", "sortBy"])
def test_conflicting_query_values_return_400(client: TestClient[Litestar], name: str) -> None:
    response = client.get(f"/public?{name}=a&{name}=b")
    assert response.status_code == 400
    assert response.text == f"{name}: expected one value, got several"


@pytest.mark.parametrize("query", ["city=a&city=a", "tags=a&tags=b"])
def test_equal_values_and_list_parameters_may_repeat(
    client: TestClient[Litestar], query: str
) -> None:
    assert client.get(f"/public?{query}").status_code == 200


@pytest.mark.parametrize(("path", "status"), [("/secured", 401), ("/forbidden", 403)])
def test_guard_errors_precede_query_errors(
    client: TestClient[Litestar], path: str, status: int
) -> None:
    assert client.get(f"{path}?city=a&city=b").status_code == status


def test_route_without_legacy_option_lists_invalid_fields_in_problem_details(
    client: TestClient[Litestar],
) -> None:
    response = client.get("/count?first=a&last=b")
    assert response.headers["content-type"] == "application/problem+json"
    problem = response.json()
    assert (problem["status"], problem["title"], problem["code"]) == (400, "Bad Request", "invalid")
    assert [error["field"] for error in problem["errors"]] == ["first", "last"]
    assert client.get("/count?first=1&first=2").json()["errors"] == [
        {"field": "first", "detail": "expected one value, got several"}
    ]


def test_unknown_path_returns_legacy_error_format(client: TestClient[Litestar]) -> None:
    assert client.get("/unknown").text == "Not Found"


def test_invalid_body_field_with_the_name_of_a_dependency_returns_400(
    client: TestClient[Litestar],
) -> None:
    response = client.post("/sort", json={"order": []})
    assert response.status_code == 400
    assert response.json()["detail"] == "order: expected a list of at least 1 items"
