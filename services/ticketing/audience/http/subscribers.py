"""Routes with which people give and withdraw their consent."""

from litestar import Controller, MediaType, Response, delete, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.errors import NotFoundError
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    AnyRequest,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.plain_pages import broken_link_page, plain_page
from services.ticketing.audience.application.opt_ins import OptInUseCases
from services.ticketing.audience.application.subscriptions import (
    SubscriptionUseCases,
    UnsubscribePage,
)
from services.ticketing.audience.application.wordings import WORDINGS
from services.ticketing.audience.http import schemas

Subscriptions = NamedDependency[SubscriptionUseCases]


@get(
    "/events/{event_id:str}/consent-requests",
    tags=["audience"],
    guards=[reject_unknown_parameters],
    responses=documented(400, 404, 503),
    summary="List the consent checkboxes of a checkout",
    operation_id="listConsentRequests",
)
async def list_consent_requests(
    event_id: FromPath[str],
    opt_ins: NamedDependency[OptInUseCases],
    language: schemas.Language = "en",
) -> schemas.ConsentRequestList:
    """Return one checkbox for the event's creator, and one for each co-host."""
    items = [
        schemas.ConsentRequestView(
            organization_id=request.organization_id, wording=request.wording, token=token
        )
        for request, token in await opt_ins.list_requests(event_id, language or "en")
    ]
    return schemas.ConsentRequestList(items)


class SubscriptionController(Controller):
    """An account's subscriptions to the emails of organizers."""

    path = "/users/{user_id:str}/subscriptions"
    tags = ("audience",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        responses=documented(401, 403, 503),
        summary="List email subscriptions",
        operation_id="listEmailSubscriptions",
    )
    async def list_own(
        self, user_id: FromPath[str], caller: Caller, subscriptions: Subscriptions
    ) -> schemas.EmailSubscriptionList:
        """Return the subscriptions of the caller's account and of its verified address."""
        items = [
            schemas.EmailSubscriptionView(
                id=contact.id,
                organization_name=name,
                email=contact.email,
                consent=schemas.record_view(contact.consents[0]),
            )
            for contact, name in await subscriptions.list_own(caller, user_id)
        ]
        return schemas.EmailSubscriptionList(items)

    @delete(
        "/{contact_id:str}",
        responses=documented(401, 403, 404, 503),
        summary="End an email subscription",
        operation_id="endEmailSubscription",
        opt=ALLOWS_SUSPENDED,
    )
    async def withdraw(
        self,
        user_id: FromPath[str],
        contact_id: FromPath[str],
        caller: Caller,
        subscriptions: Subscriptions,
    ) -> None:
        """Withdraw consent to one organizer's emails. Tickets are still emailed."""
        await subscriptions.withdraw(caller, user_id, contact_id)


class UnsubscribeController(Controller):
    """The unsubscribe link in an organizer's emails."""

    path = "/unsubscribe/{unsubscribe_token:str}"
    tags = ("audience",)

    @get(
        media_type=MediaType.HTML,
        responses=documented(404, 503),
        summary="Get the page of an unsubscribe link",
        operation_id="getAudienceUnsubscribePage",
    )
    async def confirmation_page(
        self, request: AnyRequest, unsubscribe_token: FromPath[str], subscriptions: Subscriptions
    ) -> Response[str]:
        """Return a confirmation form. GET does not unsubscribe, as email scanners open links."""
        try:
            page = await subscriptions.page(unsubscribe_token)
        except NotFoundError as error:
            return broken_link_page(request, error, _broken_link_text)
        button = WORDINGS.translate(page.language, "unsubscribe.button")
        return plain_page(page.language, text=_text(page, "question"), button=button)

    @post(
        status_code=200,
        media_type=MediaType.HTML,
        responses=documented(404, 503),
        summary="Unsubscribe from an organizer's emails",
        operation_id="unsubscribeFromAudience",
    )
    async def unsubscribe(
        self, request: AnyRequest, unsubscribe_token: FromPath[str], subscriptions: Subscriptions
    ) -> Response[str]:
        """Unsubscribe in one click (RFC 8058). The body is ignored. Tickets are still emailed."""
        try:
            page = await subscriptions.unsubscribe(unsubscribe_token)
        except NotFoundError as error:
            return broken_link_page(request, error, _broken_link_text)
        return plain_page(page.language, text=f"{_text(page, 'done')} {_text(page, 'again')}")


def _broken_link_text(language: str) -> str:
    return WORDINGS.translate(language, "unsubscribe.broken")


def _text(page: UnsubscribePage, key: str) -> str:
    name = page.organization_name or WORDINGS.translate(page.language, "unsubscribe.unnamed")
    return WORDINGS.translate(page.language, f"unsubscribe.{key}", name=name)
