"""Repeats a demo event every week, and schedules the publication of the demo draft."""

from datetime import datetime, timedelta

from services.seed.api import Api, Session

SERIES_TITLE = "Himmel auf Anschlag"
WEEKS_AHEAD = 2
SCHEDULED_TITLE = "Alba Lunga"
ANNOUNCED_AHEAD = timedelta(weeks=3)


async def set_up(api: Api, title: str, event_id: str, organizer: Session) -> None:
    """Repeat or schedule an event, if it is one of the two that show these features."""
    if title not in {SERIES_TITLE, SCHEDULED_TITLE}:
        return
    event = await api.get(f"events/{event_id}", organizer)
    headers = organizer.headers
    if title == SCHEDULED_TITLE:
        publish_at = datetime.fromisoformat(event["date"]) - ANNOUNCED_AHEAD
        body = {"publishAt": f"{publish_at.isoformat()}Z"}
        path = f"events/{event_id}/publication"
        await api.call("PUT", path, json=body, headers=headers, expected={204})
    elif "seriesId" not in event and not event.get("ongoing"):
        rule = {"frequency": "weekly", "startsOn": event["nightOf"]}
        series = {"eventId": event_id, "rule": rule, "weeksAhead": WEEKS_AHEAD}
        # A 409 means that an earlier attempt succeeded, but its response was lost.
        await api.call("POST", "events/series", json=series, headers=headers, expected={201, 409})
