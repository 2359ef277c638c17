"""The gateway's one configuration, generated from the resource: hosts, limits, retries, breaker."""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

ENTRY_POINT = "web"
ACCESS_FIELDS = (
    "StartUTC",
    "RequestMethod",
    "ServiceName",
    "DownstreamStatus",
    "DownstreamContentSize",
    "Duration",
)
PRIVATE_PATHS = ("internal", "metrics")
# A service reads an encoded one like any other, and several like one.
SLASH = "(/|%2F)"
# Where Traefik says that it has loaded its configuration; see local/gateway/listening.py.
READY_PATH = "/ping"
# What browsers ask every host for by themselves; the host itself has the one there is.
ICON_PATH = "/favicon.ico"
FIRST = 1_000_000
IDENTITY = "auth"
# Pages load many pictures at once, so what serves them has a wider bucket than everything else.
UPLOADS_FACTOR = 5
# Far less than what a service reads: it closes on more while the gateway still writes, which would
# count as a failure of the service.
HEADER_BYTES = 32_768
# A client that leaves amid its own body looks like a failing service, so the breaker must not see
# any: whoever sends such requests on purpose would close the service to everybody.
WITH_BODY = "HeaderRegexp(`Content-Length`, `[1-9]`)"

TYPED = "typed"
# Keycloak's own pages lead to the root of its host, which has nothing else.
HOME = "home"
# Keycloak's own pages and tokens: each of these may try a password or send a mail.
FORMS = "Method(`POST`) && PathRegexp(`/(login-actions/|protocol/openid-connect/token)`)"
# Traefik forgets a client that was silent for one period, and then allows a whole burst again. So
# the period decides how many tries an hour a guesser has who pauses: 120.
FORMS_BURST = 20
FORMS_PERIOD = "10m"

Document = dict[str, Any]


@dataclass(frozen=True)
class Service:
    """A service behind the gateway.

    Args:
        url: its address.
        needs: what its entry in the resource says that it needs.
    """

    url: str
    needs: Collection[str] = ()

    @property
    def sockets(self) -> bool:
        """Whether clients stay connected, each to one replica."""
        return "sockets" in self.needs

    @property
    def on_host(self) -> bool:
        """Whether it answers on the host itself, instead of one of its own."""
        return "host" in self.needs

    @property
    def uploads(self) -> bool:
        """Whether it serves people's files, many at once."""
        return "uploads" in self.needs


@dataclass(frozen=True)
class Identity:
    """What the world may see of Keycloak.

    Args:
        realm: the realm of the people.
        admin: whether the administration and its own realm are open, too.
    """

    realm: str
    admin: bool = False


@dataclass(frozen=True)
class ExtraHost:
    """What has a subdomain without being a service: Keycloak, the page of caught mail.

    Args:
        url: its address.
        prefix: put in front of every path there.
        path: what begins with it on the host itself is answered here, too.
    """

    url: str
    prefix: str = ""
    path: str = ""


def static_arguments(*, listen: str) -> tuple[str, ...]:
    """Return Traefik's command-line arguments besides the dynamic file's."""
    return (
        f"--entrypoints.web.address={listen}",
        f"--entrypoints.web.http.maxheaderbytes={HEADER_BYTES}",
        "--entrypoints.web.transport.respondingtimeouts.readtimeout=60s",
        "--entrypoints.web.transport.respondingtimeouts.idletimeout=90s",
        "--entrypoints.web.transport.lifecycle.gracetimeout=5s",
        "--global.checknewversion=false",
        "--global.sendanonymoususage=false",
        "--log.level=WARN",
        "--log.nocolor",
        "--accesslog=true",
        "--accesslog.format=json",
        # Paths and addresses may hold secrets and people; the id leads to what the service says.
        "--accesslog.fields.defaultmode=drop",
        *(f"--accesslog.fields.names.{name}=keep" for name in ACCESS_FIELDS),
        "--accesslog.fields.headers.defaultmode=drop",
        "--accesslog.fields.headers.names.X-Request-Id=keep",
        # A route of the configuration, so that it is there when the others are.
        "--ping.manualrouting=true",
    )


def dynamic(
    *,
    hosts: Sequence[str],
    services: Mapping[str, Service],
    extra_hosts: Mapping[str, ExtraHost],
    requests_per_second: int,
    burst: int,
    identity: Identity,
) -> Document:
    """Return Traefik's dynamic configuration.

    Args:
        hosts: the public host, with or without a port, and other names that it has by itself.
        services: each service by name, reachable as ``{name}.{host}`` and under
            ``{host}/api/{name}``.
        extra_hosts: what else has a subdomain, by that.
        requests_per_second: average per client address and service.
        burst: requests a client may make at once, and have unanswered.
        identity: what the world may see of Keycloak.
    """
    middlewares = _middlewares(services, requests_per_second, burst)
    return {
        "http": {
            "routers": _routers(hosts, services, extra_hosts, identity),
            "middlewares": middlewares | _rewrites(services, extra_hosts),
            "services": {key: _replicas(key, one) for key, one in services.items()}
            | {key: _upstream(one.url) for key, one in extra_hosts.items()},
            "serversTransports": {"default": {"forwardingTimeouts": _timeouts()}},
        }
    }


