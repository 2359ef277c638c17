"""HTTP routes for reporters and affected users."""

from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts.languages import LANGUAGES
from services.contracts.moderation import NOTICE_EMAIL_PATH, NoticeEmail
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    AnyRequest,
    Caller,
    Visitor,
    reject_unknown_parameters,
)
from services.kit.http.client_address import ClientAddress
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.http.personal_data import check_service
from services.users.application.moderation.appeals import Appeals
from services.users.application.moderation.notice_emails import NoticeEmails
from services.users.application.moderation.reporting import Reporting
from services.users.http.controllers import CLIENT_ADDRESS
from services.users.http.moderation.parameters import one_of
from services.users.http.moderation.schemas import (
    AppealInput,
    ModerationStatusView,
    ReportInput,
    ReportStatusPage,
    ReportStatusView,
    ReportTokenInput,
    StatementPage,
    StatementView,
    report_status_view,
    statement_view,
    status_view,
)


@post(
    NOTICE_EMAIL_PATH.replace("}", ":str}"),
    status_code=200,
    include_in_schema=False,
    security=BEARER,
)
async def compose_notice_email(
    request: AnyRequest,
    notice_id: FromPath[str],
    caller: Caller,
    notice_emails: NamedDependency[NoticeEmails],
) -> NoticeEmail:
    """Return the recipient and the text of a moderation email. Requires a service token."""
    check_service(request, caller)
    return await notice_emails.compose(notice_id)


class ReportController(Controller):
    """Routes for sending and following reports."""

    path = "/moderation/reports"
    tags = ("moderation",)
    guards = (reject_unknown_parameters,)
    dependencies = CLIENT_ADDRESS

    @post(
        responses=documented(400, 401, 404, 429, 503),
        operation_id="createReport",
        summary="Report content",
    )
    async def create(
        self,
        data: JSONBody[ReportInput],
        visitor: Visitor,
        reporting: NamedDependency[Reporting],
        client_address: ClientAddress,
    ) -> ReportStatusView:
        """Report an event, profile, review or chat message. Only a message requires a token.

        The content is copied immediately. Repeating a pending report returns the same report.
        """
        status = await reporting.submit(visitor, data.submission(), client_address)
        return report_status_view(status, reporting.contact_email)

    @post(
        "/{report_id:str}/status",
        status_code=200,
        responses=documented(400, 404, 503),
        operation_id="getReportStatus",
        summary="Get the status of a report",
    )
    async def get_status(
        self,
        report_id: FromPath[str],
        data: JSONBody[ReportTokenInput],
        reporting: NamedDependency[Reporting],
    ) -> ReportStatusView:
        """Return a report's outcome. The secret is in the body, so that it is never logged."""
        status = await reporting.status(report_id, data.token)
        return report_status_view(status, reporting.contact_email)

    @DEEP_PAGES
    @get(
        security=BEARER,
        responses=documented(400),
        operation_id="listOwnReports",
        summary="List own reports",
    )
    async def list_own(
        self,
        caller: Caller,
        reporting: NamedDependency[Reporting],
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> ReportStatusPage:
        """Return the reports that the caller sent while signed in, within the last year."""
        page = await reporting.list_own(caller, paging.cursor_window(limit, cursor))
        return ReportStatusPage.of(
            page, lambda status: report_status_view(status, reporting.contact_email)
        )


class AppealController(Controller):
    """Routes with which an affected user reads and appeals decisions."""

    path = "/moderation"
    tags = ("moderation",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/status",
        responses=documented(400),
        operation_id="getModerationStatus",
        summary="Get own restrictions",
    )
    async def get_status(
        self, caller: Caller, appeals: NamedDependency[Appeals]
    ) -> ModerationStatusView:
        """Return the measures and decisions that currently affect the caller."""
        return status_view(await appeals.decisions_in_force(caller.as_user()))

    @DEEP_PAGES
    @get(
        "/decisions",
        responses=documented(400, 404),
        operation_id="listOwnDecisions",
        summary="List own decisions",
    )
    async def list_decisions(
        self,
        caller: Caller,
        appeals: NamedDependency[Appeals],
        language: FromQuery[str | None] = None,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> StatementPage:
        """Return the decisions with measures against the caller's account or content."""
        window = paging.cursor_window(limit, cursor)
        language = one_of("language", language, LANGUAGES)
        statements = await appeals.statements(caller.as_user(), language)
        page = paging.page_from_lookahead(statements[window.offset :], window)
        return StatementPage.of(page, statement_view)

    @get(
        "/decisions/{decision_id:str}",
        responses=documented(400, 404, codes={403: ["email-not-verified"]}),
        operation_id="getOwnDecision",
        summary="Get a statement of reasons",
    )
    async def get_decision(
        self,
        decision_id: FromPath[str],
        caller: Caller,
        appeals: NamedDependency[Appeals],
        language: FromQuery[str | None] = None,
    ) -> StatementView:
        """Return a decision. One about an earlier account requires a verified email address."""
        language = one_of("language", language, LANGUAGES)
        return statement_view(await appeals.statement(caller.as_user(), decision_id, language))

    @post(
        "/decisions/{decision_id:str}/appeal",
        status_code=200,
        opt=ALLOWS_SUSPENDED,
        responses=documented(
            400, 404, codes={403: ["email-not-verified"], 409: ["not-appealable"]}
        ),
        operation_id="appealDecision",
        summary="Appeal a decision",
    )
    async def appeal(
        self,
        decision_id: FromPath[str],
        data: JSONBody[AppealInput],
        caller: Caller,
        appeals: NamedDependency[Appeals],
    ) -> StatementView:
        """Request another review, once per decision. The measures stay in force meanwhile."""
        return statement_view(await appeals.appeal(caller.as_user(), decision_id, data.text))
