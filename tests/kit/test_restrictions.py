"""Tests of a service's copy of the moderation measures."""

from unittest.mock import Mock

from services.contracts.messages import RestrictionUpdated
from services.contracts.moderation import ActiveRestrictions, TargetType
from services.kit.storage.mongo import Mongo
from services.kit.storage.restrictions import MongoRestrictions


def against_club(*measures: str) -> RestrictionUpdated:
    return RestrictionUpdated(target_type="profile", target_id="club", measures=list(measures))


async def test_other_replica_loads_a_change_and_notifies_listeners_once(database: Mongo) -> None:
    replica = MongoRestrictions(database)
    listener = Mock()
    replica.on_change(listener)
    await MongoRestrictions(database).apply(against_club("suspend", "newer-measure"), 1)
    for _ in range(2):
        await replica.refresh()
    assert replica.active.suspended_users == {"club"}
    assert replica.active.stops_sales("event", "club")
    listener.assert_called_once()


async def test_late_message_does_not_revive_a_reversed_measure(database: Mongo) -> None:
    restrictions = MongoRestrictions(database)
    await restrictions.apply(against_club(), 2)
    await restrictions.apply(against_club("suspend", "hold-payouts"), 1)
    await restrictions.refresh()
    assert restrictions.active == ActiveRestrictions()
    assert await restrictions.measures(TargetType.PROFILE, "club") == set()
