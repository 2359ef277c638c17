"""Steps that people take, through the ingress port."""

import json

from client import eventually, local_date
from e2e.cluster import Object, Public


async def published(public: Public, organizer: Object, title: str, poster: bytes) -> str:
    """Publish a night with its poster and return its id."""
    event = {
        "creatorId": organizer["id"],
        "status": "PUBLISHED",
        "title": title,
        "date": local_date(days=10),
        "location": {"name": "Teatro Verdi", "city": "Cesena", "lat": 44.14, "lon": 12.24},
        "tags": ["Party"],
    }
    answer = await public(
        "POST",
        "/",
        service="events",
        files={"event": (None, json.dumps(event)), "poster": ("p.jpg", poster, "image/jpeg")},
        headers={"Authorization": f"Bearer {organizer['accessToken']}"},
    )
    assert answer.status_code == 201, answer.text
    return str(answer.json()["eventId"])


async def follow(public: Public, member: Object, organizer: Object) -> None:
    """Have a new member follow a new organization."""
    auth = {"Authorization": f"Bearer {member['accessToken']}"}
    path = f"/users/{member['id']}/following"
    body = {"followedId": organizer["id"]}

    async def followed() -> bool:
        answer = await public("POST", path, service="interactions", json=body, headers=auth)
        # Until the services have heard of both accounts.
        assert answer.status_code in {201, 404}, answer.text
        return answer.status_code == 201

    await eventually(followed)


async def purchase(
    public: Public, organizer: Object, member: Object, event_id: str, *, quantity: int
) -> Object:
    """Put so many tickets on sale, and return the body by which a member buys one."""
    theirs = {"Authorization": f"Bearer {organizer['accessToken']}"}
    terms = {"type": "STANDARD", "price": 15, "quantity": quantity}
    path = f"/events/{event_id}/ticket-types"
    sold = await public("POST", path, service="ticketing", json=terms, headers=theirs)
    assert sold.status_code == 201, sold.text
    return {
        "userId": member["id"],
        "items": [{"ticketTypeId": sold.json()["id"], "attendeeName": "Ada"}],
        "successUrl": f"http://{public.host}/",
        "cancelUrl": f"http://{public.host}/",
    }
