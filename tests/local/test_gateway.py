"""Routing, access control and startup of the Traefik gateway."""

import contextlib
import http.client
import json
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

import routes
from deploy_config import traefik
from local import fetch, socket_activation
from local.configuration import ROOT
from services.kit.http.server import HEADER_MILLISECONDS

HOST = "gateway.test"
START_SECONDS = 60.0


class Upstream(BaseHTTPRequestHandler):
    """A fake backend that echoes the request path."""

    def do_GET(self) -> None:
        body = self.path.encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        self.do_GET()

    def do_PUT(self) -> None:
        self.rfile.read()  # Blocks until the gateway closes the connection.

    def log_message(self, *_: object) -> None:
        return


@pytest.fixture(scope="module")
def upstream() -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Upstream) as server:
        thread = threading.Thread(target=server.serve_forever, daemon=True)
        thread.start()
        yield f"http://127.0.0.1:{server.server_address[1]}"
        server.shutdown()


ALIAS = "127.0.0.1"


class Gateway:
    """Traefik as the stack starts it, on a port of its own."""

    def __init__(
        self,
        folder: Path,
        upstream: str,
        *,
        pages: str = "",
        identity_admin: bool = False,
        burst: int = 100_000,
    ) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port: int = listener.getsockname()[1]
        document = traefik.dynamic(
            hosts=[HOST, ALIAS],
            services=dict.fromkeys(
                ("users", "events", "media", "ticketing"), traefik.Service(upstream)
            )
            | {"pages": traefik.Service(pages or upstream, ["host"])},
            extra_hosts=dict.fromkeys(("auth", "mail"), traefik.ExtraHost(upstream)),
            requests_per_second=burst,
            burst=burst,
            identity=traefik.Identity("eventonight", identity_admin),
        )
        self._file = folder / f"gateway-{identity_admin}.yaml"
        self._file.write_text(json.dumps(document))

    @contextlib.contextmanager
    def running(self, *, guarded: bool = True) -> Iterator[None]:
        address = f"127.0.0.1:{self.port}"
        starter = [sys.executable, "-m", "local.socket_activation", traefik.ENTRY_POINT, address]
        arguments = [
            *([*starter, traefik.READY_PATH] if guarded else []),
            str(fetch.program("traefik")),
            f"--providers.file.filename={self._file}",
            *traefik.static_arguments(listen=address),
        ]
        with subprocess.Popen(arguments, cwd=ROOT, stdout=subprocess.DEVNULL) as process:
            try:
                yield
            finally:
                process.kill()

    def get(self, path: str, host: str = HOST) -> tuple[int, str]:
        """Send a GET without normalizing the path, and return the status and body."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        with contextlib.closing(connection):
            connection.putrequest("GET", path, skip_host=True)
            connection.putheader("Host", host)
            connection.endheaders()
            response = connection.getresponse()
            return response.status, response.read().decode()

    def post(self, path: str, host: str) -> int:
        """Send an empty POST and return the status."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        with contextlib.closing(connection):
            connection.request("POST", path, headers={"Host": host})
            return connection.getresponse().status

    def header(self, path: str, host: str, name: str) -> str | None:
        """Return a header of the response."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        with contextlib.closing(connection):
            connection.request("GET", path, headers={"Host": host})
            return connection.getresponse().headers[name]

    def statuses_until(self, status: int) -> set[int]:
        """Poll the gateway until it returns `status`, and return the other statuses seen."""
        deadline = time.monotonic() + START_SECONDS
        seen = set[int]()
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError):
                actual, _ = self.get("/api/users/health")
                if actual == status:
                    return seen
                seen.add(actual)
        raise AssertionError(f"expected status {status}, got only {seen}")


@pytest.mark.system
@pytest.mark.parametrize("time_", range(3))
def test_gateway_accepts_no_requests_before_routes_are_loaded(
    tmp_path: Path, upstream: str, time_: int
) -> None:
    gateway = Gateway(tmp_path, upstream)
    with gateway.running():
        assert gateway.statuses_until(200) == set(), time_


@pytest.mark.system
def test_traefik_without_socket_filter_returns_404_during_startup(
    tmp_path: Path, upstream: str
) -> None:
    gateway = Gateway(tmp_path, upstream)
    with gateway.running(guarded=False):
        assert gateway.statuses_until(200) == {404}


@pytest.fixture(scope="module")
def default_gateway(tmp_path_factory: pytest.TempPathFactory, upstream: str) -> Iterator[Gateway]:
    gateway = Gateway(tmp_path_factory.mktemp("closed"), upstream)
    with gateway.running():
        gateway.statuses_until(200)
        yield gateway


@pytest.mark.system
def test_all_gateway_responses_have_security_headers(tmp_path: Path, upstream: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        unreachable_url = f"http://127.0.0.1:{listener.getsockname()[1]}"
    for address, status in ((upstream, 200), (unreachable_url, 502)):
        gateway = Gateway(tmp_path, address)
        with gateway.running():
            gateway.statuses_until(status)
            for host, path in (
                (HOST, "/"),
                (HOST, "/api/users/x"),
                (HOST, "/api/none"),
                (f"media.{HOST}", "/x"),
                (f"auth.{HOST}", "/resources/x"),
                (f"auth.{HOST}", "/admin"),
                ("elsewhere.test", "/"),
            ):
                nosniff = gateway.header(path, host, "X-Content-Type-Options")
                assert nosniff == "nosniff", (host, path)
            # Traefik's own 404 for a request without a route passes no middleware.
            for host, path in ((HOST, "/"), (f"media.{HOST}", "/x"), (f"auth.{HOST}", "/")):
                hsts = gateway.header(path, host, "Strict-Transport-Security")
                assert hsts == "max-age=31536000", host


ADMIN_PATHS = [
    *("/admin", "/admin/", "/ADMIN", "/Admin/master/console/", "//admin", "/./admin"),
    *("/%61dmin", "/%41dmin", "/admin%2Fmaster", "/x/../admin", "/x/%2e%2e/admin", "/admin;x"),
    *("/realms/master", "/realms/MASTER", "/realms/master/protocol/openid-connect/token"),
    *("/realms//master", "/realms/%6daster", "/realms/eventonight/../master/account"),
    *("/realms/eventonight/..;/master", "/realms/eventonight/..;/..;/admin"),
    *("/realms/eventonight/%2e%2e/%2e%2e/admin", "/realms/eventonight/..%2f..%2fadmin"),
    *("/realms/eventonight/..%5c..%5cadmin", "/realms/eventonight/..\\..\\admin"),
    *("/realms/eventonight%2f..%2fmaster", "/realms/eventonight/%252e%252e/admin"),
    *("/resources/../admin", "/resources/..;/admin", "/resources/..%2fadmin", "/realms"),
    *("/metrics", "/health", "/health/ready", "/health/live", "/q/health", "/METRICS"),
    *("/realms/eventonight2/account", "/realms/other", "/resourcesx", "/realms/eventonight;x"),
]


@pytest.mark.system
@pytest.mark.parametrize("path", ADMIN_PATHS)
def test_keycloak_admin_paths_are_blocked(default_gateway: Gateway, path: str) -> None:
    status, body = default_gateway.get(path, f"auth.{HOST}")
    assert status in {400, 404}, body


CLOSED_REALM_PATHS = [
    *(
        "account",
        "account/credentials",
        "clients-registrations/default",
        "device",
        "broker/x/login",
    ),
    *("protocol/openid-connect/token", "protocol/openid-connect/userinfo", "protocol/saml"),
    *("login-actions/reset-credentials", "login-actions/registration"),
    *("login-actions/authenticate/", "login-actions/authenticate;x"),
]


@pytest.mark.system
@pytest.mark.parametrize("path", CLOSED_REALM_PATHS)
def test_unused_realm_paths_are_blocked(default_gateway: Gateway, path: str) -> None:
    path = f"/realms/eventonight/{path}"
    assert default_gateway.get(path, f"auth.{HOST}")[0] == 404
    assert default_gateway.post(path, f"auth.{HOST}") == 404


PUBLIC_PATHS = [
    "/realms/eventonight/login-actions/authenticate?tab_id=1",
    "/realms/eventonight/.well-known/openid-configuration",
    "/realms/eventonight/protocol/openid-connect/auth?redirect_uri=http%3A%2F%2Fx%2Fadmin",
    "/realms/eventonight/login-actions/action-token?key=a.b.c",
    "/resources/a1b2c/login/keycloak.v2/css/styles.css",
]


@pytest.mark.system
@pytest.mark.parametrize("path", PUBLIC_PATHS)
def test_keycloak_public_paths_are_forwarded(default_gateway: Gateway, path: str) -> None:
    assert default_gateway.get(path, f"auth.{HOST}") == (200, path)


@pytest.mark.system
def test_favicon_of_every_subdomain_is_served_by_frontend(tmp_path: Path, upstream: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        unreachable_url = f"http://127.0.0.1:{listener.getsockname()[1]}"
    gateway = Gateway(tmp_path, unreachable_url, pages=upstream)
    with gateway.running():
        gateway.statuses_until(502)
        for host in ("", "auth.", "mail.", "users.", "events.", "media."):
            assert gateway.get("/favicon.ico", f"{host}{HOST}") == (200, "/favicon.ico"), host


@pytest.mark.system
def test_frontend_health_metrics_and_internal_paths_are_blocked(default_gateway: Gateway) -> None:
    assert default_gateway.get("/en/explore") == (200, "/en/explore")
    for path in ("/metrics", "/health/ready", "/HEALTH/live", "//metrics", "/internal/x"):
        assert default_gateway.get(path)[0] == 404, path


@pytest.mark.system
def test_host_alias_is_routed_and_unknown_host_is_not(tmp_path: Path, upstream: str) -> None:
    gateway = Gateway(tmp_path, upstream)
    with gateway.running():
        gateway.statuses_until(200)
        for host, status in ((ALIAS, 200), ("127.0.0.2", 404)):
            assert [gateway.get(path, host)[0] for path in ("/", "/api/users/health")] == [
                status
            ] * 2


@pytest.mark.system
def test_identity_admin_option_exposes_keycloak_admin_paths(tmp_path: Path, upstream: str) -> None:
    gateway = Gateway(tmp_path, upstream, identity_admin=True)
    with gateway.running():
        gateway.statuses_until(200)
        for path in ("/admin/master/console/", "/realms/master/protocol/openid-connect/auth"):
            assert gateway.get(path, f"auth.{HOST}") == (200, path)
        for path in ("/metrics", "/health", "/realms/other"):
            assert gateway.get(path, f"auth.{HOST}")[0] == 404


@pytest.mark.system
def test_auth_host_root_redirects_to_main_host(tmp_path: Path, upstream: str) -> None:
    gateway = Gateway(tmp_path, upstream)
    with gateway.running():
        gateway.statuses_until(200)
        assert gateway.header("/", f"auth.{HOST}:81", "Location") == f"//{HOST}:81/"


def test_realm_name_is_escaped_in_route_regex() -> None:
    def rule(realm: str) -> str:
        document: dict[str, Any] = traefik.dynamic(
            hosts=[HOST],
            services={},
            extra_hosts={"auth": traefik.ExtraHost("http://x")},
            requests_per_second=1,
            burst=1,
            identity=traefik.Identity(realm),
        )
        return str(document["http"]["routers"]["auth"]["rule"])

    assert r"/realms/a\.b/" in rule("a.b")


def test_gateway_idle_timeout_is_shorter_than_service_timeout() -> None:
    """Reusing a connection that the service is closing would fail a non-retryable request."""
    document: dict[str, Any] = traefik.dynamic(
        hosts=[HOST],
        services={},
        extra_hosts={},
        requests_per_second=1,
        burst=1,
        identity=traefik.Identity("x"),
    )
    transport = document["http"]["serversTransports"]["default"]
    idle = transport["forwardingTimeouts"]["idleConnTimeout"]
    assert int(idle.removesuffix("s")) * 1_000 < HEADER_MILLISECONDS


def test_cors_allows_all_methods_of_notifications_service() -> None:
    """The gateway itself responds to CORS preflight requests for the notifications service."""
    document: dict[str, Any] = traefik.dynamic(
        hosts=[HOST],
        services={},
        extra_hosts={},
        requests_per_second=1,
        burst=1,
        identity=traefik.Identity("x"),
    )
    headers = document["http"]["middlewares"]["cors-credentials"]["headers"]
    methods = {route.method for route in routes.of("notifications", routes.app("notifications"))}
    assert {"DELETE", "PUT"} <= methods <= set(headers["accessControlAllowMethods"])


@pytest.mark.system
@pytest.mark.parametrize("path", ["/", "/api/users/x"])
@pytest.mark.parametrize(
    "body",
    [
        "Content-Length: 100\r\n\r\n{",
        "Transfer-Encoding: chunked\r\n\r\n5\r\n{",
        "Transfer-Encoding: chunked\r\n\r\nzz\r\n",
    ],
)
def test_truncated_request_body_does_not_open_circuit_breaker(
    default_gateway: Gateway, path: str, body: str
) -> None:
    for _ in range(12):
        with socket.create_connection(
            ("127.0.0.1", default_gateway.port), timeout=30
        ) as connection:
            connection.sendall(f"PUT {path} HTTP/1.1\r\nHost: {HOST}\r\n{body}".encode())
            time.sleep(0.05)  # Disconnect while the gateway is forwarding the body.
            connection.shutdown(socket.SHUT_WR)
            assert connection.recv(12) != b"HTTP/1.1 503"
    assert default_gateway.get(path)[0] == 200


@pytest.mark.system
def test_mail_catcher_sends_no_cors_header(default_gateway: Gateway) -> None:
    assert default_gateway.header("/api", f"mail.{HOST}", "Access-Control-Allow-Origin") is None


def test_gateway_without_permission_for_socket_filter_still_starts(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    listening = []

    def deny(*_: object) -> None:
        raise PermissionError

    def start(listener: socket.socket, *_: object) -> None:
        listening.append(listener.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN))

    monkeypatch.setattr(socket_activation, "allow_only_source_port", deny)
    monkeypatch.setattr(socket_activation, "exec_with_socket", start)
    socket_activation.main("web", "127.0.0.1:0", "/", "traefik")
    assert listening == [1]


@pytest.mark.system
def test_guests_who_reach_the_rate_limit_do_not_block_the_door(
    tmp_path: Path, upstream: str
) -> None:
    gateway = Gateway(tmp_path, upstream, burst=2)
    with gateway.running():
        gateway.statuses_until(200)
        for host, prefix in ((HOST, "/api/ticketing"), (f"ticketing.{HOST}", "")):
            checkouts = (gateway.post(f"{prefix}/checkout-sessions", host) for _ in range(200))
            assert 429 in checkouts
            assert gateway.post(f"{prefix}/door/scans", host) == 200
            assert gateway.post(f"{prefix}/tickets/t/verify", host) == 200
