"""Creates artist pages for the acts that play several demo events, and their followers."""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from services.seed.api import Api, Session
from services.seed.demo_accounts import MEMBERS
from services.seed.events import DemoEvent

# Each member follows this many artists.
FOLLOWS_PER_MEMBER = 2
PLACEHOLDER_ACTS = frozenset({"Special guest", "Open jam"})


async def create_pages(
    api: Api, events: Sequence[DemoEvent], sessions: Mapping[str, Session]
) -> dict[str, str]:
    """Create the pages that do not exist yet, and return the artists' IDs by name."""
    events_by_act = defaultdict(list)
    for event in events:
        for name in event.lineup:
            events_by_act[name].append(event)
    artist_ids = {}
    for name, (first, *others) in events_by_act.items():
        if others and name not in PLACEHOLDER_ACTS:
            description = f"Plays regularly in {first.venue.city.name}"
            texts = {"name": name, "description": description}
            artist_ids[name] = await _find_or_create(api, sessions[first.organizer], texts)
    return artist_ids


async def _find_or_create(api: Api, organizer: Session, texts: Mapping[str, str]) -> str:
    matches = await api.get("events/artists", organizer, name=texts["name"])
    for artist in matches["items"]:
        if artist["name"] == texts["name"]:
            return str(artist["artistId"])
    response = await api.call(
        "POST", "events/artists", json=texts, headers=organizer.headers, expected={201}
    )
    return str(response.json()["artistId"])


async def follow(api: Api, artist_ids: Sequence[str], sessions: Mapping[str, Session]) -> None:
    """Let each member follow a few of the artists."""
    for number, member in enumerate(MEMBERS):
        for artist_id in [*artist_ids[number:], *artist_ids[:number]][:FOLLOWS_PER_MEMBER]:
            path = f"events/artists/{artist_id}/follow"
            await api.call("PUT", path, headers=sessions[member.username].headers, expected={204})
