"""A strict multipart form parser: a limited number of uniquely named parts, and UTF-8 text only.

Litestar's parser decodes text with any charset that the client names. Some codecs take minutes per
megabyte, which allows a denial of service.
"""

from collections.abc import AsyncIterator
from typing import Any, TypeVar, get_args, get_type_hints

import msgspec
from litestar import Request
from litestar.datastructures import UploadFile
from litestar.handlers import HTTPRouteHandler
from litestar.utils.scope.state import ScopeState
from multipart import MultipartError, MultipartSegment, ParserLimitReached, PushMultipartParser  # type: ignore[import-untyped]

from services.contracts.errors import InvalidError, TooLargeError
from services.kit.http.validation_messages import invalid_error, megabytes

T = TypeVar("T")
MAX_PARTS = 16
MAX_TEXT_BYTES = 1_000_000
MAX_FILE_NAME_LENGTH = 255
MAX_FILE_BYTES = "max_file_bytes"
CHARSETS = frozenset({None, "utf-8", "utf8", "us-ascii"})

Form = dict[str, str | list[str] | UploadFile]


class _FormPart:
    """Accumulates one part of a multipart form and enforces its size limit."""

    def __init__(self, segment: MultipartSegment, max_file_bytes: int | None) -> None:
        self.name = str(segment.name)
        self._size = 0
        self._max_file_bytes = max_file_bytes
        if (segment.charset or "utf-8").lower() not in CHARSETS:
            raise InvalidError(f"{self.name}: expected UTF-8 text", field=self.name)
        if len(segment.filename or "") > MAX_FILE_NAME_LENGTH:
            message = f"{self.name}: a file name has at most {MAX_FILE_NAME_LENGTH} characters"
            raise InvalidError(message, field=self.name)
        self._text = bytearray()
        self._file = (
            UploadFile(content_type=segment.content_type or "", filename=segment.filename)
            if segment.filename
            else None
        )

    async def write(self, content: bytes) -> None:
        if self._file is not None:
            self._size += len(content)
            if self._max_file_bytes is not None and self._size > self._max_file_bytes:
                raise _file_too_large(self.name, self._max_file_bytes)
            await self._file.write(content)
            return
        self._text += content
        if len(self._text) > MAX_TEXT_BYTES:
            message = f"{self.name}: expected a text of at most {megabytes(MAX_TEXT_BYTES)}"
            raise TooLargeError(message, field=self.name)

    async def value(self) -> str | UploadFile:
        if self._file is not None:
            await self._file.seek(0)
            return self._file
        try:
            return self._text.decode()
        except UnicodeDecodeError as error:
            raise InvalidError(f"{self.name}: expected UTF-8 text", field=self.name) from error


def file_limit(size: int) -> dict[str, int]:
    """Return the route option that limits each uploaded file to `size` bytes."""
    return {MAX_FILE_BYTES: size}


def json_part(text: str, kind: type[T], name: str) -> T:
    """Decode a form field that contains JSON.

    Args:
        text: The field's value.
        kind: The type to decode into.
        name: The field's name, for error messages.

    Raises:
        InvalidError: The value is not JSON or does not match the type.
    """
    try:
        return msgspec.json.decode(text.encode(errors="surrogatepass"), type=kind)
    except msgspec.DecodeError as error:
        raise invalid_error(error, name) from error
    except RecursionError as error:
        raise InvalidError(f"{name}: nested too deeply", field=name) from error
    except UnicodeError as error:
        raise InvalidError(f"{name}: expected UTF-8 text", field=name) from error


def too_large(handler: HTTPRouteHandler) -> TooLargeError:
    """Return the error for an oversized request body, stating the route's size limit."""
    max_file_bytes = handler.opt.get(MAX_FILE_BYTES)
    if max_file_bytes is not None:
        return _file_too_large(_file_field(handler), max_file_bytes)
    size = handler.resolve_request_max_body_size()
    return TooLargeError("body: too large" + (f", at most {megabytes(size)}" if size else ""))


def _file_field(handler: HTTPRouteHandler) -> str:
    """Return the name of the file upload field in a handler's form."""
    data = handler.parsed_data_field
    fields = get_type_hints(data.annotation) if data is not None else {}
    files = (name for name, kind in fields.items() if UploadFile in {kind, *get_args(kind)})
    return next(files, "body")


def _file_too_large(name: str, size: int) -> TooLargeError:
    return TooLargeError(f"{name}: expected a file of at most {megabytes(size)}", field=name)


async def parse_form(request: Request[Any, Any, Any]) -> None:
    """Parse a request's multipart form and store the result, so that Litestar skips its parser.

    Raises:
        InvalidError: The form is malformed, has too many or duplicate parts, or is not UTF-8.
        TooLargeError: A text field or file exceeds its size limit.
    """
    boundary = request.content_type[1].get("boundary", "")
    max_file_bytes = request.route_handler.opt.get(MAX_FILE_BYTES)
    form = await read(request.stream(), boundary, max_file_bytes)
    ScopeState.from_scope(request.scope).form = form


async def read(
    chunks: AsyncIterator[bytes], boundary: str, max_file_bytes: int | None = None
) -> Form:
    """Parse a multipart stream into its fields. An empty stream is a form without fields.

    Raises:
        InvalidError, TooLargeError: See `parse_form`.
    """
    form: Form = {}
    first = await anext(chunks, b"")
    if not first:
        return form
    try:
        await _read(form, _prepend(first, chunks), boundary, max_file_bytes)
    except ParserLimitReached as error:
        message = f"body: expected at most {MAX_PARTS} parts with short headers"
        raise InvalidError(message) from error
    except MultipartError as error:
        raise InvalidError("body: expected a multipart form, whole and well-formed") from error
    return form


async def _prepend(first: bytes, rest: AsyncIterator[bytes]) -> AsyncIterator[bytes]:
    yield first
    async for chunk in rest:
        yield chunk


async def _read(
    form: Form, chunks: AsyncIterator[bytes], boundary: str, max_file_bytes: int | None
) -> None:
    part: _FormPart | None = None
    with PushMultipartParser(boundary, max_segment_count=MAX_PARTS) as parser:
        while not parser.closed:
            for event in parser.parse(await anext(chunks, b"")):
                if isinstance(event, MultipartSegment):
                    part = _FormPart(event, max_file_bytes)
                    if part.name in form:
                        raise InvalidError(f"{part.name}: expected once", field=part.name)
                elif part is not None and event:
                    await part.write(event)
                elif part is not None:
                    form[part.name] = await part.value()
