"""Builds a service's Litestar application: callers, errors, health, metrics and API docs."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from http import HTTPStatus
from importlib import metadata
from types import MappingProxyType
from typing import Annotated, Any, Protocol, cast

import msgspec
from litestar import Controller, Litestar, MediaType, Request, Response, get
from litestar._parsers import parse_url_encoded_form_data
from litestar.connection import ASGIConnection
from litestar.di import NamedDependency, Provide
from litestar.enums import RequestEncodingType
from litestar.handlers import BaseRouteHandler, HTTPRouteHandler
from litestar.openapi import OpenAPIConfig
from litestar.openapi.plugins import JsonRenderPlugin
from litestar.openapi.spec import Components, SecurityScheme
from litestar.params import FromPath, HeaderParameter, QueryParameter
from litestar.router import Router
from litestar.routes import HTTPRoute

from services.contracts import idempotency
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    UnauthenticatedError,
    UnavailableError,
)
from services.kit.caching import entity_tags
from services.kit.http import multipart
from services.kit.http.api_docs import openapi, swagger_ui
from services.kit.http.error_responses import ErrorFormat, answer_503_instead, exception_handler
from services.kit.http.validation_messages import invalid_error, shortened
from services.kit.identity.session_check import SessionCheck
from services.kit.identity.verifier import Identity, TokenVerifier, bearer_token
from services.kit.runtime import metrics
from services.kit.runtime.clock import instant_text, utc_now
from services.kit.runtime.health import Health

API_VERSION = metadata.version("eventonight")
JSON_BYTES = 1_000_000
# Lists and objects in one body: a megabyte of empty ones takes 40 MB, and a third of a second.
MAX_BRACKETS = 20_000
MAX_ERROR_LENGTH = 1_000
SAFE_METHODS = frozenset({"GET", "HEAD", "OPTIONS"})
BEARER: list[dict[str, list[str]]] = [{"bearer": []}]
# The `opt` of a route that only reads, but whose response opens something for longer than a token.
REVEALS_CREDENTIAL = MappingProxyType({"reveals_credential": True})
# The `opt` of a route that refuses most callers, and calls `check_session` before its first effect.
DEFERS_SESSION_CHECK = MappingProxyType({"defers_session_check": True})

AnyRequest = Request[Any, Any, Any]
AnyConnection = ASGIConnection[Any, Any, Any, Any]
Caller = NamedDependency[Identity]
Visitor = NamedDependency[Identity | None]
IdempotencyKey = Annotated[str | None, HeaderParameter(name=idempotency.HEADER)]


async def check_caller(connection: AnyConnection, handler: BaseRouteHandler) -> None:
    """Refuse a stranger where a token is needed, before any of the body is read.

    Raises:
        UnauthenticatedError: no token, or not a valid one, or one whose session has ended where
            something would be changed or a credential revealed.
    """
    if isinstance(handler, HTTPRouteHandler) and handler.resolve_security():
        connection.scope["auth"] = await _identity(connection)
        is_due = not handler.http_methods <= SAFE_METHODS or handler.opt.get("reveals_credential")
        if is_due and not handler.opt.get("defers_session_check"):
            await check_session(connection)


async def check_session(connection: AnyConnection) -> None:
    """Check that the verified caller of a request is still signed in; see `SessionCheck`.

    Raises:
        UnauthenticatedError: the session has ended.
    """
    sessions: SessionCheck = connection.app.state.sessions
    await sessions.check(connection.scope["auth"], _bearer(connection))


async def check_names(connection: AnyConnection, handler: BaseRouteHandler) -> None:
    """Refuse a parameter that a route does not have: a misspelt filter would widen its answer.

    It waits for nothing, but a guard that is no coroutine would run in a thread of its own.

    Raises:
        InvalidError: names the parameter.
    """
    asked = set(connection.query_params)
    if not asked:
        return
    known = {
        field.kwarg_definition.name or name
        for name, field in handler.parsed_fn_signature.parameters.items()
        if isinstance(field.kwarg_definition, QueryParameter)
    }
    for name in map(shortened, sorted(asked - known)):
        expected = f"expected one of {', '.join(sorted(known))}" if known else "expected none"
        raise InvalidError(f"{name}: unknown parameter, {expected}", field=name)


async def parse_body(request: AnyRequest) -> None:
    """Read the form of a request, or check its JSON, before the framework reads it."""
    data = request.route_handler.parsed_data_field
    encoding = getattr(data and data.kwarg_definition, "media_type", None)
    if encoding == RequestEncodingType.MULTI_PART:
        await multipart.parse_form(request)
    elif encoding == RequestEncodingType.JSON and data:
        _check_types(await request.body(), data.annotation)
    elif encoding == RequestEncodingType.URL_ENCODED:
        parse_url_encoded_form_data.cache_clear()  # it would keep a thousand bodies


def _check_types(content: bytes, kind: Any) -> None:
    """Refuse JSON that the framework would convert: it takes 0 for false and "1" for 1.

    What it does not take it refuses itself, with whatever else is wrong in the request.

    Raises:
        InvalidError: names the field and what was expected.
    """
    if content.count(b"[") + content.count(b"{") > MAX_BRACKETS:
        raise InvalidError(f"body: expected at most {MAX_BRACKETS} lists and objects", field="body")
    with suppress(msgspec.DecodeError, RecursionError, UnicodeError):
        try:
            msgspec.json.decode(content, type=kind)
        except msgspec.ValidationError as error:
            _convert(content, kind)
            raise invalid_error(error, "body") from error


def _convert(content: bytes, kind: Any) -> None:
    """Read JSON as the framework will.

    Raises:
        msgspec.ValidationError: it will refuse it.
        InvalidError: by words that quote so much of it that its search in them would take minutes.
    """
    try:
        msgspec.convert(msgspec.json.decode(content), kind, strict=False)
    except msgspec.ValidationError as error:
        if len(str(error)) > MAX_ERROR_LENGTH:
            raise invalid_error(error, "body") from error
        raise


def cookie(request: AnyRequest, name: str) -> str | None:
    """Return a cookie's value as it was sent; ours need no quotes.

    The framework would keep a thousand headers, refresh tokens among them, and before Python
    3.11.10 it takes quadratic time to unquote one.
    """
    pairs = ";".join(request.headers.getall("cookie", [])).split(";")
    return dict(pair.strip().partition("=")[::2] for pair in pairs).get(name)


async def hide(_: AnyConnection, __: BaseRouteHandler) -> None:
    """Answer that there is nothing here."""
    raise NotFoundError("no such page")


async def provide_caller(request: AnyRequest) -> Identity:
    """Return who is calling.

    Raises:
        UnauthenticatedError: no token, or not a valid one.
    """
    known: Identity | None = request.scope.get("auth")
    return known or await _identity(request)


async def provide_visitor(request: AnyRequest) -> Identity | None:
    """Return who is calling, or ``None`` for anybody without a valid token.

    While no key is known, a page is shown to the bearer of a token as to anybody; what anybody is
    refused is answered with 503 (`answer_503_instead`), because it may be the caller's.
    """
    try:
        return await provide_caller(request)
    except UnauthenticatedError:
        return None
    except UnavailableError as error:
        answer_503_instead(request, error)
        return None


async def _identity(connection: AnyConnection) -> Identity:
    verifier: TokenVerifier = connection.app.state.verifier
    return await verifier.verify(_bearer(connection))


def _bearer(connection: AnyConnection) -> str:
    named = (value for name, value in connection.scope["headers"] if name == b"authorization")
    token = bearer_token(next(named, b"").decode("latin-1"))
    if not token:
        raise UnauthenticatedError("Authorization: expected 'Bearer <access token>'")
    return token


@get("/health/live", include_in_schema=False, sync_to_thread=False)
def live() -> dict[str, str]:
    """Tell that the process runs."""
    return {"status": "OK"}


@get("/health/ready", include_in_schema=False)
async def ready(request: AnyRequest) -> Response[dict[str, object]]:
    """Tell whether everything the service needs answers, each part by name."""
    health: Health = request.app.state.health
    found = await health.dependencies()
    up = health.state == "OK" and not any(found.values())
    body: dict[str, object] = {
        "status": "unavailable" if health.state == "OK" and not up else health.state,
        "dependencies": {
            name: {"status": "OK"} if error is None else {"status": "unavailable", "error": error}
            for name, error in found.items()
        },
    }
    return Response(body, status_code=HTTPStatus.OK if up else HTTPStatus.SERVICE_UNAVAILABLE)


@get("/health/serving", include_in_schema=False)
async def serving(request: AnyRequest) -> Response[dict[str, str]]:
    """Tell whether requests should come to this process; see ``Health.serving``."""
    up = await request.app.state.health.serving()
    status = HTTPStatus.OK if up else HTTPStatus.SERVICE_UNAVAILABLE
    return Response({"status": "OK" if up else "unavailable"}, status_code=status)


@get("/metrics", include_in_schema=False)
async def prometheus_metrics(request: AnyRequest) -> Response[bytes]:
    """Return the metrics in the format that Prometheus asks for, never through the gateway.

    Dependencies are asked first, as where nobody probes the service nobody else does.
    """
    if "x-forwarded-for" in request.headers:
        raise NotFoundError("no such page")
    health: Health = request.app.state.health
    await health.dependencies()
    content, media_type = metrics.render(request.headers.get("accept", ""))
    return Response(content, headers={"content-type": media_type})


@get("/openapi.json", include_in_schema=False, sync_to_thread=False)
def openapi_document(request: AnyRequest) -> dict[str, Any]:
    """Return the service's OpenAPI 3.1 document, on the paths by which the gateway leads here."""
    prefix = request.headers.get("x-forwarded-prefix", "/")
    if "openapi_document" not in request.app.state:  # it takes 50 ms to make
        request.app.state.openapi_document = openapi.document(request.app)
    return {**request.app.state.openapi_document, "servers": [{"url": prefix}]}