def _routers(
    hosts: Sequence[str],
    services: Mapping[str, Service],
    extra_hosts: Mapping[str, ExtraHost],
    identity: Identity,
) -> Document:
    name = hosts[0].partition(":")[0]
    on_main = _on_any([name, *hosts[1:]])
    routers: Document = {"ready": _ready_router()}
    for service, what in services.items():
        if not what.on_host:
            routers |= _service_routers(service, what, name, on_main)
    for sub, host in extra_hosts.items():
        rule = f"Host(`{sub}.{name}`)"
        if sub == IDENTITY:
            routers |= _identity_routers(rule, sub, identity)
        else:
            prefixed = [f"prefix-{sub}"] if host.prefix else []
            # Without CORS: any page could read the caught link that sets a new password.
            routers[sub] = _router(rule, sub, ["limit", *prefixed])
    for site, what in services.items():
        if what.on_host:
            routers |= _site_routers(site, on_main, extra_hosts)
            others = [f"{sub}.{name}" for sub in (*services, *extra_hosts) if sub != site]
            routers["icon"] = _icon_router(others, site)
    return routers


def _service_routers(service: str, what: Service, name: str, on_main: str) -> Document:
    private = f"{SLASH}+({'|'.join(PRIVATE_PATHS)})({SLASH}|$)"
    kind = "-uploads" if what.uploads else ""
    if what.sockets:  # they stay for hours, so they are not counted
        front = ["cors-credentials", "limit"]
    else:
        front = ["cors", f"limit{kind}", f"at-once{kind}"]
    on_host = f"Host(`{service}.{name}`) && !PathRegexp(`(?i)^{private}`)"
    on_path = (
        f"{on_main} && PathRegexp(`^/api/{service}(/|$)`)"
        f" && !PathRegexp(`(?i)^/api/{service}{private}`)"
    )
    # What pages read is text, often over a slow line; pictures are small already.
    strip = [*(["compress"] if not kind and not what.sockets else []), f"strip-{service}"]
    return {
        **_with_breaker(service, on_host, service, front),
        **_with_breaker(f"api-{service}", on_path, service, front, strip),
    }


def _with_breaker(
    name: str, rule: str, service: str, before: Sequence[str], after: Sequence[str] = ()
) -> Document:
    """Return a router with the service's breaker, and one without it for requests with a body."""
    guarded = [*before, f"breaker-{service}", "retry", *after]
    plain = [*before, "retry", *after]
    return {
        name: _router(f"{rule} && !{WITH_BODY}", service, guarded),
        f"{name}-bodies": _router(f"{rule} && {WITH_BODY}", service, plain),
    }


def _ready_router() -> Document:
    return {
        "rule": f"Path(`{READY_PATH}`)",
        "service": "ping@internal",
        "entryPoints": [ENTRY_POINT],
        "priority": FIRST,
    }


def _site_routers(site: str, on_main: str, extra_hosts: Mapping[str, ExtraHost]) -> Document:
    """Return what leads to the pages on the host itself, and to what is beside them."""
    private = f"{SLASH}+({'|'.join((*PRIVATE_PATHS, 'health'))})({SLASH}|$)"
    rule = f"{on_main} && !PathPrefix(`/api/`) && !PathRegexp(`(?i)^{private}`)"
    beside = {
        f"{sub}-path": _router(f"{on_main} && PathPrefix(`{host.path}`)", sub, ["limit"])
        | {"priority": FIRST}
        for sub, host in extra_hosts.items()
        if host.path
    }
    # A page is many files at once.
    return beside | _with_breaker(site, rule, site, ["limit-uploads"])


def _identity_routers(rule: str, sub: str, identity: Identity) -> Document:
    """Return what leads to Keycloak."""
    people = rule + _of_people(identity.realm)
    admin = {f"{sub}-admin": _admin_router(rule, sub)} if identity.admin else {}
    return admin | {
        f"{sub}-root": _router(f"{rule} && Path(`/`)", sub, ["limit", HOME]),
        f"{sub}-forms": _router(f"{people} && {FORMS}", sub, ["cors", "limit-forms"]),
        sub: _router(people, sub, ["cors", "limit"]),
    }


def _on_any(hosts: Sequence[str]) -> str:
    """Return a rule that holds on each of some hosts."""
    rules = [f"Host(`{one}`)" for one in hosts]
    return rules[0] if len(rules) == 1 else f"({' || '.join(rules)})"


