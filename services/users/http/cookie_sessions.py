"""Browser sessions, which store the refresh token in an HttpOnly cookie (ADR 32).

To prevent cross-site request forgery, the Origin header must match the requested host.
"""

import re
from contextlib import suppress
from typing import Final
from urllib.parse import urlsplit

from litestar import Controller, Response, delete, post, put
from litestar.datastructures import Cookie
from litestar.di import NamedDependency
from litestar.handlers import BaseRouteHandler
from litestar.params import JSONBody

from services.contracts.errors import (
    ForbiddenError,
    InvalidError,
    UnauthenticatedError,
    UnavailableError,
)
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import AnyConnection, AnyRequest, cookie
from services.kit.http.error_responses import exception_handler, problem
from services.users.application.invitations import InvitationUseCases
from services.users.application.models import Device, Tokens
from services.users.application.profiles import ProfileUseCases
from services.users.application.security.step_up import StepUp
from services.users.application.sign_in import SignInUseCases
from services.users.domain import User
from services.users.http.authentication import DEVICE, parse_registration
from services.users.http.schemas import (
    AuthorizationCode,
    AuthorizationRequest,
    AuthorizationView,
    BrowserRegistrationRequest,
    LoginRequest,
    SessionView,
    session_view,
)

COOKIE: Final = "eventonight_session"
VERIFIER_COOKIE: Final = "eventonight_authorization"
# Keycloak ends an unfinished sign-in after this time.
AUTHORIZATION_SECONDS: Final = 1_800
_PREFIX = re.compile(r"(/[a-z]+)*")


def check_same_origin(connection: AnyConnection, _: BaseRouteHandler) -> None:
    """Reject cross-origin requests, including those from sibling subdomains.

    Raises:
        ForbiddenError: the Origin header is missing or does not match the Host header.
    """
    origin = urlsplit(connection.headers.get("origin", ""))
    if not origin.netloc or origin.netloc != connection.headers.get("host"):
        raise ForbiddenError("Origin: must match this host")


def _cookie(request: AnyRequest, token: str, *, seconds: int, name: str = COOKIE) -> Cookie:
    """Build a cookie that is scoped to the session routes under the gateway's path prefix."""
    prefix = request.headers.get("x-forwarded-prefix", "")
    return Cookie(
        name,
        value=token,
        path=f"{prefix if _PREFIX.fullmatch(prefix) else ''}/session",
        max_age=seconds,
        httponly=True,
        samesite="strict",
        secure=request.headers.get("origin", "").startswith("https:"),
    )


def _clear_cookie_on_outage(request: AnyRequest, error: Exception) -> Response[object]:
    """Return the error for a failed sign-out, and still clear the login cookie.

    Otherwise, the next person on a shared browser would be signed in.
    """
    response = exception_handler(problem)(request, error)
    response.set_cookie(_cookie(request, "", seconds=0))
    return response


