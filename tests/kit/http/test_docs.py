"""The docs page: a viewer whose files come from here, on documents that leave no question open."""

import gzip
import json
from collections.abc import Iterator
from html.parser import HTMLParser
from typing import Any
from urllib.parse import urljoin

import pytest
from litestar import Litestar
from litestar.testing import TestClient

from services import catalogue
from services.kit.http.api_docs import swagger_ui
from services.kit.runtime.settings import load


class Links(HTMLParser):
    """Collects what a page loads, and whether it runs anything of its own."""

    def __init__(self) -> None:
        super().__init__()
        self.loaded: set[str] = set()
        self.inline = 0

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = dict(attrs)
        if tag in {"script", "link"}:
            self.loaded.add(given.get("src") or given.get("href") or "")
        self.inline += tag in {"script", "style"} and "src" not in given


def app_of(service: str) -> Litestar:
    context = catalogue.app_module(service)
    settings = load(context.Settings, catalogue.EXAMPLE_ENVIRONMENT)
    app: Litestar = context.build(settings).app
    return app


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
def test_the_page_and_all_it_loads_come_from_the_service(service: str) -> None:
    with TestClient(app_of(service)) as client:
        answer = client.get("/docs")
        page = Links()
        page.feed(answer.text)
        assert "default-src 'none'" in answer.headers["content-security-policy"]
        assert "http" not in answer.headers["content-security-policy"]
        assert page.inline == 0
        assert len(page.loaded) == 5
        for link in page.loaded:
            found = client.get(f"/{link}")
            assert found.status_code == 200, link
            assert found.headers["content-type"].partition("/")[0] in {"text", "image"}
            headers = {"If-None-Match": found.headers["etag"]}
            assert client.get(f"/{link}", headers=headers).status_code == 304
        assert client.get("/docs/LICENSE").status_code == 404
        assert client.get("/docs/..%2Fdocs.py").status_code == 404
        assert client.get("/openapi.json").json()["info"]["title"] in answer.text


def test_a_file_of_the_page_is_sent_compressed_only_to_who_reads_that() -> None:
    with TestClient(app_of("media")) as client:
        plain = client.get("/docs/docs.js", headers={"Accept-Encoding": "identity"})
        small = client.get("/docs/docs.js", headers={"Accept-Encoding": "gzip"})
    assert "content-encoding" not in plain.headers
    assert small.headers["content-encoding"] == "gzip"
    assert (
        plain.content == small.content == gzip.decompress(swagger_ui.asset("docs.js").coded["gzip"])
    )


def test_what_a_document_says_is_text_never_markup() -> None:
    html = swagger_ui.page("<script>", "<b>x</b>")
    assert "<script>" not in html
    assert "<b>" not in html


@pytest.mark.parametrize("path", ["/docs", "/docs/"])
def test_the_page_finds_its_files_with_a_trailing_slash_too(path: str) -> None:
    with TestClient(app_of("users")) as client:
        page = Links()
        page.feed(client.get(path).text)
        assert len(page.loaded) == 5
        for link in page.loaded:
            assert client.get(urljoin(path, link)).status_code == 200, link


def parameters(service: str) -> list[tuple[str, dict[str, Any]]]:
    document = json.loads(catalogue.openapi(service))
    return [
        (f"{method} {path} {one['name']}", one)
        for path, methods in document["paths"].items()
        for method, operation in methods.items()
        for one in operation.get("parameters", [])
    ]


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
def test_every_parameter_tells_meaning_form_and_an_example(service: str) -> None:
    bounds = {"enum", "format", "pattern", "minimum", "maxLength"}
    for name, one in parameters(service):
        assert one.get("description"), name
        assert "example" in one, name
        assert bounds & {*one["schema"], *one["schema"].get("items", {})}, name


def fields_of_bodies(service: str) -> Iterator[tuple[str, dict[str, Any]]]:
    document = json.loads(catalogue.openapi(service))
    schemas = document["components"]["schemas"]

    def fields(schema: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
        named = schemas.get(schema.get("$ref", "").rpartition("/")[2], schema)
        for name, field in named["properties"].items():
            if "$ref" in field:
                yield from fields(field)
            else:
                yield name, field

    for methods in document["paths"].values():
        for operation in methods.values():
            for content in operation.get("requestBody", {}).get("content", {}).values():
                yield from fields(content["schema"])


def test_every_field_of_a_body_tells_what_belongs_in_it() -> None:
    fields = [(name, *one) for name in catalogue.CONTEXTS for one in fields_of_bodies(name)]
    assert {service for service, _, _ in fields} >= {"users", "events", "media", "interactions"}
    files = {"avatar", "poster", "picture", "file"}
    for service, name, field in fields:
        assert field.get("description"), (service, name)
        assert name in files or "examples" in field, (service, name)


def test_a_document_names_the_paths_that_lead_to_its_service() -> None:
    with TestClient(app_of("users")) as client:
        for headers, url in (({}, "/"), ({"X-Forwarded-Prefix": "/api/users"}, "/api/users")):
            told = client.get("/openapi.json", headers=headers).json()
            assert told["servers"] == [{"url": url}]


def test_one_version_is_told_everywhere() -> None:
    import tomllib
    from pathlib import Path

    import yaml

    root = Path(__file__).parents[3]
    version = tomllib.loads((root / "pyproject.toml").read_text())["project"]["version"]
    told = [json.loads(catalogue.openapi(name))["info"]["version"] for name in catalogue.CONTEXTS]
    told.append(json.loads(catalogue.DOCUMENTS["asyncapi"](""))["info"]["version"])
    for chart in ("eventonight", "eventonight-operator"):
        charted = yaml.safe_load((root / "charts" / chart / "Chart.yaml").read_text())
        told += [charted["version"], charted["appVersion"]]
    assert set(told) == {version}
