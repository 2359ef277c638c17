"""Creates the repositories of the interactions service and collects their indexes."""

from dataclasses import dataclass

from services.interactions.application import ports
from services.interactions.application.transactions import Transactions
from services.interactions.domain import Event, User
from services.interactions.storage import page_views, purchase_times, relations, reviews
from services.interactions.storage.insights import MongoInsights
from services.interactions.storage.privacy import MongoPrivacy
from services.interactions.storage.relations import EVENTS, USERS, MongoRelation
from services.interactions.storage.suggestions import MongoSuggestions
from services.kit.storage import revocations
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.ports import Outbox, Replica, Restrictions
from services.kit.storage.replica import MongoReplica, MongoUserReplica

INDEXES: Indexes = {
    **page_views.INDEXES,
    **purchase_times.INDEXES,
    **relations.INDEXES,
    **reviews.INDEXES,
    **revocations.INDEXES,
}


@dataclass(frozen=True, kw_only=True)
class Stores:
    """The repositories of one database, with its outbox and transaction runners."""

    events: Replica[Event]
    users: Replica[User]
    reviews: ports.Reviews
    insights: ports.Insights
    page_views: ports.PageViews
    privacy: ports.Privacy
    suggestions: ports.Suggestions
    likes: ports.Likes
    attendance: ports.Attendance
    purchase_times: ports.PurchaseTimes
    follows: ports.Follows
    blocks: ports.Blocks
    restrictions: Restrictions
    outbox: Outbox
    transactions: Transactions


def mongo_stores(
    database: Mongo, outbox: Outbox, restrictions: Restrictions, media_url: str
) -> Stores:
    """Create the MongoDB repositories. `media_url` is the public base URL of avatars."""
    return Stores(
        events=MongoReplica(database, EVENTS, Event),
        users=MongoUserReplica(database, User, media_url),
        reviews=reviews.MongoReviews(database),
        insights=MongoInsights(database),
        page_views=page_views.MongoPageViews(database),
        privacy=MongoPrivacy(database),
        suggestions=MongoSuggestions(database),
        likes=MongoRelation(database, "likes", of=EVENTS, counter="likes"),
        attendance=MongoRelation(database, "attendance", of=EVENTS, counter="participants"),
        purchase_times=purchase_times.MongoPurchaseTimes(database),
        follows=MongoRelation(database, "follows", of=USERS, counter="followers"),
        blocks=MongoRelation(database, "blocks", of=USERS, counter="blockers"),
        restrictions=restrictions,
        outbox=outbox,
        transactions=Transactions(single=database.transaction, grouped=GroupCommit(database)),
    )
