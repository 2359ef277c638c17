"""The route that the gateway calls before it forwards a request to Keycloak's forms (ADR 93)."""

import html
from http import HTTPStatus
from urllib.parse import parse_qs, parse_qsl, urlsplit

from litestar import MediaType, Response, get
from litestar.di import NamedDependency

from services.contracts.branding import active_branding, first_language
from services.contracts.errors import InvalidError, TooManyRequestsError
from services.kit.http.app import AnyRequest
from services.kit.http.client_address import ClientAddress
from services.users.application.security.credential_changes import CredentialChanges
from services.users.application.security.form_guard import FormGuard
from services.users.application.security.notices import TEXTS
from services.users.http.controllers import CLIENT_ADDRESS

# Browsers send exactly this. Keycloak would decode other charsets differently from this route.
FORM_TYPE = "application/x-www-form-urlencoded"
MAX_FIELDS = 20
PAGE = (
    '<!doctype html><html lang="{language}"><meta charset="utf-8">'
    '<meta name="viewport" content="width=device-width"><meta name="color-scheme" '
    'content="light dark"><title>{site}</title><p>{text}</p></html>'
)


@get("/internal/sign-in-forms", include_in_schema=False, dependencies=CLIENT_ADDRESS)
async def guard_sign_in_form(
    request: AnyRequest,
    form_guard: NamedDependency[FormGuard],
    credential_changes: NamedDependency[CredentialChanges],
    client_address: ClientAddress,
) -> Response[str]:
    """Respond with 200 to admit the forwarded request, or with the page to show instead.

    The gateway has no token, but it forwards no outside request to an internal path.
    """
    uri = urlsplit(request.headers.get("x-forwarded-uri", ""))
    body = await request.body()
    try:
        tab_id = _tab_id(uri.query) if uri.query or body else ""
        await form_guard.check_credentials_unchanged(tab_id)
        if uri.path.endswith("/required-action"):
            # These forms set a new credential, for a user who is already authenticated.
            credential_changes.poller.wake()
        elif body:
            await form_guard.admit(tab_id, _fields(request, body), client_address)
    except InvalidError:
        return _page(request, HTTPStatus.BAD_REQUEST, "form.startAgain")
    except TooManyRequestsError as error:
        return _page(request, HTTPStatus.TOO_MANY_REQUESTS, "form.wait", error.retry_after)
    return Response("")


def _tab_id(query: str) -> str:
    match parse_qs(query, keep_blank_values=True).get("tab_id"):
        # Keycloak also splits a query at semicolons.
        case [tab_id] if ";" not in query:
            return tab_id
    raise InvalidError("tab_id: expected one value", field="tab_id")


def _fields(request: AnyRequest, body: bytes) -> list[tuple[str, str]]:
    """Decode a form, and reject whatever Keycloak could read differently."""
    invalid = InvalidError(f"body: expected {FORM_TYPE}", field="body")
    is_plain = request.headers.getall("content-type", []) == [FORM_TYPE]
    if not is_plain or "content-encoding" in request.headers or b";" in body:
        raise invalid
    try:
        return parse_qsl(
            body.decode("ascii"),
            keep_blank_values=True,
            strict_parsing=True,
            errors="strict",
            max_num_fields=MAX_FIELDS,
        )
    except ValueError as error:
        raise invalid from error


def _page(request: AnyRequest, status: HTTPStatus, key: str, seconds: int = 0) -> Response[str]:
    language = first_language(request.headers.get("accept-language", ""))
    text = html.escape(TEXTS.translate(language, key, seconds=seconds))
    return Response(
        PAGE.format(language=language, site=html.escape(active_branding().name), text=text),
        status_code=status,
        media_type=MediaType.HTML,
        headers={"Retry-After": str(seconds)} if seconds else {},
    )
