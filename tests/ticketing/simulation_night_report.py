"""Compares each event's night report with the ledger and with the cashiers' own records."""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import cast

from services.ticketing.night_report import wiring
from services.ticketing.night_report.application import NightReports
from ticketing.money_harness import Platform, as_user
from ticketing.money_simulation import Listing
from ticketing.simulation_box_office import Drawer
from ticketing.simulation_rules import LEDGER, rule


async def check_night_reports(
    platform: Platform, listings: Iterable[Listing], drawers: Sequence[Drawer]
) -> None:
    """Check the revenue by tender, and that the cash equals that of the counted drawers."""
    dependencies = wiring.build(platform.pod.core).dependencies
    reports = cast("NightReports", dependencies["night_reports"])
    for listing in listings:
        expected: Counter[str] = Counter()
        async for row in platform.database["ledger"].find({"eventId": listing.id}):
            expected["online"] -= row["moved"].get("tickets", 0)
        for drawer in drawers:
            if drawer.listing is listing and drawer.counted is not None:
                expected.update(cash=drawer.taken("cash"), card=drawer.taken("card"))
        sales = (await reports.get(as_user(listing.seller), listing.id)).sales
        with rule(LEDGER):
            assert Counter(dict(sales.tenders)) == expected, listing
            assert (sales.takings.cash if sales.takings else 0) == expected["cash"], listing