@get(
    "/docs",
    include_in_schema=False,
    media_type=MediaType.HTML,
    response_headers=swagger_ui.PAGE_HEADERS,
    sync_to_thread=False,
)
def docs_page(request: AnyRequest) -> str:
    """Return the page on which people read and try the service's API."""
    info = cast("OpenAPIConfig", request.app.openapi_config)
    # The framework drops a slash at the end from the path; browsers count it.
    root = "../" if request.scope["raw_path"].endswith(b"/") else ""
    return swagger_ui.page(info.title, info.description or "", root)


@get("/docs/{name:str}", include_in_schema=False, sync_to_thread=False)
def docs_asset(request: AnyRequest, name: FromPath[str]) -> Response[bytes]:
    """Return a file of the docs page, compressed where the client can read that."""
    return file_response(request, swagger_ui.asset(name), "no-cache")


class File(Protocol):
    """A file in memory, and the same compressed, by coding; the first one is preferred."""

    @property
    def content(self) -> bytes:
        """What is in it."""

    @property
    def media_type(self) -> str:
        """What it is."""

    @property
    def etag(self) -> str:
        """Another one for other content."""

    @property
    def coded(self) -> Mapping[str, bytes]:
        """The compressed forms."""


def file_response(request: AnyRequest, file: File, cache_control: str) -> Response[bytes]:
    """Return a file, compressed where the client can read that; 304 to who has it already."""
    headers = {"ETag": file.etag, "Cache-Control": cache_control, "Vary": "Accept-Encoding"}
    if entity_tags.matches(file.etag, request.headers.getall("if-none-match", [])):
        return Response(b"", status_code=HTTPStatus.NOT_MODIFIED, headers=headers)
    accepted = request.headers.get("accept-encoding", "")
    coding = next((one for one in file.coded if one in accepted), None)
    if coding is not None:
        headers["Content-Encoding"] = coding
    content = file.coded[coding] if coding else file.content
    return Response(content, media_type=file.media_type, headers=headers)


