"""Builds a service's Litestar application: authentication, errors, probes and API docs."""

from collections.abc import Container, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from http import HTTPStatus
from importlib import metadata
from types import MappingProxyType
from typing import Annotated, Any, Protocol, cast

import msgspec
from litestar import Litestar, MediaType, Request, Response, get
from litestar._parsers import parse_url_encoded_form_data
from litestar.connection import ASGIConnection
from litestar.datastructures import State
from litestar.di import NamedDependency, Provide
from litestar.enums import RequestEncodingType
from litestar.handlers import BaseRouteHandler, HTTPRouteHandler
from litestar.openapi import OpenAPIConfig
from litestar.openapi.plugins import JsonRenderPlugin
from litestar.openapi.spec import Components, SecurityScheme
from litestar.params import FromPath, HeaderParameter, QueryParameter
from litestar.router import Router
from litestar.types import ControllerRouterHandler

from services.contracts import idempotency
from services.contracts.api_keys import is_api_key
from services.contracts.branding import active_branding
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    UnauthenticatedError,
    UnavailableError,
)
from services.contracts.roles import ORGANIZATION
from services.contracts.security import STEP_UP_HEADER
from services.kit.caching import etags
from services.kit.http import download_links, multipart, teams
from services.kit.http.api_docs import openapi, swagger_ui
from services.kit.http.api_docs.json_schema import StructSchemas, Variants
from services.kit.http.error_responses import (
    ErrorFormat,
    api_exception_handler,
    mark_auth_unavailable,
    remember_caller,
)
from services.kit.http.validation_messages import invalid_error, shortened
from services.kit.identity.session_check import ALIVE_SECONDS, FRESH_SECONDS, SessionCheck
from services.kit.identity.verifier import Identity, TokenVerifier, bearer_token
from services.kit.runtime import metrics, sandboxing
from services.kit.runtime.clock import instant_text, utc_now
from services.kit.runtime.health import Health
from services.kit.storage.ports import Restrictions

API_VERSION = metadata.version("eventonight")
JSON_BYTES = 1_000_000
# Limits the arrays and objects in a JSON body. Decoding 1 MB of empty ones takes 40 MB and 0.3 s.
MAX_BRACKETS = 20_000
MAX_ERROR_LENGTH = 1_000
SAFE_METHODS = frozenset({"GET", "HEAD", "OPTIONS"})
RAW_STEP_UP_HEADER = STEP_UP_HEADER.lower().encode()
BEARER: list[dict[str, list[str]]] = [{"bearer": []}]
# Route option: a frequent request that shows no other user's private data and no money figures.
# The last check of its login session may be a minute old, which saves Keycloak requests.
LOW_RISK = MappingProxyType({"is_low_risk": True})
# Route option: a public route that shows a member's private data to that member.
SHOWS_PRIVATE_DATA = MappingProxyType({"shows_private_data": True})
# Route option: the handler calls `check_session` itself, just before its first side effect.
DEFERS_SESSION_CHECK = MappingProxyType({"defers_session_check": True})
# Route option: a suspended account may call this route although it modifies data.
ALLOWS_SUSPENDED = MappingProxyType({"allows_suspended": True})
# Route option: a suspended account may not call this route although it only reads.
DENIES_SUSPENDED = MappingProxyType({"denies_suspended": True})
# Route option: a guest buyer's token is accepted too. See `GuestAuthenticator`.
OPEN_TO_GUESTS = MappingProxyType({"is_open_to_guests": True})
# Route option: a guest buyer's locked link may call this route although it is not a GET.
ALLOWS_LOCKED_LINK = MappingProxyType({"allows_locked_link": True})

AnyRequest = Request[Any, Any, Any]
AnyConnection = ASGIConnection[Any, Any, Any, Any]
Caller = NamedDependency[Identity]
Visitor = NamedDependency[Identity | None]
IdempotencyKey = Annotated[str | None, HeaderParameter(name=idempotency.HEADER)]


class GuestAuthenticator(Protocol):
    """The dependency `guest_authenticator`, which routes with `OPEN_TO_GUESTS` need (ADR 101)."""

    async def authenticate(self, token: str, *, is_read: bool) -> Identity | None:
        """Return the guest buyer's identity, or None if the token is not a guest buyer's.

        Raises:
            UnauthenticatedError: The token has expired or was revoked.
            ForbiddenError: The token can only read, and the request does not.
        """
        ...


