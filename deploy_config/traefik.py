"""Generate the Traefik gateway configuration: routes, rate limits, retries, circuit breakers."""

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
# Services treat an encoded slash as a slash, so path rules must match both forms.
SLASH = "(/|%2F)"
# Returns 200 once Traefik has loaded its routes. See local/socket_activation.py.
READY_PATH = "/ping"
# Browsers request a favicon from every subdomain. The frontend serves all of them.
ICON_PATH = "/favicon.ico"
TOP_PRIORITY = 1_000_000
IDENTITY = "auth"
# A page loads many images in parallel, so image routes get higher rate limits.
UPLOADS_FACTOR = 5
# Must be well below the services' header limit. A service closes the connection on oversized
# headers, which the circuit breaker would count as a service failure.
HEADER_BYTES = 32_768
# Requests with a body bypass the circuit breaker. A client that disconnects mid-body counts as a
# network error, so an attacker could otherwise open the breaker for all users.
WITH_BODY = "HeaderRegexp(`Content-Length`, `[1-9]`)"

# The door's routes: those of paired devices, and check-in with an account.
DOOR_SERVICE = "ticketing"
DOOR_PATHS = "/(door/|tickets/[^/]+/(verify|admission)$)"

SECURITY_HEADERS = "security-headers"
HSTS_SECONDS = 365 * 24 * 3600
# Keycloak's pages link to the root of the auth host. This middleware redirects to the web app.
HOME = "home"
# The only paths of the realm that the gateway exposes (docs/adr/0093-second-factors.md).
REALM_PAGES = (
    r"\.well-known/openid-configuration",
    "protocol/openid-connect/(auth|certs)",
    "login-actions/(action-token|restart|detached-info)",
)
REALM_FORMS = "login-actions/(authenticate|required-action)"
# The users service applies its sign-in limits to each request for one of `REALM_FORMS`.
FORM_GUARD = "form-guard"
FORM_GUARD_SERVICE = "users"
FORM_GUARD_PATH = "/internal/sign-in-forms"
# A passkey's registration is the largest form.
FORM_BYTES = 65_536

Document = dict[str, Any]


@dataclass(frozen=True)
class Service:
    """A service behind the gateway.

    Args:
        url: Internal base URL.
        needs: The service's `needs` list in the EvenToNight resource.
    """

    url: str
    needs: Collection[str] = ()

    @property
    def sockets(self) -> bool:
        """Whether the service has long-lived connections that need sticky sessions."""
        return "sockets" in self.needs

    @property
    def on_host(self) -> bool:
        """Whether the service is served on the main host instead of a subdomain."""
        return "host" in self.needs

    @property
    def uploads(self) -> bool:
        """Whether the service serves uploaded images and needs higher rate limits."""
        return "uploads" in self.needs


@dataclass(frozen=True)
class Identity:
    """The Keycloak paths that the gateway exposes.

    Args:
        realm: The application's realm.
        admin: Whether to also expose the admin console and the master realm.
    """

    realm: str
    admin: bool = False


@dataclass(frozen=True)
class ExtraHost:
    """A subdomain whose backend is not a service, such as Keycloak or the mail catcher.

    Args:
        url: Internal base URL.
        prefix: Prefix added to the path of every forwarded request.
        path: Path prefix on the main host that is also routed to this backend.
    """

    url: str
    prefix: str = ""
    path: str = ""


