"""Creates the API key of the showcase organization."""

from services.seed.api import Api, Session


async def create_key(api: Api, organizer: Session) -> None:
    """Create a read-only key. Its secret is discarded, so the key only fills the list."""
    body = {"name": "Bookkeeping", "permissions": ["read-events", "read-sales", "read-orders"]}
    path = f"users/organizations/{organizer.id}/api-keys"
    # A demo user may have created the maximum number of keys (409).
    await api.call(
        "POST", path, json=body, headers=await api.stepped_up(organizer), expected={201, 409}
    )
