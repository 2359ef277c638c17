"""Builds the events service from its storage, gateways and use cases."""

from dataclasses import dataclass, replace
from functools import partial

import httpx

from services.events import messaging
from services.events.application.administration import Administration
from services.events.application.artist_administration import ArtistAdministration, ArtistMover
from services.events.application.artist_announcements import ArtistAnnouncer
from services.events.application.artists import (
    ArtistData,
    ArtistFollowing,
    ArtistLinks,
    ArtistUseCases,
)
from services.events.application.background_changes import BackgroundChanges
from services.events.application.calendars import CalendarUseCases
from services.events.application.cancellation import EventCanceller
from services.events.application.co_hosts import CoHostReview, CoHosts
from services.events.application.collaborations import CollaborationUseCases
from services.events.application.delayed_cancellations import DelayedCancellations
from services.events.application.enforcement import Enforcement
from services.events.application.events import POSTER_INTENT, EventUseCases
from services.events.application.feed import FeedUseCases
from services.events.application.models import Privacy, Profile
from services.events.application.night_edits import NightEdits
from services.events.application.publication import ScheduledPublication
from services.events.application.search import SearchEvents
from services.events.application.series import SERIES_POSTER_INTENT, SeriesUseCases, series_poster
from services.events.application.series_changes import SeriesChanges
from services.events.application.series_data import SeriesData, SeriesRecovery
from services.events.application.series_nights import SeriesNights
from services.events.application.user_data import UserData
from services.events.application.venues import PlaceSearch, VenueUseCases
from services.events.gateways.geocoder import GeocoderApi, HttpGeocoder
from services.events.gateways.media import HttpPosterAccess
from services.events.gateways.sale_setups import HttpSaleSetups
from services.events.gateways.ticketing import HttpOrders, HttpVerifications
from services.events.http.api import API, RouteDependencies
from services.events.http.cache_policy import EVENT_INVALIDATION
from services.events.http.controllers import MediaUrl
from services.events.storage.artists import (
    ARTIST_INDEXES,
    MongoArtistEvents,
    MongoArtistFollows,
    MongoArtists,
    MongoLineupAnnouncements,
)
from services.events.storage.calendar_secrets import CALENDAR_INDEXES, MongoCalendarSecrets
from services.events.storage.cities import SqliteCities
from services.events.storage.events import (
    COLLECTION,
    INDEXES,
    OBSOLETE_INDEXES,
    PRIVACY_SETTINGS,
    PROFILES,
    MongoEvents,
)
from services.events.storage.events_by_organizer import MongoUserEvents
from services.events.storage.feeds import FEED_INDEXES, MongoFeeds
from services.events.storage.geocoding import (
    GEOCODING_INDEXES,
    MongoAddressCache,
    MongoGeocoderLimits,
)
from services.events.storage.moderation import MongoAdminSearch, MongoHiddenContent
from services.events.storage.series import SERIES_INDEXES, MongoPublications, MongoSeries
from services.events.storage.user_relations import RELATION_INDEXES, MongoUserRelations
from services.events.storage.venues import MongoSavedVenues
from services.kit.database_context import PictureContext, PictureSettings
from services.kit.delegations import Delegations
from services.kit.http.client_address import ProxyCount, TrustedProxies
from services.kit.http.cursors import Cursors
from services.kit.restore_hooks import RestoreHooks, in_order
from services.kit.runtime import http_client
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.settings import Url
from services.kit.sequences import Sequences
from services.kit.service import Service
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import MongoReplica
from services.kit.storage.revocations import Revocations
from services.kit.storage.shared_key import SharedKey

CURSOR_KEY = "cursors"
# How long search results wait for a slot for their counts.
COUNT_WAIT_SECONDS = 0.2


class Settings(PictureSettings, frozen=True, kw_only=True):
    """The settings of the events service."""

    ticketing_url: Url
    users_url: Url
    geocoder_url: Url = ""
    geocoder_api: GeocoderApi = "nominatim"
    trusted_hops: ProxyCount = 0