async def check_caller(connection: AnyConnection, handler: BaseRouteHandler) -> None:
    """Authenticate requests to secured routes before the body is read (a Litestar guard).

    The token's Keycloak session must be active. A public route that is open to teams needs a token
    if the caller acts for an organization, and checks an API key if there is one.

    Raises:
        UnauthenticatedError: The token is missing or invalid, or the session has ended.
        ForbiddenError: The caller may not call this route for the requested organization, or is
            suspended.
        UnavailableError: The token signing keys or the membership cannot be fetched.
        TooManyRequestsError: An API key has exceeded its rate limit.
    """
    if isinstance(handler, HTTPRouteHandler) and (
        handler.resolve_security()
        or (
            teams.OPTION in handler.opt
            and (teams.requested_organization(connection) or _has_api_key(connection))
        )
    ):
        if download_links.is_link(connection):
            await _check_link(connection, handler)
            return
        if _has_api_key(connection):
            connection.scope["auth"] = await teams.authorize_key(connection, _bearer(connection))
            _check_suspension(connection, handler)
            return
        if handler.opt.get("is_open_to_guests") and (guest := await _guest(connection)):
            remember_caller(connection.scope, guest)
            connection.scope["auth"] = guest
            return
        caller = await _identity(connection)
        connection.scope["auth"] = await teams.authorize_member(
            connection, caller, teams.requested_organization(connection)
        )
        _check_suspension(connection, handler)
        if not handler.opt.get("defers_session_check"):
            await check_session(connection)


async def _check_link(connection: AnyConnection, handler: HTTPRouteHandler) -> None:
    """Authenticate a download link. The membership, a suspension and the state are read again."""
    links: download_links.DownloadLinks = await dependency(connection, "download_links")
    grant = links.verify(connection)
    remember_caller(connection.scope, grant.caller)
    connection.scope["auth"] = await teams.authorize_member(
        connection, grant.caller, grant.organization_id
    )
    _check_suspension(connection, handler)
    if await handler.opt[download_links.OPTION].read_state(connection) != grant.state:
        raise download_links.invalid_link_error()


async def _issue_link(request: AnyRequest) -> Response[Any]:
    links: download_links.DownloadLinks = await dependency(request, "download_links")
    caller: Identity = request.scope["auth"]
    caller.check_not_api_key("create a download link: request the file itself")
    _check_query(request)
    if caller.actor_id is None:
        return await links.issue(request, caller, None)
    return await links.issue(request, await _identity(request), caller.user_id)


def _check_query(request: AnyRequest) -> None:
    """Check the query's types and maximum lengths. Litestar does so only if the handler runs."""
    for field in request.route_handler.parsed_fn_signature.parameters.values():
        parameter = field.kwarg_definition
        if not isinstance(parameter, QueryParameter) or field.is_non_string_sequence:
            continue
        name = parameter.name or field.name
        if (text := request.query_params.get(name)) is None:
            continue
        try:
            msgspec.convert(text, field.annotation, strict=False)
            msgspec.convert(text, Annotated[str, msgspec.Meta(max_length=parameter.max_length)])
        except msgspec.ValidationError as error:
            raise invalid_error(error, name) from error


async def dependency(connection: AnyConnection, name: str) -> Any:
    """Return one of the service's dependencies in a guard or hook, where Litestar injects none."""
    return await connection.route_handler.resolve_dependencies()[name]()


async def _guest(connection: AnyConnection) -> Identity | None:
    guests: GuestAuthenticator = await dependency(connection, "guest_authenticator")
    is_read = connection.scope.get("method") in SAFE_METHODS
    is_read |= "allows_locked_link" in connection.route_handler.opt
    return await guests.authenticate(_bearer(connection), is_read=is_read)


def _check_suspension(connection: AnyConnection, handler: HTTPRouteHandler) -> None:
    """Deny a suspended account's writes, exports and API keys, and all its work for a team."""
    # The media service has no copy of the restrictions, and accepts writes only from services.
    restrictions: Restrictions | None = connection.app.state.get("restrictions")
    if restrictions is None:
        return
    caller: Identity = connection.scope["auth"]
    restrictions.active.check_not_suspended(caller.actor_id)
    is_read = handler.http_methods <= SAFE_METHODS and not handler.opt.get("denies_suspended")
    if caller.api_key_id or not (is_read or handler.opt.get("allows_suspended")):
        restrictions.active.check_not_suspended(caller.user_id)
    if caller.user_id in restrictions.active.suspended_users:
        connection.scope["auth"] = msgspec.structs.replace(caller, is_suspended=True)


