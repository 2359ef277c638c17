"""Settings and dependency wiring of the media service."""

from services.kit.context import Context
from services.kit.runtime.settings import CaFile, Text, Url
from services.kit.runtime.settings import Settings as KitSettings
from services.kit.service import Service
from services.media import messaging
from services.media.application.erasure import Erasure
from services.media.application.hidden_pictures import HiddenPictures
from services.media.application.pictures import PictureUseCases
from services.media.application.poster_access import PosterAccess
from services.media.application.variants import Variants
from services.media.gateways.broker import BrokerErasureReports
from services.media.gateways.default_pictures import restore_defaults_periodically
from services.media.gateways.image_pool import ImageWorkerPool
from services.media.gateways.store import ObjectStore
from services.media.http.api import API, RouteDependencies


class Settings(KitSettings, frozen=True, kw_only=True):
    """Settings of the media service."""

    s3_endpoint: Url
    s3_bucket: Text
    s3_access_key: Text
    s3_secret_key: Text
    s3_ca_file: CaFile = ""
    s3_region: Text = "eu-south-1"


def build(settings: Settings) -> Service:
    """Build the media service without opening any connections."""
    context = Context("media", settings)
    store = ObjectStore(
        endpoint=settings.s3_endpoint,
        bucket=settings.s3_bucket,
        access_key=settings.s3_access_key,
        secret_key=settings.s3_secret_key,
        region=settings.s3_region,
        ca_file=settings.s3_ca_file,
        is_in_memory=context.is_sandbox,
    )
    pool = ImageWorkerPool()
    pictures = PictureUseCases(store=store, processor=pool)
    variants = Variants(store=store, processor=pool)
    poster_access = PosterAccess(store=store)
    hidden_pictures = HiddenPictures(store)
    erasure = Erasure(store=store, reports=BrokerErasureReports(context.broker))
    consumer_use_cases = messaging.UseCases(
        erasure=erasure, poster_access=poster_access, hidden_pictures=hidden_pictures
    )
    return context.service(
        API,
        context.consumers(messaging.subscriptions, consumer_use_cases),
        export=erasure.export,
        dependencies=RouteDependencies(
            pictures=pictures,
            variants=variants,
            poster_access=poster_access,
            hidden_pictures=hidden_pictures,
        ),
        checks={"s3": store.ping},
        prepare=[hidden_pictures.preload],
        jobs={
            "defaults": lambda: restore_defaults_periodically(store),
            "erasure": erasure.purge_old_tombstones,
        },
        close=[variants.close, pool.close],
    )
