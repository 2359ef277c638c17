"""Tests for the validation of multipart forms and JSON request bodies."""

from collections.abc import Iterator
from typing import Annotated

import pytest
from litestar import Litestar, post
from litestar.datastructures import UploadFile
from litestar.params import FromQuery, JSONBody, MultipartBody
from litestar.testing import TestClient
from msgspec import Meta, Struct

from services.kit.http import error_responses, multipart
from services.kit.http.app import parse_body

HEADERS = {"content-type": "multipart/form-data; boundary=x"}


class Form(Struct):
    a: str
    b: str = ""


class Place(Struct):
    city: str


class Event(Struct):
    title: Annotated[str, Meta(max_length=3)]
    place: Place | None = None
    tags: list[str] = []
    free: bool = False


class Upload(Struct):
    file: UploadFile


@pytest.fixture(scope="module")
def client() -> Iterator[TestClient[Litestar]]:
    @post("/", status_code=200, sync_to_thread=False)
    def take(data: MultipartBody[Form]) -> str:
        return f"{data.a}|{data.b}"

    @post("/json", status_code=200, sync_to_thread=False)
    def take_json(data: JSONBody[Event], page: FromQuery[int] = 1) -> str:
        return f"{data.title}|{page}"

    @post(
        "/file",
        status_code=200,
        opt=multipart.file_limit(3_000_000),
        request_max_body_size=4_000_000,
    )
    async def take_file(data: MultipartBody[Upload]) -> str:
        return (await data.file.read()).decode()

    app = Litestar(
        [take, take_json, take_file],
        before_request=parse_body,
        exception_handlers={
            Exception: error_responses.exception_handler(error_responses.plain_text)
        },
        openapi_config=None,
    )
    with TestClient(app) as test_client:
        yield test_client


def part(name: str, value: bytes, *, charset: str = "", file: str = "") -> bytes:
    head = f'--x\r\nContent-Disposition: form-data; name="{name}"'
    head += f'; filename="{file}"' if file else ""
    head += f"\r\nContent-Type: text/plain; charset={charset}" if charset else ""
    return head.encode() + b"\r\n\r\n" + value + b"\r\n"


END = b"--x--\r\n"


@pytest.mark.parametrize("charset", ["", "utf-8", "UTF-8"])
def test_valid_utf8_form_is_parsed(client: TestClient[Litestar], charset: str) -> None:
    body = part("a", "è 🎉".encode(), charset=charset) + part("b", b"2") + END
    response = client.post("/", content=body, headers=HEADERS)
    assert (response.status_code, response.text) == (200, "è 🎉|2")


@pytest.mark.parametrize(
    ("body", "message"),
    [
        (part("a", b"x", charset="punycode") + END, "a: expected UTF-8 text"),
        (part("a", b"x" * 900_000, charset="idna") + END, "a: expected UTF-8 text"),
        (part("a", b"x", charset="undefined") + END, "a: expected UTF-8 text"),
        (part("a", b"x", charset="no-such") + END, "a: expected UTF-8 text"),
        (part("a", b"\x89PNG") + END, "a: expected UTF-8 text"),
        (part("a", b"x") * 2 + END, "a: expected once"),
        (part("a", b"x", file="y" * 256) + END, "a: a file name"),
        (b"".join(part(f"p{n}", b"x") for n in range(20)) + END, "at most 16 parts"),
        (part("a", b"x"), "expected a multipart form"),
        (b"--y--", "expected a multipart form"),
    ],
    ids=range(10),
)
def test_malformed_form_returns_400_with_reason(
    client: TestClient[Litestar], body: bytes, message: str
) -> None:
    response = client.post("/", content=body, headers=HEADERS)
    assert response.status_code == 400
    assert message in response.text


def test_oversized_text_field_returns_413(client: TestClient[Litestar]) -> None:
    body = part("a", b"x" * (multipart.MAX_TEXT_BYTES + 1)) + END
    assert client.post("/", content=body, headers=HEADERS).status_code == 413


def test_form_sent_to_json_route_returns_400(client: TestClient[Litestar]) -> None:
    response = client.post("/json", content=part("a", b"x") + END, headers=HEADERS)
    assert response.status_code == 400


@pytest.mark.parametrize("content_type", ["application/json", "multipart/form-data", "x"])
def test_json_sent_to_form_route_returns_400(
    client: TestClient[Litestar], content_type: str
) -> None:
    headers = {"content-type": content_type}
    assert client.post("/", content=b"{}", headers=headers).status_code == 400


@pytest.mark.parametrize(
    ("body", "query", "message"),
    [
        ('{"title": 3}', "", "title: expected text, got a whole number"),
        ('{"title": "long"}', "", "title: expected text of at most 3 characters"),
        ("{}", "", "title: is required"),
        ('{"title": "a", "place": {}}', "", "place.city: is required"),
        ('{"title": "a", "tags": [1]}', "", "tags[0]: expected text, got a whole number"),
        (
            '{"title": 3}',
            "?page=x",
            "title: expected text, got a whole number; page: expected a whole number, got text",
        ),
        (
            '{"title": "a", "free": 0}',
            "",
            "free: expected true or false, got a whole number",
        ),
        ('{"title": "a", "free": "true"}', "", "free: expected true or false, got text"),
        ("[]", "", "body: expected an object, got a list"),
        ("", "", "body: is required"),
        ('{"title', "", "body: expected JSON: Input data was truncated"),
        ('{"x": 1e999}', "", "body: expected JSON: Number out of range"),
        (
            '{"x": 1} // x',
            "",
            "body: expected JSON: JSON is malformed: trailing characters (byte 10)",
        ),
    ],
)
def test_json_validation_error_names_field_and_expected_type(
    client: TestClient[Litestar], body: str, query: str, message: str
) -> None:
    headers = {"content-type": "application/json"}
    response = client.post(f"/json{query}", content=body, headers=headers)
    assert (response.status_code, response.text) == (400, message)


@pytest.mark.parametrize(
    ("body", "message"),
    [
        (b"", "file: is required"),
        (END, "file: is required"),
        (part("file", b"a text") + END, "file: expected a file"),
    ],
)
def test_missing_file_error_names_the_field(
    client: TestClient[Litestar], body: bytes, message: str
) -> None:
    response = client.post("/file", content=body, headers=HEADERS)
    assert (response.status_code, response.text) == (400, message)


def test_file_in_text_field_returns_400(client: TestClient[Litestar]) -> None:
    response = client.post("/", content=part("a", b"{}", file="blob") + END, headers=HEADERS)
    assert (response.status_code, response.text) == (400, "a: expected text, got a file")


@pytest.mark.parametrize("size", [3_000_001, 3_900_000, 4_000_001, 9_000_000])
def test_oversized_file_returns_413_with_field_and_limit(
    client: TestClient[Litestar], size: int
) -> None:
    body = part("file", b"x" * size, file="a.jpg") + END
    response = client.post("/file", content=body, headers=HEADERS)
    assert (response.status_code, response.text) == (413, "file: expected a file of at most 3 MB")


def test_oversized_json_body_returns_413_with_limit(client: TestClient[Litestar]) -> None:
    headers = {"content-type": "application/json"}
    response = client.post("/json", content=b"[" * 10_000_001, headers=headers)
    assert (response.status_code, response.text) == (413, "body: too large, at most 10 MB")
