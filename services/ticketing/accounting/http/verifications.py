"""Routes that request, review and show the verification of an organization."""

from typing import Annotated, get_args

from litestar import Controller, get, post
from litestar.datastructures import State
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter
from msgspec.structs import asdict

from services.contracts.teams import Permission
from services.kit.http.admin import AdminController
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.paging import cursor_window, page_from_lookahead
from services.kit.http.schemas import CursorPage, ReasonsInput, View, about
from services.kit.http.teams import team_permission
from services.kit.identity.memberships import check_impartial
from services.kit.runtime.clock import instant_text
from services.ticketing.accounting.application.seller_links import Link
from services.ticketing.accounting.application.verifications import Review, VerificationUseCases
from services.ticketing.accounting.domain.identities import LinkKind
from services.ticketing.accounting.domain.verifications import (
    Decision,
    DenialReason,
    SellerIdentity,
    VerificationState,
)
from services.ticketing.accounting.http.payout_schemas import (
    Address,
    Country,
    Email,
    LegalName,
    SellerView,
    VatNumber,
    VerificationView,
    seller_view,
)
from services.ticketing.core.http.money_schemas import MoneyView, money
from services.ticketing.core.http.parameters import Number, OrganizerId, choice

VERIFICATION_STATES = get_args(VerificationState)

Verifications = NamedDependency[VerificationUseCases]
StateFilter = Annotated[str | None, QueryParameter(name="verificationState")]


class LegalDetailsView(View, frozen=True, kw_only=True):
    """The legal entity behind an organization."""

    legal_name: LegalName
    address: Address
    country: Country
    vat_number: VatNumber = None


class PublicSellerView(View, frozen=True, kw_only=True):
    """An organization's badge, and its details for the checkout."""

    is_verified: Annotated[bool, about("Whether the current names and details are approved.")]
    seller: Annotated[LegalDetailsView | None, about("The details that were last approved.")] = None


class SellerIdentityView(LegalDetailsView, frozen=True, kw_only=True):
    """The values that a verification covers."""

    name: Annotated[str, about("Display name of the organization.")]
    username: Annotated[str, about("Username of the organization.")]


class LinkedAccountView(View, frozen=True, kw_only=True):
    """A suspended or indebted account that has something in common with an organization."""

    user_id: Annotated[str | None, about("User ID. Absent if the account was deleted.")] = None
    name: Annotated[str | None, about("Display name. Absent if the account was deleted.")] = None
    is_suspended: Annotated[bool, about("Whether the account is suspended.")]
    debts: Annotated[list[MoneyView], about("What the account owes, in each currency.")]
    matches: Annotated[list[LinkKind], about("What both accounts have used.")]


class AdminVerificationView(VerificationView, frozen=True, kw_only=True):
    """A verification with the values to review."""

    organization_id: Annotated[str, about("User ID of the organization.")]
    email: Email
    fingerprint: Annotated[str, about("Identifies `current`. Send it with the decision.")]
    current: Annotated[SellerIdentityView, about("The organization's current values.")]
    approved: Annotated[SellerIdentityView | None, about("The last approved values.")] = None
    linked_accounts: Annotated[
        list[LinkedAccountView] | None, about("Up to 20 linked accounts. Only lists have them.")
    ] = None


class AdminVerificationPage(CursorPage[AdminVerificationView], frozen=True, kw_only=True):
    """A page of verifications."""

    items: Annotated[list[AdminVerificationView], about("The verifications on this page.")]


class VerificationDecisionInput(
    ReasonsInput, frozen=True, kw_only=True, forbid_unknown_fields=True
):
    """An administrator's decision on a verification."""

    decision: Annotated[Decision, about("`revoke` withdraws an earlier approval.", "reject")]
    fingerprint: Annotated[str, about("The `fingerprint` of the reviewed values.", "0" * 64)]
    reason: Annotated[
        DenialReason | None, about("Required to reject or revoke.", "details-incorrect")
    ] = None


