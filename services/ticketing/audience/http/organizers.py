"""Routes with which an organizer reads and exports its audience."""

from collections.abc import AsyncIterator
from typing import Annotated, Any, cast
from zoneinfo import ZoneInfo

from litestar import Controller, delete, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, QueryParameter
from litestar.response import Stream

from services.contracts.audience import MAX_CITY, MAX_DAYS, Segment, SegmentSize
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, DENIES_SUSPENDED, Caller, reject_unknown_parameters
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import cursor_window, parse_integer
from services.kit.http.teams import team_permission
from services.ticketing.audience.application.management import AudienceUseCases
from services.ticketing.audience.domain.contacts import Contact
from services.ticketing.audience.http import schemas
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.http.csv import (
    BYTE_ORDER_MARK,
    CSV,
    csv_line,
    escape_formulas,
    time_cell,
)
from services.ticketing.core.http.parameters import EventId, Number, choice

ACTIVITIES = ("any", "bought", "attended")
COLUMNS = ("email", "language", "subscribed (UTC)", "source", "confirmed", "wording", "origin")
MANAGE = team_permission(Permission.MANAGE_AUDIENCE)
SHOWS_ADDRESSES = {**MANAGE, **DENIES_SUSPENDED}
Audience = NamedDependency[AudienceUseCases]
City = Annotated[str, QueryParameter(max_length=MAX_CITY)]
VisitedWithin = Annotated[str | None, QueryParameter(name="visitedWithinDays")]
NotVisitedFor = Annotated[str | None, QueryParameter(name="notVisitedForDays")]


class AudienceController(Controller):
    """The contacts of one organization."""

    path = "/organizations/{organization_id:str}/audience"
    tags = ("audience",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        responses=documented(400, 401, 403, 503),
        summary="Get the summary of an audience",
        operation_id="getAudience",
        opt=MANAGE,
    )
    async def summary(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        audience: Audience,
        language: schemas.Language = "en",
    ) -> schemas.AudienceView:
        """Return the number of subscribers, and the values for segments and imports."""
        subscribers, cities, declaration = await audience.summary(
            caller, organization_id, language or "en"
        )
        return schemas.AudienceView(subscribers=subscribers, cities=cities, declaration=declaration)

    @ExpensiveRead()
    @get(
        "/size",
        responses=documented(400, 401, 403, 503),
        summary="Count the subscribers in a segment",
        operation_id="countSegment",
        opt=MANAGE,
    )
    async def size(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        audience: Audience,
        activity: FromQuery[str | None] = None,
        event_id: EventId = None,
        city: City = "",
        within: VisitedWithin = None,
        not_for: NotVisitedFor = None,
    ) -> SegmentSize:
        """Count the subscribers who match all filters. Only the caller's own events count."""
        segment = _segment(activity, event_id, city, within, not_for)
        return SegmentSize(await audience.count(caller, organization_id, segment))

    @ExpensiveRead(only_with=["address"])
    @get(
        "/contacts",
        responses=documented(400, 401, 503, codes={403: ["step-up-required"]}),
        summary="List contacts",
        operation_id="listContacts",
        opt=SHOWS_ADDRESSES,
    )
    async def list_contacts(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        audience: Audience,
        bulk_guard: NamedDependency[BulkGuard],
        address: Annotated[str, QueryParameter(max_length=254)] = "",
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> schemas.ContactPage:
        """Return the contacts with their record of consent, newest first."""
        page = await audience.search(caller, organization_id, address, cursor_window(limit, cursor))
        await bulk_guard.count_rows(caller, len(page.items))
        return schemas.ContactPage.of(page, schemas.contact_view)

    @Download(needs_step_up=True)
    @ExpensiveRead()
    @get(
        "/csv",
        media_type=CSV,
        responses=documented(400, 401, 503, codes={403: ["step-up-required"]}),
        summary="Export subscribers as CSV",
        operation_id="exportSubscribers",
        opt={**team_permission(Permission.MANAGE_AUDIENCE, allows_keys=False), **DENIES_SUSPENDED},
    )
    async def export(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        audience: Audience,
        activity: FromQuery[str | None] = None,
        event_id: EventId = None,
        city: City = "",
        within: VisitedWithin = None,
        not_for: NotVisitedFor = None,
    ) -> Stream:
        """Return the subscribers in a segment as a CSV file, each with their latest consent."""
        segment = _segment(activity, event_id, city, within, not_for)
        contacts = await audience.export(caller, organization_id, segment)
        headers = {"Content-Disposition": 'attachment; filename="subscribers.csv"'}
        return Stream(_lines(contacts), headers=headers, media_type=f"{CSV}; charset=utf-8")

    @post(
        "/contacts/{contact_id:str}/unsubscribe",
        status_code=204,
        responses=documented(401, 403, 404, 503),
        summary="Unsubscribe a contact",
        operation_id="unsubscribeContact",
        opt=MANAGE,
    )
    async def unsubscribe(
        self,
        organization_id: FromPath[str],
        contact_id: FromPath[str],
        caller: Caller,
        audience: Audience,
    ) -> None:
        """End a subscription. Only the owner of the address can subscribe again."""
        await audience.remove(caller, organization_id, contact_id, "organizer")

    @delete(
        "/contacts/{contact_id:str}",
        responses=documented(401, 403, 404, 503),
        summary="Erase a contact",
        operation_id="eraseContact",
        opt=MANAGE,
    )
    async def erase(
        self,
        organization_id: FromPath[str],
        contact_id: FromPath[str],
        caller: Caller,
        audience: Audience,
    ) -> None:
        """Delete the address and its record. A keyed hash prevents it from being imported again."""
        await audience.remove(caller, organization_id, contact_id, "erasure")


def _segment(
    activity: str | None, event_id: str | None, city: str, within: str | None, not_for: str | None
) -> Segment:
    return Segment(
        activity=cast("Any", choice("activity", activity, ACTIVITIES) or "any"),
        event_ids=[event_id] if event_id else [],
        city=city,
        visited_within_days=parse_integer("visitedWithinDays", within, 0, 1, MAX_DAYS) or None,
        not_visited_for_days=parse_integer("notVisitedForDays", not_for, 0, 1, MAX_DAYS) or None,
    )


async def _lines(contacts: AsyncIterator[Contact]) -> AsyncIterator[str]:
    yield BYTE_ORDER_MARK + csv_line(COLUMNS)
    async for contact in contacts:
        consent = contact.consents[-1]
        values = (
            escape_formulas(contact.email),
            contact.language,
            time_cell(consent.at, ZoneInfo("UTC")),
            consent.source,
            "yes" if consent.is_confirmed else "no",
            escape_formulas(consent.wording),
            escape_formulas(consent.origin),
        )
        yield csv_line(values)
