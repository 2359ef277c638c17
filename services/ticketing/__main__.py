"""Implements the commands of ``python -m services`` that belong to ticketing."""

import json
import os
import sys
from collections.abc import Mapping
from contextlib import AsyncExitStack

import uvloop

from services.kit.database_context import DatabaseContext
from services.kit.messaging.outbox import Outbox
from services.kit.runtime.clock import instant_text
from services.kit.runtime.settings import load
from services.kit.storage.mongo import Mongo
from services.ticketing.accounting.application.payout_commands import PayoutCommands
from services.ticketing.accounting.application.reconciliation import Adjustments
from services.ticketing.accounting.application.settlement_writer import SettlementWriter
from services.ticketing.accounting.domain.reconciliation import Mismatch
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.domain.settlements import ON_HOLD, Settlement
from services.ticketing.accounting.storage.bank_transfers import BankTransferLog
from services.ticketing.accounting.storage.journal import MongoJournal
from services.ticketing.accounting.storage.receipts import MongoReceipts
from services.ticketing.accounting.storage.reconciliation import MongoMatches
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.consistency.application.check import ConsistencyCheck, ConsistencyReport
from services.ticketing.core.domain.money import major
from services.ticketing.core.storage.allotments import MongoAllotments
from services.ticketing.core.storage.ledger import MongoLedger
from services.ticketing.core.storage.orders import MongoOrders
from services.ticketing.core.storage.ticket_types import MongoTicketTypes
from services.ticketing.core.storage.upgrade import MongoUpgrade
from services.ticketing.core.wiring import build_core
from services.ticketing.payments.application.lost_orders import LostOrderUseCases
from services.ticketing.payments.storage.lost_orders import MongoLostOrders
from services.ticketing.rehearsal import wiring as rehearsal_wiring
from services.ticketing.rehearsal.domain import Plan, Result
from services.ticketing.settings import TicketingSettings
from services.ticketing.tickets.storage.keys import TicketKeys
from services.ticketing.waiting_list.storage import MongoWaitingList


async def statement(mongo_url: str, event_id: str) -> ConsistencyReport:
    """Build an event's sales statement (stock and money totals) from the ticketing database."""
    database = Mongo(mongo_url, service="statement")
    try:
        check = ConsistencyCheck(
            ticket_types=MongoTicketTypes(database),
            allotments=MongoAllotments(database),
            waiting_entries=MongoWaitingList(database),
            orders=MongoOrders(database),
            ledger=MongoLedger(database),
            snapshot=database.snapshot,
        )
        return await check.build(event_id)
    finally:
        await database.close()


async def replace_ticket_keys(database: Mongo) -> list[str]:
    """Replace the keys that sign tickets, and return their IDs."""
    return await TicketKeys(database).replace_all()


async def check_rollback(mongo_url: str, *, unblock: bool) -> bool:
    """Print and return whether release 0.2.0 can start. With `unblock`, first allow it."""
    database = Mongo(mongo_url, service="rollback")
    repository = MongoUpgrade(database)
    try:
        if unblock:
            await repository.remove_block()
        block = await repository.get_block()
    finally:
        await database.close()
    if block is None:
        sys.stdout.write("release 0.2.0 can start\n")
        return True
    sys.stdout.write(f"release 0.2.0 is blocked since {instant_text(block.since)}: {block.cause}\n")
    return False


async def print_orphaned_payments(mongo_url: str, *, refund: bool) -> None:
    """Print one JSON line for each paid lost order. With `refund`, first schedule their refunds."""
    database = Mongo(mongo_url, service="orphaned-payments")
    lost_orders = MongoLostOrders(database)
    try:
        if refund:
            use_cases = LostOrderUseCases(
                lost_orders=lost_orders,
                provider=None,
                notices=None,
                transaction=database.transaction,
            )
            await use_cases.approve_refunds()
        async for lost_order in lost_orders.iter_all():
            payment = lost_order.payment
            if payment.received:
                line = {
                    "orderId": lost_order.id,
                    "paymentId": payment.id,
                    "currency": lost_order.currency,
                    "received": major(payment.received, lost_order.currency),
                    "refunded": major(payment.refunded, lost_order.currency),
                    "state": lost_order.state,
                }
                _print_json(line)
    finally:
        await database.close()


async def run_payouts(
    mongo_url: str, action: str, event_id: str = "", amount: float = 0, reference: str = ""
) -> None:
    """Run ``payouts list``, ``record`` or ``retry``, and print each settlement as a JSON line."""
    async with AsyncExitStack() as cleanup:
        database = Mongo(mongo_url, service="payouts")
        cleanup.push_async_callback(database.close)
        settlements = MongoSettlements(database)
        sellers = MongoSellers(database)
        writer = SettlementWriter(
            settlements=settlements,
            sellers=sellers,
            journal=MongoJournal(database),
            outbox=Outbox(database),
        )
        commands = PayoutCommands(
            settlements=settlements,
            settlement_writer=writer,
            transfer_log=BankTransferLog(database, "payout"),
            transaction=database.transaction,
        )
        if action == "record":
            await _print_settlement(await commands.record(event_id, amount, reference), database)
        elif action == "retry":
            await _print_settlement(await commands.retry(event_id), database)
        else:
            async for settlement in settlements.iter_unpaid():
                await _print_settlement(settlement, database)
            async for seller in sellers.iter_debtors():
                debts = {code: major(debt, code) for code, debt in seller.debts.items() if debt}
                _print_json({"state": "debt", **await _describe(seller, database), "debts": debts})


