"""Routes for campaigns, for incoming bounces and complaints, and for paused senders."""

from datetime import datetime
from typing import Annotated

import msgspec
from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts.audience import Segment
from services.contracts.errors import InvalidError
from services.contracts.languages import DEFAULT_LANGUAGE, LANGUAGES
from services.contracts.teams import Permission
from services.kit.http.admin import AdminController
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import (
    BEARER,
    AnyRequest,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.http.paging import cursor_window
from services.kit.http.schemas import CursorPage, Date, Input, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import instant_text, parse_instant
from services.notifications.application.campaigns.editing import CampaignUseCases
from services.notifications.application.campaigns.reputation import Reputation
from services.notifications.domain.campaigns import (
    MAX_EVENTS,
    MAX_SUBJECT,
    MAX_TEXT,
    TESTS_PER_HOUR,
    Campaign,
    Content,
    Reason,
    SenderPauseReason,
    Standing,
    Status,
    valid_content,
)

EXAMPLE_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"
MANAGE = team_permission(Permission.MANAGE_AUDIENCE)
MAX_REPORT_BYTES = 1_000_000

Campaigns = NamedDependency[CampaignUseCases]
EventId = Annotated[str, msgspec.Meta(pattern="^[A-Za-z0-9_-]+$", max_length=100)]
Version = Annotated[
    Annotated[int, msgspec.Meta(ge=1, le=2**31)] | None,
    about("The `version` that the caller has seen. If set, a later edit causes a conflict.", 1),
]


class CampaignInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The content and the recipients of a campaign."""

    subject: Annotated[
        str, about(f"Subject and heading. At most {MAX_SUBJECT} characters.", "This Friday")
    ]
    text: Annotated[
        str, about(f"Plain text of at most {MAX_TEXT} characters.", "Doors open at 23:00.")
    ]
    event_ids: Annotated[
        Annotated[list[EventId], msgspec.Meta(max_length=MAX_EVENTS)],
        about("The organization's own published, listed events to show as cards.", []),
    ] = msgspec.field(default_factory=list)
    segment: Annotated[Segment, about("The subscribers to email. The default is all.")] = Segment()

    def content(self) -> Content:
        """Return the validated content."""
        return valid_content(self.subject, self.text, self.event_ids)


class CampaignChange(CampaignInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The new content and recipients of a campaign."""

    version: Version = None


class CampaignSendInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """When to send a campaign."""

    send_at: Annotated[
        Timestamp | None,
        about("A time within the next year. The default is now.", "2030-05-02T16:00:00Z"),
    ] = None
    version: Version = None

    def time(self) -> datetime | None:
        """Return the parsed time."""
        try:
            return None if self.send_at is None else parse_instant(self.send_at)
        except ValueError as error:
            raise InvalidError("sendAt: expected an RFC 3339 time", field="sendAt") from error


class CampaignCounts(View, frozen=True, kw_only=True):
    """The progress of a campaign. Opens and clicks are not tracked."""

    recipients: Annotated[int, about("Subscribers in the segment when sending started.")]
    sent: Annotated[int, about("Emails sent, including those that bounced.")]
    skipped: Annotated[int, about("Recipients who were no longer subscribed at their turn.")]
    failed: Annotated[int, about("Emails that the mail server did not accept.")]
    bounces: Annotated[int, about("Emails to an address that does not exist.")]
    complaints: Annotated[int, about("Emails that their recipient reported as spam.")]


class CampaignView(View, frozen=True, kw_only=True):
    """A campaign."""

    id: Annotated[str, about("ID of the campaign.")]
    status: Annotated[Status, about("State of the campaign.")]
    reason: Annotated[Reason | None, about("Why the campaign is paused, or ended early.")] = None
    subject: Annotated[str, about("Subject and heading.")]
    text: Annotated[str, about("Body as plain text.")]
    event_ids: Annotated[list[str], about("The events that are shown as cards.")]
    segment: Annotated[Segment, about("The subscribers to email.")]
    version: Annotated[int, about("Increases with each edit.")]
    counts: Annotated[CampaignCounts, about("The progress so far.")]
    created_at: Annotated[Timestamp, about("Time at which the draft was created.")]
    send_at: Annotated[Timestamp | None, about("Time for which it was scheduled.")] = None
    started_at: Annotated[Timestamp | None, about("Time at which sending first started.")] = None
    finished_at: Annotated[Timestamp | None, about("Time at which it was done.")] = None


class CampaignPage(CursorPage[CampaignView], frozen=True, kw_only=True):
    """A page of campaigns, newest first."""

    items: Annotated[list[CampaignView], about("The campaigns on this page.")]


class CampaignEvent(View, frozen=True, kw_only=True):
    """An event that a campaign can show."""

    id: Annotated[str, about("ID of the event.")]
    title: Annotated[str, about("Title of the event.")]
    night_of: Annotated[Date | None, about("Local date on which the night begins.")] = None


class CampaignSetup(View, frozen=True, kw_only=True):
    """Whether an organization can send campaigns, and the events that they can show."""

    is_email_enabled: Annotated[bool, about("Whether this site has a mail server.")]
    is_verified: Annotated[bool, about("Whether the organization is verified.")]
    pause_reason: Annotated[
        SenderPauseReason | None, about("Set until an administrator lets it send again.")
    ] = None
    events: Annotated[list[CampaignEvent], about("Up to 1,000 events, by start.")]


class CampaignPreview(View, frozen=True, kw_only=True):
    """A campaign's email, without a working unsubscribe link."""

    subject: Annotated[str, about("Subject of the email.")]
    html: Annotated[str, about("The HTML body.")]
    text: Annotated[str, about("The plain text body.")]


class CampaignTestResult(View, frozen=True, kw_only=True):
    """A test email that the mail server has accepted."""

    email: Annotated[str, about("The caller's email address.")]


class PausedSender(View, frozen=True, kw_only=True):
    """An organization that cannot send campaigns. The numbers are zero after a restore."""

    organization_id: Annotated[str, about("User ID of the organization.")]
    reason: Annotated[SenderPauseReason, about("The limit that was reached.")]
    paused_at: Annotated[Timestamp, about("Time of the pause.")]
    sent: Annotated[int, about("Emails that the limit was applied to.")]
    bounces: Annotated[int, about("Bounces of these emails.")]
    complaints: Annotated[int, about("Complaints about these emails.")]


class PausedSenderPage(CursorPage[PausedSender], frozen=True, kw_only=True):
    """A page of paused senders, longest paused first."""

    items: Annotated[list[PausedSender], about("The senders on this page.")]


class CampaignController(Controller):
    """The campaigns of the calling organization."""

    path = "/campaigns"
    tags = ("campaigns",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @DEEP_PAGES
    @get(
        responses=documented(400, 401, 403, 503),
        summary="List campaigns",
        operation_id="listCampaigns",
        opt=MANAGE,
    )
    async def list_campaigns(
        self,
        caller: Caller,
        campaigns: Campaigns,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> CampaignPage:
        """Return the organization's campaigns, newest first."""
        return CampaignPage.of(await campaigns.page(caller, cursor_window(limit, cursor)), _view)

    @get(
        "/setup",
        responses=documented(401, 403, 503),
        summary="Get the campaign setup",
        operation_id="getCampaignSetup",
        opt=MANAGE,
    )
    async def setup(self, caller: Caller, campaigns: Campaigns) -> CampaignSetup:
        """Return whether the organization can send, and the events that it can show."""
        setup = await campaigns.setup(caller)
        return CampaignSetup(
            is_email_enabled=setup.is_email_enabled,
            is_verified=setup.is_verified,
            pause_reason=setup.standing.reason,
            events=[
                CampaignEvent(id=event_id, title=event.name or "", night_of=event.night_of)
                for event_id, event in setup.events.items()
            ],
        )

    @post(
        responses=documented(
            401, 403, 503, codes={400: ["event-unavailable"], 409: ["campaign-limit"]}
        ),
        summary="Create a campaign",
        operation_id="createCampaign",
        opt=MANAGE,
    )
    async def create(
        self, data: JSONBody[CampaignInput], caller: Caller, campaigns: Campaigns
    ) -> CampaignView:
        """Create a draft."""
        return _view(await campaigns.create(caller, data.content(), data.segment))

    @get(
        "/{campaign_id:str}",
        responses=documented(401, 403, 404, 503),
        summary="Get a campaign",
        operation_id="getCampaign",
        opt=MANAGE,
    )
    async def get_campaign(
        self, campaign_id: FromPath[str], caller: Caller, campaigns: Campaigns
    ) -> CampaignView:
        """Return a campaign and its progress."""
        return _view(await campaigns.get(caller, campaign_id))

    @put(
        "/{campaign_id:str}",
        responses=documented(
            401,
            403,
            404,
            503,
            codes={400: ["event-unavailable"], 409: ["campaign-status", "campaign-edited"]},
        ),
        summary="Edit a campaign",
        operation_id="editCampaign",
        opt=MANAGE,
    )
    async def edit(
        self,
        campaign_id: FromPath[str],
        data: JSONBody[CampaignChange],
        caller: Caller,
        campaigns: Campaigns,
    ) -> CampaignView:
        """Edit a draft or a paused campaign. The segment is fixed once sending has started."""
        return _view(
            await campaigns.edit(caller, campaign_id, data.content(), data.segment, data.version)
        )

    @delete(
        "/{campaign_id:str}",
        responses=documented(401, 403, 404, 503, codes={409: ["campaign-status"]}),
        summary="Delete a draft campaign",
        operation_id="deleteCampaign",
        opt=MANAGE,
    )
    async def remove(
        self, campaign_id: FromPath[str], caller: Caller, campaigns: Campaigns
    ) -> None:
        """Delete a draft. Other campaigns cannot be deleted."""
        await campaigns.delete(caller, campaign_id)

    @get(
        "/{campaign_id:str}/preview",
        responses=documented(400, 401, 403, 404, 503),
        summary="Preview a campaign",
        operation_id="previewCampaign",
        opt=MANAGE,
    )
    async def preview(
        self,
        campaign_id: FromPath[str],
        caller: Caller,
        campaigns: Campaigns,
        language: FromQuery[str | None] = None,
    ) -> CampaignPreview:
        """Return the email as it would be sent now, without events that are unavailable."""
        content = await campaigns.preview(caller, campaign_id, _language(language))
        return CampaignPreview(subject=content.subject, html=content.html, text=content.text)

    @post(
        "/{campaign_id:str}/test",
        status_code=200,
        responses=documented(
            400,
            401,
            404,
            429,
            503,
            codes={403: ["email-not-verified"], 409: ["sender-not-verified", "email-disabled"]},
        ),
        summary="Send a test email",
        description="Email the campaign to the caller's own verified address, at most "
        f"{TESTS_PER_HOUR} times per hour.",
        operation_id="sendCampaignTest",
        opt=team_permission(Permission.MANAGE_AUDIENCE, allows_keys=False),
    )
    async def send_test(
        self,
        campaign_id: FromPath[str],
        caller: Caller,
        campaigns: Campaigns,
        language: FromQuery[str | None] = None,
    ) -> CampaignTestResult:
        """Email the campaign to the caller."""
        email = await campaigns.send_test(caller, campaign_id, _language(language))
        return CampaignTestResult(email=email)

    @post(
        "/{campaign_id:str}/send",
        status_code=200,
        responses=documented(
            401,
            403,
            404,
            503,
            codes={
                400: ["event-unavailable"],
                409: [
                    "sender-not-verified",
                    "campaign-status",
                    "campaign-edited",
                    "sender-paused",
                    "no-recipients",
                    "email-disabled",
                ],
            },
        ),
        summary="Send a campaign",
        operation_id="sendCampaign",
        opt=MANAGE,
    )
    async def send(
        self,
        campaign_id: FromPath[str],
        data: JSONBody[CampaignSendInput],
        caller: Caller,
        campaigns: Campaigns,
    ) -> CampaignView:
        """Send, schedule or resume a campaign. A resumed one skips those who have the email."""
        return _view(await campaigns.send(caller, campaign_id, data.time(), data.version))

    @post(
        "/{campaign_id:str}/pause",
        status_code=200,
        responses=documented(401, 403, 404, 503, codes={409: ["campaign-status"]}),
        summary="Pause a campaign",
        operation_id="pauseCampaign",
        opt=MANAGE,
    )
    async def pause(
        self, campaign_id: FromPath[str], caller: Caller, campaigns: Campaigns
    ) -> CampaignView:
        """Pause sending within seconds. A campaign that has not started becomes a draft."""
        return _view(await campaigns.pause(caller, campaign_id))

    @post(
        "/{campaign_id:str}/stop",
        status_code=200,
        responses=documented(401, 403, 404, 503, codes={409: ["campaign-status"]}),
        summary="Stop a campaign",
        operation_id="stopCampaign",
        opt=MANAGE,
    )
    async def stop(
        self, campaign_id: FromPath[str], caller: Caller, campaigns: Campaigns
    ) -> CampaignView:
        """End a sending or paused campaign for good."""
        return _view(await campaigns.stop(caller, campaign_id))


@post(
    "/mail-reports",
    status_code=204,
    tags=["campaigns"],
    guards=[reject_unknown_parameters],
    request_max_body_size=MAX_REPORT_BYTES,
    responses=documented(400, 408, 413, 503),
    summary="Receive a bounce or complaint",
    operation_id="receiveMailReport",
)
async def receive_report(request: AnyRequest, reputation: NamedDependency[Reputation]) -> None:
    """Process an email that arrived at the bounce address. The body is the raw message.

    The secret token of the original email authenticates a report. The response is the same for a
    report without one, which is ignored. Repeat the request after a 5xx response.
    """
    await reputation.receive(await request.body())


class PausedSenderController(AdminController):
    """The organizations that were paused for too many bounces or complaints."""

    @DEEP_PAGES
    @get(
        "/paused-senders",
        responses=documented(400, 401, 403, 503),
        summary="List paused senders",
        operation_id="listPausedSenders",
    )
    async def list_paused(
        self,
        reputation: NamedDependency[Reputation],
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> PausedSenderPage:
        """Return the organizations that cannot send campaigns, longest paused first."""
        page = await reputation.list_paused(cursor_window(limit, cursor))
        return PausedSenderPage.of(page, _paused_view)

    @post(
        "/paused-senders/{organization_id:str}/resumption",
        status_code=204,
        responses=documented(401, 404, 503, codes={403: ["own-case"]}),
        summary="Lift a sender's pause",
        operation_id="resumeSender",
    )
    async def resume(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        reputation: NamedDependency[Reputation],
    ) -> None:
        """Let an organization send again. Its earlier emails no longer count towards the limits."""
        await reputation.resume(caller, organization_id)


def _language(language: str | None) -> str:
    if language and language not in LANGUAGES:
        raise InvalidError(f"language: expected one of {', '.join(LANGUAGES)}", field="language")
    return language or DEFAULT_LANGUAGE


def _time(moment: datetime | None) -> str | None:
    return None if moment is None else instant_text(moment)


def _view(campaign: Campaign) -> CampaignView:
    return CampaignView(
        id=campaign.id,
        status=campaign.status,
        reason=campaign.reason,
        subject=campaign.content.subject,
        text=campaign.content.text,
        event_ids=campaign.content.event_ids,
        segment=campaign.segment,
        version=campaign.version,
        counts=msgspec.convert(campaign.counts, CampaignCounts, from_attributes=True),
        created_at=instant_text(campaign.created_at),
        send_at=_time(campaign.send_at),
        started_at=_time(campaign.started_at),
        finished_at=_time(campaign.finished_at),
    )


def _paused_view(standing: Standing) -> PausedSender:
    return PausedSender(
        organization_id=standing.id,
        reason=standing.reason or "bounces",
        paused_at=_time(standing.paused_at) or "",
        sent=standing.counts.sent,
        bounces=standing.counts.bounces,
        complaints=standing.counts.complaints,
    )


ROUTES = (CampaignController, PausedSenderController, receive_report)
PARAMETERS: Parameters = {
    "campaign_id": described("The campaign's ID.", f"campaign_{EXAMPLE_ID}", format="id"),
    "organization_id": described("The organization's user ID.", EXAMPLE_ID, format="id"),
    "language": described(
        "Language of the template. The default is English.", "it", enum=[*LANGUAGES, ""]
    ),
}