def build_place_search(
    settings: Settings, database: Mongo, client: httpx.AsyncClient
) -> PlaceSearch:
    """Build the city and address search."""
    geocoder = HttpGeocoder(
        api=settings.geocoder_api,
        base_url=settings.geocoder_url,
        site_url=f"{settings.public_scheme}://{settings.host}",
        client=client,
    )
    return PlaceSearch(
        cities=SqliteCities(),
        geocoder=geocoder if settings.geocoder_url else None,
        cache=MongoAddressCache(database, settings.geocoder_url),
        limits=MongoGeocoderLimits(database),
    )


@dataclass(frozen=True, kw_only=True)
class ArtistFeature:
    """The use cases for artists."""

    pages: ArtistUseCases
    following: ArtistFollowing
    links: ArtistLinks
    administration: ArtistAdministration
    announcer: ArtistAnnouncer
    data: ArtistData


def build_artists(
    settings: Settings,
    context: PictureContext,
    *,
    events: MongoEvents,
    feeds: MongoFeeds,
    profiles: MongoReplica[Profile],
) -> ArtistFeature:
    """Build the use cases for artists."""
    database = context.database
    artists = MongoArtists(database)
    follows = MongoArtistFollows(database)
    artist_events = MongoArtistEvents(database, events)
    mover = ArtistMover(artists=artists, artist_events=artist_events, follows=follows)
    moving = context.chunked_job("artist merge", mover.move)
    return ArtistFeature(
        pages=ArtistUseCases(
            artists=artists,
            artist_events=artist_events,
            renaming=context.chunked_job("artist rename", mover.rename_for_creator),
            follows=follows,
            feeds=feeds,
            profiles=profiles,
            restrictions=context.restrictions,
            outbox=context.outbox,
            transaction=database.transaction,
        ),
        following=ArtistFollowing(
            artists=artists,
            follows=follows,
            feeds=feeds,
            profiles=profiles,
            restrictions=context.restrictions,
            transaction=database.transaction,
        ),
        links=ArtistLinks(artists=artists, restrictions=context.restrictions),
        administration=ArtistAdministration(
            artists=artists,
            artist_events=artist_events,
            moving=moving,
            restrictions=context.restrictions,
            outbox=context.outbox,
            transaction=database.transaction,
        ),
        announcer=ArtistAnnouncer(
            events=events,
            artists=artists,
            follows=follows,
            announcements=MongoLineupAnnouncements(database),
            verifications=HttpVerifications(settings.ticketing_url, context.client),
            moving=moving,
            restrictions=context.restrictions,
            outbox=context.outbox,
            transaction=database.transaction,
        ),
        data=ArtistData(artists=artists, follows=follows),
    )


@dataclass(frozen=True, kw_only=True)
class SeriesFeature:
    """The use cases of series and of scheduled publication."""

    use_cases: SeriesUseCases
    changes: SeriesChanges
    nights: SeriesNights
    publication: ScheduledPublication
    data: SeriesData
    recovery: SeriesRecovery


def build_series(
    context: PictureContext, ticketing_url: str, events: EventUseCases, delegations: Delegations
) -> SeriesFeature:
    """Build the series feature on the repositories and gateways of the event use cases."""
    database = context.database
    series = events.night_edits.series
    publications = events.night_edits.publications
    sale_setups = HttpSaleSetups(ticketing_url, context.tokens, context.client)
    poster = series_poster(series, context.pictures, context.intents, database.transaction)
    revoked_rules = Revocations(database, "series-rule")
    nights = SeriesNights(
        series=series,
        events=events.events,
        publications=publications,
        profiles=events.profiles,
        relations=events.relations,
        sale_setups=sale_setups,
        poster=events.poster,
        poster_access=events.poster_access,
        delegations=delegations,
        restrictions=context.restrictions,
        outbox=context.outbox,
        transaction=database.transaction,
    )
    publication = ScheduledPublication(
        events=events.events,
        series=series,
        publications=publications,
        nights=nights,
        night_edits=events.night_edits,
        canceller=events.canceller,
        poster_access=events.poster_access,
        delegations=delegations,
        restrictions=context.restrictions,
        outbox=context.outbox,
        transaction=database.transaction,
    )
    return SeriesFeature(
        use_cases=SeriesUseCases(
            series=series,
            events=events.events,
            publications=publications,
            nights=nights,
            night_edits=events.night_edits,
            sale_setups=sale_setups,
            poster=poster,
            poster_access=events.poster_access,
            co_hosts=events.co_hosts,
            delegations=delegations,
            restrictions=context.restrictions,
            outbox=context.outbox,
            transaction=database.transaction,
        ),
        changes=SeriesChanges(
            series=series,
            events=events.events,
            publications=publications,
            event_use_cases=events,
            nights=nights,
            canceller=events.canceller,
            sale_setups=sale_setups,
            poster=poster,
            poster_access=events.poster_access,
            revocations=revoked_rules,
            restrictions=context.restrictions,
            outbox=context.outbox,
            transaction=database.transaction,
        ),
        nights=nights,
        publication=publication,
        data=SeriesData(series=series, publications=publications, outbox=context.outbox),
        recovery=SeriesRecovery(
            series=series,
            events=events.events,
            publication=publication,
            revoked_publications=events.canceller.revoked_publications,
            revoked_rules=revoked_rules,
            transaction=database.transaction,
        ),
    )


