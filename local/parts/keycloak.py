"""Keycloak, which keeps accounts and issues tokens."""

from pathlib import Path

from local import fetch
from local.parts import probes
from local.parts.keycloak_tables import Database
from local.parts.managed_process import LOOPBACK, ManagedProcess
from local.parts.stack_paths import StackPaths

# Those of the chart, so that Keycloak's pages look alike in both worlds.
THEMES = Path(__file__).parents[2] / "charts" / "eventonight" / "files" / "themes"
PASSWORD_BLACKLISTS = THEMES.with_name("password-blacklists")


def keycloak(site: StackPaths) -> ManagedProcess:
    """Keycloak, built for PostgreSQL, answering as ``auth.HOST`` to the world."""
    database = Database(port=site.ports["postgres"], **site.secret("postgres-keycloak"))
    admin = site.secret("keycloak-admin")
    management = site.ports["keycloak_management"]
    return ManagedProcess(
        name="keycloak",
        command=(
            str(fetch.keycloak_home() / "bin" / "kc.sh"),
            "start",
            "--optimized",
            *(f"--{key}={value}" for key, value in _keycloak_options(site, database).items()),
        ),
        environment={
            "KC_DB_PASSWORD": database.password,
            "KC_BOOTSTRAP_ADMIN_USERNAME": admin["username"],
            "KC_BOOTSTRAP_ADMIN_PASSWORD": admin["password"],
            "APPLICATION_URL": f"http://{site.host}/",
            "JAVA_OPTS_GC": "-XX:+UseSerialGC",
            "JAVA_OPTS_KC_HEAP": "-Xms128m -Xmx400m",
        },
        ready=database.kept_when(probes.http(f"http://{LOOPBACK}:{management}/health/ready")),
        prepare=database.restore,
        after=("postgres",),
        start_timeout=240.0,
        stop_timeout=20.0,
        port=site.ports["keycloak"],
        home=site.state,
    )


def _keycloak_options(site: StackPaths, database: Database) -> dict[str, str]:
    return {
        "http-enabled": "true",
        "http-host": LOOPBACK,
        "http-port": str(site.ports["keycloak"]),
        "http-management-port": str(site.ports["keycloak_management"]),
        "hostname": f"http://auth.{site.host}",
        "hostname-backchannel-dynamic": "true",
        "proxy-headers": "xforwarded",
        "db-url": f"jdbc:postgresql://{LOOPBACK}:{database.port}/postgres",
        "db-username": database.username,
        "db-pool-max-size": "10",
        "cache": "local",  # otherwise it looks for others, and listens for them beyond loopback
        "log-level": "warn",
        "spi-theme--folder--dir": str(THEMES),
        "spi-password-policy--password-blacklist--blacklists-path": str(PASSWORD_BLACKLISTS),
    }
