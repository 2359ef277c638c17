"""HTTP routes with which support agents and administrators help a locked-out user."""

from typing import Annotated

from litestar import delete, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.kit.http.admin import OPEN_TO_SUPPORT, AdminController
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import Caller
from services.kit.http.schemas import Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.users.application.moderation.administration import AccountDirectory
from services.users.application.security.support import Support
from services.users.http.moderation.admin_schemas import AccountReference, account_reference

SupportUseCases = NamedDependency[Support]
DENIALS = ("own-case", "staff-account")
ERRORS = documented(400, 404, 503, codes={403: DENIALS})


class SupportFactorView(View, frozen=True, kw_only=True):
    """A second factor, without the name that the user gave it."""

    type: Annotated[str, about("`otp`, `webauthn` or `recovery-authn-codes`.")]
    created_at: Annotated[Timestamp, about("When the user added it.")]


class FactorResetView(View, frozen=True, kw_only=True):
    """A requested reset of all second factors."""

    due_at: Annotated[Timestamp, about("When the second factors are removed.")]
    has_objection: Annotated[bool, about("Whether an objection has stopped the reset.")]


class AccountAccessView(View, frozen=True, kw_only=True):
    """What protects an account."""

    account: Annotated[AccountReference, about("The account and its names.")]
    factors: Annotated[list[SupportFactorView], about("The account's second factors.")]
    reset: Annotated[FactorResetView | None, about("Set until a requested reset is due.")] = None


class SupportController(AdminController):
    """Not available for staff accounts, the caller's organizations and their teams."""

    opt = OPEN_TO_SUPPORT

    @get(
        "/users/{user_id:str}/access",
        responses=ERRORS,
        operation_id="getAccountAccess",
        summary="Get an account's second factors",
    )
    async def get_access(
        self,
        user_id: FromPath[str],
        caller: Caller,
        support: SupportUseCases,
        directory: NamedDependency[AccountDirectory],
    ) -> AccountAccessView:
        """Return the types of an account's second factors, and the state of a requested reset."""
        access = await support.access(caller, user_id)
        reset = None
        if access.reset is not None:
            due_at = instant_text(access.reset.starts_at)
            reset = FactorResetView(due_at=due_at, has_objection=access.has_objection)
        factors = [
            SupportFactorView(type=factor.type, created_at=instant_text(factor.created_at))
            for factor in access.factors
        ]
        account = account_reference(user_id, await directory.by_id([user_id]))
        return AccountAccessView(account=account, factors=factors, reset=reset)

    @delete(
        "/users/{user_id:str}/sessions",
        responses=ERRORS,
        operation_id="endSessionsAsSupport",
        summary="End a user's sessions",
    )
    async def end_sessions(
        self, user_id: FromPath[str], caller: Caller, support: SupportUseCases
    ) -> None:
        """Sign a user out on all devices. The user receives a security notice."""
        await support.end_sessions(caller, user_id)

    @post(
        "/users/{user_id:str}/second-factor-reset",
        status_code=204,
        responses=documented(
            400, 404, 503, codes={403: [*DENIALS, "step-up-required"], 409: ["no-second-factor"]}
        ),
        operation_id="requestSecondFactorReset",
        summary="Request a reset of the second factors",
    )
    async def request_reset(
        self, user_id: FromPath[str], caller: Caller, support: SupportUseCases
    ) -> None:
        """Remove all second factors and end all sessions after 72 hours.

        Until then, the user and an organization's owners can object from a security notice.
        Repeating the request has no effect while a reset is pending.
        """
        await support.request_reset(caller, user_id)

    @delete(
        "/users/{user_id:str}/second-factor-reset",
        responses=ERRORS,
        operation_id="cancelSecondFactorReset",
        summary="Cancel a reset of the second factors",
    )
    async def cancel_reset(
        self, user_id: FromPath[str], caller: Caller, support: SupportUseCases
    ) -> None:
        """Cancel a pending reset. Succeeds if there is none."""
        await support.cancel_reset(caller, user_id)
