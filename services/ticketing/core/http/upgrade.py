"""Finalizes the upgrade before requests that release 0.2.0 would not honour (ADR 148)."""

from typing import cast

from litestar import post
from litestar.di import NamedDependency
from litestar.handlers import BaseRouteHandler, HTTPRouteHandler

from services.contracts.orders import FINALIZE_UPGRADE_PATH
from services.kit.http.app import BEARER, AnyConnection, AnyRequest, Caller, dependency
from services.kit.http.personal_data import check_service
from services.ticketing.core.application.upgrade import Upgrade

UpgradeDependency = NamedDependency[Upgrade]


async def finalizes_upgrade(connection: AnyConnection, handler: BaseRouteHandler) -> None:
    """Finalize the upgrade before a route runs (a Litestar guard).

    Raises:
        UnavailableError: a pod of release 0.2.0 is running.
    """
    upgrade: Upgrade = await dependency(connection, "upgrade")
    await upgrade.finalize(str(cast("HTTPRouteHandler", handler).operation_id))


@post(FINALIZE_UPGRADE_PATH, status_code=204, include_in_schema=False, security=BEARER)
async def finalize_for_edit(
    request: AnyRequest, caller: Caller, upgrade: UpgradeDependency
) -> None:
    """Finalize the upgrade before the events service stores an edit that gives buyers a right."""
    check_service(request, caller)
    await upgrade.finalize("updateEvent")
