"""Sets up and sends campaigns through the API, on the full stack or on the in-process backend."""

from collections.abc import Sequence
from typing import Any

from client import Client, Person, eventually


async def verify_organizer(client: Client, organizer: Person, administrator: Person) -> None:
    """Let an administrator verify an organizer whose email address is verified."""

    async def has_details() -> bool:
        return (await client.set_seller(organizer)).is_success

    async def has_requested() -> bool:
        path = f"/organizations/{organizer.id}/seller/verification"
        return (await client.ticketing("POST", path, headers=organizer.auth)).is_success

    await eventually(has_details)
    await eventually(has_requested)
    query = {"verificationState": "pending", "organizerId": organizer.id}
    path = "/admin/verifications"
    pending = await client.ticketing("GET", path, params=query, headers=administrator.auth)
    (request,) = pending.raise_for_status().json()["items"]
    body = {"decision": "approve", "fingerprint": request["fingerprint"]}
    path += f"/{organizer.id}/decision"
    (await client.ticketing("POST", path, json=body, headers=administrator.auth)).raise_for_status()


async def import_subscribers(client: Client, organizer: Person, addresses: Sequence[str]) -> None:
    body = {"text": "\n".join(addresses), "language": "en", "origin": "Form", "hasConsent": True}
    path = f"/organizations/{organizer.id}/audience/imports"
    response = await client.ticketing("POST", path, json=body, headers=organizer.auth, timeout=120)
    response.raise_for_status()


async def call(client: Client, organizer: Person, route: str, body: object = None) -> Any:
    """Send a request such as ``POST /campaigns``, and return its JSON body."""
    method, path = route.split()
    response = await client.notifications(method, path, json=body, headers=organizer.auth)
    assert response.is_success, response.text
    return response.json()


async def send_campaign(client: Client, organizer: Person, event_id: str) -> str:
    """Start a campaign about an event to all subscribers, and return its ID."""

    async def knows_event() -> bool:
        setup = await call(client, organizer, "GET /campaigns/setup")
        return any(event["id"] == event_id for event in setup["events"])

    await eventually(knows_event)
    content = {"subject": "Next Friday", "text": "Doors open at 23:00.", "eventIds": [event_id]}
    campaign = await call(client, organizer, "POST /campaigns", content)
    await call(client, organizer, f"POST /campaigns/{campaign['id']}/send", {})
    return str(campaign["id"])
