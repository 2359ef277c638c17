"""HTTP handlers for reading and writing pictures."""

from datetime import timedelta
from email.utils import format_datetime
from http import HTTPStatus
from typing import Any

from litestar import Controller, HttpMethod, Request, Response, delete, get, post, put, route
from litestar.di import NamedDependency
from litestar.openapi.datastructures import ResponseSpec
from litestar.params import FromPath, FromQuery, MultipartBody
from litestar.response import Stream

from services.contracts.errors import UnavailableError
from services.contracts.pictures import MAX_PICTURE_BYTES
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller
from services.kit.http.multipart import file_limit
from services.kit.http.personal_data import check_service
from services.kit.http.schemas import Confirmation
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import utc_now
from services.media import domain
from services.media.application.hidden_pictures import HiddenPictures
from services.media.application.pictures import PictureUseCases
from services.media.application.poster_access import PosterAccess
from services.media.application.variants import Variants
from services.media.domain import ObjectMetadata
from services.media.http import conditional
from services.media.http.conditional import ConditionalResult, RequestConditions
from services.media.http.schemas import Form, Written

# The form limit exceeds the file limit, so that the error for a large file can name the field.
FORM_BYTES = MAX_PICTURE_BYTES + 1_500_000
PICTURE_LIMIT = file_limit(MAX_PICTURE_BYTES)
# A replaced picture has the same URL, so caches must revalidate with the ETag.
REVALIDATE = "public, no-cache"
DEFAULT_PICTURE_MAX_AGE_SECONDS = 60
# Last-Modified has one-second resolution, and a picture can be replaced within that second. The
# header is therefore omitted for pictures younger than this.
LAST_MODIFIED_MIN_AGE = timedelta(seconds=2)
MAX_READ_ATTEMPTS = 3

# Register one path template per depth, because a catch-all would shadow the write routes.
_SEGMENTS = ("kind", "entity_id", "file_name", "fourth", "fifth", "sixth")
NESTED_PATHS = ["".join(f"/{{{name}:str}}" for name in _SEGMENTS[:depth]) for depth in range(2, 7)]
READ_METHODS = (HttpMethod.GET, HttpMethod.HEAD)

AnyRequest = Request[Any, Any, Any]
Width = FromQuery[str | None]


PICTURE_RESPONSES = {
    status: ResponseSpec(data_container=bytes, media_type="image/*", generate_examples=False)
    for status in (200, 206)
}
WRITE_RESPONSES = documented(400, 401, 403, 404, 413, 503)


def _read_operation_id(_handler: object, method: str, _path: object) -> str:
    return "getPictureHeaders" if method == HttpMethod.HEAD else "getPicture"


