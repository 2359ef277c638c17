"""HTTP routes for the caller's second factors and sessions."""

from typing import Annotated

from litestar import Controller, delete, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, Caller, reject_unknown_parameters
from services.kit.http.schemas import Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.users.application.security.second_factors import SecondFactors
from services.users.application.security.sessions import MAX_LISTED, Sessions

STEP_UP = {403: ["step-up-required"]}


class SecondFactorView(View, frozen=True, kw_only=True):
    """An authenticator app, a passkey or a set of recovery codes."""

    id: Annotated[str, about("ID of the second factor.")]
    type: Annotated[str, about("`otp`, `webauthn` or `recovery-authn-codes`.")]
    label: Annotated[str, about("The name that the user gave to the device. It may be empty.")]
    created_at: Annotated[Timestamp, about("Time at which it was added.")]
    remaining: Annotated[int | None, about("Number of unused recovery codes.")] = None


class SecondFactorList(View, frozen=True):
    """The second factors of an account."""

    items: Annotated[list[SecondFactorView], about("The second factors, oldest first.")]


class LoginSessionView(View, frozen=True, kw_only=True):
    """A device on which the user is signed in."""

    id: Annotated[str, about("ID of the session.")]
    is_current: Annotated[bool, about("Whether this is the session of the request.")]
    user_agent: Annotated[str, about("The User-Agent at sign-in. It is empty if unknown.")]
    ip_address: Annotated[str, about("The IP address at sign-in.")]
    started_at: Annotated[Timestamp, about("Time of the sign-in.")]
    used_at: Annotated[Timestamp, about("Time of the last token refresh.")]


class LoginSessionList(View, frozen=True):
    """The active sessions of an account."""

    items: Annotated[
        list[LoginSessionView], about(f"At most {MAX_LISTED} sessions, the caller's first.")
    ]


class AccountSecurityController(Controller):
    """Routes with which users secure their own account, even while it is suspended."""

    path = "/security"
    tags = ("security",)
    security = BEARER
    guards = (reject_unknown_parameters,)
    opt = ALLOWS_SUSPENDED

    @get(
        "/second-factors",
        responses=documented(403, 503),
        operation_id="listSecondFactors",
        summary="List second factors",
    )
    async def list_second_factors(
        self, caller: Caller, second_factors: NamedDependency[SecondFactors]
    ) -> SecondFactorList:
        """Return the caller's second factors. `POST /session/authorization` adds one."""
        return SecondFactorList(
            [
                SecondFactorView(
                    id=factor.id,
                    type=factor.type,
                    label=factor.label,
                    created_at=instant_text(factor.created_at),
                    remaining=factor.remaining,
                )
                for factor in await second_factors.list(caller)
            ]
        )

    @delete(
        "/second-factors/{factor_id:str}",
        responses=documented(404, 503, codes=STEP_UP),
        operation_id="removeSecondFactor",
        summary="Remove a second factor",
    )
    async def remove_second_factor(
        self,
        factor_id: FromPath[str],
        caller: Caller,
        second_factors: NamedDependency[SecondFactors],
    ) -> None:
        """Remove a second factor and end the other sessions. The last one ends all sessions."""
        await second_factors.remove(caller, factor_id)

    @get(
        "/sessions",
        responses=documented(403, 503),
        operation_id="listSessions",
        summary="List sessions",
    )
    async def list_sessions(
        self, caller: Caller, login_sessions: NamedDependency[Sessions]
    ) -> LoginSessionList:
        """Return the devices on which the caller is signed in."""
        return LoginSessionList(
            [
                LoginSessionView(
                    id=session.id,
                    is_current=session.id == caller.session,
                    user_agent=user_agent,
                    ip_address=session.ip_address,
                    started_at=instant_text(session.started_at),
                    used_at=instant_text(session.used_at),
                )
                for session, user_agent in await login_sessions.list(caller)
            ]
        )

    @delete(
        "/sessions",
        responses=documented(503, codes=STEP_UP),
        operation_id="endOtherSessions",
        summary="End all other sessions",
    )
    async def end_other_sessions(
        self, caller: Caller, login_sessions: NamedDependency[Sessions]
    ) -> None:
        """Sign the caller out on all other devices. Their tokens stop working within seconds."""
        await login_sessions.end_others(caller)

    @delete(
        "/sessions/{session_id:str}",
        responses=documented(404, 503, codes=STEP_UP),
        operation_id="endSession",
        summary="End a session",
    )
    async def end_session(
        self, session_id: FromPath[str], caller: Caller, login_sessions: NamedDependency[Sessions]
    ) -> None:
        """Sign the caller out on one device. Its tokens stop working within seconds."""
        await login_sessions.end(caller, session_id)
