"""Decode, guard, call a use case, encode."""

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
from services.kit.http.error_responses import exception_handler, problem
from services.kit.http.multipart import file_limit
from services.kit.http.personal_data import check_service
from services.kit.http.schemas import Confirmation
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import utc_now
from services.media import domain
from services.media.application.pictures import PictureUseCases
from services.media.application.ports import ObjectMetadata
from services.media.application.poster_access import PosterAccess
from services.media.application.variants import Variants
from services.media.http import conditional
from services.media.http.conditional import ConditionalResult, RequestConditions
from services.media.http.schemas import Form, Written

# More than a picture, so that one that is too large is refused by its field.
FORM_BYTES = MAX_PICTURE_BYTES + 1_500_000
PICTURE_LIMIT = file_limit(MAX_PICTURE_BYTES)
# The address stays the same when a picture is replaced, so caches ask again, cheaply, by ETag.
REVALIDATE = "public, no-cache"
DEFAULT_SECONDS = 60
# Dates are exact to a second, in which a picture may be replaced: until then it has an ETag only.
SETTLED = timedelta(seconds=2)
TRIES = 3

# One template per depth: a catch-all would shadow the routes that write.
_SEGMENTS = ("kind", "entity_id", "file_name", "fourth", "fifth", "sixth")
NESTED = ["".join(f"/{{{name}:str}}" for name in _SEGMENTS[:depth]) for depth in range(2, 7)]
READS = (HttpMethod.GET, HttpMethod.HEAD)

AnyRequest = Request[Any, Any, Any]
Width = FromQuery[str | None]


PICTURE = {
    status: ResponseSpec(data_container=bytes, media_type="image/*", generate_examples=False)
    for status in (200, 206)
}
WRITES = documented(400, 401, 403, 404, 413, 503)


class MediaController(Controller):
    """Pictures."""

    path = "/"
    tags = ("pictures",)

    @route(
        "/{path:str}",
        http_method=READS,
        responses=documented(304, 400, 404, 416, 503) | PICTURE,
        summary="A picture, or the default one of its kind",
        description="`path` may have slashes: `users/{id}/{file}`, `events/{id}/{file}`.",
    )
    async def read(
        self,
        request: AnyRequest,
        pictures: NamedDependency[PictureUseCases],
        variants: NamedDependency[Variants],
        poster_access: NamedDependency[PosterAccess],
        width: Width = None,
        preview: FromQuery[str | None] = None,
    ) -> Response[Any]:
        """Return the bytes with their type; a missing picture is a default one."""
        path = await _readable_path(request, poster_access, preview)
        return await _read(request, path, pictures, variants, domain.width(width))

    @route(NESTED, http_method=READS, include_in_schema=False)
    async def get_nested(
        self,
        request: AnyRequest,
        pictures: NamedDependency[PictureUseCases],
        variants: NamedDependency[Variants],
        poster_access: NamedDependency[PosterAccess],
        width: Width = None,
        preview: FromQuery[str | None] = None,
    ) -> Response[Any]:
        """Return what `read` returns for a path with slashes."""
        path = await _readable_path(request, poster_access, preview)
        return await _read(request, path, pictures, variants, domain.width(width))

    @get(
        "/internal/pictures/{kind:str}/{entity_id:str}/{file_name:str}",
        include_in_schema=False,
        security=BEARER,
        exception_handlers={Exception: exception_handler(problem)},
    )
    async def get_internal(
        self,
        request: AnyRequest,
        kind: FromPath[str],
        entity_id: FromPath[str],
        file_name: FromPath[str],
        caller: Caller,
        pictures: NamedDependency[PictureUseCases],
    ) -> Stream:
        """Return a picture itself to another service, never a default one."""
        check_service(request, caller)
        found = await pictures.own(domain.owner(kind, entity_id), file_name)
        stored = found.metadata
        headers = {"Content-Length": str(stored.size), "ETag": f'"{stored.etag}"'}
        return Stream(found.content, headers=headers, media_type=stored.media_type)

    @post(
        "/{kind:str}/{entity_id:str}",
        status_code=200,
        security=BEARER,
        responses=WRITES,
        request_max_body_size=FORM_BYTES,
        opt=PICTURE_LIMIT,
        summary="Store a picture, as a service",
    )
    async def create(
        self,
        kind: FromPath[str],
        entity_id: FromPath[str],
        caller: Caller,
        pictures: NamedDependency[PictureUseCases],
        data: MultipartBody[Form],
    ) -> Written:
        """Store the form's ``file`` for a user or an event, for the service that has these."""
        return await _write((kind, entity_id), caller, pictures, data, replace=False)

    @put(
        "/{kind:str}/{entity_id:str}",
        status_code=200,
        security=BEARER,
        responses=WRITES,
        request_max_body_size=FORM_BYTES,
        opt=PICTURE_LIMIT,
        summary="Replace a picture, as a service",
    )
    async def replace(
        self,
        kind: FromPath[str],
        entity_id: FromPath[str],
        caller: Caller,
        pictures: NamedDependency[PictureUseCases],
        data: MultipartBody[Form],
    ) -> Written:
        """Replace a picture that is there."""
        return await _write((kind, entity_id), caller, pictures, data, replace=True)

    @delete(
        "/{kind:str}/{entity_id:str}/{file_name:str}",
        status_code=200,
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Delete a picture, as a service",
    )
    async def remove(
        self,
        kind: FromPath[str],
        entity_id: FromPath[str],
        file_name: FromPath[str],
        caller: Caller,
        pictures: NamedDependency[PictureUseCases],
    ) -> Confirmation:
        """Delete one picture."""
        caller.check_service()
        await pictures.delete(domain.owner(kind, entity_id), file_name)
        return Confirmation("deleted")


