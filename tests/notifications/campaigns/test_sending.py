"""The states of a campaign, the checks at sending, and delivery despite failures."""

import asyncio
from datetime import timedelta
from functools import partial
from typing import Any
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

from notifications.campaigns.harness import CLUB, SENDER, Site, organizer
from services.contracts.audience import Segment
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    TooManyRequestsError,
)
from services.contracts.messages import RestrictionUpdated
from services.contracts.teams import Grant
from services.kit.restore_hooks import Restore
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.storage import revocations
from services.notifications.domain.campaigns import MAX_ATTEMPTS, TESTS_PER_HOUR, Content
from services.notifications.storage.campaigns import CAMPAIGNS, DELIVERIES
from services.notifications.storage.email_queue import COLLECTION
from stand_ins.mail_server import HANG_UP

pytestmark = pytest.mark.shared_database

MEMBER = organizer(actor_id="nina")
EDIT = Content(subject="Corrected", text="Doors at 22:00.")


async def test_email_has_cards_address_and_unsubscribe_headers_but_no_tracking(site: Site) -> None:
    site.subscribe(1)
    campaign_id = await site.start(text="<img src=x>\nCiao", event_ids=["friday"])
    await site.work()

    message = site.message()
    unsubscribe_url = "https://ticketing.x/unsubscribe/fan000"
    assert message["List-Unsubscribe"] == f"<{unsubscribe_url}>"
    assert message["List-Unsubscribe-Post"] == "List-Unsubscribe=One-Click"
    assert message["From"] == "Gatto Lento tramite EvenToNight <notte@example.com>"
    assert message["Reply-To"] == SENDER.reply_to
    assert site.relay.return_paths == [f"bounces+{message['X-Delivery-Token']}@news.example.com"]
    text, html = (part.get_content() for part in message.iter_parts())
    assert f"/it/events/friday?source=campaign&campaign={campaign_id}\r\n" in text
    for body in (text, html):
        assert "venerdì 8 gennaio 2100 · 23:00" in body
        assert "Gatto Srl, Via Po 1, 10124 Torino" in body
        assert unsubscribe_url in body
    assert "<img" not in html
    assert "url(" not in html
    assert (await site.get(campaign_id)).status == "done"


async def test_sender_name_cannot_add_a_header_or_an_address(site: Site) -> None:
    site.subscribe(1)
    site.audiences.details = replace(SENDER, name='Caffè", <a@b> =?utf-8?q?=0ABcc:_x?=')
    await site.start()
    await site.work()
    assert [address.addr_spec for address in site.message()["From"].addresses] == [
        "notte@example.com"
    ]
    assert "Bcc" not in site.message()


async def test_three_replicas_email_each_subscriber_once(site: Site) -> None:
    names = site.subscribe(70)
    campaign_id = await site.start()
    jobs = [asyncio.ensure_future(site.replica().sender.work_next()) for _ in range(3)]
    await asyncio.gather(*jobs)

    async def work(index: int) -> None:
        while (await site.get(campaign_id)).status != "done":
            # Without the campaign's lease, only the leases on deliveries prevent duplicates.
            await site.feature.sender.campaigns.release(campaign_id, site.now)
            await site.replicas[index].sender.work_next()

    await asyncio.gather(*map(work, (1, 2, 3)))
    assert sorted(site.relay.names) == names
    counts = (await site.get(campaign_id)).counts
    assert (counts.recipients, counts.sent) == (70, 70)


async def test_workers_that_select_the_same_deliveries_share_none(site: Site) -> None:
    site.subscribe(5)
    campaign_id = await site.start()
    await site.step()
    deliveries = site.feature.sender.deliveries
    ids = await deliveries.due_ids(campaign_id, site.now, 5)
    until = site.now + timedelta(minutes=1)
    batches = await asyncio.gather(*(deliveries.claim(ids, site.now, until) for _ in range(3)))
    assert sorted(delivery.id for batch in batches for delivery in batch) == sorted(ids)


@pytest.mark.parametrize(
    ("command", "reply"),
    [("MAIL", HANG_UP), ("DATA", HANG_UP), ("RCPT", "554 5.7.1 Relay access denied")],
)
async def test_server_failure_in_the_middle_skips_no_recipient(
    site: Site, command: str, reply: str
) -> None:
    names = site.subscribe(24)
    campaign_id = await site.start()
    await site.work(until=20)
    site.relay.limit = (0, command, reply)
    await site.work()
    assert (await site.get(campaign_id)).status == "sending"

    site.relay.limit = None
    site.advance(minutes=1)
    await site.work()
    assert sorted(site.relay.names) == names
    assert site.audiences.suppressed == {}
    assert (await site.get(campaign_id)).status == "done"


