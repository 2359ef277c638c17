"""Wires webhooks."""

from dataclasses import dataclass

from services.kit.storage.revocations import Revocations
from services.ticketing.core.storage.counters import MongoHourlyCounters
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.webhooks.application.feed import FeedReader, Publisher
from services.ticketing.webhooks.application.management import EndpointManagement
from services.ticketing.webhooks.application.personal_data import WebhookData
from services.ticketing.webhooks.application.recorder import Recorder
from services.ticketing.webhooks.application.recovery import WebhookRecovery
from services.ticketing.webhooks.application.sender import Sender
from services.ticketing.webhooks.gateways import WebhookClient
from services.ticketing.webhooks.http import Dependencies
from services.ticketing.webhooks.storage import deliveries as delivery_storage
from services.ticketing.webhooks.storage import endpoints as endpoint_storage
from services.ticketing.webhooks.storage import feeds as feed_storage


@dataclass(frozen=True, kw_only=True)
class Webhooks:
    """The webhook feature, and the observer that all writers of orders call."""

    feature: Feature
    recorder: Recorder


def build(core: Core) -> Webhooks:
    """Build the use cases and jobs that record, publish and send messages."""
    feeds = feed_storage.MongoFeeds(core.database)
    endpoints = endpoint_storage.MongoEndpoints(core.database)
    deliveries = delivery_storage.MongoDeliveries(core.database)
    revoked = Revocations(core.database, "webhook")
    client = WebhookClient(allows_loopback=core.settings.webhooks_allow_loopback, clock=core.clock)
    recorder = Recorder(feeds, core.events, core.clock)
    management = EndpointManagement(
        endpoints=endpoints,
        deliveries=deliveries,
        feeds=feeds,
        recorder=recorder,
        client=client,
        delegations=core.delegations,
        counters=MongoHourlyCounters(core.database),
        revoked=revoked,
        site=core.settings.host,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    reader = FeedReader(
        feeds=feeds,
        endpoints=endpoints,
        recorder=recorder,
        cursors=core.link_tokens,
        transaction=core.transaction,
        clock=core.clock,
    )
    publisher = Publisher(
        feeds=feeds,
        endpoints=endpoints,
        deliveries=deliveries,
        transaction=core.transaction,
        clock=core.clock,
    )
    sender = Sender(
        deliveries=deliveries,
        endpoints=endpoints,
        delegations=core.delegations,
        client=client,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    recovery = WebhookRecovery(
        endpoints=endpoints,
        feeds=feeds,
        management=management,
        revoked=revoked,
        site=core.settings.host,
        transaction=core.transaction,
        clock=core.clock,
    )
    feature = Feature(
        dependencies=Dependencies(webhook_endpoints=management, webhook_feed=reader),
        indexes=[feed_storage.INDEXES, endpoint_storage.INDEXES, delivery_storage.INDEXES],
        jobs={
            "webhook feeds": recorder.run,
            "webhook publisher": publisher.run,
            "webhook sender": sender.run,
            "webhook resumption": sender.release_resumed,
        },
        close=[client.close],
        personal_data=[WebhookData(endpoints=endpoints, feeds=feeds, deliveries=deliveries)],
        reapply_revocations=[recovery.reapply_revocations],
        invalidate_cursors=[recovery.reset_feeds],
    )
    return Webhooks(feature=feature, recorder=recorder)