async def _describe(seller: Seller, database: Mongo) -> Mapping[str, object]:
    """Identify a seller. After its account is deleted, only its receipts have its details."""
    receipt = await MongoReceipts(database).latest(seller.id)
    details = seller.details or (receipt.seller if receipt else None)
    return {
        "organizerId": seller.user_id or None,
        "seller": details and details.legal_name,
        "email": (details and details.email) or None,
        "accountId": seller.account_id or None,
        "accountState": seller.account_state,
    }


async def _print_settlement(settlement: Settlement, database: Mongo) -> None:
    seller = await MongoSellers(database).get(settlement.seller_id)
    holds = await MongoSettlements(database).holds()
    has_hold = holds.covers(settlement) or settlement.is_held_for_debt
    is_on_hold = has_hold and settlement.state in {"due", "failed"}
    last_payout = settlement.payouts[-1] if settlement.payouts else None
    _print_json(
        {
            "eventId": settlement.id,
            "title": settlement.title,
            **await _describe(seller, database),
            "state": ON_HOLD if is_on_hold else settlement.state,
            "dueAt": instant_text(settlement.payable_at),
            "currency": settlement.currency,
            "owed": major(settlement.owed, settlement.currency),
            "paid": major(settlement.paid, settlement.currency),
            "payoutId": last_payout and last_payout.id,
            "failure": (last_payout and last_payout.failure) or None,
        }
    )


async def record_bank_refund(order_id: str, amount: float, reference: str) -> None:
    """Run ``refunds record``. It needs all settings of ticketing, because it calls the provider."""
    from services.ticketing.app import build_features  # noqa: PLC0415 - only this command uses it

    settings = load(TicketingSettings, os.environ)
    context = DatabaseContext("ticketing", settings)
    core = build_core(
        settings,
        database=context.database,
        outbox=context.outbox,
        restrictions=context.restrictions,
        memberships=context.memberships(settings.users_url),
    )
    features = build_features(core, context)
    async with AsyncExitStack() as cleanup:
        for close in (context.database.close, context.client.aclose, *features.merged.close):
            cleanup.push_async_callback(close)
        await features.accounting.bank_refunds.record(None, order_id, amount, reference)
    _print_json({"orderId": order_id, "amount": amount, "reference": reference})


async def run_reconciliation(mongo_url: str, action: str, subject: str = "") -> None:
    """Run ``reconciliation list``, ``run`` or ``accept``, and print mismatches as JSON lines."""
    async with AsyncExitStack() as cleanup:
        database = Mongo(mongo_url, service="reconciliation")
        cleanup.push_async_callback(database.close)
        matches = MongoMatches(database)
        if action == "run":
            await matches.request_run()
            sys.stderr.write("the next run starts within a minute\n")
        elif action == "accept":
            adjustments = Adjustments(
                journal=MongoJournal(database), matches=matches, transaction=database.transaction
            )
            _print_mismatch(await adjustments.accept(subject))
        else:
            async for mismatch in matches.iter_mismatches():
                _print_mismatch(mismatch)


def _print_mismatch(mismatch: Mismatch) -> None:
    # Minor units, because the provider can report a currency that tickets are not sold in.
    differences = {"providerMinusLedger": mismatch.differences, "unit": "minor"}
    _print_json({"subject": mismatch.id, "since": instant_text(mismatch.since), **differences})


async def rehearse(*, currency: str, country: str, account: str, manual_payouts: bool) -> bool:
    """Make each Stripe call with the key in the environment, and return whether all succeeded.

    Raises:
        SettingsError: ``PAYMENTS_SECRET_KEY`` is not a test key.
    """
    plan = Plan(
        currency=currency.upper(),
        country=country.upper(),
        account_id=account,
        uses_connect=not manual_payouts,
    )
    url = os.environ.get("PAYMENTS_URL", "")
    rehearsal = rehearsal_wiring.build(
        plan, secret_key=os.environ.get("PAYMENTS_SECRET_KEY", ""), url=url, report=_print_result
    )
    sys.stdout.write(f"Rehearsing against {url or 'Stripe'}\n")
    try:
        has_passed = await rehearsal.run()
    finally:
        await rehearsal.payments.close()
    sys.stdout.write("The rehearsal passed.\n" if has_passed else "The rehearsal failed.\n")
    return has_passed


def _print_result(result: Result) -> None:
    detail = f": {result.detail}" if result.detail else ""
    sys.stdout.write(f"{result.status:<8}{result.name}{detail}\n")
    sys.stdout.flush()


def _print_json(line: Mapping[str, object]) -> None:
    sys.stdout.write(f"{json.dumps(line)}\n")


async def main(event_id: str) -> int:
    """Print an event's statement. Return 1 if it is inconsistent or has no ticket types."""
    report = await statement(os.environ["MONGO_URL"], event_id)
    if not report.types:
        sys.stderr.write(f"no ticket types found for event {event_id}\n")
        return 1
    sys.stdout.write(f"{report}\n")
    return int(bool(report.problems))


if __name__ == "__main__":
    sys.exit(uvloop.run(main(sys.argv[1])))