class BrowserSessionController(Controller):
    """Cookie-based authentication routes for the web app."""

    path = "/session"
    tags = ("sessions",)
    dependencies = DEVICE
    guards = (check_same_origin,)

    @post(
        "/",
        status_code=200,
        responses=documented(
            400,
            404,
            429,
            503,
            codes={
                401: ["deletion-scheduled", "otp-required", "passkey-required"],
                403: ["required-action"],
            },
        ),
        operation_id="createBrowserSession",
        summary="Create a browser session",
    )
    async def create(
        self,
        request: AnyRequest,
        data: JSONBody[LoginRequest],
        profiles: NamedDependency[ProfileUseCases],
        sign_in: NamedDependency[SignInUseCases],
        step_up: NamedDependency[StepUp],
        device: NamedDependency[Device],
    ) -> Response[SessionView]:
        """Sign in and return the user and an access token. The refresh token is a cookie."""
        user, tokens = await sign_in.login(data.username, data.password, device, data.otp)
        await sign_in.replace_session(cookie(request, COOKIE) or "", tokens)
        tokens = await step_up.restrict_sign_in(user, tokens)
        return _with_cookie(request, profiles, user, tokens)

    @post(
        "/authorization",
        status_code=200,
        responses=documented(400, 403),
        operation_id="startAuthorization",
        summary="Start a sign-in on Keycloak's page",
    )
    async def start_authorization(
        self,
        request: AnyRequest,
        data: JSONBody[AuthorizationRequest],
        sign_in: NamedDependency[SignInUseCases],
    ) -> Response[AuthorizationView]:
        """Return the page that accepts passkeys and recovery codes, and adds second factors.

        The page always asks for all credentials. It returns to `/authorization#code=...`.
        """
        url, verifier = sign_in.start_authorization(data.language, data.username, data.add)
        pending = _cookie(request, verifier, seconds=AUTHORIZATION_SECONDS, name=VERIFIER_COOKIE)
        return Response(AuthorizationView(url), cookies=[pending])

    @put(
        "/authorization",
        responses=documented(400, 401, 403, 404, 503),
        operation_id="completeAuthorization",
        summary="Complete a sign-in on Keycloak's page",
    )
    async def complete_authorization(
        self,
        request: AnyRequest,
        data: JSONBody[AuthorizationCode],
        profiles: NamedDependency[ProfileUseCases],
        sign_in: NamedDependency[SignInUseCases],
        step_up: NamedDependency[StepUp],
        device: NamedDependency[Device],
    ) -> Response[SessionView]:
        """Exchange the code for a browser session. Only the browser that started can do so."""
        verifier = cookie(request, VERIFIER_COOKIE)
        if not verifier:
            raise UnauthenticatedError("this browser has not started a sign-in")
        user, tokens = await sign_in.complete_authorization(data.code, verifier, device)
        await sign_in.replace_session(cookie(request, COOKIE) or "", tokens)
        tokens = await step_up.restrict_sign_in(user, tokens)
        response = _with_cookie(request, profiles, user, tokens)
        response.set_cookie(_cookie(request, "", seconds=0, name=VERIFIER_COOKIE))
        return response

    @post(
        "/registration",
        responses=documented(
            429,
            503,
            codes={
                400: ["already-registered", "reserved-name"],
                403: ["invitation-for-another-address", "required-action"],
                404: ["invitation-not-found"],
            },
        ),
        operation_id="registerWithBrowserSession",
        summary="Register a user and create a browser session",
    )
    async def register(
        self,
        request: AnyRequest,
        data: JSONBody[BrowserRegistrationRequest],
        profiles: NamedDependency[ProfileUseCases],
        sign_in: NamedDependency[SignInUseCases],
        invitations: NamedDependency[InvitationUseCases],
        device: NamedDependency[Device],
    ) -> Response[SessionView]:
        """Create an account, set the session cookie, and return the user and an access token."""
        registration = parse_registration(request, data, data.name)
        if token := data.invitation_token:
            registration = await invitations.verify_registration(registration, token)
        user, tokens = await sign_in.register(registration, device)
        return _with_cookie(request, profiles, user, tokens)

    @put(
        "/",
        responses=documented(401, 403, 503),
        operation_id="refreshBrowserSession",
        summary="Refresh a browser session",
    )
    async def renew(
        self,
        request: AnyRequest,
        profiles: NamedDependency[ProfileUseCases],
        sign_in: NamedDependency[SignInUseCases],
    ) -> Response[SessionView]:
        """Return a new access token for the cookie's session."""
        token = cookie(request, COOKIE)
        if not token:
            raise UnauthenticatedError("this browser is not signed in")
        return _with_cookie(request, profiles, *await sign_in.resume(token))

    @delete(
        "/",
        status_code=204,
        responses=documented(403, 503),
        exception_handlers={UnavailableError: _clear_cookie_on_outage},
        operation_id="deleteBrowserSession",
        summary="Delete a browser session",
    )
    async def sign_out(
        self, request: AnyRequest, sign_in: NamedDependency[SignInUseCases]
    ) -> Response[None]:
        """Revoke the session and delete its cookie."""
        # A malformed token has no session to revoke.
        with suppress(InvalidError):
            if token := cookie(request, COOKIE):
                await sign_in.logout(token)
        return Response(None, cookies=[_cookie(request, "", seconds=0)])


def _with_cookie(
    request: AnyRequest, profiles: ProfileUseCases, user: User, tokens: Tokens
) -> Response[SessionView]:
    renewed = _cookie(request, tokens.refresh, seconds=tokens.refresh_expires_in)
    return Response(session_view(profiles, user, tokens), cookies=[renewed])