# What an orchestrator asks every service.
PROBES = (live, ready, serving, prometheus_metrics)
OWN_ROUTES = (*PROBES, openapi_document, docs_page, docs_asset)
CALLERS = {"caller": Provide(provide_caller), "visitor": Provide(provide_visitor)}


def _health_route(service: str, api: "Api") -> Any:
    @get("/health", summary="Whether the service is alive", tags=["health"], sync_to_thread=False)
    def health() -> dict[str, str]:
        """Answers as long as the process runs; `/health/ready` also asks its dependencies."""
        body = {"status": api.status}
        if api.signs_health:
            body |= {"service": service, "timestamp": instant_text(utc_now())}
        return body

    return health


@dataclass(frozen=True, kw_only=True)
class Api:
    """What a context declares of its HTTP side.

    Args:
        summary: what it does, for its docs page.
        routes: its controllers; more exact paths win over placeholders.
        error_format: the body of every error.
        parameters: what its document tells of parameters, by their names on the wire.
        status: what ``GET /health`` answers, as the contract has it.
        signs_health: whether that answer has the service's name and the time.
    """

    summary: str
    routes: Sequence[type[Controller] | Router | Any]
    error_format: ErrorFormat
    parameters: openapi.Parameters
    status: str = "OK"
    signs_health: bool = False


