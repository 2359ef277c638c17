"""Routes that offer wallets, and save a ticket to Google Wallet."""

from typing import Annotated, TypedDict

from litestar import get, post
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.kit.http.api_docs.openapi import Parameters, documented
from services.kit.http.app import (
    ALLOWS_LOCKED_LINK,
    ALLOWS_SUSPENDED,
    BEARER,
    OPEN_TO_GUESTS,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.schemas import View, about
from services.ticketing.google_wallet.application import GooglePasses

Passes = NamedDependency[GooglePasses]


class WalletsView(View, frozen=True, kw_only=True):
    """The wallets that the installation issues passes for."""

    apple: Annotated[bool, about("Whether `getWalletPass` is available.")]
    google: Annotated[bool, about("Whether `createGooglePass` is available.")]


class GooglePassView(View, frozen=True):
    """A pass that can be added to Google Wallet."""

    url: Annotated[str, about("Google's page that adds the pass. It works for one Google account.")]


@get("/wallets", tags=["tickets"], summary="List wallets", operation_id="listWallets")
async def list_wallets(google_passes: Passes) -> WalletsView:
    """Return which wallets are configured."""
    return WalletsView(
        apple=google_passes.tickets.wallet is not None, google=google_passes.wallet is not None
    )


@post(
    "/tickets/{ticket_id:str}/google-pass",
    status_code=200,
    tags=["tickets"],
    guards=[reject_unknown_parameters],
    security=BEARER,
    responses=documented(401, 403, 404, 409, 503),
    summary="Create a Google Wallet pass",
    opt={**OPEN_TO_GUESTS, **ALLOWS_SUSPENDED, **ALLOWS_LOCKED_LINK},
    operation_id="createGooglePass",
)
async def create_google_pass(
    ticket_id: FromPath[str], caller: Caller, google_passes: Passes
) -> GooglePassView:
    """Return the save link for a ticket that can be scanned, or 404 without Google Wallet.

    Repeating the request returns a link to the same pass.
    """
    return GooglePassView(await google_passes.save(caller, ticket_id))


ROUTES = (list_wallets, create_google_pass)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    google_passes: GooglePasses
