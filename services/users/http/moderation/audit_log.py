"""HTTP routes and response bodies of the audit log."""

from collections.abc import Mapping
from typing import Annotated

from litestar import get
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, QueryParameter
from msgspec.structs import replace

from services.kit.http import paging
from services.kit.http.admin import AdminController
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.http.paging import Page
from services.kit.http.schemas import CursorPage, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.users.application.audit_log import AuditEntry, AuditFilter, AuditLog
from services.users.application.moderation.administration import AccountDirectory, CaseReader
from services.users.http.moderation.admin_schemas import (
    AccountReference,
    UsersById,
    account_reference,
)
from services.users.http.moderation.parameters import TargetIdFilter
from services.users.http.teams import MANAGES_TEAM


class AuditEntryView(View, frozen=True, kw_only=True):
    """An audited action. The log stores no names of accounts, so these are the current ones."""

    id: Annotated[str, about("ID of the entry.")]
    occurred_at: Annotated[Timestamp, about("When the action happened.")]
    action: Annotated[str, about("`<target type>.<verb>`, such as `order.refund`.")]
    target_id: Annotated[str, about("ID of the changed record or of a case's content, or a route.")]
    target_name: Annotated[
        str | None,
        about("Name of an account, key or ticket type, a promo code, a `ref` or an order number."),
    ] = None
    actor: Annotated[
        AccountReference | None, about("Absent for reports and automatic actions.")
    ] = None
    api_key_id: Annotated[
        str | None, about("The API key that acted. `actor` is then its creator.")
    ] = None
    api_key_name: Annotated[
        str | None, about("Name of that key. Absent for the key of another organization.")
    ] = None
    organization: Annotated[AccountReference | None, about("Whom the actor acted for.")] = None
    owner: Annotated[
        AccountReference | None, about("The target's organization, unless it is `organization`.")
    ] = None
    is_by_platform: Annotated[
        bool, about("In an organization's log: an administrator acted, who is not named.")
    ] = False
    event_id: Annotated[str | None, about("The event of a co-host, device or override.")] = None
    reason: Annotated[str | None, about("A code, such as the ground of a decision.")] = None
    case_id: Annotated[str | None, about("The related moderation case.")] = None
    record_ids: Annotated[
        list[str] | None, about("For `data.read`, the IDs that were requested or shown.")
    ] = None


class AuditPage(CursorPage[AuditEntryView], frozen=True, kw_only=True):
    """A page of the audit log."""

    items: Annotated[list[AuditEntryView], about("The entries, newest first.")]


def _entry_view(
    entry: AuditEntry, users: UsersById, key_names: Mapping[str, str]
) -> AuditEntryView:
    target_label = key_names.get(entry.target_id, entry.target_label)
    organization_id = entry.organization_id
    return AuditEntryView(
        id=entry.id,
        occurred_at=instant_text(entry.occurred_at),
        action=entry.action,
        target_id=entry.target_id,
        target_name=account_reference(entry.target_id, users).name or target_label,
        actor=account_reference(entry.actor_id, users) if entry.actor_id else None,
        api_key_id=entry.api_key_id,
        api_key_name=key_names.get(entry.api_key_id or ""),
        organization=account_reference(organization_id, users) if organization_id else None,
        owner=account_reference(entry.owner_id, users) if entry.owner_id else None,
        event_id=entry.event_id,
        reason=entry.reason,
        record_ids=entry.record_ids,
        case_id=entry.case_id,
    )


async def _with_names(
    page: Page[AuditEntry], directory: AccountDirectory, key_names: Mapping[str, str]
) -> AuditPage:
    users = await directory.by_id(
        user_id
        for entry in page.items
        for user_id in (entry.actor_id, entry.organization_id, entry.owner_id, entry.target_id)
    )
    return AuditPage.of(page, lambda entry: _entry_view(entry, users, key_names))


class AuditLogController(AdminController):
    """The complete audit log."""

    @get(
        "/audit-log",
        responses=documented(400),
        operation_id="listAuditLog",
        summary="List the audit log",
    )
    async def list_entries(  # noqa: PLR0913 - each filter is a parameter
        self,
        *,
        caller: Caller,
        case_reader: NamedDependency[CaseReader],
        audit_log: NamedDependency[AuditLog],
        directory: NamedDependency[AccountDirectory],
        action: FromQuery[str | None] = None,
        target_id: TargetIdFilter = None,
        actor_id: Annotated[str | None, QueryParameter(name="actorId")] = None,
        organization_id: Annotated[str | None, QueryParameter(name="organizationId")] = None,
        case_id: Annotated[str | None, QueryParameter(name="caseId")] = None,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> AuditPage:
        """Return the actions of administrators and teams from the last two years.

        Reads by staff are listed only with `action=data.read`. `targetId` then matches `recordIds`.
        The steps of cases about the caller or the caller's teams are omitted.
        """
        conditions = AuditFilter(
            action=action,
            target_id=target_id,
            actor_id=actor_id,
            organization_id=organization_id,
            case_id=case_id,
        )
        page = await audit_log.search(
            conditions,
            paging.cursor_window(limit, cursor),
            excluded_case_ids=await case_reader.own_case_ids(caller),
        )
        return await _with_names(page, directory, await audit_log.key_names(page.items, None))


@DEEP_PAGES
@get(
    "/organizations/{organization_id:str}/audit-log",
    tags=["teams"],
    guards=[reject_unknown_parameters],
    security=BEARER,
    opt=MANAGES_TEAM,
    responses=documented(400),
    operation_id="listTeamAuditLog",
    summary="List a team's audit log",
)
async def list_team_audit_log(
    organization_id: FromPath[str],
    caller: Caller,
    audit_log: NamedDependency[AuditLog],
    directory: NamedDependency[AccountDirectory],
    limit: FromQuery[str | None] = None,
    cursor: FromQuery[str | None] = None,
) -> AuditPage:
    """Return the changes and exports of the last two years.

    The log covers the organization's own account, its team, its API keys, its door devices, the
    co-hosts of its events and administrators.
    """
    page = await audit_log.of_team(caller, organization_id, paging.cursor_window(limit, cursor))
    key_names = await audit_log.key_names(page.items, organization_id)
    named = await _with_names(page, directory, key_names)
    return replace(named, items=[_without_administrator(item) for item in named.items])


def _without_administrator(entry: AuditEntryView) -> AuditEntryView:
    if entry.organization is not None:
        return entry
    return replace(entry, actor=None, case_id=None, is_by_platform=True)