def static_arguments(*, listen: str, grace_seconds: int = 5) -> tuple[str, ...]:
    """Return Traefik's command-line arguments, except those of the file provider.

    Args:
        listen: The address of the entry point.
        grace_seconds: How long open requests may continue after SIGTERM.
    """
    return (
        f"--entrypoints.web.address={listen}",
        f"--entrypoints.web.http.maxheaderbytes={HEADER_BYTES}",
        "--entrypoints.web.transport.respondingtimeouts.readtimeout=60s",
        "--entrypoints.web.transport.respondingtimeouts.idletimeout=90s",
        f"--entrypoints.web.transport.lifecycle.gracetimeout={grace_seconds}s",
        "--global.checknewversion=false",
        "--global.sendanonymoususage=false",
        "--log.level=WARN",
        "--log.nocolor",
        "--accesslog=true",
        "--accesslog.format=json",
        # Paths and IP addresses are sensitive. Use the request ID to find the service's log line.
        "--accesslog.fields.defaultmode=drop",
        *(f"--accesslog.fields.names.{name}=keep" for name in ACCESS_FIELDS),
        "--accesslog.fields.headers.defaultmode=drop",
        "--accesslog.fields.headers.names.X-Request-Id=keep",
        # Define /ping in the dynamic configuration, so it succeeds only after routes are loaded.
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
        hosts: The public host (the port is optional), followed by its aliases.
        services: Services by name, each routed at `{name}.{host}` and `{host}/api/{name}`.
        extra_hosts: Other backends by subdomain.
        requests_per_second: Average rate limit per client IP address and service.
        burst: Burst size of the rate limit, and the limit on a client's in-flight requests.
        identity: The Keycloak paths to expose.
    """
    middlewares = _middlewares(services, requests_per_second, burst)
    return {
        "http": {
            "routers": _routers(hosts, services, extra_hosts, identity),
            "middlewares": middlewares | _rewrites(services, extra_hosts) | _form_guard(services),
            "services": {key: _load_balancer(key, backend) for key, backend in services.items()}
            | {key: _upstream(backend.url) for key, backend in extra_hosts.items()},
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
    on_main = _any_host_rule([name, *hosts[1:]])
    routers: Document = {"ready": _ready_router()}
    for service, backend in services.items():
        if not backend.on_host:
            routers |= _service_routers(service, backend, name, on_main)
    for subdomain, host in extra_hosts.items():
        rule = f"Host(`{subdomain}.{name}`)"
        if subdomain == IDENTITY:
            routers |= _identity_routers(rule, subdomain, identity)
        else:
            prefixed = [f"prefix-{subdomain}"] if host.prefix else []
            # No CORS here, or any website could read password reset links in the mail catcher.
            routers[subdomain] = _router(rule, subdomain, ["limit", *prefixed])
    for frontend, backend in services.items():
        if backend.on_host:
            routers |= _frontend_routers(frontend, on_main, extra_hosts)
            others = [
                f"{subdomain}.{name}"
                for subdomain in (*services, *extra_hosts)
                if subdomain != frontend
            ]
            routers["icon"] = _icon_router(others, frontend)
    return routers


def _service_routers(service: str, backend: Service, name: str, on_main: str) -> Document:
    private = f"{SLASH}+({'|'.join(PRIVATE_PATHS)})({SLASH}|$)"
    kind = "-uploads" if backend.uploads else ""
    if backend.sockets:  # Sockets stay open for hours, so they have no in-flight limit.
        front = ["cors-credentials", "limit"]
    else:
        front = ["cors", f"limit{kind}", f"in-flight{kind}"]
    on_host = f"Host(`{service}.{name}`) && !PathRegexp(`(?i)^{private}`)"
    on_path = (
        f"{on_main} && PathRegexp(`^/api/{service}(/|$)`)"
        f" && !PathRegexp(`(?i)^/api/{service}{private}`)"
    )
    # Compress JSON responses. Images are already compressed.
    strip = [*(["compress"] if not kind and not backend.sockets else []), f"strip-{service}"]
    routers = {
        **_with_breaker(service, on_host, service, front),
        **_with_breaker(f"api-{service}", on_path, service, front, strip),
    }
    if service == DOOR_SERVICE:
        # Each router counts separately, so guests on a venue's Wi-Fi do not use up the limits of
        # its scanners. Traefik prefers these routers because their rules are longer.
        on_host += f" && PathRegexp(`^{DOOR_PATHS}`)"
        on_path += f" && PathRegexp(`^/api/{service}{DOOR_PATHS}`)"
        routers |= _with_breaker("door", on_host, service, front)
        routers |= _with_breaker("api-door", on_path, service, front, strip)
    return routers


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
        "priority": TOP_PRIORITY,
    }


def _frontend_routers(
    frontend: str, on_main: str, extra_hosts: Mapping[str, ExtraHost]
) -> Document:
    """Return the routers of the main host: the frontend, and the extra hosts' path prefixes."""
    private = f"{SLASH}+({'|'.join((*PRIVATE_PATHS, 'health'))})({SLASH}|$)"
    rule = f"{on_main} && !PathPrefix(`/api/`) && !PathRegexp(`(?i)^{private}`)"
    path_routers = {
        f"{subdomain}-path": _router(
            f"{on_main} && PathPrefix(`{host.path}`)", subdomain, ["limit"]
        )
        | {"priority": TOP_PRIORITY}
        for subdomain, host in extra_hosts.items()
        if host.path
    }
    # One page load fetches many files, so use the higher rate limit.
    return path_routers | _with_breaker(frontend, rule, frontend, ["limit-uploads"])


def _identity_routers(rule: str, subdomain: str, identity: Identity) -> Document:
    """Return the routers for Keycloak."""
    realm = f"/realms/{re.escape(identity.realm)}"
    # Path parameters, percent-encoding and backslashes are rejected, because Keycloak could
    # interpret them differently from Traefik.
    pages = rf"^({realm}/({'|'.join(REALM_PAGES)})|/resources/[^;%\\]*)$"
    admin = {f"{subdomain}-admin": _admin_router(rule, subdomain)} if identity.admin else {}
    return admin | {
        f"{subdomain}-root": _router(f"{rule} && Path(`/`)", subdomain, ["limit", HOME]),
        f"{subdomain}-forms": _router(
            f"{rule} && PathRegexp(`^{realm}/{REALM_FORMS}$`)",
            subdomain,
            ["limit", "original-uri", FORM_GUARD],
        ),
        subdomain: _router(
            f"{rule} && Method(`GET`) && PathRegexp(`{pages}`)", subdomain, ["cors", "limit"]
        ),
    }


def _any_host_rule(hosts: Sequence[str]) -> str:
    """Return a Traefik rule that matches any of the hosts."""
    rules = [f"Host(`{host}`)" for host in hosts]
    return rules[0] if len(rules) == 1 else f"({' || '.join(rules)})"


def _icon_router(hosts: Sequence[str], frontend: str) -> Document:
    rule = f"Path(`{ICON_PATH}`) && {_any_host_rule(hosts)}"
    return _router(rule, frontend, ["limit"]) | {"priority": TOP_PRIORITY}


def _form_guard(services: Mapping[str, Service]) -> Document:
    """Return the middlewares that let the users service reject a request to Keycloak's forms."""
    if FORM_GUARD_SERVICE not in services:
        return {}  # Traefik disables a router whose middleware is missing.
    guard = {
        "address": services[FORM_GUARD_SERVICE].url + FORM_GUARD_PATH,
        # This keeps the client's IP address. The entry point removes it for untrusted proxies.
        "trustForwardHeader": True,
        "authRequestHeaders": ["Accept-Language", "Content-Type", "Content-Encoding"],
        "forwardBody": True,
        "maxBodySize": FORM_BYTES,
        "maxResponseBodySize": FORM_BYTES,
    }
    return {
        # A trusted proxy passes on a client's header, which would replace the request's own URI.
        "original-uri": {"headers": {"customRequestHeaders": {"X-Forwarded-Uri": ""}}},
        FORM_GUARD: {"forwardAuth": guard},
    }


def _admin_router(host: str, service: str) -> Document:
    rule = f"{host} && PathRegexp(`^/(admin|realms/master)(/|$)`)"
    return _router(rule, service, ["limit"])


def _redirect_to_main_host(subdomain: str) -> Document:
    """Return a middleware that redirects the root of a subdomain to the main host."""
    return {
        "redirectRegex": {"regex": f"^https?://{subdomain}[.]([^/]+)/$", "replacement": "//${1}/"}
    }


def _router(rule: str, service: str, middlewares: Sequence[str]) -> Document:
    return {
        "rule": rule,
        "service": service,
        "entryPoints": [ENTRY_POINT],
        # The security headers come first, so that responses of later middlewares get them too.
        "middlewares": [SECURITY_HEADERS, *middlewares],
    }


def _middlewares(services: Collection[str], average: int, burst: int) -> Document:
    shared: Document = {
        SECURITY_HEADERS: _security_headers(),
        "cors": {"headers": {"customResponseHeaders": {"Access-Control-Allow-Origin": "*"}}},
        "cors-credentials": _with_credentials(),
        "limit": {"rateLimit": {"average": average, "burst": burst}},
        "limit-uploads": {
            "rateLimit": {"average": average * UPLOADS_FACTOR, "burst": burst * UPLOADS_FACTOR}
        },
        "in-flight": _in_flight_limit(burst),
        "in-flight-uploads": _in_flight_limit(burst * UPLOADS_FACTOR),
        "retry": {"retry": {"attempts": 3, "initialInterval": "100ms"}},
        "compress": {"compress": {"includedContentTypes": ["application/json"]}},
    }
    breaker = {
        "circuitBreaker": {
            "expression": "NetworkErrorRatio() > 0.30",
            # With Traefik's defaults, a recovered service would stay blocked for up to 20 s.
            "fallbackDuration": "2s",
            "recoveryDuration": "2s",
        }
    }
    return shared | {f"breaker-{service}": breaker for service in services}


def _security_headers() -> Document:
    """Return the middleware that sets X-Content-Type-Options and HSTS.

    TLS ends before the gateway, so HSTS is always sent. Browsers ignore it over plain HTTP
    (RFC 6797, 8.1). It omits `includeSubDomains`, because the host can have subdomains that belong
    to other sites. Each of the gateway's subdomains sends its own header.
    """
    headers = {"contentTypeNosniff": True, "stsSeconds": HSTS_SECONDS, "forceSTSHeader": True}
    return {"headers": headers}


def _rewrites(services: Mapping[str, Service], extra_hosts: Mapping[str, ExtraHost]) -> Document:
    """Return the middlewares that strip or add path prefixes, and the auth host's redirect."""
    strips = {
        f"strip-{name}": {"stripPrefix": {"prefixes": [f"/api/{name}"]}}
        for name, service in services.items()
        if not service.on_host
    }
    prefixes = {
        f"prefix-{subdomain}": {"addPrefix": {"prefix": host.prefix}}
        for subdomain, host in extra_hosts.items()
        if host.prefix
    }
    return (
        strips
        | ({HOME: _redirect_to_main_host(IDENTITY)} if IDENTITY in extra_hosts else {})
        | prefixes
    )


def _with_credentials() -> Document:
    """Return a CORS middleware that lets any origin send the sticky-session cookie.

    For requests with credentials, browsers require their own origin to be echoed instead of `*`.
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


def _in_flight_limit(requests: int) -> Document:
    """Return a middleware that limits in-flight requests per client IP address."""
    return {"inFlightReq": {"amount": requests, "sourceCriterion": {"ipStrategy": {"depth": 0}}}}


def _load_balancer(name: str, service: Service) -> Document:
    upstream = _upstream(service.url)
    if service.sockets:
        cookie = {"name": f"{name}_sticky", "httpOnly": True}
        upstream["loadBalancer"]["sticky"] = {"cookie": cookie}
    return upstream


def _upstream(url: str) -> Document:
    return {"loadBalancer": {"servers": [{"url": url}], "serversTransport": "default"}}


def _timeouts() -> Document:
    """Return the timeouts of connections to backends.

    The idle timeout must be below the services' 10 s, or a request could be sent on a connection
    that is closing. A connection attempt to a pod on a failed node is retried after the dial
    timeout.
    """
    return {"dialTimeout": "3s", "responseHeaderTimeout": "30s", "idleConnTimeout": "5s"}