async def staff_only(connection: AnyConnection, handler: BaseRouteHandler) -> None:
    """Admit administrators, and support agents if the route is open to them (a Litestar guard).

    The route must declare ``security=BEARER``.

    Raises:
        ForbiddenError: The caller lacks the role, has no second factor, or is suspended.
    """
    caller: Identity = connection.scope["auth"]
    caller.check_administrator(or_support=bool(handler.opt.get("is_open_to_support")))
    if restrictions := connection.app.state.get("restrictions"):
        restrictions.active.check_not_suspended(caller.user_id)


async def check_session(connection: AnyConnection) -> None:
    """Check that the authenticated caller's Keycloak session is still active.

    Raises:
        UnauthenticatedError: The session has ended.
    """
    sessions: SessionCheck = connection.app.state.sessions
    is_low_risk = connection.route_handler.opt.get("is_low_risk")
    max_age = ALIVE_SECONDS if is_low_risk else FRESH_SECONDS
    await sessions.check(connection.scope["auth"], _bearer(connection), max_age)


async def reject_unknown_parameters(connection: AnyConnection, handler: BaseRouteHandler) -> None:
    """Reject undeclared query parameters, so that a misspelled filter is not silently ignored.

    This guard is async because Litestar runs synchronous guards in a thread.

    Raises:
        InvalidError: The query has an unknown parameter.
    """
    received = set(connection.query_params)
    if not received:
        return
    if download_links.is_link(connection):
        received.remove(download_links.PARAMETER)
    declared = {
        field.kwarg_definition.name or name
        for name, field in handler.parsed_fn_signature.parameters.items()
        if isinstance(field.kwarg_definition, QueryParameter)
    }
    for name in map(shortened, sorted(received - declared)):
        expected = f"expected one of {', '.join(sorted(declared))}" if declared else "expected none"
        raise InvalidError(f"{name}: unknown parameter, {expected}", field=name)


async def _before_request(request: AnyRequest) -> Response[Any] | None:
    """Validate the query and body, and return a download link if the caller prefers one.

    Runs after all guards, so that 401 and 403 precede 400.
    """
    # Only media downloads combine methods (GET and HEAD). They tolerate repeated parameters.
    if len(request.route_handler.http_methods) == 1:
        _reject_conflicting_parameters(request)
    await parse_body(request)
    return await _issue_link(request) if download_links.wants_link(request) else None


def _reject_conflicting_parameters(request: AnyRequest) -> None:
    """Reject different values for a single-valued query parameter, as Litestar would drop one."""
    if b"&" not in request.scope["query_string"]:
        return
    query = request.query_params
    for name in _single_valued_parameters(request.route_handler).intersection(query):
        if len(set(query.getall(name))) > 1:
            raise InvalidError(f"{name}: expected one value, got several", field=name)


@cache
def _single_valued_parameters(handler: HTTPRouteHandler) -> frozenset[str]:
    """Return the names of the non-list query parameters of a handler and its dependencies."""
    providers = handler.resolve_dependencies()
    fields = list(handler.parsed_fn_signature.parameters.values())
    names = set()
    while fields:
        field = fields.pop()
        if field.name in providers:
            fields.extend(providers[field.name].parsed_fn_signature.parameters.values())
        elif (
            isinstance(field.kwarg_definition, QueryParameter) and not field.is_non_string_sequence
        ):
            names.add(field.kwarg_definition.name or field.name)
    return frozenset(names)


async def parse_body(request: AnyRequest) -> None:
    """Parse a multipart body, or validate a JSON body, before Litestar reads the request."""
    data = request.route_handler.parsed_data_field
    encoding = getattr(data and data.kwarg_definition, "media_type", None)
    if encoding == RequestEncodingType.MULTI_PART:
        await multipart.parse_form(request)
    elif encoding == RequestEncodingType.JSON and data:
        dependencies = request.route_handler.resolve_dependencies()
        _check_types(await request.body(), data.annotation, dependencies)
    elif encoding == RequestEncodingType.URL_ENCODED:
        # Litestar caches 1,024 form bodies of any size, which lets a client exhaust memory.
        parse_url_encoded_form_data.cache_clear()