async def test_killed_replica_repeats_only_the_email_in_flight(site: Site) -> None:
    names = site.subscribe(5)
    campaign_id = await site.start()
    await site.step()
    killed = site.replica()
    finish = killed.sender.deliveries.try_finish

    async def die_at_third(*args: Any) -> bool:
        if len(site.relay.names) == 3:
            raise asyncio.CancelledError
        return await finish(*args)

    killed.sender.deliveries.try_finish = die_at_third  # type: ignore[method-assign, assignment]
    with pytest.raises(asyncio.CancelledError):
        await site.step(killed)
    await site.work()
    assert len(site.relay.names) == 3

    site.advance(minutes=4)
    await site.work()
    assert sorted(site.relay.names) == sorted([*names, site.relay.names[2]])
    assert (await site.get(campaign_id)).counts.sent == 5


async def test_email_that_is_always_deferred_fails_after_the_last_attempt(site: Site) -> None:
    site.subscribe(2)
    site.relay.replies["fan000"] = "451 4.3.0 Try again"
    campaign_id = await site.start()
    await site.work()
    assert site.relay.names == ["fan001"]
    await site.database[DELIVERIES].update_many({}, {"$set": {"attempts": MAX_ATTEMPTS - 1}})
    site.advance(minutes=1)
    await site.work()
    campaign = await site.get(campaign_id)
    assert (campaign.status, campaign.counts.sent, campaign.counts.failed) == ("done", 1, 1)


async def test_consent_is_checked_at_sending_and_never_assumed(site: Site) -> None:
    site.subscribe(3)
    campaign_id = await site.start()
    await site.step()
    site.audiences.is_down = True
    await site.work()
    assert site.relay.names == []

    site.audiences.is_down = False
    site.audiences.subscribers["club"].remove("fan001")
    site.advance(minutes=1)
    await site.work()
    assert sorted(site.relay.names) == ["fan000", "fan002"]
    assert (await site.get(campaign_id)).counts.skipped == 1


async def test_rate_is_shared_by_all_replicas(site: Site) -> None:
    site.subscribe(5)
    await site.start()
    await site.step()
    slow = [site.replica(campaign_emails_per_minute=1).sender for _ in range(3)]
    for _ in range(2):
        await asyncio.gather(*(sender.work_next() for sender in slow))
    assert len(site.relay.names) == 1
    assert not await slow[0].pace.try_take(timedelta(0))


async def test_organizers_take_turns_however_many_campaigns_they_have(site: Site) -> None:
    site.subscribe(4, "big")
    site.subscribe(4, "small", "bar")
    for _ in range(3):
        await site.start()
    await site.start(organizer("bar"))
    await site.work(site.replica(campaign_emails_per_minute=60), until=8)
    assert sum(name.startswith("small") for name in site.relay.names) >= 3


async def test_running_job_sends_and_shutdown_completes_its_batch(site: Site) -> None:
    names = site.subscribe(3)
    await site.start()
    site.relay.is_accepting.clear()
    job = asyncio.ensure_future(site.feature.jobs["campaigns"]())
    await site.relay.until_waiting(1)
    await cancel_and_wait(job)
    site.relay.is_accepting.set()
    await site.feature.close()
    assert sorted(site.relay.names) == names


async def test_scheduled_campaign_waits_and_selects_its_recipients_then(site: Site) -> None:
    site.subscribe(1)
    campaign_id = await site.draft()
    await site.use_cases.send(CLUB, campaign_id, site.now + timedelta(hours=1), None)
    await site.work()
    assert site.relay.names == []
    names = site.subscribe(2)
    site.advance(hours=1)
    await site.work()
    assert sorted(site.relay.names) == names


