"""Keycloak, the identity provider that stores accounts and issues tokens."""

from pathlib import Path

from local import fetch
from local.components import probes
from local.components.keycloak_tables import Database
from local.components.managed_process import LOOPBACK, ManagedProcess
from local.state.stack_paths import StackPaths

# Use the chart's themes, so Keycloak looks the same locally and on Kubernetes.
THEMES = Path(__file__).parents[2] / "charts" / "eventonight" / "files" / "themes"
PASSWORD_BLACKLISTS = THEMES.with_name("password-blacklists")


def keycloak(paths: StackPaths) -> ManagedProcess:
    """Define Keycloak, backed by PostgreSQL and published at `auth.HOST`."""
    database = Database(port=paths.ports["postgres"], **paths.secret("postgres-keycloak"))
    admin = paths.secret("keycloak-admin")
    management = paths.ports["keycloak_management"]
    return ManagedProcess(
        name="keycloak",
        command=(
            str(fetch.keycloak_home() / "bin" / "kc.sh"),
            "start",
            "--optimized",
            *(f"--{key}={value}" for key, value in _keycloak_options(paths, database).items()),
        ),
        environment={
            **fetch.runtime_variables(),
            "KC_DB_PASSWORD": database.password,
            "KC_BOOTSTRAP_ADMIN_USERNAME": admin["username"],
            "KC_BOOTSTRAP_ADMIN_PASSWORD": admin["password"],
            "APPLICATION_URL": f"http://{paths.host}/",
            "JAVA_OPTS_GC": "-XX:+UseSerialGC",
            "JAVA_OPTS_KC_HEAP": "-Xms128m -Xmx400m",
        },
        ready=database.with_schema_caching(
            probes.http(f"http://{LOOPBACK}:{management}/health/ready")
        ),
        prepare=database.restore,
        after=("postgres",),
        start_timeout=240.0,
        stop_timeout=20.0,
        port=paths.ports["keycloak"],
        cwd=paths.state,
    )


def _keycloak_options(paths: StackPaths, database: Database) -> dict[str, str]:
    return {
        "http-enabled": "true",
        "http-host": LOOPBACK,
        "http-port": str(paths.ports["keycloak"]),
        "http-management-port": str(paths.ports["keycloak_management"]),
        "hostname": f"http://auth.{paths.host}",
        "hostname-backchannel-dynamic": "true",
        "proxy-headers": "xforwarded",
        "db-url": f"jdbc:postgresql://{LOOPBACK}:{database.port}/postgres",
        "db-username": database.username,
        "db-pool-max-size": "10",
        "cache": "local",  # The default clustered cache listens on non-loopback interfaces.
        # Keycloak's event lines contain the typed username. See docs/security-logging.md.
        "log-level": "warn,org.keycloak.events:error",
        "spi-theme--folder--dir": str(THEMES),
        "spi-password-policy--password-blacklist--blacklists-path": str(PASSWORD_BLACKLISTS),
    }
