"""Recounts the stock, the promo code uses and the ticket holders from the stored documents.

This module uses no production code, so that a wrong rule cannot confirm itself.
"""

from collections import Counter
from dataclasses import dataclass
from functools import cached_property
from operator import itemgetter

from services.kit.storage.mongo import Document
from ticketing.money_harness import Platform

HELD = ("PENDING_PAYMENT",)
SOLD = ("ACTIVE", "USED", "DISPUTED")
COLLECTIONS = (
    *("events", "ticket_types", "orders", "allotments"),
    *("promo_codes", "waiting_list", "ticket_transfers", "add_ons"),
)


def _is_sold(ticket: Document) -> bool:
    """Return whether a ticket counts as sold. A used ticket does, even after a refund."""
    return ticket["status"] in SOLD or "usedAt" in ticket


def takes_place(ticket: Document) -> bool:
    return ticket["status"] in HELD or _is_sold(ticket)


@dataclass
class StockAudit:
    """The documents of each collection. Use `check_stock` to load and check them."""

    events: list[Document]
    ticket_types: list[Document]
    orders: list[Document]
    allotments: list[Document]
    promo_codes: list[Document]
    waiting_list: list[Document]
    ticket_transfers: list[Document]
    add_ons: list[Document]

    @cached_property
    def tickets(self) -> list[Document]:
        return [ticket for order in self.orders for ticket in order["tickets"]]

    def check(self) -> None:
        """Assert the invariants that hold after every transaction."""
        self.check_counters()
        self.check_allotments()
        self.check_face_values()
        self.check_codes()
        self.check_holders()
        self.check_add_ons()

    def check_add_ons(self) -> None:
        """Check that a unit is taken while its ticket is held, sold or listed, or once redeemed."""
        taken: Counter[str] = Counter()
        for ticket in self.tickets:
            is_owned = ticket["status"] in HELD + SOLD or "listedAt" in ticket
            for add_on in ticket.get("addOns", ()):
                redeemed = len(add_on.get("redemptions", ()))
                assert redeemed <= add_on["quantity"], ticket
                taken[add_on["id"]] += add_on["quantity"] if is_owned else redeemed
        for add_on in self.add_ons:
            assert add_on["taken"] == taken[add_on["_id"]] <= add_on["capacity"], add_on

    def check_counters(self) -> None:
        """Check `capacity = free + held + allotted + sold`, and the capacity of each event."""
        held = Counter(item["typeId"] for item in self.tickets if item["status"] in HELD)
        sold = Counter(item["typeId"] for item in self.tickets if _is_sold(item))
        allotted: Counter[str] = Counter()
        listed: Counter[str] = Counter()
        for allotment in self.allotments:
            assert 0 <= allotment["remaining"] <= allotment["size"], allotment
            allotted[allotment["typeId"]] += allotment["remaining"]
            listed[allotment["typeId"]] += 0 if allotment["ownerId"] else allotment["remaining"]
        waiting: Counter[str] = Counter()
        for entry in self.waiting_list:
            waiting[entry["typeId"]] += entry["quantity"] if entry["state"] == "waiting" else 0
        taken_by_event: Counter[str] = Counter()
        for row in self.ticket_types:
            counts = tuple(item[row["_id"]] for item in (held, allotted, sold, listed, waiting))
            assert counts == itemgetter("held", "allotted", "sold", "listed", "waiting")(row), row
            taken = row["held"] + row["allotted"] + row["sold"]
            assert row["capacity"] - taken == row["free"] >= 0, row
            taken_by_event[row["eventId"]] += taken
        capacities = {event["_id"]: event.get("capacity") for event in self.events}
        for row in self.ticket_types:
            if (capacity := capacities[row["eventId"]]) is not None:
                assert capacity - taken_by_event[row["eventId"]] == row["eventFree"] >= 0, row

    def check_allotments(self) -> None:
        """Check that each allotment agrees with its tickets, its offer and its listed ticket."""
        taken = Counter(ticket.get("allotmentId") for ticket in self.tickets if takes_place(ticket))
        # A listed ticket still counts as taken from its code's allotment, also once it is resold.
        listed_by_code = Counter(
            order["code"]["id"]
            for order in self.orders
            for ticket in order["tickets"]
            if "code" in order
            and ticket.get("allotmentId", "").startswith(f"resale_{ticket['id']}")
        )
        in_offers: Counter[tuple[str, str]] = Counter()
        for row in self.allotments:
            if not row.get("isResold"):
                missing = row["size"] - row["remaining"] - taken[row["_id"]]
                assert 0 <= missing <= listed_by_code[row["ownerId"]], row
            if row["ownerId"].startswith("offer:"):
                in_offers[row["ownerId"], row["typeId"]] += row["remaining"]
        assert dict(in_offers) == {
            (f"offer:{entry['userId']}", entry["typeId"]): entry["quantity"]
            for entry in self.waiting_list
            if entry["state"] == "offered"
        }
        listings = [row["listedTicketId"] for row in self.allotments if row["kind"] == "resale"]
        assert sorted(listings) == sorted(item["id"] for item in self.tickets if "listedAt" in item)

    def check_face_values(self) -> None:
        """Check that a listing is at most its ticket's face value, and that its buyer pays it."""
        listings = {row["_id"]: row for row in self.allotments if row["kind"] == "resale"}
        for ticket in self.tickets:
            booking_fee = ticket.get("fee", 0) if ticket.get("passesFee") else 0
            add_ons = sum(item["unitPrice"] * item["quantity"] for item in ticket.get("addOns", ()))
            face_value = ticket["price"] - add_ons - booking_fee + ticket.get("discount", 0)
            listing = listings.get(ticket.get("allotmentId"))
            if listing and listing["listedTicketId"] == ticket["id"]:
                assert face_value >= listing["faceValue"], ticket
            elif listing and ticket["status"] in HELD + SOLD:
                assert face_value == listing["faceValue"], ticket

    def check_codes(self) -> None:
        live = [order for order in self.orders if order["status"] != "CANCELLED"]
        uses = Counter(order["code"]["id"] for order in live if "code" in order)
        for code in self.promo_codes:
            count = uses.pop(code["_id"], 0)
            assert code.get("uses", 0) == count <= code["rules"].get("maxUses", count), code
        assert not uses

    def check_holders(self) -> None:
        """Check that each accepted transfer came from the holder, and ends at the current one."""
        holders = {
            item["id"]: order["userId"] for order in self.orders for item in order["tickets"]
        }
        accepted = [row for row in self.ticket_transfers if row["status"] == "accepted"]
        for transfer in sorted(accepted, key=itemgetter("closedAt")):
            assert holders[transfer["ticketId"]] == transfer["senderId"], transfer
            holders[transfer["ticketId"]] = transfer["recipientId"]
        transfers = Counter(transfer["ticketId"] for transfer in accepted)
        for order in self.orders:
            for ticket in order["tickets"]:
                assert ticket.get("holderId", order["userId"]) == holders[ticket["id"]], ticket
                assert ticket.get("generation", 0) == transfers[ticket["id"]], ticket

    def check_nothing_is_open(self) -> None:
        """Check that no hold, offer or listing is left. All events and codes must have ended."""
        assert [item for item in self.tickets if item["status"] in HELD or "listedAt" in item] == []
        assert [row for row in self.allotments if row["kind"] != "guest-list"] == []
        assert [row for row in self.waiting_list if row["state"] in {"waiting", "offered"}] == []
        assert [row for row in self.ticket_transfers if row["status"] == "offered"] == []


async def check_stock(platform: Platform) -> StockAudit:
    rows = {name: await platform.database[name].find().to_list() for name in COLLECTIONS}
    stock = StockAudit(**rows)
    stock.check()
    return stock
