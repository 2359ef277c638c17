"""Wires the media service."""

from services.kit.context import Context
from services.kit.runtime.settings import CaFile, Text, Url
from services.kit.runtime.settings import Settings as KitSettings
from services.kit.service import Service
from services.media import messaging
from services.media.application.erasure import Erasure
from services.media.application.pictures import PictureUseCases
from services.media.application.poster_access import PosterAccess
from services.media.application.variants import Variants
from services.media.gateways.broker import BrokerErasureReports
from services.media.gateways.default_pictures import keep_defaults
from services.media.gateways.image_pool import ImageWorkerPool
from services.media.gateways.store import ObjectStore
from services.media.http.api import API


class Settings(KitSettings, frozen=True, kw_only=True):
    """What media needs besides."""

    s3_endpoint: Url
    s3_bucket: Text
    s3_access_key: Text
    s3_secret_key: Text
    s3_ca_file: CaFile = ""
    s3_region: Text = "eu-south-1"


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    context = Context("media", settings)
    store = ObjectStore(
        settings.s3_endpoint,
        settings.s3_bucket,
        settings.s3_access_key,
        settings.s3_secret_key,
        settings.s3_region,
        settings.s3_ca_file,
    )
    pool = ImageWorkerPool()
    pictures = PictureUseCases(store, pool)
    variants = Variants(store, pool)
    poster_access = PosterAccess(store)
    erasure = Erasure(store, BrokerErasureReports(context.broker))
    return context.service(
        API,
        context.consumers(messaging.subscriptions, messaging.UseCases(erasure, poster_access)),
        export=erasure.export,
        dependencies={"pictures": pictures, "variants": variants, "poster_access": poster_access},
        checks={"s3": store.ping},
        jobs={"defaults": lambda: keep_defaults(store), "erasure": erasure.purge_old_tombstones},
        close=[variants.close, pool.close],
    )