class MediaController(Controller):
    """Routes for reading and writing pictures."""

    path = "/"
    tags = ("pictures",)

    @route(
        "/{path:str}",
        http_method=READ_METHODS,
        responses=documented(304, 400, 404, 416, 503) | PICTURE_RESPONSES,
        operation_id=_read_operation_id,
        legacy=True,
        summary="Get a picture",
        description="Returns a default picture if the requested picture does not exist. "
        "`path` may contain slashes: `users/{id}/{file}`, `events/{id}/{file}`.",
    )
    async def read(
        self,
        request: AnyRequest,
        pictures: NamedDependency[PictureUseCases],
        variants: NamedDependency[Variants],
        poster_access: NamedDependency[PosterAccess],
        hidden_pictures: NamedDependency[HiddenPictures],
        *,
        width: Width = None,
        wide: FromQuery[bool] = False,
        preview: FromQuery[str | None] = None,
    ) -> Response[Any]:
        """Return a picture, or the default picture if it does not exist."""
        path = await _readable_path(request, poster_access, hidden_pictures, preview)
        return await _read(request, path, pictures, variants, domain.parse_width(width), wide=wide)

    @route(NESTED_PATHS, http_method=READ_METHODS, include_in_schema=False, legacy=True)
    async def get_nested(
        self,
        request: AnyRequest,
        pictures: NamedDependency[PictureUseCases],
        variants: NamedDependency[Variants],
        poster_access: NamedDependency[PosterAccess],
        hidden_pictures: NamedDependency[HiddenPictures],
        *,
        width: Width = None,
        wide: FromQuery[bool] = False,
        preview: FromQuery[str | None] = None,
    ) -> Response[Any]:
        """Return a picture whose path has several segments."""
        path = await _readable_path(request, poster_access, hidden_pictures, preview)
        return await _read(request, path, pictures, variants, domain.parse_width(width), wide=wide)

    @get(
        "/internal/pictures/{kind:str}/{entity_id:str}/{file_name:str}",
        include_in_schema=False,
        security=BEARER,
    )
    async def get_internal(
        self,
        *,
        request: AnyRequest,
        kind: FromPath[str],
        entity_id: FromPath[str],
        file_name: FromPath[str],
        caller: Caller,
        pictures: NamedDependency[PictureUseCases],
        variants: NamedDependency[Variants],
        width: Width = None,
    ) -> Stream:
        """Return a picture to another service. A missing picture returns 404, not the default."""
        check_service(request, caller)
        owner = domain.parse_owner(kind, entity_id)
        resized = None
        pixels = domain.parse_width(width)
        if pixels and (original := await pictures.metadata(owner, file_name)):
            encoding = conditional.negotiate_encoding(request.headers.get("accept", ""))
            variant = await variants.get_or_create(original, pixels, encoding)
            resized = await pictures.open(variant) if variant else None
        picture = resized or await pictures.get(owner, file_name)
        metadata = picture.metadata
        headers = {"Content-Length": str(metadata.size), "ETag": f'"{metadata.etag}"'}
        return Stream(picture.content, headers=headers, media_type=metadata.media_type)

    @post(
        "/{kind:str}/{entity_id:str}",
        status_code=200,
        security=BEARER,
        responses=WRITE_RESPONSES,
        request_max_body_size=FORM_BYTES,
        opt=PICTURE_LIMIT,
        operation_id="uploadPicture",
        legacy=True,
        summary="Upload a picture",
    )
    async def create(
        self,
        kind: FromPath[str],
        entity_id: FromPath[str],
        caller: Caller,
        pictures: NamedDependency[PictureUseCases],
        data: MultipartBody[Form],
    ) -> Written:
        """Store the uploaded file as a picture. Requires a service token."""
        return await _write((kind, entity_id), caller, pictures, data, replace=False)

    @put(
        "/{kind:str}/{entity_id:str}",
        status_code=200,
        security=BEARER,
        responses=WRITE_RESPONSES,
        request_max_body_size=FORM_BYTES,
        opt=PICTURE_LIMIT,
        operation_id="replacePicture",
        legacy=True,
        summary="Replace a picture",
    )
    async def replace(
        self,
        kind: FromPath[str],
        entity_id: FromPath[str],
        caller: Caller,
        pictures: NamedDependency[PictureUseCases],
        data: MultipartBody[Form],
    ) -> Written:
        """Replace an existing picture. Requires a service token."""
        return await _write((kind, entity_id), caller, pictures, data, replace=True)

    @delete(
        "/{kind:str}/{entity_id:str}/{file_name:str}",
        status_code=200,
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        operation_id="deletePicture",
        legacy=True,
        summary="Delete a picture",
    )
    async def remove(
        self,
        kind: FromPath[str],
        entity_id: FromPath[str],
        file_name: FromPath[str],
        caller: Caller,
        pictures: NamedDependency[PictureUseCases],
    ) -> Confirmation:
        """Delete a picture and its resized copies. Requires a service token."""
        caller.check_service()
        await pictures.delete(domain.parse_owner(kind, entity_id), file_name)
        return Confirmation("deleted")


async def _readable_path(
    request: AnyRequest, access: PosterAccess, hidden_pictures: HiddenPictures, preview: str | None
) -> str:
    """Return the requested picture path, or a nonexistent path if access is denied.

    A hidden picture, or a draft's poster without its token, thus looks exactly like a missing one.
    """
    path = request.scope["path"]
    owner = domain.owner_at(path)
    if owner is None:
        return path
    if await hidden_pictures.hides(owner) or not await access.allows(owner, preview or ""):
        return domain.missing_path(owner)
    return path