def build_app(
    service: str,
    api: Api,
    *,
    verifier: TokenVerifier,
    sessions: SessionCheck,
    health: Health,
    dependencies: Mapping[str, object],
) -> Litestar:
    """Return a service's application.

    Args:
        service: the service's name.
        api: what its context declares.
        verifier: checks callers' tokens.
        sessions: checks whether callers who change something are still signed in.
        health: its readiness.
        dependencies: values that handlers ask for by name.
    """
    app = Litestar(
        route_handlers=[*OWN_ROUTES, _health_route(service, api), *api.routes],
        dependencies={**CALLERS, **{name: provided(one) for name, one in dependencies.items()}},
        guards=[check_caller],
        before_request=parse_body,
        exception_handlers={Exception: exception_handler(api.error_format)},
        openapi_config=_openapi_config(service, api.summary),
        request_max_body_size=JSON_BYTES,
        logging_config=None,
    )
    _spare(app)
    app.state.verifier = verifier
    app.state.sessions = sessions
    app.state.health = health
    app.state.error_format = api.error_format
    app.state.parameters = api.parameters
    return app


def _openapi_config(service: str, summary: str) -> OpenAPIConfig:
    scheme = SecurityScheme(type="http", scheme="bearer", bearer_format="JWT")
    return OpenAPIConfig(
        title=f"EvenToNight {service}",
        version=API_VERSION,
        description=summary,
        components=[Components(security_schemes={"bearer": scheme})],
        # The framework's own page loads its scripts from elsewhere; ours is /docs.
        render_plugins=[JsonRenderPlugin()],
        openapi_router=Router("/schema", route_handlers=[], guards=[hide], include_in_schema=False),
    )


def _spare(app: Litestar) -> None:
    """Leave out what the framework does for each request and nobody here needs.

    It resolves each of a handler's dependencies in a task of its own in a task group, which costs
    more than all of ours together: but for the caller they are values that are there. And it gives
    each guard a copy of the handler, in case that one changes it.
    """
    for route in app.routes:
        if isinstance(route, HTTPRoute):
            for handler, model in route.route_handler_map.values():
                model.dependency_batches = [
                    {one} for batch in model.dependency_batches for one in batch
                ]
                if hasattr(handler, "__dict__"):  # those of several methods take no attributes
                    known = model.expected_query_params
                    single = {one.field_alias for one in known if not one.is_sequence}
                    vars(handler)["authorize_connection"] = partial(_authorize, handler, single)


async def _authorize(
    handler: HTTPRouteHandler, single: set[str], connection: AnyConnection
) -> None:
    for guard in handler.resolve_guards():
        await guard(connection, handler)  # type: ignore[misc]
    if b"&" in connection.scope["query_string"]:
        _check_repetitions(connection, single)


def _check_repetitions(connection: AnyConnection, single: set[str]) -> None:
    """Refuse two values for a parameter that takes one: the framework would drop a filter."""
    given = connection.query_params
    for name in single.intersection(given):
        if len(set(given.getall(name))) > 1:
            raise InvalidError(f"{name}: expected one value, got several", field=name)


def provided(value: object) -> Provide:
    """Return what gives handlers a value that is there."""
    return Provide(lambda: value, sync_to_thread=False)
