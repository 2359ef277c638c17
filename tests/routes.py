"""The product's routes, read from the built applications."""

import functools
from collections.abc import Iterator
from typing import NamedTuple

from litestar import Litestar
from litestar.enums import RequestEncodingType
from litestar.handlers import HTTPRouteHandler
from litestar.params import BodyKwarg
from litestar.routes import HTTPRoute

from services import catalogue
from services.kit.runtime.settings import load


class Route(NamedTuple):
    service: str
    method: str
    path: str
    needs_token: bool
    takes_json: bool
    needs_json: bool

    @property
    def name(self) -> str:
        return f"{self.service} {self.method} {self.path}"

    @property
    def shape(self) -> tuple[str, str, str]:
        return self.service, self.method, bare(self.path)


def bare(path: str) -> str:
    """Return a path whose placeholders have no names."""
    return "/".join("{}" if "{" in part else part for part in path.split("/"))


def app(service: str) -> Litestar:
    module = catalogue.app_module(service)
    built: Litestar = module.build(load(module.Settings, catalogue.EXAMPLE_ENVIRONMENT)).app
    return built


def of(service: str, built: Litestar) -> Iterator[Route]:
    """Yield an application's routes; `OPTIONS` is answered before any of them."""
    for route in built.routes:
        for handler in route.route_handlers if isinstance(route, HTTPRoute) else ():
            for method in handler.http_methods:
                if method != "OPTIONS":
                    path = route.path_format or "/"
                    guarded = bool(handler.resolve_security())
                    yield Route(service, str(method), path, guarded, *_json(handler))


def _json(handler: HTTPRouteHandler) -> tuple[bool, bool]:
    """Return whether a body is read as JSON, and whether there has to be one."""
    data = handler.parsed_fn_signature.parameters.get("data")
    body = None if data is None else data.kwarg_definition
    taken = isinstance(body, BodyKwarg) and body.media_type is RequestEncodingType.JSON
    return taken, taken and data is not None and not data.is_optional


@functools.cache
def everything() -> list[Route]:
    return [route for service in catalogue.CONTEXTS for route in of(service, app(service))]
