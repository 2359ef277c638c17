"""Wires the events service."""

from services.events import messaging
from services.events.application.background_changes import BackgroundChanges
from services.events.application.calendars import CalendarUseCases
from services.events.application.collaborations import CollaborationUseCases
from services.events.application.events import EventUseCases
from services.events.application.feed import FeedUseCases
from services.events.application.ports import POSTER, Privacy, Profile
from services.events.application.search import SearchEvents
from services.events.application.user_data import UserData
from services.events.gateways.media import HttpPosterAccess
from services.events.gateways.ticketing import HttpOrders
from services.events.http.api import API
from services.events.http.controllers import MediaAddress
from services.events.storage.calendar_secrets import CALENDAR_INDEXES, MongoCalendars
from services.events.storage.events import COLLECTION, INDEXES, PROFILES, MongoEvents
from services.events.storage.events_by_organizer import MongoUserEvents
from services.events.storage.feeds import FEED_INDEXES, MongoFeeds
from services.events.storage.tastes import TASTE_INDEXES, MongoTastes
from services.kit.database_context import PictureContext, PictureSettings
from services.kit.http.cursors import Cursors
from services.kit.runtime.settings import Url
from services.kit.service import Service
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.replica import MongoReplica
from services.kit.storage.shared_key import SharedKey


class Settings(PictureSettings, frozen=True, kw_only=True):
    """The settings of the events service."""

    ticketing_url: Url


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    context = PictureContext("events", settings)
    database = context.database
    ports = context.ports
    events = MongoEvents(database)
    profiles = MongoReplica(database, PROFILES, Profile)
    commits = GroupCommit(database)
    cursor_key = SharedKey(database, "cursors")
    tastes = MongoTastes(database)
    calendars = MongoCalendars(database)
    user_events = MongoUserEvents(database)
    use_cases = EventUseCases(
        events,
        profiles,
        context.pictures,
        group_commit=commits,
        orders=HttpOrders(settings.ticketing_url, context.tokens, context.client),
        poster_access=HttpPosterAccess(settings.media_url, context.tokens, context.client),
        tastes=tastes,
        **ports,
    )
    hidden = MongoReplica(database, "privacy", Privacy)
    cursors = Cursors(cursor_key)
    feed = FeedUseCases(events, MongoFeeds(database), tastes, profiles, hidden, cursors)
    background = BackgroundChanges(events, context.outbox, database.transaction)
    data = UserData(user_events, use_cases, background, feed, calendars)
    erasures = context.erasure(data), context.event_erasure(feed.forget)
    rescheduling = context.multi_pass("rescheduling", feed.moved)
    handled = messaging.UseCases(background, feed, data, *erasures, rescheduling)
    return context.service(
        API,
        context.consumers(messaging.subscriptions, handled, commits),
        export=data.export,
        dependencies={
            "events": use_cases,
            "collaborations": CollaborationUseCases(
                events=events,
                user_events=user_events,
                tastes=tastes,
                outbox=context.outbox,
                transaction=database.transaction,
            ),
            "search": SearchEvents(events=events, cursors=cursors),
            "feed": feed,
            "calendars": CalendarUseCases(
                f"{settings.public_url('events')}/calendar", events, tastes, profiles, calendars
            ),
            "media": MediaAddress(settings.public_url("media")),
        },
        prepare=[cursor_key.prepare, events.index_maintenance.prepare],
        jobs={"completion": background.run_completion, **events.jobs},
        indexes={**INDEXES, **FEED_INDEXES, **TASTE_INDEXES, **CALENDAR_INDEXES},
        recovery_handlers={POSTER: use_cases.poster.recover},
        cached={COLLECTION: ""},
    )