async def test_each_state_allows_only_its_changes(site: Site) -> None:
    names = site.subscribe(22)
    use_cases = site.use_cases
    campaign_id = await site.draft()
    edit = partial(use_cases.edit, CLUB, campaign_id, EDIT)
    with pytest.raises(InvalidError, match="sendAt"):
        await use_cases.send(CLUB, campaign_id, site.now, None)
    await use_cases.send(CLUB, campaign_id, site.now + timedelta(hours=1), None)
    with pytest.raises(ConflictError):
        await edit(Segment(), None)
    assert (await use_cases.pause(CLUB, campaign_id)).status == "draft"
    await edit(Segment(city="Torino"), 1)
    with pytest.raises(ConflictError, match="version"):
        await use_cases.send(CLUB, campaign_id, None, 1)

    await use_cases.send(CLUB, campaign_id, None, 2)
    await site.work(until=20)
    assert (await use_cases.pause(CLUB, campaign_id)).status == "paused"
    await site.work()
    assert len(site.relay.names) == 20
    for forbidden in (edit(Segment(), None), use_cases.delete(CLUB, campaign_id)):
        with pytest.raises(ConflictError):
            await forbidden
    await edit(Segment(city="Torino"), None)

    await use_cases.send(CLUB, campaign_id, None, None)
    await site.work()
    assert sorted(site.relay.names) == names
    with pytest.raises(ConflictError):
        await use_cases.send(CLUB, campaign_id, None, None)


async def test_stopped_campaign_sends_nothing_more_and_its_queue_expires(site: Site) -> None:
    site.subscribe(3)
    campaign_id = await site.start()
    await site.step()
    await site.use_cases.stop(CLUB, campaign_id)
    await site.work()
    assert site.relay.names == []
    assert await site.database[DELIVERIES].count_documents({"finishedAt": site.now}) == 3


@pytest.mark.parametrize(
    "change",
    [{"creator_id": "bar"}, {"is_unlisted": True}, {"status": "CANCELLED"}, {"date": "2099-01-01"}],
)
async def test_only_own_public_events_can_be_shown(site: Site, change: dict[str, Any]) -> None:
    campaign_id = await site.draft(event_ids=["friday"])
    await site.change_event(2, **change)
    assert (await site.use_cases.setup(CLUB)).events == {}
    assert "Friday Night" not in (await site.use_cases.preview(CLUB, campaign_id, "en")).html
    for attempt in (
        site.draft(event_ids=["friday"]),
        site.use_cases.send(CLUB, campaign_id, None, None),
    ):
        with pytest.raises(InvalidError, match="eventIds"):
            await attempt


async def restrict(site: Site, target_type: str, target_id: str, measure: str) -> None:
    message = RestrictionUpdated(target_type=target_type, target_id=target_id, measures=[measure])
    await site.stores.restrictions.apply(message, 1)


async def revoke_verification(site: Site) -> None:
    site.audiences.details = replace(SENDER, is_verified=False)


async def set_grant(site: Site, grant: Grant | None) -> None:
    site.grants = {"nina": grant} if grant else {}


async def erase(site: Site, user_id: str) -> None:
    await site.database.transaction(partial(site.feature.data.erase, user_id))


OBSTACLES: dict[str, tuple[Any, str]] = {
    "cancelled": (lambda site: site.change_event(2, status="CANCELLED"), "event-changed"),
    "moved": (lambda site: site.change_event(2, date="2100-01-09T22:00:00"), "event-changed"),
    "relocated": (lambda site: site.change_event(2, location_name="Lido"), "event-changed"),
    "deleted": (lambda site: site.stores.events.delete("friday"), "event-changed"),
    "hidden": (lambda site: restrict(site, "event", "friday", "hide"), "event-changed"),
    "suspended": (lambda site: restrict(site, "profile", "club", "suspend"), "not-verified"),
    "unverified": (revoke_verification, "not-verified"),
    "member removed": (lambda site: set_grant(site, None), "member-removed"),
    "member demoted": (lambda site: set_grant(site, Grant("scanner")), "member-removed"),
    "member erased": (lambda site: erase(site, "nina"), "member-removed"),
}


@pytest.mark.parametrize("case", OBSTACLES)
async def test_obstacle_at_sending_pauses_and_notifies_once(site: Site, case: str) -> None:
    change, reason = OBSTACLES[case]
    site.subscribe(2)
    await set_grant(site, Grant("manager"))
    campaign_id = await site.start(MEMBER, event_ids=["friday"])
    slow = site.replica(campaign_emails_per_minute=60)
    await site.work(slow, until=1)
    await change(site)
    await site.work(slow)
    campaign = await site.get(campaign_id)
    assert (campaign.status, campaign.reason, len(site.relay.names)) == ("paused", reason, 1)
    assert await site.notices() == [reason]


async def test_notice_is_in_no_lane_of_the_previous_release(site: Site) -> None:
    site.subscribe(1)
    await site.start()
    await revoke_verification(site)
    await site.work()
    (row,) = await site.database[COLLECTION].find().to_list()
    assert row["isBulk"] == "newer-kind"
    assert await site.stores.email_queue.claim("tickets", site.now) is not None


