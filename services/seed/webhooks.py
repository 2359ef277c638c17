"""Creates the webhook endpoint of the showcase organization."""

from services.seed.api import Api, Session


async def add_endpoint(api: Api, organizer: Session) -> None:
    """Add a paused endpoint, so that the demo sends no request to the internet."""
    types = ["order.confirmed", "order.refunded"]
    body = {"url": "https://crm.example/hooks/tickets", "types": types, "isPaused": True}
    path = f"ticketing/organizations/{organizer.id}/webhooks"
    # A demo user may have created the maximum number of endpoints (409).
    await api.call(
        "POST", path, json=body, headers=await api.stepped_up(organizer), expected={201, 409}
    )
