"""Names reserved by Keycloak, MongoDB and RabbitMQ, which cannot be declared or deleted."""

ROLES = ("offline_access", "uma_authorization")
DEFAULT_ROLES = "default-roles-"
CLIENTS = (
    "account",
    "account-console",
    "admin-cli",
    "broker",
    "realm-management",
    "security-admin-console",
)
DATABASES = ("admin", "config", "local")
REALM = "master"
BROKER_PREFIX = "amq."
# Name suffix of the Secrets that hold the client secret Keycloak currently accepts.
ACCEPTED = "-accepted"


def is_keycloak_built_in(kind: str, name: str) -> bool:
    """Return whether the name is that of a built-in Keycloak role or client."""
    if kind == "role":
        return name in ROLES or name.startswith(DEFAULT_ROLES)
    return name in CLIENTS


def is_broker_reserved(name: str) -> bool:
    """Return whether a queue or exchange name is reserved by RabbitMQ."""
    return name.startswith(BROKER_PREFIX)


def is_system_database(name: str) -> bool:
    """Return whether the name is that of a MongoDB system database, ignoring case."""
    return name.lower() in DATABASES
