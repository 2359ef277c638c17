"""HTTP routes that change an account's email address."""

from typing import Annotated

from litestar import Controller, post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller
from services.kit.http.client_address import ClientAddress
from services.kit.http.schemas import Input, View, about
from services.users.application.security.email_changes import EmailChanges
from services.users.http.controllers import CLIENT_ADDRESS

NewEmail = Annotated[str, about("The new email address.", "ada@example.com")]


class EmailChangeInput(Input, frozen=True):
    """A request to change the email address."""

    email: NewEmail


class EmailConfirmationInput(Input, frozen=True):
    """The secret from the email to the new address."""

    token: Annotated[str, about("The fragment of the link.", "5f0c1d2e3a4b5c6d7e8f90a1b2c3d4e5")]


class EmailChangeView(View, frozen=True):
    """A completed change of the email address."""

    email: NewEmail


class EmailChangeController(Controller):
    """Routes for the account itself. The old address undoes a change with a security notice."""

    path = "/{user_id:str}/email-change"
    tags = ("security",)
    security = BEARER
    dependencies = CLIENT_ADDRESS

    @post(
        status_code=202,
        responses=documented(
            400, 404, 429, 503, codes={403: ["step-up-required"], 409: ["too-many-email-changes"]}
        ),
        operation_id="requestEmailChange",
        summary="Request a change of email address",
    )
    async def request_change(
        self,
        user_id: FromPath[str],
        data: JSONBody[EmailChangeInput],
        caller: Caller,
        email_changes: NamedDependency[EmailChanges],
        client_address: ClientAddress,
    ) -> None:
        """Email a link that is valid for 24 hours. The response is the same for a taken address."""
        await email_changes.request(caller, user_id, data.email, client_address)

    @post(
        "/confirmation",
        status_code=200,
        responses=documented(
            400, 403, 503, codes={404: ["email-change-not-found"], 409: ["email-taken"]}
        ),
        operation_id="confirmEmailChange",
        summary="Confirm a change of email address",
    )
    async def confirm(
        self,
        user_id: FromPath[str],
        data: JSONBody[EmailConfirmationInput],
        caller: Caller,
        email_changes: NamedDependency[EmailChanges],
    ) -> EmailChangeView:
        """Change the address and end all of the account's sessions, including the caller's."""
        return EmailChangeView(await email_changes.confirm(caller, user_id, data.token))
