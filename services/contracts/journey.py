"""Names that identify the synthetic journey (ADR 106). The operator depends on all of them."""

from services.contracts.roles import MEMBER, ORGANIZATION

# The Keycloak client with which the operator opens a sandbox.
CLIENT_ID = "synthetic-journey"
# The user IDs of the journey's accounts, by role. A random UUID has version 4, so none collides.
USER_IDS = {
    MEMBER: "00000000-0000-8000-8000-000000000001",
    ORGANIZATION: "00000000-0000-8000-8000-000000000002",
}
COLLECTION_PREFIX = "journey."
EXCHANGE = "eventonight.journey"


def queue_name(service: str) -> str:
    """Return the name of the queue that a service's sandbox consumes."""
    return f"journey_{service}"