def _check_types(content: bytes, body_type: Any, dependency_names: Container[str]) -> None:
    """Reject JSON values that Litestar would coerce, such as 0 for false or "1" for 1.

    Other errors are left to Litestar, which reports all invalid fields together.

    Raises:
        InvalidError: A value has the wrong type, or the body has too many arrays and objects.
    """
    if content.count(b"[") + content.count(b"{") > MAX_BRACKETS:
        raise InvalidError(f"body: expected at most {MAX_BRACKETS} lists and objects", field="body")
    with suppress(msgspec.DecodeError, RecursionError, UnicodeError):
        try:
            msgspec.json.decode(content, type=body_type)
        except msgspec.ValidationError as error:
            _decode_lax(content, body_type, dependency_names)
            raise invalid_error(error, "body") from error


def _decode_lax(content: bytes, body_type: Any, dependency_names: Container[str]) -> None:
    """Decode JSON with Litestar's lax rules, to find out whether Litestar would accept it.

    Raises:
        msgspec.ValidationError: Litestar would reject the body.
        InvalidError: Litestar would take minutes to parse the long error message, or would respond
            with 500 because the invalid field has the name of a dependency.
    """
    try:
        msgspec.convert(msgspec.json.decode(content), body_type, strict=False)
    except msgspec.ValidationError as error:
        invalid = invalid_error(error, "body")
        if len(str(error)) > MAX_ERROR_LENGTH or invalid.field in dependency_names:
            raise invalid from error
        raise


def cookie(request: AnyRequest, name: str) -> str | None:
    """Return a cookie's raw value, without unquoting it.

    Litestar's parser is avoided because it caches 1,024 headers, including refresh tokens. Before
    Python 3.11.10, its unquoting also takes quadratic time.
    """
    pairs = ";".join(request.headers.getall("cookie", [])).split(";")
    return dict(pair.strip().partition("=")[::2] for pair in pairs).get(name)


async def _not_found(_: AnyConnection, __: BaseRouteHandler) -> None:
    """Respond with 404. This guard disables Litestar's built-in schema routes."""
    raise NotFoundError("no such page")


async def provide_caller(request: AnyRequest) -> Identity:
    """Return the authenticated caller's identity.

    Raises:
        UnauthenticatedError: The token is missing or invalid.
        UnavailableError: The token signing keys cannot be fetched from Keycloak.
    """
    identity: Identity | None = request.scope.get("auth")
    return identity or await _identity(request)


async def provide_visitor(request: AnyRequest) -> Identity | None:
    """Return the caller's identity, or ``None`` if the request has no valid token.

    An organization sees its drafts and sales figures on public routes, so its session must be
    active. Members cause no Keycloak request, unless the route has `SHOWS_PRIVATE_DATA`.

    If the signing keys are unavailable, the caller is treated as anonymous. A resulting 401, 403 or
    404 becomes a 503, because the token might have granted access.
    """
    try:
        caller = await provide_caller(request)
        if ORGANIZATION in caller.roles or request.route_handler.opt.get("shows_private_data"):
            await request.app.state.sessions.check(caller, _bearer(request))
    except UnauthenticatedError:
        return None
    except UnavailableError as error:
        mark_auth_unavailable(request, error)
        return None
    return caller


async def _identity(connection: AnyConnection) -> Identity:
    verifier: TokenVerifier = connection.app.state.verifier
    caller = await verifier.verify(_bearer(connection))
    remember_caller(connection.scope, caller)
    step_up_token = _header(connection, RAW_STEP_UP_HEADER)
    return await verifier.with_step_up(caller, step_up_token) if step_up_token else caller


def _header(connection: AnyConnection, raw_name: bytes) -> str:
    values = (value for name, value in connection.scope["headers"] if name == raw_name)
    return next(values, b"").decode("latin-1")


def _has_api_key(connection: AnyConnection) -> bool:
    return is_api_key(bearer_token(_header(connection, b"authorization")))


def _bearer(connection: AnyConnection) -> str:
    token = bearer_token(_header(connection, b"authorization"))
    if not token:
        raise UnauthenticatedError("Authorization: expected 'Bearer <access token>'")
    return token


