"""Wires the interactions service."""

from dataclasses import dataclass

from services.interactions import messaging
from services.interactions.application.attendance import AttendanceUseCases
from services.interactions.application.follows import FollowUseCases
from services.interactions.application.insights import InsightUseCases
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.page_views import PageViewUseCases
from services.interactions.application.privacy import PrivacyUseCases
from services.interactions.application.reviews import ReviewUseCases
from services.interactions.application.suggestions import SuggestionUseCases
from services.interactions.application.user_data import UserData
from services.interactions.application.visibility import Visibility
from services.interactions.http.api import API, RouteDependencies
from services.interactions.http.cache_policy import USER_INVALIDATION
from services.interactions.storage.relations import EVENTS, USERS
from services.interactions.storage.stores import INDEXES, Stores, mongo_stores
from services.interactions.storage.suggestions import MongoSuggestions
from services.kit.caching.response_cache import BY_ID
from services.kit.database_context import DatabaseContext, DatabaseSettings
from services.kit.http.client_address import ProxyCount, TrustedProxies
from services.kit.restore_hooks import RestoreHooks
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.settings import Url
from services.kit.service import Service


class Settings(DatabaseSettings, frozen=True, kw_only=True):
    """Settings of the interactions service."""

    users_url: Url
    trusted_hops: ProxyCount = 0


@dataclass(frozen=True, kw_only=True)
class UseCases:
    """The use cases of the interactions service."""

    likes: LikeUseCases
    follows: FollowUseCases
    attendance: AttendanceUseCases
    reviews: ReviewUseCases
    privacy: PrivacyUseCases
    suggestions: SuggestionUseCases
    insights: InsightUseCases
    page_views: PageViewUseCases
    user_data: UserData


def build_use_cases(stores: Stores, clock: Clock = utc_now) -> UseCases:
    """Build each use case from the repositories it needs."""
    visibility = Visibility(
        events=stores.events, users=stores.users, restrictions=stores.restrictions
    )
    likes = LikeUseCases(
        events=stores.events,
        users=stores.users,
        visibility=visibility,
        likes=stores.likes,
        blocks=stores.blocks,
        outbox=stores.outbox,
        transactions=stores.transactions,
        clock=clock,
    )
    follows = FollowUseCases(
        users=stores.users,
        visibility=visibility,
        follows=stores.follows,
        blocks=stores.blocks,
        outbox=stores.outbox,
        transactions=stores.transactions,
        clock=clock,
    )
    attendance = AttendanceUseCases(
        events=stores.events,
        users=stores.users,
        visibility=visibility,
        attendance=stores.attendance,
        follows=stores.follows,
        reviews=stores.reviews,
        purchase_times=stores.purchase_times,
        privacy=stores.privacy,
        outbox=stores.outbox,
        transactions=stores.transactions,
    )
    reviews = ReviewUseCases(
        events=stores.events,
        users=stores.users,
        visibility=visibility,
        attendance=stores.attendance,
        blocks=stores.blocks,
        reviews=stores.reviews,
        outbox=stores.outbox,
        transactions=stores.transactions,
        clock=clock,
    )
    privacy = PrivacyUseCases(
        users=stores.users,
        likes=stores.likes,
        attendance=stores.attendance,
        follows=stores.follows,
        privacy=stores.privacy,
        suggestions=stores.suggestions,
        outbox=stores.outbox,
        transactions=stores.transactions,
    )
    suggestions = SuggestionUseCases(
        users=stores.users,
        visibility=visibility,
        follows=stores.follows,
        suggestions=stores.suggestions,
    )
    insights = InsightUseCases(
        events=stores.events,
        users=stores.users,
        visibility=visibility,
        insights=stores.insights,
        reviews=stores.reviews,
        transactions=stores.transactions,
    )
    page_views = PageViewUseCases(visibility=visibility, page_views=stores.page_views, clock=clock)
    user_data = UserData(
        events=stores.events,
        users=stores.users,
        likes=stores.likes,
        attendance=stores.attendance,
        follows=stores.follows,
        blocks=stores.blocks,
        reviews=stores.reviews,
        insights=stores.insights,
        page_views=stores.page_views,
        purchase_times=stores.purchase_times,
        restrictions=stores.restrictions,
    )
    return UseCases(
        likes=likes,
        follows=follows,
        attendance=attendance,
        reviews=reviews,
        privacy=privacy,
        suggestions=suggestions,
        insights=insights,
        page_views=page_views,
        user_data=user_data,
    )


def build(settings: Settings) -> Service:
    """Build the interactions service without opening any connection."""
    context = DatabaseContext("interactions", settings)
    stores = mongo_stores(
        context.database, context.outbox, context.restrictions, settings.public_url("media")
    )
    use_cases = build_use_cases(stores)
    handler_dependencies = messaging.UseCases(
        events=stores.events,
        users=stores.users,
        attendance=use_cases.attendance,
        insights=use_cases.insights,
        restrictions=stores.restrictions,
        erasure=context.erasure(use_cases.user_data),
        event_erasure=context.event_erasure(use_cases.user_data.erase_event),
    )
    return context.service(
        API,
        context.consumers(messaging.subscriptions, handler_dependencies),
        export=use_cases.user_data.export,
        memberships=context.memberships(settings.users_url),
        api_keys=context.api_keys(settings.users_url),
        dependencies=RouteDependencies(
            attendance=use_cases.attendance,
            likes=use_cases.likes,
            follows=use_cases.follows,
            reviews=use_cases.reviews,
            privacy=use_cases.privacy,
            suggestions=use_cases.suggestions,
            insights=use_cases.insights,
            page_views=use_cases.page_views,
            trusted_proxies=TrustedProxies(settings.trusted_hops),
        ),
        indexes=INDEXES,
        restore_hooks=RestoreHooks(
            reapply_revocations=MongoSuggestions(context.database).reapply_revocations
        ),
        cached={EVENTS: BY_ID, USERS: USER_INVALIDATION},
    )
