"""Routes for the co-hosts that team members leave behind."""

from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.events.application.co_hosts import CoHostReview
from services.kit.caching.response_cache import invalidating
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.leftovers import (
    REVIEWS_LEFTOVERS,
    LeftoverDecisionInput,
    LeftoverDecisionView,
    LeftoverList,
    MemberId,
    leftover_list,
)

Review = NamedDependency[CoHostReview]


class LeftoverController(Controller):
    """Routes with which an organization or one of its owners reviews what members leave behind."""

    path = "/organizations/{organization_id:str}/leftovers"
    tags = ("collaborations",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        opt=REVIEWS_LEFTOVERS,
        responses=documented(400),
        summary="List leftover co-hosts",
        operation_id="listLeftoverCoHosts",
    )
    async def list_leftovers(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        co_host_review: Review,
        member_id: MemberId = None,
    ) -> LeftoverList:
        """Return co-hosts and pending invitations, grouped by organization and inviter."""
        return leftover_list(await co_host_review.leftovers(caller, organization_id, member_id))

    @post(
        "/decisions",
        status_code=200,
        middleware=[invalidating],
        opt=REVIEWS_LEFTOVERS,
        responses=documented(400, 409),
        summary="Keep or revoke leftover co-hosts",
        operation_id="decideLeftoverCoHost",
    )
    async def decide(
        self,
        organization_id: FromPath[str],
        data: JSONBody[LeftoverDecisionInput],
        caller: Caller,
        co_host_review: Review,
    ) -> LeftoverDecisionView:
        """Confirm a co-host or remove it from its events. Also succeeds if the item is gone."""
        has_more = await co_host_review.decide(
            caller, organization_id, data.key(), data.action, data.count
        )
        return LeftoverDecisionView(has_more=has_more)
