"""HTTP routes for registration, sign-in and sign-out, with tokens in the response body."""

from typing import Any

from litestar import Controller, Request, get, post
from litestar.di import NamedDependency, Provide
from litestar.params import JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.client_address import ClientAddress
from services.kit.identity.signing_keys import SigningKeys
from services.users import domain
from services.users.application.models import Device
from services.users.application.passwords import PasswordUseCases
from services.users.application.profiles import ProfileUseCases
from services.users.application.sign_in import SignInUseCases
from services.users.domain import Registration
from services.users.http.controllers import CLIENT_ADDRESS
from services.users.http.schemas import (
    BrowserRegistrationRequest,
    ForgottenRequest,
    Key,
    KeysView,
    LoginRequest,
    LoginView,
    RegistrationRequest,
    TokenRequest,
    TokensView,
    login_view,
    tokens_view,
)

MAX_USER_AGENT = 512


def provide_device(request: Request[Any, Any, Any], client_address: ClientAddress) -> Device:
    """Return the client's IP address and its User-Agent, reduced to printable ASCII."""
    user_agent = request.headers.get("user-agent", "")[:MAX_USER_AGENT]
    printable = "".join(char for char in user_agent if char.isascii() and char.isprintable())
    return Device(client_address, printable.strip())


DEVICE = {**CLIENT_ADDRESS, "device": Provide(provide_device, sync_to_thread=False)}


def parse_registration(
    request: Request[Any, Any, Any],
    data: RegistrationRequest | BrowserRegistrationRequest,
    name: str | None = None,
) -> Registration:
    """Validate a registration request. Accept-Language is the fallback language for emails."""
    return domain.registration(
        data.username,
        data.email,
        data.password,
        data.role,
        name=name,
        language=data.language,
        accept_language=request.headers.get("accept-language", ""),
    )


class SessionController(Controller):
    """Token-based authentication routes."""

    path = "/"
    tags = ("sessions",)
    dependencies = DEVICE

    @post(
        "/login",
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
        operation_id="signIn",
        legacy=True,
        summary="Sign in a user",
    )
    async def login(
        self,
        data: JSONBody[LoginRequest],
        profiles: NamedDependency[ProfileUseCases],
        sign_in: NamedDependency[SignInUseCases],
        device: NamedDependency[Device],
    ) -> LoginView:
        """Sign in with a username or email address, and return the user and tokens."""
        user, tokens = await sign_in.login(data.username, data.password, device, data.otp)
        return login_view(profiles, user, tokens)

    @post(
        "/register",
        responses=documented(
            429, 503, codes={400: ["already-registered", "reserved-name"], 403: ["required-action"]}
        ),
        operation_id="registerUser",
        legacy=True,
        summary="Register a user",
    )
    async def register(
        self,
        request: Request[Any, Any, Any],
        data: JSONBody[RegistrationRequest],
        profiles: NamedDependency[ProfileUseCases],
        sign_in: NamedDependency[SignInUseCases],
        device: NamedDependency[Device],
    ) -> LoginView:
        """Create an account, sign in, and return the user and tokens."""
        registration = parse_registration(request, data)
        return login_view(profiles, *await sign_in.register(registration, device))

    @post(
        "/refresh",
        status_code=200,
        responses=documented(400, 503),
        operation_id="refreshTokens",
        legacy=True,
        summary="Refresh tokens",
    )
    async def refresh(
        self, data: JSONBody[TokenRequest], sign_in: NamedDependency[SignInUseCases]
    ) -> TokensView:
        """Exchange a refresh token for new access and refresh tokens."""
        return tokens_view(await sign_in.refresh(data.refresh_token))

    @post(
        "/logout",
        status_code=204,
        responses=documented(400, 503),
        operation_id="signOut",
        legacy=True,
        summary="Sign out a user",
    )
    async def logout(
        self, data: JSONBody[TokenRequest], sign_in: NamedDependency[SignInUseCases]
    ) -> None:
        """Revoke the session that a refresh token belongs to."""
        await sign_in.logout(data.refresh_token)

    @get(
        "/public-keys",
        responses=documented(503),
        operation_id="listPublicKeys",
        legacy=True,
        summary="List token signing keys",
    )
    async def public_keys(self, keys: NamedDependency[SigningKeys]) -> KeysView:
        """Return the RSA public keys that verify access tokens."""
        public_keys = await keys.all()
        return KeysView(keys=[Key(kid=kid, public_key=key) for kid, key in public_keys.items()])

    @post(
        "/password/forgotten",
        status_code=202,
        responses=documented(400, 429, 503),
        operation_id="requestPasswordReset",
        summary="Request a password reset email",
    )
    async def forgot_password(
        self,
        data: JSONBody[ForgottenRequest],
        passwords: NamedDependency[PasswordUseCases],
        client_address: ClientAddress,
    ) -> None:
        """Email a password reset link. The response does not reveal whether the account exists."""
        await passwords.request_reset(data.email, client_address)
