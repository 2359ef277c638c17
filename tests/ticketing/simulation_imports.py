"""Adds imports of outside tickets to the simulation. Other operations act on the tickets too."""

from services.contracts.errors import RefusedError
from services.ticketing.outside_tickets import domain
from services.ticketing.outside_tickets.domain import TicketRow
from ticketing.money_harness import as_user
from ticketing.selling_simulation import SellingSimulation
from ticketing.simulation_rules import rule

IMPORT = "After an import, each accepted row has exactly the ticket that it describes."
CODES = ("TK-1", "TK-2", "TK-3")
VALID_CHANCE = 0.75


async def import_tickets(simulation: SellingSimulation) -> bool:
    """Import two of a few codes, so that later imports move, cancel and restore tickets."""
    listing = await simulation._pick_listing()
    random = simulation.random
    rows = [
        TicketRow(code, random.choice(list(listing.prices)), "Ada", random.random() < VALID_CHANCE)
        for code in random.sample(CODES, 2)
    ]
    seller = as_user(listing.seller)
    results = await simulation._send(
        lambda pod: pod.outside_tickets.import_rows(
            seller, listing.id, "Tickety", rows, is_dry_run=False
        )
    )
    for row, result in zip(rows, results, strict=True):
        if result != "skipped" and not isinstance(result, RefusedError):
            order = await simulation.platform.order(domain.order_id(listing.id, row.code))
            (ticket,) = order.tickets
            with rule(IMPORT):
                assert (order.status == "COMPLETED", order.total) == (row.is_valid, 0), order
                assert ticket.type_id == row.type_id or not row.is_valid, order
    return "added" in results