async def test_test_email_goes_only_to_the_verified_caller_and_is_limited(site: Site) -> None:
    campaign_id = await site.draft()
    caller = organizer(actor_id="nina", email="nina@example.com", has_verified_email=True)
    with pytest.raises(ForbiddenError):
        await site.use_cases.send_test(replace(caller, has_verified_email=False), campaign_id, "en")
    for _ in range(TESTS_PER_HOUR):
        await site.use_cases.send_test(caller, campaign_id, "en")
    with pytest.raises(TooManyRequestsError):
        await site.use_cases.send_test(caller, await site.draft(), "en")
    assert site.relay.names == ["nina"] * TESTS_PER_HOUR
    assert site.message()["Subject"] == "[Test] This Friday"
    assert "X-Delivery-Token" not in site.message()


async def test_unverified_organizer_or_site_without_smtp_sends_nothing(site: Site) -> None:
    campaign_id = await site.draft()
    sandbox = site.replica(smtp_host="")
    assert sandbox.jobs == {}
    with pytest.raises(ConflictError, match="no email"):
        await sandbox.use_cases.send(CLUB, campaign_id, None, None)
    await revoke_verification(site)
    caller = organizer(email="club@example.com", has_verified_email=True)
    for attempt in (
        site.use_cases.send(caller, campaign_id, None, None),
        site.use_cases.send_test(caller, campaign_id, "en"),
    ):
        with pytest.raises(ConflictError, match="verified"):
            await attempt


async def test_restore_neither_repeats_nor_resumes_a_campaign(site: Site) -> None:
    site.subscribe(2)
    draft, scheduled = await site.draft(), await site.draft()
    await site.use_cases.send(CLUB, scheduled, site.now + timedelta(days=1), None)
    restore = Restore(id="restore", target=site.now)
    backup = await site.database[CAMPAIGNS].find().to_list()
    site.advance(minutes=1)
    await site.use_cases.send(CLUB, draft, None, None)
    await site.work()

    for name in (CAMPAIGNS, DELIVERIES):
        await site.database[name].delete_many({})
    await site.database[CAMPAIGNS].insert_many(backup)
    log = await site.database[revocations.COLLECTION].find().to_list()
    await site.database[revocations.RESTORED].insert_many(log)
    assert site.feature.after_restore is not None
    for _ in range(2):
        await site.feature.after_restore(restore, AsyncMock())

    site.advance(days=2)
    await site.work()
    assert len(site.relay.names) == 2
    restored = [await site.get(campaign_id) for campaign_id in (draft, scheduled)]
    assert [(item.status, item.reason) for item in restored] == [
        ("done", "restored"),
        ("paused", "restored"),
    ]
    assert await site.notices() == ["lost", "restored"]


async def test_campaigns_are_exported_and_erased_with_the_organization(site: Site) -> None:
    site.subscribe(2)
    await set_grant(site, Grant("manager"))
    await site.start(MEMBER)
    await site.work()
    exports = {
        user_id: str([line async for line in site.feature.data.export(user_id)])
        for user_id in ("club", "nina")
    }
    assert "This Friday" in exports["club"]
    assert "This Friday" not in exports["nina"]
    await erase(site, "club")
    for name in (CAMPAIGNS, DELIVERIES, "campaign_senders"):
        assert await site.database[name].count_documents({}) == 0


async def test_subscriber_who_blocks_the_organizer_is_skipped(site: Site) -> None:
    blocker, other = site.subscribe(2)
    await site.stores.blocks.set_block(blocker, "club", 1, active=True)
    await site.stores.blocks.set_block(other, "bar", 1, active=True)
    await site.start()
    await site.work()
    assert site.relay.names == [other]


async def test_campaign_without_recipients_can_only_be_scheduled(site: Site) -> None:
    site.subscribe(0)
    campaign_id = await site.draft()
    with pytest.raises(ConflictError, match="no subscriber"):
        await site.use_cases.send(CLUB, campaign_id, None, None)
    await site.use_cases.send(CLUB, campaign_id, site.now + timedelta(days=1), None)


async def test_card_shows_a_start_after_midnight_with_its_night(site: Site) -> None:
    await site.change_event(2, date="2100-01-09T00:00:00")
    preview = await site.use_cases.preview(CLUB, await site.draft(event_ids=["friday"]), "en")
    assert "8 January 2100 · Sat 01:00 CET" in preview.text
