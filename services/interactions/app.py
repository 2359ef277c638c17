"""Wires the interactions service."""

from services.interactions import messaging
from services.interactions.application.attendance import AttendanceUseCases
from services.interactions.application.follows import FollowUseCases
from services.interactions.application.insights import InsightUseCases
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.privacy import PrivacyUseCases
from services.interactions.application.reviews import ReviewUseCases
from services.interactions.application.user_data import UserData
from services.interactions.domain import Event, User
from services.interactions.http.api import API
from services.interactions.storage import purchase_times, relations, reviews
from services.interactions.storage.insights import MongoInsights
from services.interactions.storage.privacy import MongoPrivacy
from services.interactions.storage.relations import EVENTS, USERS, MongoRelation
from services.interactions.storage.reviews import MongoReviews
from services.kit.database_context import DatabaseContext, DatabaseSettings
from services.kit.service import Service
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.replica import MongoPeople, MongoReplica

Settings = DatabaseSettings


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    context = DatabaseContext("interactions", settings)
    database, ports = context.database, context.ports
    likes = LikeUseCases(
        events=MongoReplica(database, EVENTS, Event),
        users=MongoPeople(database, User, settings.public_url("media")),
        reviews=MongoReviews(database),
        insights=MongoInsights(database),
        privacy=MongoPrivacy(database),
        likes=MongoRelation(database, "likes", of=EVENTS, counter="likes"),
        attendance=MongoRelation(database, "attendance", of=EVENTS, counter="participants"),
        purchase_times=purchase_times.MongoPurchaseTimes(database),
        follows=MongoRelation(database, "follows", of=USERS, counter="followers"),
        blocks=MongoRelation(database, "blocks", of=USERS, counter="blockers"),
        outbox=ports["outbox"],
        transaction=ports["transaction"],
        group_commit=GroupCommit(database),
    )
    stores = vars(likes)
    attendance, data = AttendanceUseCases(**stores), UserData(**stores)
    insights = InsightUseCases(**stores)
    erasures = context.erasure(data), context.event_erasure(data.erase_event)
    handled = messaging.UseCases(likes.events, likes.users, attendance, insights, *erasures)
    return context.service(
        API,
        context.consumers(messaging.subscriptions, handled, likes.group_commit),
        export=data.export,
        dependencies={
            "attendance": attendance,
            "likes": likes,
            "follows": FollowUseCases(**stores),
            "reviews": ReviewUseCases(**stores),
            "privacy": PrivacyUseCases(**stores),
            "insights": insights,
        },
        indexes={**purchase_times.INDEXES, **relations.INDEXES, **reviews.INDEXES},
        cached={USERS: ""},
    )