def build(settings: Settings) -> Service:
    """Build the events service without opening any connections."""
    context = PictureContext("events", settings)
    database = context.database
    events = MongoEvents(database)
    user_events = MongoUserEvents(database)
    profiles = MongoReplica(database, PROFILES, Profile)
    privacy = MongoReplica(database, PRIVACY_SETTINGS, Privacy)
    relations = MongoUserRelations(database)
    feeds = MongoFeeds(database)
    calendar_secrets = MongoCalendarSecrets(database)
    venues = MongoSavedVenues(database)
    artists = build_artists(settings, context, events=events, feeds=feeds, profiles=profiles)
    # The context's client may trust only Keycloak's private CA.
    geocoder_client = http_client.new_client("events")
    cursor_key = SharedKey(database, CURSOR_KEY)
    cursors = Cursors(cursor_key)

    memberships = context.memberships(settings.users_url)
    delegations = Delegations(memberships=memberships, restrictions=context.restrictions)
    removed_co_hosts = Revocations(database, "co-host")
    co_hosts = CoHosts(
        events=events,
        delegations=delegations,
        revocations=removed_co_hosts,
        outbox=context.outbox,
    )
    co_host_review = CoHostReview(
        events=events,
        user_events=user_events,
        profiles=profiles,
        co_hosts=co_hosts,
        delegations=delegations,
        revocations=removed_co_hosts,
        outbox=context.outbox,
        transaction=database.transaction,
    )
    canceller = EventCanceller(
        events=events,
        outbox=context.outbox,
        revoked_publications=Revocations(database, "publication"),
    )
    orders = HttpOrders(settings.ticketing_url, context.tokens, context.client)
    cancellations = DelayedCancellations(
        events=events, orders=orders, canceller=canceller, transaction=database.transaction
    )
    event_use_cases = EventUseCases(
        events=events,
        profiles=profiles,
        relations=relations,
        canceller=canceller,
        co_hosts=co_hosts,
        night_edits=NightEdits(
            series=MongoSeries(database), events=events, publications=MongoPublications(database)
        ),
        orders=orders,
        artist_links=artists.links,
        posters=context.pictures,
        poster_access=HttpPosterAccess(settings.media_url, context.tokens, context.client),
        outbox=context.outbox,
        intents=context.intents,
        transaction=database.transaction,
        group_commit=GroupCommit(database),
        restrictions=context.restrictions,
        expensive_reads=context.expensive_reads,
    )
    series = build_series(context, settings.ticketing_url, event_use_cases, delegations)
    collaborations = CollaborationUseCases(
        events=events,
        co_hosts=co_hosts,
        user_events=user_events,
        relations=relations,
        restrictions=context.restrictions,
        outbox=context.outbox,
        transaction=database.transaction,
    )
    half_share = settings.expensive_read_share / 2
    search = SearchEvents(
        events=events,
        cursors=cursors,
        restrictions=context.restrictions,
        expensive_reads=context.expensive_reads,
        optional_reads=Bulkhead("counts", 2, share=half_share, wait_seconds=COUNT_WAIT_SECONDS),
    )
    feed = FeedUseCases(
        events=events,
        feeds=feeds,
        relations=relations,
        profiles=profiles,
        privacy=privacy,
        cursors=cursors,
        restrictions=context.restrictions,
        expensive_reads=context.expensive_reads,
    )
    calendars = CalendarUseCases(
        base_url=f"{settings.public_url('events')}/calendar",
        events=events,
        relations=relations,
        profiles=profiles,
        calendar_secrets=calendar_secrets,
        restrictions=context.restrictions,
        public=Bulkhead("public calendars", 2, share=half_share),
        personal=Bulkhead("personal calendars", 2, share=half_share),
    )
    background = BackgroundChanges(
        events=events, profiles=profiles, outbox=context.outbox, transaction=database.transaction
    )
    enforcement = Enforcement(
        restrictions=context.restrictions,
        hidden_content=MongoHiddenContent(database),
        feeds=feeds,
        outbox=context.outbox,
    )
    administration = Administration(
        events=events,
        admin_search=MongoAdminSearch(database),
        restrictions=context.restrictions,
        canceller=canceller,
        outbox=context.outbox,
        transaction=database.transaction,
    )
    user_data = UserData(
        events=events,
        user_events=user_events,
        canceller=canceller,
        background=background,
        enforcement=enforcement,
        feeds=feeds,
        relations=relations,
        profiles=profiles,
        privacy=privacy,
        calendar_secrets=calendar_secrets,
        venues=venues,
        artists=artists.data,
        series=series.data,
    )
    message_use_cases = messaging.UseCases(
        artist_announcer=artists.announcer,
        co_host_review=co_host_review,
        cancellations=cancellations,
        background=background,
        enforcement=enforcement,
        feed=feed,
        profiles=profiles,
        privacy=privacy,
        user_data=user_data,
        erasure=context.erasure(user_data),
        event_erasure=context.event_erasure(feed.erase_event),
        rescheduling=context.chunked_job("rescheduling", feed.update_attendance_end),
        renaming=context.chunked_job("renaming", background.copy_creator_name),
    )
    context.sandbox = replace(context.sandbox, jobs=list(events.jobs))
    return context.service(
        API,
        context.consumers(messaging.subscriptions, message_use_cases),
        export=user_data.export,
        memberships=memberships,
        api_keys=context.api_keys(settings.users_url),
        dependencies=RouteDependencies(
            events=event_use_cases,
            administration=administration,
            collaborations=collaborations,
            co_host_review=co_host_review,
            publication=series.publication,
            series=series.use_cases,
            series_changes=series.changes,
            search=search,
            feed=feed,
            calendars=calendars,
            venues=VenueUseCases(
                venues=venues, outbox=context.outbox, transaction=database.transaction
            ),
            artists=artists.pages,
            artist_following=artists.following,
            artist_administration=artists.administration,
            places=build_place_search(settings, database, geocoder_client),
            media=MediaUrl(settings.public_url("media")),
            trusted_proxies=TrustedProxies(settings.trusted_hops),
        ),
        prepare=[
            cursor_key.prepare,
            events.index_maintenance.prepare,
            partial(database.drop_indexes, COLLECTION, OBSOLETE_INDEXES),
        ],
        jobs={
            "artist announcements": artists.announcer.run,
            "completion": background.run_completion,
            "delayed cancellations": cancellations.run,
            "series": series.nights.run,
            "scheduled publication": series.publication.run,
            **events.jobs,
        },
        indexes={
            **INDEXES,
            **SERIES_INDEXES,
            **FEED_INDEXES,
            **ARTIST_INDEXES,
            **RELATION_INDEXES,
            **CALENDAR_INDEXES,
            **GEOCODING_INDEXES,
        },
        close=[geocoder_client.aclose],
        recovery_handlers={
            POSTER_INTENT: event_use_cases.poster.recover,
            SERIES_POSTER_INTENT: series.use_cases.poster.recover,
        },
        cached={COLLECTION: EVENT_INVALIDATION},
        restore_hooks=RestoreHooks(
            replaced_keys=[CURSOR_KEY],
            reapply_revocations=in_order(
                [
                    calendar_secrets.reapply_revocations,
                    co_host_review.reapply_revocations,
                    series.recovery.reapply_revocations,
                    cancellations.restart_delays,
                ]
            ),
            # Calendar apps ignore an event whose SEQUENCE is below the one that they have stored.
            invalidate_cursors=Sequences(
                database=database, collection=COLLECTION, counter="version"
            ).skip_lost_numbers,
        ),
    )
