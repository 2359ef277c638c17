"""Assembles the ticketing service from its features."""

from dataclasses import dataclass, replace

from services.kit.caching.response_cache import BY_ID, by_id_and_parent
from services.kit.database_context import DatabaseContext
from services.kit.restore_hooks import RestoreHooks, in_order
from services.kit.service import Service
from services.ticketing import messaging
from services.ticketing.accounting import wiring as accounting_wiring
from services.ticketing.add_ons import wiring as add_ons_wiring
from services.ticketing.admin import wiring as admin_wiring
from services.ticketing.api import API
from services.ticketing.audience import wiring as audience_wiring
from services.ticketing.barred_list import wiring as barred_list_wiring
from services.ticketing.box_office import wiring as box_office_wiring
from services.ticketing.catalog import wiring as catalog_wiring
from services.ticketing.catalog.gateways.events_client import HttpEventsClient
from services.ticketing.checkout import wiring as checkout_wiring
from services.ticketing.consistency import wiring as consistency_wiring
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.http.budgets import DOOR_READS
from services.ticketing.core.wiring import Core, Feature, build_core, build_order_writer, merge
from services.ticketing.disputes import wiring as disputes_wiring
from services.ticketing.door import wiring as door_wiring
from services.ticketing.google_wallet import wiring as google_wallet_wiring
from services.ticketing.guest_checkout import wiring as guest_checkout_wiring
from services.ticketing.guest_hosts import wiring as guest_hosts_wiring
from services.ticketing.guest_list import wiring as guest_list_wiring
from services.ticketing.guest_list.gateways import HttpSenders
from services.ticketing.imports import wiring as imports_wiring
from services.ticketing.leftovers import wiring as leftovers_wiring
from services.ticketing.night_report import wiring as night_report_wiring
from services.ticketing.order_management import wiring as order_management_wiring
from services.ticketing.outside_tickets import wiring as outside_tickets_wiring
from services.ticketing.payments import wiring as payments_wiring
from services.ticketing.personal_data import UserData
from services.ticketing.promo_codes import wiring as promo_codes_wiring
from services.ticketing.promoters import wiring as promoters_wiring
from services.ticketing.questions import wiring as questions_wiring
from services.ticketing.refunds import wiring as refunds_wiring
from services.ticketing.reports import wiring as reports_wiring
from services.ticketing.sale_alerts import wiring as sale_alerts_wiring
from services.ticketing.sale_setups import wiring as sale_setups_wiring
from services.ticketing.settings import TicketingSettings as Settings
from services.ticketing.tables import wiring as tables_wiring
from services.ticketing.tickets import wiring as tickets_wiring
from services.ticketing.transfers import wiring as transfers_wiring
from services.ticketing.waiting_list import wiring as waiting_list_wiring
from services.ticketing.webhooks import wiring as webhooks_wiring


@dataclass(frozen=True, kw_only=True)
class Features:
    """The merged contributions of all features, and what the message handlers need of them."""

    merged: Feature
    order_writer: OrderWriter
    catalog: catalog_wiring.Catalog
    accounting: accounting_wiring.Accounting
    reports: reports_wiring.Reports
    audience: audience_wiring.Audience


def build(settings: Settings) -> Service:
    """Build the ticketing service without opening any connections."""
    context = DatabaseContext("ticketing", settings)
    memberships = context.memberships(settings.users_url)
    core = build_core(
        settings,
        database=context.database,
        outbox=context.outbox,
        restrictions=context.restrictions,
        memberships=memberships,
    )
    features = build_features(core, context)
    merged = features.merged
    user_data = UserData(
        events=core.events,
        users=core.users,
        ticket_types=core.ticket_types,
        orders=core.orders,
        order_writer=features.order_writer,
        restrictions=core.restrictions,
        features=merged.personal_data,
    )
    consumer_use_cases = messaging.UseCases(
        events=features.catalog.events,
        users=core.users,
        erasure=context.erasure(user_data),
        measures=features.accounting.measures,
        verifications=features.accounting.verifications,
        payout_guard=features.accounting.payout_guard,
        withdrawals=features.catalog.withdrawals,
        summaries=features.reports.summaries,
        email_subscriptions=features.audience.subscriptions,
    )
    context.state[DOOR_READS] = settings.read_budget("door reads")
    context.sandbox = replace(context.sandbox, jobs=["payments", "bookkeeping"])
    return context.service(
        API,
        context.consumers(messaging.subscriptions, consumer_use_cases),
        export=user_data.export,
        memberships=memberships,
        api_keys=context.api_keys(settings.users_url),
        dependencies=merged.dependencies,
        indexes=merged.indexes_by_collection,
        prepare=merged.prepare,
        jobs=merged.jobs,
        checks=merged.checks,
        close=merged.close,
        restore_hooks=RestoreHooks(
            replaced_keys=merged.replaced_keys,
            before_messages=in_order(merged.before_messages),
            reconcile_payments=in_order(merged.reconcile_payments),
            reapply_revocations=in_order(merged.reapply_revocations),
            invalidate_cursors=in_order(merged.invalidate_cursors),
            check_invariants=in_order(merged.check_invariants),
        ),
        cached={
            "ticket_types": by_id_and_parent("eventId"),
            "add_ons": by_id_and_parent("eventId"),
            "events": BY_ID,
        },
    )


