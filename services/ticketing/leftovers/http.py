"""Routes for the devices, links, codes and guests that team members leave behind."""

from typing import TypedDict

from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.leftovers import (
    LEFTOVER_PARAMETERS,
    REVIEWS_LEFTOVERS,
    LeftoverDecisionInput,
    LeftoverDecisionView,
    LeftoverList,
    MemberId,
    leftover_list,
)
from services.ticketing.leftovers.application import LeftoverReview

Review = NamedDependency[LeftoverReview]


class LeftoverController(Controller):
    """Routes with which an organization or one of its owners reviews what members leave behind."""

    path = "/organizations/{organization_id:str}/leftovers"
    tags = ("teams",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        opt=REVIEWS_LEFTOVERS,
        responses=documented(400),
        summary="List leftover items",
        operation_id="listLeftoverItems",
    )
    async def list_leftovers(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        leftover_review: Review,
        member_id: MemberId = None,
    ) -> LeftoverList:
        """Return the door devices, promoter links, promo codes and guests that are still valid."""
        return leftover_list(await leftover_review.leftovers(caller, organization_id, member_id))

    @post(
        "/decisions",
        status_code=200,
        opt=REVIEWS_LEFTOVERS,
        responses=documented(400, 409),
        summary="Keep or revoke leftover items",
        operation_id="decideLeftoverItem",
    )
    async def decide(
        self,
        organization_id: FromPath[str],
        data: JSONBody[LeftoverDecisionInput],
        caller: Caller,
        leftover_review: Review,
    ) -> LeftoverDecisionView:
        """Keep or revoke an item. Also succeeds if the item is gone.

        Revoking a promoter link invalidates only its secret. Revoking guests cancels their unused
        tickets.
        """
        has_more = await leftover_review.decide(
            caller, organization_id, data.key(), data.action, data.count
        )
        return LeftoverDecisionView(has_more=has_more)


ROUTES = (LeftoverController,)
PARAMETERS = LEFTOVER_PARAMETERS


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    leftover_review: LeftoverReview
