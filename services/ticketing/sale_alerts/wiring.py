"""Wires sale alerts."""

from services.kit.storage.revocations import Revocations
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.sale_alerts.application import SaleAlertData, SaleAlertUseCases
from services.ticketing.sale_alerts.http import Dependencies
from services.ticketing.sale_alerts.storage import INDEXES, MongoSaleAlerts


def build(core: Core, *, secrets: GuestSecrets) -> Feature:
    """Build the use cases that store sale alerts and request their emails."""
    alerts = MongoSaleAlerts(core.database)
    use_cases = SaleAlertUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        alerts=alerts,
        ended=Revocations(core.database, "sale alert"),
        digest=secrets.digest,
        restrictions=core.restrictions,
        outbox=core.outbox,
        transaction=core.transaction,
        sends_email=core.settings.sends_email,
        clock=core.clock,
    )
    return Feature(
        dependencies=Dependencies(sale_alerts=use_cases),
        indexes=[INDEXES],
        jobs={"sale alerts": use_cases.run},
        personal_data=[SaleAlertData(alerts=alerts)],
        reapply_revocations=[use_cases.reapply_revocations],
    )