def build_features(core: Core, context: DatabaseContext) -> Features:
    """Build each feature after the features that it uses."""
    webhooks = webhooks_wiring.build(core)
    core = replace(core, order_observer=webhooks.recorder)
    provider = payments_wiring.build_provider(core.settings, core.database)
    promo_codes = promo_codes_wiring.build(core)
    tracking = waiting_list_wiring.build_tracking(core)
    order_writer = build_order_writer(
        core, promo_code_counter=promo_codes.uses, offer_tracker=tracking.offer_tracker
    )
    books = accounting_wiring.build_books(core, provider)
    payments = payments_wiring.build(
        core, order_writer=order_writer, provider=provider, refund_gate=books.refund_gate
    )
    refunds = refunds_wiring.build(core, order_writer=order_writer)
    tickets = tickets_wiring.build(
        core,
        http_client=context.client,
        gate_names=door_wiring.build_gate_names(core),
        entry_rules=door_wiring.build_entry_rules(core),
    )
    promoters = promoters_wiring.build(core)
    accounting = accounting_wiring.build(
        core,
        books,
        commissions=promoters.repository,
        provider=provider,
        payments=payments.use_cases,
        lost_orders=payments.lost_orders,
        lost_order_use_cases=payments.lost_order_use_cases,
        return_urls=payments.return_urls,
    )
    catalog = catalog_wiring.build(
        core,
        events_client=HttpEventsClient(core.settings.events_url, context),
        provider=provider,
        promo_codes=promo_codes.codes,
        promoters=promoters.repository,
        settlements=accounting.settlements,
        payout_accounts=accounting.seller_use_cases,
        seller_approvals=accounting.verifications,
        event_followers=[
            promo_codes.periods,
            door_wiring.build_event_follower(core),
            guest_list_wiring.build_event_follower(core),
            refunds.event_follower,
            tables_wiring.build_event_follower(core),
        ],
    )
    guest_key = guest_checkout_wiring.build_key(core)
    audience = audience_wiring.build(core, secrets=guest_key.secrets, sellers=accounting.sellers)
    senders = HttpSenders(
        users_url=core.settings.users_url, tokens=context.tokens, client=context.client
    )
    barred_list = barred_list_wiring.build(core, is_verified=senders.is_verified)
    checkout = checkout_wiring.build(
        core,
        bars=barred_list.checks,
        order_writer=order_writer,
        provider=provider,
        payment_sessions=payments.sessions,
        lost_orders=payments.lost_orders,
        return_urls=payments.return_urls,
        code_lookup=promo_codes.lookup,
        code_uses=promo_codes.uses,
        promoters=promoters.repository,
        ticket_type_use_cases=catalog.ticket_types,
        seller_approvals=accounting.verifications,
        entry_rules=door_wiring.build_entry_rules(core),
        secrets=guest_key.secrets,
        opt_ins=audience.opt_ins,
    )
    door = door_wiring.build(
        core, order_writer=order_writer, keys=tickets.keys, bars=barred_list.checks
    )
    box_office = box_office_wiring.build(
        core, order_writer=order_writer, ticket_type_writer=catalog.ticket_types.ticket_type_writer
    )
    add_ons = add_ons_wiring.build(
        core, order_writer=order_writer, ticket_types=catalog.ticket_types, codes=door.codes
    )
    reports = reports_wiring.build(core, door_revenue=night_report_wiring.build_door_revenue(core))
    guest_list = guest_list_wiring.build(
        core,
        order_writer=order_writer,
        senders=senders,
        bars=barred_list.checks,
    )
    outside_tickets = outside_tickets_wiring.build(core, order_writer=order_writer)
    imports = imports_wiring.build(
        core,
        outside_tickets=outside_tickets.use_cases,
        guests=guest_list.use_cases,
        audience=audience.management,
    )
    transfers = transfers_wiring.build(
        core,
        bars=barred_list.checks,
        order_writer=order_writer,
        revoked_codes=tickets.revoked_codes,
        guest_ids=guest_key.secrets,
    )
    waiting_list = waiting_list_wiring.build(
        core,
        tracking,
        bars=barred_list.checks,
        order_writer=order_writer,
        seller_approvals=accounting.verifications,
        guest_ids=guest_key.secrets,
    )
    guest_checkout = guest_checkout_wiring.build(
        core,
        guest_key,
        order_writer=order_writer,
        revoked_codes=tickets.revoked_codes,
        payments=payments.use_cases,
        holdings=[transfers.holdings, waiting_list.holdings, barred_list.holdings],
        bars=barred_list.checks,
        audience=audience.guests,
    )
    order_management = order_management_wiring.build(
        core,
        order_writer=order_writer,
        transfers=transfers.repository,
        revoked_codes=tickets.revoked_codes,
        revoked_links=guest_checkout.revoked_links,
        guest_contacts=guest_checkout.contacts,
        tickets=tickets.use_cases,
        flyers=tickets.flyers,
        sellers=accounting.sellers,
    )
    consistency = consistency_wiring.build(
        core,
        provider=provider,
        payments=payments.use_cases,
        lost_orders=payments.lost_orders,
        lost_order_use_cases=payments.lost_order_use_cases,
        link_origins=payments.cancel_links,
        refunds=refunds.use_cases,
        payouts=accounting.workers.payouts if accounting.workers else None,
        waiting_entries=tracking.entries,
    )
    admin = admin_wiring.build(core, sellers=accounting.sellers, settlements=accounting.settlements)
    disputes = disputes_wiring.build(
        core, provider=provider, payments=payments.use_cases, money_reports=accounting.money_reports
    )
    leftovers = leftovers_wiring.build(
        core,
        door=door.management,
        promoters=promoters.use_cases,
        promo_codes=promo_codes.management,
        guests=guest_list.use_cases,
        outside_tickets=outside_tickets.use_cases,
    )
    sale_setups = sale_setups_wiring.build(
        core,
        ticket_types=catalog.ticket_types,
        door=door.management,
        promo_codes=promo_codes.management,
        promoters=promoters.use_cases,
    )
    tables = tables_wiring.build(core, order_writer=order_writer, ticket_types=catalog.ticket_types)
    questions = questions_wiring.build(
        core, order_writer=order_writer, ticket_types=catalog.ticket_types
    )
    # Restore hooks and erasures run in this order. Ticket codes are revoked before transfers are
    # repeated, and the seller is erased last.
    merged = merge(
        core.feature,
        payments.feature,
        refunds.feature,
        catalog.feature,
        checkout.feature,
        reports.feature,
        tickets.feature,
        google_wallet_wiring.build(core, tickets=tickets.use_cases),
        order_management.feature,
        waiting_list.feature,
        transfers.feature,
        door.feature,
        box_office.feature,
        guest_list.feature,
        guest_hosts_wiring.build(core),
        outside_tickets.feature,
        imports,
        guest_checkout.feature,
        audience.feature,
        questions.feature,
        barred_list.feature,
        sale_alerts_wiring.build(core, secrets=guest_key.secrets),
        add_ons.feature,
        promoters.feature,
        tables.feature,
        promo_codes.feature,
        sale_setups.feature,
        leftovers.feature,
        consistency.feature,
        night_report_wiring.build(core),
        webhooks.feature,
        admin.feature,
        disputes.feature,
        accounting.feature,
    )
    return Features(
        merged=merged,
        order_writer=order_writer,
        catalog=catalog,
        accounting=accounting,
        reports=reports,
        audience=audience,
    )