async def _read(
    request: AnyRequest,
    path: str,
    pictures: PictureUseCases,
    variants: Variants,
    width: int | None,
    *,
    wide: bool,
) -> Response[Any]:
    conditions = _conditions(request)
    encoding = conditional.negotiate_encoding(request.headers.get("accept", ""))
    if wide:
        width = domain.WIDE_SIZE[0]
        encoding = domain.ImageEncoding.WIDE
    if request.method == HttpMethod.GET and width is None and conditions == RequestConditions():
        stored, is_default = await pictures.get_or_default(path)
        headers = _headers(stored.metadata, ConditionalResult(HTTPStatus.OK), is_default=is_default)
        return Stream(stored.content, headers=headers, media_type=stored.metadata.media_type)
    for _ in range(MAX_READ_ATTEMPTS):
        metadata, is_default = await pictures.find(path)
        if width is not None:
            metadata = await variants.get_or_create(metadata, width, encoding) or metadata
        result = conditional.evaluate(conditions, metadata, is_default=is_default)
        headers = _headers(metadata, result, is_default=is_default)
        if width is not None:
            headers["Vary"] = "Accept"
        if result.span is None and (result.status != HTTPStatus.OK or request.method != "GET"):
            return _without_content(metadata, result, headers)
        opened = await pictures.open(metadata, result.span)
        if opened is not None:
            return Stream(
                opened.content,
                status_code=result.status,
                headers=headers,
                media_type=metadata.media_type,
            )
    raise UnavailableError("the picture is being replaced")


def _without_content(
    metadata: ObjectMetadata, result: ConditionalResult, headers: dict[str, str]
) -> Response[Any]:
    """Build a response without image data: 200 for HEAD, 304 or 416."""
    if result.status == HTTPStatus.NOT_MODIFIED:
        return Response(None, status_code=result.status, headers=headers)
    if result.status == HTTPStatus.OK:
        return Response(b"", headers=headers, media_type=metadata.media_type)
    error_message = f"Range: the picture has {metadata.size} bytes"
    return Response(
        error_message, status_code=result.status, headers=headers, media_type="text/plain"
    )


def _conditions(request: AnyRequest) -> RequestConditions:
    """Extract the conditional headers from a request. Range applies only to GET."""
    headers = request.headers
    return RequestConditions(
        if_none_match=",".join(headers.getall("if-none-match", [])),
        if_modified_since=headers.get("if-modified-since", ""),
        if_range=headers.get("if-range", ""),
        range=headers.get("range", "") if request.method == HttpMethod.GET else "",
    )


async def _write(
    kind_and_id: tuple[str, str],
    caller: Identity,
    pictures: PictureUseCases,
    data: Form,
    *,
    replace: bool,
) -> Written:
    caller.check_service()
    owner = domain.parse_owner(*kind_and_id)
    content = data.file.file
    name = data.file.filename
    return Written(await pictures.write(owner, name, content, replace=replace))  # type: ignore[arg-type]


def _headers(
    metadata: ObjectMetadata, result: ConditionalResult, *, is_default: bool
) -> dict[str, str]:
    headers = {
        "ETag": f'"{metadata.etag}"',
        "Cache-Control": f"public, max-age={DEFAULT_PICTURE_MAX_AGE_SECONDS}"
        if is_default
        else REVALIDATE,
        "Accept-Ranges": "bytes",
        "Content-Security-Policy": "default-src 'none'",
    }
    if utc_now() - metadata.modified > LAST_MODIFIED_MIN_AGE:
        headers["Last-Modified"] = format_datetime(metadata.modified, usegmt=True)
    if result.status == HTTPStatus.OK:
        headers["Content-Length"] = str(metadata.size)
    if result.status == HTTPStatus.REQUESTED_RANGE_NOT_SATISFIABLE:
        headers["Content-Range"] = f"bytes */{metadata.size}"
    if result.span is not None:
        start, end = result.span
        headers["Content-Length"] = str(end - start)
        headers["Content-Range"] = f"bytes {start}-{end - 1}/{metadata.size}"
    return headers