async def _readable_path(request: AnyRequest, access: PosterAccess, preview: str | None) -> str:
    """Return the requested path. A hidden poster is treated exactly like a missing one."""
    path = request.scope["path"]
    return path if await access.allows(path, preview or "") else domain.MISSING_POSTER


async def _read(
    request: AnyRequest, path: str, pictures: PictureUseCases, variants: Variants, width: int | None
) -> Response[Any]:
    conditions = _conditions(request)
    if request.method == HttpMethod.GET and width is None and conditions == RequestConditions():
        stored, is_default = await pictures.whole(path)
        headers = _headers(stored.metadata, ConditionalResult(HTTPStatus.OK), is_default=is_default)
        return Stream(stored.content, headers=headers, media_type=stored.metadata.media_type)
    for _ in range(TRIES):
        found, is_default = await pictures.find(path)
        if width is not None:
            accepted = conditional.negotiate_encoding(request.headers.get("accept", ""))
            found = await variants.get_or_create(found, width, accepted) or found
        verdict = conditional.evaluate(conditions, found, is_default=is_default)
        headers = _headers(found, verdict, is_default=is_default)
        if width is not None:
            headers["Vary"] = "Accept"
        if verdict.span is None and (verdict.status != HTTPStatus.OK or request.method != "GET"):
            return _without_content(found, verdict, headers)
        opened = await pictures.open(found, verdict.span)
        if opened is not None:
            return Stream(
                opened.content,
                status_code=verdict.status,
                headers=headers,
                media_type=found.media_type,
            )
    raise UnavailableError("the picture is being replaced")


def _without_content(
    found: ObjectMetadata, verdict: ConditionalResult, headers: dict[str, str]
) -> Response[Any]:
    """Return the answer to HEAD, of a known picture, or of a part that there is not."""
    if verdict.status == HTTPStatus.NOT_MODIFIED:
        return Response(None, status_code=verdict.status, headers=headers)
    if verdict.status == HTTPStatus.OK:
        return Response(b"", headers=headers, media_type=found.media_type)
    words = f"Range: the picture has {found.size} bytes"
    return Response(words, status_code=verdict.status, headers=headers, media_type="text/plain")


def _conditions(request: AnyRequest) -> RequestConditions:
    """Return the headers that matter; a part is something to get, not to ask about."""
    headers = request.headers
    return RequestConditions(
        if_none_match=",".join(headers.getall("if-none-match", [])),
        if_modified_since=headers.get("if-modified-since", ""),
        if_range=headers.get("if-range", ""),
        range=headers.get("range", "") if request.method == HttpMethod.GET else "",
    )


async def _write(
    place: tuple[str, str],
    caller: Identity,
    pictures: PictureUseCases,
    data: Form,
    *,
    replace: bool,
) -> Written:
    caller.check_service()
    belongs_to = domain.owner(*place)
    content = data.file.file
    name = data.file.filename
    return Written(await pictures.write(belongs_to, name, content, replace=replace))  # type: ignore[arg-type]


def _headers(
    found: ObjectMetadata, verdict: ConditionalResult, *, is_default: bool
) -> dict[str, str]:
    headers = {
        "ETag": f'"{found.etag}"',
        "Cache-Control": f"public, max-age={DEFAULT_SECONDS}" if is_default else REVALIDATE,
        "Accept-Ranges": "bytes",
        "Content-Security-Policy": "default-src 'none'",
    }
    if utc_now() - found.modified > SETTLED:
        headers["Last-Modified"] = format_datetime(found.modified, usegmt=True)
    if verdict.status == HTTPStatus.OK:
        headers["Content-Length"] = str(found.size)
    if verdict.status == HTTPStatus.REQUESTED_RANGE_NOT_SATISFIABLE:
        headers["Content-Range"] = f"bytes */{found.size}"
    if verdict.span is not None:
        start, end = verdict.span
        headers["Content-Length"] = str(end - start)
        headers["Content-Range"] = f"bytes {start}-{end - 1}/{found.size}"
    return headers