def _icon_router(hosts: Sequence[str], site: str) -> Document:
    rule = f"Path(`{ICON_PATH}`) && {_on_any(hosts)}"
    return _router(rule, site, ["limit"]) | {"priority": FIRST}


def _of_people(realm: str) -> str:
    """Return what people need of Keycloak: their realm, and what its pages are made of.

    Everything else stays inside: the administration, the realm master, the welcome page. What
    Keycloak could read otherwise than Traefik (a parameter of a path, an encoded slash) is none.
    """
    return rf" && PathRegexp(`^/(realms/{re.escape(realm)}|resources)(/[^;%\\]*)?$`)"


def _admin_router(host: str, service: str) -> Document:
    rule = f"{host} && PathRegexp(`^/(admin|realms/master)(/|$)`)"
    return _router(rule, service, ["limit"])


def _home(sub: str) -> Document:
    """Return what leads from a subdomain to the host itself, by the same protocol and port."""
    return {"redirectRegex": {"regex": f"^https?://{sub}[.]([^/]+)/$", "replacement": "//${1}/"}}


def _router(rule: str, service: str, middlewares: Sequence[str]) -> Document:
    return {
        "rule": rule,
        "service": service,
        "entryPoints": [ENTRY_POINT],
        # First, so that what the others answer themselves has it, too.
        "middlewares": [TYPED, *middlewares],
    }


def _middlewares(services: Collection[str], average: int, burst: int) -> Document:
    shared: Document = {
        TYPED: {"headers": {"contentTypeNosniff": True}},
        "cors": {"headers": {"customResponseHeaders": {"Access-Control-Allow-Origin": "*"}}},
        "cors-credentials": _with_credentials(),
        "limit": {"rateLimit": {"average": average, "burst": burst}},
        "limit-uploads": {
            "rateLimit": {"average": average * UPLOADS_FACTOR, "burst": burst * UPLOADS_FACTOR}
        },
        "limit-forms": {"rateLimit": {"average": 1, "period": FORMS_PERIOD, "burst": FORMS_BURST}},
        "at-once": _at_once(burst),
        "at-once-uploads": _at_once(burst * UPLOADS_FACTOR),
        "retry": {"retry": {"attempts": 3, "initialInterval": "100ms"}},
        "compress": {"compress": {"includedContentTypes": ["application/json"]}},
    }
    breaker = {
        "circuitBreaker": {
            "expression": "NetworkErrorRatio() > 0.30",
            # By default a service that is back is kept from everybody for twenty seconds.
            "fallbackDuration": "2s",
            "recoveryDuration": "2s",
        }
    }
    return shared | {f"breaker-{service}": breaker for service in services}


def _rewrites(services: Mapping[str, Service], extra_hosts: Mapping[str, ExtraHost]) -> Document:
    """Return what changes the paths of requests, and leads from Keycloak's root to the host."""
    strips = {
        f"strip-{name}": {"stripPrefix": {"prefixes": [f"/api/{name}"]}}
        for name, service in services.items()
        if not service.on_host
    }
    prefixes = {
        f"prefix-{sub}": {"addPrefix": {"prefix": host.prefix}}
        for sub, host in extra_hosts.items()
        if host.prefix
    }
    return strips | ({HOME: _home(IDENTITY)} if IDENTITY in extra_hosts else {}) | prefixes


def _with_credentials() -> Document:
    """Return what lets pages of any origin send the cookie that leads to their replica.

    Browsers then want to read their own origin instead of a star.
    """
    return {
        "headers": {
            "accessControlAllowOriginListRegex": [".+"],
            "accessControlAllowCredentials": True,
            "accessControlAllowMethods": [
                "GET",
                "HEAD",
                "POST",
                "PUT",
                "PATCH",
                "DELETE",
                "OPTIONS",
            ],
            "accessControlAllowHeaders": ["Authorization", "Content-Type", "X-Request-Id"],
            "accessControlExposeHeaders": ["X-Request-Id", "Retry-After"],
            "accessControlMaxAge": 600,
            "addVaryHeader": True,
        }
    }


def _at_once(requests: int) -> Document:
    """Return a limit of unanswered requests per client address; slow ones stay in it."""
    return {"inFlightReq": {"amount": requests, "sourceCriterion": {"ipStrategy": {"depth": 0}}}}


def _replicas(name: str, service: Service) -> Document:
    found = _upstream(service.url)
    if service.sockets:
        cookie = {"name": f"{name}_sticky", "httpOnly": True}
        found["loadBalancer"]["sticky"] = {"cookie": cookie}
    return found


def _upstream(url: str) -> Document:
    return {"loadBalancer": {"servers": [{"url": url}], "serversTransport": "default"}}


def _timeouts() -> Document:
    """Return timeouts towards the parts.

    Services close what was idle for 10 s: a request sent at that moment would fail.
    """
    return {"dialTimeout": "10s", "responseHeaderTimeout": "30s", "idleConnTimeout": "5s"}
