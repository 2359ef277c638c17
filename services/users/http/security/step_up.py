"""The HTTP route that issues step-up tokens."""

from typing import Annotated

from litestar import post
from litestar.di import NamedDependency
from litestar.params import JSONBody

from services.contracts.security import STEP_UP_SECONDS
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, Caller
from services.kit.http.client_address import ClientAddress
from services.kit.http.schemas import Input, View, about
from services.users.application.security.step_up import StepUp
from services.users.http.controllers import CLIENT_ADDRESS
from services.users.http.schemas import OTP, PASSWORD


class StepUpInput(Input, frozen=True):
    """The credentials of the signed-in account."""

    password: Annotated[str, about("The account's password.", PASSWORD)]
    otp: Annotated[str, OTP] = ""
    email_code: Annotated[
        str, about("The emailed code, after `email-code-required`.", "482913")
    ] = ""


class StepUpView(View, frozen=True, kw_only=True):
    """Proof that the user has just authenticated."""

    step_up_token: Annotated[str, about("Send it as `X-Step-Up-Token`, with the access token.")]
    expires_in: Annotated[int, about("Lifetime of the token, in seconds.")]


@post(
    "/step-up",
    status_code=200,
    security=BEARER,
    opt=ALLOWS_SUSPENDED,
    dependencies=CLIENT_ADDRESS,
    responses=documented(
        404,
        429,
        503,
        codes={
            400: ["email-code-required", "otp-required", "passkey-required"],
            403: ["required-action"],
        },
    ),
    tags=["security"],
    operation_id="createStepUpToken",
    summary="Create a step-up token",
)
async def create_step_up_token(
    data: JSONBody[StepUpInput],
    caller: Caller,
    step_up: NamedDependency[StepUp],
    client_address: ClientAddress,
) -> StepUpView:
    """Check the caller's credentials again. Call this after the error `step-up-required`.

    An organization or a team member also needs `emailCode`, unless the account has had a second
    factor for a week. A request without that field sends the code.
    """
    token = await step_up.create_token(
        caller, data.password, data.otp, data.email_code, client_address
    )
    return StepUpView(step_up_token=token, expires_in=STEP_UP_SECONDS)
