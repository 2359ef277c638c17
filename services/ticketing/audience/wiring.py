"""Wires the audience."""

from dataclasses import dataclass

from services.kit.storage.revocations import Revocations
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.audience.application.consents import Consents
from services.ticketing.audience.application.keys import AudienceKeys
from services.ticketing.audience.application.management import AudienceUseCases
from services.ticketing.audience.application.opt_ins import OptInUseCases
from services.ticketing.audience.application.personal_data import AudienceData, GuestSubscriptions
from services.ticketing.audience.application.segments import Segments
from services.ticketing.audience.application.sending import AudienceSending
from services.ticketing.audience.application.subscriptions import SubscriptionUseCases
from services.ticketing.audience.http import Dependencies
from services.ticketing.audience.storage import contacts as contact_storage
from services.ticketing.audience.storage import opt_ins as opt_in_storage
from services.ticketing.audience.storage.visitors import MongoVisitors
from services.ticketing.core.storage.counters import MongoHourlyCounters
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.guest_checkout.application.secrets import GuestSecrets


@dataclass(frozen=True, kw_only=True)
class Audience:
    """The audience feature, and the objects that other features use."""

    feature: Feature
    management: AudienceUseCases
    opt_ins: OptInUseCases
    subscriptions: SubscriptionUseCases
    guests: GuestSubscriptions


def build(core: Core, *, secrets: GuestSecrets, sellers: MongoSellers) -> Audience:
    """Build the use cases that record consent, evaluate segments and suppress addresses."""
    keys = AudienceKeys(secrets.digest, core.settings.public_url("ticketing"))
    contacts = contact_storage.MongoContacts(core.database)
    suppressions = contact_storage.MongoSuppressions(core.database)
    opt_in_repository = opt_in_storage.MongoOptIns(core.database)
    visitors = MongoVisitors(core.database)
    segments = Segments(contacts=contacts, visitors=visitors, clock=core.clock)
    consents = Consents(
        contacts=contacts,
        suppressions=suppressions,
        revoked_contacts=Revocations(core.database, "audience contact"),
        revoked_consents=Revocations(core.database, "audience consent"),
        keys=keys,
        transaction=core.transaction,
        clock=core.clock,
    )
    opt_ins = OptInUseCases(
        events=core.events,
        users=core.users,
        orders=core.orders,
        opt_ins=opt_in_repository,
        consents=consents,
        keys=keys,
        restrictions=core.restrictions,
        transaction=core.transaction,
        sends_email=core.settings.sends_email,
        clock=core.clock,
    )
    subscriptions = SubscriptionUseCases(
        users=core.users,
        contacts=contacts,
        consents=consents,
        keys=keys,
        restrictions=core.restrictions,
        transaction=core.transaction,
    )
    management = AudienceUseCases(
        contacts=contacts,
        suppressions=suppressions,
        consents=consents,
        segments=segments,
        keys=keys,
        counters=MongoHourlyCounters(core.database),
        read_audit=core.read_audit,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    sending = AudienceSending(
        users=core.users,
        sellers=sellers,
        visitors=visitors,
        contacts=contacts,
        suppressions=suppressions,
        consents=consents,
        segments=segments,
        keys=keys,
        restrictions=core.restrictions,
        transaction=core.transaction,
        clock=core.clock,
    )
    personal_data = AudienceData(
        contacts=contacts,
        suppressions=suppressions,
        opt_ins=opt_in_repository,
        consents=consents,
        keys=keys,
    )
    return Audience(
        feature=Feature(
            dependencies=Dependencies(
                audience=management,
                audience_sending=sending,
                opt_ins=opt_ins,
                subscriptions=subscriptions,
            ),
            indexes=[contact_storage.INDEXES, opt_in_storage.INDEXES],
            jobs={"opt-ins": opt_ins.run},
            personal_data=[personal_data],
            reapply_revocations=[consents.reapply_revocations],
        ),
        management=management,
        opt_ins=opt_ins,
        subscriptions=subscriptions,
        guests=GuestSubscriptions(
            events=core.events,
            contacts=contacts,
            opt_ins=opt_in_repository,
            visitors=visitors,
            consents=consents,
            keys=keys,
            clock=core.clock,
        ),
    )