@get("/health/live", include_in_schema=False, sync_to_thread=False)
def live() -> dict[str, str]:
    """Report that the process is running (the liveness probe)."""
    return {"status": "OK"}


@get("/health/ready", include_in_schema=False)
async def ready(request: AnyRequest) -> Response[dict[str, object]]:
    """Report the status of each dependency. Respond with 503 if any is unavailable."""
    health: Health = request.app.state.health
    errors = await health.dependencies()
    up = health.state == "OK" and not any(errors.values())
    body: dict[str, object] = {
        "status": "unavailable" if health.state == "OK" and not up else health.state,
        "dependencies": {
            name: {"status": "OK"} if error is None else {"status": "unavailable", "error": error}
            for name, error in errors.items()
        },
    }
    return Response(body, status_code=HTTPStatus.OK if up else HTTPStatus.SERVICE_UNAVAILABLE)


@get("/health/serving", include_in_schema=False)
async def serving(request: AnyRequest) -> Response[dict[str, str]]:
    """Report whether this service instance should receive traffic. See `Health.serving`."""
    up = await request.app.state.health.serving()
    status = HTTPStatus.OK if up else HTTPStatus.SERVICE_UNAVAILABLE
    return Response({"status": "OK" if up else "unavailable"}, status_code=status)


@get("/metrics", include_in_schema=False)
async def prometheus_metrics(request: AnyRequest) -> Response[bytes]:
    """Return the Prometheus metrics, or 404 if the request came through the gateway.

    Runs the health checks first, so that the dependency metrics are current even without probes.
    """
    if "x-forwarded-for" in request.headers:
        raise NotFoundError("no such page")
    health: Health = request.app.state.health
    await health.dependencies()
    content, media_type = metrics.render(request.headers.get("accept", ""))
    return Response(content, headers={"content-type": media_type})


@get("/openapi.json", include_in_schema=False, sync_to_thread=False)
def openapi_document(request: AnyRequest) -> dict[str, Any]:
    """Return the OpenAPI document, with the gateway's path prefix as the server URL."""
    prefix = request.headers.get("x-forwarded-prefix", "/")
    if "openapi_document" not in request.app.state:  # Building the document takes 50 ms.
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
    """Return the Swagger UI page."""
    info = cast("OpenAPIConfig", request.app.openapi_config)
    # Litestar strips a trailing slash, but the slash changes how browsers resolve relative URLs.
    root = "../" if request.scope["raw_path"].endswith(b"/") else ""
    return swagger_ui.page(info.title, info.description or "", root)


@get("/docs/{name:str}", include_in_schema=False, sync_to_thread=False)
def docs_asset(request: AnyRequest, name: FromPath[str]) -> Response[bytes]:
    """Return a static file of the Swagger UI page."""
    return file_response(request, swagger_ui.asset(name), "no-cache")


class File(Protocol):
    """An in-memory static file with precompressed variants."""

    @property
    def content(self) -> bytes:
        """The uncompressed content."""

    @property
    def media_type(self) -> str:
        """The value of the Content-Type header."""

    @property
    def etag(self) -> str:
        """The quoted ETag, which changes with the content."""

    @property
    def coded(self) -> Mapping[str, bytes]:
        """The compressed content by content encoding, in order of preference."""


def file_response(request: AnyRequest, file: File, cache_control: str) -> Response[bytes]:
    """Respond with a file, compressed if the client accepts that, or 304 if the ETag matches."""
    headers = {"ETag": file.etag, "Cache-Control": cache_control, "Vary": "Accept-Encoding"}
    if etags.matches(file.etag, request.headers.getall("if-none-match", [])):
        return Response(b"", status_code=HTTPStatus.NOT_MODIFIED, headers=headers)
    accepted = request.headers.get("accept-encoding", "")
    coding = next((name for name in file.coded if name in accepted), None)
    if coding is not None:
        headers["Content-Encoding"] = coding
    content = file.coded[coding] if coding else file.content
    return Response(content, media_type=file.media_type, headers=headers)


# The health and metrics routes that Kubernetes and Prometheus call.
PROBES = (live, ready, serving, prometheus_metrics)
COMMON_ROUTES = (*PROBES, openapi_document, docs_page, docs_asset)
CALLERS = {"caller": Provide(provide_caller), "visitor": Provide(provide_visitor)}


