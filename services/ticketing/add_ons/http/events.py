"""Routes for the add-ons of an event."""

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts.teams import Permission
from services.kit.caching.response_cache import (
    Public,
    cacheable_for_guests,
    invalidating,
    mark_public,
)
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, Visitor, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.teams import team_permission
from services.ticketing.add_ons.application.management import AddOnUseCases
from services.ticketing.add_ons.http import schemas
from services.ticketing.core.http.upgrade import finalizes_upgrade

AddOns = NamedDependency[AddOnUseCases]
TERMS_CONFLICTS = [
    "name-taken",
    "no-ticket-types",
    "payout-account-required",
    "seller-approval-required",
]


class AddOnController(Controller):
    """What an event sells besides admission. Only its creator can change that."""

    path = "/events/{event_id:str}"
    tags = ("add-ons",)
    middleware = (invalidating,)
    guards = (reject_unknown_parameters,)

    @get(
        "/add-ons",
        middleware=[cacheable_for_guests],
        responses=documented(403, 404, 503),
        summary="List the add-ons on sale",
        opt=team_permission(Permission.READ_EVENTS),
        operation_id="listAddOns",
    )
    async def on_sale(
        self, event_id: FromPath[str], visitor: Visitor, add_ons: AddOns
    ) -> schemas.AddOnList:
        """Return the add-ons that `createCheckoutSession` accepts in `items[].addOns`."""
        stored = await add_ons.list_all(visitor, event_id)
        source_ids = (event_id, *(add_on.id for add_on in stored))
        mark_public(Public(source_ids=source_ids, is_writer=lambda _: True))
        return schemas.AddOnList([schemas.add_on_view(item) for item in stored if item.is_on_sale])

    @post(
        "/add-ons",
        security=BEARER,
        responses=documented(
            400,
            401,
            404,
            503,
            codes={
                403: ["email-not-verified"],
                409: [*TERMS_CONFLICTS, "conflict", "too-many-add-ons"],
            },
        ),
        summary="Create an add-on",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="createAddOn",
        guards=(finalizes_upgrade,),
    )
    async def create(
        self,
        event_id: FromPath[str],
        data: JSONBody[schemas.AddOnInput],
        caller: Caller,
        add_ons: AddOns,
    ) -> schemas.AddOnView:
        """Offer an add-on with every ticket. A price has the same requirements as a ticket's."""
        return schemas.add_on_view(await add_ons.create(caller, event_id, data.terms()))

    @put(
        "/add-ons/{add_on_id:str}",
        security=BEARER,
        responses=documented(
            400,
            401,
            404,
            503,
            codes={
                403: ["email-not-verified"],
                409: [*TERMS_CONFLICTS, "below-taken", "add-on-ordered"],
            },
        ),
        summary="Update an add-on",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="updateAddOn",
    )
    async def change(
        self,
        event_id: FromPath[str],
        add_on_id: FromPath[str],
        data: JSONBody[schemas.AddOnInput],
        caller: Caller,
        add_ons: AddOns,
    ) -> schemas.AddOnView:
        """Replace the terms of an add-on. Ordered units keep their price, and fix its name."""
        return schemas.add_on_view(await add_ons.change(caller, event_id, add_on_id, data.terms()))

    @delete(
        "/add-ons/{add_on_id:str}",
        security=BEARER,
        responses=documented(401, 403, 404, 503, codes={409: ["add-on-ordered"]}),
        summary="Delete an add-on",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="deleteAddOn",
    )
    async def remove(
        self, event_id: FromPath[str], add_on_id: FromPath[str], caller: Caller, add_ons: AddOns
    ) -> None:
        """Delete an add-on that has no sold or reserved units."""
        await add_ons.delete(caller, event_id, add_on_id)

    @ExpensiveRead()
    @get(
        "/add-on-sales",
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="Get the sales of add-ons",
        opt=team_permission(Permission.READ_SALES),
        operation_id="getAddOnSales",
    )
    async def sales(
        self, event_id: FromPath[str], caller: Caller, add_ons: AddOns
    ) -> schemas.AddOnSalesView:
        """Return all add-ons with their sales and redemptions, also those that are not on sale."""
        return schemas.sales_view(await add_ons.sales(caller, event_id))
