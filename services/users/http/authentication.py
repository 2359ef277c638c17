"""Signing up, in and out, over HTTP."""

from typing import Any

from litestar import Controller, Request, get, post
from litestar.di import NamedDependency, Provide
from litestar.params import JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.client_address import ClientAddress
from services.kit.http.error_responses import exception_handler, problem
from services.kit.identity.signing_keys import SigningKeys
from services.users import domain
from services.users.application.passwords import PasswordUseCases
from services.users.application.ports import Device
from services.users.application.profiles import AccountUseCases
from services.users.application.sign_in import SignInUseCases
from services.users.domain import Registration
from services.users.http.controllers import CLIENT_ADDRESS
from services.users.http.schemas import (
    ForgottenRequest,
    Key,
    KeysView,
    LoginRequest,
    LoginView,
    RegistrationRequest,
    TokenRequest,
    TokensView,
    login_view,
    token_fields,
)

MAX_USER_AGENT = 512


def provide_device(request: Request[Any, Any, Any], client_address: ClientAddress) -> Device:
    """Return where a request comes from; of the browser's name what may be sent on."""
    user_agent = request.headers.get("user-agent", "")[:MAX_USER_AGENT]
    printable = "".join(one for one in user_agent if one.isascii() and one.isprintable())
    return Device(client_address, printable.strip())


DEVICE = {**CLIENT_ADDRESS, "device": Provide(provide_device, sync_to_thread=False)}


def registration_of(request: Request[Any, Any, Any], data: RegistrationRequest) -> Registration:
    """Return what is asked for, checked; mails are in the browser's language if none is named."""
    return domain.registration(
        data.username,
        data.email,
        data.password,
        data.role,
        language=data.language,
        accept_language=request.headers.get("accept-language", ""),
    )


class SessionController(Controller):
    """Signing up, in and out."""

    path = "/"
    tags = ("sessions",)
    dependencies = DEVICE

    @post(
        "/login",
        status_code=200,
        responses=documented(400, 401, 403, 404, 429, 503),
        summary="Sign in with username or e-mail",
    )
    async def login(
        self,
        data: JSONBody[LoginRequest],
        accounts: NamedDependency[AccountUseCases],
        sign_in: NamedDependency[SignInUseCases],
        device: NamedDependency[Device],
    ) -> LoginView:
        """Return tokens and the user they belong to."""
        found = await sign_in.login(data.username, data.password, device, data.otp)
        return login_view(accounts, *found)

    @post("/register", responses=documented(400, 429, 503), summary="Register and sign in")
    async def register(
        self,
        request: Request[Any, Any, Any],
        data: JSONBody[RegistrationRequest],
        accounts: NamedDependency[AccountUseCases],
        sign_in: NamedDependency[SignInUseCases],
        device: NamedDependency[Device],
    ) -> LoginView:
        """Return the new user with tokens."""
        registration = registration_of(request, data)
        return login_view(accounts, *await sign_in.register(registration, device))

    @post("/refresh", status_code=200, responses=documented(400, 503), summary="Renew tokens")
    async def refresh(
        self, data: JSONBody[TokenRequest], sign_in: NamedDependency[SignInUseCases]
    ) -> TokensView:
        """Return new tokens."""
        return TokensView(**token_fields(await sign_in.refresh(data.refresh_token)))

    @post("/logout", status_code=204, responses=documented(400, 503), summary="Sign out")
    async def logout(
        self, data: JSONBody[TokenRequest], sign_in: NamedDependency[SignInUseCases]
    ) -> None:
        """End the session of a refresh token."""
        await sign_in.logout(data.refresh_token)

    @get("/public-keys", responses=documented(503), summary="Keys that tokens are signed with")
    async def public_keys(self, keys: NamedDependency[SigningKeys]) -> KeysView:
        """Return the realm's RSA keys."""
        found = await keys.all()
        return KeysView(keys=[Key(kid=kid, public_key=key) for kid, key in found.items()])

    @post(
        "/password/forgotten",
        status_code=202,
        responses=documented(400, 429, 503, problem=True),
        exception_handlers={Exception: exception_handler(problem)},
        summary="Mail a link for a new password",
    )
    async def forgot_password(
        self,
        data: JSONBody[ForgottenRequest],
        passwords: NamedDependency[PasswordUseCases],
        client_address: ClientAddress,
    ) -> None:
        """Answer the same whether the address is known or not."""
        await passwords.forgot(data.email, client_address)