def _health_route(service: str, api: "Api") -> HTTPRouteHandler:
    @get(
        "/health",
        legacy=True,
        operation_id="getHealth",
        summary="Check service health",
        tags=["health"],
        sync_to_thread=False,
    )
    def health() -> dict[str, str]:
        """Succeeds while the service is running. `/health/ready` also checks its dependencies."""
        body = {"status": api.status}
        if api.detailed_health:
            body |= {"service": service, "timestamp": instant_text(utc_now())}
        return body

    return health


@dataclass(frozen=True, kw_only=True)
class Api:
    """The definition of a service's HTTP API.

    Args:
        summary: Description of the service for the OpenAPI document.
        routes: Controllers, routers and handlers. Literal paths take precedence over parameters.
        legacy_error_format: Builds the error responses of routes with ``legacy=True``.
        parameters: OpenAPI descriptions of parameters, by their names in the API.
        variants: The response types whose fields depend on their ``type`` field.
        status: The ``status`` value that ``GET /health`` returns.
        detailed_health: Whether ``GET /health`` also returns the service name and a timestamp.
    """

    summary: str
    routes: Sequence[ControllerRouterHandler]
    legacy_error_format: ErrorFormat
    parameters: openapi.Parameters
    variants: Sequence[Variants] = ()
    status: str = "OK"
    detailed_health: bool = False


class _SandboxAwareState(State):
    """The application's state. In a sandbox, it returns the sandbox's objects (ADR 106)."""

    __slots__ = ()

    def __getitem__(self, key: str) -> Any:
        sandbox = sandboxing.current.get()
        return sandbox.state[key] if sandbox and key in sandbox.state else super().__getitem__(key)

    def __getattr__(self, key: str) -> Any:
        sandbox = sandboxing.current.get()
        return sandbox.state[key] if sandbox and key in sandbox.state else super().__getattr__(key)


def _provided(name: str, dependencies: Mapping[str, object]) -> Provide:
    """Provide one of the service's objects or, in a sandbox, its counterpart."""

    def provide() -> object:
        sandbox = sandboxing.current.get()
        return (sandbox.dependencies if sandbox else dependencies)[name]

    return Provide(provide, sync_to_thread=False)


def build_app(
    service: str,
    api: Api,
    *,
    verifier: TokenVerifier,
    sessions: SessionCheck,
    health: Health,
    dependencies: Mapping[str, object],
) -> Litestar:
    """Build a service's Litestar application.

    Args:
        service: Service name.
        api: The service's routes and error format.
        verifier: Verifies access tokens.
        sessions: Checks that callers are still signed in.
        health: The service's health checks.
        dependencies: Objects injected into route handlers, by argument name.
    """
    app = Litestar(
        route_handlers=[*COMMON_ROUTES, _health_route(service, api), *api.routes],
        dependencies={**CALLERS, **{name: _provided(name, dependencies) for name in dependencies}},
        state=_SandboxAwareState({"verifier": verifier, "sessions": sessions}),
        guards=[check_caller],
        before_request=_before_request,
        exception_handlers={Exception: api_exception_handler(api.legacy_error_format)},
        plugins=[StructSchemas(api.variants)],
        openapi_config=_openapi_config(service, api.summary),
        request_max_body_size=JSON_BYTES,
        logging_config=None,
    )
    app.state.health = health
    app.state.legacy_error_format = api.legacy_error_format
    app.state.parameters = api.parameters
    return app


def _openapi_config(service: str, summary: str) -> OpenAPIConfig:
    scheme = SecurityScheme(type="http", scheme="bearer", bearer_format="JWT")
    return OpenAPIConfig(
        title=f"{active_branding().name} {service}",
        version=API_VERSION,
        description=summary,
        use_handler_docstrings=True,
        components=[Components(security_schemes={"bearer": scheme})],
        # Litestar's own docs pages load scripts from a CDN, so /docs replaces them.
        render_plugins=[JsonRenderPlugin()],
        openapi_router=Router(
            "/schema", route_handlers=[], guards=[_not_found], include_in_schema=False
        ),
    )


def provided(value: object) -> Provide:
    """Wrap an existing object as a Litestar dependency."""
    return Provide(lambda: value, sync_to_thread=False)