class VerificationController(Controller):
    """The verification of one organization."""

    path = "/organizations/{user_id:str}"
    tags = ("payouts",)
    guards = (reject_unknown_parameters,)

    @get(
        "/verification",
        responses=documented(400, 404, 503),
        summary="Get an organization's verification",
        operation_id="getVerification",
    )
    async def get_public(
        self, user_id: FromPath[str], verifications: Verifications
    ) -> PublicSellerView:
        """Return the badge and the approved legal details. Unreviewed details are not public."""
        is_verified, approved = await verifications.get_public(user_id)
        details = None
        if approved is not None:
            details = LegalDetailsView(
                legal_name=approved.legal_name,
                address=approved.address,
                country=approved.country,
                vat_number=approved.vat_number or None,
            )
        return PublicSellerView(is_verified=is_verified, seller=details)

    @post(
        "/seller/verification",
        status_code=200,
        security=BEARER,
        responses=documented(400, 401, 403, 503, codes={409: ["seller-details-required"]}),
        summary="Request verification",
        opt=team_permission(Permission.MANAGE_PAYOUTS),
        operation_id="requestVerification",
    )
    async def request_review(
        self, user_id: FromPath[str], caller: Caller, verifications: Verifications
    ) -> SellerView:
        """Submit the seller's details for review. Approval makes the legal details public."""
        return seller_view(await verifications.request(caller, user_id))


class AdminVerificationController(AdminController):
    """The review queue."""

    @get(
        "/verifications",
        responses=documented(400, 401, 403, 503),
        summary="List verifications",
        operation_id="listVerifications",
    )
    async def list_reviews(
        self,
        verifications: Verifications,
        verification_state: StateFilter = None,
        organizer_id: OrganizerId = None,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> AdminVerificationPage:
        """Return the organizations that have requested verification, oldest change first."""
        window = cursor_window(limit, cursor)
        state = choice("verificationState", verification_state, VERIFICATION_STATES)
        reviews = await verifications.list_reviews(state, organizer_id, window)
        return AdminVerificationPage.of(page_from_lookahead(reviews, window), _review_view)

    @post(
        "/verifications/{organization_id:str}/decision",
        status_code=200,
        responses=documented(
            400, 401, 404, 503, codes={403: ["own-case"], 409: ["details-changed"]}
        ),
        summary="Decide a verification",
        operation_id="decideVerification",
    )
    async def decide(
        self,
        organization_id: FromPath[str],
        data: JSONBody[VerificationDecisionInput],
        caller: Caller,
        verifications: Verifications,
        state: State,
    ) -> AdminVerificationView:
        """Approve or reject a pending request, or revoke an approval.

        If approval is required, a rejection or revocation stops paid sales until the next approval.
        The organization receives a statement of reasons for either, and can appeal.
        """
        await check_impartial(caller, organization_id, state.memberships)
        review = await verifications.decide(
            caller,
            organization_id,
            data.decision,
            fingerprint=data.fingerprint,
            reason=data.reason,
            facts=data.facts,
            reference=data.reference,
        )
        return _review_view(review)


def _identity_view(identity: SellerIdentity) -> SellerIdentityView:
    return SellerIdentityView(**asdict(identity) | {"vat_number": identity.vat_number or None})


def _link_view(link: Link) -> LinkedAccountView:
    return LinkedAccountView(
        user_id=link.seller.user_id or None,
        name=link.name or None,
        is_suspended=link.is_suspended,
        debts=[money(debt, currency) for currency, debt in link.seller.debts.items() if debt > 0],
        matches=list(link.matches),
    )


def _review_view(review: Review) -> AdminVerificationView:
    seller, verification, current, links = review
    return AdminVerificationView(
        organization_id=seller.user_id,
        state=verification.state,
        changed_at=instant_text(verification.changed_at),
        reason=verification.reason,
        email=seller.details.email if seller.details else "",
        fingerprint=current.fingerprint,
        current=_identity_view(current),
        approved=_identity_view(verification.approved) if verification.approved else None,
        linked_accounts=[_link_view(link) for link in links] or None,
    )
