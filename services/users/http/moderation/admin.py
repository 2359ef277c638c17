"""HTTP routes with which administrators find accounts and handle cases."""

from typing import Annotated

from litestar import Response, get, post
from litestar.di import NamedDependency
from litestar.openapi.datastructures import ResponseSpec
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter

from services.kit.http import paging
from services.kit.http.admin import OPEN_TO_SUPPORT, AdminController
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import Caller
from services.users.application.moderation.administration import (
    AccountDirectory,
    CaseReader,
    Deciding,
)
from services.users.application.moderation.models import WAITING, Case, CaseFilter
from services.users.domain import ROLES
from services.users.http.moderation.admin_schemas import (
    AdminUserPage,
    CaseDetail,
    CasePage,
    CaseReportPage,
    CaseSummary,
    DecisionInput,
    ResolutionInput,
    admin_user_view,
    case_detail,
    case_report_view,
)
from services.users.http.moderation.parameters import STATUSES, TARGET_TYPES, TargetIdFilter, one_of
from services.users.http.moderation.schemas import TargetInput

Directory = NamedDependency[AccountDirectory]
Reader = NamedDependency[CaseReader]
CASE_ERRORS = documented(400, 404, codes={403: ["own-case"]})
DECISION_ERRORS = CASE_ERRORS | documented(codes={409: ["case-changed"]})
IMAGE = {200: ResponseSpec(data_container=bytes, media_type="image/*", generate_examples=False)}
PICTURE_HEADERS = {"Cache-Control": "no-store"}


async def _detail(case: Case, directory: AccountDirectory) -> CaseDetail:
    administrator_ids = [decision.decided_by for decision in case.decisions]
    return case_detail(case, await directory.by_id([*case.account_ids, *administrator_ids]))


class CaseController(AdminController):
    """Routes for the account search and for moderation cases."""

    @get(
        "/users",
        responses=documented(400),
        opt=OPEN_TO_SUPPORT,
        operation_id="adminSearchUsers",
        summary="Search all accounts",
    )
    async def search_users(
        self,
        directory: Directory,
        text: Annotated[str, QueryParameter(name="query")] = "",
        role: FromQuery[str | None] = None,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> AdminUserPage:
        """Find members and organizations, including hidden and suspended ones."""
        window = paging.cursor_window(limit, cursor)
        page = await directory.search(text, one_of("role", role, ROLES), window)
        return AdminUserPage.of(page, lambda account: admin_user_view(*account))

    @get("/cases", responses=documented(400), operation_id="listCases", summary="List cases")
    async def list_cases(  # noqa: PLR0913 - one argument per filter
        self,
        *,
        caller: Caller,
        case_reader: Reader,
        directory: Directory,
        status: FromQuery[str | None] = None,
        target_type: Annotated[str | None, QueryParameter(name="targetType")] = None,
        target_id: TargetIdFilter = None,
        owner_id: Annotated[str | None, QueryParameter(name="ownerId")] = None,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> CasePage:
        """Return open or appealed cases oldest first. Other lists start with the latest change."""
        status = one_of("status", status, STATUSES)
        statuses = (status,) if status else ()
        conditions = CaseFilter(
            statuses=WAITING if status == "waiting" else statuses,
            target_type=one_of("targetType", target_type, TARGET_TYPES),
            target_id=target_id,
            account_id=owner_id,
        )
        page = await case_reader.search(caller, conditions, paging.cursor_window(limit, cursor))
        users = await directory.by_id(case.owner_id for case in page.items)
        return CasePage.of(page, lambda case: CaseSummary.of(case, users))

    @post(
        "/cases",
        status_code=200,
        responses=CASE_ERRORS,
        operation_id="openCase",
        summary="Open a case",
    )
    async def open_case(
        self,
        data: JSONBody[TargetInput],
        caller: Caller,
        deciding: NamedDependency[Deciding],
        directory: Directory,
    ) -> CaseDetail:
        """Open or reopen a case without a report. Other users' chat messages are not accessible."""
        return await _detail(await deciding.open(caller, data.target()), directory)

    @get(
        "/cases/{case_id:str}", responses=CASE_ERRORS, operation_id="getCase", summary="Get a case"
    )
    async def get_case(
        self, case_id: FromPath[str], caller: Caller, case_reader: Reader, directory: Directory
    ) -> CaseDetail:
        """Return a case with its decisions and appeals."""
        return await _detail(await case_reader.get(caller, case_id), directory)

    @get(
        "/cases/{case_id:str}/reports",
        responses=CASE_ERRORS,
        operation_id="listCaseReports",
        summary="List the reports of a case",
    )
    async def list_reports(
        self,
        case_id: FromPath[str],
        caller: Caller,
        case_reader: Reader,
        directory: Directory,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> CaseReportPage:
        """Return the reports of the last year, each with the content as it was at that time."""
        window = paging.cursor_window(limit, cursor)
        case, page = await case_reader.list_reports(caller, case_id, window)
        users = await directory.by_id(report.reporter.user_id for report in page.items)
        return CaseReportPage.of(page, lambda report: case_report_view(case, report, users))

    @get(
        "/cases/{case_id:str}/reports/{report_id:str}/picture",
        responses=CASE_ERRORS | IMAGE,
        operation_id="getSnapshotPicture",
        summary="Get the picture of a snapshot",
    )
    async def get_picture(
        self, case_id: FromPath[str], report_id: FromPath[str], caller: Caller, case_reader: Reader
    ) -> Response[bytes]:
        """Return the poster, avatar or chat picture as it was at the time of a report."""
        picture = await case_reader.picture(caller, case_id, report_id)
        return Response(picture.content, media_type=picture.media_type, headers=PICTURE_HEADERS)

    @post(
        "/cases/{case_id:str}/decisions",
        responses=DECISION_ERRORS,
        operation_id="decideCase",
        summary="Decide a case",
    )
    async def decide(
        self,
        case_id: FromPath[str],
        data: JSONBody[DecisionInput],
        caller: Caller,
        deciding: NamedDependency[Deciding],
        directory: Directory,
    ) -> CaseDetail:
        """Add a decision, and notify the reporters and the affected user.

        Earlier decisions stay in force. Reports that arrived after `version` stay pending.
        """
        case = await deciding.decide(caller, case_id, data.version, data.ruling())
        return await _detail(case, directory)

    @post(
        "/cases/{case_id:str}/decisions/{decision_id:str}/resolution",
        status_code=200,
        responses=DECISION_ERRORS,
        operation_id="resolveDecision",
        summary="Uphold or reverse a decision",
    )
    async def resolve(
        self,
        case_id: FromPath[str],
        decision_id: FromPath[str],
        data: JSONBody[ResolutionInput],
        caller: Caller,
        deciding: NamedDependency[Deciding],
        directory: Directory,
    ) -> CaseDetail:
        """Reject an appeal, or lift a decision's measures. Reversing needs no appeal.

        Reversing the denial of a verification approves the unchanged details. Reversing another
        `action` only records that it was wrong.
        """
        case = await deciding.resolve(
            caller,
            case_id,
            decision_id,
            version=data.version,
            verdict=data.outcome,
            explanation=data.explanation,
        )
        return await _detail(case, directory)
