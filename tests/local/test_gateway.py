"""The gateway as it is started here: what it lets through, and from when on."""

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
from local import fetch
from local.configuration import ROOT
from local.gateway import traefik
from services.kit.http.server import HEADER_MILLISECONDS

HOST = "gateway.test"
START_SECONDS = 60.0


class Upstream(BaseHTTPRequestHandler):
    """Answers every request with its path."""

    def do_GET(self) -> None:
        body = self.path.encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        self.do_GET()

    def do_PUT(self) -> None:
        self.rfile.read()  # until the gateway gives up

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
        self, folder: Path, upstream: str, *, pages: str = "", identity_admin: bool = False
    ) -> None:
        with socket.create_server(("127.0.0.1", 0)) as found:
            self.port: int = found.getsockname()[1]
        document = traefik.dynamic(
            hosts=[HOST, ALIAS],
            services=dict.fromkeys(("users", "events", "media"), traefik.Service(upstream))
            | {"pages": traefik.Service(pages or upstream, ["host"])},
            extra_hosts=dict.fromkeys(("auth", "mail"), traefik.ExtraHost(upstream)),
            requests_per_second=100_000,
            burst=100_000,
            identity=traefik.Identity("eventonight", identity_admin),
        )
        self._file = folder / f"gateway-{identity_admin}.yaml"
        self._file.write_text(json.dumps(document))

    @contextlib.contextmanager
    def running(self, *, guarded: bool = True) -> Iterator[None]:
        address = f"127.0.0.1:{self.port}"
        starter = [sys.executable, "-m", "local.gateway.listening", traefik.ENTRY_POINT, address]
        words = [
            *([*starter, traefik.READY_PATH] if guarded else []),
            str(fetch.program("traefik")),
            f"--providers.file.filename={self._file}",
            *traefik.static_arguments(listen=address),
        ]
        with subprocess.Popen(words, cwd=ROOT, stdout=subprocess.DEVNULL) as process:
            try:
                yield
            finally:
                process.kill()

    def get(self, path: str, host: str = HOST) -> tuple[int, str]:
        """Return status and body; the path goes out as it is."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        with contextlib.closing(connection):
            connection.putrequest("GET", path, skip_host=True)
            connection.putheader("Host", host)
            connection.endheaders()
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def post(self, path: str, host: str) -> int:
        """Return the status of an empty form."""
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
        """Ask without pause from the start until a status comes; return the others that came."""
        deadline = time.monotonic() + START_SECONDS
        seen = set[int]()
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError):
                found, _ = self.get("/api/users/health")
                if found == status:
                    return seen
                seen.add(found)
        raise AssertionError(f"{status} never came, but {seen}")


@pytest.mark.system
@pytest.mark.parametrize("time_", range(3))
def test_no_route_is_answered_before_all_are_loaded(
    tmp_path: Path, upstream: str, time_: int
) -> None:
    one = Gateway(tmp_path, upstream)
    with one.running():
        assert one.statuses_until(200) == set(), time_


@pytest.mark.system
def test_traefik_by_itself_answers_before_its_routes_are_loaded(
    tmp_path: Path, upstream: str
) -> None:
    """The control: without the closed socket the same questions meet a 404."""
    one = Gateway(tmp_path, upstream)
    with one.running(guarded=False):
        assert one.statuses_until(200) == {404}


@pytest.fixture(scope="module")
def closed(tmp_path_factory: pytest.TempPathFactory, upstream: str) -> Iterator[Gateway]:
    one = Gateway(tmp_path_factory.mktemp("closed"), upstream)
    with one.running():
        one.statuses_until(200)
        yield one


@pytest.mark.system
def test_no_response_of_the_gateway_has_its_type_guessed(tmp_path: Path, upstream: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as found:
        away = f"http://127.0.0.1:{found.getsockname()[1]}"
    for address, status in ((upstream, 200), (away, 502)):
        one = Gateway(tmp_path, address)
        with one.running():
            one.statuses_until(status)
            for host, path in (
                (HOST, "/"),
                (HOST, "/api/users/x"),
                (HOST, "/api/none"),
                (f"media.{HOST}", "/x"),
                (f"auth.{HOST}", "/realms/eventonight"),
                (f"auth.{HOST}", "/admin"),
                ("elsewhere.test", "/"),
            ):
                assert one.header(path, host, "X-Content-Type-Options") == "nosniff", (host, path)


ADMINISTRATION = [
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
@pytest.mark.parametrize("path", ADMINISTRATION)
def test_keycloaks_administration_is_not_for_the_world(closed: Gateway, path: str) -> None:
    status, body = closed.get(path, f"auth.{HOST}")
    assert status in {400, 404}, body


OF_PEOPLE = [
    "/realms/eventonight",
    "/realms/eventonight/account",
    "/realms/eventonight/.well-known/openid-configuration",
    "/realms/eventonight/protocol/openid-connect/auth?redirect_uri=http%3A%2F%2Fx%2Fadmin",
    "/realms/eventonight/login-actions/action-token?key=a.b.c",
    "/resources/a1b2c/login/keycloak.v2/css/styles.css",
]


@pytest.mark.system
@pytest.mark.parametrize("path", OF_PEOPLE)
def test_what_people_need_of_keycloak_is(closed: Gateway, path: str) -> None:
    assert closed.get(path, f"auth.{HOST}") == (200, path)


@pytest.mark.system
def test_every_host_has_the_icon_of_the_main_one(tmp_path: Path, upstream: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as found:
        away = f"http://127.0.0.1:{found.getsockname()[1]}"
    one = Gateway(tmp_path, away, pages=upstream)
    with one.running():
        one.statuses_until(502)
        for host in ("", "auth.", "mail.", "users.", "events.", "media."):
            assert one.get("/favicon.ico", f"{host}{HOST}") == (200, "/favicon.ico"), host


@pytest.mark.system
def test_the_pages_keep_to_themselves_how_they_are(closed: Gateway) -> None:
    assert closed.get("/en/explore") == (200, "/en/explore")
    for path in ("/metrics", "/health/ready", "/HEALTH/live", "//metrics", "/internal/x"):
        assert closed.get(path)[0] == 404, path


@pytest.mark.system
def test_the_main_host_has_other_names(tmp_path: Path, upstream: str) -> None:
    one = Gateway(tmp_path, upstream)
    with one.running():
        one.statuses_until(200)
        for host, status in ((ALIAS, 200), ("127.0.0.2", 404)):
            assert [one.get(path, host)[0] for path in ("/", "/api/users/health")] == [status] * 2


@pytest.mark.system
def test_a_switch_opens_the_administration(tmp_path: Path, upstream: str) -> None:
    one = Gateway(tmp_path, upstream, identity_admin=True)
    with one.running():
        one.statuses_until(200)
        for path in ("/admin/master/console/", "/realms/master/protocol/openid-connect/auth"):
            assert one.get(path, f"auth.{HOST}") == (200, path)
        for path in ("/metrics", "/health", "/realms/other"):
            assert one.get(path, f"auth.{HOST}")[0] == 404


@pytest.mark.system
def test_the_root_of_keycloaks_host_leads_home(tmp_path: Path, upstream: str) -> None:
    one = Gateway(tmp_path, upstream)
    with one.running():
        one.statuses_until(200)
        assert one.header("/", f"auth.{HOST}:81", "Location") == f"//{HOST}:81/"


def test_the_realm_is_taken_literally() -> None:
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

    assert r"realms/a\.b|resources" in rule("a.b")


def test_the_gateway_gives_connections_up_before_services_close_them() -> None:
    """Who uses one again while it is closed loses a request that must not be sent twice."""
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


def test_pages_may_send_every_method_that_notifications_have() -> None:
    """The gateway answers preflights there, as it does with credentials."""
    document: dict[str, Any] = traefik.dynamic(
        hosts=[HOST],
        services={},
        extra_hosts={},
        requests_per_second=1,
        burst=1,
        identity=traefik.Identity("x"),
    )
    headers = document["http"]["middlewares"]["cors-credentials"]["headers"]
    wanted = {route.method for route in routes.of("notifications", routes.app("notifications"))}
    assert {"DELETE", "PUT"} <= wanted <= set(headers["accessControlAllowMethods"])


@pytest.mark.system
def test_keycloaks_forms_stay_closed_to_a_guesser_who_pauses(closed: Gateway) -> None:
    def guesses() -> list[int]:
        path = "/realms/eventonight/login-actions/authenticate"
        return [closed.post(path, f"auth.{HOST}") for _ in range(traefik.FORMS_BURST + 5)]

    assert guesses() == [200] * traefik.FORMS_BURST + [429] * 5
    time.sleep(5)
    assert set(guesses()) == {429}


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
def test_a_broken_body_opens_no_breaker(closed: Gateway, path: str, body: str) -> None:
    for _ in range(12):
        with socket.create_connection(("127.0.0.1", closed.port), timeout=30) as connection:
            connection.sendall(f"PUT {path} HTTP/1.1\r\nHost: {HOST}\r\n{body}".encode())
            time.sleep(0.05)  # the attack: to leave while the gateway passes the body on
            connection.shutdown(socket.SHUT_WR)
            assert connection.recv(12) != b"HTTP/1.1 503"
    assert closed.get(path)[0] == 200


@pytest.mark.system
def test_caught_mail_is_not_for_pages_of_other_origins(closed: Gateway) -> None:
    assert closed.header("/api", f"mail.{HOST}", "Access-Control-Allow-Origin") is None
