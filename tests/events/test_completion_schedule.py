"""Tests of when the completion job runs, using a real MongoDB."""

from datetime import timedelta
from unittest.mock import patch

from msgspec.structs import replace

from search.corpus import handwritten_events
from services.events.domain.event import Status
from services.events.storage.events import MongoEvents
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo


async def test_completion_is_scheduled_for_end_of_published_event(database: Mongo) -> None:
    events = MongoEvents(database)
    ends_at = utc_now() + timedelta(seconds=5)
    end_date = ends_at.replace(tzinfo=None)
    event = replace(
        handwritten_events()[0].event, date=end_date - timedelta(hours=1), end_date=end_date
    )
    with patch.object(events.completion_poller, "wake") as wake:
        await events.insert(replace(event, status=Status.DRAFT), 0.0)
        assert await events._next_completion() is None
        await events.save(replace(event, status=Status.PUBLISHED))
    wake.assert_called_once_with(ends_at)
    assert await events._next_completion() == ends_at
