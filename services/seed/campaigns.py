"""Writes a draft campaign. The seed sends none, because the site can have a real SMTP server."""

from services.seed.api import Api, Session

TEXT = """Ciao! Our new dates are on sale.

Early tickets usually go within a few days, so don't wait too long.
See you on the dance floor."""


async def write_draft(api: Api, organizer: Session) -> None:
    """Create a draft about two of the organizer's events, unless a campaign exists."""
    if (await api.get("notifications/campaigns", organizer))["items"]:
        return
    events = (await api.get("notifications/campaigns/setup", organizer))["events"]
    body = {
        "subject": "Coming up this season",
        "text": TEXT,
        "eventIds": [event["id"] for event in events[-2:]],
    }
    await api.call(
        "POST", "notifications/campaigns", json=body, headers=organizer.headers, expected={201}
    )
