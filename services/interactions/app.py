"""Wires the interactions service."""

from services.interactions import messaging
from services.interactions.application.attendance import AttendanceUseCases
from services.interactions.application.follows import FollowUseCases
from services.interactions.application.insights import InsightUseCases
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.privacy import PrivacyUseCases
from services.interactions.application.reviews import ReviewUseCases
from services.interactions.application.user_data import UserData
from services.interactions.http.api import API
from services.interactions.storage.relations import EVENTS, USERS
from services.interactions.storage.stores import INDEXES, stores
from services.kit.database_context import DatabaseContext, DatabaseSettings
from services.kit.service import Service

Settings = DatabaseSettings


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    context = DatabaseContext("interactions", settings)
    ports = stores(context.database, context.outbox, settings.public_url("media"))
    likes = LikeUseCases(**ports)
    attendance = AttendanceUseCases(**ports)
    data = UserData(**ports)
    insights = InsightUseCases(**ports)
    erasures = context.erasure(data), context.event_erasure(data.erase_event)
    handled = messaging.UseCases(likes.events, likes.users, attendance, insights, *erasures)
    return context.service(
        API,
        context.consumers(messaging.subscriptions, handled, likes.group_commit),
        export=data.export,
        dependencies={
            "attendance": attendance,
            "likes": likes,
            "follows": FollowUseCases(**ports),
            "reviews": ReviewUseCases(**ports),
            "privacy": PrivacyUseCases(**ports),
            "insights": insights,
        },
        indexes=INDEXES,
        cached={EVENTS: "", USERS: ""},
    )
