"""Sessions of pages: the refresh token is in a cookie that no script can read.

A browser sends a cookie for whatever page asks. So who asks has to be a page of the same origin,
which browsers tell and pages cannot change.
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
from services.users.application.ports import Device, Tokens
from services.users.application.profiles import AccountUseCases
from services.users.application.sign_in import SignInUseCases
from services.users.domain import User
from services.users.http.authentication import DEVICE, registration_of
from services.users.http.schemas import (
    LoginRequest,
    RegistrationRequest,
    SessionView,
    session_view,
)

COOKIE: Final = "eventonight_session"
_PREFIX = re.compile(r"(/[a-z]+)*")


def check_same_origin(connection: AnyConnection, _: BaseRouteHandler) -> None:
    """Refuse what pages of other origins ask for, sibling hosts among them.

    Raises:
        ForbiddenError: it comes from elsewhere, or from no page at all.
    """
    origin = urlsplit(connection.headers.get("origin", ""))
    if not origin.netloc or origin.netloc != connection.headers.get("host"):
        raise ForbiddenError("Origin: expected a page of this host")


def _cookie(request: AnyRequest, token: str, *, seconds: int) -> Cookie:
    """Return the cookie; it is sent to these routes alone, wherever the gateway has them."""
    prefix = request.headers.get("x-forwarded-prefix", "")
    return Cookie(
        COOKIE,
        value=token,
        path=f"{prefix if _PREFIX.fullmatch(prefix) else ''}/session",
        max_age=seconds,
        httponly=True,
        samesite="strict",
        secure=request.headers.get("origin", "").startswith("https:"),
    )


def _forget_anyway(request: AnyRequest, error: Exception) -> Response[object]:
    """Answer an outage, but take the cookie: whoever has this browser next is somebody else."""
    answer = exception_handler(problem)(request, error)
    answer.set_cookie(_cookie(request, "", seconds=0))
    return answer


class PageSessionController(Controller):
    """Sessions of pages."""

    path = "/session"
    tags = ("sessions",)
    dependencies = DEVICE
    guards = (check_same_origin,)
    exception_handlers = {Exception: exception_handler(problem)}  # noqa: RUF012 - the framework's way

    @post(
        "/",
        status_code=200,
        responses=documented(400, 401, 403, 404, 429, 503, problem=True),
        summary="Sign a page in",
    )
    async def begin(
        self,
        request: AnyRequest,
        data: JSONBody[LoginRequest],
        accounts: NamedDependency[AccountUseCases],
        sign_in: NamedDependency[SignInUseCases],
        device: NamedDependency[Device],
    ) -> Response[SessionView]:
        """Return an access token and its user; the rest of the session is in a cookie."""
        found = await sign_in.login(data.username, data.password, device, data.otp)
        return _with_cookie(request, accounts, *found)

    @post(
        "/registration",
        responses=documented(400, 403, 429, 503, problem=True),
        summary="Register and sign a page in",
    )
    async def register(
        self,
        request: AnyRequest,
        data: JSONBody[RegistrationRequest],
        accounts: NamedDependency[AccountUseCases],
        sign_in: NamedDependency[SignInUseCases],
        device: NamedDependency[Device],
    ) -> Response[SessionView]:
        """Make an account; the answer is that of a sign-in."""
        registration = registration_of(request, data)
        found = await sign_in.register(registration, device)
        return _with_cookie(request, accounts, *found)

    @put("/", responses=documented(401, 403, 503, problem=True), summary="Go on with a session")
    async def renew(
        self,
        request: AnyRequest,
        accounts: NamedDependency[AccountUseCases],
        sign_in: NamedDependency[SignInUseCases],
    ) -> Response[SessionView]:
        """Return a new access token for the cookie's session."""
        token = cookie(request, COOKIE)
        if not token:
            raise UnauthenticatedError("this page is not signed in")
        return _with_cookie(request, accounts, *await sign_in.resume(token))

    @delete(
        "/",
        status_code=204,
        responses=documented(403, 503, problem=True),
        exception_handlers={UnavailableError: _forget_anyway},
        summary="Sign out",
    )
    async def end(
        self, request: AnyRequest, sign_in: NamedDependency[SignInUseCases]
    ) -> Response[None]:
        """End the cookie's session, and those of Keycloak's page that the browser may have, too."""
        # What cannot be a token has no session.
        with suppress(InvalidError):
            if token := cookie(request, COOKIE):
                await sign_in.logout(token, account_page=True)
        return Response(None, cookies=[_cookie(request, "", seconds=0)])


def _with_cookie(
    request: AnyRequest, accounts: AccountUseCases, user: User, tokens: Tokens
) -> Response[SessionView]:
    renewed = _cookie(request, tokens.refresh, seconds=tokens.refresh_expires_in)
    return Response(session_view(accounts, user, tokens), cookies=[renewed])
