"""All that interactions stores, under the names that its use cases have for it."""

from typing import Any

from services.interactions.domain import Event, User
from services.interactions.storage import purchase_times, relations, reviews
from services.interactions.storage.insights import MongoInsights
from services.interactions.storage.privacy import MongoPrivacy
from services.interactions.storage.relations import EVENTS, USERS, MongoRelation
from services.kit.messaging.outbox import Outbox
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.replica import MongoPeople, MongoReplica

INDEXES: Indexes = {**purchase_times.INDEXES, **relations.INDEXES, **reviews.INDEXES}


def stores(database: Mongo, outbox: Outbox, media_url: str) -> dict[str, Any]:
    """Return the arguments of `Ports`; people's pictures are shown at `media_url`."""
    return {
        "events": MongoReplica(database, EVENTS, Event),
        "users": MongoPeople(database, User, media_url),
        "reviews": reviews.MongoReviews(database),
        "insights": MongoInsights(database),
        "privacy": MongoPrivacy(database),
        "likes": MongoRelation(database, "likes", of=EVENTS, counter="likes"),
        "attendance": MongoRelation(database, "attendance", of=EVENTS, counter="participants"),
        "purchase_times": purchase_times.MongoPurchaseTimes(database),
        "follows": MongoRelation(database, "follows", of=USERS, counter="followers"),
        "blocks": MongoRelation(database, "blocks", of=USERS, counter="blockers"),
        "outbox": outbox,
        "transaction": database.transaction,
        "group_commit": GroupCommit(database),
    }
