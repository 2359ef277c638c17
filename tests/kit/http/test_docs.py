"""Tests for the Swagger UI page and the completeness of the OpenAPI documents."""

import gzip
import json
import re
from collections.abc import Iterator
from html.parser import HTMLParser
from typing import Any
from urllib.parse import urljoin

import pytest
from litestar import Litestar
from litestar.routes import HTTPRoute
from litestar.testing import TestClient

from services import catalogue
from services.kit.http.api_docs import swagger_ui
from services.kit.runtime.settings import load


class Links(HTMLParser):
    """Collects a page's script and link URLs, and counts its inline scripts and styles."""

    def __init__(self) -> None:
        super().__init__()
        self.loaded: set[str] = set()
        self.inline = 0

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = dict(attrs)
        if tag in {"script", "link"}:
            self.loaded.add(attributes.get("src") or attributes.get("href") or "")
        self.inline += tag in {"script", "style"} and "src" not in attributes


def app_of(service: str) -> Litestar:
    context = catalogue.app_module(service)
    settings = load(context.Settings, catalogue.EXAMPLE_ENVIRONMENT)
    app: Litestar = context.build(settings).app
    return app


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
def test_docs_page_loads_assets_only_from_its_own_service(service: str) -> None:
    with TestClient(app_of(service)) as client:
        response = client.get("/docs")
        page = Links()
        page.feed(response.text)
        assert "default-src 'none'" in response.headers["content-security-policy"]
        assert "http" not in response.headers["content-security-policy"]
        assert page.inline == 0
        assert len(page.loaded) == 5
        for link in page.loaded:
            asset = client.get(f"/{link}")
            assert asset.status_code == 200, link
            assert asset.headers["content-type"].partition("/")[0] in {"text", "image"}
            headers = {"If-None-Match": asset.headers["etag"]}
            assert client.get(f"/{link}", headers=headers).status_code == 304
        assert client.get("/docs/LICENSE").status_code == 404
        assert client.get("/docs/..%2Fdocs.py").status_code == 404
        assert client.get("/openapi.json").json()["info"]["title"] in response.text


def test_docs_asset_is_gzipped_only_if_client_accepts_gzip() -> None:
    with TestClient(app_of("media")) as client:
        plain = client.get("/docs/docs.js", headers={"Accept-Encoding": "identity"})
        compressed = client.get("/docs/docs.js", headers={"Accept-Encoding": "gzip"})
    assert "content-encoding" not in plain.headers
    assert compressed.headers["content-encoding"] == "gzip"
    assert (
        plain.content
        == compressed.content
        == gzip.decompress(swagger_ui.asset("docs.js").coded["gzip"])
    )


def test_docs_page_escapes_title_and_summary() -> None:
    html = swagger_ui.page("<script>", "<b>x</b>")
    assert "<script>" not in html
    assert "<b>" not in html


@pytest.mark.parametrize("path", ["/docs", "/docs/"])
def test_docs_asset_links_resolve_with_and_without_trailing_slash(path: str) -> None:
    with TestClient(app_of("users")) as client:
        page = Links()
        page.feed(client.get(path).text)
        assert len(page.loaded) == 5
        for link in page.loaded:
            assert client.get(urljoin(path, link)).status_code == 200, link


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
def test_every_operation_has_unique_handwritten_operation_id(service: str) -> None:
    document = json.loads(catalogue.openapi(service))
    operation_ids = [
        operation["operationId"]
        for methods in document["paths"].values()
        for operation in methods.values()
    ]
    assert len(operation_ids) == len(set(operation_ids))
    # Litestar's generated IDs start with a capital letter.
    assert [name for name in operation_ids if not re.fullmatch(r"[a-z][A-Za-z0-9]+", name)] == []
    for route in app_of(service).routes:
        assert isinstance(route, HTTPRoute)
        for handler in route.route_handlers:
            if handler.resolve_include_in_schema():
                assert callable(handler.operation_id) or handler.operation_id in operation_ids


def parameters(service: str) -> list[tuple[str, dict[str, Any]]]:
    document = json.loads(catalogue.openapi(service))
    return [
        (f"{method} {path} {parameter['name']}", parameter)
        for path, methods in document["paths"].items()
        for method, operation in methods.items()
        for parameter in operation.get("parameters", [])
    ]


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
def test_every_parameter_has_description_constraint_and_example(service: str) -> None:
    bounds = {"enum", "format", "pattern", "minimum", "maxLength"}
    for name, parameter in parameters(service):
        assert parameter.get("description"), name
        assert "example" in parameter, name
        schema = parameter["schema"]
        assert schema.get("type") == "boolean" or bounds & {*schema, *schema.get("items", {})}, name


def fields_of_bodies(service: str) -> Iterator[tuple[str, dict[str, Any]]]:
    document = json.loads(catalogue.openapi(service))
    schemas = document["components"]["schemas"]

    def fields(schema: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
        resolved = schemas.get(schema.get("$ref", "").rpartition("/")[2], schema)
        for name, field in resolved["properties"].items():
            if "$ref" in field and "examples" not in field:
                yield from fields(field)
            else:
                yield name, field

    for methods in document["paths"].values():
        for operation in methods.values():
            for content in operation.get("requestBody", {}).get("content", {}).values():
                yield from fields(content["schema"])


def test_every_request_body_field_has_description_and_example() -> None:
    fields = [(name, *entry) for name in catalogue.CONTEXTS for entry in fields_of_bodies(name)]
    assert {service for service, _, _ in fields} >= {"users", "events", "media", "interactions"}
    files = {"avatar", "poster", "picture", "file"}
    for service, name, field in fields:
        assert field.get("description"), (service, name)
        assert name in files or "examples" in field, (service, name)


def test_openapi_server_url_uses_forwarded_prefix() -> None:
    with TestClient(app_of("users")) as client:
        for headers, url in (({}, "/"), ({"X-Forwarded-Prefix": "/api/users"}, "/api/users")):
            document = client.get("/openapi.json", headers=headers).json()
            assert document["servers"] == [{"url": url}]


def test_api_documents_and_charts_have_project_version() -> None:
    import tomllib
    from pathlib import Path

    import yaml

    root = Path(__file__).parents[3]
    version = tomllib.loads((root / "pyproject.toml").read_text())["project"]["version"]
    versions = [
        json.loads(catalogue.openapi(name))["info"]["version"] for name in catalogue.CONTEXTS
    ]
    versions.append(json.loads(catalogue.DOCUMENTS["asyncapi"](""))["info"]["version"])
    for chart in ("eventonight", "eventonight-operator"):
        metadata = yaml.safe_load((root / "charts" / chart / "Chart.yaml").read_text())
        versions += [metadata["version"], metadata["appVersion"]]
    assert set(versions) == {version}
